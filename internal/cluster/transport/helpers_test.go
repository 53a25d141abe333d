package transport_test

import (
	"time"

	"github.com/holdfast-db/holdfast/internal/cluster/transport"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
)

// Short names for helpers that most tests of this package use.
var (
	must     = disktest.Must
	closeAll = disktest.CloseAll
	entry    = disktest.Entry
)

// heartbeat and commit are the default values of Raft's heartbeat timeout and commit timeout in a cluster.
const (
	heartbeat = 300 * time.Millisecond
	commit    = 100 * time.Millisecond
)

var timing = transport.Timing{
	PeerPoll:        time.Second,
	RPCTimeout:      2 * time.Second,
	ElectionTimeout: heartbeat,
	Heartbeat:       heartbeat / 3,
	IdleAppend:      5 * commit,
	SkewMax:         500 * time.Millisecond,
}

// testClock reads the time from package time, which is virtual inside synctest.Test.
type testClock struct{}

var started = time.Now()

func (testClock) Now() time.Time           { return time.Now() }
func (testClock) Monotonic() time.Duration { return time.Since(started) }
