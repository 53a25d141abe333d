package shop

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file serves an event's page.

// redirectToShow answers a request for the URL of a show: with the list of its dates or, if only one is to come, with
// that date. It reports whether a show of this name has a date to come.
func (s *Service) redirectToShow(r *server.Request, show string) bool {
	index, err := s.programmes(r.Context())
	if err != nil {
		return false
	}
	coming := slices.Concat(index.datesOf[show], index.seasonsOf[show])
	for i, date := range coming {
		if e, err := s.cfg.Events.Get(r.Context(), date.Name); err == nil && !e.Settings().IsPast() {
			next := url.URL{Path: "/e/" + date.Name, RawQuery: r.URL.RawQuery}
			if i+1 < len(coming) {
				next.Path += "/dates"
			}
			http.Redirect(r.Writer, r.Request, next.String(), http.StatusFound)
			return true
		}
	}
	return false
}

func (s *Service) eventPage(r *server.Request) error {
	// An event that has got further dates has the name of its show. Only ?date=this asks for the date itself.
	e := r.Event.Settings()
	if e.IsPast() && e.Name == e.Spec.ShowName() && !r.URL.Query().Has("date") && s.redirectToShow(r, e.Name) {
		return nil
	}
	if e.Spec.Vouchers.Enabled {
		p := r.NewPage()
		return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.VoucherShop(w, present.VoucherShop(p)) })
	}
	if mayShareEventPage(r) {
		r.Conn().NoteWaitingRoom()
		if r.Event.ArrivalSpike.Record(s.cfg.Now()) {
			return r.SharedEventPage(s.writeEvent)
		}
	}
	p := r.NewPage()
	v := s.personalEventView(p)
	render := func(w io.Writer, frame page.Frame) error {
		return s.cfg.Pages.Event(w, s.completeEventView(p, v, frame))
	}
	isPersonal := v.Hold != nil || v.IsOnWaitlist
	if isPersonal || v.Join.Challenge.Kind != "" || v.Join.Confirmation != nil || v.Join.OpensInMs > 0 {
		return p.Render(http.StatusOK, func(w io.Writer) error { return render(w, p.Frame) })
	}
	join := &v.Join
	return p.RenderVariant(fmt.Sprint(v.InQueue, v.Admitted, v.NeedsCode, join.NeedsEmail, join.NeedsAccount, join.WalkIn), render)
}

// mayShareEventPage reports whether the request can be answered with the shared, cached copy of the event page. The
// page must have nothing personal for the visitor, and the event must have a queue that can be joined without an email
// address or an access code.
func mayShareEventPage(r *server.Request) bool {
	rules := &r.Event.Spec().Queue
	if !rules.Enabled || rules.Identity == eventspec.ByLink || codecheck.Audience(r.Event) == eventspec.ForCodes {
		return false
	}
	if query := r.URL.Query(); query.Has(server.LanguageField) || query.Has("back") {
		return false
	}
	return !slices.ContainsFunc(r.Cookies(), func(c *http.Cookie) bool { return mayChangeEventPage(c, r.Event) })
}

// mayChangeEventPage reports whether a cookie may add something personal to an event's page. Any of our cookies may,
// unless it is listed here.
func mayChangeEventPage(c *http.Cookie, event *eventcache.Event) bool {
	switch name := c.Name; {
	case name == server.CookieVisitor, name == server.CookieLanguage, name == server.CookieCampaign,
		name == server.CookieCheckout, name == cookieEarlierHold, strings.HasPrefix(name, server.CookieRejoins):
		return false
	case name == server.CookieCustomer:
		return codecheck.Audience(event) != eventspec.ForEveryone
	case name == CookieHold:
		hold, err := holdfast.ParseHoldID(c.Value)
		return err == nil && hold.Event() == event.Ref.ID
	case queuehttp.IsTokenCookie(name):
		return name == queuehttp.TokenCookie(event.Room().Ref.ID)
	}
	return strings.HasPrefix(c.Name, server.CookiePrefix)
}

func (s *Service) writeEvent(p *server.PageRequest, w io.Writer) error {
	v := s.personalEventView(p)
	return s.cfg.Pages.Event(w, s.completeEventView(p, v, p.Frame))
}

// personalEventView returns the part of the event's page that depends on the visitor, and adapts the frame to it.
func (s *Service) personalEventView(p *server.PageRequest) page.EventView {
	v := page.EventView{HasQueue: p.View.Event.Spec.Queue.Enabled, NeedsCode: codecheck.NeedsCode(p)}
	if q, ok := s.cfg.Queue.EntryEvenIfExpired(p); ok && v.HasQueue {
		v.InQueue = true
		v.Admitted = q.Token.Status(p.View.Queue, nil).State == holdfast.QueueEntryAdmitted
	} else if v.HasQueue {
		v.Join = s.cfg.Queue.JoinFormView(p)
	}
	v.NoWaitlist = !s.mayJoinWaitlist(p, v.InQueue)
	v.IsOnWaitlist = p.View.AvailableTickets() == 0 && s.isOnWaitlist(p)
	if !p.View.Event.Offloaded { // otherwise it has no holds, and a node would load its file to say so
		s.addOpenHold(p, &v)
	}
	p.Frame.SelfContained = v.HasQueue && !v.InQueue && v.Hold == nil
	return v
}

func (s *Service) addOpenHold(p *server.PageRequest, v *page.EventView) {
	if h, ok := s.OpenHold(p); ok {
		v.Hold = present.Hold(p, h)
		if v.Hold.PayByMs == 0 {
			ShowTimer(p, h, queue.Status{})
		}
	}
}

// completeEventView adds the frame, and what is the same for all visitors.
func (s *Service) completeEventView(p *server.PageRequest, v page.EventView, frame page.Frame) page.EventView {
	spec := &p.View.Event.Spec
	d := &spec.Details
	v.Frame = frame
	v.Event = present.EventHead(p)
	v.Sale = present.CurrentSale(p)
	v.Tiers = present.Tiers(p)
	if !spec.IsSeason() && len(spec.Days) < 2 { // the heading of a festival has its end
		v.Ends = eventinfo.TimeOfDay(d.Ends, spec, p.Locale)
	}
	v.Performers = d.Performers
	v.ContactName = d.Contact.Name
	v.ContactEmail = d.Contact.Email
	v.PerBuyer = int(spec.HoldRules.SeatsPerBuyer)
	v.PerHold = present.SeatsPerHold(p)
	if d.Starts.IsSet() {
		v.Calendar = calendarPath(spec)
	}
	v.OtherDates = s.otherDates(p)
	v.Seasons = s.offeredSeasons(p, s.publishedSeasonsOf(p.Context(), p.View.Event))
	v.Games = gamesOfSeason(p)
	v.Draw = queuehttp.DrawFacts(p)
	v.Phases = present.Phases(p)
	v.Structured = s.structuredData(p, &v)
	v.Results = ballotResults(p, v.Sale)
	v.AddOns = present.AddOns(p, nil)
	return v
}

// structuredData returns the event's structured data for search engines.
func (s *Service) structuredData(p *server.PageRequest, v *page.EventView) map[string]any {
	spec := &p.View.Event.Spec
	site := s.cfg.PublicURL
	image := ""
	if spec.Details.Poster().Width > 0 {
		image = site + eventinfo.ImagePath(spec)
	}
	return eventinfo.StructuredData(spec, site+"/e/"+url.PathEscape(spec.Name), image, publicOffers(v, p.Now()))
}

// publicOffers tells search engines what the page tells a visitor without an access code.
func publicOffers(v *page.EventView, now time.Time) (offers []eventinfo.Offer) {
	sale := &v.Sale
	if sale.State == holdfast.SaleClosed {
		return nil
	}
	opensMs := sale.OpensMs
	if len(v.Phases) > 0 {
		opensMs = 0
	}
	if at := slices.IndexFunc(v.Phases, func(p page.Phase) bool {
		return !p.ForCodes && !p.ForInvited && p.AttendedBefore == "" && p.Ballot == nil
	}); at >= 0 {
		opensMs = v.Phases[at].OpensMs
	}
	for _, t := range v.Tiers {
		offer := eventinfo.Offer{Name: t.Name, Price: t.Price}
		switch {
		case sale.State == holdfast.SaleDraft || sale.Presale || sale.Ballot != nil:
			if opensMs > now.UnixMilli() {
				offer.ValidFromMs = opensMs
			}
		case t.Available > 0 && sale.State == holdfast.SaleOpen:
			offer.Availability = eventinfo.InStock
		case t.Available > 0 || sale.MoreMs != 0 || sale.Available == 0 && sale.Reserved() > 0:
			offer.Availability = eventinfo.OutOfStock
		default:
			offer.Availability = eventinfo.SoldOut
		}
		offers = append(offers, offer)
	}
	return offers
}
