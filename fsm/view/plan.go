package view

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Plan says what applying a description would do. The event's shard works it out by the rules of the change itself.
type Plan struct {
	Current Event          // the event as it is now; its ID is 0 if it does not exist yet
	Next    eventspec.Spec // the event's spec after the change
	// Refusal is why the change would be refused even with a confirmation, or nil. With a refusal, the fields below are
	// empty.
	Refusal *holdfast.Refusal
	// Impacts lists what changes for people who have tickets. If there are any, the change needs a confirmation.
	Impacts []Impact
	// Reallocated lists the held and sold seats that would move to another allocation (pool of seats). Their buyers
	// would keep these seats.
	Reallocated []holdfast.SeatIndex
	// RevokedCodes is the number of access codes that would be revoked, because the change removes the sale phase,
	// allocation, price type or seat that they refer to. This can happen only to a draft event.
	RevokedCodes int
	// LostBlocks lists the blocked seats that the change would remove. They are blocked again if they return.
	LostBlocks []holdfast.SeatIndex
	// StayAllocated counts the seats that a command has allocated, and that stay so although the description has them
	// on public sale. Unallocated counts such seats whose allocation goes; they are blocked if they are available.
	StayAllocated, Unallocated int
}

// Impact is one consequence of a change for people who have tickets.
type Impact struct {
	Field  string                      // name in the event file
	Text   string                      // what changes, for the organizer
	Notice holdfast.NotificationReason // the email and webhook that each order gets; 0: none
}

// IsNew reports whether the change would create the event.
func (p *Plan) IsNew() bool { return p.Current.ID == 0 }

// Changes reports whether applying the description would change anything.
func (p *Plan) Changes() bool { return p.IsNew() || !eventspec.Equal(p.Next, p.Current.Spec) }
