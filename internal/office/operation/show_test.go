package operation

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

const runFile = `name: run
title: Run
venue: {name: Hall, time_zone: UTC}
currency: eur
checkout: {mode: test, account: acct_acme}
tiers: [{name: all, price: "50.00"}]
sections: [{name: Stalls, tier: all, rows: "A-C x 12"}]
allocations: [{name: press, seats: [{section: Stalls, rows: A, seats: "1-2"}]}]
`

// edit exports a show's file, changes it and applies it, as an organizer does.
func (s *shop) edit(show string, change func(*eventfile.Event)) {
	s.Helper()
	exported := do(s, organizer.ExportEvent, organizer.EventRef{Event: show})
	file, err := eventfile.Parse("export", []byte(exported.File))
	s.must(err)
	written := file.Describe()
	change(&written)
	text, err := yaml.Marshal(written)
	s.must(err)
	do(s, organizer.UpdateEvent, organizer.EventUpdate{EventAction: organizer.EventAction{Event: show},
		EventFile: organizer.EventFile{File: string(text)}, Version: exported.Version, Confirm: true})
}

// newRun publishes runFile with the dates d1, d2 and so on. Each has the given fields.
func (s *shop) newRun(dates ...string) {
	s.Helper()
	file := runFile + "dates:\n"
	for i, fields := range dates {
		file += fmt.Sprintf("  - {name: d%d, starts: 2091-05-0%[1]d 20:00, %s}\n", i+1, fields)
	}
	do(s, organizer.CreateEvent, organizer.EventFile{File: file})
	do(s, organizer.PublishEvent, organizer.EventAction{Event: "run"})
}

func (s *shop) cancel(date string) {
	do(s, organizer.CancelEvent, organizer.Cancellation{EventAction: organizer.EventAction{Event: date}, Confirm: true})
}

func (s *shop) event(name string) organizer.Event {
	s.Helper()
	return do(s, organizer.GetEvent, organizer.EventRef{Event: name})
}

func TestANewDateInheritsNoOverride(t *testing.T) {
	const (
		barn    = "venue: {name: Barn}"
		sponsor = "allocations: [{name: press, seats: [{section: Stalls, rows: B}]}]"
	)
	for name, dates := range map[string][]string{
		"price":      {"prices: {all: 80}", "", ""},
		"venue":      {barn, "", barn, ""},
		"allocation": {sponsor, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.newRun(dates...)
			s.cancel("d2")
			s.edit("run", func(e *eventfile.Event) {
				e.Dates = append(e.Dates, eventfile.Date{Name: "new", Starts: "2091-06-01 20:00"})
			})
			e := s.event("new")
			s.equal("the new date", []any{e.Tiers[0].Price.AmountMinor, e.Venue, e.Allocations[1].Capacity}, "[5000 Hall 2]")
		})
	}
}

func TestAnOwnPriceOutlastsAnEqualOneOfTheShow(t *testing.T) {
	s := newShop(t)
	s.newRun("prices: {all: 60}", "", "")
	for _, price := range []eventfile.Price{"60", "50"} {
		s.edit("run", func(e *eventfile.Event) { e.Tiers[0].Price = price })
	}
	s.equal("prices", []int64{s.spec("d1").Tiers[0].PriceMinor, s.spec("d2").Tiers[0].PriceMinor}, "[6000 5000]")
}

const sponsoredFestival = `name: dunes
title: Dunes
venue: {name: Beach, time_zone: UTC}
currency: eur
checkout: {mode: test, account: acct_acme}
days:
  - {name: Friday, starts: 2091-09-07 14:00, ends: 2091-09-08 02:00, capacity: 5}
  - {name: Saturday, starts: 2091-09-08 12:00, ends: 2091-09-09 02:00, capacity: 5}
tiers: [{name: Pass, price: 50}, {name: Friday, price: 30, days: [Friday]}]
sections: [{name: Pass, tier: Pass, capacity: 9}, {name: Friday, tier: Friday, capacity: 9}]
allocations: [{name: sponsor, seats: [{section: Pass, units: 1-2}]}]
`

func TestAFullDayKeepsTheSponsorsPassesAndThePassesCapacity(t *testing.T) {
	s := newShop(t)
	dunes := organizer.EventAction{Event: "dunes"}
	do(s, organizer.CreateEvent, organizer.EventFile{File: sponsoredFestival})
	do(s, organizer.OpenSale, dunes)
	sell := func(tickets organizer.Selection) error {
		return s.send(s.owner, stepOf(organizer.Sell, organizer.SellRequest{EventAction: dunes, Selection: tickets, By: "cash"}))
	}
	fridays := 0
	for sell(organizer.Selection{General: 1, Section: "Friday"}) == nil {
		fridays++
	}
	s.equal("tickets for Friday", fridays, "3")
	s.equal("the sponsor", sell(organizer.Selection{General: 2, Section: "Pass", Allocation: "sponsor"}), "<nil>")
	pass, err := json.Marshal(s.event("dunes").Tiers[0].Counts)
	s.must(err)
	s.equal("the pass", string(pass),
		`{"capacity":9,"unsold":7,"held":0,"paying":0,"sold":2,"blocked":0,"available":0,"shortage":"day_full"}`)
}

// The migration is interrupted after its first step, and repeated for another date.
func TestAShowMigratesWithItsRecordAndLinkedOrders(t *testing.T) {
	s := newWatchedShop(t).shop
	s.newRun("prices: {all: 80}", "", "")
	for _, date := range []string{"d2", "d3"} {
		do(s, organizer.OpenSale, organizer.EventAction{Event: date})
	}
	sold := do(s, organizer.Sell,
		organizer.SellRequest{EventAction: organizer.EventAction{Event: "d2"}, Selection: organizer.Selection{Best: 2}, By: "cash"})
	exchanged := do(s, organizer.ChangeDate,
		organizer.DateChange{OrderAction: organizer.OrderAction{Event: "d2", Order: sold.Code}, Date: "d3"})
	file := s.exported("run")
	from := s.event("d1").Shard
	migrate := func(date string, to holdfast.ShardID) error {
		_, err := admin.Of(s.client).MigrateEvent(t.Context(), client.Named(date), to)
		return err
	}
	for _, date := range []string{"d2", "d3"} {
		if err := migrate("d1", 3-from); !errors.Is(err, holdfast.EventNotMigratable) {
			t.Fatalf("while %s is on sale: %v, want %v", date, err, holdfast.EventNotMigratable)
		}
		do(s, organizer.PauseSale, organizer.EventAction{Event: date})
	}
	s.must(conn.Of(s.client).Send(t.Context(), client.Named("d1"),
		&command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 3 - from}))
	for _, to := range []holdfast.ShardID{3 - from, from, 3 - from} {
		s.must(migrate("d3", to))
		for _, e := range do(s, organizer.ListEvents, organizer.EventsRequest{}).Items {
			s.equal("the shard of "+e.Name, []holdfast.ShardID{e.Shard, s.event(e.Name).Shard}, fmt.Sprintf("[%v %[1]v]", to))
		}
		s.equal("the file", s.exported("run").File, file.File)
	}
	do(s, organizer.Refund, organizer.RefundRequest{OrderAction: organizer.OrderAction{Event: "d3", Order: exchanged.Code}, All: true})
	s.equal("sold", s.event("d2").Total.Sold+s.event("d3").Total.Sold, "0")
}

func TestARecordOutlivesItsOffloadedDates(t *testing.T) {
	s := newShop(t)
	s.newRun("", "prices: {all: 80}, venue: {name: Barn}")
	s.cancel("d1")
	s.cancel("d2")
	for _, date := range []string{"d1", "d2"} {
		s.must(admin.Of(s.client).OffloadEvent(t.Context(), client.Named(date)))
	}
	s.edit("run", func(e *eventfile.Event) {
		e.Dates = append(e.Dates, eventfile.Date{Name: "revival", Starts: "2092-06-01 20:00"})
	})
	e := s.event("revival")
	s.equal("the revival", []any{e.Tiers[0].Price.AmountMinor, e.Venue}, "[5000 Hall]")
	s.mustNotChange(s.exported("run"))
}

func TestAnExportHasEveryFieldOfEachDate(t *testing.T) {
	s := newShop(t)
	file := runFile + "plans: [{name: Barn, sections: [{name: Stalls, tier: all, rows: A x 5}]}]\ndates:\n"
	for n := 1; n <= 2; n++ {
		file += strings.ReplaceAll(`  - {name: d#, doors: 2091-05-0# 18:0#, starts: 2091-05-0# 20:00, ends: 2091-05-0# 22:0#, prices: {all: 6#},
     venue: {name: Barn#, city: Town#, address: Road#, time_zone: Etc/GMT+#, plan: Barn},
     allocations: [{name: press, seats: [{section: Stalls, rows: A, seats: "#"}]}]}
`, "#", fmt.Sprint(n))
	}
	do(s, organizer.CreateEvent, organizer.EventFile{File: file})
	written, err := eventfile.Parse("written", []byte(file))
	s.must(err)
	exported, err := eventfile.Parse("exported", []byte(s.exported("run").File))
	s.must(err)
	s.equal("the dates", exported.Dates, fmt.Sprint(written.Dates))
}
