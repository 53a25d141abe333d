package workload

import "github.com/holdfast-db/holdfast/internal/command"

// SentBy maps each command kind to a workload that sends it, or to "" if none does. A test checks that every kind is
// listed both here and in docs/verification.md.
var SentBy = map[command.Kind]string{
	command.KindHold:         "seats",
	command.KindSwap:         "swaps",
	command.KindExtend:       "swaps",
	command.KindRelease:      "seats",
	command.KindBeginPayment: "seats",
	command.KindSell:         "seats",

	command.KindPutEvent:     "organizer",
	command.KindCorrectEvent: "organizer",
	command.KindSetSale:      "organizer",
	command.KindBlock:        "organizer",

	command.KindOpenQueue:     "queue",
	command.KindJoinBatch:     "queue",
	command.KindDraw:          "queue",
	command.KindStartSession:  "queue",
	command.KindAdvanceQueue:  "queue", // sent by the shard's leader
	command.KindLeaveQueue:    "queue",
	command.KindSetQueue:      "box-office",
	command.KindJoinWaitlist:  "box-office",
	command.KindLeaveWaitlist: "box-office",

	command.KindCancelPayment: "checkout", // sent when a buyer gives up after a declined card
	command.KindSetPriceTypes: "checkout",
	// Frontends and payment workers send the next four kinds while they process checkouts.
	command.KindAttachPayment:          "checkout",
	command.KindFailPayment:            "checkout",
	command.KindAckEffect:              "checkout",
	command.KindReportUnmatchedPayment: "checkout",
	command.KindPutPerson:              "personal-data",
	command.KindErasePerson:            "personal-data",
	command.KindRefund:                 "box-office",
	command.KindDispute:                "box-office",
	command.KindRetryEffect:            "box-office",
	command.KindMailOrder:              "box-office",

	command.KindHashState:   SentByRun, // sent after every round to compare the replicas
	command.KindAssignEvent: "seats",
	command.KindPutKey:      "checkout",
	command.KindPutUser:     "organizer",

	command.KindSetRestoreEpoch: "", // not sent: it only affects a shard restored from a backup
	// No workload sends the next two commands. They deal with refunds that fail after the provider has accepted them,
	// which never happens in a simulation. Package internal/frontend/settlement tests them.
	command.KindReportRefunds: "",
	command.KindMarkRefunded:  "",
	// No workload sends the next three commands, because the workloads use only one shard.
	command.KindAddShard:      "",
	command.KindMoveEvent:     "",
	command.KindReassignEvent: "",
	// No workload sends the next two, because none uses access codes or pictures. Packages fsm and node test them.
	command.KindPutCodes:   "",
	command.KindPutPicture: "",
	// No workload sends the next three, because the checkers assume that a hold's buyer and an order's seats never
	// change. Package fsm tests them.
	command.KindReseatOrder: "",
	command.KindReturnOrder: "",
	command.KindClaimOffer:  "",
}

// SentByRun is the value in SentBy for commands that the harness sends itself, outside any workload.
const SentByRun = "(the run itself)"
