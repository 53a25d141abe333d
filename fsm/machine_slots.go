package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// Records refer to each other by slot: the number of a record in its table, where 0 means none. Each table has a type
// of its own for it, so that using a slot in another table does not compile. Slots are reused, and those of the
// shard's own tables can change when an event enters or leaves its memory.
type (
	holdSlot        = seating.HoldSlot // in state.holds
	orderSlot       uint32             // in state.orders
	detailsSlot     uint32             // in state.orderDetails
	purchaseSlot    uint32             // in state.purchases
	pendingSlot     uint32             // in state.pending
	ticketSlot      uint32             // in state.tickets
	ledgerSlot      uint32             // in state.entries
	transferSlot    uint32             // in state.transfers
	historySlot     uint32             // in state.history
	buyerSlot       uint32             // in state.buyers
	waitlistSlot    uint32             // in state.waitlist
	paymentSlot     uint32             // in state.payments
	effectSlot      uint32             // in state.effects
	promoSlot       uint32             // in state.promos
	basketSlot      uint32             // in state.baskets
	personSlot      uint32             // in state.persons
	chunkSlot       uint32             // in a chunkTable
	scanSlot        uint32             // in event.scans
	ballotEntrySlot uint32             // in ballot.entries
)

// eventIndex is a position in state.events, from 0. It changes when slots do.
type eventIndex = accesscode.EventIndex
