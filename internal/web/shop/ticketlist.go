package shop

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the ticket list, which an event without numbered seats shows instead of a map.

// countField returns the name of the field for a section's tickets of a price type.
func countField(section holdfast.SectionIndex, kind holdfast.PriceTypeIndex) string {
	if kind == 0 {
		return fmt.Sprint("tickets-", section)
	}
	return fmt.Sprint("tickets-", section, "-", kind)
}

// ticketCounts has how many tickets the list asks for, by section and then by price type.
type ticketCounts map[holdfast.SectionIndex][]int

func (c ticketCounts) in(section holdfast.SectionIndex) (tickets int) {
	for _, n := range c[section] {
		tickets += n
	}
	return tickets
}

// addTicketList adds the list to the page. held is the visitor's open hold, or zero.
func addTicketList(p *server.PageRequest, v *page.SeatsView, held holdfast.Hold) {
	v.TicketTypes = ticketTypes(p, v, held)
	v.SharedDays = sharedDays(p)
	v.AddOns = present.AddOns(p, held.Seats)
	chosen := url.Values{}
	for i := range v.AddOns {
		addOn := &v.AddOns[i]
		if n, ok := readCount(p.URL.Query(), addOn.Field); ok {
			addOn.Count = min(n, addOn.Max)
		}
		chosen.Set(addOn.Field, strconv.Itoa(addOn.Count))
	}
	for _, ticketType := range v.TicketTypes {
		for _, line := range ticketType.Lines {
			chosen.Set(line.Field, strconv.Itoa(line.Count))
		}
	}
	v.Total = listTotal(p, chosen)
}

// ticketTypes returns the lines of the list. held is the visitor's open hold, or zero.
func ticketTypes(p *server.PageRequest, v *page.SeatsView, held holdfast.Hold) (all []page.TicketType) {
	typed := typedCounts(p, p.URL.Query())
	own := heldBySection(p, held)
	spec := &p.View.Event.Spec
	for _, section := range v.Sections {
		ticketType := page.TicketType{Section: section, Max: min(v.PerHold, len(own[section.Index])+section.Available)}
		if at := slices.IndexFunc(v.Tiers, func(t page.Tier) bool { return t.Index == section.Tier }); at >= 0 {
			ticketType.Category = v.Tiers[at]
		}
		days := spec.Tiers[section.Tier].DaysOf(len(spec.Days))
		ticketType.Days = eventinfo.Days(spec, days)
		available := p.View.Available.Tiers[section.Tier]
		ticketType.Over = available.Reason == eventspec.DayOver
		if available.Reason == eventspec.DayFull && days.Len() > 1 {
			ticketType.FullDay = spec.Days[available.Day].Name
		}
		if v.AcceptsCode { // a code can open tickets that are not on public sale
			ticketType.Max = v.PerHold
		}
		ticketType.Max = max(ticketType.Max, len(own[section.Index]))
		counts := make([]int, spec.PriceTypes())
		for _, t := range own[section.Index] {
			counts[min(int(t.Type), len(counts)-1)]++
		}
		switch {
		case len(typed) > 0:
			clear(counts)
			copy(counts, typed[section.Index])
		case len(own) == 0 && (len(v.Sections) == 1 || v.Request.Section == section.Index):
			counts[0] = v.Request.Count
		}
		ticketType.Lines = ticketLines(p, v, &ticketType, counts)
		all = append(all, ticketType)
	}
	return all
}

// ticketLines returns a ticket type's line for each price type. counts is by price type.
func ticketLines(p *server.PageRequest, v *page.SeatsView, ticketType *page.TicketType, counts []int) (lines []page.TicketLine) {
	var held []page.Seat
	if v.Hold != nil {
		held = v.Hold.Seats
	}
	for _, t := range present.PriceTypes(p, ticketType.Tier, held) {
		line := page.TicketLine{PriceType: t, Field: countField(ticketType.Index, t.Index), Max: ticketType.Max}
		if types := p.View.Event.Spec.Prices.Types; t.Index > 0 && types[t.Index].PerOrderMax > 0 {
			line.Max = min(line.Max, int(types[t.Index].PerOrderMax))
		}
		line.Count = min(counts[t.Index], line.Max)
		lines = append(lines, line)
	}
	return lines
}

// sharedDays returns the days whose capacity several ticket types share.
func sharedDays(p *server.PageRequest) (shared []page.SharedDay) {
	spec := &p.View.Event.Spec
	var types [holdfast.DaysMax]int
	for tier, days := range spec.DayLimits().Days {
		for day := range days.All() {
			if p.View.Geometry.OnSale.Has(holdfast.TierIndex(tier)) && p.View.Available.Tiers[tier].Tickets > 0 {
				types[day]++
			}
		}
	}
	for i, day := range spec.Days {
		if types[i] > 1 {
			left, isExact := p.View.Disclose(p.View.DayRoom[i])
			shared = append(shared, page.SharedDay{Name: day.Name, Stock: page.Stock{Available: left, OrMore: !isExact}})
		}
	}
	return shared
}

// listTotal returns what the fields of the list cost at the present prices, with fees and tax.
func listTotal(p *server.PageRequest, form url.Values) holdfast.Money {
	event := p.View.Event
	basket := eventspec.Basket{Currency: event.Spec.Currency}
	for section, counts := range typedCounts(p, form) {
		for kind, n := range counts {
			for range n {
				basket.Add(event.Price(event.Spec.Sections[section].Tier.Index(), holdfast.PriceTypeIndex(kind)), false)
			}
		}
	}
	for _, addOn := range present.AddOns(p, nil) {
		n, _ := readCount(form, addOn.Field)
		for range n {
			basket.Add(event.Price(addOn.Tier, 0), true)
		}
	}
	return present.Money(p, event.Spec.PaymentRules.Quote(basket, nil).TotalMinor)
}

// totalText answers the list's script with the running total.
func (s *Service) totalText(r *server.Request) error {
	p := r.NewPage()
	return r.JSON(http.StatusOK, map[string]string{"total": p.Locale.Money(listTotal(p, r.URL.Query()))})
}

// readCount reads a field of the list. ok is false if it is absent or invalid.
func readCount(form url.Values, field string) (_ int, ok bool) {
	n, err := strconv.ParseUint(form.Get(field), 10, 8)
	if err != nil {
		return 0, false
	}
	return int(n), true
}

// typedCounts reads the fields of the list. A section's entry ends with the last price type that has a valid field.
func typedCounts(p *server.PageRequest, form url.Values) ticketCounts {
	spec := &p.View.Event.Spec
	counts := ticketCounts{}
	for i := range spec.Sections {
		section := holdfast.SectionIndex(i)
		if !spec.Sections[i].General() || spec.IsAddOn(section) {
			continue
		}
		for kind := range spec.PriceTypes() {
			if n, ok := readCount(form, countField(section, holdfast.PriceTypeIndex(kind))); ok {
				counts[section] = append(counts[section], make([]int, kind+1-len(counts[section]))...)
				counts[section][kind] = n
			}
		}
	}
	return counts
}

// countsQuery returns the query string with which the list shows these counts, and the form's add-ons, again.
func countsQuery(p *server.PageRequest, counts ticketCounts) string {
	query := url.Values{}
	for section := range counts {
		for kind, n := range counts[section] {
			query.Set(countField(section, holdfast.PriceTypeIndex(kind)), strconv.Itoa(n))
		}
	}
	for _, addOn := range present.AddOns(p, nil) {
		if n, ok := readCount(p.PostForm, addOn.Field); ok {
			query.Set(addOn.Field, strconv.Itoa(n))
		}
	}
	return "?" + query.Encode()
}

// shortageText says which limit the counts exceed, as far as this frontend knows. held is the buyer's open hold, or zero.
func shortageText(p *server.PageRequest, held holdfast.Hold, counts ticketCounts) string {
	spec := &p.View.Event.Spec
	own := heldBySection(p, held)
	limits := spec.DayLimits()
	var wanted, kept [holdfast.DaysMax]int
	for _, section := range present.Sections(p) {
		have := len(own[section.Index])
		if most := section.Available + have; !section.OrMore && counts.in(section.Index) > most {
			return p.Locale.Text("{name}: only {count} left. Nothing was changed. Please choose again.",
				"name", section.Name, "count", p.Locale.Count(int64(most)))
		}
		if limits.Any() {
			for day := range limits.Days[section.Tier].All() {
				wanted[day] += counts.in(section.Index)
				kept[day] += have
			}
		}
	}
	for i, day := range spec.Days {
		if room, isExact := p.View.Disclose(p.View.DayRoom[i]); isExact && wanted[i] > room+kept[i] {
			return p.Locale.Text("{day}: only {count} left across all ticket types. Nothing was changed. Please choose again.",
				"day", day.Name, "count", p.Locale.Count(int64(room+kept[i])))
		}
	}
	return p.Locale.Text("There are not enough tickets left. Nothing was changed. Please choose again.")
}

// setListPriceTypes gives the tickets of a hold the price types that the list has chosen for them.
func (s *Service) setListPriceTypes(p *server.PageRequest, h holdfast.Hold, counts ticketCounts) error {
	var changes []client.SeatPriceType
	for section, tickets := range heldBySection(p, h) {
		left := slices.Clone(counts[section])
		if len(left) < 2 { // the form did not ask for price types
			continue
		}
		var unmatched []holdfast.SeatIndex
		for _, t := range tickets {
			if int(t.Type) < len(left) && left[t.Type] > 0 {
				left[t.Type]--
			} else {
				unmatched = append(unmatched, t.Seat)
			}
		}
		for _, seat := range unmatched {
			if kind := slices.IndexFunc(left, func(n int) bool { return n > 0 }); kind >= 0 {
				left[kind]--
				changes = append(changes, client.SeatPriceType{Seat: seat, Type: holdfast.PriceTypeIndex(kind)})
			}
		}
	}
	if len(changes) == 0 {
		return nil
	}
	_, err := s.cfg.Checkout.SetPriceTypes(p.Context(), client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}, changes)
	return err
}

// heldBySection returns the tickets of a hold, without its add-ons. Only their seats and price types are set.
func heldBySection(p *server.PageRequest, h holdfast.Hold) map[holdfast.SectionIndex][]holdfast.Ticket {
	layout := p.View.Event.Layout
	own := map[holdfast.SectionIndex][]holdfast.Ticket{}
	for _, seat := range h.Seats {
		t := holdfast.Ticket{Seat: seat}
		if i := slices.IndexFunc(h.Tickets, func(t holdfast.Ticket) bool { return t.Seat == seat }); i >= 0 {
			t.Type = h.Tickets[i].Type
		}
		if at, ok := layout.SeatLocation(seat); ok && !layout.IsAddOn(seat) {
			own[at.Section] = append(own[at.Section], t)
		}
	}
	return own
}

// requestWithCounts returns the request that gives some sections without numbered seats these counts. It keeps the other
// tickets of the hold, and as many of the counted ones as it can, so that they keep their price types.
func requestWithCounts(p *server.PageRequest, held holdfast.Hold, counts ticketCounts) *CreateHoldRequest {
	request := &CreateHoldRequest{Code: p.PostFormValue("code"), AddOns: present.ChangedAddOns(p, p.PostForm, held.Seats)}
	own := heldBySection(p, held)
	for _, section := range present.Sections(p) {
		kept := own[section.Index]
		count := counts.in(section.Index)
		if counts[section.Index] != nil {
			kept = kept[:min(count, len(kept))]
		}
		for _, t := range kept {
			request.Seats = append(request.Seats, t.Seat)
		}
		if count > len(kept) {
			request.moreGeneral = append(request.moreGeneral, GeneralRequest{Section: int(section.Index), Count: count - len(kept)})
		}
	}
	return request
}
