package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands for buyers' personal data.

// PutPerson stores the buyer's encrypted personal data for a hold or order. The data is deleted with the hold.
type PutPerson struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero"`
	// Ciphertext: the encrypted data, 1 to PersonBytesMax bytes.
	Ciphertext []byte `cbor:"2,keyasint,omitempty"`
}

func (c *PutPerson) Validate() error {
	return inRange("ciphertext", len(c.Ciphertext), 1, holdfast.PersonBytesMax)
}

// CorrectPerson replaces the encrypted personal data of an order's buyer, and names the colleague who did it.
type CorrectPerson struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// Ciphertext: the encrypted data, 1 to PersonBytesMax bytes.
	Ciphertext []byte `cbor:"2,keyasint,omitempty" audit:"secret"`
	// Email does what EmailOrder does with EmailHash, in the same step, so that no other correction comes between.
	Email     bool               `cbor:"3,keyasint,omitzero"`
	EmailHash holdfast.EmailHash `cbor:"4,keyasint,omitzero" audit:"-"`
	// Linked has the data of linked orders, which changes in the same step. Entries for other orders are ignored.
	Linked []LinkedPerson `cbor:"5,keyasint,omitempty" audit:"secret"`
}

// LinkedPerson is the encrypted personal data of an order's buyer.
type LinkedPerson struct {
	Order      holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	Ciphertext []byte           `cbor:"2,keyasint,omitempty"`
}

// AuditValues shows the same as for an EmailOrder.
func (c *CorrectPerson) AuditValues() map[string]any {
	return (&EmailOrder{Order: c.Order, EmailHash: c.EmailHash}).AuditValues()
}

func (c *CorrectPerson) Validate() error {
	err := cmp.Or(inRange("ciphertext", len(c.Ciphertext), 1, holdfast.PersonBytesMax),
		inRange("linked", len(c.Linked), 0, holdfast.LinksPerOrderMax))
	for _, linked := range c.Linked {
		err = cmp.Or(err, inRange("linked", len(linked.Ciphertext), 1, holdfast.PersonBytesMax))
	}
	return err
}

// ErasePerson deletes the personal data of a hold or order.
type ErasePerson struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero" audit:"order"`
}
