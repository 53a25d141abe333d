package refmodel

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestAnOpenOfferCountsAsTheEntryOfItsMailbox(t *testing.T) {
	const ok = holdfast.OK
	for _, end := range []func(*changeScene, holdfast.HoldID){
		func(s *changeScene, id holdfast.HoldID) { s.do(ok, 1, &command.Release{Buyer: people[2], Hold: id}) },
		func(s *changeScene, id holdfast.HoldID) { s.do(ok, 1, &command.ErasePerson{Hold: id}) },
		func(s *changeScene, id holdfast.HoldID) {
			s.begin(ok, id, 3060, holdfast.Traits{})
			s.charge(ok, id, 3060, holdfast.Traits{})
		},
	} {
		s := newChangeScene(newDice(t, 0), reachedPairs{})
		var joins byte
		join := func(want holdfast.Outcome, event holdfast.EventID, mailbox byte) holdfast.HoldID {
			t.Helper()
			joins++
			offer := holdfast.NewOfferID(event, time.UnixMilli(transcriptStart), [6]byte{joins})
			s.do(want, event, &command.JoinWaitlist{WithoutQueueEntry: true, Count: 3, Section: stallsSection,
				Proof: command.Proof{Key: keyOf(fmt.Sprint("alias ", joins))}, Tier: holdfast.AnyTier, Offer: offer,
				Person: []byte("address"), Traits: personWith(mailbox, 1, 0)})
			return offer
		}
		taken := s.do(ok, 1, &command.Hold{Buyer: people[0], Selections: stalls(0, 1, 2)})
		s.do(ok, 2, &command.Hold{Buyer: people[1], Selections: stalls(0, 1, 2)})
		offer := join(ok, 1, 1)
		s.do(ok, 1, &command.Release{Buyer: people[0], Hold: taken})
		must(s.t, "the offer is made", s.model.holds[offer] != nil, true)

		join(holdfast.MailboxHasEntry, 1, 1)
		s.do(ok, 1, &command.ClaimOffer{Buyer: people[2], Hold: offer})
		s.do(ok, 1, &command.PutPerson{Hold: offer, Ciphertext: []byte("another address")})
		join(holdfast.MailboxHasEntry, 1, 1)
		s.restore(s.t)
		join(holdfast.MailboxHasEntry, 1, 1)
		join(ok, 2, 1)
		join(ok, 1, 2)

		end(s, offer)
		if h := s.model.holds[offer]; h != nil {
			must(s.t, "the state of an offer that has not ended", h.state, holdfast.HoldSold)
		}
		join(ok, 1, 1)
		s.restore(s.t)
	}
}
