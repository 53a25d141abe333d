package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/suggest"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/fsm/command"
)

func (a *app) orderCommand() *cobra.Command {
	c := &cobra.Command{Use: "order", Short: "Show, find and refund orders, and sell by invoice"}
	c.AddCommand(a.orderShow(), a.orderList(), a.orderFind(), a.orderRefund(), a.orderInvoice(), a.orderMail(), a.orderTickets())
	return c
}

func (a *app) orderMail() *cobra.Command {
	var changed bool
	var keys string
	c := &cobra.Command{
		Use:   "mail EVENT ORDER",
		Short: "Send the buyer the link to the tickets again, also to another address",
		Long: `Send the buyer a mail about the order as it is now, with the link to the tickets. With --mail, the address on standard
input replaces the buyer's: buyers mistype theirs. "payments effects --kind receipt" shows mails that were not accepted.`,
		Example: `  holdfast order mail concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011
  echo anna@example.org | holdfast order mail concert ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 --mail --master-keys-file keys`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			order, err := holdfast.ParseOrderID(args[1])
			if err != nil {
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			event, err := c.Locate(cmd.Context(), parseEventRef(args[0]))
			if err != nil {
				return err
			}
			var contact holdfast.ContactID
			if changed {
				masters, err := person.ReadMasterKeys(keys)
				if err != nil {
					return err
				}
				mail, err := readMail(cmd.InOrStdin())
				if err != nil {
					return err
				}
				if contact, err = person.NewVault(masters, c).ChangeMail(cmd.Context(), c, event, order, mail); err != nil {
					return err
				}
			}
			if err := c.MailOrder(cmd.Context(), event, order, contact); err != nil {
				return err
			}
			return a.Print(mailedOutput{Event: event.ID.String(), Order: order.String(), NewAddress: changed})
		},
	}
	c.Flags().BoolVar(&changed, "mail", false, "replace the mail address by the one on standard input")
	c.Flags().StringVar(&keys, "master-keys-file", os.Getenv(masterKeysEnv), "file with the master keys, for --mail; also from "+masterKeysEnv)
	return c
}

type mailedOutput struct {
	Event      string `json:"event"`
	Order      string `json:"order"`
	NewAddress bool   `json:"new_address"`
}

func (o mailedOutput) Table(w io.Writer) {
	console.Row(w, o.Order, "the mail is sent within a few seconds")
}

func (a *app) orderShow() *cobra.Command {
	return &cobra.Command{
		Use:     "show EVENT ORDER",
		Short:   "Show an order",
		Example: `  holdfast order show evt_1 ord_0000018b0a5e4f1c9d2a6b3c8e7f0011`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := holdfast.ParseOrderID(args[1])
			if err != nil {
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			o, err := c.GetOrder(cmd.Context(), parseEventRef(args[0]), id)
			if err != nil {
				return err
			}
			return a.Print(newOrderOutput(o, fetchLayout(cmd.Context(), c, o.Event)))
		},
	}
}

type orderOutput struct {
	Order   string           `json:"order"`
	Event   string           `json:"event"`
	Buyer   string           `json:"buyer"`
	Seats   []console.Seat   `json:"seats"`
	Amount  holdfast.Money   `json:"amount"`
	Kind    string           `json:"kind"`
	Payment string           `json:"payment,omitempty"`
	Attempt holdfast.Attempt `json:"attempt,omitempty"`
	SoldAt  string           `json:"sold_at"`
	Shard   holdfast.ShardID `json:"shard"`
	Index   uint64           `json:"index"`

	State            string           `json:"state"`
	LineItems        []lineItemOutput `json:"lines,omitempty"`
	Refunded         []console.Seat   `json:"refunded,omitempty"` // refunded seats
	CapturedMinor    int64            `json:"captured_minor"`
	OwedMinor        int64            `json:"owed_minor"`
	RefundedMinor    int64            `json:"refunded_minor"`
	ChargedBackMinor int64            `json:"charged_back_minor"`
	Disputed         bool             `json:"disputed"`
	Contact          string           `json:"contact,omitempty"`

	FailedRefunds []failedRefundOutput `json:"failed_refunds,omitempty"` // parts of owed_minor
	ManualRefunds []manualRefundOutput `json:"manual_refunds,omitempty"` // parts of refunded_minor

	Promo string `json:"promo,omitempty"`
}

type lineItemOutput struct {
	Kind        string `json:"kind"`
	AmountMinor int64  `json:"amount_minor"`
}

type failedRefundOutput struct {
	Effect      string `json:"effect"`
	AmountMinor int64  `json:"amount_minor"`
	Code        string `json:"code,omitempty"`
}

// manualRefundOutput is money that the organizer returned by other means.
type manualRefundOutput struct {
	At          string `json:"at"`
	AmountMinor int64  `json:"amount_minor"`
	Author      string `json:"author,omitempty"`
	Reference   string `json:"reference"`
}

var saleKindNames = map[command.SaleKind]string{command.SoldByPayment: "paid", command.SoldFree: "free", command.SoldByInvoice: "invoiced"}

// timeLayout is RFC 3339 in UTC with milliseconds.
const timeLayout = "2006-01-02T15:04:05.000Z"

func newOrderOutput(o client.Order, layout *command.Layout) orderOutput {
	out := orderOutput{Order: o.ID.String(), Event: o.Event.ID.String(), Buyer: o.Buyer.String(), Seats: console.PricedSeatsOf(layout, o.Seats, o.Prices), Amount: o.Amount,
		Kind: saleKindNames[o.SaleKind], Payment: o.Payment, Attempt: o.Attempt, SoldAt: o.SoldAt.UTC().Format(timeLayout), Shard: o.LogPosition.Shard, Index: o.LogPosition.Index,
		State: o.State.String(), CapturedMinor: o.CapturedMinor, OwedMinor: o.OwedMinor, RefundedMinor: o.RefundedMinor, ChargedBackMinor: o.ChargedBackMinor,
		Disputed: o.Disputed}
	for _, l := range o.LineItems {
		out.LineItems = append(out.LineItems, lineItemOutput{l.Kind.String(), l.AmountMinor})
	}
	for _, r := range o.FailedRefunds {
		out.FailedRefunds = append(out.FailedRefunds, failedRefundOutput{r.Effect.String(), r.AmountMinor, r.Code})
	}
	for _, r := range o.ManualRefunds {
		out.ManualRefunds = append(out.ManualRefunds, manualRefundOutput{r.At.UTC().Format(timeLayout), r.AmountMinor, r.Author, r.Reference})
	}
	if len(o.Refunded) > 0 {
		out.Refunded = console.SeatsOf(layout, o.Refunded)
	}
	if o.Contact != (holdfast.ContactID{}) {
		out.Contact = o.Contact.String()
	}
	if o.Promo != (holdfast.PromoCode{}) {
		out.Promo = o.Promo.String()
	}
	return out
}

func (o orderOutput) Table(w io.Writer) {
	money := func(name string, amount int64) {
		if amount != 0 {
			console.Row(w, name, minor(amount, o.Amount.Currency))
		}
	}
	console.Row(w, "order", o.Order)
	console.Row(w, "event", o.Event)
	console.Row(w, "buyer", o.Buyer)
	state := o.State
	if o.Disputed {
		state += ", disputed: the ticket is suspended"
	}
	console.Row(w, "state", state)
	console.Row(w, "amount", console.Money(o.Amount))
	for _, l := range o.LineItems {
		console.Row(w, "  "+strings.ReplaceAll(l.Kind, "_", " "), minor(l.AmountMinor, o.Amount.Currency))
	}
	console.Row(w, "sold by", o.Kind)
	if o.Payment != "" {
		console.Row(w, "payment", o.Payment)
	}
	money("captured", o.CapturedMinor)
	money("refund pending", o.OwedMinor)
	for _, r := range o.FailedRefunds {
		console.Row(w, "refund failed", fmt.Sprintf("%s, %s: %s", minor(r.AmountMinor, o.Amount.Currency), r.Effect, orElse(r.Code, "not tried yet")))
	}
	money("refunded", o.RefundedMinor)
	for _, r := range o.ManualRefunds {
		by := ""
		if r.Author != "" {
			by = " by " + r.Author
		}
		console.Row(w, "  by other means", fmt.Sprintf("%s, recorded at %s%s: %s", minor(r.AmountMinor, o.Amount.Currency), r.At, by, r.Reference))
	}
	money("charged back", o.ChargedBackMinor)
	console.Row(w, "sold at", o.SoldAt)
	for _, s := range o.Seats {
		if slices.ContainsFunc(o.Refunded, func(r console.Seat) bool { return r.Seat == s.Seat }) {
			console.Row(w, "seat", s.String()+", refunded")
			continue
		}
		console.Row(w, "seat", s)
	}
}

func (a *app) orderList() *cobra.Command {
	var state string
	c := &cobra.Command{
		Use:   "list EVENT",
		Short: "List the orders of an event in the order in which they were sold",
		Long: `List the orders of an event in the order in which they were sold, from one consistent state. With -o json each order is
one line.`,
		Example: `  holdfast order list harbour-arena-last-night --state unpaid
  holdfast order list harbour-arena-last-night -o json | wc -l`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkOrderState(cmd, state); err != nil {
				return err
			}
			return a.printOrders(cmd, args[0], holdfast.ContactID{}, func(o client.Order) bool { return state == "" || o.State.String() == state })
		},
	}
	c.Flags().StringVar(&state, "state", "", "only orders in this state: capturing, paid, unpaid, refunded or cancelled")
	return c
}

func checkOrderState(cmd *cobra.Command, state string) error {
	var names []string
	for s := holdfast.OrderCapturing; s <= holdfast.OrderCancelled; s++ {
		names = append(names, s.String())
	}
	if state != "" && !slices.Contains(names, state) {
		return console.Usage(cmd, "--state: there is no state %q%s", state, suggest.DidYouMean(state, names))
	}
	return nil
}

// printOrders prints the orders that match, as they arrive.
func (a *app) printOrders(cmd *cobra.Command, event string, contact holdfast.ContactID, want func(client.Order) bool) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	ref, err := c.Locate(cmd.Context(), parseEventRef(event))
	if err != nil {
		return err
	}
	layout := fetchLayout(cmd.Context(), c, ref)
	orders := c.Orders(cmd.Context(), ref)
	if contact != (holdfast.ContactID{}) {
		orders = c.OrdersOf(cmd.Context(), ref, contact)
	}
	out := orderListOutput{}
	for o, err := range orders {
		if err != nil {
			return err
		}
		if !want(o) {
			continue
		}
		if a.Format == console.FormatJSON {
			if err := console.PrintLine(a.Out, newOrderOutput(o, layout)); err != nil {
				return err
			}
			continue
		}
		out.items = append(out.items, newOrderOutput(o, layout))
	}
	if a.Format == console.FormatJSON {
		return nil
	}
	return a.Print(out)
}

type orderListOutput struct{ items []orderOutput }

func (o orderListOutput) Table(w io.Writer) {
	console.Row(w, "ORDER", "STATE", "AMOUNT", "SEATS", "SOLD AT", "PAYMENT")
	for _, item := range o.items {
		state := item.State
		if item.Disputed {
			state += ", disputed"
		}
		if len(item.FailedRefunds) > 0 {
			state += ", refund failed"
		}
		console.Row(w, item.Order, state, console.Money(item.Amount), len(item.Seats)-len(item.Refunded), item.SoldAt, item.Payment)
	}
}

func (a *app) orderFind() *cobra.Command {
	var contact, payment, buyer, keys string
	var mail bool
	c := &cobra.Command{
		Use:   "find EVENT --mail | --contact CONTACT | --payment REFERENCE | --buyer BUYER",
		Short: "Find orders by buyer or payment",
		Long: `Find orders by the buyer's mail address, the keyed hash of an address (order show prints it), the payment provider's
reference, or the buyer as for hold create. The address is read from standard input, so that the list of processes does
not show it. --mail needs the frontends' master keys, because the cluster does not know addresses.`,
		Example: `  holdfast order find harbour-arena-last-night --mail --master-keys-file /etc/holdfast/keys < address.txt
  holdfast order find harbour-arena-last-night --payment pi_3Mt1abc
  holdfast order find harbour-arena-last-night --contact contact_5f0c2b7d9a1e4c3f8b6d0e2a4c6f8091 -o json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			given := 0
			for _, flag := range []string{contact, payment, buyer} {
				if flag != "" {
					given++
				}
			}
			if mail {
				given++
			}
			if given != 1 {
				return console.Usage(cmd, "give one of --mail, --contact, --payment and --buyer")
			}
			var id holdfast.ContactID
			if contact != "" {
				var err error
				if id, err = holdfast.ParseContactID(contact); err != nil {
					return err
				}
			}
			if mail {
				var err error
				if id, err = a.contactOfMail(cmd, args[0], keys); err != nil {
					return err
				}
			}
			return a.printOrders(cmd, args[0], id, func(o client.Order) bool {
				return mail || contact != "" || payment != "" && o.Payment == payment || buyer != "" && o.Buyer == parseBuyer(buyer)
			})
		},
	}
	c.Flags().BoolVar(&mail, "mail", false, "by the mail address on standard input")
	c.Flags().StringVar(&keys, "master-keys-file", os.Getenv(masterKeysEnv), "file with the master keys, for --mail; also from "+masterKeysEnv)
	c.Flags().StringVar(&contact, "contact", "", "by the keyed hash of a mail address")
	c.Flags().StringVar(&payment, "payment", "", "by the payment provider's reference")
	c.Flags().StringVar(&buyer, "buyer", "", "by the buyer, as for hold create")
	return c
}

func (a *app) orderRefund() *cobra.Command {
	var seats []string
	var keep bool
	var reason, repeat string
	c := &cobra.Command{
		Use:   "refund EVENT ORDER",
		Short: "Refund an order, or some of its seats",
		Long: `Refund an order, or some of its seats. When this command has succeeded the refund is recorded, and a frontend makes it at
the payment provider. The seats are on sale again at once, unless --keep-seats is given.

With --reason buyer the event's rules decide whether fees are kept; with --reason organizer fees are refunded too.`,
		Example: `  holdfast order refund harbour-arena-last-night ord_0000018b0a5e4f1c9d2a6b3c8e7f0011
  holdfast order refund harbour-arena-last-night ord_0000018b0a5e4f1c9d2a6b3c8e7f0011 --seat 105/A/2 --reason organizer --keep-seats`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			q := client.RefundRequest{ReturnSeats: !keep}
			var err error
			if q.Order, err = holdfast.ParseOrderID(args[1]); err != nil {
				return err
			}
			switch reason {
			case holdfast.RefundBuyer.String():
				q.Reason = holdfast.RefundBuyer
			case holdfast.RefundOrganizer.String():
				q.Reason = holdfast.RefundOrganizer
			default:
				return console.Usage(cmd, "--reason is buyer or organizer, not %q", reason)
			}
			if repeat != "" {
				if q.CommandID, err = holdfast.ParseCommandID(repeat); err != nil {
					return err
				}
			}
			return a.refund(cmd, args[0], q, seats)
		},
	}
	c.Flags().StringArrayVar(&seats, "seat", nil, "refund only this seat, as SECTION/ROW/NUMBER; can be repeated")
	c.Flags().BoolVar(&keep, "keep-seats", false, "do not put the seats on sale again")
	c.Flags().StringVar(&reason, "reason", holdfast.RefundBuyer.String(), "who asked for the refund: buyer or organizer")
	commandFlag(c, &repeat)
	return c
}

func (a *app) refund(cmd *cobra.Command, event string, q client.RefundRequest, seats []string) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	e, err := c.Event(cmd.Context(), parseEventRef(event))
	if err != nil {
		return err
	}
	a.layout, q.Event = e.Layout, e.EventRef
	for _, text := range seats {
		seat, err := e.Layout.FindSeat(text)
		if err != nil {
			return console.Usage(cmd, "--seat: %v", err)
		}
		q.Seats = append(q.Seats, seat)
	}
	slices.Sort(q.Seats)
	if _, err := c.Refund(cmd.Context(), q); err != nil {
		return err
	}
	o, err := c.GetOrder(cmd.Context(), e.EventRef, q.Order)
	if err != nil {
		return fmt.Errorf("the refund is recorded, but the order cannot be read: %w", err)
	}
	return a.Print(newOrderOutput(o, e.Layout))
}
