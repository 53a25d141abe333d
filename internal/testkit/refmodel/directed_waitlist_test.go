package refmodel

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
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

// A date loses the waiting room that it shares, and stays in its phase. Positions in that queue must not rank anyone afterwards.
func TestAWaitlistKeepsItsOrderWhenASharedQueueEnds(t *testing.T) {
	for name, afterwards := range map[string]func(*changeScene){
		"a queue of its own": func(s *changeScene) {
			s.do(holdfast.OK, 2, &command.OpenQueue{Secret: holdfast.QueueSecret{2}})
			s.do(holdfast.OK, 2, &command.Draw{})
		},
		"no queue": func(s *changeScene) {
			spec := s.events[1].spec.Clone()
			spec.Phases[0].WaitingRoom = false
			spec.Phases[0].JoinLeadMs = 0
			spec.Queue = eventspec.QueueRules{}
			s.do(holdfast.OK, 2, &command.PutEvent{Spec: spec, ExpectedVersion: s.events[1].version})
		},
	} {
		t.Run(name, func(t *testing.T) {
			const ok = holdfast.OK
			dice := newDice(t, 0)
			s := &changeScene{driver: newDriver(dice, fsm.Config{}, reachedPairs{}), t: dice}
			opens := dice.wallMs + 1000
			for i, closes := range []int64{opens + 60_000, opens + 600_000} {
				spec := standingSpec(1)
				spec.Name = fmt.Sprint("gala-", i)
				spec.Details.Show = "gala"
				spec.Queue = eventspec.QueueRules{Enabled: true}
				spec.Phases = []eventspec.Phase{{Name: "sale", WaitingRoom: true, JoinLeadMs: 5000,
					Opens: eventspec.LocalTime{UnixMs: opens}, Closes: eventspec.LocalTime{UnixMs: closes}}}
				s.do(ok, holdfast.EventID(i+1), &command.PutEvent{Spec: spec})
			}
			room := s.events[0]
			date := s.events[1]
			s.do(ok, 1, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
			keys := []holdfast.QueueKey{keyOf("in the queue")}
			batch := &command.JoinBatch{Count: 1, Root: draw.Root(leavesOf(1, keys))}
			s.model.keysByRoot[batch.Root] = keys
			s.do(ok, 1, batch)
			dice.wallMs = opens + 1000
			s.do(ok, 1, &command.Draw{})
			s.do(ok, 1, &command.AdvanceQueue{Count: 1})
			s.do(ok, 1, &command.StartSession{Proof: s.model.proofOf(room, room.queue.joinBatches[0], 0)})
			s.do(ok, 2, &command.StaffHold{Selections: placesOf(0, 1)})

			var joins byte
			join := func(name string) {
				t.Helper()
				joins++
				s.do(ok, 2, &command.JoinWaitlist{WithoutQueueEntry: true, Count: 1, Tier: holdfast.AnyTier,
					Proof: command.Proof{Key: keyOf(name)}, Person: []byte("address"),
					Offer: holdfast.NewOfferID(2, time.UnixMilli(dice.wallMs), [6]byte{joins})})
			}
			join("not in the queue")
			join("in the queue")
			dice.wallMs = opens + 61_000
			s.idle(dice, 1)
			afterwards(s)
			join("later")
			join("last")
			s.restore(dice)
			for rank, name := range []string{"in the queue", "not in the queue", "later", "last"} {
				must(dice, "the rank of the buyer "+name, date.waitlistRank(keyOf(name).Buyer()), rank)
			}
		})
	}
}
