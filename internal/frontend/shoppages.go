package frontend

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/checkout"
	"github.com/holdfast-db/holdfast/internal/frontend/eventcache"
	"github.com/holdfast-db/holdfast/internal/frontend/eventinfo"
	"github.com/holdfast-db/holdfast/internal/frontend/page"
)

// This file serves the shop's HTML pages for events, seats and orders.

// listedEventsMax is the maximum number of events on the page that lists them. The limit exists because the frontend
// must subscribe to the changes of every listed event.
const listedEventsMax = 50

func (s *Server) listPage(p *pageRequest) error {
	shows, err := p.shows()
	if err != nil {
		return err
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.List(w, page.ListView{Frame: p.frame, Shows: shows}) })
}

// The shows method returns all published events that are not over. Events that are different dates of the same show are
// grouped together.
func (p *pageRequest) shows() ([]page.ListedShow, error) {
	list, err := p.s.events.List(p.Context())
	if err != nil {
		return nil, err
	}
	var events []*eventcache.View
	for _, e := range list {
		if !e.Published || len(events) == listedEventsMax {
			continue
		}
		event, err := p.s.events.Get(p.Context(), e.Name)
		if err != nil {
			continue // skip events that are being created or do not fit in the cache
		}
		if view := event.Summary(p.s.now()); !eventinfo.IsOver(&view.Event.Spec, p.s.now()) {
			events = append(events, &view)
		}
	}
	var shows []page.ListedShow
	for _, dates := range eventinfo.GroupByShow(events, func(v *eventcache.View) *eventspec.Spec { return &v.Event.Spec }) {
		listed := page.ListedShow{EventHead: p.eventHeadOf(&dates[0].Event.Spec)}
		for _, v := range dates {
			date := page.ListedEvent{EventHead: p.eventHeadOf(&v.Event.Spec), Sale: saleOf(v, p.s.now())}
			for i, tier := range v.Event.Spec.Tiers {
				price, first := v.Event.FullPrice(holdfast.TierIndex(i), 0), date.From.Currency == ""
				if !tier.Extra && !tier.Removed && (first || price.AmountMinor < date.From.AmountMinor) {
					date.From = price
				}
			}
			if listed.Dates = append(listed.Dates, date); date.Where != listed.Where {
				listed.Where = ""
			}
		}
		shows = append(shows, listed)
	}
	return shows, nil
}

// otherDates returns the other events that are performances of the same show as this event.
func (p *pageRequest) otherDates() (dates []page.ListedEvent) {
	if p.view.Event.Spec.Details.Show == "" {
		return nil
	}
	shows, _ := p.shows() // on error, render the page without the other dates
	isThis := func(e page.ListedEvent) bool { return e.Name == p.event.Ref.Name }
	for _, s := range shows {
		if slices.ContainsFunc(s.Dates, isThis) {
			return slices.DeleteFunc(s.Dates, isThis)
		}
	}
	return nil
}

func (s *Server) eventPage(r *request) error {
	if isNewcomer(r) && r.event.ArrivalSpike.Record(s.now()) {
		r.w.Header().Set("Vary", "Cookie, Accept-Language")
		return s.sharedPage(r, "", s.locale(r), (*pageRequest).writeEvent)
	}
	p := s.pageRequest(r)
	return p.write(http.StatusOK, p.writeEvent)
}

// isNewcomer reports whether the request can be answered with the shared, cached copy of the event page. The visitor
// must have none of this site's cookies, and the event must have a queue that can be joined without an email address or
// an access code.
func isNewcomer(r *request) bool {
	rules, query := &r.event.Spec().Queue, r.URL.Query()
	return rules.Enabled && rules.Identity != eventspec.ByLink && audience(r.event) != eventspec.ForCodes &&
		!strings.Contains(r.Header.Get("Cookie"), "hf_") && !query.Has(languageField) && !query.Has("back")
}

func (p *pageRequest) writeEvent(w io.Writer) error {
	spec := &p.view.Event.Spec
	d := &spec.Details
	v := page.EventView{Ends: eventinfo.TimeOfDay(d.Ends, spec), Performers: d.Performers, ContactName: d.Contact.Name, ContactMail: d.Contact.Mail,
		Event: p.eventHead(), Sale: p.sale(), Tiers: p.tiers(), HasQueue: spec.Queue.Enabled, PerBuyer: int(spec.HoldRules.SeatsPerBuyer),
		PerHold: p.seatsPerHold(), Draw: p.drawFacts()}
	if d.Starts.IsSet() {
		v.Calendar = calendarPath(spec)
	}
	v.Structured, v.OtherDates = p.structuredData(), p.otherDates()
	if q, ok := p.ownEntry(); ok && v.HasQueue {
		v.InQueue = true
		v.Admitted = q.token.Status(p.view.Queue).State == holdfast.EntryAdmitted
	} else if v.HasQueue {
		v.Join = p.joinFormView()
	}
	v.Phases, v.NeedsCode, v.Extras = p.phases(), p.needsCode(), p.extras(nil)
	if h, ok := p.openHold(); ok {
		v.Hold = p.holdView(h)
	}
	v.Frame = p.frame
	return p.s.pages.Event(w, v)
}

// structuredData returns the event's structured data for search engines.
func (p *pageRequest) structuredData() map[string]any {
	spec, site, picture := &p.view.Event.Spec, p.s.cfg.PublicURL, ""
	if spec.Details.Picture.Width > 0 {
		picture = site + eventinfo.PicturePath(spec)
	}
	var offers []eventinfo.Offer
	for _, t := range p.tiers() {
		offers = append(offers, eventinfo.Offer{Name: t.Name, Price: t.Price, Available: t.Free > 0})
	}
	return eventinfo.StructuredData(spec, site+"/e/"+url.PathEscape(spec.Name), picture, offers)
}

func calendarPath(spec *eventspec.Spec) string {
	return "/e/" + url.PathEscape(spec.Name) + "/calendar.ics"
}

// calendarFile serves the event as an iCalendar file.
func (s *Server) calendarFile(r *request) error {
	view := r.event.Summary(s.now())
	address := s.cfg.PublicURL + "/e/" + url.PathEscape(r.event.Ref.Name)
	file := eventinfo.Calendar(&view.Event.Spec, address, view.Event.Version, s.now(), s.locale(r))
	if file == nil {
		return apierror.NotFound("calendar entry")
	}
	return r.bytes(http.StatusOK, eventinfo.CalendarType, file)
}

func (s *Server) pictureFile(r *request) error {
	picture, err := r.event.Picture(r.Context(), s.cfg.Client)
	if err != nil {
		return err
	}
	kind := http.DetectContentType(picture)
	// Never serve an upload that is not an image. This is a safeguard: uploads are validated too.
	if !strings.HasPrefix(kind, "image/") {
		return apierror.NotFound("picture")
	}
	if r.RequestURI == eventinfo.PicturePath(r.event.Spec()) {
		r.w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	return r.bytes(http.StatusOK, kind, picture)
}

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
	spec := &p.view.Event.Spec
	v := page.SeatsView{Frame: p.frame, Event: p.eventHead(), Sale: p.sale(), Tiers: p.tiers(), Sections: p.sections(), Shapes: p.shapes(), Revision: p.view.Revision,
		PerHold: p.seatsPerHold(), RemainingLimit: -1, AcceptsCode: len(spec.Allocations) > min(int(spec.Accessible.Allocation), 1), Accessible: spec.Accessible.Allocation != holdfast.Public, Request: seatRequest(p.request)}
	v.AcceptsCode = v.AcceptsCode || slices.ContainsFunc(spec.Prices.Types, func(t eventspec.PriceType) bool {
		return t.NeedsCode && !t.Removed
	})
	if spec.Queue.Enabled {
		v.ReadOnly = true
		if q, ok := p.renewedEntry(); ok {
			status, err := p.entryStatus(&q)
			if err == nil && (status.State == holdfast.EntryAdmitted || status.State == holdfast.EntryOffered) {
				v.ReadOnly, v.SessionRemainingMs = false, status.Remaining.Milliseconds()
			}
		}
	}
	if h, ok := p.openHold(); ok {
		v.Hold = p.holdView(h)
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Seats(w, v) })
}

// seatRequest reads, from the query string, the initial values of the form that asks for the best available seats.
func seatRequest(r *request) page.SeatRequest {
	v := page.SeatRequest{Count: 2, Tier: holdfast.AnyTier, Section: holdfast.AnySection}
	if n, err := strconv.ParseUint(r.FormValue("section"), 10, 16); err == nil {
		v.Section = holdfast.SectionIndex(n)
	}
	if n, err := strconv.ParseUint(r.FormValue("tier"), 10, 8); err == nil {
		v.Tier = holdfast.TierIndex(n)
	}
	return v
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

// holdFormRequest converts the submitted form to a hold request. It asks for general admission if the chosen section,
// or the whole event, has no numbered seats. Otherwise it asks for the best available seats.
func (p *pageRequest) holdFormRequest() *createHoldRequest {
	best, code := readBestSeatsForm(p.request), p.PostFormValue("code")
	sections := p.view.Event.Spec.Sections
	section, general := 0, !slices.ContainsFunc(sections, func(s eventspec.Section) bool { return !s.General() })
	if best.Section != nil {
		section = *best.Section
		general = section >= 0 && section < len(sections) && sections[section].General()
	}
	if general {
		return &createHoldRequest{General: &generalRequest{Section: section, Count: best.Count}, Code: code}
	}
	return &createHoldRequest{Best: &best, Code: code, Accessible: p.PostFormValue("accessible") != ""}
}

// holdForm handles the form that asks for the best available seats, and creates a hold for them. If the visitor already
// has an open hold, its seats are exchanged for the new ones.
func (s *Server) holdForm(p *pageRequest) error {
	ref, err := s.holdRef(p.request, holdfast.HoldID{})
	if err != nil {
		return p.redirectError(err, "/seats")
	}
	if open, ok := p.openHold(); ok {
		ref.Hold = open.ID
	}
	h, err := s.holdSeats(p.request, ref, p.holdFormRequest())
	switch {
	case errors.Is(err, holdfast.SessionRequired):
		return p.redirectError(err, "/queue")
	case errors.Is(err, holdfast.SoldOut):
		return p.redirectError(err, "/waitlist")
	case err != nil:
		return p.redirectError(err, "/seats")
	default:
		s.setCookie(p.w, cookieHold, holdName(p.event.Ref.ID, h.ID), visitorLife)
		return p.redirect("/checkout")
	}
}

func (s *Server) releaseForm(p *pageRequest) error {
	ref, err := s.holdRef(p.request, holdfast.HoldID{})
	if err != nil {
		return p.redirectError(err, "/checkout")
	}
	h, held := p.openHold()
	if !held {
		s.setNotice(p.w, page.NoticeInfo, p.locale.Text("You have no reserved seats. Your reservation may have run out."))
		return p.redirect("/seats")
	}
	ref.Hold = h.ID
	if err := s.release(p.Context(), ref); err != nil {
		return p.redirectError(err, "/checkout")
	}
	s.setNotice(p.w, page.NoticeSuccess, p.locale.Text("Your seats were released. Nothing was charged."))
	return p.redirect("/seats")
}

var pageOrderStates = map[holdfast.OrderState]page.OrderState{holdfast.OrderCapturing: page.OrderCapturing, holdfast.OrderPaid: page.OrderPaid,
	holdfast.OrderUnpaid: page.OrderUnpaid, holdfast.OrderRefunded: page.OrderRefunded, holdfast.OrderCancelled: page.OrderCancelled}

func (s *Server) orderPage(r *request, order holdfast.Order) error {
	p := s.pageRequest(r)
	v := page.OrderView{Frame: p.frame, Event: p.eventHead(), Order: order.ID, State: pageOrderStates[order.State], Total: order.Amount,
		Refunded: p.money(promisedRefunds(order, &p.view.Event.Spec)), FailedRefund: p.money(failedRefunds(order)), BoughtMs: order.SoldAt.UnixMilli(),
		LineItems: p.lineItems(checkout.LineItems(p.view.Event, order.LineItems, order.Seats, order.Prices, order.Amount))}
	if order.Disputed {
		v.State = page.OrderDisputed
	}
	if v.State == page.OrderCapturing {
		v.Refresh = 3
	}
	if h, err := s.checkout.HoldOfUnpaidOrder(r.Context(), r.event, order); err == nil {
		v.PayAgain, v.PayAgainRemainingMs = &page.Link{Text: p.locale.Text("Pay again"), URL: payAgainPath(r.event.Ref.ID, order.ID, s.linkToken(r, order))}, h.Remaining.Milliseconds()
	}
	v.Return, v.ReturnUntil = p.returnForm(order)
	if s.canMailTickets(r.event) {
		v.MailAgain = mailOrderPath(r.event.Ref.ID, order.ID, s.linkToken(r, order))
	}
	tickets, err := s.ticketsOf(p.view.Event, order)
	if err != nil {
		return err
	}
	seats, answers := p.seats(order.Seats, order.Prices), p.ticketAnswers(&order)
	for i, t := range tickets {
		ticket := page.Ticket{Seat: seats[i], Code: t.Code, QR: []byte(t.QR), Answers: answers[t.Seat.Index]}
		ticket.Price = p.money(t.Seat.PriceMinor)
		if !t.Valid {
			ticket.InvalidReason = capitalize(p.locale.Text(t.Reason))
		}
		v.Tickets = append(v.Tickets, ticket)
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Order(w, v) })
}

func (s *Server) findPage(p *pageRequest) error {
	return p.write(http.StatusOK, func(w io.Writer) error {
		return s.pages.Find(w, page.FindView{Frame: p.frame, NoMail: !s.canFindOrders()})
	})
}

// findForm handles the form for finding lost orders: it mails links to the orders of the given email address. The
// response does not reveal whether any orders exist.
func (s *Server) findForm(p *pageRequest) error {
	v := page.FindView{Frame: p.frame, Mail: strings.TrimSpace(p.PostFormValue("mail"))}
	address, err := parseAddress(v.Mail)
	if err != nil {
		v.Errors = map[string]string{"mail": p.locale.Text("This is not a mail address.")}
	} else if err = s.requestOrderLinks(address, p.locale); err != nil {
		return err
	} else {
		v.Sent = true
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Find(w, v) })
}
