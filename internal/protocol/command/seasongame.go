package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands that change one game of a season ticket: see holdfast.GameAction. Their event is the season. The
// result's Hold is the order that has the game's own ticket.

// ChangeGame is the command of the season ticket's holder. As for StartTransfer, the sender checks who that is, and names the
// version that the season ticket had then.
type ChangeGame struct {
	Header  `cbor:"-"`
	Order   holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket  holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	Version uint32                `cbor:"3,keyasint,omitzero" audit:"-"`
	Game    holdfast.EventID      `cbor:"4,keyasint,omitzero"`
	Action  holdfast.GameAction   `cbor:"5,keyasint,omitzero"`
	// AsCredit is as in ReturnOrder, for a return or a refund. Only the buyer and staff can choose it.
	AsCredit bool `cbor:"6,keyasint,omitzero"`

	// Transfer, EmailHash and Person are those of StartTransfer, for holdfast.TransferGame. The id is one of Game.
	Transfer  holdfast.TransferID `cbor:"7,keyasint,omitzero" audit:"-"`
	EmailHash holdfast.EmailHash  `cbor:"8,keyasint,omitzero" audit:"secret"`
	Person    []byte              `cbor:"9,keyasint,omitempty" audit:"secret"`

	// If a friend holds the season ticket, they hold the game's ticket too, by the new transfer Holder of Game. HolderPerson is
	// their data, encrypted for it. Without that they get no emails about the game's ticket.
	Holder       holdfast.TransferID `cbor:"10,keyasint,omitzero" audit:"-"`
	HolderPerson []byte              `cbor:"11,keyasint,omitempty" audit:"secret"`
}

var _ = declare[ChangeGame](132, "change_game", frontends, keyed)

func (c *ChangeGame) Validate() error { return c.validateUpTo(holdfast.TakeBackGame) }

func (c *ChangeGame) validateUpTo(last holdfast.GameAction) error {
	switch {
	case c.Action == holdfast.TransferGame && !c.Transfer.Hold().IsTransfer():
		return malformed("transfer", "%s is not the id of a transfer", c.Transfer)
	case !c.Holder.IsZero() && !c.Holder.Hold().IsTransfer():
		return malformed("holder", "%s is not the id of a transfer", c.Holder)
	}
	return cmp.Or(validTicket(c.Ticket), inRange("action", c.Action, holdfast.TransferGame, last),
		inRange("person", len(c.Person), 0, holdfast.PersonBytesMax),
		inRange("holder_person", len(c.HolderPerson), 0, holdfast.PersonBytesMax))
}

func (c *ChangeGame) clearRandomFields() {
	c.Version = 0
	c.Transfer = holdfast.TransferID{}
	c.Person = nil
	c.Holder = holdfast.TransferID{}
	c.HolderPerson = nil
}

// StaffChangeGame is ChangeGame for staff, who can also detach or refund the game.
type StaffChangeGame ChangeGame

var _ = declare[StaffChangeGame](133, "staff_change_game", owners|role.BoxOffice|role.Support, audited|keyed)

func (c *StaffChangeGame) Validate() error { return (*ChangeGame)(c).validateUpTo(holdfast.RefundGame) }

func (c *StaffChangeGame) clearRandomFields() { (*ChangeGame)(c).clearRandomFields() }
