package refmodel

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// ruleOf has the rule for each kind of command that a shard executes.
var ruleOf = byKind(
	forEvent((*model).hold),
	forEvent((*model).swap),
	forEvent((*model).setPriceTypes),
	forEvent((*model).extend),
	forEvent((*model).release),

	forEvent((*model).staffHold),
	forEvent((*model).recordPayment),
	forEvent((*model).correctPayment),
	forEvent((*model).sendPaymentLink),
	forEvent((*model).resendPaymentLink),
	forEvent((*model).cancelPaymentLink),
	forEvent((*model).cancelInvoice),

	forEvent((*model).beginPayment),
	forEvent((*model).cancelPayment),
	forEvent((*model).attachPayment),
	forEvent((*model).failPayment),
	forEvent((*model).sell),
	forEvent((*model).reportUnmatchedPayment),
	forEvent((*model).dispute),
	forEvent((*model).reportRefunds),

	forEvent((*model).ackEffect),
	forEvent((*model).retryEffect),
	forEvent((*model).markRefunded),
	forShard((*model).setRestoreEpoch),
	forShard((*model).subscribe),
	forShard((*model).setAccount),

	forEvent((*model).refund),
	forEvent((*model).returnOrder),
	forEvent((*model).reseatOrder),
	forEvent((*model).holdChange),
	forEvent((*model).changeOrder),
	forEvent((*model).emailOrder),
	forEvent((*model).putPerson),
	forEvent((*model).correctPerson),
	forEvent((*model).addNote),
	forEvent((*model).removeNote),
	forEvent((*model).erasePerson),

	forLiveEvent((*model).scan),
	forLiveEvent((*model).undoScan),
	forShard((*model).startTransfer),
	forEvent((*model).cancelTransfer),
	forEvent((*model).acceptTransfer),
	forEvent((*model).recallTicket),
	forEvent((*model).reportBounce),
	forEvent((*model).giveOutTickets),
	forEvent((*model).returnTicket),
	forEvent((*model).withdrawReturn),

	forShard((*model).putEvent),
	forLiveEvent((*model).putShow),
	forLiveEvent((*model).publishEvent),
	forLiveEvent((*model).postponeEvent),
	forLiveEvent((*model).changeVenue),
	forLiveEvent((*model).emailHolders),
	forLiveEvent((*model).putDeduction),
	forLiveEvent((*model).importOrder),
	forLiveEvent((*model).updateImport),
	forLiveEvent((*model).addToCodePool),
	forEvent((*model).withdrawConsent),
	forLiveEvent((*model).cancelEvent),
	forEvent((*model).deleteEvent),
	forLiveEvent((*model).allocate),
	forEvent((*model).setSale),
	forEvent((*model).block),
	forEvent((*model).putCodes),
	forEvent((*model).putImage),
	forShard((*model).migrateEvent),
	forShard((*model).offloadEvent),
	forShard((*model).finishOffload),
	forShard((*model).reloadEvent),

	forEvent((*model).openQueue),
	forEvent((*model).joinBatch),
	forEvent((*model).draw),
	forEvent((*model).advanceQueue),
	forEvent((*model).startSession),
	forEvent((*model).setQueue),
	forEvent((*model).leaveQueue),
	forShard((*model).joinWaitlist),
	forEvent((*model).leaveWaitlist),
	forEvent((*model).removeWaiter),
	forEvent((*model).claimOffer),

	forShard((*model).enterBallot),
	forEvent((*model).leaveBallot),
	forEvent((*model).drawBallot),
	forEvent((*model).remindWinners),
	forLiveEvent((*model).decideGroup),

	forShard(func(*model, *modelEvent, *command.HashState) holdfast.Outcome { return holdfast.OK }),
)

// A rule applies or refuses a command. e is the command's event, or nil if the shard does not have it.
type rule func(m *model, e *modelEvent, c command.Command) holdfast.Outcome

type ruleRow struct {
	kind command.Kind
	rule rule
}

func byKind(rows ...ruleRow) map[command.Kind]rule {
	all := map[command.Kind]rule{}
	for _, row := range rows {
		all[row.kind] = row.rule
	}
	return all
}

// forShard returns the row of a rule that also applies if the shard does not have the command's event.
func forShard[C any, P command.Pointer[C]](apply func(*model, *modelEvent, P) holdfast.Outcome) ruleRow {
	return ruleRow{command.KindFor[C, P](), func(m *model, e *modelEvent, c command.Command) holdfast.Outcome {
		return apply(m, e, c.(P))
	}}
}

// forEvent returns the row of a rule that needs the command's event.
func forEvent[C any, P command.Pointer[C]](apply func(*model, *modelEvent, P) holdfast.Outcome) ruleRow {
	return forShard(func(m *model, e *modelEvent, c P) holdfast.Outcome {
		if e == nil {
			return holdfast.EventUnknown
		}
		return apply(m, e, c)
	})
}

// forLiveEvent is like forEvent, but a deleted event counts as unknown.
func forLiveEvent[C any, P command.Pointer[C]](apply func(*model, *modelEvent, P) holdfast.Outcome) ruleRow {
	return forEvent(func(m *model, e *modelEvent, c P) holdfast.Outcome {
		if e.isDeleted() {
			return holdfast.EventUnknown
		}
		return apply(m, e, c)
	})
}
