package company

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file plans the life of each show: its announcement, its sales, its evenings, and its offload.

const (
	offloadAfterDays = 30 // as a node does by default
	// finishedInMemory is about how many finished events stay in memory at most. A node offloads earlier, too, when a shard
	// has a few more.
	finishedInMemory = 200
	// checkedInEventsMax is how many events have guests at their doors. Scans would make up most of a large company's
	// commands.
	checkedInEventsMax = 200
)

// show is an event file with its dates. One task at a time uses it.
type show struct {
	organization *Organization
	name, title  string
	dates        []*Event
	random       *rand.Rand
	file         organizer.EventFile
	seated       int    // how many orders of each date may get seats; further ones get standing tickets
	section      string // that has those seats
	onlySeats    bool   // otherwise some of those orders get standing tickets too
	// overrides has what a date's entry in the file says besides its name and times.
	overrides map[*Event]string
}

// newShow adds the dates of a show to the company. They start at these times of day on the organization's clocks.
// Without a title it makes one up.
func (b *builder) newShow(o *Organization, title string, starts ...time.Time) *show {
	number := len(b.Company.Events)
	s := &show{organization: o, title: title, name: slug(title), seated: OrdersDefault, section: "Stalls"}
	s.random = rand.New(rand.NewPCG(b.Seed, uint64(number)))
	if title == "" {
		s.title = randomTitle(s.random, o.Name)
		s.name = fmt.Sprint(slug(s.title), "-", number)
	}
	for _, at := range starts {
		e := &Event{EventRef: client.Named(s.name), Organization: o, Starts: onClocksOf(o.zone, at)}
		if len(starts) > 1 {
			e.Name += at.Format("-2006-01-02")
		}
		s.dates = append(s.dates, e)
	}
	b.Company.Events = append(b.Company.Events, s.dates...)
	return s
}

func (b *builder) planTenEvents() {
	theatre := b.Organizations[0]
	evening := func(days int) time.Time { return b.day(days, 19, 30) }
	recently := []int{-24, -17, -12, -8, -6, -5, -3, -2, -1, 0}

	s := b.newShow(theatre, "A Winter's Tale", evening(-300))
	b.Offloaded = s.dates[0]
	b.announce(s, -330, b.standardFile(s, OrdersDefault))
	b.planSales(s, b.Offloaded, b.regularOrders(s, settledFates...), -328, -314, -303)
	b.planEvening(s, -300, 100)
	b.planOffload(s, -300)

	s = b.newShow(theatre, "Songs of the Tide", evening(-4))
	b.Finished = s.dates[0]
	b.announce(s, -40, b.standardFile(s, OrdersDefault))
	b.planSales(s, b.Finished, b.regularOrders(s, settledFates...), -36, -24, -12, -6)
	b.planEvening(s, -4, 90)

	starts := inZone(b.Now, theatreZone).Add(2 * time.Hour).Truncate(30 * time.Minute)
	if starts.Before(evening(0)) {
		starts = evening(0)
	}
	s = b.newShow(theatre, "The Glass Harbour", starts)
	b.Tonight = s.dates[0]
	b.announce(s, -30, b.standardFile(s, OrdersDefault))
	b.planSales(s, b.Tonight, b.regularOrders(s, Paid, Cash, Paid, Card, Complimentary, Transferred), recently...)
	b.plan(b.Now, s, func(ctx context.Context) error { return b.admit(ctx, b.Tonight, 30) })

	s = b.newShow(theatre, "Open Air on the Pier", evening(20))
	b.Cancelled = s.dates[0]
	b.announce(s, -30, b.standardFile(s, OrdersDefault))
	b.planSales(s, b.Cancelled, b.regularOrders(s, Paid, Cash, InvoiceOpen), -24, -17, -12)
	b.plan(b.officeHour(-8), s, call(b.as(theatre, holdfast.RoleOwner), organizer.CancelEvent,
		organizer.Cancellation{EventAction: organizer.EventAction{Event: s.name}, Confirm: true,
			Text: "The pier needs repairs after the storm. We are very sorry."}))

	b.planShow(recently)
	b.planEverything(recently)

	s = b.newShow(theatre, "New Year's Gala", evening(75))
	b.Queued = s.dates[0]
	b.announce(s, -12, b.standardFile(s, OrdersDefault)+fmt.Sprintf("queue: {opens: %s, draw: %s, sale: %s}\n",
		local(b.day(-1, 10, 0)), local(b.day(2, 9, 55)), local(b.day(2, 10, 0))))
	b.plan(b.officeHour(-12), s,
		call(b.as(theatre, holdfast.RoleOwner), organizer.OpenQueue, organizer.EventAction{Event: s.name}))
	b.planSales(s, b.Queued, b.regularOrders(s, Complimentary, InvoicePaid)[:2], -8)

	s = b.newShow(b.Organizations[2], "Late Laughs", evening(3))
	b.SoldOut = s.dates[0]
	s.seated = 0
	orders := b.regularOrders(s, Paid, Cash)
	places := 0
	for _, o := range orders {
		places += o.tickets
	}
	b.announce(s, -30, b.describe(s)+fmt.Sprintf(
		"tiers: [{name: Standing, price: 18}]\nsections: [{name: Standing, tier: Standing, capacity: %d}]\n", places))
	b.planSales(s, b.SoldOut, orders, -24, -17)

	s = b.newShow(theatre, "The Cartographer's Daughter", evening(120))
	b.Draft = s.dates[0]
	s.file.File = b.standardFile(s, OrdersDefault)
	b.plan(b.officeHour(-2), s, func(ctx context.Context) error { return b.create(ctx, s) })
}

// planFurtherEvents plans the events beyond EventsMin.
func (b *builder) planFurtherEvents() {
	random := rand.New(rand.NewPCG(b.Seed, EventsMax))
	for i := 0; len(b.Company.Events) < b.Size.Events; i++ {
		left := b.Size.Events - len(b.Company.Events)
		isComing := left <= b.Coming
		if !isComing {
			left -= b.Coming
		}
		dates := min([]int{1, 1, 1, 1, 3}[i%5], left)
		first := 1 + random.IntN(150)
		salesDays := []int{-15 - random.IntN(15), -7 - random.IntN(7), -random.IntN(7)}
		if !isComing {
			first = b.pastDay(random, dates)
			salesDays = []int{first - 14, first - 7, first - 2}
			if len(b.Company.Events) > checkedInEventsMax { // see planOffload
				salesDays = []int{first - 4, first - 3, first - 2}
			}
		}
		var starts []time.Time
		for d := range dates {
			starts = append(starts, b.day(first+d, 19, 30*(i%3)))
		}

		s := b.newShow(b.Organizations[[]int{1, 0, 2, 0, 0, 0}[i%6]], "", starts...)
		b.announce(s, salesDays[0]-1, b.standardFile(s, b.Orders))
		for _, e := range s.dates {
			b.planSales(s, e, randomOrders(s.random, b.Orders), salesDays...)
		}
		if isComing {
			continue
		}
		if len(b.Company.Events) <= checkedInEventsMax {
			b.planEvening(s, first, 90)
		}
		b.planOffload(s, first+dates)
	}
}

// pastDay chooses the first day of a show that is over, and whose sale is at least two days from the quiet month.
func (b *builder) pastDay(random *rand.Rand, dates int) int {
	for {
		first := -1 - dates - random.IntN(345)
		if b.day(first+dates+2, 0, 0).Before(b.QuietMonth) || b.day(first-17, 0, 0).After(b.QuietMonth.AddDate(0, 1, 0)) {
			return first
		}
	}
}

// announce plans that the owner creates a show and publishes it. Without a schedule, its sale opens at once.
func (b *builder) announce(s *show, day int, file string) {
	s.file.File = file
	hasSchedule := strings.Contains(file, "opens:")
	b.plan(b.officeHour(day), s, func(ctx context.Context) error {
		start := organizer.OpenSale
		if hasSchedule {
			start = organizer.PublishEvent
		}
		steps := []task{func(ctx context.Context) error { return b.create(ctx, s) }}
		for _, e := range s.dates {
			steps = append(steps, call(b.as(s.organization, holdfast.RoleOwner), start, organizer.EventAction{Event: e.Name}))
		}
		return inOrder(ctx, steps)
	})
}

func (b *builder) create(ctx context.Context, s *show) (err error) {
	if err := call(b.as(s.organization, holdfast.RoleOwner), organizer.CreateEvent, s.file)(ctx); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	s.file = organizer.EventFile{}
	for _, e := range s.dates {
		if e.EventRef, err = b.Frontend.Locate(ctx, e.EventRef); err != nil {
			return err
		}
	}
	return nil
}

// planEvening plans that a percentage of the guests come to each date of a show, whose first is on this day.
func (b *builder) planEvening(s *show, day, percent int) {
	for i, e := range s.dates {
		b.plan(b.day(day+i, 18, 55), s, func(ctx context.Context) error { return b.admit(ctx, e, percent) })
	}
}

// admit scans the valid tickets of a percentage of an event's orders.
func (b *builder) admit(ctx context.Context, e *Event, percent int) error {
	var scans []task
	count := 0
	for o, err := range b.Frontend.Orders(ctx, e.EventRef) {
		if err != nil {
			return err
		}
		count++
		for i, t := range o.Tickets {
			if t.Valid() && count*100 <= len(e.Orders)*percent {
				scans = append(scans, call(b.as(e.Organization, holdfast.RoleCheckIn), organizer.ScanTicket, organizer.ScanRequest{
					EventAction: organizer.EventAction{Event: e.Name},
					Ticket:      fmt.Sprint(o.Code, "-", i+1),
					Door:        []string{"Main entrance", "Side door"}[count%2],
				}))
			}
		}
	}
	return each(ctx, b.concurrency(), scans, func(ctx context.Context, scan task) error { return scan(ctx) })
}

// planOffload plans the offload of a show whose last date is on this day, unless that is too recent. An offload takes
// time in proportion to what the shard has in memory. So a large company is made much faster if its events go early.
func (b *builder) planOffload(s *show, day int) {
	const daysOfYear = 365
	stayDays := min(offloadAfterDays, max(1, finishedInMemory*daysOfYear/b.Size.Events))
	if day+stayDays >= 0 {
		return
	}
	if len(b.Company.Events) > checkedInEventsMax {
		stayDays = 1
	}
	for _, e := range s.dates {
		b.plan(b.officeHour(day+stayDays), s, func(ctx context.Context) error {
			return admin.Of(b.Operator).OffloadEvent(ctx, e.EventRef)
		})
	}
}
