package demo

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file ends the demo: the buyers come to the event, and show their tickets at the doors.

const (
	demoDoors = 12
	// doorTime is for how long guests arrive. On a slow machine, not all get in.
	doorTime = 3 * time.Second
	// secondTriesMax is how many guests lend their tickets to someone outside.
	secondTriesMax = 20
)

// doorReport says what happened at the doors.
type doorReport struct {
	Doors              int   `json:"doors"`
	Guests             int   `json:"guests"` // came with a valid ticket
	Admitted           int   `json:"admitted"`
	Inside             int   `json:"inside"` // as the cluster counts
	Conflicts          int   `json:"conflicts"`
	SecondTries        int   `json:"second_tries"`
	SecondTriesRefused int   `json:"second_tries_refused"`
	RefundedRefused    bool  `json:"refunded_refused"`
	DurationMs         int64 `json:"duration_ms"`
}

// admitGuests refunds one ticket of the orders, and sends all their tickets to the doors. It does nothing if they have
// no valid ticket.
func (d *demonstration) admitGuests(ctx context.Context, orders []holdfast.Order) error {
	admits := func(t holdfast.Ticket) bool { return t.Valid() && !t.AddOn }
	isForLater := func(t holdfast.Ticket) bool { return t.Days != 0 && !t.Days.Has(0) }
	orders = slices.Clone(orders)
	for i := range orders { // it is the first day of a festival
		orders[i].Tickets = slices.DeleteFunc(slices.Clone(orders[i].Tickets), isForLater)
	}
	first := slices.IndexFunc(orders, func(o holdfast.Order) bool { return slices.ContainsFunc(o.Tickets, admits) })
	if first < 0 {
		return nil
	}
	codes, err := crowd.TicketCodes(ctx, d.shop, d.client, orders)
	if err != nil {
		return err
	}
	seat := orders[first].Tickets[slices.IndexFunc(orders[first].Tickets, admits)].Seat // that of codes[0]
	if _, err := conn.Of(d.client).Submit(ctx, d.event.EventRef, &command.Refund{Order: orders[first].ID, Seats: []holdfast.SeatIndex{seat}, ReturnSeats: true, Reason: holdfast.RefundOrganizer}); err != nil {
		return err
	}
	doors, err := crowd.OpenDoors(ctx, d.shop, d.client, &d.event, demoDoors)
	if err != nil {
		return err
	}
	defer doors.Close()
	d.doors.Store(doors)
	d.screen.log("the evening has come: %d doors scan tickets; one of them was refunded", demoDoors)

	began := time.Now()
	valid := codes[1:]
	guests, err := doors.Scan(ctx, valid, doorTime)
	if err != nil {
		return err
	}
	again, err := doors.Scan(ctx, valid[:min(len(guests.Took), secondTriesMax)], 0)
	if err != nil {
		return err
	}
	refunded, err := doors.Scan(ctx, codes[:1], 0)
	if err != nil {
		return err
	}
	attendance, err := conn.Ask(ctx, d.client, d.event.EventRef, query.Attendance, query.None{})
	r := &doorReport{
		Doors:              demoDoors,
		Guests:             len(guests.Took),
		Admitted:           guests.Count(holdfast.ScanWelcome),
		Inside:             attendance.Inside,
		Conflicts:          attendance.Conflicts,
		SecondTries:        len(again.Took),
		SecondTriesRefused: again.Count(holdfast.ScanAlreadyIn),
		RefundedRefused:    refunded.Count(holdfast.ScanRefunded) == 1,
		DurationMs:         time.Since(began).Milliseconds(),
	}
	d.report.Door = r
	d.screen.log("%d guests are inside after %d ms; %d were turned away", r.Inside, r.DurationMs, doors.Refused.Load())
	return err
}

func (o *demoReport) checkDoor(r *doorReport) {
	o.Check("every guest entered once", r.Admitted == r.Guests && r.Inside == r.Guests && r.Conflicts == 0,
		"%d of %d guests were admitted at %d doors, %d are inside", r.Admitted, r.Guests, r.Doors, r.Inside)
	o.Check("no ticket entered twice", r.SecondTriesRefused == r.SecondTries,
		"%d of %d second tries were answered: already in", r.SecondTriesRefused, r.SecondTries)
	o.Check("a refunded ticket did not enter", r.RefundedRefused, "its code was shown at a door after the refund")
}
