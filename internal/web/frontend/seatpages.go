package frontend

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file serves the pages on which buyers choose seats.

// codeForm checks the access code that a visitor entered on the event page.
func (s *Server) codeForm(p *pageRequest) error {
	code := p.PostFormValue("code")
	if err := s.checkAudience(p.request, code); err != nil {
		return p.redirectError(err, "")
	}
	s.setCodeCookie(p.request, code)
	if p.event.Spec().Queue.Enabled {
		return p.redirect("/queue")
	}
	return p.redirect("/seats")
}

func (s *Server) seatsPage(p *pageRequest) error {
	if p.URL.Query().Has("section") && p.view.Event.Spec.Queue.Enabled {
		// This is how the map is used without JavaScript. The page is shown even if the shard does not hear of it.
		_, _, _ = s.reportActivity(p.request)
	}
	session := p.sessionOrNone()
	v := page.SeatsView{Request: seatRequest(p.request), ReadOnly: p.view.Event.Spec.Queue.Enabled &&
		session.State != holdfast.EntryAdmitted && session.State != holdfast.EntryOffered}
	v.Nearest = p.nearestChoices()
	render := func(w io.Writer, frame page.Frame) error { return s.pages.Seats(w, p.completeSeatsView(v, frame)) }
	h, held := p.openHold()
	p.showTimer(h, session)
	if held {
		v.Hold = p.holdView(h)
		v.Hold.Seats = p.withPriceTypeChoices(h, v.Hold.Seats)
		return p.write(http.StatusOK, func(w io.Writer) error { return render(w, p.frame) })
	}
	return p.writeVariant(fmt.Sprint(v.ReadOnly), render)
}

// completeSeatsView adds the frame, and what is the same for all visitors.
func (p *pageRequest) completeSeatsView(v page.SeatsView, frame page.Frame) page.SeatsView {
	spec := &p.view.Event.Spec
	v.Frame, v.Event, v.Sale = frame, p.eventHead(), p.sale()
	v.Tiers, v.Sections, v.Plan, v.Revision = p.tiers(), p.sections(), p.translatedPlan(), p.view.Revision
	v.PriceTypes, v.PerHold, v.RemainingLimit = p.priceTypes(0, nil), p.seatsPerHold(), -1
	v.Accessible = spec.Accessible.Allocation != holdfast.Public
	v.AcceptsCode = len(spec.Allocations) > min(int(spec.Accessible.Allocation), 1) ||
		slices.ContainsFunc(spec.Prices.Types, func(t eventspec.PriceType) bool { return t.NeedsCode && !t.Removed })
	return v
}

// seatRequest reads, from the query string, the initial values of the form that asks for the best available seats.
func seatRequest(r *request) page.SeatRequest {
	v := page.SeatRequest{Count: 2, Tier: holdfast.AnyTier, Section: holdfast.AnySection}
	if n, err := strconv.ParseUint(r.FormValue("count"), 10, 8); err == nil && n > 0 {
		v.Count = int(n)
	}
	if n, err := strconv.ParseUint(r.FormValue("section"), 10, 16); err == nil {
		v.Section = holdfast.SectionIndex(n)
	}
	if n, err := strconv.ParseUint(r.FormValue("tier"), 10, 8); err == nil {
		v.Tier = holdfast.TierIndex(n)
	}
	return v
}

// seatQuery returns the query string from which seatRequest reads the values of the submitted form again.
func seatQuery(r *request) string {
	asked := seatRequest(r)
	query := fmt.Sprint("?count=", asked.Count)
	if asked.Section != holdfast.AnySection {
		query += fmt.Sprintf("&section=%d", asked.Section)
	}
	if asked.Tier != holdfast.AnyTier {
		query += fmt.Sprintf("&tier=%d", asked.Tier)
	}
	return query
}

// readBestSeatsForm reads the submitted form for the best available seats.
func readBestSeatsForm(r *request) bestRequest {
	number := func(field string) *int {
		if n, err := strconv.Atoi(r.PostFormValue(field)); err == nil {
			return &n
		}
		return nil
	}
	best := bestRequest{Tier: number("tier"), Section: number("section")}
	if n := number("count"); n != nil {
		best.Count = *n
	}
	return best
}

// holdFormRequests converts the submitted form to the requests to try in turn: one for the best numbered seats, and one
// for standing places that match the form's section and price. There is at least one.
func (p *pageRequest) holdFormRequests() (requests []*createHoldRequest) {
	best, code := readBestSeatsForm(p.request), p.PostFormValue("code")
	seats := &createHoldRequest{Best: &best, Code: code, Accessible: p.PostFormValue("accessible") != ""}
	matches := func(wanted *int, index int) bool { return wanted == nil || *wanted == index }
	var standing []page.Section
	var standingTotal, tierTotal int
	seated := false
	for _, s := range p.sections() {
		switch {
		case !matches(best.Section, int(s.Index)):
		case !s.General:
			seated = true
		case matches(best.Tier, int(s.Tier)) && (!seats.Accessible || best.Section != nil):
			standing, standingTotal = append(standing, s), standingTotal+s.Total
		}
	}
	for _, tier := range p.tiers() {
		if matches(best.Tier, int(tier.Index)) {
			tierTotal += tier.Total
		}
	}
	if len(standing) == 0 || seated && tierTotal > standingTotal {
		requests = append(requests, seats)
	}
	// If no standing section has room, ask for one only to learn from the shard why not.
	at := slices.IndexFunc(standing, func(s page.Section) bool { return s.Free >= best.Count })
	if at >= 0 || len(requests) == 0 {
		general := &generalRequest{Section: int(standing[max(at, 0)].Index), Count: best.Count}
		requests = append(requests, &createHoldRequest{General: general, Code: code})
	}
	return requests
}

// holdForm handles the form that asks for the best available seats, and creates a hold for them. If the visitor already
// has an open hold, its seats are exchanged for the new ones.
func (s *Server) holdForm(p *pageRequest) error {
	if choice := p.parseWish(p.PostFormValue("wish")); choice != nil {
		return p.holdWish(choice, true)
	}
	ref, err := s.holdRef(p.request, holdfast.HoldID{})
	if err != nil {
		return p.redirectError(err, "/seats")
	}
	if open, ok := p.openHold(); ok {
		ref.Hold = open.ID
	}
	var h holdfast.Hold
	for _, request := range p.holdFormRequests() {
		h, err = s.holdSeats(p.request, ref, request)
		if !errors.Is(err, holdfast.SoldOut) && !errors.Is(err, holdfast.NotEnough) &&
			!errors.Is(err, errMoreTicketsLater) {
			break
		}
	}
	switch {
	case errors.Is(err, holdfast.SessionRequired):
		return p.redirectWithoutSession(err)
	case errors.Is(err, holdfast.SoldOut) && p.hasFreeSeats(seatRequest(p.request)):
		s.setNotice(p.w, page.NoticeRefusal, p.locale.Text("No seats match. Try fewer tickets or another price."))
		return p.redirect("/seats" + seatQuery(p.request))
	case errors.Is(err, holdfast.SoldOut):
		return p.redirectError(err, "/waitlist"+seatQuery(p.request))
	case err != nil:
		return p.redirectError(err, "/seats")
	default:
		s.setCookie(p.w, cookieHold, h.ID.String(), visitorLife)
		return p.redirect("/checkout")
	}
}

// hasFreeSeats reports whether the event, and the section and the tier that were asked for, each have free seats. A buyer
// then needs another choice rather than the waitlist.
func (p *pageRequest) hasFreeSeats(asked page.SeatRequest) bool {
	free := func(counts []holdfast.Counts, i int) bool { return i >= len(counts) || counts[i].Free > 0 }
	return p.view.Stock.Free > 0 && free(p.view.Sections, int(asked.Section)) && free(p.view.Tiers, int(asked.Tier))
}

func (s *Server) releaseForm(p *pageRequest) error {
	ref, err := s.holdRef(p.request, holdfast.HoldID{})
	if err != nil {
		return p.redirectError(err, "/checkout")
	}
	h, held := p.openHold()
	if !held {
		s.setNotice(
			p.w,
			page.NoticeInfo,
			p.locale.Text("You have no reserved seats. Your reservation may have run out."),
		)
		return p.redirect("/seats")
	}
	ref.Hold = h.ID
	if err := s.release(p.Context(), ref); err != nil {
		return p.redirectError(err, "/checkout")
	}
	s.setNotice(p.w, page.NoticeSuccess, p.locale.Text("Your seats were released. Nothing was charged."))
	return p.redirect("/seats")
}
