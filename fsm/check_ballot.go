package fsm

import (
	"crypto/sha256"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the invariants of ballots. Whether the awards follow from the record is for its readers to check: see package
// client/ballot.

func (c *checker) checkBallots() {
	for e := range c.state.eachEvent {
		for _, b := range e.ballots {
			own := *b // Check may run beside reads
			own.entries.scratch = entryData{}
			c.checkBallotEntries(&own)
			c.checkBallotRecord(&own)
		}
	}
}

func (c *checker) checkBallotEntries(b *ballot) {
	t := &b.entries
	var offers, withdrawn uint32
	chunks := 0
	for slot, entry := range t.All() {
		data := t.data(slot)
		chunks += chunksFor(int(entry.DataBytes))
		switch entry.State {
		case entryWon, entryOffered:
			offers++
		case entryWithdrawn:
			withdrawn++
		}
		c.require(t.findBuyer(entry.Buyer) == slot && t.findID(entry.ID) == slot, RuleIndex,
			"%s is not the only entry of its buyer, or is not indexed", entry.ID)
		mailbox := entry.Traits[holdfast.Mailbox]
		c.require(mailbox.IsZero() || t.findMailbox(mailbox) == slot, RuleIndex, "%s is not the only entry of its mailbox", entry.ID)
		c.require(len(data.person) == 0 && entry.Traits == entryTraits{} || entry.State != entryWithdrawn && slot > b.next.erase, RulePerson,
			"there is personal data of %s, which has ended for good", entry.ID)
		c.require(entry.Position <= b.next.draw && (entry.Position == 0 || *b.order.At(entry.Position - 1) == slot), RuleBallot,
			"%s has the position %d, which is not its own", entry.ID, entry.Position)
		c.require(entry.State != entryWaiting || entry.Position == 0 || entry.Position > b.next.firstWaiting, RuleBallot,
			"%s waits at position %d, but searches begin after it", entry.ID, entry.Position)
	}
	c.require(offers == b.offers && withdrawn == b.withdrawn, RuleBallot,
		"a ballot of %s counts %d offers and %d withdrawals, recount %d and %d", b.host, b.offers, b.withdrawn, offers, withdrawn)
	c.require(chunks == t.chunks.Len(), RuleIndex, "the chunks of a ballot of %s do not match its entries", b.host)
}

// checkBallotRecord checks that the record is still the one that was sealed, and gives no seat twice.
func (c *checker) checkBallotRecord(b *ballot) {
	if b.sealedMs == 0 {
		return
	}
	digest := sha256.New()
	for line := range b.sealedLines {
		digest.Write(line)
	}
	c.require(draw.Hash(digest.Sum(nil)) == b.digest && b.order.Len() == b.entries.Len(), RuleBallot,
		"the record of a ballot of %s has changed since its seal", b.host)
	seen := map[awardedSeat]bool{}
	for i := range uint32(b.awards.Len()) {
		seat := *b.awards.At(i)
		seat.Index = 0
		c.require(!seen[seat], RuleBallot, "unit %d of %s is awarded twice", seat.Seat, seat.Date)
		seen[seat] = true
	}
}
