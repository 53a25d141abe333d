package node

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/node/disk"
)

// A state machine panics when an invariant is violated. Then its shard stops on this node only: the entry and a
// diagnostic report are saved, the shard is disconnected from its peers, and requests are refused with the reason. No
// later entry is applied and no snapshot is taken, so after a restart the entry is applied again. It succeeds if the
// program was fixed. docs/operations.md describes what an operator should do.
//
// The Raft library has no way to stop applying entries. Its apply goroutine keeps running and skips them, because some
// futures would otherwise never be answered. Raft is shut down when all futures are answered.

// haltCause is why a shard was halted.
type haltCause struct {
	index, term uint64
	entry       []byte // nil if a snapshot could not be restored
	cause       any
	stack       []byte
}

// haltReportDir is the folder in which halt reports are saved.
const haltReportDir = "halted"

// haltReport is saved as JSON beside the entry.
type haltReport struct {
	Shard   holdfast.ShardID `json:"shard"`
	Index   uint64           `json:"index"`
	Term    uint64           `json:"term"`
	WallMs  int64            `json:"wall_ms"`
	Node    string           `json:"node"`
	Version string           `json:"version"`
	Cause   string           `json:"cause"`
	Stack   string           `json:"stack"`
}

func (p *haltCause) toError(shard holdfast.ShardID) *holdfast.Error {
	return &holdfast.Error{Kind: holdfast.Halted, Shard: shard,
		Message: fmt.Sprintf("shard %d stopped on this node at entry %d: %v; other nodes may serve it", shard, p.index, p.cause)}
}

// halt stops the group. It must not wait, because Raft's applying goroutine calls it, and Raft's shutdown waits for
// that goroutine.
func (g *group) halt(p *haltCause) {
	err := g.applier.halted.Load()
	g.log.Error("SHARD HALTED: an assertion failed", "shard", uint32(g.shard), "index", p.index, "term", p.term, "cause", fmt.Sprint(p.cause))
	if err := g.saveHaltReport(p); err != nil {
		g.log.Error("could not save the halt report", "error", err, "stack", string(p.stack))
	}
	g.proposer.refuseAll(err)
	g.feed.close(err)
	g.cleanup.Go(func() {
		g.transport.Close()
		<-g.opened // Raft may apply entries before NewRaft has returned
		if g.raft != nil {
			g.stop(g.timing.ElectionTimeout)
		}
	})
}

func (g *group) saveHaltReport(p *haltCause) error {
	dir, err := g.storage.Disk().Dir(haltReportDir)
	if err != nil {
		return err
	}
	about, err := json.MarshalIndent(haltReport{
		Shard: g.shard, Index: p.index, Term: p.term, WallMs: g.clock.Now().UnixMilli(), Node: g.id, Version: g.version,
		Cause: fmt.Sprint(p.cause), Stack: string(p.stack),
	}, "", "  ")
	if err != nil {
		return err
	}
	name := fmt.Sprintf("shard-%d-%020d", g.shard, p.index)
	return errors.Join(disk.ReplaceFile(dir, name+".json", append(about, '\n')), disk.ReplaceFile(dir, name+".entry", p.entry))
}
