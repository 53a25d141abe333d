package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/bots"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file runs one sale of "bench bots", on a cluster of its own.

const (
	botsRowSeats = 20
	// Everyone has botsEntryTimeMin to enter, and a time for each entry that suits a slow machine.
	botsEntryTimeMin   = 3 * time.Second
	botsTimePerJoin    = 5 * time.Millisecond
	botsTimePerEntrant = 20 * time.Millisecond
	// botsDrawTime is the time between a waiting room's draw and its sale, in which visitors learn their positions.
	botsDrawTime = 3 * time.Second
	// A sale counts as sold out if no seat has been available or held for botsQuietTime.
	botsQuietTime    = 2 * time.Second
	botsPollInterval = 200 * time.Millisecond
)

type botsRun struct {
	botsFlags
	attacker bots.Attacker // zero without a script
	result   botsSale

	client *client.Client
	shop   *localcluster.Shop
	event  view.Event
	sale   *bots.Sale
	groups []*bots.Fans // the fans, and then the campus if there is one
	script *bots.Script
}

func (r *botsRun) run(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp(r.dir, r.result.Sale)
	if err != nil {
		return err
	}
	cluster, err := localcluster.Start(localcluster.Config{Dir: dir, Nodes: 1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Stop()) }()
	if r.client, err = cluster.Connect(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.client.Close()) }()

	connections := &http.Transport{MaxIdleConnsPerHost: 1024}
	defer connections.CloseIdleConnections()
	r.sale = &bots.Sale{HTTP: &http.Client{Transport: connections}, Spec: &r.event.Spec, Speed: r.speed}
	mail := localcluster.EmailServer{OnEmail: r.sale.Deliver}
	defer mail.Close()
	emailConfig := filepath.Join(dir, "email.yaml")
	if err := mail.Start(emailConfig); err != nil {
		return err
	}
	flags := []string{"--email-config", emailConfig}
	if r.attacker.Method == bots.ByIDEAL {
		flags = append(flags, "--payment-methods", "card,ideal")
	}
	shop, err := cluster.StartShop(localcluster.ShopConfig{Sandbox: localcluster.SandboxConfig(1, 0), Flags: flags})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shop.Close()) }()
	r.shop = shop
	r.sale.Frontends = shop.Addresses
	if r.attacker.Method != bots.ForFree {
		r.sale.Provider = shop.SandboxURL
	}

	if r.forAttendees {
		if err := r.sellEarlierEvent(ctx); err != nil {
			return err
		}
	}
	entryTime := r.entryTime()
	if err := r.createEvent(ctx, entryTime); err != nil {
		return err
	}
	if err := shop.Ready(ctx, botsEvent); err != nil {
		return err
	}
	return r.sell(ctx, entryTime)
}

func (r *botsRun) entryTime() time.Duration {
	each := botsTimePerJoin
	if r.result.Sale == saleBallot || r.forAttendees || r.attacker.UsesWaitlist {
		each = botsTimePerEntrant
	}
	if r.workBits > 0 { // an entrant solves two puzzles, a crowded network's are harder, and a hash takes about 100 ns
		each += 400 * time.Nanosecond << r.workBits
	}
	return botsEntryTimeMin + each*time.Duration(r.attacker.Entries+r.fans*3/2)
}

const botsEvent = "final"

// createEvent creates the event from a file, as an organizer would, so that it has the defaults. Only its times differ.
func (r *botsRun) createEvent(ctx context.Context, entryTime time.Duration) error {
	var text strings.Builder
	fmt.Fprintf(&text, "name: %s\ntitle: The final\ncurrency: eur\nvenue: {name: Arena, time_zone: UTC}\n", botsEvent)
	price := "89.00"
	if r.attacker.Method == bots.ForFree {
		price = "0.00"
	}
	fmt.Fprintf(&text, "tiers: [{name: A, price: %q}]\n", price)
	text.WriteString("sections:\n  - name: Stalls\n    tier: A\n    rows:\n")
	for row := range r.seats / botsRowSeats {
		fmt.Fprintf(&text, "      - {row: \"%d\", seats: \"1-%d\"}\n", row+1, botsRowSeats)
	}
	challenge := "none"
	if r.workBits > 0 {
		challenge = fmt.Sprint("work, work_bits: ", r.workBits)
	}
	fmt.Fprintf(&text, "queue: {enabled: %t, challenge: %s}\n", r.result.Sale == saleQueue, challenge)
	if r.result.Sale == saleBallot {
		text.WriteString("phases: [{name: Ballot, opens: 2020-01-01 10:00, ballot: {closes: 2020-01-02 10:00, beacon: none}}]\n")
	}
	file, err := eventfile.Parse("final.yaml", []byte(text.String()))
	if err != nil {
		return err
	}
	spec := file.Spec
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: localcluster.ShopAccount}
	if r.attacker.ChoosesTransfers {
		spec.PaymentRules.BankTransfer = true
		spec.Seller = eventspec.Seller{Name: "Arena Ltd", PayTo: "IBAN DE02120300000000202051"}
	}
	r.shortenTimes(&spec, entryTime)
	if r.forAttendees {
		reserveForAttendees(&spec, entryTime)
	}
	created, err := eventplan.Put(ctx, r.client, spec)
	if err != nil {
		return err
	}
	if r.result.Sale == saleQueue {
		err = queue.Open(ctx, r.client, created.EventRef)
	} else {
		err = conn.Of(r.client).Send(ctx, created.EventRef, &command.SetSale{State: holdfast.SaleOpen})
	}
	if err == nil {
		r.event, err = r.client.Event(ctx, created.EventRef)
	}
	return err
}

func (r *botsRun) shortenTimes(s *eventspec.Spec, entryTime time.Duration) {
	s.HoldRules = s.HoldRules.WithDefaults()
	holds := &s.HoldRules
	times := []*uint32{&holds.HoldTTLMs, &holds.PayWindowMs, &holds.ExtensionMs, &holds.CoolDownMs}
	s.WaitlistOfferMs = eventspec.WaitlistOfferMsDefault
	s.PaymentRules.AutoCaptureWindowMs = eventspec.AutoCaptureWindowMsDefault
	times = append(times, &s.WaitlistOfferMs, &s.PaymentRules.AutoCaptureWindowMs)
	if s.Queue.Enabled {
		s.Queue = s.Queue.WithDefaults()
		s.Queue.FallbackMs = 0 // there is no beacon
		times = append(times, &s.Queue.SessionMs, &s.Queue.IdleMs, &s.Queue.CallMs, &s.Queue.OfferMs)
	}
	for _, ms := range times {
		*ms /= uint32(r.speed)
	}
	for i := range s.Phases {
		s.Phases[i].Opens = eventspec.LocalTime{UnixMs: time.Now().UnixMilli()}
		s.Phases[i].Ballot.Closes = eventspec.LocalTime{UnixMs: time.Now().Add(entryTime).UnixMilli()}
		s.Phases[i].Ballot.PayWithinMs = holds.PayWindowMs
	}
}

func (r *botsRun) sell(ctx context.Context, entryTime time.Duration) error {
	attacker := r.attacker
	r.groups = []*bots.Fans{bots.NewFans(r.sale, 1, r.fans, false)}
	if r.result.Attacker == campus {
		r.groups = append(r.groups, bots.NewFans(r.sale, 1+r.fans, r.fans/2, true))
	}
	r.script = bots.NewScript(r.sale, attacker, attacker.Entries, math.MaxInt)
	rules := r.event.Spec.HoldRules
	r.result.LimitMax = min(attacker.Networks*int(draw.NetworkShare(uint32(r.seats), uint32(rules.SeatsPerHold))), r.seats)
	if attacker.Method == "" {
		r.result.LimitMax = min(r.result.LimitMax, attacker.Cards*int(rules.SeatsPerBuyer))
	}

	if r.forAttendees {
		r.result.LimitMax = min(r.result.LimitMax, botsKnownAccounts*int(rules.SeatsPerBuyer))
	}

	playing, stop := context.WithCancel(ctx)
	var players sync.WaitGroup
	defer players.Wait()
	defer stop()
	players.Go(func() { r.sale.Watch(playing) })
	players.Go(func() { r.script.Run(playing) })
	for _, fans := range r.groups {
		players.Go(func() { fans.Run(playing, entryTime/2) })
	}
	if err := r.open(ctx, entryTime); err != nil {
		return err
	}
	opened := time.Now()
	if err := r.awaitEnd(ctx, opened.Add(r.timeLimit)); err != nil {
		return err
	}
	if attacker.Cards > 0 && r.script.Results().Tickets > 0 && !r.forAttendees {
		if err := r.review(ctx, opened.Add(r.timeLimit)); err != nil {
			return err
		}
	}
	r.count(opened)
	return nil
}

// open returns when the sale opens, or the ballot is decided.
func (r *botsRun) open(ctx context.Context, entryTime time.Duration) error {
	if r.result.Sale == saleBallot {
		for {
			b, err := conn.Ask(ctx, r.client, r.event.EventRef, query.Ballot, query.BallotRequest{})
			if err != nil || b.State >= holdfast.BallotDecided {
				return err
			}
			timing.Sleep(ctx, botsPollInterval)
		}
	}
	timing.Sleep(ctx, entryTime)
	if r.forAttendees { // the phase opens by itself
		return nil
	}
	if err := conn.Of(r.client).Send(ctx, r.event.EventRef, &command.Draw{}); err != nil {
		return err
	}
	timing.Sleep(ctx, botsDrawTime)
	return conn.Of(r.client).Send(ctx, r.event.EventRef, &command.SetSale{State: holdfast.SaleOpen})
}

// awaitEnd waits until all fans are served, the sale is sold out, or the time is up.
func (r *botsRun) awaitEnd(ctx context.Context, deadline time.Time) error {
	isWaiting := func(fans *bots.Fans) bool { return fans.Results().Served() < fans.Results().Entered }
	for busyAt := time.Now(); slices.ContainsFunc(r.groups, isWaiting) && time.Now().Before(deadline); {
		e, err := r.client.Event(ctx, r.event.EventRef)
		if err != nil {
			return err
		}
		if e.Total.Available >= bots.FanTickets || e.Total.Held+e.Total.Paying > 0 {
			busyAt = time.Now()
		} else if time.Since(busyAt) > botsQuietTime {
			break
		}
		timing.Sleep(ctx, botsPollInterval)
	}
	return ctx.Err()
}

// review does what staff would: it cancels the first group, if the overview warns of it. The sale then goes on.
func (r *botsRun) review(ctx context.Context, deadline time.Time) error {
	secrets, err := r.shop.Secrets()
	if err != nil {
		return err
	}
	vault := person.NewVault(person.NewMasterKeys(secrets.Set), person.StoreOf(r.client))
	staff := operation.New(operation.Config{DataClient: r.client, Vault: vault}).AsOperator("")
	event := organizer.EventRef{Event: botsEvent}
	review, err := organizer.GetReview.Call(ctx, staff, event)
	if err != nil {
		return err
	}
	bought := r.script.Results().Tickets
	outcome := &botsReview{FanTicketsBefore: bots.FanTickets * len(r.groups[0].Results().BoughtAt)}
	r.result.Review = outcome
	if len(review.Items) == 0 || !review.Items[0].Suspicious {
		return nil
	}
	first := review.Items[0]
	outcome.Group = first.Label
	outcome.IsScript = first.Tickets == bought
	decision := organizer.GroupDecision{Group: first.Group, Decision: holdfast.BannedAndCancelled.String(),
		Appeal: "Write to help@example.org.", Confirm: true}
	decision.Event = botsEvent
	if _, err := organizer.DecideGroup.Call(ctx, staff, decision); err != nil {
		return err
	}
	r.script.Regroup()
	timing.Sleep(ctx, botsQuietTime)
	err = r.awaitEnd(ctx, deadline)
	outcome.ScriptTicketsAfter = r.script.Results().Tickets - bought
	return err
}

func (r *botsRun) count(opened time.Time) {
	s := &r.result
	s.Script = r.script.Results()
	s.Transfers = r.script.Transfers()
	s.seats = r.seats
	s.Refusals = map[string]int{}
	var waits []time.Duration
	var chances []float64
	for _, group := range r.groups {
		fans := group.Results()
		s.lastError = fans.LastError
		s.Fans += fans.Fans
		s.FansServed += fans.Served()
		for code, n := range fans.Refusals {
			s.Refusals[code] += n
		}
		for _, at := range fans.BoughtAt {
			waits = append(waits, at.Sub(opened))
		}
		chances = append(chances, float64(fans.Served())/float64(fans.Fans))
	}
	if len(chances) > 1 && chances[0] > 0 {
		s.CampusChance = chances[1] / chances[0]
	}
	s.FanTickets = bots.FanTickets * len(waits)
	s.HalfMs = timing.Percentile(waits, 50)
	s.MostMs = timing.Percentile(waits, 90)
	s.AllMs = timing.Percentile(waits, 100)
}
