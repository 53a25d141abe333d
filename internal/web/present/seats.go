package present

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

type SeatResponse struct {
	organizer.TicketSeat
	// The full price of this ticket with each price type. If absent, the tier's price types apply.
	PriceTypes []eventcache.PriceType `json:"price_types,omitempty"`
	// The ticket's price without fees and tax, if its buyer can choose it.
	ChosenPriceMinor *int64 `json:"chosen_price_minor,omitempty"`
}

// SeatResponses calls DescribeSeat for each ticket.
func SeatResponses(event *view.Event, tickets []holdfast.Ticket) []SeatResponse {
	out := make([]SeatResponse, len(tickets))
	for i, t := range tickets {
		out[i] = DescribeSeat(event, t)
	}
	return out
}

// DescribeSeat returns a held or sold seat for the API.
func DescribeSeat(event *view.Event, t holdfast.Ticket) SeatResponse {
	return SeatResponse{TicketSeat: orderjson.Seat(t, &event.Spec, event.Layout)}
}

// Seat returns a held or sold seat for a page.
func Seat(p *server.PageRequest, t holdfast.Ticket) page.Seat {
	seat := DescribeSeat(p.View.Event, t)
	return page.Seat{Index: t.Seat, Section: seat.Section, Row: seat.Row, Number: seat.Number, Tier: seat.Tier,
		Category: p.View.Event.Layout.Category(t.Seat, t.Tier), AddOn: seat.AddOn, PriceType: seat.PriceType, Price: Money(p, seat.PriceMinor),
		IsWheelchairSpace: p.View.Event.Layout.IsWheelchairSpace(t.Seat), HasRestrictedView: p.View.Event.Layout.HasRestrictedView(t.Seat)}
}

// countdownMax is the longest time that pages count down. For a later deadline they show the date and the time.
const countdownMax = time.Hour

// Hold returns a hold for a page, with its seats in order.
func Hold(p *server.PageRequest, h holdfast.Hold) *page.Hold {
	v := &page.Hold{ID: h.ID.String(), State: h.State, Total: h.Total(),
		RemainingMs: h.TimeLeft().Milliseconds()}
	if h.TimeLeft() > countdownMax {
		v.PayByMs = p.Now().Add(h.TimeLeft()).Truncate(time.Minute).UnixMilli()
		v.Zone = EventHead(p).Zone
	}
	for _, t := range ordersummary.InSeatOrder(p.View.Event.Layout, h.Tickets) {
		v.Seats = append(v.Seats, Seat(p, t))
	}
	return v
}

// Bill returns a bill in the page's language.
func Bill(p *server.PageRequest, b ordersummary.Bill) page.Bill {
	out := page.Bill{Total: b.Total, TaxName: eventinfo.TaxName(p.View.Event.Spec.TimeZone.Name, p.Locale), TaxIncluded: Money(p, b.TaxIncludedMinor),
		FeeName: p.Locale.Text(p.Brand.Text(p.Locale, b.FeeName)), FeesIncluded: Money(p, b.FeesIncludedMinor)}
	translated := ticketTexts(p)
	for _, item := range b.LineItems {
		text := p.Locale.Text(cmp.Or(translated[item.Text], item.Text))
		out.LineItems = append(out.LineItems, page.LineItem{Text: text, Date: item.Date, Count: item.Count,
			Amount: Money(p, item.AmountMinor)})
	}
	return out
}

// ticketTexts maps the line items of tickets to the organizer's translation. It is nil if there is none.
func ticketTexts(p *server.PageRequest) map[string]string {
	if !p.Brand.TranslatesEvent(p.Locale, &p.View.Event.Spec) {
		return nil
	}
	texts := map[string]string{}
	original := p.Event.Settings()
	shown := p.View.Event
	for tier := range holdfast.TierIndex(min(len(original.Spec.Tiers), len(shown.Spec.Tiers))) {
		for kind := range holdfast.PriceTypeIndex(original.Spec.PriceTypes()) {
			from := ordersummary.TicketText(&original.Spec, tier, original.Layout.PriceType(kind))
			texts[from] = ordersummary.TicketText(&shown.Spec, tier, shown.Layout.PriceType(kind))
		}
	}
	return texts
}
