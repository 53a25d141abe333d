package fsm

// This file checks what the dates of a show share: limits and codes.

import (
	"math"
)

// checkShows needs intact orders and seats, so it does nothing after another violation.
func (c *checker) checkShows() {
	if len(c.found) > 0 {
		return
	}
	for slot, h := range c.state.holds.All() {
		if e := c.state.events[h.Event]; len(e.otherDates) > 0 && e.season == nil && h.TermsVersion == e.termsVersion &&
			e.termsVersion != math.MaxUint16 {
			c.checkSharedLimits(e, slot)
		}
	}
}

// checkSharedLimits checks a hold that was made under the present terms of all dates. A limit holds for the whole show
// only if no date has a higher one.
func (c *checker) checkSharedLimits(e *event, slot holdSlot) {
	s := &c.state
	h := s.holds.At(slot)
	buyer := s.buyers.At(h.Buyer)
	limit := uint32(e.rules.SeatsPerBuyer)
	code := s.accessCodes.At
	codeSlot := c.accessCodeOf(slot)
	tickets := buyer.Tickets
	uses := uint32(0)
	usesMax := uint32(0)
	if codeSlot != 0 {
		uses = code(codeSlot).Uses
		usesMax = code(codeSlot).UsesMax
	}
	for _, index := range e.otherDates {
		date := s.events[index]
		if date.rules.SeatsPerBuyer == 0 || uint32(date.rules.SeatsPerBuyer) > limit {
			limit = 0
		}
		if other := c.findBuyer(date, buyer.ID); other != 0 && date.season == nil { // a season has its own limit
			tickets += s.buyers.At(other).Tickets
		}
		if codeSlot == 0 {
			continue
		}
		if other := s.accessCodes.Find(index, code(codeSlot).Hash); other != 0 {
			uses += code(other).Uses
			if code(other).UsesMax == 0 || code(other).UsesMax > usesMax {
				usesMax = 0
			}
		}
	}
	if limit > 0 && tickets > limit || usesMax > 0 && uses > usesMax {
		c.require(false, RuleEntitled, "on all dates, the buyer of %s has %d tickets of %d, and its code %d uses of %d",
			h.ID, tickets, limit, uses, usesMax)
	}
}
