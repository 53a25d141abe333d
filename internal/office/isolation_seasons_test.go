package office_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// This file has the commands and reads that find something only with a renewal or a season, which a tenant's event lacks.

func (t *tenant) ticket() holdfast.TicketID { return holdfast.TicketID{Order: t.order, Number: 1} }

func (w *world) renewalFrom(source *tenant) *command.StartRenewal {
	return &command.StartRenewal{Source: source.event, DeadlineMs: w.cluster.Wall().Add(time.Hour).UnixMilli()}
}

func rightOf(source *tenant, seat holdfast.SeatIndex) *command.PutRights {
	return &command.PutRights{Lines: []command.RightLine{{Ticket: source.ticket(), Seat: seat}}, IsLast: true}
}

// renew returns a new event of the source's organization, in which the source's ticket has a first right.
func (w *world) renew(owner caller, source *tenant) *tenant {
	target := w.tenant(source.spec.Organization)
	for _, cmd := range []command.Command{w.renewalFrom(source), rightOf(source, 10)} {
		if result, err := owner.submit(target.event, cmd); err != nil || result.Outcome != holdfast.OK {
			w.Fatalf("%s: %s, %v, want %v", cmd.Head().Kind, result.Outcome.String(), err, holdfast.OK)
		}
	}
	return target
}

func (tr *trial) tryRenewals() {
	victim := tr.tenant("acme")
	tr.renew(tr.operator, victim)
	own := tr.tenant("rival")
	target := tr.renew(tr.maxAtRival, own)
	nobody := tr.nobody("nobody")
	for _, other := range []*tenant{victim, nobody} {
		if result, err := tr.maxAtRival.submit(target.event, tr.renewalFrom(other)); !errors.Is(err, holdfast.Denied) {
			tr.Errorf("rival starts a renewal from %s: %s, %v, want %v", other.spec.Name, result.Outcome.String(), err, holdfast.Denied)
		}
		_, err := tr.maxAtRival.submit(target.event, rightOf(other, 11))
		tr.must(err)
	}
	all, err := tr.maxAtRival.read(query.AllRights.Row, target.event, query.Range{})
	tr.must(err)
	for _, t := range []*tenant{victim, nobody, own} {
		tickets := []holdfast.TicketID{t.ticket()}
		named, err := tr.maxAtRival.read(query.Rights.Row, target.event, query.RightsRequest{Tickets: tickets})
		tr.must(err)
		for _, answer := range [][]byte{all, named} {
			if hasRight := bytes.Contains(answer, t.order[:]); hasRight != (t == own) {
				tr.Errorf("the ticket of %s has a right at rival: %t", t.spec.Name, hasRight)
			}
		}
		want := holdfast.RightNotOpen
		if t == own {
			want = holdfast.OK
		}
		for _, cmd := range []command.Command{&command.EmailRights{Ticket: t.ticket()}, &command.ClaimRights{Tickets: tickets},
			&command.DeclineRights{Tickets: tickets}} {
			if result, err := tr.maxAtRival.submit(target.event, cmd); err != nil || result.Outcome != want {
				tr.Errorf("%s with the ticket of %s: %s, %v, want %s", cmd.Head().Kind, t.spec.Name, result.Outcome.String(), err, want.String())
			}
		}
	}
}

// sellSeasonTicket gives an organization a show with a season. It returns one of the games, and the order of a season ticket.
func (w *world) sellSeasonTicket(organization string) (game holdfast.EventID, order holdfast.OrderID) {
	service := operation.New(operation.Config{DataClient: w.client, Vault: w.vault, Now: w.cluster.Wall})
	defer service.Close()
	staff := service.AsOperator(organization)
	file := strings.NewReplacer("wolves", organization+"-wolves", "acct_sandbox", "acct_"+organization).Replace(webtest.ClubFile)
	_, err := organizer.CreateEvent.Call(w.Context(), staff, organizer.EventFile{File: file})
	w.must(err)
	season := organizer.EventAction{Event: organization + "-wolves-season"}
	_, err = organizer.PublishEvent.Call(w.Context(), staff, organizer.EventAction{Event: organization + "-wolves"})
	w.must(err)
	sold, err := organizer.Sell.Call(w.Context(), staff,
		organizer.SellRequest{EventAction: season, Selection: organizer.Selection{Seats: []string{"Stand/A/1"}}, By: "cash"})
	w.must(err)
	order, err = holdfast.ParseOrderID(sold.Order)
	w.must(err)
	first, err := w.client.Event(w.Context(), client.Named(organization+"-wolves-1"))
	w.must(err)
	return first.ID, order
}

// trySeasons asks a game for the orders of a season, with every read that takes a query.Range.
func (tr *trial) trySeasons() {
	_, victims := tr.sellSeasonTicket("acme")
	game, own := tr.sellSeasonTicket("rival")
	unknown := tr.nobody("nobody").event
	answer := func(row *query.Row, season holdfast.EventID) string {
		answer, err := tr.maxAtRival.read(row, game, query.Range{Season: season})
		return fmt.Sprint(string(answer), err)
	}
	if !strings.Contains(answer(query.Report.Row, own.Event()), string(own[:])) {
		tr.Error("a game does not list the orders of its own season, so this test shows nothing")
	}
	for _, row := range query.All() {
		if row.Request != query.Report.Row.Request {
			continue
		}
		if got, want := answer(row, victims.Event()), answer(row, unknown); got != want {
			tr.Errorf("%s tells acme's season from none: %q, and %q", row.Name, got, want)
		}
	}
}
