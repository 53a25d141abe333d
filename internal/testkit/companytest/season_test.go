package companytest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// This file adds a club to the company, for the tests that try every page and operation.

// A club has a season of two games, and a play-off game in which the season's holders have the first right to their seats.
type club struct {
	season, playOff *company.Event
	games           [2]*company.Event
	deadline        time.Time // of the renewal
}

// clubFile has the seats that the walk types into forms.
const clubFile = `name: seals
title: Kiel Seals
venue: {name: Ice Arena, time_zone: UTC}
currency: eur
checkout: {mode: test, account: ` + Account + `}
transfers: {enabled: true}
resale: {enabled: true}
rules: {seats_per_buyer: 12}
tiers: [{name: Terrace, price: 14}, {name: Gallery, price: 30}]
sections: [{name: Gallery, tier: Gallery, rows: A-F x 12}, {name: Terrace, tier: Terrace, capacity: 25}]
price_classes: [{name: Top game, prices: {Gallery: 45}}]
dates:
  - {name: seals-bears, title: Seals v Bears, starts: %s}
  - {name: seals-foxes, title: Seals v Foxes, starts: %s, price_class: Top game}
  - {name: seals-final, title: The final, starts: %s}
seasons: [{name: seals-season, title: Season ticket, games: [seals-bears, seals-foxes], prices: {Gallery: 61, Terrace: 22}}]
`

const (
	seasonHolders    = 3
	seatsOfEachOrder = 3
)

// sellSeason gives the theatre a club, sells season tickets at the box office, and starts the renewal. The site's Events then have
// the club's too.
func (f *Frontend) sellSeason() *club {
	s := f.site
	ctx := s.tb.Context()
	owner := f.APIKey(company.Theatre, "seasons", holdfast.RoleOwner)
	inDays := func(days int) time.Time { return time.Now().UTC().AddDate(0, 0, days).Truncate(time.Hour) }
	_, err := organizer.CreateEvent.Call(ctx, owner, organizer.EventFile{
		File: fmt.Sprintf(clubFile, inDays(40).Format(time.RFC3339), inDays(47).Format(time.RFC3339), inDays(61).Format(time.RFC3339))})
	s.must(err)
	open := func(name string) *company.Event {
		_, err := organizer.OpenSale.Call(ctx, owner, on(name))
		s.must(err)
		located, err := s.Operator.Locate(ctx, client.Named(name))
		s.must(err)
		return &company.Event{EventRef: located, Organization: s.Organizations[0]}
	}
	c := &club{games: [2]*company.Event{open("seals-bears"), open("seals-foxes")}, playOff: open("seals-final"),
		season: open("seals-season"), deadline: inDays(20)}

	for _, buyer := range s.Regulars[:seasonHolders] {
		sold, err := organizer.Sell.Call(ctx, owner, organizer.SellRequest{EventAction: on(c.season.Name), By: "cash",
			Selection: organizer.Selection{Best: seatsOfEachOrder, Section: "Gallery"}, Name: buyer.Name, Email: buyer.Email.String()})
		s.must(err)
		id, err := holdfast.ParseOrderID(sold.Order)
		s.must(err)
		c.season.Orders = append(c.season.Orders, &company.Order{ID: id, Buyer: buyer, Fate: company.Cash})
	}
	_, err = organizer.StartRenewal.Call(ctx, owner, organizer.RenewalRequest{EventRef: ref(c.playOff.Name), From: c.season.Name,
		Deadline: c.deadline.Format(time.RFC3339), Wishes: "site"})
	s.must(err)

	larger := *s.Company
	larger.Events = slices.Concat(s.Events, c.games[:], []*company.Event{c.playOff, c.season})
	s.Company = &larger
	return c
}

// lastOrder returns an order that the tests' other calls leave alone, because they take an event's first.
func (c *club) lastOrder() *company.Order { return c.season.Orders[seasonHolders-1] }

// eventFor returns the event for which an operation of seasons or renewals must succeed, and nil for any other operation.
func (c *club) eventFor(row *organizer.Row) *company.Event {
	switch {
	case row == organizer.GetWishBallot.Row: // it exists only after the deadline
		return nil
	case strings.HasPrefix(row.Command, "renewal "), strings.Contains(row.Route, "/season-report"):
		return c.playOff
	case strings.HasSuffix(row.Route, "/games"):
		return c.season
	}
	return nil
}

// samples returns values for the requests that go to eventFor.
func (c *club) samples() map[string]any {
	order := c.lastOrder()
	ticket := func(number holdfast.TicketNumber) string {
		return holdfast.TicketID{Order: order.ID, Number: number}.String()
	}
	return map[string]any{
		"order": order.ID.String(), "from": c.season.Name, "query": order.Buyer.Email.String(),
		"deadline": c.deadline.AddDate(0, 0, 1).Format(time.RFC3339), "game": c.games[1].Name, "action": "detach",
		"claimRights.tickets": []string{ticket(1)}, "declineRights.tickets": []string{ticket(2)}, "emailRights.ticket": ticket(3),
	}
}

// holderLinks returns the links that a holder has in their emails: to their season tickets, and to their first rights.
func (c *club) holderLinks(s *Site) []string {
	first := c.season.Orders[0]
	order, err := s.Operator.GetOrder(s.tb.Context(), c.season.EventRef, first.ID)
	s.must(err)
	return []string{s.Secrets.OrderPath(c.season.ID, first.ID, order.TicketVersion),
		s.Secrets.RenewalPath(c.playOff.EventRef, s.Vault.EmailHash(company.Theatre, c.lastOrder().Buyer.Email))}
}

// fillBasket takes a seat of one game, adds another game to the basket, and tries the links and buttons of its checkout.
func (w *walker) fillBasket(first, second *company.Event) {
	checkout := "/e/" + first.Name + "/checkout"
	w.take(w.fillIn("/e/"+first.Name+"/seats", "count", "1"))
	w.take(step{action: w.link(checkout + "/dates")})
	added := w.take(w.fillIn(checkout+"/dates", "event", second.Name))
	if !strings.Contains(added.text, "The date is now in your order") {
		w.Errorf("%s: %s is not in the basket: %.300s", w.name, second.Name, added.text)
	}
	w.press(step{action: w.link(checkout)})
}
