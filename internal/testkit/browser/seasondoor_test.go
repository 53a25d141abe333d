package browser

import (
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

const owlsFile = `name: owls
title: Owls
organization: acme
currency: eur
venue: {name: Rink, time_zone: UTC}
checkout: {mode: test, account: acct_sandbox, invoices: true}
tiers: [{name: Seats, price: '30.00'}]
sections: [{name: Stand, tier: Seats, rows: [{rows: A, seats: 1-10}]}]
dates: [{name: owls-1, starts: '2041-09-12 19:00'}, {name: owls-2, starts: '2041-09-19 19:00'}]
seasons:
  - {name: owls-season, prices: {Seats: '50.00'}}
  - {name: owls-final, games: [owls-2], prices: {Seats: '25.00'}}
`

func TestDoorTakesSeasonTicketsOffline(t *testing.T) {
	v := newVenue(t)
	ctx := t.Context()
	must(t, conn.Of(v.client).SubmitToDirectory(ctx,
		&command.PutOrganization{Organization: holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_sandbox"}}}))
	file, err := eventfile.Parse("owls.yaml", []byte(owlsFile))
	must(t, err)
	plan, err := eventplan.PlanFile(ctx, v.client, file)
	must(t, err)
	_, err = plan.Apply(ctx, v.client)
	must(t, err)
	events := map[string]holdfast.EventRef{}
	send := func(name string, cmd command.Command) {
		_, err := conn.Of(v.client).Submit(ctx, events[name], cmd)
		must(t, err)
	}
	for _, name := range []string{"owls-1", "owls-2", "owls-season", "owls-final"} {
		e, err := v.client.Event(ctx, client.Named(name))
		must(t, err)
		events[name] = e.EventRef
		send(name, &command.PublishEvent{})
		send(name, &command.SetSale{State: holdfast.SaleOpen})
	}
	v.event = events["owls-final"]
	_, ofFinal := v.sell("Grace Hopper", 9)
	v.event = events["owls-season"]
	v.leavesInvoicesOpen = true
	order, codes := v.sell("Ada Lovelace", 0, 1, 2)
	send("owls-season", &command.Refund{Order: order.ID, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{2}})

	v.pages = "/dashboard/events/owls-1"
	s := v.openScanner("North", "127.0.0.1")
	s.press(codes[0], american)
	s.says("Welcome, invoice not paid", "warn", "Season ticket", "row A, seat 1")

	s.down.Store(true)
	_, later := v.sell("Charles Babbage", 3)
	s.press(codes[0], american)
	s.says("Already in", "warn", "offline")
	s.press(codes[1], american)
	s.says("Welcome, invoice not paid", "warn", "offline", "Season ticket", "row A, seat 2")
	s.press(later[0], american)
	s.says("Welcome", "good", "Season ticket", "Newer than the offline list")
	s.press(codes[2], american)
	s.says("Refunded", "bad", "offline")
	s.press(ofFinal[0], american)
	s.says("Season ticket, not for this game", "bad")

	s.down.Store(false)
	s.eval("the network is back", `void dispatchEvent(new Event('online'))`)
	s.untilText("the scans are sent", "#inside", "3 of 3 inside")
}
