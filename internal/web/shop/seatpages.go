package shop

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file serves the pages on which buyers choose seats.

// codeForm checks the access code that a visitor entered on the event page.
func (s *Service) codeForm(p *server.PageRequest) error {
	code := p.PostFormValue("code")
	if err := s.cfg.Codes.CheckAudience(p.Request, code); err != nil {
		return p.RedirectError(err, "")
	}
	s.cfg.Codes.SetCodeCookie(p.Request, code)
	if p.Event.Spec().Queue.Enabled {
		return p.Redirect("/queue")
	}
	return p.Redirect("/seats")
}

func (s *Service) seatsPage(p *server.PageRequest) error {
	ballot := present.CurrentBallot(p.Event.Spec(), p.Now())
	// Until the close, the map helps entrants to choose sections.
	if ballot != nil && (ballot.Closed || !p.Event.Spec().HasSeats()) {
		return p.Forward("/ballot")
	}
	if to := s.signInBeforeSeats(p); to != "" && ballot == nil {
		return p.SeeOther(to)
	}
	if p.URL.Query().Has("section") && p.View.Event.Spec.Queue.Enabled {
		// This is how the map is used without JavaScript. The page is shown even if the shard does not hear of it.
		_, _, _ = s.cfg.Queue.ReportActivity(p.Request)
	}
	session := s.cfg.Queue.SessionOrNone(p)
	if !session.Hold.IsZero() && session.Hold.Event() != p.Event.Ref.ID && !p.View.Event.Spec.HoldRules.ManyOpenHolds {
		return p.Redirect("/dates") // it offers to pay for the other date's seats, or to release them
	}
	v := page.SeatsView{Request: seatRequest(p.Request), ReadOnly: p.View.Event.Spec.Queue.Enabled &&
		session.State != holdfast.QueueEntryAdmitted && session.State != holdfast.QueueEntryOffered}
	if ballot != nil {
		v.ReadOnly = true
	} else {
		v.Nearest = nearestChoices(p)
	}
	v.NoWaitlist = !s.mayJoinWaitlist(p, p.View.Event.Spec.Queue.Enabled && !v.ReadOnly)
	v.IsOnWaitlist = s.isOnWaitlist(p)
	h, held := s.OpenHold(p)
	if !held {
		h = holdfast.Hold{}
	}
	render := func(w io.Writer, frame page.Frame) error {
		return s.cfg.Pages.Seats(w, completeSeatsView(p, v, h, frame))
	}
	ShowTimer(p, h, session)
	if held {
		v.Hold = present.Hold(p, h.Alone())
		v.Hold.Seats = WithPriceTypeChoices(p, h, v.Hold.Seats)
		return p.Render(http.StatusOK, func(w io.Writer) error { return render(w, p.Frame) })
	}
	return p.RenderVariant(fmt.Sprint(v.ReadOnly, v.IsOnWaitlist), render)
}

// signInBeforeSeats returns where a visitor must sign in before they can hold seats, or "". A waiting room has its own form.
func (s *Service) signInBeforeSeats(p *server.PageRequest) string {
	spec := p.Event.Spec()
	if spec.Queue.Enabled || p.View.Event.Sale != holdfast.SaleOpen || p.Visitor.Account.IsGoodFor(spec) {
		return ""
	}
	switch spec.Queue.Identity {
	case eventspec.ByLink:
		return signin.CustomerSignInPath(spec.Organization, p.URL.RequestURI())
	case eventspec.ByAccount:
		return "/signin/oidc?to=" + url.QueryEscape(p.URL.RequestURI())
	}
	return ""
}

// completeSeatsView adds the frame, and what is the same for all visitors who have no hold.
func completeSeatsView(p *server.PageRequest, v page.SeatsView, held holdfast.Hold, frame page.Frame) page.SeatsView {
	spec := &p.View.Event.Spec
	v.Frame = frame
	v.SeveralDates = p.Event.SharesRoom()
	v.Event = present.EventHead(p)
	v.Sale = present.CurrentSale(p)
	v.Tiers = present.Tiers(p)
	v.Sections = present.Sections(p)
	v.Plan = translatedPlan(p)
	v.PriceTypes = present.PriceTypes(p, 0, nil)
	v.PerHold = present.SeatsPerHold(p)
	v.RemainingLimit = -1
	v.StockHidden = spec.HideStock
	v.HasOrderFee = spec.PaymentRules.FeePerOrderMinor > 0
	v.Accessible = spec.Accessible.Allocation != holdfast.Public
	v.AcceptsCode = acceptsCode(spec)
	if v.Event.NoSeats {
		addTicketList(p, &v, held)
	}
	return v
}

// acceptsCode reports whether an access code can open seats or prices that are not for everyone.
func acceptsCode(spec *eventspec.Spec) bool {
	return len(spec.Allocations) > min(int(spec.Accessible.Allocation), 1) ||
		slices.ContainsFunc(spec.Prices.Types, func(t eventspec.PriceType) bool { return t.NeedsCode && !t.Removed })
}

// seatRequest reads, from the query string, the initial values of the form that asks for the best available seats.
func seatRequest(r *server.Request) page.SeatRequest {
	v := page.SeatRequest{Count: 2, Tier: holdfast.AnyTier, Section: holdfast.AnySection,
		Accessible: r.FormValue("accessible") != ""}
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
func seatQuery(r *server.Request) string {
	asked := seatRequest(r)
	query := fmt.Sprint("?count=", asked.Count)
	if asked.Section != holdfast.AnySection {
		query += fmt.Sprintf("&section=%d", asked.Section)
	}
	if asked.Tier != holdfast.AnyTier {
		query += fmt.Sprintf("&tier=%d", asked.Tier)
	}
	if asked.Accessible {
		query += "&accessible=1"
	}
	return query
}

// readBestSeatsForm reads the submitted form for the best available seats.
func readBestSeatsForm(r *server.Request) BestRequest {
	number := func(field string) *int {
		if n, err := strconv.Atoi(r.PostFormValue(field)); err == nil {
			return &n
		}
		return nil
	}
	best := BestRequest{Tier: number("tier"), Section: number("section")}
	if n := number("count"); n != nil {
		best.Count = *n
	}
	return best
}

// holdFormRequests converts the submitted form to the requests to try in turn: one for the best numbered seats, and one
// for standing tickets that match the form's section and price. There is at least one.
func holdFormRequests(p *server.PageRequest) (requests []*CreateHoldRequest) {
	best := readBestSeatsForm(p.Request)
	code := p.PostFormValue("code")
	seats := &CreateHoldRequest{Best: &best, Code: code, Accessible: p.PostFormValue("accessible") != ""}
	matches := func(wanted *int, index int) bool { return wanted == nil || *wanted == index }
	var standing []page.Section
	var standingTotal, tierTotal int
	seated := false
	for _, s := range present.Sections(p) {
		switch {
		case !matches(best.Section, int(s.Index)):
		case !s.General:
			seated = true
		case matches(best.Tier, int(s.Tier)) && (!seats.Accessible || best.Section != nil):
			standing = append(standing, s)
			standingTotal = standingTotal + s.Total
		}
	}
	for _, tier := range present.Tiers(p) {
		if matches(best.Tier, int(tier.Index)) {
			tierTotal += tier.Total
		}
	}
	if len(standing) == 0 || seated && tierTotal > standingTotal {
		requests = append(requests, seats)
	}
	// If no standing section has room, ask for one only to learn from the shard why not.
	at := slices.IndexFunc(standing, func(s page.Section) bool { return s.Available >= best.Count })
	if at >= 0 || len(requests) == 0 {
		general := &GeneralRequest{Section: int(standing[max(at, 0)].Index), Count: best.Count}
		requests = append(requests, &CreateHoldRequest{General: general, Code: code})
	}
	return requests
}

// formCounts returns the counts that the form gives to sections without numbered seats: those of the ticket list, or that
// of the one section that the buyer has chosen on the map.
func formCounts(p *server.PageRequest) ticketCounts {
	if p.PostFormValue("count") != "" && p.PostFormValue("section") == "" {
		return nil
	}
	sections := present.Sections(p)
	counts := readCounts(p, p.PostForm)
	best := readBestSeatsForm(p.Request)
	for _, section := range sections {
		isChosen := best.Section != nil && *best.Section == int(section.Index)
		hasPrice := best.Tier == nil || *best.Tier == int(section.Tier)
		if section.General && isChosen && hasPrice && best.Count > 0 {
			counts[section.Index] = []int{best.Count}
		}
	}
	return counts
}

// holdForm handles the ticket list, and the form that asks for the best available seats. Those replace the seats of an
// open hold.
func (s *Service) holdForm(p *server.PageRequest) error {
	if choice := seatwish.Parse(p.PostFormValue("wish"), &p.View.Event.Spec); choice != nil {
		return s.holdWish(p, choice, true)
	}
	ref, err := s.HoldRef(p.Request, holdfast.HoldID{})
	if err != nil {
		return p.RedirectError(err, "/seats")
	}
	var open holdfast.Hold
	if h, ok := s.OpenHold(p); ok {
		open = h
	}
	ref.Hold = open.ID
	counts := formCounts(p)
	var requests []*CreateHoldRequest
	if len(counts) == 0 {
		requests = holdFormRequests(p)
	} else if request := requestWithCounts(p, open, counts); request.seatCount() > 0 {
		requests = append(requests, request)
	} else {
		p.SetNotice(page.NoticeRefusal, p.Locale.Text("Choose at least one ticket."))
		return p.Redirect("/seats")
	}
	var h holdfast.Hold
	for _, request := range requests {
		h, err = s.holdSeats(p.Request, ref, request)
		if !errors.Is(err, holdfast.SoldOut) && !errors.Is(err, holdfast.NotEnough) &&
			!errors.Is(err, errMoreTicketsLater) {
			break
		}
	}
	isList := !p.PostForm.Has("count")
	switch {
	case errors.Is(err, holdfast.SessionRequired):
		return s.redirectWithoutSession(p, err)
	case errors.Is(err, holdfast.SoldOut) && isList && p.View.AvailableTickets() > 0:
		p.SetNotice(page.NoticeRefusal, shortageText(p, open, counts))
		return p.Redirect("/seats" + countsQuery(p, counts))
	case errors.Is(err, holdfast.SoldOut) && hasAvailableSeats(p, seatRequest(p.Request)):
		p.SetNotice(page.NoticeRefusal, p.Locale.Text("No seats match. Try fewer tickets or another price."))
		return p.Redirect("/seats" + seatQuery(p.Request))
	// With a waiting room, only a visitor who has a queue entry gets this answer.
	case (errors.Is(err, holdfast.SoldOut) || errors.Is(err, holdfast.NetworkAtLimit)) &&
		s.mayJoinWaitlist(p, p.View.Event.Spec.Queue.Enabled):
		return p.RedirectError(err, "/waitlist"+seatQuery(p.Request))
	case err != nil && isList:
		return p.RedirectError(err, "/seats"+countsQuery(p, counts))
	case err != nil:
		return p.RedirectError(err, "/seats")
	}
	isGone := func(seat holdfast.SeatIndex) bool { return !slices.Contains(h.Seats, seat) }
	if len(counts) == 0 && slices.ContainsFunc(open.Seats, isGone) {
		p.SetNotice(page.NoticeInfo, p.Locale.Text("These seats replace your previous selection."))
	}
	rememberNewHold(p.Request, h.ID)
	if err := s.setListPriceTypes(p, h, counts); err != nil {
		return p.RedirectError(err, "/checkout") // the tickets are held, and it offers the price types again
	}
	return p.Redirect("/checkout")
}

// hasAvailableSeats reports whether the event, and the section and the tier that were asked for, each have available seats. A
// buyer then needs another choice rather than the waitlist.
func hasAvailableSeats(p *server.PageRequest, asked page.SeatRequest) bool {
	v := &p.View
	return v.AvailableTickets() > 0 && (int(asked.Section) >= len(v.Sections) || v.AvailableIn(asked.Section) > 0) &&
		(int(asked.Tier) >= len(v.Tiers) || v.Available.Tiers[asked.Tier].Tickets > 0)
}

func (s *Service) releaseForm(p *server.PageRequest) error {
	ref, err := s.HoldRef(p.Request, holdfast.HoldID{})
	if err != nil {
		return p.RedirectError(err, "/checkout")
	}
	h, held := s.OpenHold(p)
	if !held {
		p.SetNotice(page.NoticeInfo, p.Locale.Text("You have no reserved seats. Your reservation may have expired."))
		return p.Redirect("/seats")
	}
	ref.Hold = h.ID
	release := s.cfg.Checkout.Release
	if p.PostForm.Has("all") && len(h.Basket) > 0 {
		release = s.cfg.Checkout.ReleaseBasket
	}
	if err := s.releaseWith(p.Context(), ref, release); err != nil {
		return p.RedirectError(err, "/checkout")
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("Your seats were released. Nothing was charged."))
	if p.PostFormValue("then") == "dates" {
		return p.Redirect("/dates")
	}
	return p.Redirect("/seats")
}

// translatedPlan returns the drawing of the venue, with the texts of its shapes in the page's language.
func translatedPlan(p *server.PageRequest) *floorplan.Plan {
	plan := p.View.Geometry.Plan
	if plan == nil || !p.Brand.Translates(p.Locale) {
		return plan
	}
	translated := *plan
	translated.Shapes = slices.Clone(plan.Shapes)
	for i, shape := range plan.Shapes {
		translated.Shapes[i].Text = p.Brand.Text(p.Locale, shape.Text)
	}
	return &translated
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
