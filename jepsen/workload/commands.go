package workload

import "github.com/holdfast-db/holdfast/fsm/command"

// SentBy says which workload sends commands of each kind. A test checks that no kind is missing here or in the table of
// docs/verification.md.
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

	command.KindCancelPayment:          "checkout", // by frontends, for buyers who give up after a declined card
	command.KindSetPriceTypes:          "checkout",
	command.KindAttachPayment:          "checkout", // this and the next three: sent by frontends and payment workers
	command.KindFailPayment:            "checkout",
	command.KindAckEffect:              "checkout",
	command.KindReportUnmatchedPayment: "checkout",
	command.KindPutPerson:              "personal-data",
	command.KindErasePerson:            "personal-data",
	command.KindRefund:                 "box-office",
	command.KindDispute:                "box-office",
	command.KindRetryEffect:            "box-office",
	command.KindMailOrder:              "box-office",

	command.KindHashState:   SentByRun, // after every round
	command.KindAssignEvent: "seats",
	command.KindPutKey:      "checkout",
	command.KindPutUser:     "organizer",

	command.KindSetRestoreEpoch: "", // has an effect in a restored shard only
	command.KindReportRefunds:   "", // the simulated bank returns no refunds; frontend/settle tests them
	command.KindMarkRefunded:    "",
	command.KindAddShard:        "", // the workloads use one shard
	command.KindMoveEvent:       "", // the workloads use one shard
	command.KindReassignEvent:   "", // the workloads use one shard
	command.KindPutCodes:        "", // the events of the workloads have no codes and no picture; the tests of fsm and node send these
	command.KindPutPicture:      "",
	command.KindReseatOrder:     "", // the checkers expect that holds keep their buyers and orders their seats; fsm tests these
	command.KindReturnOrder:     "",
	command.KindClaimOffer:      "",
}

// SentByRun stands for commands that the harness itself sends.
const SentByRun = "(the run itself)"
