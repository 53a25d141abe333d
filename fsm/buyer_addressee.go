package fsm

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file keeps the addressee of a purchase's invoices when its buyer is erased, because the law makes a seller keep invoices.
// A frontend encrypts it with a key of its own, and destroys that key when the legal period ends. The record then stays, to say
// that the documents were invoices.

// keptAddressee is stored with the event of the purchase's first order. It never changes.
type keptAddressee struct {
	Purchase   holdfast.OrderID `cbor:"1,keyasint"`
	Ciphertext []byte           `cbor:"2,keyasint"`
}

// addresseesMax limits the kept addressees of one event. It is no more than a snapshot's reader accepts in one list.
const addresseesMax = 1 << 16

func (e *topicRecords) searchAddressee(purchase holdfast.OrderID) (at int, found bool) {
	return slices.BinarySearchFunc(e.Addressees, purchase, func(a *keptAddressee, id holdfast.OrderID) int {
		return bytes.Compare(a.Purchase[:], id[:])
	})
}

func (e *topicRecords) hasSortedAddressees() bool {
	for i, a := range e.Addressees {
		if a == nil || i > 0 && bytes.Compare(e.Addressees[i-1].Purchase[:], a.Purchase[:]) >= 0 {
			return false
		}
	}
	return true
}

// keepAddressee executes a PutPerson with IsAddressee.
func (m *Machine) keepAddressee(c *command.PutPerson) holdfast.Outcome {
	s := &m.state
	e, hold, outcome := m.findOrder(c.Event, c.Hold.Order())
	if outcome != holdfast.OK {
		return outcome
	}
	kept := &keptAddressee{Purchase: c.Hold.Order(), Ciphertext: slices.Clone(c.Ciphertext)}
	at, found := e.searchAddressee(kept.Purchase)
	switch {
	case found && s.hasBuyer(s.orders.At(s.holds.At(hold).Order)):
		e.Addressees = slices.Clone(e.Addressees)
		e.Addressees[at] = kept
	case found: // the invoices of an erased buyer stay as they are
	case len(e.Addressees) >= addresseesMax:
		return holdfast.AddresseesFull
	default:
		e.Addressees = slices.Concat(e.Addressees[:at], []*keptAddressee{kept}, e.Addressees[at:])
	}
	return holdfast.OK
}

// addresseeOf returns the ciphertext that is kept for the purchase with this first order, or nil.
func (e *event) addresseeOf(purchase holdfast.OrderID) []byte {
	if at, found := e.searchAddressee(purchase); found {
		return e.Addressees[at].Ciphertext
	}
	return nil
}
