package operation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file corrects the buyer of an order.

func init() { handleChange(organizer.ChangeBuyer, changeBuyer, showOrder) }

var errNoVault = invalidOrder("master-keys-file", "names, addresses and answers need the master keys; nothing was changed")

// changeBuyer corrects the name or the mail address of an order, and mails the order to the buyer. An empty field
// stays unchanged. If the order has no address, no mail is sent. It is safe to retry after an error.
func changeBuyer(c *Call, in *organizer.BuyerChange) error {
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	if c.Vault == nil {
		return errNoVault
	}
	address, err := optionalAddress(in.Mail)
	if err != nil {
		return err
	}
	// The named order comes last, so that a retry still finds the old address in it.
	if !address.IsZero() && !o.Person.Mail.IsZero() && address != o.Person.Mail {
		if err := c.correctOtherDates(&o, in.Name, address); err != nil {
			return err
		}
	}
	return c.correctBuyer(&o, in.Name, address)
}

// optionalAddress parses a field that may be left empty.
func optionalAddress(typed string) (email.Address, error) {
	if strings.TrimSpace(typed) == "" {
		return email.Address{}, nil
	}
	return email.Parse(typed)
}

// correctOtherDates gives the new address to the orders that a move has linked to o, as far as they have its old one. The
// mails about a refund come from the order that has paid.
func (c *Call) correctOtherDates(o *report.Order, name string, address email.Address) error {
	links := slices.Clone(o.MovedTo)
	if o.PaidBy != nil {
		links = []holdfast.DateMove{*o.PaidBy}
	}
	for i := 0; i < len(links); i++ {
		if links[i].Order == o.ID {
			continue
		}
		date, err := c.DataClient.Event(c, holdfast.EventRef{ID: links[i].Event})
		if err != nil {
			return err
		}
		there := *c
		there.Event = &date
		other, err := there.Order(links[i].Order.String())
		if err != nil {
			return err
		}
		if other.PaidBy == nil { // it has paid, and so lists all the others
			links = append(links, other.MovedTo...)
		}
		if other.Person.Mail == o.Person.Mail {
			if err := there.correctBuyer(&other, name, address); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *Call) correctBuyer(o *report.Order, name string, address email.Address) error {
	name = strings.TrimSpace(name)
	buyer := o.Person
	buyer.Name = cmp.Or(name, buyer.Name)
	buyer.Mail = cmp.Or(address, buyer.Mail)
	// The MailOrder command reissues the tickets and increments the order's ticket version if it is passed a new hash
	// of the email address. That must happen only if the address has really changed. The hash stored in the order
	// cannot show this: it may be missing, or computed with a key that has since been removed.
	//
	// So when the address changes, store the next ticket version in TicketVersionMin, and keep passing the hash until
	// the order has reached that version. A retry then works even if the new address is already stored.
	mailHash := c.Vault.MailHash(c.Event.Spec.Organization, buyer.Mail)
	hadAddress := !o.Person.Mail.IsZero() || o.MailHash != holdfast.MailHash{}
	if hadAddress && buyer.Mail != o.Person.Mail {
		buyer.TicketVersionMin = o.TicketVersion + 1
		buyer.PreviousMail = o.Person.Mail
	}
	// Without an earlier address the tickets keep their codes, and the mail takes them to whom staff have chosen.
	if !hadAddress && !buyer.Mail.IsZero() {
		if err := c.send(&command.GiveOutTickets{Order: o.ID}); err != nil {
			return err
		}
	}
	firstAddress := o.MailHash == holdfast.MailHash{}
	if o.TicketVersion >= buyer.TicketVersionMin && !firstAddress {
		mailHash = holdfast.MailHash{}
	}
	switch {
	case buyer.Mail.IsZero() && name == "":
		return invalidOrder("mail", "the order has no address; nothing was sent")
	case buyer != o.Person:
		blob, err := c.Vault.Encrypt(c, c.Event.ID, o.ID.Hold(), buyer)
		if err != nil {
			return err
		}
		return c.send(&command.CorrectPerson{Order: o.ID, Ciphertext: blob, Mail: !buyer.Mail.IsZero(), MailHash: mailHash})
	case buyer.Mail.IsZero():
		return nil
	}
	// Skip a needless write. Each write creates a new encryption key, and the number of keys per order is limited.
	return c.send(&command.MailOrder{Order: o.ID, MailHash: mailHash})
}
