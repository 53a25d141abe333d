package operation

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
)

const (
	stadiumTickets = 30_000
	stadiumGames   = 19
	stadiumBuyers  = 64 // at once
)

// stadiumFile is a show of one year, with 40 blocks of 500 seats and a terrace.
func stadiumFile(year int) string {
	var file strings.Builder
	fmt.Fprintf(&file, `name: club-%[1]d
title: Club
currency: eur
venue: {name: Stadium, time_zone: UTC}
tiers: [{name: Seats, price: "30.00"}, {name: Terrace, price: "15.00"}]
sections: [{names: 1-40, tier: Seats, rows: "A-T x 25"}, {name: Terrace, tier: Terrace, capacity: 10000}]
seasons: [{name: season-%[1]d, prices: {Seats: "450.00", Terrace: "200.00"}}]
dates:
`, year)
	for game := range stadiumGames {
		fmt.Fprintf(&file, "  - {name: game-%d-%d, starts: %d-09-%02d 19:00}\n", year, game, year, game+1)
	}
	return file.String()
}

// BenchmarkStadium takes 30,000 season tickets for 19 games through their life, on one node in memory. Meanwhile another sale on the
// same shard makes a hold every 5 ms. It logs each step's time, the waits of those holds, and the heap of node and frontend.
func BenchmarkStadium(b *testing.B) {
	ctx := b.Context()
	s := &season{cluster: testcluster.New(b, testcluster.Config{})}
	s.client = s.cluster.Client(client.WithTimeout(time.Minute))
	s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.client))
	secrets := clustersecret.Following(func() *secretfile.Set { return &secretfile.Set{Secrets: []secretfile.Secret{{1}}} })
	service := New(Config{DataClient: s.client, Vault: s.vault, NoRateLimit: true, Now: s.cluster.Wall,
		Signer: func(ctx context.Context) (*ticketcode.Signer, error) { return secrets.TicketSigner(ctx, s.client) }})
	defer service.Close()
	staff := service.AsOperator("acme")
	must(struct{}{}, admin.Of(s.client).PutOrganization(ctx, holdfast.Organization{Name: "acme", Quotas: holdfast.Quotas{Seats: 2_000_000}}))
	other := s.cluster.LoadEvent(eventspec.Spec{Name: "other", Currency: "eur", Tiers: []eventspec.Tier{{Name: "all"}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 500_000}}})
	for _, year := range []int{2026, 2027} {
		must(organizer.CreateEvent.Call(ctx, staff, organizer.EventFile{File: stadiumFile(year)}))
	}
	for _, show := range []string{"club-2026", "club-2027"} {
		must(organizer.PublishEvent.Call(ctx, staff, organizer.EventAction{Event: show}))
	}
	sold := must(s.client.Event(ctx, client.Named("season-2026"))).EventRef
	must(struct{}{}, conn.Of(s.client).Send(ctx, sold, &command.SetSale{State: holdfast.SaleOpen}))

	step := func(name string, work func() error) {
		before := heapBytes()
		stop := s.holdMeanwhile(b, other)
		began := time.Now()
		err := work()
		took := time.Since(began)
		waits := stop()
		if err != nil {
			b.Fatal(name, ": ", err)
		}
		b.Logf("%-10s %6.2f s, other holds p99 %4d ms, longest %4d ms, heap %+4.0f MB", name, took.Seconds(),
			waits[len(waits)*99/100].Milliseconds(), waits[len(waits)-1].Milliseconds(), (heapBytes()-before)/1e6)
	}
	step("sale", func() error {
		return parallel.Each(stadiumBuyers, func(first int) (err error) {
			for i := first; i < stadiumTickets && err == nil; i += stadiumBuyers {
				err = s.sell(b, sold, i, person.Person{Name: syllableName(uint64(i)), Email: email.MustParse(fmt.Sprint(i, "@example.org"))})
			}
			return err
		})
	})
	step("door list", func() error {
		return must(organizer.GetDoorList.Call(ctx, staff, organizer.EventRef{Event: "game-2026-3"})).Write(io.Discard)
	})
	step("report", func() error {
		_, err := organizer.GetSeasonReport.Call(ctx, staff, organizer.SeasonReportRequest{EventRef: organizer.EventRef{Event: sold.Name}})
		return err
	})
	step("renewal", func() error {
		plan, err := organizer.StartRenewal.Call(ctx, staff,
			organizer.RenewalRequest{EventRef: organizer.EventRef{Event: "season-2027"}, From: sold.Name, Deadline: "2027-06-30 23:59"})
		if err == nil && plan.Seats != stadiumTickets {
			err = fmt.Errorf("%d seats are reserved", plan.Seats)
		}
		return err
	})
	s.dropEmails(b, sold)
	s.cluster.SetWall(time.Date(2026, 9, 25, 0, 0, 0, 0, time.UTC))
	step("offloading", func() error { return admin.Of(s.client).OffloadEvent(ctx, sold) })
}

// holdMeanwhile makes holds until stop is called, which returns their waits in order. Each wait counts from when its hold was due.
func (s *season) holdMeanwhile(b *testing.B, event holdfast.EventRef) (stop func() []time.Duration) {
	ctx, cancel := context.WithCancel(b.Context())
	done := make(chan []time.Duration)
	go func() {
		var waits []time.Duration
		for due := time.Now(); len(waits) == 0 || ctx.Err() == nil || time.Until(due) < 0; due = due.Add(5 * time.Millisecond) {
			time.Sleep(time.Until(due))
			_, err := s.client.Hold(b.Context(),
				client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf(rand.Text()), Selections: []client.Selection{client.General{Count: 1}}})
			if err != nil {
				b.Error(err)
				break
			}
			waits = append(waits, time.Since(due))
		}
		done <- slices.Sorted(slices.Values(waits))
	}()
	return func() []time.Duration {
		cancel()
		return <-done
	}
}

// dropEmails empties an event's outbox, as the workers would.
func (s *season) dropEmails(b *testing.B, event holdfast.EventRef) {
	var acks []command.Command
	for effect, err := range s.client.Effects(b.Context(), event) {
		acks = append(acks, &command.AckEffect{Effect: must(effect, err).ID, Result: holdfast.EffectDone,
			Amount: holdfast.Money{Currency: "eur"}})
	}
	for batch := range slices.Chunk(acks, 100) {
		must(conn.Of(s.client).SubmitBatch(b.Context(), event, batch, nil))
	}
}
