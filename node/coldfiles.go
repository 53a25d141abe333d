package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
)

// This file keeps a node's cold files in step with its shard's list of offloaded shows.

const (
	coldCacheBytes = 32 << 20         // of exports, for all shards of a node
	coldCacheIdle  = 15 * time.Minute // after which a show that is not read leaves the cache
	// coldCheckInterval is how often a node checks the hash of one file, and looks for files to delete.
	coldCheckInterval = time.Minute
	// coldFileGrace is how long a file stays after its show was reloaded. A backup or a slow node may still want it.
	coldFileGrace = time.Hour
	reloadsMax    = 64 // shows that wait for a reload; the clients of any others repeat their commands
)

// coldTasks passes what log entries ask for from the applier to keepColdFiles, runOffloads and runJobs.
type coldTasks struct {
	files                             *coldstore.Store
	wakeFiles, wakeOffloads, wakeJobs chan struct{}         // capacity 1
	wanted                            chan holdfast.EventID // shows to reload
	droppedAt                         atomic.Uint64         // index of the last entry that finished an offload
}

func newColdTasks(files *coldstore.Store) *coldTasks {
	return &coldTasks{files: files, wakeFiles: make(chan struct{}, 1), wakeOffloads: make(chan struct{}, 1),
		wakeJobs: make(chan struct{}, 1), wanted: make(chan holdfast.EventID, reloadsMax)}
}

func (t *coldTasks) wake() {
	trySend(t.wakeFiles, struct{}{})
	trySend(t.wakeOffloads, struct{}{})
	trySend(t.wakeJobs, struct{}{})
}

// entryApplied blocks only if the entry has deleted an export that is not on this node's disk yet. So a node that
// applies the log has every file. It needs its peers only after a snapshot, or if the leader runs an earlier release.
func (t *coldTasks) entryApplied(index uint64, changes fsm.ColdChanges) error {
	for _, event := range changes.Wanted {
		trySend(t.wanted, event)
	}
	for _, cold := range changes.Dropped {
		if cold.Event != 0 { // a file of the audit log costs a restart little
			t.droppedAt.Store(index)
		}
		if cold.Hash != cold.FileHash { // an earlier release has written the file, and a quorum has it
			continue
		}
		if err := t.files.Put(cold.Hash, cold.Data); err != nil {
			return err
		}
	}
	if changes.Offloaded || changes.HasJob || len(changes.Dropped) > 0 {
		t.wake()
	}
	return nil
}

// coldFiles returns the files of the shard's offloaded shows and audit log; none for a halted shard.
func (g *group) coldFiles() (all []*fsm.ColdFile) {
	var shows []*fsm.ColdShow
	_, _ = g.applier.withMachine(func(m machine) {
		switch m := m.(type) {
		case salesMachine:
			shows = m.Machine.ColdShows()
			all = m.Machine.AuditFiles()
		case directoryMachine:
			all = fsm.ColdFilesOf(m.AuditFiles())
		}
	})
	for _, show := range shows {
		file, err := g.fileOf(show)
		if err != nil {
			return nil
		}
		all = append(all, file)
	}
	return all
}

// fileOf waits until the export of a show is built. If that panics, it halts the shard, as a panic in Apply does. The
// caller must not hold the shard's lock.
func (g *group) fileOf(show *fsm.ColdShow) (file *fsm.ColdFile, err error) {
	err = g.haltOnPanic(func() { file = show.File() })
	return file, err
}

// haltOnPanic calls run without the shard's lock. It returns an error if the shard has halted.
func (g *group) haltOnPanic(run func()) error {
	if halt := g.markHaltOnPanic(run); halt != nil {
		g.halt(halt)
	}
	if err := g.applier.haltErr.Load(); err != nil {
		return err
	}
	return nil
}

// markHaltOnPanic calls run. If its panic is the first reason to halt the shard, the caller must pass the result to halt.
func (g *group) markHaltOnPanic(run func()) (halt *haltCause) {
	defer func() {
		if cause := recover(); cause != nil {
			first := &haltCause{index: g.raft.AppliedIndex(), reason: cause, stack: debug.Stack()}
			if g.applier.haltErr.CompareAndSwap(nil, first.toError(g.shard)) {
				halt = first
			}
		}
	}()
	run()
	return nil
}

// keepColdFiles is the goroutine that writes or fetches the files that this node lacks, replaces damaged ones, and
// deletes those that are no longer needed.
func (g *group) keepColdFiles(ctx context.Context) {
	check := time.NewTicker(coldCheckInterval)
	defer check.Stop()
	var retry, snapshot <-chan time.Time
	unusedSince := map[coldstore.Hash]time.Time{}
	for pause, next := coldRetryMin, rand.N(holdfast.EventsMax); ; {
		select {
		case <-ctx.Done():
			return
		case <-g.cold.wakeFiles:
			pause = coldRetryMin
			snapshot = time.After(g.timing.PeerPoll)
		case <-retry:
			pause = min(2*pause, 10*g.timing.PeerPoll)
		case <-snapshot:
			// Without a new snapshot, a restart would load the shows and offload them again.
			g.applier.snapshotSchedule.requestUpTo(g.cold.droppedAt.Load())
		case <-check.C:
			if all := g.coldFiles(); len(all) > 0 {
				next++
				_, _ = g.readColdFile(all[next%len(all)]) // if it is damaged, it counts as missing below
			}
			g.removeUnusedColdFiles(unusedSince)
			g.coldCache.DropUnusedSince(time.Now().Add(-coldCacheIdle))
		}
		retry = nil
		if missing, err := g.addMissingColdFiles(ctx); missing > 0 && ctx.Err() == nil {
			retry = time.After(pause)
			if pause > g.timing.PeerPoll && err != nil {
				g.log.Error("files of offloaded events are missing", "shard", uint32(g.shard), "files", missing,
					"error", err)
			}
		}
	}
}

// addMissingColdFiles returns how many files are still missing afterwards, and the last error.
func (g *group) addMissingColdFiles(ctx context.Context) (missing int, failure error) {
	for _, cold := range g.coldFiles() {
		if g.cold.files.Has(cold.Hash) || ctx.Err() != nil {
			continue
		}
		if cold.Export() != nil && g.isUpgrading() {
			missing++
			continue
		}
		export, err := g.exportOf(ctx, cold)
		if err == nil {
			err = g.cold.files.Put(cold.Hash, export)
		}
		if err != nil {
			missing = missing + 1
			failure = err
		}
	}
	return missing, failure
}

// removeUnusedColdFiles deletes the files that have belonged to no show for coldFileGrace.
func (g *group) removeUnusedColdFiles(unusedSince map[coldstore.Hash]time.Time) {
	// A replica that is halted or behind does not know which files are needed.
	if silence := g.sinceLeaderContact(); g.applier.haltErr.Load() != nil || silence < 0 ||
		silence > coldCheckInterval ||
		g.raft.AppliedIndex()+caughtUpLagMax < g.raft.LastIndex() {
		clear(unusedSince)
		return
	}
	unused := map[coldstore.Hash]bool{}
	for _, hash := range g.cold.files.Hashes() {
		unused[hash] = true
	}
	for _, cold := range g.coldFiles() {
		delete(unused, cold.Hash)
	}
	maps.DeleteFunc(unusedSince, func(hash coldstore.Hash, _ time.Time) bool { return !unused[hash] })
	for hash := range unused {
		if since, ok := unusedSince[hash]; !ok {
			unusedSince[hash] = time.Now()
		} else if time.Since(since) >= coldFileGrace {
			if err := g.cold.files.Remove(hash); err != nil {
				g.log.Warn("could not delete a cold file", "shard", uint32(g.shard), "error", err)
			}
		}
	}
}

func (g *group) readColdFile(cold *fsm.ColdFile) ([]byte, error) {
	had := g.cold.files.Has(cold.Hash)
	export, err := g.cold.files.Get(cold.Hash)
	if err != nil && had {
		g.log.Error("the file of an offloaded event is damaged, and will be fetched from another node",
			"shard", uint32(g.shard), "event", cold.Event.String(), "error", err)
		trySend(g.cold.wakeFiles, struct{}{})
	}
	return export, err
}

// exportOf returns an offloaded show's export: from the state, from this node's file, or from another node.
func (g *group) exportOf(ctx context.Context, cold *fsm.ColdFile) ([]byte, error) {
	if export := cold.Export(); export != nil {
		return export, nil
	}
	export, failure := g.readColdFile(cold)
	if failure == nil {
		return export, nil
	}
	for _, s := range g.servers() {
		if string(s.ID) == g.nodeID || ctx.Err() != nil {
			continue
		}
		conn, err := g.dialColdFiles(s.ID)
		if err == nil {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			export, err = coldstore.Fetch(conn, cold.Hash)
			stop()
			conn.Close()
		}
		if err == nil {
			return export, nil
		}
		failure = errors.Join(failure, fmt.Errorf("%s: %w", s.ID, err))
	}
	return nil, failure
}

func (g *group) dialColdFiles(id raft.ServerID) (net.Conn, error) {
	peer, known := g.peers.ByID(id)
	if !known || !peer.Reachable(g.timing.PeerPoll) {
		return nil, errors.New("the node does not answer")
	}
	return g.mux.DialColdFiles(peer.ID, peer.Address, g.shard)
}

// hasColdFiles reports whether a node confirms that it has the files of all these shows on disk.
func (g *group) hasColdFiles(id raft.ServerID, events []*fsm.ColdFile) bool {
	var hashes []coldstore.Hash
	for _, cold := range events {
		hashes = append(hashes, cold.Hash)
	}
	if string(id) == g.nodeID || len(hashes) == 0 {
		return g.cold.files.HasAll(hashes)
	}
	for part := range slices.Chunk(hashes, coldstore.HashesPerRequestMax) {
		conn, err := g.dialColdFiles(id)
		if err != nil {
			return false
		}
		has := coldstore.PeerHas(conn, part)
		conn.Close()
		if !has {
			return false
		}
	}
	return true
}

// serveColdFiles answers another node's request, and closes the connection.
func (n *Node) serveColdFiles(conn net.Conn, peerID string, shard holdfast.ShardID) error {
	defer conn.Close()
	if err := n.checkMember(peerID); err != nil {
		return err
	}
	g, err := n.group(shard)
	if err != nil {
		return err
	}
	return g.cold.files.Serve(conn)
}

// ColdExport returns the export of one of a shard's offloaded shows. If this node lacks the file, it asks the others.
func (n *Node) ColdExport(ctx context.Context, shard holdfast.ShardID, cold *fsm.ColdFile) ([]byte, error) {
	g, err := n.group(shard)
	if err != nil {
		return nil, err
	}
	export, err := g.exportOf(ctx, cold)
	if err != nil {
		return nil, g.unavailableError("the file of the offloaded "+cold.Event.String()+" cannot be read now", err)
	}
	return export, nil
}

// ColdFiles returns how many of a shard's events are offloaded, and for how many of them this node lacks the file.
func (n *Node) ColdFiles(shard holdfast.ShardID) (offloaded, missing int) {
	g, err := n.group(shard)
	if err != nil {
		return 0, 0
	}
	for _, cold := range g.coldFiles() {
		offloaded += cold.Dates
		if cold.Export() == nil && !g.cold.files.Has(cold.Hash) {
			missing += cold.Dates
		}
	}
	return offloaded, missing
}

// SearchAuditArchives adds this node's replicas of all shards but one to a search.
func (n *Node) SearchAuditArchives(search *auditlog.Search, except holdfast.ShardID) error {
	for _, s := range n.shards() {
		if s.id == holdfast.Directory || s.id == except {
			continue
		}
		g, err := n.group(s.id)
		if err != nil {
			return err
		}
		if _, err := g.applier.withMachine(func(m machine) { m.(salesMachine).Machine.SearchAuditArchive(search) }); err != nil {
			return err
		}
	}
	return nil
}
