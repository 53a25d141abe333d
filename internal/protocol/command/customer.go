package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// PutCustomer adds facts to the record of an address, or erases it: see organization.Customer. Each fact has its time, and the
// directory keeps what is newer. So commands are safe to repeat, and their order does not matter.
type PutCustomer struct {
	Header       `cbor:"-"`
	Organization string             `cbor:"1,keyasint,omitzero"` // empty for the events that have none
	Address      holdfast.EmailHash `cbor:"2,keyasint,omitzero" audit:"secret"`

	ConfirmedMs int64 `cbor:"3,keyasint,omitzero" audit:"-"`
	WithdrawnMs int64 `cbor:"4,keyasint,omitzero" audit:"-"`
	// Consent has at most one.
	Consent []organization.Consent `cbor:"5,keyasint,omitempty" audit:"secret"`
	// Erase leaves only the time of a complaint, because the address must stay suppressed. The facts above are ignored.
	Erase bool `cbor:"6,keyasint,omitzero" audit:"-"`
	// KnownKey is the key of the consent that the sender has read. A consent or an erasure is refused with
	// holdfast.CustomerChanged if the record has another, so that no key is forgotten before it is destroyed.
	KnownKey holdfast.HoldID `cbor:"7,keyasint,omitzero" audit:"secret"`

	// ConvertedFrom says that the consents of v0.1.0 are in the records, for this event and all later ones. It needs no address.
	ConvertedFrom holdfast.EventID `cbor:"8,keyasint,omitzero" audit:"-"`

	// Action says for the audit log what staff have done, and Author for whom a frontend sends the command.
	Action string `cbor:"9,keyasint,omitzero"`
	Author string `cbor:"10,keyasint,omitzero" audit:"for"`
}

// Staff may not send this: only a frontend can know that the owner of an address has confirmed something.
var _ = declare[PutCustomer](13, "put_customer", paymentFrontends, directory|long|audited)

func (c *PutCustomer) organizationName() string { return c.Organization }

func (c *PutCustomer) skipsAudit() bool { return c.Action == "" }

func (c *PutCustomer) Validate() error {
	if c.Address == (holdfast.EmailHash{}) && c.ConvertedFrom == 0 {
		return malformed("address", "it is missing")
	}
	err := cmp.Or(
		inRange("confirmed_at", c.ConfirmedMs, 0, eventspec.InstantMsMax),
		inRange("withdrawn_at", c.WithdrawnMs, 0, eventspec.InstantMsMax),
		inRange("consent", len(c.Consent), 0, 1),
		validText("action", c.Action, 0, holdfast.NameBytesMax),
		validText("author", c.Author, 0, 512),
	)
	if c.Organization != "" {
		err = cmp.Or(err, validOrganization(c.Organization))
	}
	for _, given := range c.Consent {
		err = cmp.Or(err,
			inRange("given_at", given.GivenMs, 1, eventspec.InstantMsMax),
			inRange("confirmed_at", given.ConfirmedMs, 0, eventspec.InstantMsMax),
			inRange("wording", len(given.Wording), 0, organization.ConsentWordingBytesMax),
			validText("event", given.Event, 0, holdfast.NameBytesMax),
			inRange("person", len(given.Person), 0, holdfast.PersonBytesMax),
		)
	}
	return err
}
