package refmodel

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// When a command could be refused for several reasons, it must get the one listed first in holdfast.Outcomes. Each test
// case starts with a command to which all reasons apply, and removes them one by one until the command succeeds.
//
// transcript_test.go explains the syntax of the commands.

type precedenceStep struct {
	want  holdfast.Outcome
	ask   string // the command under test, in transcript syntax
	setup string // commands that run first and must succeed; may contain "wait 1s" and "at 5s"
}

// baseEvent is a test script command that creates an event with two paid rows, one row that costs nothing, and general
// admission. Each test case appends its own rules.
const baseEvent = `put 0
  tier std 1000
  tier free 0
  section stalls std
  row A 8
  row B 3
  row C 3 free
  section floor std
  places 3
  section ring std
  places 1
  allocation sponsor B3-3
  rules `

// The changed helper returns a test script command that replaces the rules of the event created by baseEvent. version
// must be the event's current version.
func changed(version, rules string) string {
	return strings.Replace(baseEvent, "put 0", "put "+version, 1) + rules
}

// queuedEvent creates the same event as baseEvent, with a queue.
const queuedEvent = baseEvent + "per-hold=2 per-buyer=2 ttl=1h\n  queue idle=1h session=2h"

// ballotEvent has a sale for everyone, and then a ballot for those with codes.
const ballotEvent = `put 0
  tier std 1000
  section stalls std
  row A 8
  accessible ....wccc per-order=1
  phase early opens=1s
  phase members opens=10s codes ballot=20s draw-after=1s
  rules per-hold=8 per-buyer=8`

var precedenceCases = map[string][]precedenceStep{
	"command id": {
		{holdfast.CommandExpired, "late = evt_2 hold ann A9", "late for 1s = hash-state\nwait 1s\nwait 1ms"},
		{holdfast.CommandIDInFuture, "far for 60001ms = evt_2 hold ann A9", ""},
		{holdfast.CommandReused, "used = evt_2 hold ann A9", "used = hash-state"},
		{holdfast.EventUnknown, "evt_2 hold ann A9", ""},
	},
	"hold": {
		{holdfast.EventUnknown, "evt_2 hold ann A9", ""},
		{holdfast.EventNotOpen, "hold ann A9", baseEvent + "ttl=2s cool-down=1h many-holds"},
		{holdfast.EventPaused, "hold ann A9", "open\npause"},
		{
			holdfast.EventClosed,
			"evt_3 hold ann A9",
			strings.Replace(baseEvent, "put", "evt_3 put", 1) + "\nevt_3 close",
		},
		{holdfast.SelectionInvalid, "hold ann A9 and best 9", "open"},
		// The setup gives the buyer "ann" two holds and lets one expire. She can then be refused for three reasons at
		// once: she already has a hold, she must wait after the expiry (the cool-down), and she is at her seat limit.
		{
			holdfast.HoldTooLarge,
			"hold ann best 9",
			"hold ann A1\nwait 1s\nkept = hold ann A2\nextend ann kept\nwait 1s\n" +
				changed("1", "cool-down=1h per-buyer=1 per-hold=8 no-orphans"),
		},
		{holdfast.BuyerHasHold, "hold ann B3", ""},
		{holdfast.BuyerCoolingDown, "hold ann B3", "sell kept invoiced 1000eur"},
		// Switch to the buyer "ben", who has reached the seat limit. Unlike "ann", he has no expired hold that would
		// make him wait (the cool-down).
		{holdfast.BuyerOverLimit, "hold ben B3 A2", "filled = hold ben A1\nsell filled invoiced 1000eur"},
		// After this setup, seats A1 and A2 are sold, A3 is being paid for, A4 is held, A5 is available and A6 is blocked.
		// Taking A7 would leave A8 as an isolated available seat. Section "floor" has one available, one held and one sold place.
		// Section "ring" is sold out.
		{
			holdfast.SeatRestricted,
			"hold cid A6 A4 A3 A2 and general 1 ring",
			changed("2", "no-orphans") + "\npaying = hold dan A3\npay dan paying #1 1000eur\nhold eva A4\nblock A6\n" +
				"hold fay floor.1\nf = hold gus floor.2\nsell f invoiced 1000eur\nr = hold hal ring.1\nsell r invoiced 1000eur",
		},
		{holdfast.SeatRestricted, "hold cid B3 A4 A3 A2 and general 1 ring", ""},
		{holdfast.SeatSold, "hold cid A4 A3 A2 and general 1 ring", ""},
		{holdfast.SeatInPayment, "hold cid A4 A3 and general 1 ring", ""},
		{holdfast.SeatHeld, "hold cid A4 and general 1 ring", ""},
		{holdfast.NotEnough, "hold cid B2 and general 2 floor", ""},
		{holdfast.SoldOut, "hold cid C2 and general 1 ring", ""},
		{holdfast.SeatOrphaned, "hold cid C2 and general 1 floor", ""},
		{holdfast.OK, "hold cid C1 and general 1 floor", ""},
	},
	"swap": {
		{holdfast.EventUnknown, "evt_2 swap ann none A9", ""},
		{holdfast.EventNotOpen, "swap ann none A9", baseEvent + "ttl=2s many-holds skip-cool-down"},
		{holdfast.EventPaused, "swap ann none A9", "open\npause"},
		{
			holdfast.EventClosed,
			"evt_3 swap ann none A9",
			strings.Replace(baseEvent, "put", "evt_3 put", 1) + "\nevt_3 close",
		},
		{holdfast.SelectionInvalid, "swap ann none A9 and best 9", "open"},
		{holdfast.HoldTooLarge, "swap ann none best 9", ""},
		{holdfast.HoldUnknown, "swap ann none A6", ""},
		{holdfast.HoldExpired, "swap ben lapsed A6", "lapsed = hold ann A1\nwait 2s"},
		{holdfast.HoldReleased, "swap ben released A6", "released = hold ann A1\nrelease ann released"},
		{holdfast.HoldNotYours, "swap ben paying A6", "paying = hold ann A1\npay ann paying #1 1000eur"},
		{holdfast.HoldInPayment, "swap ann paying A6", ""},
		{
			holdfast.HoldAlreadySold,
			"swap ann paying A6",
			"sell paying paid #1 1000eur pi_1\n" + changed("1", "ttl=2s per-buyer=2 no-orphans"),
		},
		{holdfast.BuyerOverLimit, "swap ann open A6 A1", "block A6\nopen = hold ann A2"},
		{holdfast.SeatRestricted, "swap ann open A6 A1", changed("2", "no-orphans")},
		{holdfast.SeatSold, "swap ann open A1 and general 1 ring", "block ring.1"},
		{holdfast.SoldOut, "swap ann open B2 and general 1 ring", ""},
		{holdfast.SeatOrphaned, "swap ann open C2", ""},
		{holdfast.OK, "swap ann open C1", ""},
	},
	"extend": {
		{holdfast.EventUnknown, "evt_2 extend ben none", ""},
		{holdfast.HoldUnknown, "extend ben none", baseEvent + "ttl=2s many-holds skip-cool-down\nopen"},
		{
			holdfast.HoldExpired,
			"extend ben lapsed",
			"lapsed = hold ann A1\nextended = hold ann A2\nextend ann extended\nwait 2s",
		},
		{holdfast.HoldReleased, "extend ben released", "released = hold ann A1\nrelease ann released"},
		{holdfast.HoldNotYours, "extend ben extended", "pay ann extended #1 1000eur"},
		{holdfast.HoldInPayment, "extend ann extended", ""},
		{holdfast.HoldAlreadySold, "extend ann extended", "sell extended paid #1 1000eur pi_1"},
		{holdfast.HoldNotExtendable, "extend ann again", "again = hold ann A3\nextend ann again"},
		{holdfast.OK, "extend ann once", "once = hold ann A4"},
	},
	"release": {
		{holdfast.EventUnknown, "evt_2 release ben none", ""},
		{holdfast.HoldUnknown, "release ben none", baseEvent + "ttl=2s many-holds skip-cool-down\nopen"},
		{holdfast.HoldExpired, "release ben lapsed", "lapsed = hold ann A1\nwait 2s"},
		{holdfast.HoldReleased, "release ben released", "released = hold ann A1\nrelease ann released"},
		{holdfast.HoldNotYours, "release ben paying", "paying = hold ann A2\npay ann paying #1 1000eur"},
		{holdfast.HoldInPayment, "release ann paying", ""},
		{holdfast.HoldAlreadySold, "release ann paying", "sell paying paid #1 1000eur pi_1"},
		{holdfast.OK, "release ann open", "open = hold ann A3"},
	},
	"begin payment": {
		{holdfast.EventUnknown, "evt_2 pay ben none #9 1usd", ""},
		{holdfast.HoldUnknown, "pay ben none #9 1usd", baseEvent + "ttl=1s pay=1s many-holds skip-cool-down\nopen"},
		{holdfast.HoldExpired, "pay ben lapsed #9 1usd", "lapsed = hold ann A1\nwait 2s"},
		{holdfast.HoldReleased, "pay ben released #9 1usd", "released = hold ann A1\nrelease ann released"},
		{
			holdfast.HoldNotYours,
			"pay ben closing #9 1usd",
			"closing = hold ann A2\npay ann closing #1 1000eur\nwait 1s",
		},
		{holdfast.HoldInPayment, "pay ann closing #9 1usd", ""},
		{holdfast.HoldAlreadySold, "pay ann closing #9 1usd", "sell closing paid #1 1000eur pi_1"},
		{holdfast.AttemptStale, "pay ann open #2 1usd", "open = hold ann A3\nfree = hold ann C1"},
		{holdfast.AmountMismatch, "pay ann open #1 1usd", ""},
		{holdfast.AmountMismatch, "pay ann free #1 0eur", ""},
		{holdfast.OK, "pay ann open #1 1000eur", ""},
	},
	"sell": {
		{holdfast.EventUnknown, "evt_2 sell none paid #9 1usd pi_1", ""},
		{
			holdfast.HoldUnknown,
			"sell none paid #9 1usd pi_1",
			baseEvent + "ttl=1s pay=1s many-holds skip-cool-down\nopen",
		},
		{holdfast.HoldExpired, "sell lapsed paid #9 1usd pi_1", "lapsed = hold ann A1\nwait 2s"},
		{holdfast.HoldReleased, "sell released paid #9 1usd pi_1", "released = hold ann A1\nrelease ann released"},
		{holdfast.HoldInPayment, "sell paying invoiced 1usd", "paying = hold ann A2\npay ann paying #1 1000eur"},
		{holdfast.HoldInPayment, "sell paying free 1usd", ""},
		{holdfast.HoldAlreadySold, "sell paying paid #9 1usd pi_2", "sell paying paid #1 1000eur pi_1"},
		{holdfast.AttemptStale, "sell open paid #1 1usd pi_1", "open = hold ann A3"},
		{holdfast.AttemptStale, "sell open paid #2 1usd pi_1", "pay ann open #1 1000eur"},
		{holdfast.AmountMismatch, "sell open paid #1 1usd pi_1", ""},
		{holdfast.AmountMismatch, "sell costly free 1000eur", "costly = hold ann A4"},
		{holdfast.PaymentReused, "sell open paid #1 1000eur pi_1", ""},
		{holdfast.PaymentRequired, "sell costly free 0eur", ""},
		{holdfast.OK, "sell open paid #1 1000eur pi_2", ""},
	},
	"put event": {
		{holdfast.EventUnknown, changed("1", "ttl=1s"), ""},
		{
			holdfast.EventChanged,
			strings.Replace(changed("2", "ttl=1s"), "tier std", "name other\n  tier std", 1),
			baseEvent,
		},
		{holdfast.EventConflict, strings.Replace(changed("1", "ttl=1s"), "tier std", "name other\n  tier std", 1), ""},
		{holdfast.OK, changed("1", "ttl=1s"), ""},
	},
	"set sale": {
		{holdfast.EventUnknown, "evt_2 pause", ""},
		{holdfast.EventNotOpen, "pause", baseEvent},
		{holdfast.EventClosed, "open", "close"},
		{holdfast.OK, "close", ""},
	},
	"hold with a queue": {
		{holdfast.EventNotOpen, "hold ann A9", queuedEvent},
		{holdfast.SessionRequired, "hold ann A9 and best 9", "open\nopen-queue s\ndraw\njoin ann ben"},
		{holdfast.SessionRequired, "hold ben A9", "advance 9\nstart-session ann"},
		{holdfast.SelectionInvalid, "hold ann A9 and best 9", ""},
		{holdfast.OK, "hold ann A1", ""},
	},
	"hold in a presale": {
		{
			holdfast.EventNotOpen,
			"evt_2 hold ann A9",
			"evt_2 " + baseEvent + "many-holds\n  phase presale opens=1s codes",
		},
		{
			holdfast.SessionRequired,
			"hold ann A9",
			baseEvent + "many-holds\n  queue idle=1h session=2h\n  phase presale opens=-1s codes waiting-room=1s",
		},
		{
			holdfast.CodeRequired,
			"hold ann A9",
			"open-queue s\ncodes entry\njoin ann=entry\ndraw\nadvance 9\nstart-session ann",
		},
		{holdfast.CodeInvalid, "hold ann A9 code=gold", ""},
		{holdfast.CodeUsedUp, "hold ann A9 code=gold", "codes gold uses=1\nhold ann A1 code=gold"},
		{holdfast.SelectionInvalid, "hold ann A9 code=gold", "codes gold uses=2"},
		{holdfast.OK, "hold ann A2 code=gold", ""},
	},
	"put codes": {
		{holdfast.EventUnknown, "evt_2 codes gold revoked", ""},
		{holdfast.CodeInvalid, "codes gold revoked", baseEvent},
		{holdfast.SelectionInvalid, "codes gold seats=A9", ""},
		{holdfast.OK, "codes gold", ""},
	},
	"open queue": {
		{holdfast.EventUnknown, "evt_2 open-queue s", ""},
		{holdfast.EventClosed, "evt_3 open-queue s", "evt_3 " + queuedEvent + "\nevt_3 close"},
		{holdfast.QueueNotOpen, "open-queue s", baseEvent},
		{holdfast.QueueConflict, "evt_4 open-queue s", "evt_4 " + queuedEvent + "\nevt_4 open-queue other"},
		{holdfast.OK, "evt_4 open-queue other", ""},
	},
	"join": {
		{holdfast.EventUnknown, "evt_2 join ann", ""},
		{holdfast.EventClosed, "evt_3 join ann", "evt_3 " + queuedEvent + "\nevt_3 open-queue s\nevt_3 close"},
		{holdfast.QueueNotOpen, "join ann", queuedEvent},
		{holdfast.QueueEnded, "evt_4 join ann", "evt_4 " + queuedEvent + "\nevt_4 open-queue s\nevt_4 end-queue"},
		{holdfast.OK, "join ann", "open-queue s"},
	},
	"draw": {
		{holdfast.EventUnknown, "evt_2 draw round 9", ""},
		{holdfast.EventClosed, "evt_3 draw round 9", "evt_3 " + queuedEvent + "\nevt_3 open-queue s\nevt_3 close"},
		{holdfast.QueueNotOpen, "draw round 9", queuedEvent + " beacon=1s fallback=5s"},
		{holdfast.QueueEnded, "evt_4 draw round 9", "evt_4 " + queuedEvent + "\nevt_4 open-queue s\nevt_4 end-queue"},
		{holdfast.QueueConflict, "draw round 9", "open-queue s"},
		{holdfast.BeaconPending, "draw", "freeze"},
		{holdfast.BeaconInvalid, "draw round 9", ""},
		{holdfast.BeaconInvalid, "draw forged 2", ""},
		{holdfast.BeaconInvalid, "evt_5 draw round 2", "evt_5 " + queuedEvent + "\nevt_5 open-queue s"},
		{holdfast.OK, "draw round 2", ""},
	},
	"start session": {
		{holdfast.EventUnknown, "evt_2 start-session ann", ""},
		{holdfast.EventClosed, "evt_3 start-session ann", "evt_3 " + queuedEvent + "\nevt_3 open-queue s\nevt_3 close"},
		{holdfast.QueueNotOpen, "start-session ann as ben", queuedEvent + " call=2s ceiling=1"},
		{
			holdfast.QueueEnded,
			"evt_4 start-session ann",
			"evt_4 " + queuedEvent + "\nevt_4 open-queue s\nevt_4 end-queue",
		},
		{holdfast.QueueNotDrawn, "start-session ann as ben", "open\nopen-queue s"},
		{holdfast.QueueProofInvalid, "start-session ann as ben", "draw\njoin ann ben cid dan\nadvance 1\npause-queue"},
		{holdfast.QueueEntryUsed, "start-session cid", "leave-queue cid"},
		{holdfast.TurnPending, "start-session ben", ""},
		{holdfast.TurnMissed, "start-session ann", "resume-queue\nwait 3s\npause-queue"},
		{holdfast.QueuePaused, "start-session ben", "resume-queue\nadvance 1\npause-queue"},
		{
			holdfast.SessionsFull,
			"start-session dan",
			"resume-queue\nstart-session ben\nceiling 3\nadvance 3\nceiling 1",
		},
		{holdfast.OK, "start-session dan", "ceiling 5"},
	},
	"advance queue": {
		{holdfast.EventUnknown, "evt_2 advance 1", ""},
		{holdfast.EventNotOpen, "advance 1", queuedEvent},
		{holdfast.EventPaused, "advance 1", "open\npause"},
		{holdfast.EventClosed, "evt_3 advance 1", "evt_3 " + queuedEvent + "\nevt_3 close"},
		{holdfast.QueueNotOpen, "advance 1", "open"},
		{
			holdfast.QueueEnded,
			"evt_4 advance 1",
			"evt_4 " + queuedEvent + "\nevt_4 open\nevt_4 open-queue s\nevt_4 end-queue",
		},
		{holdfast.QueueNotDrawn, "advance 1", "open-queue s\npause-queue"},
		{holdfast.QueuePaused, "advance 1", "draw"},
		{holdfast.OK, "advance 1", "resume-queue"},
	},
	"set queue": {
		{holdfast.EventUnknown, "evt_2 freeze", ""},
		{holdfast.QueueNotOpen, "freeze", queuedEvent},
		{holdfast.QueueEnded, "evt_3 freeze", "evt_3 " + queuedEvent + "\nevt_3 open-queue s\nevt_3 end-queue"},
		{holdfast.QueueConflict, "freeze", "open-queue s\ndraw"},
		{holdfast.QueueConflict, "evt_4 freeze", "evt_4 " + queuedEvent + " draw=9s\nevt_4 open-queue s"},
		{holdfast.OK, "evt_5 freeze", "evt_5 " + queuedEvent + "\nevt_5 open-queue s"},
	},
	"leave queue": {
		{holdfast.EventUnknown, "evt_2 leave-queue ann", ""},
		{holdfast.QueueNotOpen, "leave-queue ann", queuedEvent},
		{holdfast.QueueProofInvalid, "leave-queue ann as ben", "open\nopen-queue s\ndraw\njoin ann ben cid\nadvance 5"},
		{holdfast.QueueEntryUsed, "leave-queue ben", "start-session ben\nb = hold ben C1\nsell b free 0eur"},
		{holdfast.BuyerHasHold, "leave-queue ann", "start-session ann\na = hold ann A1"},
		{holdfast.OK, "leave-queue ann", "release ann a"},
	},
	"join waitlist": {
		{holdfast.EventUnknown, "evt_2 join-waitlist ann 9", ""},
		{holdfast.EventNotOpen, "join-waitlist ann 9", queuedEvent},
		{holdfast.EventPaused, "join-waitlist ann 9", "open\npause"},
		{holdfast.EventClosed, "evt_3 join-waitlist ann 9", "evt_3 " + queuedEvent + "\nevt_3 close"},
		{holdfast.QueueNotOpen, "join-waitlist ann 9", "open"},
		{
			holdfast.QueueEnded,
			"evt_4 join-waitlist ann 9",
			"evt_4 " + queuedEvent + "\nevt_4 open\nevt_4 open-queue s\nevt_4 end-queue",
		},
		{holdfast.QueueNotDrawn, "join-waitlist ann 9", "open-queue s"},
		{holdfast.QueueProofInvalid, "join-waitlist zoe 9 in nowhere", "draw\njoin ann ben cid\nadvance 5"},
		{holdfast.QueueEntryUsed, "join-waitlist cid 9 in nowhere", "leave-queue cid"},
		{holdfast.SelectionInvalid, "join-waitlist ann 9 in nowhere", "start-session ann\na = hold ann A1 A2"},
		{holdfast.HoldTooLarge, "join-waitlist ann 9", ""},
		{holdfast.BuyerHasHold, "join-waitlist ann 2", ""},
		{
			holdfast.BuyerOverLimit,
			"join-waitlist ben 2",
			changed("1", "per-hold=2 per-buyer=1 ttl=1h\n  queue idle=1h session=2h"),
		},
		{
			holdfast.WaitlistNotNeeded,
			"join-waitlist ben 2",
			changed("2", "per-hold=2 per-buyer=2 ttl=1h\n  queue idle=1h session=2h"),
		},
		// Section "ring" has fewer than two available places, so the visitor "ben" may join the waitlist for two places
		// there.
		{holdfast.OK, "join-waitlist ben 2 in ring", ""},
	},
	"leave waitlist": {
		{holdfast.EventUnknown, "evt_2 leave-waitlist ann", ""},
		{holdfast.QueueNotOpen, "leave-waitlist ann", queuedEvent},
		{holdfast.OK, "leave-waitlist ann", "open-queue s"},
	},
	"wish": {
		{
			holdfast.HoldTooLarge,
			"hold ann wish 4 and add-on 2 parking",
			"put 0\n  tier std 1000\n  section stalls std\n  row A 2\n  add-on parking 800 1 2\n  rules per-hold=3\nopen",
		},
		{holdfast.WishUnmet, "hold ann wish 3 and add-on 2 parking", ""},
		{holdfast.AddOnUnavailable, "hold ann wish 2 and add-on 2 parking", ""},
		{holdfast.OK, "hold ann wish 2 and add-on 1 parking", ""},
	},
	"add_ons": {
		{
			holdfast.SelectionInvalid,
			"hold ann C2 and add-on 3 parking",
			baseEvent + "no-orphans\n  add-on parking 800 1 2\nopen",
		},
		{holdfast.SeatOrphaned, "hold ann C2 and add-on 2 parking", ""},
		{holdfast.AddOnUnavailable, "hold ann C1 and add-on 2 parking", ""},
		{holdfast.OK, "hold ann C1 and add-on 1 parking", ""},
	},
	"accessible seats": {
		{holdfast.AddOnUnavailable, "hold ann accessible: A1 A2 A3 A4 A5 A6 A7 A8 A9 and add-on 2 parking",
			"put 0\n  tier std 1000\n  section stalls std\n  row A 9\n  accessible wwccccccc per-order=1\n" +
				"  add-on parking 800 1 2\n  rules per-hold=9\nopen"},
		{holdfast.WheelchairLimit, "hold ann accessible: A1 A2 A3 A4 A5 A6 A7 A8 A9", ""},
		{holdfast.CompanionAlone, "hold ann accessible: A2 A3 A4 A5 A6", ""},
		{holdfast.OK, "hold ann accessible: A2 A3 A4 A5", ""},
	},
	"price types": {
		{holdfast.EventUnknown, "evt_2 types ann nothing A9=child", ""},
		{
			holdfast.SelectionInvalid,
			"types ann nothing A9=child",
			"put 0\n  types adult child=1\n  tier std 1000 500\n  section stalls std\n  row A 8\nopen\npair = hold ann A1 A2",
		},
		{holdfast.HoldUnknown, "types ben nothing A3=child A4=child", ""},
		{holdfast.HoldNotYours, "types ben pair A3=child A4=child", ""},
		{holdfast.SeatRestricted, "types ann pair A1=child A2=child A3=child", ""},
		{holdfast.PriceTypeLimit, "types ann pair A1=child A2=child", ""},
		{holdfast.OK, "types ann pair A1=child", ""},
	},
	"block": {
		{holdfast.EventUnknown, "evt_2 block A1 A9", ""},
		{holdfast.SelectionInvalid, "block A1 A9", baseEvent + "\nopen\nhold ann A1"},
		{holdfast.SeatTaken, "block A1 A2", ""},
		{holdfast.OK, "block A2", ""},
	},
	"enter a ballot": {
		{holdfast.EventUnknown, "evt_2 enter ann 9 in nowhere", ""},
		{holdfast.EventNotOpen, "enter ann 9 in nowhere", ballotEvent},
		{holdfast.EventPaused, "enter ann 9 in nowhere", "at 1s\nh = hold ann A1 A2\nsell h invoiced 2000eur\npause"},
		{holdfast.BallotNotOpen, "enter ann 9 in nowhere", "open"},
		{holdfast.CodeRequired, "enter ann 9 in nowhere", "at 10s\ncodes once uses=1\ncodes often"},
		{holdfast.CodeInvalid, "enter ann 9 in nowhere code=other", ""},
		{holdfast.CodeUsedUp, "enter ann 9 in nowhere code=once", "enter ben 1 code=once"},
		{holdfast.SelectionInvalid, "enter ann 9 in nowhere code=often", ""},
		{holdfast.HoldTooLarge, "enter ann 9 wheelchairs 2 code=often", ""},
		{holdfast.BuyerOverLimit, "enter ann 8 wheelchairs 2 code=often", ""},
		{holdfast.WheelchairLimit, "enter cid 8 wheelchairs 2 code=often", ""},
		{holdfast.CompanionAlone, "enter cid 8 wheelchairs 1 code=often", ""},
		{holdfast.OK, "enter cid 4 wheelchairs 1 code=often", ""},
	},
	"draw a ballot": {
		{holdfast.EventUnknown, "evt_2 draw-ballot round 1", ""},
		{holdfast.BallotNotOpen, "draw-ballot round 1", ballotEvent + "\nat 10s\ncodes often\nenter ann 1 code=often\npause"},
		{holdfast.BeaconPending, "draw-ballot round 1", "at 20s"},
		{holdfast.BeaconInvalid, "draw-ballot round 1", "at 21s"},
		{holdfast.OK, "draw-ballot", ""},
	},
	"a sealed seating plan": {
		{holdfast.BallotOnly, "hold ann A9", ballotEvent + "\nat 10s\ncodes often\nenter ann 1 code=often\nstaff-hold A1\nat 20s"},
		{holdfast.SelectionInvalid, "staff-hold A1 and best 1 in nowhere", ""},
		{holdfast.SelectionInvalid, "block A1 A9", ""},
		{holdfast.SeatingPlanSealed, "staff-hold A1", ""},
		{holdfast.SeatingPlanSealed, "block A1", ""},
		{holdfast.SeatingPlanSealed, "codes often revoked", ""},
		{holdfast.OK, "codes another", ""},
	},
}

func TestPrecedenceOfEveryOutcome(t *testing.T) {
	order := holdfast.Outcomes()
	place := func(o holdfast.Outcome) int {
		if o == holdfast.OK {
			return len(order) // OK comes after all refusals
		}
		return slices.Index(order, o)
	}
	for name, ladder := range precedenceCases {
		t.Run(name, func(t *testing.T) {
			s := newTranscript(t, fsm.Config{})
			last := -1
			for _, r := range ladder {
				s.mustApply(r.setup)
				got := s.apply(0, strings.Split(r.ask, "\n"))[0].result.Outcome
				if got != r.want {
					t.Fatalf("%s: %s, want %s", r.ask, got.String(), r.want.String())
				}
				if place(got) < last {
					t.Errorf("%s: %s comes after a refusal with lower precedence", r.ask, got.String())
				}
				last = place(got)
			}
		})
	}
	t.Run("deduplication table", func(t *testing.T) {
		limits := fsm.DefaultLimits()
		limits.OutcomesMax = 1
		s := newTranscript(t, fsm.Config{Limits: limits})
		s.mustApply("used = hash-state")
		for _, r := range []precedenceStep{
			{holdfast.CommandReused, "used = evt_2 hold ann A1", ""},
			{holdfast.DedupTableFull, "evt_2 hold ann A1", ""},
		} {
			if got := s.apply(0, []string{r.ask})[0].result.Outcome; got != r.want {
				t.Errorf("%s: %s, want %s", r.ask, got.String(), r.want.String())
			}
		}
	})
	if soak.Enabled() { // the random runs reach these refusals with small tables
		t.Run("full queue", func(t *testing.T) { fillQueue(t) })
		t.Run("codes", func(t *testing.T) { fillCodes(t) })
	}
}

// outcomeCounts counts how often each outcome occurred.
type outcomeCounts map[holdfast.Outcome]int

// mustApply applies each command in its own entry, and fails the test if one is refused.
func (s *transcript) mustApply(lines string) {
	s.t.Helper()
	for rest := meaningful(lines); len(rest) > 0; {
		n := 1
		for n < len(rest) && strings.HasPrefix(rest[n], " ") {
			n++
		}
		if d, ok := strings.CutPrefix(rest[0], "wait "); ok {
			s.wait(duration(s.t, d))
		} else if strings.HasPrefix(rest[0], "at ") {
			s.block(rest[:1])
		} else if r := s.apply(0, rest[:n])[0].result; r.Outcome != holdfast.OK {
			s.t.Fatalf("%s: %s, want %v", rest[0], r.Outcome.String(), holdfast.OK)
		}
		rest = rest[n:]
	}
}

// newSmallEvent returns a state machine with an event that has a single ticket. It is for tests that fill the machine's
// tables, which would take too long with the reference model. The returned function `do` applies commands as one log
// entry, and counts their outcomes.
func newSmallEvent(t *testing.T) (m *fsm.Machine, outcomes outcomeCounts, do func(...command.Command)) {
	m = fsm.New(fsm.Config{})
	outcomes = outcomeCounts{}
	serial := uint64(0)
	do = func(cmds ...command.Command) {
		b := command.BeginLogEntry(nil)
		for _, c := range cmds {
			serial++
			c.Head().ID = holdfast.NewCommandID(m.Clock().Add(holdfast.CommandValidityMax),
				[10]byte(binary.BigEndian.AppendUint64([]byte{0, 0}, serial)))
			c.Head().Event = 1
			b = command.Append(b, c)
		}
		out := command.Output{WantResults: true}
		m.Apply(m.Index()+1, command.FinishLogEntry(b, 500_000, 0, len(cmds)), &out)
		var r command.Result
		for rest := out.Results; len(rest) > 0; {
			var err error
			if rest, err = command.DecodeResult(rest, &r); err != nil {
				t.Fatal(err)
			}
			outcomes[r.Outcome]++
		}
	}
	spec := eventspec.Spec{
		Name:     "small",
		Currency: "eur",
		Queue:    eventspec.QueueRules{Enabled: true},
		Tiers: []eventspec.Tier{
			{Name: "std"},
		},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 1}},
	}
	do(&command.PutEvent{Spec: spec})
	return m, outcomes, do
}

// fillQueue fills the queue and the waitlist to their limits, and then tries to exceed each limit. It returns how often
// each outcome occurred.
func fillQueue(t *testing.T) outcomeCounts {
	m, refused, do := newSmallEvent(t)
	key := func(i int) (k holdfast.QueueKey) {
		binary.BigEndian.PutUint32(k[:], uint32(i))
		return k
	}
	do(&command.SetSale{State: holdfast.SaleOpen}, &command.OpenQueue{Secret: holdfast.QueueSecret{1}}, &command.Draw{})
	three := leavesOf(1, []holdfast.QueueKey{key(0), key(1), key(2)})
	cmds := []command.Command{&command.JoinBatch{Count: 3, Root: draw.Root(three)}}
	// Fill the queue with batches of one visitor each, because such visitors need no Merkle proof.
	for i := 3; i < holdfast.JoinBatchesMax+2; i++ {
		cmds = append(cmds, &command.JoinBatch{Count: 1, Root: draw.Leaf(1, key(i))})
	}
	do(cmds...)
	do(&command.JoinBatch{Count: 1}, &command.AdvanceQueue{Count: 1})
	first := command.Proof{Key: key(0), Path: draw.Path(three, 0)}
	do(&command.StartSession{Proof: first}, &command.Hold{
		Buyer:      key(0).Buyer(),
		Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}},
	})
	cmds = []command.Command{
		&command.JoinWaitlist{Proof: command.Proof{QueueNumber: 1, Key: key(1), Path: draw.Path(three, 1)}, Count: 1},
	}
	// Join the waitlist in reverse queue order, so that each visitor is inserted near the front of the waitlist.
	for i := holdfast.JoinBatchesMax + 1; i >= 3; i-- {
		cmds = append(cmds, &command.JoinWaitlist{
			Proof: command.Proof{QueueNumber: holdfast.QueueNumber(i), Key: key(i)},
			Count: 1,
		})
	}
	do(cmds...)
	queue, _ := m.Queue(1)
	if queue.Joined != holdfast.JoinBatchesMax+2 || queue.Waitlisted != holdfast.WaitlistMax ||
		refused[holdfast.QueueFull] != 1 ||
		refused[holdfast.WaitlistFull] != 0 {
		t.Errorf("%d queue entries, %d on the waitlist, %v", queue.Joined, queue.Waitlisted, refused)
	}
	last := command.Proof{QueueNumber: 2, Key: key(2), Path: draw.Path(three, 2)}
	do(&command.JoinWaitlist{Proof: last, Count: 1})
	do(&command.LeaveWaitlist{Buyer: key(5).Buyer()}, &command.JoinWaitlist{Proof: last, Count: 1})
	if queue, _ = m.Queue(1); queue.Waitlisted != holdfast.WaitlistMax || refused[holdfast.WaitlistFull] != 1 {
		t.Errorf("%d on the waitlist, %v; want queue.Waitlisted = %v, refused[holdfast.WaitlistFull] = 1",
			queue.Waitlisted, refused, holdfast.WaitlistMax)
	}
	for _, v := range m.Check() {
		t.Error(v)
	}
	return refused
}

// fillCodes creates the maximum number of access codes for an event, and then tries to create one more. It returns how
// often each outcome occurred.
func fillCodes(t *testing.T) outcomeCounts {
	_, outcomes, do := newSmallEvent(t)
	codes := make([]holdfast.AccessCode, command.CodesPerCommandMax)
	batches := holdfast.CodesPerEventMax / len(codes)
	for n := range batches + 1 {
		for i := range codes {
			binary.BigEndian.PutUint32(codes[i][:], uint32(n*len(codes)+i+1))
		}
		do(&command.PutCodes{Codes: codes})
	}
	// The last command was refused, so none of its codes may exist. Revoking one of them must therefore fail.
	do(&command.PutCodes{Codes: codes[:1], CodeTerms: holdfast.CodeTerms{Revoked: true}})
	want := outcomeCounts{holdfast.OK: 1 + batches, holdfast.CodesFull: 1, holdfast.CodeInvalid: 1}
	if !maps.Equal(outcomes, want) {
		t.Errorf("the outcomes are %v, want %v", outcomes, want)
	}
	return outcomes
}
