package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// NewOverview builds the overview from an event's sales figures.
func NewOverview(s *view.Sales) *organizer.Overview {
	e := &s.Event
	o := &organizer.Overview{
		Title:     eventinfo.Title(&e.Spec),
		Revision:  e.Revision,
		Index:     e.LogPosition.Index,
		Status:    statusAt(e, s.AtMs),
		Currency:  e.Spec.Currency,
		Orders:    e.Orders,
		Purchases: e.Orders - s.FurtherOrders,
		Available: e.Available.Total.Tickets - e.OnHold(s.AtMs),
		OnHold:    e.OnHold(s.AtMs),
		Blocked:   e.Total.Blocked,
		Figures:   s.Figures,
		Alerts:    alerts(s),
	}
	for i, counts := range e.Sections {
		available := eventspec.Available{Tickets: e.AvailableIn(holdfast.SectionIndex(i))}
		o.Sections = append(o.Sections, organizer.CountsOf(counts, available))
	}
	addBreakdowns(o, s)
	addDays(o, e)
	if s.Queue != nil {
		o.Queue = newQueue(s)
	}
	addFunnel(o, s)
	return o
}

// Status texts that the pages highlight.
const (
	OnSale   = "on sale"
	InBallot = "ballot"
	Paused   = "paused"
	SoldOut  = "sold out"
)

// Status returns a short label for the state of an event's sale.
func Status(e *view.Event) string { return statusAt(e, time.Now().UnixMilli()) }

// NoAccount is the Status of an event that is on sale, although its payment account is disconnected.
const NoAccount = "no payment account"

func statusAt(e *view.Event, nowMs int64) string {
	phase := e.Spec.PhaseAt(nowMs)
	switch {
	case e.Spec.Status == eventspec.StatusCancelled:
		return locale.Message("cancelled")
	case e.Over:
		return locale.Message("over")
	case e.Sale == holdfast.SaleClosed:
		return "sale closed"
	case e.Sale == holdfast.SalePaused, e.Sale == holdfast.SaleOpen && e.Suspended:
		return Paused
	case e.Total.Sold > 0 && e.Available.Total.Tickets+e.Total.Held+e.Total.Paying == 0:
		return SoldOut
	case e.Sale == holdfast.SaleOpen && e.AccountDisconnected:
		return NoAccount
	case e.Sale == holdfast.SaleOpen && phase < len(e.Spec.Phases) && e.Spec.Phases[phase].IsBallot():
		return InBallot
	case e.Sale == holdfast.SaleOpen:
		return OnSale
	case e.Spec.Status == eventspec.StatusDraft:
		return locale.Message("draft")
	}
	return "not on sale"
}

// RefreshInterval returns how long to wait before the figures are read again. The leader adds up all orders for each
// read, so large events are read less often.
func RefreshInterval(orders int) time.Duration {
	return time.Second + time.Duration(orders)*10*time.Microsecond
}

func addBreakdowns(o *organizer.Overview, s *view.Sales) {
	var tiers, addOns, types, phases []organizer.BreakdownRow
	onHold := onHoldByTier(s)
	for i, g := range s.Tiers {
		row := organizer.BreakdownRow{Group: g, Available: max(s.Event.Available.Tiers[i].Tickets-onHold[i], 0)}
		switch {
		case s.Event.Tiers[i] == holdfast.Counts{} && g.RevenueMinor == 0 && g.NetSold() == 0: // skip tiers without seats
		case s.Event.Spec.Tiers[i].AddOn:
			addOns = append(addOns, row)
		default:
			tiers = append(tiers, row)
		}
	}
	for i, g := range s.PriceTypes {
		row := organizer.BreakdownRow{Group: g, Available: o.Available}
		if i == len(s.Event.Spec.Prices.Types) { // the add-ons
			row = organizer.BreakdownRow{Group: g, MoneyOnly: true}
		}
		types = append(types, row)
	}
	for _, g := range otherGroups(s) {
		tiers = append(tiers, organizer.BreakdownRow{Group: g, MoneyOnly: true})
		if len(types) > 0 {
			types = append(types, organizer.BreakdownRow{Group: g, MoneyOnly: true})
		}
	}
	for i, g := range s.Phases {
		phases = append(phases, organizer.BreakdownRow{Group: g, Available: availableInPhase(s, i)})
	}
	all := []organizer.Breakdown{
		{By: "tier", Rows: tiers},
		{By: "add-on", Rows: addOns},
		{By: "price type", Shared: true, Rows: types},
		{By: "phase", Shared: true, Rows: phases},
	}
	o.Breakdowns = slices.DeleteFunc(all, func(b organizer.Breakdown) bool { return len(b.Rows) == 0 })
}

func onHoldByTier(s *view.Sales) []int {
	e := &s.Event
	tickets := make([]int, len(s.Tiers))
	if e.OnHold(s.AtMs) == 0 {
		return tickets
	}
	for seat, a := range e.Layout.Allocations(&e.Spec) {
		if s.Seats[seat] == view.Heat(holdfast.Available) && e.Spec.IsOnHold(a, s.AtMs) {
			tickets[e.Layout.Tier(holdfast.SeatIndex(seat))]++
		}
	}
	return tickets
}

// availableInPhase returns how many of the available seats are on offer in a sale phase, or 0 if the phase has ended.
func availableInPhase(s *view.Sales, phase int) (available int) {
	spec := &s.Event.Spec
	if phase < spec.PhaseAt(s.AtMs) {
		return 0
	}
	soldAs := spec.AllocationsAt(max(s.AtMs, spec.Phases[phase].Opens.UnixMs))
	for i, n := range s.Event.AvailableByAllocation {
		offered := soldAs == nil && i == 0 || soldAs != nil && soldAs[i] == holdfast.Public
		if offered || i > 0 && i == int(spec.Accessible.Allocation) {
			available += n
		}
	}
	return available
}

func addFunnel(o *organizer.Overview, s *view.Sales) {
	d := s.DropOuts
	bought := o.Orders - s.ImportedOrders
	checkouts := bought + int(d.Cancelled+d.NotPaid)
	holds := checkouts + int(d.Released+d.Expired) + s.Event.Holds
	o.Reasons = []organizer.Count{
		count("released their seats before checkout", int(d.Released)),
		count("let the hold expire before checkout", int(d.Expired)),
		count("released their seats at payment", int(d.Cancelled)),
		count("were declined or did not pay in time", int(d.NotPaid)),
	}
	if q := s.Queue; q != nil {
		o.Funnel = []organizer.Count{
			count("joined the queue", int(q.Joined)),
			count("entered the shop", o.Queue.Admitted),
		}
		o.Reasons = append(o.Reasons, count("left the queue", int(q.Counts[holdfast.QueueEntryLeft])),
			count("missed their turn", int(q.Counts[holdfast.QueueEntryNoShow])),
			count("left the shop without choosing seats", max(o.Queue.Admitted-int(q.Browsing)-holds, 0)))
		if o.Status == SoldOut {
			o.Reasons = append(o.Reasons, count("were still waiting when it sold out", int(q.Counts[holdfast.QueueEntryWaiting])))
		}
	}
	o.Funnel = append(o.Funnel, count("held seats", holds),
		count("checked out", checkouts+s.HoldsPaying), count("bought", bought))
	o.Reasons = slices.DeleteFunc(o.Reasons, func(c organizer.Count) bool { return c.Count == 0 })
	slices.SortStableFunc(o.Reasons, func(a, b organizer.Count) int { return b.Count - a.Count })
}

func count(text string, n int) organizer.Count { return organizer.Count{Text: text, Count: n} }

func alerts(s *view.Sales) []organizer.Alert {
	const unpaidAtLeast = 5 // minimum number of recently failed payments for an alert; fewer could be coincidence
	all := []organizer.Alert{}
	p := s.Problems
	rules := s.Event.Spec.PaymentRules
	account := holdfast.PaymentAccount{Name: rules.Account, Mode: rules.Mode}
	// Right after a leader change, the list of connected payment accounts is still empty. To avoid a false alert, also
	// treat the account as connected if anything was sold in the last minute.
	connected := slices.Contains(s.Event.PaymentAccounts, account) || s.SoldLastMinute > 0
	if s.Event.Suspended {
		all = append(all, organizer.Alert{
			Title: "Sales are suspended",
			Text: "The shop was restored from a backup. Nothing is sold until " +
				"the operator has compared the payments with the provider's and resumed sales.",
		})
	}
	if s.Event.AccountDisconnected {
		all = append(all, organizer.Alert{
			Title: "The payment account is disconnected",
			Text: "Buyers cannot pay, and no refund can be sent. Connect the account again under Payments, or pay " +
				"refunds out yourself.",
		})
	} else if rules.Enabled() && s.Event.Sale == holdfast.SaleOpen && !connected {
		all = append(all, organizer.Alert{
			Title: "Payments are not connected",
			Text: "The site has not been connected to this event's payment account lately. " +
				"If this lasts, buyers cannot pay: tell the operator.",
		})
	}
	if s.Event.Spec.Status == eventspec.StatusPublished && !s.Event.Over && s.Event.Spec.MissingForReceipts() != nil {
		all = append(all, organizer.Alert{
			Title: "Receipts lack the tax rate or the seller",
			Text: "They cannot be corrected once they are issued. Under Edit event › Payment and tax, enter the tax rate, " +
				"which may be 0, and the seller's name and address.",
		})
	}
	if p.RecentUnpaid >= unpaidAtLeast && p.RecentUnpaid > p.RecentPaid {
		all = append(all, organizer.Alert{
			Title: "Payments are failing",
			Text: fmt.Sprintf("%d of %d payments in the last 30 minutes were not "+
				"completed. Check the payment provider, and consider a pause.",
				p.RecentUnpaid, p.RecentUnpaid+p.RecentPaid),
		})
	}
	add := func(p view.Problem, title, text string) {
		if p.Count > 0 {
			all = append(all, organizer.Alert{Title: fmt.Sprintf("%s: %d", title, p.Count), Text: text, Orders: p.Orders})
		}
	}
	add(p.StuckPayments, "Payments stuck", "The payment provider refuses them or does not answer. Tell the operator.")
	add(p.StuckRefunds, "Refunds stuck", "These buyers do not have their money yet. Try again, or refund it manually.")
	add(p.StuckEmails, "Emails refused", "These people may not have received their tickets or offer. "+
		"Correct a wrong address and send the email again; if there are many, ask the operator about the email server.")
	add(p.WaitingEmails, "Emails waiting", "They are sent when the site has an email server that keeps up. Tell the operator.")
	add(p.StuckWebhooks, "Webhooks refused", "Your own system has not been told of these orders.")
	add(p.UnpaidOrders, "Orders unpaid", "The money could not be captured. The buyers are asked to pay again.")
	add(p.UsedReturns, "Returned tickets that were checked in", "They are not refunded unless you refund them.")
	add(p.Disputes, "Payments disputed", "The tickets are suspended. Answer the disputes at the payment provider.")
	return all
}

// addDays counts the tickets of each day.
func addDays(o *organizer.Overview, e *view.Event) {
	limits := e.Spec.DayLimits()
	used := limits.Used(e.Stock)
	for i, day := range e.Spec.Days {
		row := organizer.DayCapacity{Name: day.Name, Capacity: int(day.Capacity)}
		for t, tier := range e.Spec.Tiers {
			counts := e.Tiers[t]
			if !tier.AddOn && tier.DaysOf(len(e.Spec.Days)).Has(i) {
				row.Sold += counts.Sold
				row.Held += counts.Held + counts.Paying
				row.Available += e.Available.Tiers[t].Tickets
			}
		}
		if day.Capacity > 0 {
			row.Returned = used[i] - row.Sold - row.Held
			row.Available = row.Capacity - used[i]
		}
		o.Days = append(o.Days, row)
	}
}
