package fsm

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file stores the small records of an event in snapshots. Each is declared in the file of its topic.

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

	PaymentLinks []paymentLink `cbor:"15,keyasint,omitempty"` // oldest first

	AllocationPeaks []allocationPeak     `cbor:"16,keyasint,omitempty"`
	Deductions      []holdfast.Deduction `cbor:"17,keyasint,omitempty"` // in the order in which they were entered

	External externalTable `cbor:"18,keyasint,omitempty"`
	CodePool []string      `cbor:"19,keyasint,omitempty"` // oldest first
}

// serials are the latest numbers that an event has given out, starting at 1. They only rise, and they leave and return
// with the event, so no number is used twice.
type serials struct {
	Queue   uint32 `cbor:"1,keyasint,omitzero"` // see queueID
	Arrival uint64 `cbor:"2,keyasint,omitzero"` // see waitlistKey
	Offer   uint64 `cbor:"3,keyasint,omitzero"` // see nextOfferID
}

// recordsBytesMax limits an encoded topicRecords. A remembered seat has up to four names.
const recordsBytesMax = keptOffMax*(4*holdfast.LabelBytesMax+32) + cashiersMax*(command.AuthorBytesMax+2) +
	letterheadsMax*letterheadBytesMax + wordsBytesMax + emailedBytesMax + decisionsBytesMax +
	holdfast.PaymentLinksMax*paymentLinkBytesMax + externalBytesMax + 1<<20

func (e *topicRecords) write(f *frame.Writer) {
	packed := codec.Append(nil, e)
	f.Record()
	f.U32(uint32(len(packed)))
	f.Long(packed)
}

func (e *topicRecords) read(f *frame.Reader) {
	packed := f.Long(f.Count("bytes of an event's records", recordsBytesMax))
	if f.Failed() {
		return
	}
	tooLong := func(r explanation) bool {
		return len(r.Field) > command.FieldBytesMax || len(r.Reason) > command.ReasonBytesMax ||
			len(r.Seats) > command.ResultSeatsMax
	}
	if err := codec.Decode(packed, e); err != nil {
		f.Fail("invalid records of an event: %v", err)
	} else if e.Life.SaleAtEnd > holdfast.SaleClosed || !e.withinLimits() || slices.ContainsFunc(e.Refusals, tooLong) {
		f.Fail("the records of an event exceed a limit")
	} else if !bytes.Equal(codec.Append(nil, e), packed) {
		f.Fail("the records of an event are not encoded as a shard writes them")
	}
}

func (e *topicRecords) withinLimits() bool {
	return len(e.Life.Postponements) <= postponementsMax+1 &&
		len(e.KeptOff.Allocated)+len(e.KeptOff.RemovedBlocks) <= keptOffMax &&
		len(e.Refusals) <= refusalsMax &&
		len(e.AllocationPeaks) <= eventspec.AllocationsMax &&
		len(e.Deductions) <= holdfast.DeductionsMax &&
		e.External.isSorted() &&
		len(e.Cashiers) <= cashiersMax &&
		len(e.PaymentLinks) <= holdfast.PaymentLinksMax &&
		len(e.Receipts.Letterheads) <= letterheadsMax &&
		e.Notices.withinLimits() &&
		e.Review.hasValidDecisions()
}
