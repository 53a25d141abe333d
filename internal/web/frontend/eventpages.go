package frontend

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file serves the list of events, and an event's page.

// listedEventsMax is the maximum number of events on the page that lists them. The limit exists because the frontend
// must subscribe to the changes of every listed event.
const listedEventsMax = 50

// listedDatesMax limits the dates of one show on that page. The page of each date has them all.
const listedDatesMax = 8

func (s *Server) listPage(p *pageRequest) error {
	shows, err := p.shows(listedEventsMax, listedDatesMax, func(holdfast.EventSummary) bool { return true })
	if err != nil {
		return err
	}
	return p.write(
		http.StatusOK,
		func(w io.Writer) error { return s.pages.List(w, page.ListView{Frame: p.frame, Shows: shows}) },
	)
}

// The shows method returns the wanted events that are published and not over, up to limits for all and for each show.
// Events that are different dates of the same show are grouped together.
func (p *pageRequest) shows(
	eventsMax, datesMax int,
	wanted func(holdfast.EventSummary) bool,
) ([]page.ListedShow, error) {
	list, err := p.s.events.List(p.Context())
	if err != nil {
		return nil, err
	}
	var events []*eventcache.View
	counts := map[eventspec.ShowKey]int{}
	for _, e := range list {
		show := eventspec.ShowKey{Organization: e.Organization, Name: e.Show}
		if !e.Published || !e.OffloadedAt.IsZero() || !wanted(e) || len(events) == eventsMax ||
			counts[show] == datesMax {
			continue
		}
		event, err := p.s.events.Get(p.Context(), e.Name)
		if err != nil {
			continue // skip events that are being created or do not fit in the cache
		}
		if view := event.Summary(p.s.now()); !view.Event.Spec.IsOver(p.s.now().UnixMilli()) {
			events = append(events, &view)
			counts[show]++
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
func (p *pageRequest) otherDates() []page.ListedEvent {
	spec := &p.view.Event.Spec
	if spec.Details.Show == "" && len(p.view.Event.Dates) == 0 {
		return nil
	}
	shows, _ := p.shows(eventspec.DatesMax, eventspec.DatesMax, func(e holdfast.EventSummary) bool {
		return e.Show == spec.ShowName() && e.Organization == spec.Organization && e.ID != p.event.Ref.ID
	})
	if len(shows) == 0 { // also after an error: the page then lacks the other dates
		return nil
	}
	return shows[0].Dates
}

// redirectToNextDate answers a request for the page of a show, which no event is named after. It reports whether a show
// of this name has a date to come. If several organizations have one, the oldest counts.
func (s *Server) redirectToNextDate(r *request, show string) bool {
	list, _ := s.events.List(r.Context()) // after an error, there is no such page
	var next *eventspec.Spec
	for _, listed := range list {
		if listed.Show != show || !listed.Published || !listed.OffloadedAt.IsZero() ||
			next != nil && listed.Organization != next.Organization {
			continue
		}
		if e, err := s.events.Get(r.Context(), listed.Name); err == nil && !e.Spec().IsOver(s.now().UnixMilli()) &&
			e.Spec().Status != eventspec.StatusCancelled &&
			(next == nil || e.Spec().Details.Starts.UnixMs < next.Details.Starts.UnixMs) {
			next = e.Spec()
		}
	}
	if next != nil {
		http.Redirect(
			r.w,
			r.Request,
			(&url.URL{Path: "/e/" + next.Name, RawQuery: r.URL.RawQuery}).String(),
			http.StatusFound,
		)
	}
	return next != nil
}

func (s *Server) eventPage(r *request) error {
	if isNewcomer(r) && r.event.ArrivalSpike.Record(s.now()) {
		// Any cookie gives a browser its own copy, so a cache should remove those of other programs: see deploy/proxies.
		r.w.Header().Set("Vary", "Cookie, Accept-Language")
		return s.sharedPage(r, "", s.locale(r), (*pageRequest).writeEvent)
	}
	p := s.pageRequest(r)
	v := p.personalEventView()
	render := func(w io.Writer, frame page.Frame) error { return s.pages.Event(w, p.completeEventView(v, frame)) }
	if v.Hold != nil || v.Join.Challenge.Kind != "" || v.Join.OpensInMs > 0 {
		return p.write(http.StatusOK, func(w io.Writer) error { return render(w, p.frame) })
	}
	join := &v.Join
	return p.writeVariant(fmt.Sprint(v.InQueue, v.Admitted, v.NeedsCode, join.NeedsMail, join.NeedsAccount), render)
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
	v := p.personalEventView()
	return p.s.pages.Event(w, p.completeEventView(v, p.frame))
}

// personalEventView returns the part of the event's page that depends on the visitor.
func (p *pageRequest) personalEventView() page.EventView {
	v := page.EventView{HasQueue: p.view.Event.Spec.Queue.Enabled, NeedsCode: p.needsCode()}
	if q, ok := p.ownEntry(); ok && v.HasQueue {
		v.InQueue = true
		v.Admitted = q.token.Status(p.view.Queue).State == holdfast.EntryAdmitted
	} else if v.HasQueue {
		v.Join = p.joinFormView()
	}
	if h, ok := p.openHold(); ok {
		v.Hold = p.holdView(h)
		p.showTimer(h, queue.Status{})
	}
	return v
}

// completeEventView adds the frame, and what is the same for all visitors.
func (p *pageRequest) completeEventView(v page.EventView, frame page.Frame) page.EventView {
	spec := &p.view.Event.Spec
	d := &spec.Details
	v.Frame, v.Event, v.Sale, v.Tiers = frame, p.eventHead(), p.sale(), p.tiers()
	v.Ends, v.Performers = eventinfo.TimeOfDay(d.Ends, spec, p.locale), d.Performers
	v.ContactName, v.ContactMail = d.Contact.Name, d.Contact.Mail
	v.PerBuyer, v.PerHold = int(spec.HoldRules.SeatsPerBuyer), p.seatsPerHold()
	if d.Starts.IsSet() {
		v.Calendar = calendarPath(spec)
	}
	v.Structured, v.OtherDates = p.structuredData(), p.otherDates()
	v.Draw, v.Phases, v.Extras = p.drawFacts(), p.phases(), p.extras(nil)
	return v
}

// structuredData returns the event's structured data for search engines.
func (p *pageRequest) structuredData() map[string]any {
	spec, site, picture := &p.view.Event.Spec, p.s.cfg.PublicURL, ""
	if spec.Details.Picture.Width > 0 {
		picture = site + eventinfo.PicturePath(spec)
	}
	var offers []eventinfo.Offer
	for _, t := range p.tiers() {
		offers = append(offers, eventinfo.Offer{Name: t.Name, Price: t.Price, Available: t.Free > 0,
			MoreLater: !p.view.Event.MoreTicketsAt.IsZero()})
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
	l := s.locale(r)
	file := eventinfo.Calendar(s.brandFor(r).Spec(l, &view.Event.Spec), address, view.Event.Version, s.now(), l)
	if file == nil {
		return apierror.NotFound("calendar entry")
	}
	return r.bytes(http.StatusOK, eventinfo.CalendarType, file)
}

func (s *Server) pictureFile(r *request) error {
	picture, hash, err := r.event.Picture(r.Context(), s.cfg.Client)
	if err != nil {
		return err
	}
	kind := http.DetectContentType(picture)
	// Never serve an upload that is not an image. This is a safeguard: uploads are validated too.
	if !strings.HasPrefix(kind, "image/") {
		return apierror.NotFound("picture")
	}
	if spec := r.event.Spec(); hash == spec.Details.Picture.Hash && r.RequestURI == eventinfo.PicturePath(spec) {
		httpcache.Share(r.w.Header(), httpcache.Forever)
	}
	return r.bytes(http.StatusOK, kind, picture)
}
