package transport_test

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/disk/disktest"
	"github.com/holdfast-db/holdfast/node/transport"
)

// Short names for helpers that most tests of this package use.
var must, closeAll = disktest.Must, disktest.CloseAll

// heartbeat and commit are the Raft timeouts that a cluster uses by default.
const heartbeat, commit = 300 * time.Millisecond, 100 * time.Millisecond

var timing = transport.Timing{PeerPoll: time.Second, RPC: 2 * time.Second, Election: heartbeat, SkewMax: 500 * time.Millisecond}

// testClock reads the time from package time, which is virtual inside synctest.Test.
type testClock struct{}

var started = time.Now()

func (testClock) Now() time.Time           { return time.Now() }
func (testClock) Monotonic() time.Duration { return time.Since(started) }

// entry returns a valid log entry without commands.
func entry(index, term uint64) *raft.Log {
	return &raft.Log{Index: index, Term: term, Data: command.FinishEntry(command.BeginEntry(nil), 0, int64(index), 0)}
}
