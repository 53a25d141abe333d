package frontend_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// newShopForAttendees has a phase for attendees. Ann has been to an event, and Eve has a ticket for one that is still to come.
func newShopForAttendees(t *testing.T, change func(*eventspec.Phase)) *webtest.BallotShop {
	s := webtest.NewBallotShop(t, func(spec *eventspec.Spec) {
		withIdentity(eventspec.ByLink)(spec)
		spec.Phases[0].Audience = eventspec.ForAttendees
		spec.Phases[0].AttendedBefore = "2999-03-12"
		change(&spec.Phases[0])
	}, webtest.VenueSpec("evening"))
	c := s.Cluster.Client
	for name, starts := range map[string]time.Duration{"ann": -time.Minute, "eve": time.Hour} {
		spec := webtest.VenueSpec("of-" + name)
		spec.Details.Starts.UnixMs = s.Began.Add(starts).UnixMilli()
		e, err := eventplan.Put(t.Context(), c, spec)
		must(t, err)
		must(t, conn.Of(c).Send(t.Context(), e.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
		hold, err := c.Hold(t.Context(), client.HoldRequest{Event: e.EventRef, Buyer: holdfast.BuyerOf(name),
			Selections: []client.Selection{client.SeatIndexes{0}}})
		must(t, err)
		_, err = c.Sell(t.Context(), client.SellRequest{Event: e.EventRef, Hold: hold.ID, SaleKind: holdfast.SoldByInvoice, Amount: hold.Amount,
			EmailHash: s.Config.Persons.EmailHash(spec.Organization, email.MustParse(name+"@example.org"))})
		must(t, err)
	}
	return s
}

func TestBallotForEarlierAttendees(t *testing.T) {
	s := newShopForAttendees(t, func(*eventspec.Phase) {})
	ann := s.Visitor("ann@example.org")
	s.Page(ann, "").WantText("For guests of our events before 12 March 2999")
	s.Put(ann, webtest.TwoTickets, "").Want(200)
	for _, address := range []string{"eve@example.org", "ann+2@example.org"} {
		s.Put(s.Visitor(address), webtest.TwoTickets, "").WantError(403, "code_invalid")
	}
	s.Decide()
	s.Submit(ann, "action=buy").WantRedirect("/e/evening/checkout")
}

func TestPresaleForEarlierAttendees(t *testing.T) {
	s := newShopForAttendees(t, func(p *eventspec.Phase) { p.Ballot = eventspec.BallotRules{} })
	hold := func(address string) webtest.Response {
		return s.Visitor(address).RequestHold(s.Frontend, map[string]any{"best": map[string]int{"count": 2}, "code": "x"})
	}
	visitor := webtest.NewBrowser(t)
	visitor.Get(s.Frontend, "/e/evening/seats").WantRedirect("/find?organization=&to=%2Fe%2Fevening%2Fseats")
	s.Page(s.Visitor("ann@example.org"), "/seats").WantText("Find best seats")
	hold("eve@example.org").WantError(403, "code_invalid")
	hold("ann@example.org").Want(201)
}
