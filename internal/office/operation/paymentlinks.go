package operation

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has the operations on payment links.

func init() {
	handle(organizer.SendPaymentLink, sendPaymentLink)
	handle(organizer.SendChangeLink, sendChangeLink)
	handle(organizer.ListPaymentLinks, listPaymentLinks)
	handleLinkAction(organizer.ResendPaymentLink, func(id holdfast.HoldID) command.Command {
		return &command.ResendPaymentLink{Hold: id}
	})
	handleLinkAction(organizer.CancelPaymentLink, func(id holdfast.HoldID) command.Command {
		return &command.CancelPaymentLink{Hold: id}
	})
}

func handleLinkAction(op organizer.Operation[organizer.PaymentLinkAction, organizer.PaymentLink],
	commandFor func(holdfast.HoldID) command.Command) {
	handle(op, func(c *Call, in *organizer.PaymentLinkAction) (none organizer.PaymentLink, _ error) {
		id, err := holdfast.ParseHoldID(in.Hold)
		if err != nil {
			return none, err
		}
		// The contents of a key must have the hold, which the request's own JSON lacks.
		keyed := struct {
			organizer.EventAction
			Hold string
		}{in.EventAction, in.Hold}
		if err := c.once(op.Row, keyed, func() error { return c.send(commandFor(id)) }); err != nil {
			return none, explainLink(err)
		}
		return c.readChangedLink(op.Row, id)
	})
}

func sendPaymentLink(c *Call, in *organizer.PaymentLinkRequest) (none organizer.PaymentLink, _ error) {
	cmd, err := newLinkCommand(&in.Discount, in.LinkValidity)
	if err != nil {
		return none, err
	}
	customer, err := linkCustomer(in)
	if err != nil {
		return none, err
	}
	cmd.WithoutEmail = customer != person.Person{} && customer.Email.IsZero()
	cmd.Reference = strings.TrimSpace(in.Reference)
	if len(cmd.Reference) > command.ReferenceBytesMax {
		return none, apierror.Invalid("reference", "shorten it by %d characters; nothing was sent",
			len([]rune(cmd.Reference[command.ReferenceBytesMax:])))
	}
	h, err := c.holdToSell(&organizer.SellRequest{EventAction: in.EventAction, Selection: in.Selection,
		PriceTypes: in.PriceTypes, AccessCode: in.AccessCode, Hold: in.Hold})
	if err != nil {
		return none, err
	}
	cmd.Hold = h.ID
	err = c.once(organizer.SendPaymentLink.Row, *in, func() error {
		quote, err := c.discountedQuote(h.ID, cmd.Discount)
		if err != nil {
			return err
		}
		cmd.AmountMinor = quote.Total.AmountMinor
		if in.TotalMinor != nil {
			cmd.AmountMinor = *in.TotalMinor
		}
		if err := c.storeRecipient(&h, customer); err != nil {
			return err
		}
		return c.send(cmd)
	})
	if err != nil {
		if in.Hold == "" {
			c.releaseAfter(err, h.ID)
		}
		return none, explainLink(err)
	}
	return c.readChangedLink(organizer.SendPaymentLink.Row, h.ID)
}

// linkCustomer returns what staff have entered about the customer of a link.
func linkCustomer(in *organizer.PaymentLinkRequest) (customer person.Person, err error) {
	customer.Name = strings.TrimSpace(in.Name)
	if in.Billing != nil {
		if customer.Billing, err = person.CleanBilling(person.Billing(*in.Billing)); err != nil {
			return customer, err
		}
	}
	if customer.Email, err = optionalAddress(in.Email); err != nil || customer.Email.IsZero() {
		return customer, err
	}
	return person.Clean(customer)
}

// storeRecipient stores who gets the link of a sale. It leaves the data of a buyer's hold, and of an earlier link, alone.
func (c *Call) storeRecipient(h *holdfast.Hold, customer person.Person) error {
	switch {
	case customer == person.Person{}:
		return nil
	case c.Vault == nil:
		return errNoVault
	case h.Buyer != h.ID.StaffBuyer(), h.HasPaymentLink:
		return nil // the shard refuses the link
	}
	return c.storeCustomer(h.ID, customer)
}

func newLinkCommand(discount *organizer.Discount, validity organizer.LinkValidity) (*command.SendPaymentLink, error) {
	d, err := parseDiscount(discount)
	if err != nil || validity.ValidFor == "" {
		return &command.SendPaymentLink{Discount: d}, err
	}
	valid, err := time.ParseDuration(validity.ValidFor)
	if err != nil || valid < time.Minute || valid.Milliseconds() > holdfast.PaymentLinkMsMax {
		return nil, apierror.Invalid("valid_for", "give a time from 1m to 168h; nothing was sent")
	}
	return &command.SendPaymentLink{Discount: d, ValidMs: uint32(valid.Milliseconds())}, nil
}

// releaseAfter releases the hold of a request that has failed for good. If that fails too, the hold expires.
func (c *Call) releaseAfter(failure error, hold holdfast.HoldID) {
	if !retryNeedsHold(failure) {
		_ = c.DataClient.Release(context.WithoutCancel(c), client.HoldRef{Event: c.Event.EventRef, Hold: hold, Buyer: hold.StaffBuyer()})
	}
}

func sendChangeLink(c *Call, in *organizer.ChangeLinkRequest) (none organizer.PaymentLink, _ error) {
	if in.By != "" || in.Waive {
		return none, apierror.Invalid("by", "the buyer pays online, so give neither by nor waive; nothing was sent")
	}
	cmd, err := newLinkCommand(&in.Discount, in.LinkValidity)
	if err != nil {
		return none, err
	}
	there, err := c.onDate(in.Date)
	if err != nil {
		return none, err
	}
	err = there.once(organizer.SendChangeLink.Row, *in, func() error {
		change, err := c.resolveChange(there, &in.ChangeRequest)
		if err != nil {
			return err
		}
		change.hold.IdempotencyKey = c.key(in.IdempotencyKey)
		h, err := c.Client.StaffHold(there, change.hold)
		if err != nil {
			return err
		}
		cmd.Hold = h.ID
		cmd.AmountMinor, err = there.differenceOfLink(&change, h.ID, &in.ChangeRequest)
		if err == nil {
			err = there.send(cmd)
		}
		if err != nil {
			there.releaseAfter(err, h.ID)
		}
		return err
	})
	if err == nil && cmd.Hold.IsZero() { // an earlier try has sent it
		cmd.Hold, err = c.latestLinkOf(there.Event.EventRef, in.Order)
	}
	if err != nil {
		return none, explainLink(explainChange(err))
	}
	return there.readChangedLink(organizer.SendChangeLink.Row, cmd.Hold)
}

// differenceOfLink returns the difference that a request names, or else what its hold costs now. The buyer sees it before paying.
func (c *Call) differenceOfLink(change *orderChange, hold holdfast.HoldID, in *organizer.ChangeRequest) (int64, error) {
	if in.DifferenceMinor != nil {
		return *in.DifferenceMinor, nil
	}
	quote, err := c.Client.PreviewChange(c, change.hold, client.ChangeTerms{Held: hold, Discount: change.discount})
	return quote.DifferenceMinor, err
}

// latestLinkOf returns the hold of the latest link on a date that changes an order.
func (c *Call) latestLinkOf(date holdfast.EventRef, order string) (none holdfast.HoldID, _ error) {
	o, err := c.Order(order)
	if err != nil {
		return none, err
	}
	links, err := conn.Ask(c, c.Client, date, query.PaymentLinks, query.None{})
	if err != nil {
		return none, err
	}
	for _, link := range links {
		if link.Changes == o.ID {
			return link.Hold, nil
		}
	}
	return none, apierror.NotFound("payment link")
}

// linkRefusals replaces the texts of those outcomes that other commands have too.
var linkRefusals = map[holdfast.Outcome]string{
	holdfast.AmountMismatch:      "the amount is no longer the one that you have quoted: review it again",
	holdfast.AmountTooSmall:      "there is nothing to pay, or too little for an online payment",
	holdfast.OrderWithoutEmail:   "the customer has no email address: add one to their order, or copy the link of a sale",
	holdfast.AccountDisconnected: "this event takes no online payments: connect a payment account first",
	holdfast.HoldAlreadySold:     "these seats have been paid for already",
}

func explainLink(err error) error {
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && linkRefusals[refusal.Outcome] != "" {
		refusal.Reason = linkRefusals[refusal.Outcome]
	}
	return explainCode(err)
}

func listPaymentLinks(c *Call, _ *organizer.EventRef) (out organizer.PaymentLinks, _ error) {
	links, err := conn.Ask(c, c.Client, c.Event.EventRef, query.PaymentLinks, query.None{})
	out.Links = make([]organizer.PaymentLink, len(links))
	for i := 0; i < len(links) && err == nil; i++ {
		out.Links[i], err = c.showLink(&links[i])
	}
	return out, err
}

func (c *Call) readChangedLink(row *organizer.Row, hold holdfast.HoldID) (out organizer.PaymentLink, _ error) {
	link, err := c.Client.GetPaymentLink(c, c.Event.EventRef, hold)
	if err == nil {
		out, err = c.showLink(&link)
	}
	return out, recordedButUnread(row, err)
}

func (c *Call) showLink(link *holdfast.PaymentLink) (organizer.PaymentLink, error) {
	out := organizer.PaymentLink{Hold: link.Hold.String(), Event: c.Event.Name, State: link.State.String(), Amount: link.Amount,
		Cashier: apikey.AuthorLabel(link.Cashier), SentAt: link.SentAt.UTC().Format(time.RFC3339), Emails: link.Emails}
	if link.Changes != (holdfast.OrderID{}) {
		out.Changes = link.Changes.String()
	}
	if link.State == holdfast.PaymentLinkPaid {
		out.Order = link.Hold.Order().String()
	}
	if link.State != holdfast.PaymentLinkOpen && link.State != holdfast.PaymentLinkOutdated {
		return out, nil
	}
	out.Seats = seatsOf(c.Event.Layout, link.Seats)
	out.RemainingMs = link.Remaining.Milliseconds()
	if c.PaymentLinkPath != nil {
		out.URL = c.PublicURL + c.PaymentLinkPath(c.Event.EventRef, link.Hold)
	}
	if c.Vault == nil {
		return out, nil
	}
	customer, _, err := c.Vault.LookupLinkRecipient(c, person.StoreOf(c.DataClient), c.Event.EventRef, link.Hold)
	out.Name = customer.Name
	out.Email = customer.Email.String()
	if err != nil {
		return out, err
	}
	problems, err := c.emailProblemsOfPersons([]person.Person{customer})
	out.EmailProblem = problems[0]
	return out, err
}
