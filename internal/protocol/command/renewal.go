package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands of a renewal: see holdfast.Renewal. Their event is the target. Its shard cannot read the source, so
// the sender answers for who holds a ticket.

// StartRenewal opens the event's renewal for the tickets of a source, which PutRights then lists. If the renewal is open, it adds
// the source, and keeps the later deadline.
type StartRenewal struct {
	Header     `cbor:"-"`
	Source     holdfast.EventID `cbor:"1,keyasint,omitzero"`
	DeadlineMs int64            `cbor:"2,keyasint,omitzero"` // Unix milliseconds
	Wishes     holdfast.Wishes  `cbor:"3,keyasint,omitzero"` // zero keeps the choice of an earlier start
}

var _ = declare[StartRenewal](142, "start_renewal", owners, audited)

func (c *StartRenewal) Validate() error {
	return cmp.Or(inRange("source", c.Source, 1, holdfast.EventsMax), inRange("deadline", c.DeadlineMs, 1, eventspec.InstantMsMax),
		inRange("wishes", c.Wishes, 0, holdfast.WishesBySite))
}

// RightsPerPartMax limits the lines of one PutRights. The shard executes them in one log entry.
const RightsPerPartMax = 256

// PutRights reserves seats for tickets. It skips a ticket that has a right already or is of no source, and a seat that is not
// available.
type PutRights struct {
	Header      `cbor:"-"`
	Lines       []RightLine `cbor:"1,keyasint,omitempty"` // those of one holder follow each other
	IsLast      bool        `cbor:"2,keyasint,omitzero"`
	SpecVersion uint32      `cbor:"3,keyasint,omitzero"` // optional: see SpecVersionOf
}

var _ = declare[PutRights](143, "put_rights", owners, 0)

// RightLine asks for the right of one ticket.
type RightLine struct {
	Ticket holdfast.TicketID `cbor:"1,keyasint,omitzero"`
	// Seat is a numbered seat, or else stands for any place of its standing section.
	Seat holdfast.SeatIndex      `cbor:"2,keyasint,omitzero"`
	Type holdfast.PriceTypeIndex `cbor:"3,keyasint,omitzero"`
	// SameHolder says that the line before is that of the same holder, who gets one email for both.
	SameHolder bool `cbor:"4,keyasint,omitzero"`
}

func (c *PutRights) takeSpecVersion() uint32 { return take(&c.SpecVersion) }

func (c *PutRights) Validate() error {
	err := inRange("lines", len(c.Lines), 0, RightsPerPartMax)
	for _, line := range c.Lines {
		err = cmp.Or(err, validSeat(line.Seat))
	}
	return err
}

// SetRenewalDeadline gives the holders more time or, with EndNow, none. Repeating it changes nothing.
type SetRenewalDeadline struct {
	Header     `cbor:"-"`
	DeadlineMs int64 `cbor:"1,keyasint,omitzero"` // Unix milliseconds
	EndNow     bool  `cbor:"2,keyasint,omitzero"`
}

var _ = declare[SetRenewalDeadline](144, "set_renewal_deadline", owners, audited)

func (c *SetRenewalDeadline) Validate() error {
	return inRange("deadline", c.DeadlineMs, 0, eventspec.InstantMsMax)
}

// ClaimRights makes an ordinary hold of the seats of some rights, with the command's id. It needs no open sale, turn or access code,
// and no limit per person applies. It replaces earlier claims of those rights or of the buyer, unless they are being paid for.
type ClaimRights struct {
	Header  `cbor:"-"`
	Tickets []holdfast.TicketID `cbor:"1,keyasint,omitempty"`
	Buyer   holdfast.BuyerID    `cbor:"2,keyasint,omitzero"` // zero at the box office, whose hold is like that of StaffHold
}

var _ = declare[ClaimRights](145, "claim_rights", sellers, keyed)

func (c *ClaimRights) Validate() error { return validRightTickets(c.Tickets) }

func validRightTickets(tickets []holdfast.TicketID) error {
	return inRange("tickets", len(tickets), 1, holdfast.UnitsPerOrderMax)
}

// DeclineRights gives up some rights for good. Repeating it changes nothing.
type DeclineRights struct {
	Header  `cbor:"-"`
	Tickets []holdfast.TicketID `cbor:"1,keyasint,omitempty"`
}

var _ = declare[DeclineRights](146, "decline_rights", sellers|role.Support, audited)

func (c *DeclineRights) Validate() error { return validRightTickets(c.Tickets) }

// EmailRights sends the holder of a ticket the email about all their rights again.
type EmailRights struct {
	Header `cbor:"-"`
	Ticket holdfast.TicketID `cbor:"1,keyasint,omitzero"`
}

var _ = declare[EmailRights](147, "email_rights", owners|role.BoxOffice|role.Support, audited|keyed)

// PutWish replaces the wish of some rights. It counts for those that are claimed and paid by the deadline.
type PutWish struct {
	Header  `cbor:"-"`
	Tickets []holdfast.TicketID `cbor:"1,keyasint,omitempty"`
	Places  holdfast.Places     `cbor:"2,keyasint,omitzero"`
}

var _ = declare[PutWish](148, "put_wish", frontends, 0)

func (c *PutWish) Validate() error { return validRightTickets(c.Tickets) }

// DrawWishes is DrawBallot for the sealed wishes of a renewal.
type DrawWishes struct {
	Header `cbor:"-"`
	Beacon holdfast.BeaconRound `cbor:"1,keyasint,omitzero"`
	Secret holdfast.QueueSecret `cbor:"2,keyasint,omitzero"`
}

var _ = declare[DrawWishes](149, "draw_wishes", frontends, 0)

func (c *DrawWishes) Validate() error {
	return (&DrawBallot{Beacon: c.Beacon, Secret: c.Secret}).Validate()
}
