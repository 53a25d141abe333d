package fsm

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// commands has one row for each kind of command that a shard executes: how to decode it, the method that decides and applies
// it, and what its result contains besides the outcome. A new command needs a file with its method, a row here, and a row in
// the table of package command with its name, priority and limits.
var commands = [256]handler{
	command.KindHold:          handle((*command.Decoder).Hold, (*Machine).hold, (*Machine).fillHoldResult),
	command.KindSwap:          handle((*command.Decoder).Swap, (*Machine).swap, (*Machine).fillSwapResult),
	command.KindExtend:        withHold(handle((*command.Decoder).Extend, (*Machine).extend, nil)),
	command.KindRelease:       withHold(handle((*command.Decoder).Release, (*Machine).release, nil)),
	command.KindBeginPayment:  withHold(handle((*command.Decoder).BeginPayment, (*Machine).beginPayment, nil)),
	command.KindCancelPayment: withHold(handle((*command.Decoder).CancelPayment, (*Machine).cancelPayment, nil)),
	command.KindSetPriceTypes: withHold(handle((*command.Decoder).SetPriceTypes, (*Machine).setPriceTypes, nil)),
	command.KindSell:          withHold(handle((*command.Decoder).Sell, (*Machine).sell, nil)),

	command.KindPutEvent:     withEvent(handle((*command.Decoder).PutEvent, (*Machine).putEvent, nil)),
	command.KindCorrectEvent: withEvent(handle((*command.Decoder).CorrectEvent, (*Machine).correctEvent, nil)),
	command.KindSetSale:      withEvent(handle((*command.Decoder).SetSale, (*Machine).setSale, nil)),
	command.KindPutPicture:   handle((*command.Decoder).PutPicture, (*Machine).putPicture, nil),
	command.KindMoveEvent:    handle((*command.Decoder).MoveEvent, (*Machine).moveEvent, nil),
	command.KindBlock:        handle((*command.Decoder).Block, (*Machine).block, (*Machine).fillBlockResult),
	command.KindPutCodes:     handle((*command.Decoder).PutCodes, (*Machine).putCodes, nil),

	command.KindOpenQueue:     withEvent(handle((*command.Decoder).OpenQueue, (*Machine).openQueue, nil)),
	command.KindJoinBatch:     handle((*command.Decoder).JoinBatch, (*Machine).joinQueue, (*Machine).fillJoinBatchResult),
	command.KindDraw:          handle((*command.Decoder).Draw, (*Machine).drawQueue, (*Machine).fillDrawResult),
	command.KindStartSession:  handle((*command.Decoder).StartSession, (*Machine).startSession, (*Machine).fillStartSessionResult),
	command.KindAdvanceQueue:  handle((*command.Decoder).AdvanceQueue, (*Machine).advanceQueue, (*Machine).fillAdvanceQueueResult),
	command.KindSetQueue:      withEvent(handle((*command.Decoder).SetQueue, (*Machine).setQueue, nil)),
	command.KindLeaveQueue:    handle((*command.Decoder).LeaveQueue, (*Machine).leaveQueue, (*Machine).fillLeaveQueueResult),
	command.KindJoinWaitlist:  handle((*command.Decoder).JoinWaitlist, (*Machine).joinWaitlist, (*Machine).fillJoinWaitlistResult),
	command.KindLeaveWaitlist: handle((*command.Decoder).LeaveWaitlist, (*Machine).leaveWaitlist, nil),
	command.KindClaimOffer:    handle((*command.Decoder).ClaimOffer, (*Machine).claimOffer, nil),

	command.KindAttachPayment:          withHold(handle((*command.Decoder).AttachPayment, (*Machine).attachPayment, nil)),
	command.KindFailPayment:            withHold(handle((*command.Decoder).FailPayment, (*Machine).failPayment, nil)),
	command.KindAckEffect:              handle((*command.Decoder).AckEffect, (*Machine).ackEffect, (*Machine).fillAckEffectResult),
	command.KindRefund:                 handle((*command.Decoder).Refund, (*Machine).refund, (*Machine).fillRefundResult),
	command.KindReportUnmatchedPayment: handle((*command.Decoder).ReportUnmatchedPayment, (*Machine).reportUnmatchedPayment, (*Machine).fillUnmatchedPaymentResult),
	command.KindDispute:                handle((*command.Decoder).Dispute, (*Machine).dispute, (*Machine).fillDisputeResult),
	command.KindRetryEffect:            handle((*command.Decoder).RetryEffect, (*Machine).retryEffect, (*Machine).fillRetryEffectResult),
	command.KindReportRefunds:          handle((*command.Decoder).ReportRefunds, (*Machine).reportRefunds, nil),
	command.KindMarkRefunded:           handle((*command.Decoder).MarkRefunded, (*Machine).markRefunded, (*Machine).fillMarkRefundedResult),
	command.KindSetRestoreEpoch:        handle((*command.Decoder).SetRestoreEpoch, (*Machine).setRestoreEpoch, nil),
	command.KindPutPerson:              handle((*command.Decoder).PutPerson, (*Machine).putPerson, nil),
	command.KindErasePerson:            handle((*command.Decoder).ErasePerson, (*Machine).erasePerson, nil),
	command.KindMailOrder:              handle((*command.Decoder).MailOrder, (*Machine).mailOrder, nil),
	command.KindMoveOrder:              handle((*command.Decoder).MoveOrder, (*Machine).moveOrder, (*Machine).fillMoveResult),
	command.KindReturnOrder:            handle((*command.Decoder).ReturnOrder, (*Machine).returnOrder, nil),

	command.KindHashState: func(m *Machine, _ []byte, _ holdfast.Outcome) holdfast.Outcome {
		m.output.hashRequested = true
		return holdfast.OK
	},
}

// handler executes a packed command and returns its outcome. For a retry, decided is the first outcome: then the
// handler changes nothing and only fills in the result from the current state.
type handler func(m *Machine, cmd []byte, decided holdfast.Outcome) holdfast.Outcome

// undecided is passed to a handler for a command that has no outcome yet.
const undecided holdfast.Outcome = 0

// handle builds the handler of one kind. execute refuses the command or applies it. fill adds details to the result and
// may be nil; it must not change the state, because replicas call it only if a client waits for the result.
func handle[C any](decode func(*command.Decoder, []byte) (*C, error), execute func(*Machine, *C) holdfast.Outcome,
	fill func(*Machine, *C, holdfast.Outcome)) handler {
	return func(m *Machine, cmd []byte, outcome holdfast.Outcome) holdfast.Outcome {
		c, err := decode(&m.decoder, cmd)
		if err != nil {
			invariant.Fail("the log has an invalid command, which the leader should have refused: %v", err)
		}
		if outcome == undecided {
			outcome = execute(m, c)
		}
		if fill != nil && m.output.wantResults {
			fill(m, c, outcome)
		}
		return outcome
	}
}

// withHold adds the hold that the command names to the result.
func withHold(next handler) handler {
	return func(m *Machine, cmd []byte, decided holdfast.Outcome) holdfast.Outcome {
		outcome := next(m, cmd, decided)
		if m.output.wantResults {
			m.fillVisibleHold(command.HoldOf(cmd), outcome)
		}
		return outcome
	}
}

// withEvent adds the event that the command names to the result.
func withEvent(next handler) handler {
	return func(m *Machine, cmd []byte, decided holdfast.Outcome) holdfast.Outcome {
		outcome := next(m, cmd, decided)
		if m.output.wantResults {
			m.fillEvent(command.EventOf(cmd))
		}
		return outcome
	}
}

func (m *Machine) execute(cmd []byte, decided holdfast.Outcome) holdfast.Outcome {
	run := commands[command.KindOf(cmd)]
	if run == nil {
		invariant.Fail("the log has a command of kind %s, which a shard does not execute", command.KindOf(cmd))
	}
	return run(m, cmd, decided)
}
