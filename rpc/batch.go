package rpc

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/permission"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// batchSummary summarizes a batch of commands that checkBatch has validated.
type batchSummary struct {
	Count         int  // number of commands
	AllPriority   bool // all commands are high-priority: see command.Kind.HasPriority
	AllFromBuyers bool // all commands are of kinds that buyers send, so no author is logged
	AnyNames      bool // at least one command can create an event or free its name
	AnyInputRules bool // at least one command is of a kind that checkInput knows
	AnyQuota      bool // at least one command can use up a quota of an organization
	AnyAudited    bool // at least one command is of a kind that the audit log records
	AnyNewAddress bool // at least one command gives an order an email address
}

// checkBatch checks a batch from a client: all commands must be complete, valid and of a kind that the shard executes.
func checkBatch(d *command.Decoder, b *api.Batch) (summary batchSummary, err error) {
	if summary.Count, err = d.CheckBatch(b.GetCommands()); err != nil {
		return summary, err
	}
	summary.AllPriority = true
	summary.AllFromBuyers = true
	putEvent := command.KindFor[command.PutEvent]()
	assignEvent := command.KindFor[command.AssignEvent]()
	emailOrder := command.KindFor[command.EmailOrder]()
	for rest := b.GetCommands(); len(rest) > 0; {
		var cmd []byte
		cmd, rest = command.SplitValid(rest)
		kind := command.KindOf(cmd)
		summary.AllPriority = summary.AllPriority && kind.HasPriority()
		summary.AllFromBuyers = summary.AllFromBuyers && permission.IsBuyerCommand(cmd)
		summary.AnyNames = summary.AnyNames || kind == putEvent || kind == assignEvent
		summary.AnyInputRules = summary.AnyInputRules || hasInputRules[kind]
		summary.AnyQuota = summary.AnyQuota || usesQuota[kind]
		summary.AnyAudited = summary.AnyAudited || command.Audited(cmd)
		if kind == emailOrder {
			c, err := command.DecodeAs[command.EmailOrder](d, cmd)
			summary.AnyNewAddress = summary.AnyNewAddress || err == nil && c.EmailHash != holdfast.EmailHash{}
		}
		if toDirectory := holdfast.ShardID(b.GetShard()) == holdfast.Directory; kind.ForDirectory() != toDirectory &&
			kind != command.KindFor[command.HashState]() {
			return summary, &holdfast.Error{
				Kind:    holdfast.Invalid,
				Op:      "submit",
				Field:   "shard",
				Shard:   holdfast.ShardID(b.GetShard()),
				Message: fmt.Sprintf("shard %d does not execute %s commands", b.GetShard(), kind),
			}
		}
	}
	return summary, nil
}

// BatchResult returns the answer to a batch: its results, or an error.
func BatchResult(b *api.Batch, logPosition holdfast.LogPosition, results []byte, failure error) *api.BatchResult {
	if failure != nil {
		return &api.BatchResult{Number: b.GetNumber(), Shard: b.GetShard(), Failure: failureOf(failure)}
	}
	return &api.BatchResult{
		Number:  b.GetNumber(),
		Shard:   uint32(logPosition.Shard),
		Term:    logPosition.Term,
		Index:   logPosition.Index,
		Slot:    logPosition.Slot,
		ClockUs: uint64(logPosition.Clock),
		Results: results,
	}
}
