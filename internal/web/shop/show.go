package shop

import (
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the page of a show, on which visitors choose among its dates, and wishes that name several of them.

// showPage lists the coming dates of the event's show, with what is left of each.
func (s *Service) showPage(p *server.PageRequest) error {
	index, err := s.programmes(p.Context())
	if err != nil {
		return err
	}
	spec := p.Event.Spec()
	dates := index.datesOf[spec.ShowName()]
	if spec.IsSeason() && len(dates) > 0 { // its limit and its waiting room are not those of the dates
		next := url.URL{Path: "/e/" + dates[0].Name + "/dates", RawQuery: p.URL.RawQuery}
		http.Redirect(p.Writer, p.Request.Request, next.String(), http.StatusFound)
		return nil
	}
	show := s.listedShow(p, dates, eventspec.DatesMax)
	v := page.ShowView{Event: present.EventHeadOf(p, new(spec.WithShowTexts())), Dates: show.Dates,
		Seasons: s.offeredSeasons(p, index.seasonsOf[spec.ShowName()]), WishUnmet: p.URL.Query().Has(choicesField)}
	v.Event.Where = show.Where
	v.Event.Address = show.Address
	p.UseShowPoster()
	v.PerBuyer = int(spec.HoldRules.SeatsPerBuyer)
	if p.Event.SharesRoom() {
		s.addWaitingRoom(p, &v)
		p.Frame.SelfContained = !v.InQueue && p.Frame.Timer == nil
	}
	v.Frame = p.Frame
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Show(w, v) })
}

// addWaitingRoom adds the way into the waiting room that the dates share, or the visitor's turn.
func (s *Service) addWaitingRoom(p *server.PageRequest, v *page.ShowView) {
	session := s.cfg.Queue.SessionOrNone(p)
	_, v.InQueue = s.cfg.Queue.EntryEvenIfExpired(p)
	v.Admitted = session.State == holdfast.QueueEntryAdmitted
	for _, date := range p.Event.RoomDates() {
		v.RoomDates = append(v.RoomDates, date.Ref.Name)
		if date.Ref.ID == session.Hold.Event() {
			v.Held = new(present.EventHeadOf(p, date.Spec()))
		}
	}
	if !v.InQueue {
		v.Join = s.cfg.Queue.JoinFormView(p)
	}
	if v.Join.WalkIn != "" {
		v.Join.WalkIn = page.AnyDate
	}
	if v.Held == nil {
		ShowTimer(p, holdfast.Hold{}, session)
	}
}

func namesDates(w *seatwish.Wish) bool { return w != nil && (len(w.Dates) > 0 || w.OrAnyDate) }

// isUnmet reports whether a wish was refused because a date lacks the tickets.
func isUnmet(err error) bool {
	return errors.Is(err, holdfast.WishUnmet) || errors.Is(err, holdfast.SoldOut) || errors.Is(err, holdfast.NotEnough) ||
		errors.Is(err, errMoreTicketsLater)
}

// holdOnDates is holdSeats, but tries the dates of a wish in turn. r.Event becomes the date of the hold.
func (s *Service) holdOnDates(r *server.Request, ref client.HoldRef, body *CreateHoldRequest) (holdfast.Hold, error) {
	if !namesDates(body.Wish) || !ref.Hold.IsZero() {
		return s.holdSeats(r, ref, body)
	}
	dates, err := s.wishedDates(r, body.Wish)
	if err != nil {
		return holdfast.Hold{}, err
	}
	for _, date := range dates {
		wish, fits := body.Wish.On(r.Event.Spec(), date.Spec())
		if !fits {
			continue
		}
		onDate := *r
		onDate.Event = date
		request := *body
		request.Wish = &wish
		attempt := client.HoldRef{Event: date.Ref, Buyer: ref.Buyer, IdempotencyKey: keyForDate(ref.IdempotencyKey, date)}
		hold, err := s.holdSeats(&onDate, attempt, &request)
		switch {
		case err == nil:
			r.Event = date
			return hold, nil
		case isUnmet(err), errors.Is(err, holdfast.EventClosed):
		default:
			return hold, err
		}
	}
	return holdfast.Hold{}, &holdfast.Refusal{Op: "hold", Outcome: holdfast.WishUnmet}
}

// keyForDate derives an idempotency key for each date, because the shard remembers one answer under each key.
func keyForDate(key string, date *eventcache.Event) string {
	if key == "" {
		return ""
	}
	sum := hashdomain.DateIdempotency.Sum([]byte(key))
	return hex.EncodeToString(sum[:16]) + "-" + date.Ref.ID.String()
}

// otherDatesMax is how many dates that a wish does not name are tried.
const otherDatesMax = 4

// wishedDates returns the dates to try: those that the wish names, and then the first others that have enough available seats.
// It leaves out those that are paused or not yet open, unless no other is left.
func (s *Service) wishedDates(r *server.Request, w *seatwish.Wish) (dates []*eventcache.Event, _ error) {
	if _, err := w.Selections(); err != nil {
		return nil, err
	}
	for _, name := range w.Dates {
		date, err := s.cfg.Events.Get(r.Context(), name)
		if status, _ := server.HTTPError(err); err != nil && status != http.StatusNotFound {
			return nil, err
		} else if err != nil || date.Spec().ShowKey() != r.Event.Spec().ShowKey() || date.Spec().IsSeason() && date != r.Event {
			return nil, apierror.Invalid("wish.dates", "the show has no date %q", name)
		}
		if !slices.Contains(dates, date) {
			dates = append(dates, date)
		}
	}
	most := len(dates) + otherDatesMax
	for _, date := range r.Event.RoomDates() {
		v := date.Summary(s.cfg.Now())
		hasRoom := v.Sale == holdfast.SaleOpen && v.AvailableTickets() >= w.TicketCount()
		if w.OrAnyDate && hasRoom && len(dates) < most && !slices.Contains(dates, date) {
			dates = append(dates, date)
		}
	}
	if len(dates) == 0 && !r.Event.SharesRoom() {
		dates = append(dates, r.Event)
	}
	selling := slices.DeleteFunc(slices.Clone(dates), func(date *eventcache.Event) bool {
		return date.Summary(s.cfg.Now()).Sale != holdfast.SaleOpen
	})
	if len(selling) > 0 {
		return selling, nil
	}
	return dates, nil
}
