package command

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands for buyers' personal data.

// PutPerson stores the buyer's encrypted personal data for a hold or order. The data is deleted with the hold.
// A purchase has its buyer with its first order, so a change and its order are refused with holdfast.ChangeNotAllowed.
type PutPerson struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero"`
	// Ciphertext: the encrypted data, 1 to PersonBytesMax bytes.
	Ciphertext []byte `cbor:"2,keyasint,omitempty"`
	// IsAddressee stores the addressee of the purchase's invoices instead of its buyer. ErasePerson leaves that, and from then on
	// it cannot be replaced.
	IsAddressee bool `cbor:"3,keyasint,omitzero"`
}

var _ = declare[PutPerson](78, "put_person", frontends, priority|preparatory)

func (c *PutPerson) Validate() error {
	return inRange("ciphertext", len(c.Ciphertext), 1, holdfast.PersonBytesMax)
}

// CorrectPerson replaces the encrypted personal data of an order's buyer, and names the colleague who did it. Order is any order
// of the purchase, but the data is encrypted for the first.
type CorrectPerson struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// Ciphertext: the encrypted data, 1 to PersonBytesMax bytes.
	Ciphertext []byte `cbor:"2,keyasint,omitempty" audit:"secret"`
	// Email does what EmailOrder does with EmailHash, in the same step, so that no other correction comes between.
	Email     bool               `cbor:"3,keyasint,omitzero"`
	EmailHash holdfast.EmailHash `cbor:"4,keyasint,omitzero" audit:"-"`
}

var _ = declare[CorrectPerson](92, "correct_person", owners|role.BoxOffice|role.Support, long|audited|keyed)

// AuditValues shows the same as for an EmailOrder.
func (c *CorrectPerson) AuditValues() map[string]any {
	return (&EmailOrder{Order: c.Order, EmailHash: c.EmailHash}).AuditValues()
}

func (c *CorrectPerson) Validate() error {
	return inRange("ciphertext", len(c.Ciphertext), 1, holdfast.PersonBytesMax)
}

// ErasePerson deletes the personal data of a hold, or that of the whole purchase of an order, with its notes and metadata.
type ErasePerson struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero" audit:"order"`
	// UnlessNeeded is for the erasure of everyone of a date. A buyer whom another date of the show still needs is then kept, and
	// the outcome is holdfast.BuyerStillNeeded.
	UnlessNeeded bool `cbor:"2,keyasint,omitzero" audit:"-"`
}

var _ = declare[ErasePerson](79, "erase_person", paymentFrontends|owners, audited)

// AddNote adds a note by the command's author to the purchase of an order.
type AddNote struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// KeySalt names the holdfast.PersonKey of the purchase's first order that has encrypted the text.
	KeySalt [holdfast.PersonSaltBytes]byte `cbor:"2,keyasint,omitzero" audit:"-"`
	// Ciphertext: the encrypted text, 1 to NoteBytesMax bytes.
	Ciphertext []byte `cbor:"3,keyasint,omitempty" audit:"secret"`
}

var _ = declare[AddNote](103, "add_note", owners|role.BoxOffice|role.Support, long|audited|keyed)

func (c *AddNote) Validate() error {
	return inRange("ciphertext", len(c.Ciphertext), 1, holdfast.NoteBytesMax)
}

// RemoveNote deletes the text of a note on the purchase of an order. It succeeds if the note is removed already.
type RemoveNote struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID    `cbor:"1,keyasint,omitzero"`
	Note   holdfast.NoteNumber `cbor:"2,keyasint,omitzero"`
}

var _ = declare[RemoveNote](104, "remove_note", owners|role.BoxOffice|role.Support, audited)
