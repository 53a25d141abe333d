package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the invariants of ballots. Whether the awards follow from the record is for its readers to check: see package
// client/ballot.

func (c *checker) checkBallots() {
	for _, e := range c.state.events {
		lostEmails := 0
		for _, x := range c.state.effectsOf(e) {
			if x.Reason == holdfast.NotificationBallotLost && x.State == holdfast.EffectPending {
				lostEmails++
			}
		}
		c.require(lostEmails == e.lostEmailCount, RuleBallot, "%s counts %d emails to losers, and has %d", e.id, e.lostEmailCount, lostEmails)
		for _, b := range e.ballots {
			c.require(b.host == e.id && slices.Contains(c.ballots, b) != b.isFinished(), RuleIndex,
				"a ballot of %s is not listed as it should be", e.id)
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
	withCode := map[holdfast.AccessCode]uint32{}
	for slot, entry := range t.All() {
		data := t.data(slot)
		chunks += chunksFor(int(entry.DataBytes))
		if b.state == holdfast.BallotOpen && data.wish.code != (holdfast.AccessCode{}) {
			withCode[data.wish.code]++
			c.require(withCode[data.wish.code] <= t.byCode[data.wish.code], RuleBallot, "the code of %s is not counted", entry.ID)
		}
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
	c.require(chunks == t.chunks.Len() && t.byBuyer.Len() == t.Len() && t.byID.Len() == t.Len() && len(t.byCode) == len(withCode),
		RuleIndex, "the chunks or indexes of a ballot of %s do not match its entries", b.host)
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
