package shop

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the ticket list, which an event without numbered seats shows instead of a map.

func countField(section holdfast.SectionIndex) string { return fmt.Sprint("tickets-", section) }

// ticketKinds returns the lines of the list. held is the visitor's open hold, or zero.
func ticketKinds(p *server.PageRequest, v *page.SeatsView, held holdfast.Hold) (kinds []page.TicketKind) {
	typed := typedCounts(p.URL.Query(), v.Sections)
	own := heldBySection(p, held)
	spec := &p.View.Event.Spec
	for _, section := range v.Sections {
		kind := page.TicketKind{Section: section, Field: countField(section.Index), Count: len(own[section.Index])}
		if at := slices.IndexFunc(v.Tiers, func(t page.Tier) bool { return t.Index == section.Tier }); at >= 0 {
			kind.Category = v.Tiers[at]
		}
		kind.Days = eventinfo.Days(spec, spec.Tiers[section.Tier].DaysOf(len(spec.Days)))
		kind.Over = spec.EndedTiers(p.Now().UnixMilli()).Has(section.Tier)
		kind.Max = min(v.PerHold, kind.Count+section.Free)
		if v.AcceptsCode { // a code can open places that are not on public sale
			kind.Max = v.PerHold
		}
		switch {
		case len(typed) > 0:
			kind.Count = typed[section.Index]
		case len(own) == 0 && (len(v.Sections) == 1 || v.Request.Section == section.Index):
			kind.Count = v.Request.Count
		}
		kind.Max = max(kind.Max, len(own[section.Index]))
		kind.Count = min(kind.Count, kind.Max)
		kinds = append(kinds, kind)
	}
	return kinds
}

// typedCounts reads the fields of the list. A section without a valid field has no entry.
func typedCounts(form url.Values, sections []page.Section) map[holdfast.SectionIndex]int {
	counts := map[holdfast.SectionIndex]int{}
	for _, section := range sections {
		if n, err := strconv.ParseUint(form.Get(countField(section.Index)), 10, 8); err == nil && section.General {
			counts[section.Index] = int(n)
		}
	}
	return counts
}

// countsQuery returns the query string with which the list shows these counts again.
func countsQuery(counts map[holdfast.SectionIndex]int) string {
	query := url.Values{}
	for section, n := range counts {
		query.Set(countField(section), strconv.Itoa(n))
	}
	return "?" + query.Encode()
}

// heldBySection returns the tickets of a hold, without its extras.
func heldBySection(p *server.PageRequest, h holdfast.Hold) map[holdfast.SectionIndex][]holdfast.SeatIndex {
	layout := p.View.Event.Layout
	own := map[holdfast.SectionIndex][]holdfast.SeatIndex{}
	for _, seat := range h.Seats {
		if at, ok := layout.SeatLocation(seat); ok && !layout.IsExtra(seat) {
			own[at.Section] = append(own[at.Section], seat)
		}
	}
	return own
}

// requestWithCounts returns the request that gives some sections without numbered seats these counts. It keeps the other
// tickets of the hold, and as many of the counted ones as it can, so that they keep their price types.
func requestWithCounts(p *server.PageRequest, held holdfast.Hold, counts map[holdfast.SectionIndex]int) *CreateHoldRequest {
	request := &CreateHoldRequest{Code: p.PostFormValue("code")}
	own := heldBySection(p, held)
	for _, section := range present.Sections(p) {
		kept := own[section.Index]
		count, isCounted := counts[section.Index]
		if isCounted {
			kept = kept[:min(count, len(kept))]
		}
		request.Seats = append(request.Seats, kept...)
		if count > len(kept) {
			request.moreGeneral = append(request.moreGeneral, GeneralRequest{Section: int(section.Index), Count: count - len(kept)})
		}
	}
	return request
}
