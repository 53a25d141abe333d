package command

import (
	"bytes"
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// An encoded EventSpec ends with its optional parts, such as the queue rules and the payment rules. Each part is a
// block that starts with one of these tags:
//
//	tag uint8 | length uint16, or uint32 if the tag is firstLongTag or higher | body
//
// Blocks are sorted by tag. Empty blocks are omitted, so that adding a new kind of block does not change the encoding
// of existing specs.
const (
	tagQueue        uint8 = 1
	tagPaymentRules uint8 = 2
	tagOrganization uint8 = 3
	tagDetails      uint8 = 4
	tagTimeZone     uint8 = 5
	tagPhases       uint8 = 7
	tagAllocations  uint8 = 8
	tagPrices       uint8 = 9
	tagExtras       uint8 = 10
	tagQuestions    uint8 = 11
	tagStage        uint8 = 12
	tagWaitlist     uint8 = 20
	tagPostponed    uint8 = 21
	firstLongTag    uint8 = 128
	tagPlan         uint8 = 128
	tagRemoved      uint8 = 129
	tagStoredForm   uint8 = tagRemoved + 1
)

// appendBlock appends one optional part of an event spec, with its tag and length. It appends nothing if body is empty.
func appendBlock(b []byte, tag uint8, body []byte) []byte {
	switch {
	case len(body) == 0:
		return b
	case tag < firstLongTag:
		b = binary.LittleEndian.AppendUint16(append(b, tag), uint16(len(body)))
	default:
		b = binary.LittleEndian.AppendUint32(append(b, tag), uint32(len(body)))
	}
	return append(b, body...)
}

// appendBlocks encodes the optional parts of the spec, each as a tagged block.
func (s *EventSpec) appendBlocks(b []byte) []byte {
	if s.Queue.Enabled {
		b = appendBlock(b, tagQueue, s.Queue.body())
	}
	if s.PaymentRules.Enabled() {
		b = appendBlock(b, tagPaymentRules, s.PaymentRules.body())
	}
	if s.Organization != "" {
		b = appendBlock(b, tagOrganization, appendString(nil, s.Organization))
	}
	b = appendBlock(b, tagDetails, s.Details.body())
	b = appendBlock(b, tagTimeZone, s.TimeZone.body())
	b = appendBlock(b, tagPhases, s.phasesBody())
	b = appendBlock(b, tagAllocations, s.allocationTermsBody())
	b = appendBlock(b, tagPrices, s.Prices.body())
	b = appendBlock(b, tagExtras, s.extrasBody())
	b = appendBlock(b, tagQuestions, s.questionsBody())
	if s.Stage != StageUnset {
		b = appendBlock(b, tagStage, []byte{byte(s.Stage)})
	}
	if s.WaitlistOfferMs != 0 {
		b = appendBlock(b, tagWaitlist, binary.LittleEndian.AppendUint32(nil, s.WaitlistOfferMs))
	}
	b = appendBlock(b, tagPostponed, s.Postponed.body())
	b = appendBlock(b, tagPlan, s.planBody())
	b = appendBlock(b, tagRemoved, s.removedBody())
	return appendBlock(b, tagStoredForm, s.storedFormBody())
}

// The blocks method decodes the optional parts of an event's spec, as written by appendBlocks. It reads to the end of
// the input.
func (r *reader) blocks(s *EventSpec) {
	last := uint8(0)
	for r.more() {
		tag, n := r.u8(), 0
		if tag < firstLongTag {
			n = int(r.u16())
		} else {
			n = int(r.u32())
		}
		if tag <= last || n > len(r.b) {
			r.fail("body", "a block with tag %d of %d bytes after tag %d", tag, n, last)
			return
		}
		last = tag
		body := reader{b: r.b[:n:n]}
		r.b = r.b[n:]
		switch tag {
		case tagQueue:
			body.queueRules(&s.Queue)
		case tagPaymentRules:
			s.PaymentRules = body.paymentRules()
		case tagOrganization:
			if s.Organization = body.text("organization", holdfast.NameBytesMax); body.err == nil && s.Organization == "" {
				body.fail("organization", "the name is empty")
			}
		case tagDetails:
			s.Details = body.details()
		case tagTimeZone:
			s.TimeZone = body.timeZone()
		case tagPhases:
			s.Phases = body.phases()
		case tagAllocations:
			body.allocationTerms(s.Allocations)
		case tagPrices:
			s.Prices = body.prices(len(s.Tiers))
		case tagExtras:
			body.extras(s.Tiers)
		case tagQuestions:
			s.Questions = body.questions()
		case tagWaitlist, tagPostponed:
			body.waitlistOrPostponement(tag, s)
		case tagRemoved:
			s.Removed = body.removed()
		case tagStoredForm:
			body.storedForm(s)
		case tagStage:
			s.Stage = body.stage()
		case tagPlan:
			encoded := body.b
			if body.plan(s); body.err == nil && !bytes.HasSuffix(appendBlock(nil, tag, s.planBody()), encoded) {
				body.fail("body", "the seating plan is not in its shortest form")
			}
		default:
			body.fail("body", "a block with tag %d is not known to this version", tag)
		}
		if err := body.done(); err != nil && r.err == nil {
			r.err = err
		}
	}
}
