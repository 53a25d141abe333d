package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// ruleOf has the rules of the commands that change seats, money or entry. Other kinds pass through.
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
	forEvent((*model).cancelPaymentLink),
	forEvent((*model).cancelInvoice),

	forEvent((*model).beginBankTransfer),
	forEvent((*model).decideBankTransfer),
	forEvent((*model).coverBankTransfers),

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
	forShard((*model).setAccount),

	forEvent((*model).refund),
	forEvent((*model).returnOrder),
	forEvent((*model).reseatOrder),
	forEvent((*model).holdChange),
	forEvent((*model).changeOrder),
	forEvent((*model).emailOrder),
	forEvent((*model).correctPerson),
	forEvent((*model).erasePerson),

	forLiveEvent((*model).scan),
	forLiveEvent((*model).undoScan),
	forEvent((*model).startTransfer),
	forEvent((*model).cancelTransfer),
	forEvent((*model).acceptTransfer),
	forEvent((*model).recallTicket),
	forEvent((*model).assignTickets),
	forEvent((*model).returnTicket),
	forEvent((*model).withdrawReturn),

	forShard((*model).putEvent),
	forLiveEvent((*model).putShow),
	forLiveEvent((*model).publishEvent),
	forLiveEvent((*model).postponeEvent),
	forLiveEvent((*model).changeVenue),
	forLiveEvent((*model).importOrder),
	forLiveEvent((*model).updateImport),
	forLiveEvent((*model).addToCodePool),
	forLiveEvent((*model).cancelEvent),
	forEvent((*model).deleteEvent),
	forLiveEvent((*model).allocate),
	forEvent((*model).setSale),
	forEvent((*model).block),
	forEvent((*model).putCodes),
	forShard((*model).migrateEvent),
	forShard((*model).offloadEvent),
	forShard((*model).finishOffload),
	forShard((*model).reloadEvent),

	forLiveEvent((*model).decideGroup),
)

// unpredicted stands for the outcome of a command that passes through.
const unpredicted holdfast.Outcome = 0

// outsideRefusal returns a refusal that a command can get for reasons which the model does not know, or 0. The model
// takes that refusal from the machine.
func (m *model) outsideRefusal(c command.Command) holdfast.Outcome {
	switch c := c.(type) {
	case *command.MigrateEvent:
		hadDraft := func(date *modelEvent) bool { return date.hadImportDraft }
		if e := m.events[c.Event]; e != nil && c.Step == command.MigrationExport && slices.ContainsFunc(m.datesOf(e), hadDraft) {
			return holdfast.EventNotMigratable
		}
	case *command.PutEvent, *command.PutShow, *command.ChangeVenue:
		return holdfast.ConfirmationRequired
	case *command.ErasePerson:
		return holdfast.BuyerStillNeeded
	case *command.OffloadEvent: // emails are pending
		return holdfast.EventNotFinished
	}
	return 0
}

// leavesScope reports whether the machine may refuse or give out seats by turns after this command: in a waiting room, a
// waitlist or a ballot, or by the shares of networks.
func leavesScope(c command.Command) bool {
	hasTurns := func(s *eventspec.Spec) bool { return s.Queue != eventspec.QueueRules{} || s.BallotPhaseAt(0) >= 0 }
	switch c := c.(type) {
	case *command.PutEvent:
		return hasTurns(&c.Spec)
	case *command.PutShow:
		return hasTurns(&c.Show.Spec)
	case *command.Hold:
		return !c.Network.IsZero()
	case *command.Swap:
		return !c.Network.IsZero()
	case *command.HoldChange:
		return !c.Network.IsZero()
	case *command.JoinWaitlist:
		return true
	}
	return false
}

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
