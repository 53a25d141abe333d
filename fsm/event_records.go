package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file lists the small records of an event, which snapshots store as CBOR. Each is declared in the file of its topic.

// topicRecords are what an event stores beside its description and its tables. Replace their slices instead of changing
// them, because a StateView may still be reading them. No struct is omitted when zero: an empty slice in it would then
// be encoded differently from a nil one.
type topicRecords struct {
	Life      lifecycle       `cbor:"1,keyasint"`
	KeptOff   seatsKeptOff    `cbor:"2,keyasint"`
	Receipts  receiptSeries   `cbor:"3,keyasint"`
	InShow    showMembership  `cbor:"4,keyasint"`
	Residence shardResidence  `cbor:"5,keyasint"`
	Notices   holderNotices   `cbor:"6,keyasint"`
	Review    reviewDecisions `cbor:"7,keyasint"`
	Refusals  []explanation   `cbor:"8,keyasint,omitempty"` // oldest first
	// Cashiers has the authors who have sold, changed or scanned tickets of the event: see cashierNumber.
	Cashiers []string       `cbor:"9,keyasint,omitempty"`
	Serials  serials        `cbor:"10,keyasint"`
	AtLimit  networkHistory `cbor:"11,keyasint"`

	Expected []*expectedPayment `cbor:"15,keyasint,omitempty"` // oldest first; see updateExpected

	VoucherUses []*voucherUse `cbor:"40,keyasint,omitempty"` // sorted by hold, and then oldest first
	// NextReminderMs is the earliest orderDetails.reminderMs in a voucher shop; 0: none.
	NextReminderMs int64 `cbor:"45,keyasint,omitzero"`

	Addressees []*keptAddressee `cbor:"25,keyasint,omitempty"` // sorted by purchase

	AllocationPeaks []allocationPeak     `cbor:"16,keyasint,omitempty"`
	Deductions      []holdfast.Deduction `cbor:"17,keyasint,omitempty"` // in the order in which they were entered

	External externalTable `cbor:"18,keyasint,omitempty"`
	CodePool []string      `cbor:"19,keyasint,omitempty"` // oldest first
	// CodesSetAside were in the pool of a restored backup, so tickets of the lost time may show them. No ticket gets them.
	CodesSetAside []string `cbor:"24,keyasint,omitempty"`

	Imports []importJob `cbor:"30,keyasint,omitempty"` // in the order of their start; drafts among them
}

// serials are the latest numbers that an event has given out, starting at 1. They only rise, and they leave and return
// with the event, so no number is used twice.
type serials struct {
	Queue   uint32 `cbor:"1,keyasint,omitzero"` // see queueID
	Arrival uint64 `cbor:"2,keyasint,omitzero"` // see waitlistKey
	Offer   uint64 `cbor:"3,keyasint,omitzero"` // see nextOfferID
}

// areConsistent reports whether stored records have the invariants on which commands and reads rely.
func (e *topicRecords) areConsistent() bool {
	return e.Life.SaleAtEnd <= holdfast.SaleClosed && e.External.isSorted() && e.Notices.areConsistent() &&
		e.Review.hasValidDecisions() && e.hasSortedAddressees() && e.hasValidVoucherUses() && !slices.ContainsFunc(e.Imports, importJob.isInconsistent)
}

// withinLimits is for Check. A reader of snapshots does not ask it, because a limit is a rule for new input.
func (e *topicRecords) withinLimits() bool {
	return len(e.Life.Postponements) <= postponementsMax+1 &&
		len(e.KeptOff.Allocated)+len(e.KeptOff.RemovedBlocks) <= keptOffMax &&
		len(e.Refusals) <= refusalsMax &&
		len(e.Imports) <= importsMax+importDraftsMax &&
		len(e.AllocationPeaks) <= eventspec.AllocationsMax &&
		len(e.Deductions) <= holdfast.DeductionsMax &&
		len(e.Cashiers) <= cashiersMax &&
		len(e.Receipts.Letterheads) <= letterheadsMax &&
		len(e.Notices.Messages) <= holdfast.MessagesPerEventMax &&
		len(e.Review.Decisions) <= holdfast.DecisionsMax
}
