package company

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/traits"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file sells the orders, and makes of each what its fate says.

// Fate says how an order was sold, and what became of it. Unless it says otherwise, the order was paid online.
type Fate string

// The fates. Their orders have three tickets, and what happens to one ticket happens to the second.
const (
	Paid             Fate = "paid"
	Cash             Fate = "cash" // at the box office, like the next five
	Card             Fate = "card"
	Complimentary    Fate = "complimentary"
	InvoiceOpen      Fate = "invoice open"
	InvoicePaid      Fate = "invoice paid" // a part in cash, and the rest by bank transfer
	InvoiceCancelled Fate = "invoice cancelled"
	WithAddOns       Fate = "with add-ons"    // one refunded; a child's ticket, a promotion code, a bounced email
	Unpaid           Fate = "unpaid"          // the capture has failed
	PartlyRefunded   Fate = "partly refunded" // a ticket online, and an amount in cash
	Refunded         Fate = "refunded"
	RefundFailed     Fate = "refund failed"
	Disputed         Fate = "disputed"
	ChargedBack      Fate = "charged back"
	TransferPending  Fate = "transfer pending" // to a friend, who has not answered
	Transferred      Fate = "transferred"      // two tickets, to two friends
	Returned         Fate = "returned"         // for resale
	Reseated         Fate = "reseated"
	Exchanged        Fate = "exchanged" // for another date, with its add-ons
)

var (
	// settledFates leave no work, so their event can be offloaded.
	settledFates = []Fate{
		Paid, Cash, Card, Complimentary, InvoicePaid, InvoiceCancelled, PartlyRefunded, Refunded, ChargedBack, Transferred,
		Reseated,
	}
	// openFates are only for Company.Everything. Returned is last, so that no later order buys its seat.
	openFates = []Fate{WithAddOns, InvoiceOpen, Unpaid, RefundFailed, Disputed, TransferPending, Paid, Paid, Returned}

	// boxOfficeMethods has the payment method of each fate that begins at the box office.
	boxOfficeMethods = map[Fate]string{Cash: "cash", Card: "card", Complimentary: "complimentary", InvoiceOpen: "invoice",
		InvoicePaid: "invoice", InvoiceCancelled: "invoice"}
)

// The tickets of one order.
const (
	ticketsMax     = 4
	ticketsOfAFate = 3
)

// regularOrders returns one order for each regular. The first have these fates, and the others are Paid.
func (b *builder) regularOrders(s *show, fates ...Fate) (orders []*Order) {
	for i, buyer := range b.Regulars {
		o := &Order{Buyer: buyer, Fate: Paid, tickets: 1 + s.random.IntN(ticketsMax)}
		if i < len(fates) {
			o.Fate = fates[i]
			o.tickets = ticketsOfAFate
		}
		orders = append(orders, o)
	}
	return orders
}

// randomOrders returns orders of which one in ten is not simply Paid.
func randomOrders(random *rand.Rand, count int) (orders []*Order) {
	for range count {
		o := &Order{Buyer: randomPerson(random), Fate: Paid, tickets: 1 + random.IntN(ticketsMax)}
		if random.IntN(10) == 0 {
			o.Fate = pick(random, []Fate{Cash, Cash, Card, InvoicePaid, Complimentary, PartlyRefunded, Refunded, Transferred})
			o.tickets = ticketsOfAFate
		}
		orders = append(orders, o)
	}
	return orders
}

// planSales spreads an event's orders over some days. An order meets its fate a day after its sale.
func (b *builder) planSales(s *show, e *Event, orders []*Order, days ...int) {
	e.Orders = orders
	for i, o := range orders {
		o.number = i
		day := days[i*len(days)/len(orders)]
		if i < s.seated && (o.Fate != Paid || i%3 != 2 || s.onlySeats) {
			o.section = s.section
		}
		about := func(step func(context.Context) error) task {
			return func(ctx context.Context) error {
				if err := step(ctx); err != nil {
					return fmt.Errorf("order %d of %s, %s: %w", i+1, e.Name, o.Fate, err)
				}
				return nil
			}
		}
		sell := b.sellOnline
		if boxOfficeMethods[o.Fate] != "" {
			sell = b.sellAtBoxOffice
		}
		b.plan(b.officeHour(day), s, about(func(ctx context.Context) error { return sell(ctx, e, o) }))
		if o.Fate != Paid {
			b.plan(b.officeHour(day+1), s, about(func(ctx context.Context) error { return b.meetFate(ctx, s, e, o) }))
		}
	}
}

func (b *builder) sellAtBoxOffice(ctx context.Context, e *Event, o *Order) error {
	request := organizer.SellRequest{
		EventAction:   organizer.EventAction{Event: e.Name},
		Selection:     organizer.Selection{General: o.tickets},
		By:            boxOfficeMethods[o.Fate],
		Name:          o.Buyer.Name,
		Email:         o.Buyer.Email.String(),
		SkipQuestions: true,
	}
	if o.section != "" {
		request.Selection = organizer.Selection{Best: o.tickets, Section: o.section, AllowApart: true}
	}
	sold, err := organizer.Sell.Call(ctx, b.as(e.Organization, holdfast.RoleBoxOffice), request)
	if err != nil {
		return err
	}
	o.ID, err = holdfast.ParseOrderID(sold.Order)
	return err
}

// sellOnline sends the commands of a frontend's checkout.
func (b *builder) sellOnline(ctx context.Context, e *Event, o *Order) error {
	wanted := client.HoldRequest{Event: e.EventRef, Buyer: holdfast.BuyerOf(o.Buyer.Email.String()),
		Selections: []client.Selection{client.General{Count: o.tickets}}}
	if o.section != "" {
		wanted.Selections[0] = client.Best{Count: o.tickets, Section: o.section, AllowSplit: true}
	}
	if o.Fate == WithAddOns || o.Fate == Exchanged {
		wanted.Selections = append(wanted.Selections,
			client.AddOn{Name: "Parking", Count: 1}, client.AddOn{Name: "Programme", Count: 2})
	}
	hold, err := b.Frontend.Hold(ctx, wanted)
	if err != nil {
		return err
	}

	request := client.PaymentRequest{Event: e.EventRef, Buyer: wanted.Buyer, Hold: hold.ID, Attempt: 1, Amount: hold.Total(),
		CaptureMethod: holdfast.CaptureAutomatic, EmailHash: b.vault.EmailHash(e.Organization.Name, o.Buyer.Email)}
	buyer := o.Buyer
	var card holdfast.Traits
	if e == b.Everything {
		// Its buyers share cards and the networks of two offices, so that the review has groups.
		hasher := traits.Hasher(b.vault.AccountKey)
		office := []string{"198.51.100.1", "192.0.2.1", "192.0.2.1"}[o.number%3]
		request.Traits[holdfast.Network] = hasher.Network(e.ID, netip.MustParseAddr(office))
		card[holdfast.Card] = hasher.Card(o.card())
		buyer.Answers, _ = person.NewAnswers([]person.Answer{
			{Question: "guest", Ticket: holdfast.TicketNumber(o.tickets/2 + 1), Value: "Guest of " + buyer.Name},
			{Question: "heard", Ticket: person.WholeOrder, Value: []string{"Poster", "Newspaper"}[o.number%2]},
			{Question: "terms", Ticket: person.WholeOrder, Value: person.Yes},
		})
	}
	switch o.Fate {
	case Unpaid:
		request.CaptureMethod = holdfast.CaptureManual
	case WithAddOns:
		if err := b.bringChildAndCode(ctx, &request, hold.Seats[1]); err != nil {
			return err
		}
	}
	if request.Person, err = b.vault.Encrypt(ctx, e.ID, hold.ID, buyer); err != nil {
		return err
	}
	if _, err := b.Frontend.BeginPayment(ctx, request); err != nil {
		return err
	}

	o.ID = hold.ID.Order()
	o.amount = request.Amount
	if o.payment, err = b.charge(ctx, o, &request); err != nil {
		return err
	}
	_, err = b.Frontend.Sell(ctx, client.SellRequest{Event: e.EventRef, Hold: hold.ID, SaleKind: holdfast.SoldByPayment,
		Attempt: 1, Amount: o.amount, Payment: o.payment, Mode: holdfast.ModeTest, Account: b.Account, Traits: card})
	return err
}

// bringChildAndCode makes a seat a child's, and enters PromoCode.
func (b *builder) bringChildAndCode(ctx context.Context, r *client.PaymentRequest, seat holdfast.SeatIndex) error {
	_, err := b.Frontend.SetPriceTypes(ctx, client.PriceTypesRequest{Event: r.Event, Buyer: r.Buyer, Hold: r.Hold,
		Types: map[holdfast.SeatIndex]string{seat: "Child"}})
	if err != nil {
		return err
	}
	r.Promo = eventspec.PromoOf(PromoCode)
	quote, err := b.Frontend.Quote(ctx, r.Event, r.Hold, r.Promo)
	r.Amount = quote.Total
	return err
}

func (b *builder) meetFate(ctx context.Context, s *show, e *Event, o *Order) error {
	order := organizer.OrderAction{Event: e.Name, Order: o.ID.String()}
	cashier := b.as(e.Organization, holdfast.RoleBoxOffice)
	support := b.as(e.Organization, holdfast.RoleSupport)
	ticket := func(number holdfast.TicketNumber) client.TicketRequest {
		return client.TicketRequest{Event: e.EventRef, Ticket: holdfast.TicketID{Order: o.ID, Number: number}}
	}
	refundSecond := call(support, organizer.Refund, organizer.RefundRequest{OrderAction: order, Tickets: []string{"2"}})
	switch o.Fate {
	case WithAddOns:
		programme := organizer.RefundRequest{OrderAction: order, Seats: []string{"Programme"}}
		if err := call(support, organizer.Refund, programme)(ctx); err != nil {
			return err
		}
		return conn.Of(b.Frontend).Send(ctx, e.EventRef, &command.ReportBounce{Order: o.ID, Reason: holdfast.NotificationPaid})
	case InvoicePaid:
		part := organizer.InvoicePayment{OrderAction: order, By: "cash", AmountMinor: new(int64(15_00))}
		rest := organizer.InvoicePayment{OrderAction: order, Reference: "SEPA 0047"}
		return inOrder(ctx, []task{call(cashier, organizer.RecordPayment, part), call(cashier, organizer.RecordPayment,
			rest)})
	case InvoiceCancelled:
		return call(cashier, organizer.CancelInvoice, organizer.InvoiceCancellation{OrderAction: order})(ctx)
	case PartlyRefunded:
		goodwill := organizer.RefundRequest{OrderAction: order, By: "cash", AmountMinor: new(int64(2_40))}
		return inOrder(ctx, []task{refundSecond, call(cashier, organizer.Refund, goodwill)})
	case RefundFailed:
		return refundSecond(ctx)
	case Refunded:
		return call(support, organizer.Refund, organizer.RefundRequest{OrderAction: order, All: true})(ctx)
	case Disputed, ChargedBack:
		if err := b.dispute(ctx, e, o, holdfast.DisputeOpened); err != nil || o.Fate == Disputed {
			return err
		}
		return b.dispute(ctx, e, o, holdfast.DisputeLost)
	case TransferPending:
		return b.transferTicket(ctx, e, ticket(2), randomPerson(s.random), false)
	case Transferred:
		if err := b.transferTicket(ctx, e, ticket(3), randomPerson(s.random), true); err != nil {
			return err
		}
		return b.transferTicket(ctx, e, ticket(2), randomPerson(s.random), true)
	case Returned:
		return b.Frontend.ReturnTicket(ctx, ticket(2))
	case Reseated:
		return call(cashier, organizer.Reseat,
			organizer.ReseatRequest{OrderAction: order, Tickets: []string{"2"}, To: []string{"Gallery/A/1"}})(ctx)
	case Exchanged:
		return call(support, organizer.ChangeDate, organizer.DateChange{OrderAction: order, Date: s.dates[1].Name,
			Seats: []string{"Gallery/A/1", "Gallery/A/2", "Boxes/B/2"}})(ctx)
	}
	return nil
}

// transferTicket starts the transfer of a ticket to a friend, who may accept it.
func (b *builder) transferTicket(
	ctx context.Context, e *Event, ticket client.TicketRequest, friend person.Person, accepts bool,
) (err error) {
	event := ticket.Event
	started := client.TransferRequest{TicketRequest: ticket, Transfer: client.NewTransferID(event.ID),
		EmailHash: b.vault.EmailHash(e.Organization.Name, friend.Email)}
	if started.Person, err = b.vault.Encrypt(ctx, event.ID, started.Transfer.Hold(), friend); err != nil {
		return err
	}
	if _, err := b.Frontend.StartTransfer(ctx, started); err != nil || !accepts {
		return err
	}
	return b.Frontend.AcceptTransfer(ctx,
		client.AcceptRequest{Event: event, Order: ticket.Ticket.Order, Transfer: started.Transfer, Person: started.Person})
}
