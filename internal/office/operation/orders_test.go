package operation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/accesscode"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// desk finds the orders of an event, and changes them with the handlers of the operations.
type desk struct {
	ordersearch.Finder
	StaffClient *client.Client
}

func (d desk) call(ctx context.Context) *Call {
	return &Call{Context: ctx, Service: New(Config{DataClient: d.Client, Vault: d.Vault}), Event: d.Event,
		Client: d.StaffClient}
}

func (d desk) changeBuyer(ctx context.Context, id holdfast.OrderID, name, mail string) error {
	in := organizer.BuyerChange{Name: name, Email: mail}
	in.Order = id.String()
	return changeBuyer(d.call(ctx), &in)
}

// reseatFirst moves the first ticket of an order.
func (d desk) reseatFirst(ctx context.Context, id holdfast.OrderID, to ...string) error {
	in := organizer.ReseatRequest{Tickets: []string{"1"}, To: to}
	in.Order = id.String()
	return reseat(d.call(ctx), &in)
}

// newDesk returns a desk with two orders, and a second, unrelated event. The first order used a promotion code, an
// access code and two payment attempts.
func newDesk(t *testing.T) (d desk, orders []holdfast.OrderID, other view.Event) {
	promo := eventspec.PromoOf("SPRING")
	code := eventspec.AccessCodeOf("FANCLUB7")
	spec := eventspec.Spec{
		Name:     "gala",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "all", PriceMinor: 25_00}},
		PaymentRules: eventspec.PaymentRules{
			Mode:    holdfast.ModeTest,
			Account: "acct",
			Promos:  []eventspec.Promo{{Code: promo, AmountMinor: 100}},
		},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 10}}},
		},
	}
	cluster := testcluster.New(t, testcluster.Config{Shards: 1})
	ctx := t.Context()
	event := cluster.LoadEvent(spec)
	c := cluster.Client()
	e := must(c.Event(ctx, event))
	vault := person.NewVault(person.RandomMasterKeys(), person.StoreOf(c))
	d = desk{Finder: ordersearch.Finder{Event: &e, Client: c, Vault: vault}, StaffClient: c}
	must(0, accesscode.PutHashes(ctx, c, event, eventspec.CodeScope{}, code))
	meal, _ := person.NewAnswers([]person.Answer{{Question: "meal", Ticket: 1, Value: "fish"}})
	for i, p := range []person.Person{{Name: "Jürgen Großmann", Email: email.MustParse("jg@exmaple.org"), Answers: meal}, {Name: "Zoë O’Neill", Email: email.MustParse("zoe@example.org")}} {
		buyer := holdfast.BuyerID{byte(1 + i)}
		h := must(c.Hold(ctx, client.HoldRequest{Event: event, Buyer: buyer, Code: code,
			Selections: []client.Selection{client.SeatIndexes{holdfast.SeatIndex(i)}}}))
		must(0, person.StoreOf(c).PutPerson(ctx, event, h.ID, must(d.Vault.Encrypt(ctx, event.ID, h.ID, p))))
		sale := client.SellRequest{
			Event:    event,
			Hold:     h.ID,
			SaleKind: holdfast.SoldByPayment,
			Mode:     holdfast.ModeTest,
			Account:  "acct",
			Amount:   must(c.Quote(ctx, event, h.ID, promo)).Total,
		}
		for range 2 - i {
			sale.Attempt++
			sale.Payment = fmt.Sprintf("pi_%d_%d", i, sale.Attempt)
			must(
				c.BeginPayment(ctx, client.PaymentRequest{Event: event, Buyer: buyer, Hold: h.ID, Attempt: sale.Attempt,
					Amount: sale.Amount, Promo: promo, EmailHash: d.Vault.EmailHash("", p.Email)}),
			)
			must(0, c.AttachPayment(ctx, client.AttemptRef{
				Event:   event,
				Hold:    h.ID,
				Attempt: sale.Attempt,
				Payment: sale.Payment,
			}))
		}
		orders = append(orders, must(c.Sell(ctx, sale)).ID)
		promo = holdfast.PromoCode{}
		code = holdfast.AccessCode{}
	}
	spec.Name = "other"
	spec.PaymentRules.AllowInvoices = true
	return d, orders, must(c.Event(ctx, cluster.LoadEvent(spec)))
}

func finds(t *testing.T, d desk, want []holdfast.OrderID, texts ...any) {
	t.Helper()
	for _, text := range texts {
		var got []holdfast.OrderID
		for o, err := range d.Find(t.Context(), fmt.Sprint(text)) {
			got = append(got, must(o, err).ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q finds %v, want %v", text, got, want)
		}
	}
}

func TestFind(t *testing.T) {
	d, orders, other := newDesk(t)
	o := must(d.Order(t.Context(), orders[0]))
	code := must(ticketcode.NewSigner(make([]byte, 32))).Code(ticketcode.Ticket{TicketRef: o.TicketRef(o.Tickets[0])})
	finds(t, d, orders[:1], "grossmann, JURGEN", "Ju\u0308rg", "@exmaple", "Stalls/A/1", "Stalls, row A, seat 1",
		code, strings.ToLower(code), "spring", "fanclub7", "pi_0_1", " pi_0_2 ", "eff_1",
		o.Code, strings.ToLower(o.Code.String()), o.Code.String()+"-1", o.TicketID(o.Tickets[0]),
		o.ID, o.ID.Hold(), holdfast.CommandID(o.ID), o.Buyer, o.EmailHash, o.Promo, eventspec.AccessCodeOf("FANCLUB7"),
		"https://shop.example/o/"+o.ID.String()+"?t=x", o.ID.String()[20:])
	finds(t, d, orders[:1], "Juergen", "A1", "a 01", "row a seat 1", "Stalls A-1", "seat 1, row A, Stalls", "stall a1",
		"Reihe A Platz 1", "seat 1")
	finds(t, d, orders[:1], o.Entries[0].Receipt, strings.ToLower(o.Entries[0].Receipt))
	finds(t, d, orders, "row a", "stalls a")
	finds(t, d, nil, "A11", "1A", "Balcony A1", "row b seat 1", "row 1", "seat a")
	finds(t, d, orders[1:], "zoe o'neill", "Zoe@Example.org", "oe@example.or")
	finds(t, d, orders, "", "Stalls/A")
	finds(t, d, nil, "zoe grossmann", "Stalls/A/3", "pi_0", ",", "eff_99", holdfast.OrderID{1}, holdfast.PromoCode{})

	must(person.StoreOf(d.StaffClient).ErasePersons(t.Context(), []holdfast.HoldID{o.ID.Hold()}))
	finds(t, d, nil, "jurgen", "jg@exmaple.org")
	// Searching in a different event must not find these orders, because that event may belong to another organization.
	d.Event = &other
	finds(t, d, nil, orders[1], o.Code, "zoe", "eff_1")
}

func TestSearchForgivesSpelling(t *testing.T) {
	d, _, _ := newDesk(t)
	for text, want := range map[string]string{
		"jurgen": "Jürgen", "Jürgen Grosman": "~Jürgen", "grossmnan": "~Jürgen", "Yurgen": "~Jürgen",
		"oneill": "~Zoë", "zoe neil": "Zoë", "Neyl": "~Zoë", "jg@example.org": "~Jürgen", "zoe@exmaple.org": "~Zoë",
		"zoe grosman": "", "kleinmann": "", "joe": "", "pi_1_2": "", "someone@example.org": "",
	} {
		got := ""
		for match, err := range d.Search(t.Context(), text) {
			if must(match, err).Similar {
				got += "~"
			}
			got += strings.Fields(match.Person.Name)[0]
		}
		if got != want {
			t.Errorf("%q finds %q, want %q", text, got, want)
		}
	}
	finds(t, d, nil, "grossmnan") // a download has only what was asked for
}

func TestChangesKeepTheRest(t *testing.T) {
	d, orders, _ := newDesk(t)
	ctx := t.Context()
	for _, err := range []error{
		d.changeBuyer(ctx, orders[0], "Jürgen", "jürgen"), d.reseatFirst(ctx, orders[0], "Stalls/A/2"),
		d.reseatFirst(ctx, orders[0], "Roof"), d.reseatFirst(ctx, orders[0]),
	} {
		if !errors.Is(err, holdfast.Invalid) || strings.Contains(err.Error(), "rgen") {
			t.Errorf("bad input: %v; want err = %v, err not to contain %q", err, holdfast.Invalid, "rgen")
		}
	}
	// First change the address the way a buyer does on the order page.
	must(d.Vault.ChangeEmail(ctx, d.StaffClient, d.Event.EventRef, orders[0], email.MustParse("jg@example.com")))

	// Changing the buyer's details can add an encryption key, and an order can have only a few. Repeating the same
	// change must not use them up.
	for range 10 {
		must(0, d.changeBuyer(ctx, orders[0], "", "jg@example.org"))
	}
	must(0, d.reseatFirst(ctx, orders[0], "Stalls/A/5"))
	o := must(d.Order(ctx, orders[0]))
	got := fmt.Sprint(o.Person.Name, o.Seats, o.Person.Answers.For(1))
	if want := "Jürgen Großmann[4] [{meal 1 fish}]"; got != want {
		t.Errorf("got %v, want %q", got, want)
	}
	if o.TicketVersion != 1 {
		t.Errorf("the ticketVersion is %d after one change of the address, want 1", o.TicketVersion)
	}
	finds(t, d, orders[:1], d.Vault.EmailHash(d.Event.Spec.Organization, email.MustParse("jg@example.org")))
}

func TestOnlyANewAddressRevokesTickets(t *testing.T) {
	d, _, withCheckout := newDesk(t)
	ctx := t.Context()
	c := d.StaffClient
	spec := withCheckout.Spec
	spec.Name = "counter"
	spec.PaymentRules = eventspec.PaymentRules{}
	counter := must(eventplan.Put(ctx, c, spec)).EventRef
	must(0, conn.Of(c).Send(ctx, counter, &command.SetSale{State: holdfast.SaleOpen}))
	closed := must(client.New([]string{"127.0.0.1:1"}, client.WithTimeout(time.Millisecond)))
	defer closed.Close()
	for _, e := range []view.Event{withCheckout, must(c.Event(ctx, counter))} {
		d.Event = &e
		h := must(c.Hold(ctx, client.HoldRequest{Event: e.EventRef, Buyer: holdfast.BuyerID{1},
			Selections: []client.Selection{client.SeatIndexes{0}}}))
		buyer := person.Person{Email: email.MustParse("a@example.org"), Language: "de"}
		must(0, person.StoreOf(c).PutPerson(ctx, e.EventRef, h.ID, must(d.Vault.Encrypt(ctx, e.ID, h.ID, buyer))))
		// Simulate an order whose email hash was computed with a master key that has since been removed.
		id := must(c.Sell(ctx, client.SellRequest{Event: e.EventRef, Hold: h.ID, SaleKind: holdfast.SoldByInvoice,
			Amount: h.Amount, EmailHash: holdfast.EmailHash{1}})).ID
		send := func(name, mail string, ticketVersion uint16) {
			t.Helper()
			must(0, d.changeBuyer(ctx, id, name, mail))
			if o := must(d.Order(ctx, id)); o.TicketVersion != ticketVersion || o.Person.Language != "de" {
				t.Errorf("%s, %s: ticketVersion %d, want %d; language %s",
					e.Name, mail, o.TicketVersion, ticketVersion, o.Person.Language)
			}
		}
		send("", "a@example.org", 0)
		send("Ann", "A@example.org", 0)
		broken := d
		broken.StaffClient = closed
		if broken.changeBuyer(ctx, id, "", "b@example.org") == nil {
			t.Fatal("the email was sent without a cluster")
		}
		send("", "b@example.org", 1)
		send("", "b@example.org", 1)
	}
}
