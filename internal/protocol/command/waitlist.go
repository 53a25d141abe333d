package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands of the waitlist, which offers returned seats to people who found the event sold out.

// JoinWaitlist puts a visitor on the waitlist for Count adjacent seats, optionally in a given section or tier. Only
// seats on public sale are offered. A visitor who is already on the list keeps their position, with the new request.
type JoinWaitlist struct {
	Header  `cbor:"-"`
	Proof   `cbor:"1,keyasint"`
	Section holdfast.SectionIndex `cbor:"2,keyasint,omitzero"` // the wanted section, or AnySection
	Tier    holdfast.TierIndex    `cbor:"3,keyasint,omitzero"` // the wanted tier, or AnyTier
	// Count: number of seats, 1 to UnitsPerHoldMax.
	Count uint8 `cbor:"4,keyasint,omitzero"`

	// WithoutQueueEntry is set for a buyer who has not joined the queue. Such a buyer must set Offer; of the Proof, only Key
	// is used.
	WithoutQueueEntry bool `cbor:"5,keyasint,omitzero"`
	// If Offer is set, the buyer gets an email when seats become available. Offer is the id for the hold that will
	// reserve those seats (see holdfast.NewOfferID). Person is the buyer's encrypted email address.
	Offer  holdfast.HoldID `cbor:"6,keyasint,omitzero"`
	Person []byte          `cbor:"7,keyasint,omitempty"`

	// Wheelchair makes the first of the seats a wheelchair space, and the others seats for companions.
	Wheelchair bool `cbor:"8,keyasint,omitzero"`
	// Traits are the visitor's, as far as they are known. A banned group cannot join, and a mailbox has one entry.
	Traits holdfast.Traits `cbor:"9,keyasint,omitzero"`
}

func (c *JoinWaitlist) Validate() error {
	err := cmp.Or(c.validPath(), inRange("count", c.Count, 1, holdfast.UnitsPerHoldMax))
	switch {
	case err != nil || !c.WithoutQueueEntry && c.Offer.IsZero() && len(c.Person) == 0:
		return err
	case !c.Offer.IsEmailedOffer():
		return malformed("offer", "%s is not the id of an offer", c.Offer)
	}
	return inRange("person", len(c.Person), 1, holdfast.PersonBytesMax)
}

// A repeated request has a new id for the future offer, and a newly encrypted email address. It may come from another network.
func (c *JoinWaitlist) clearRandomFields() {
	c.Offer = holdfast.HoldID{}
	c.Traits = holdfast.Traits{}
	c.Person = make([]byte, min(len(c.Person), 1))
}

// ClaimOffer gives seats that were offered by email to someone on the waitlist. They go to the buyer who opened the
// email's link, because the same person has a different buyer id on each device. The deadline does not change.
type ClaimOffer struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID  `cbor:"1,keyasint,omitzero"`
	Buyer  holdfast.BuyerID `cbor:"2,keyasint,omitzero"`
	// Entrant is the visitor's id in ballots, if they have confirmed who they are. A ballot's offer goes only to its entrant.
	Entrant holdfast.BuyerID `cbor:"3,keyasint,omitzero"`
}

// LeaveWaitlist removes a buyer from the waitlist.
type LeaveWaitlist struct {
	Header `cbor:"-"`
	Buyer  holdfast.BuyerID `cbor:"1,keyasint,omitzero"`
}
