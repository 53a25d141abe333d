package orderjson

import (
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Seat returns the seat of a ticket in a hold or an order.
func Seat(t holdfast.Ticket, spec *eventspec.Spec, layout *eventspec.Layout) organizer.TicketSeat {
	out := organizer.TicketSeat{
		Seat:       organizer.Seat{Index: t.Seat, Label: layout.Label(t.Seat)},
		AddOn:      t.AddOn,
		PriceMinor: t.Amounts.Total(),
	}
	if !t.AddOn {
		out.PriceType = layout.PriceType(t.Type)
	}
	// The seat or the tier may have been added so recently that this frontend has not heard of it.
	if name, ok := layout.SeatName(t.Seat); ok && int(t.Tier) < len(spec.Tiers) {
		out.Section = name.Section
		out.Row = name.Row
		out.Number = name.Number
		out.Tier = spec.Tiers[t.Tier].Name
	}
	return out
}

// Ticket returns the part of one of an order's tickets that its holder sees too.
func Ticket(o *holdfast.Order, t holdfast.Ticket, spec *eventspec.Spec, layout *eventspec.Layout) organizer.Ticket {
	return organizer.Ticket{
		Days:    eventinfo.ListedDayNames(spec, t.Days),
		ID:      o.TicketID(t).String(),
		Name:    ordersummary.TicketName(o.Code, t.Number),
		Status:  t.Status.String(),
		Version: t.Version,
		Actions: actionNames(o, t),
		Seat:    Seat(t, spec, layout),
		Voucher: VoucherBalance(t),
	}
}

// VoucherBalance returns nil unless the ticket is a voucher.
func VoucherBalance(t holdfast.Ticket) *organizer.VoucherBalance {
	if t.Voucher == nil {
		return nil
	}
	b := organizer.VoucherBalance{ValueMinor: t.Amounts.PriceMinor, BalanceMinor: t.Voucher.BalanceMinor, ReservedMinor: t.Voucher.ReservedMinor}
	if !t.Voucher.ValidUntil.IsZero() {
		b.ValidUntil = t.Voucher.ValidUntil.UTC().Format(time.DateOnly)
	}
	return &b
}

var actions = []struct {
	action holdfast.TicketActions
	name   string
}{
	{holdfast.MayTransfer, "transfer"}, {holdfast.MayResell, "resell"}, {holdfast.MayWithdrawResale, "withdraw_resale"},
	{holdfast.MayReturn, "return"}, {holdfast.MayExchange, "exchange"}, {holdfast.StaffMayExchange, "staff_exchange"},
	{holdfast.StaffMayReseat, "staff_reseat"}, {holdfast.StaffMayRefund, "staff_refund"},
}

func actionNames(o *holdfast.Order, t holdfast.Ticket) []string {
	names := []string{}
	for _, a := range actions {
		if o.Allows(t, a.action, time.Now()) {
			names = append(names, a.name)
		}
	}
	return names
}

func orderTickets(o *holdfast.Order, holders map[holdfast.TransferID]person.Person, spec *eventspec.Spec,
	layout *eventspec.Layout) []organizer.OrderTicket {
	all := make([]organizer.OrderTicket, len(o.Tickets))
	for i, t := range o.Tickets {
		all[i] = organizer.OrderTicket{
			Ticket:      Ticket(o, t, spec, layout),
			Import:      ticketImport(t.Import),
			Refunded:    t.Refunded,
			Ended:       t.Ended,
			Transferred: !t.Holder.IsZero(),
			HolderName:  holders[t.Holder].Name,
			HolderEmail: holders[t.Holder].Email.String(),
			TaxBps:      t.TaxBps,
			Amounts:     amounts(t.Amounts),
		}
	}
	return all
}

func ticketImport(origin holdfast.Import) *organizer.TicketImport {
	if origin.ID == "" {
		return nil
	}
	return &organizer.TicketImport{ID: origin.ID, PriceMinor: origin.PriceMinor, State: origin.State.String()}
}
