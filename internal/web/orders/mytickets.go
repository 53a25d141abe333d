package orders

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file finds what a signed-in customer has from one organization, for the page in myticketspage.go and the API in
// myticketsapi.go. The shards' indexes name the dates and the orders, so the cost does not depend on other people's orders.
//
// Each request asks the leaders again. So a transfer, a corrected address or an erasure takes effect in all sessions at once.

const (
	// MyLinkLife is the life of the links on My tickets. It is short, because they stay in the browser's history after signing out.
	MyLinkLife = time.Hour
	// A request opens linksPerDateMax orders and held tickets of a date, and no further date once it has linksPerRequestMax.
	linksPerDateMax    = 40
	linksPerRequestMax = 100
)

// A myDate is an event in which a customer has bought, or was sent a ticket.
type myDate struct {
	holdfast.EventSummary
	isPast bool

	// The rest is set once the date is opened.

	request *server.Request // its Event is the date
	links   []ticketLink    // the customer's orders, and then the tickets that they hold
	next    int             // how many links to skip for the following ones; 0 if there are no more
}

// eventsOf returns the events in which an address may have something, the newest first.
func (s *Service) eventsOf(r *server.Request, address email.Address, scope signin.Scope) ([]query.EventWithOrders, error) {
	if s.cfg.Persons == nil {
		return nil, errNoSignInWithoutEmail
	}
	events, err := s.cfg.Persons.EventsOf(r.Context(), s.cfg.Client, address, query.EventsRequest{Organization: scope.Organization})
	return slices.DeleteFunc(events, func(e query.EventWithOrders) bool {
		return !scope.Covers(e.Organization) || !eventspec.ReachesOutside(e.Organization)
	}), err
}

// datesOf returns the dates of an address, without reading any order: the coming ones with the next first, then those without
// a time, and then the past ones with the latest first.
func (s *Service) datesOf(r *server.Request, address email.Address, scope signin.Scope) (dates []myDate, _ error) {
	events, err := s.eventsOf(r, address, scope)
	if err != nil {
		return nil, err
	}
	nowMs := s.cfg.Now().UnixMilli()
	for some := range slices.Chunk(events, holdfast.FilterNamesMax) {
		var filter holdfast.EventFilter
		for _, e := range some {
			filter.Names = append(filter.Names, e.ID.String())
		}
		summaries, err := s.cfg.Client.FindEvents(r.Context(), filter)
		if err != nil {
			return nil, err
		}
		for _, e := range summaries {
			isOver := e.EndsMs != 0 && e.EndsMs <= nowMs
			date := myDate{EventSummary: e, isPast: isOver || !e.OffloadedAt.IsZero()}
			if e.IsSeason && !date.isPast {
				if err := s.startAtNextGame(r, &date); err != nil {
					return nil, err
				}
			}
			dates = append(dates, date)
		}
	}
	slices.SortFunc(dates, func(a, b myDate) int {
		switch {
		case a.isPast && b.isPast:
			return cmp.Or(cmp.Compare(b.StartsMs, a.StartsMs), cmp.Compare(b.ID, a.ID))
		case a.isPast:
			return 1
		case b.isPast:
			return -1
		}
		return cmp.Or(cmp.Compare(cmp.Or(a.StartsMs, math.MaxInt64), cmp.Or(b.StartsMs, math.MaxInt64)), cmp.Compare(a.ID, b.ID))
	})
	return dates, nil
}

// startAtNextGame gives a season the start of its next game, by which it is listed.
func (s *Service) startAtNextGame(r *server.Request, season *myDate) error {
	event, err := s.cfg.Events.DateOfOrder(r.Context(), season.ID)
	if err != nil {
		return err
	}
	if games := eventinfo.GamesToCome(event.Settings().Games, s.cfg.Now()); len(games) > 0 {
		season.StartsMs = games[0].Starts.UnixMs
		season.DayOnly = games[0].Starts.DayOnly
	}
	return nil
}

// A dateChoice selects one date of My tickets, which may be past. The zero value selects the coming ones.
type dateChoice struct {
	event holdfast.EventID
	skip  int // see myDate.next
}

// openDates reads the orders of the chosen dates. It returns all dates but those that prove to have nothing of the customer.
func (s *Service) openDates(r *server.Request, address email.Address, dates []myDate, choice dateChoice) (kept []myDate, _ error) {
	links := 0
	for _, date := range dates {
		if choice.event != 0 && date.ID != choice.event {
			continue
		}
		if choice.event == 0 && (date.isPast || links >= linksPerRequestMax) {
			kept = append(kept, date)
			continue
		}
		if err := s.openDate(r, address, &date, choice.skip); err != nil {
			return nil, err
		}
		if len(date.links) > 0 {
			links += len(date.links)
			kept = append(kept, date)
		}
	}
	return kept, nil
}

func (s *Service) openDate(r *server.Request, address email.Address, date *myDate, skip int) error {
	event, err := s.cfg.Events.DateOfOrder(r.Context(), date.ID)
	if err != nil {
		return err
	}
	date.request = r.OnDate(event)
	seen := 0
	for link, err := range s.linksOf(date.request, s.cfg.Persons.EmailHash(date.Organization, address)) {
		if err != nil {
			return err
		}
		if len(date.links) == linksPerDateMax {
			date.next = seen
			break
		}
		seen++
		if seen > skip {
			date.links = append(date.links, link)
		}
	}
	return nil
}

// linksOf yields a temporary link for each order of an address in the request's event, and for each ticket that it holds there.
func (s *Service) linksOf(r *server.Request, address holdfast.EmailHash) iter.Seq2[ticketLink, error] {
	until := s.cfg.Now().Add(MyLinkLife)
	return func(yield func(ticketLink, error) bool) {
		for order, err := range s.cfg.Client.OrdersOf(r.Context(), r.Event.Ref, address) {
			token := s.cfg.Secret.OrderTokenUntil(r.Event.Ref.ID, order.ID, order.TicketVersion, until)
			if !yield(ticketLink{order: order, token: token}, err) {
				return
			}
		}
		for order, err := range s.cfg.Client.OrdersHeldBy(r.Context(), r.Event.Ref, address) {
			if err != nil {
				yield(ticketLink{}, err)
				return
			}
			for _, t := range order.Transfers {
				if order.Tickets[t.Ticket-1].Holder != t.ID {
					continue
				}
				token := s.cfg.Secret.HolderTokenUntil(holdfast.TicketID{Order: order.ID, Number: t.Ticket}, t.ID, until)
				if !yield(ticketLink{order: order, only: t.Ticket, token: token}, nil) {
					return
				}
			}
		}
	}
}

// isSignedInAsHolder reports whether the visitor's session has the address of a link's buyer or, for a friend's link, of the friend.
func (s *Service) isSignedInAsHolder(r *server.Request, link ticketLink) bool {
	organization := r.Event.Spec().Organization
	c, ok := s.cfg.SignIn.CustomerOf(r, organization)
	if !ok || s.cfg.Persons == nil {
		return false
	}
	if s.isEdge() { // it does not get the hashes of an order
		matches, err := s.isAddressOf(r, link, c.Email)
		return matches && err == nil
	}
	holder := link.order.EmailHash
	if link.only != 0 {
		transfer, _ := link.order.Transfer(link.order.Tickets[link.only-1].Holder)
		holder = transfer.EmailHash
	}
	return holder == s.cfg.Persons.EmailHash(organization, c.Email)
}
