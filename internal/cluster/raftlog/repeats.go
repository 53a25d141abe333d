package raftlog

import (
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// levelsByMessage has the library's warnings and errors that say nothing bad about this node, with the level that they
// get here. They also repeat for as long as a peer is away, so each is logged once in repeatInterval for each peer.
var levelsByMessage = map[string]slog.Level{
	// A peer is away.
	"failed to heartbeat to":                        slog.LevelWarn,
	"failed to appendEntries to":                    slog.LevelWarn,
	"failed to pipeline appendEntries":              slog.LevelWarn,
	"failed to start pipeline replication to":       slog.LevelWarn,
	"failed to send snapshot to":                    slog.LevelWarn,
	"failed to make requestVote RPC":                slog.LevelWarn,
	"failed to contact":                             slog.LevelWarn,
	"failed to decode incoming command":             slog.LevelWarn,
	"failed to flush response":                      slog.LevelWarn,
	"Election timeout reached, restarting election": slog.LevelWarn,
	// Every start and every transfer of leadership can cause these.
	"peer has newer term, stopping replication":         slog.LevelInfo,
	"new leader elected, stepping down":                 slog.LevelInfo,
	"appendEntries rejected, sending older logs":        slog.LevelInfo,
	"failed to get previous log":                        slog.LevelInfo,
	"no known peers, aborting election":                 slog.LevelInfo,
	"rejecting vote request since we have a leader":     slog.LevelInfo,
	"rejecting pre-vote request since we have a leader": slog.LevelInfo,
}

const (
	repeatInterval = time.Minute
	// repeatsMax limits the remembered pairs of message and peer. At the limit all are forgotten.
	repeatsMax = 256
)

// repeats remembers when messages were last logged. It is safe for concurrent use.
type repeats struct {
	mu   sync.Mutex
	seen map[[2]string]repeat // by message and peer
}

type repeat struct {
	loggedAt time.Time
	skipped  int
}

// add counts a message. It reports whether the message is due to be logged, and how often it was not since the last time.
func (r *repeats) add(msg string, args []any) (skipped int, due bool) {
	key := [2]string{msg}
	if len(args) >= 2 && (args[0] == "peer" || args[0] == "target" || args[0] == "server-id" || args[0] == "from") {
		key[1] = fmt.Sprint(args[1])
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	last, known := r.seen[key]
	if known && time.Since(last.loggedAt) < repeatInterval {
		r.seen[key] = repeat{last.loggedAt, last.skipped + 1}
		return 0, false
	}
	if r.seen == nil || len(r.seen) == repeatsMax {
		r.seen = map[[2]string]repeat{}
	}
	r.seen[key] = repeat{loggedAt: time.Now()}
	return last.skipped, true
}
