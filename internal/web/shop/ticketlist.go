package shop

import (
	"fmt"
	"maps"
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

// This file has the ticket list, which an event without numbered seats shows instead of a map. The list has an item
// for each ticket type, and in it a line for each price type. The spec stores a ticket type as a section, so a
// SectionIndex identifies it. Its tier has its prices and days.

// countField returns the name of the field for a ticket type and a price type.
func countField(ticketType holdfast.SectionIndex, priceType holdfast.PriceTypeIndex) string {
	if priceType == 0 {
		return fmt.Sprint("tickets-", ticketType)
	}
	return fmt.Sprint("tickets-", ticketType, "-", priceType)
}

// ticketCounts has how many tickets the list asks for, by ticket type and then by price type.
type ticketCounts map[holdfast.SectionIndex][]int

func (c ticketCounts) in(ticketType holdfast.SectionIndex) (tickets int) {
	for _, n := range c[ticketType] {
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
	for _, item := range v.TicketTypes {
		for _, line := range item.Lines {
			chosen.Set(line.Field, strconv.Itoa(line.Count))
		}
	}
	v.Total = listTotal(p, chosen, held)
}

// ticketTypes returns the items of the list. held is the visitor's open hold, or zero.
func ticketTypes(p *server.PageRequest, v *page.SeatsView, held holdfast.Hold) (all []page.TicketType) {
	chosen := readCounts(p, p.URL.Query())
	own := heldBySection(p, held)
	spec := &p.View.Event.Spec
	for _, ticketType := range v.Sections {
		item := page.TicketType{Section: ticketType}
		item.Max = min(v.PerHold, len(own[ticketType.Index])+ticketType.Available)
		if at := slices.IndexFunc(v.Tiers, func(t page.Tier) bool { return t.Index == ticketType.Tier }); at >= 0 {
			item.Tier = v.Tiers[at]
		}
		days := spec.Tiers[ticketType.Tier].DaysOf(len(spec.Days))
		if names := eventinfo.Days(spec, days); names != item.Name {
			item.Days = names
		}
		available := p.View.Available.Tiers[ticketType.Tier]
		item.Over = available.Reason == eventspec.DayOver
		if available.Reason == eventspec.DayFull && days.Len() > 1 {
			item.FullDay = spec.Days[available.Day].Name
		}
		if v.AcceptsCode { // a code can open tickets that are not on public sale
			item.Max = v.PerHold
		}
		if limit := int(spec.Tiers[ticketType.Tier].PerPersonMax); limit > 0 {
			item.Max = min(item.Max, limit)
		}
		item.Max = max(item.Max, len(own[ticketType.Index]))
		counts := make([]int, spec.PriceTypes())
		for _, ticket := range own[ticketType.Index] {
			counts[min(int(ticket.Type), len(counts)-1)]++
		}
		switch {
		case len(chosen) > 0:
			clear(counts)
			copy(counts, chosen[ticketType.Index])
		case len(own) == 0 && (len(v.Sections) == 1 || v.Request.Section == ticketType.Index):
			counts[0] = v.Request.Count
		}
		item.Lines = ticketLines(p, v, &item, counts)
		all = append(all, item)
	}
	return all
}

// ticketLines returns a ticket type's line for each price type. counts is by price type.
func ticketLines(p *server.PageRequest, v *page.SeatsView, item *page.TicketType, counts []int) []page.TicketLine {
	var lines []page.TicketLine
	var held []page.Seat
	if v.Hold != nil {
		held = v.Hold.Seats
	}
	priceTypes := p.View.Event.Spec.Prices.Types
	for _, priceType := range present.PriceTypes(p, item.Section.Tier, held) {
		line := page.TicketLine{PriceType: priceType, Field: countField(item.Index, priceType.Index), Max: item.Max}
		if priceType.Index > 0 && priceTypes[priceType.Index].PerOrderMax > 0 {
			line.Max = min(line.Max, int(priceTypes[priceType.Index].PerOrderMax))
		}
		line.Count = min(counts[priceType.Index], line.Max)
		if line.Count > 0 || !lacksReduction(p, v.Tiers, item.Section.Tier, priceType.Index) {
			lines = append(lines, line)
		}
	}
	return lines
}

// lacksReduction reports whether a price type costs the full price in a tier, although it has its own price in another.
// One that has no price of its own anywhere only tells buyers apart.
func lacksReduction(p *server.PageRequest, tiers []page.Tier, tier holdfast.TierIndex, priceType holdfast.PriceTypeIndex) bool {
	differs := func(tier holdfast.TierIndex) bool {
		return p.View.Event.FullPrice(tier, priceType) != p.View.Event.FullPrice(tier, 0)
	}
	return !differs(tier) && slices.ContainsFunc(tiers, func(t page.Tier) bool { return differs(t.Index) })
}

// sharedDays returns the days whose capacity several ticket types share.
func sharedDays(p *server.PageRequest) (shared []page.SharedDay) {
	spec := &p.View.Event.Spec
	var tiersOnDay [holdfast.DaysMax]int
	for tier, days := range spec.DayLimits().Days {
		for day := range days.All() {
			if p.View.Geometry.OnSale.Has(holdfast.TierIndex(tier)) && p.View.Available.Tiers[tier].Tickets > 0 {
				tiersOnDay[day]++
			}
		}
	}
	for i, day := range spec.Days {
		if tiersOnDay[i] > 1 {
			left, isExact := p.View.Disclose(p.View.DayRoom[i])
			shared = append(shared, page.SharedDay{Name: day.Name, Stock: page.Stock{Available: left, OrMore: !isExact}})
		}
	}
	return shared
}

// listTotal returns what the fields of the list cost at the present prices, with fees and tax. held is the visitor's open
// hold, or zero.
func listTotal(p *server.PageRequest, form url.Values, held holdfast.Hold) holdfast.Money {
	event := p.View.Event
	basket := eventspec.Basket{Currency: event.Spec.Currency}
	pricer := listPricer{page: p, held: slices.Clone(held.Tickets), added: map[holdfast.TierIndex]int{}}
	chosen := readCounts(p, form)
	for _, ticketType := range slices.Sorted(maps.Keys(chosen)) {
		tier := event.Spec.Sections[ticketType].Tier.Index()
		for priceType, n := range chosen[ticketType] {
			for range n {
				basket.Add(pricer.next(tier, holdfast.PriceTypeIndex(priceType)), false)
			}
		}
	}
	for _, addOn := range present.AddOns(p, nil) {
		n, _ := readCount(form, addOn.Field)
		for range n {
			basket.Add(pricer.next(addOn.Tier, 0), true)
		}
	}
	return present.Money(p, event.Spec.PaymentRules.Quote(basket, nil).TotalMinor)
}

// A listPricer prices the tickets of a choice one after the other, as the shard will: an early bird price can end among them,
// and a ticket that is held already keeps its price.
type listPricer struct {
	page  *server.PageRequest
	held  []holdfast.Ticket // those that next has not returned yet
	added map[holdfast.TierIndex]int
}

// next returns the price of one more ticket, without fees and tax.
func (l *listPricer) next(tier holdfast.TierIndex, priceType holdfast.PriceTypeIndex) int64 {
	v := &l.page.View
	if int(tier) >= len(v.Taken) || !v.SeatsKnown {
		return v.Event.Price(tier, priceType)
	}
	if at := slices.IndexFunc(l.held, func(t holdfast.Ticket) bool { return t.Tier == tier && t.Type == priceType }); at >= 0 {
		price := l.held[at].Amounts.PriceMinor
		l.held = slices.Delete(l.held, at, at+1)
		return price
	}
	taken := v.Taken[tier] + l.added[tier]
	l.added[tier]++
	return v.Event.Spec.Price(tier, priceType, l.page.Now().UnixMilli(), uint32(taken))
}

// totalText answers the list's script with the running total.
func (s *Service) totalText(r *server.Request) error {
	p := r.NewPage()
	var held holdfast.Hold
	if _, hasHeld := LastHold(p); hasHeld && len(p.View.Taken) > 0 {
		held, _ = s.OpenHold(p)
	}
	return r.JSON(http.StatusOK, map[string]string{"total": p.Locale.Money(listTotal(p, r.URL.Query(), held))})
}

// readCount reads a field of the list. ok is false if it is absent or invalid.
func readCount(form url.Values, field string) (_ int, ok bool) {
	n, err := strconv.ParseUint(form.Get(field), 10, 8)
	if err != nil {
		return 0, false
	}
	return int(n), true
}

// readCounts reads the fields of the list. A ticket type's entry ends with the last price type that has a valid field.
func readCounts(p *server.PageRequest, form url.Values) ticketCounts {
	spec := &p.View.Event.Spec
	counts := ticketCounts{}
	for i := range spec.Sections {
		ticketType := holdfast.SectionIndex(i)
		if !spec.Sections[i].General() || spec.IsAddOn(ticketType) {
			continue
		}
		for priceType := range spec.PriceTypes() {
			if n, ok := readCount(form, countField(ticketType, holdfast.PriceTypeIndex(priceType))); ok {
				counts[ticketType] = append(counts[ticketType], make([]int, priceType+1-len(counts[ticketType]))...)
				counts[ticketType][priceType] = n
			}
		}
	}
	return counts
}

// countsQuery returns the query string with which the list shows these counts, and the form's add-ons, again.
func countsQuery(p *server.PageRequest, counts ticketCounts) string {
	query := url.Values{}
	for ticketType := range counts {
		for priceType, n := range counts[ticketType] {
			query.Set(countField(ticketType, holdfast.PriceTypeIndex(priceType)), strconv.Itoa(n))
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
	for _, ticketType := range present.Sections(p) {
		have := len(own[ticketType.Index])
		if most := ticketType.Available + have; !ticketType.OrMore && counts.in(ticketType.Index) > most {
			return p.Locale.Text("{name}: only {count} left. Nothing was changed. Please choose again.",
				"name", ticketType.Name, "count", p.Locale.Count(int64(most)))
		}
		if limits.Any() {
			for day := range limits.Days[ticketType.Tier].All() {
				wanted[day] += counts.in(ticketType.Index)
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
	for ticketType, tickets := range heldBySection(p, h) {
		left := slices.Clone(counts[ticketType])
		if len(left) < 2 { // the form did not ask for price types
			continue
		}
		var unmatched []holdfast.SeatIndex
		for _, ticket := range tickets {
			if int(ticket.Type) < len(left) && left[ticket.Type] > 0 {
				left[ticket.Type]--
			} else {
				unmatched = append(unmatched, ticket.Seat)
			}
		}
		for _, seat := range unmatched {
			if priceType := slices.IndexFunc(left, func(n int) bool { return n > 0 }); priceType >= 0 {
				left[priceType]--
				changes = append(changes, client.SeatPriceType{Seat: seat, Type: holdfast.PriceTypeIndex(priceType)})
			}
		}
	}
	if len(changes) == 0 {
		return nil
	}
	_, err := s.cfg.Checkout.SetPriceTypes(p.Context(), client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}, changes)
	return err
}
