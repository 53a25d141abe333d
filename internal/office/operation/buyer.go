package operation

import (
	"cmp"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
)

// This file stores and corrects the buyer of a purchase.

func init() { handleChange(organizer.ChangeBuyer, changeBuyer, showOrder) }

var errNoVault = invalidOrder("master-keys-file", "names, addresses and answers need the master keys; nothing was changed")

// changeBuyer corrects the name, the address or the invoice of an order, and emails the order to the buyer. An empty field
// stays unchanged. If the order has no address, no email is sent. It is safe to retry after an error.
func changeBuyer(c *Call, in *organizer.BuyerChange) error {
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	if c.Vault == nil {
		return errNoVault
	}
	address, err := optionalAddress(in.Email)
	if err != nil {
		return err
	}
	correction := person.Person{Name: strings.TrimSpace(in.Name), Email: address}
	if in.Billing != nil {
		if correction.Billing, err = person.CleanBilling(person.Billing(*in.Billing)); err != nil {
			return err
		}
	}
	if in.Ticket != 0 || in.TicketName != "" {
		if correction.Answers, err = c.renameTicket(&o, in); err != nil {
			return err
		}
	}
	if err := c.correctBuyer(&o, correction); err != nil || address.IsZero() {
		return err
	}
	if address != o.Person.Email {
		c.emailRightsOf(&o.Order)
	}
	if err := voucher.ReaddressCredit(c, c.DataClient, c.Vault, &c.Event.Spec, o.ID, o.Person.PreviousEmail); err != nil {
		return &holdfast.Error{Kind: holdfast.Unknown, Op: "change buyer", Err: err,
			Message: "the order has the new address, but its credit may still have the old one: enter the address again"}
	}
	return nil
}

// renameTicket returns the buyer's answers with another name on a personalized ticket.
func (c *Call) renameTicket(o *report.Order, in *organizer.BuyerChange) (none person.Answers, _ error) {
	if in.Ticket == 0 || int(in.Ticket) > len(o.Tickets) {
		return none, invalidOrder("ticket", "give the number of one of the order's tickets; nothing was changed")
	}
	t := o.Tickets[in.Ticket-1]
	name, isClean := person.CleanAnswer(in.TicketName)
	renamed, fits := o.Person.WithNameOn(t, name)
	switch {
	case !c.Event.Spec.Personalized || t.AddOn || t.Ended:
		return none, invalidOrder("ticket", "it is not a valid personalized ticket; nothing was changed")
	case !t.Holder.IsZero():
		return none, invalidOrder("ticket", "it was transferred; nothing was changed: reverse the transfer first")
	case !person.IsLegibleName(name) || !isClean || !fits:
		return none, invalidOrder("ticket_name", "give one line with the name as on the ID; nothing was changed")
	}
	return renamed.Answers, nil
}

// optionalAddress parses a field that may be left empty.
func optionalAddress(typed string) (email.Address, error) {
	if strings.TrimSpace(typed) == "" {
		return email.Address{}, nil
	}
	return email.ParseRecipient(typed)
}

// corrected returns a buyer with those fields of a correction that are set.
func corrected(buyer, correction person.Person) person.Person {
	buyer.Name = cmp.Or(correction.Name, buyer.Name)
	buyer.Email = cmp.Or(correction.Email, buyer.Email)
	buyer.Billing = cmp.Or(correction.Billing, buyer.Billing)
	buyer.Answers = cmp.Or(correction.Answers, buyer.Answers)
	return buyer
}

// storeBuyer stores the personal data of a hold that is about to be sold.
func (c *Call) storeBuyer(hold holdfast.HoldID, buyer person.Person) error {
	blob, err := c.Vault.Encrypt(c, c.Event.ID, hold, buyer)
	if err != nil {
		return err
	}
	return person.StoreOf(c.DataClient).PutPerson(c, c.Event.EventRef, hold, blob)
}

func (c *Call) correctBuyer(o *report.Order, correction person.Person) error {
	buyer := corrected(o.Person, correction)
	// The EmailOrder command reissues the tickets and increments the order's ticket version if it is passed a new hash
	// of the email address. That must happen only if the address has really changed. The hash stored in the order
	// cannot show this: it may be missing, or computed with a key that has since been removed.
	//
	// So when the address changes, store the next ticket version in TicketVersionMin, and keep passing the hash until
	// the order has reached that version. A retry then works even if the new address is already stored.
	emailHash := c.Vault.EmailHash(c.Event.Spec.Organization, buyer.Email)
	hadAddress := !o.Person.Email.IsZero() || o.EmailHash != holdfast.EmailHash{}
	if hadAddress && buyer.Email != o.Person.Email {
		buyer.TicketVersionMin = o.TicketVersion + 1
		buyer.PreviousEmail = o.Person.Email
	}
	// Without an earlier address the tickets keep their codes, and the email takes them to whom staff have chosen.
	if !hadAddress && !buyer.Email.IsZero() {
		if err := c.send(&command.GiveOutTickets{Order: o.ID}); err != nil {
			return err
		}
	}
	firstAddress := o.EmailHash == holdfast.EmailHash{}
	if o.TicketVersion >= buyer.TicketVersionMin && !firstAddress {
		emailHash = holdfast.EmailHash{}
	}
	switch {
	case buyer.Email.IsZero() && correction == person.Person{}:
		return invalidOrder("email", "the order has no email address; nothing was sent")
	case buyer != o.Person:
		record := person.BuyerOf(&o.Order)
		blob, err := c.Vault.Encrypt(c, record.Event, record.Hold, buyer)
		if err != nil {
			return err
		}
		return c.send(&command.CorrectPerson{Order: o.ID, Ciphertext: blob, Email: !buyer.Email.IsZero(), EmailHash: emailHash})
	case buyer.Email.IsZero():
		return nil
	}
	// Skip a needless write. Each write creates a new encryption key, and the number of keys per purchase is limited.
	return c.send(&command.EmailOrder{Order: o.ID, EmailHash: emailHash})
}
