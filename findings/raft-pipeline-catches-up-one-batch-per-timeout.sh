#!/usr/bin/env bash
# Guess:   a follower that has fallen behind gets the missing entries as fast as it can store them.
# Really:  once replication is pipelined, hashicorp/raft sends one batch for each new entry or CommitTimeout, and then
#          waits, although it has more. A transport without a pipeline gets the same batches one after the other.
# Matters: if the other follower dies, nothing commits until this one has caught up. The smaller MaxAppendEntries and
#          the longer CommitTimeout, the longer that takes.
# Seen:    hashicorp/raft v1.7.3, Go 1.26, December 2026. The times are virtual.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
export GOFLAGS='-mod=mod -trimpath'

cat > finding_test.go <<'GO'
package finding

import (
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowLog needs 200 ms for each write while slow is set.
type slowLog struct {
	*raft.InmemStore
	slow *atomic.Bool
}

func (l slowLog) StoreLogs(entries []*raft.Log) error {
	if l.slow.Load() {
		time.Sleep(200 * time.Millisecond)
	}
	return l.InmemStore.StoreLogs(entries)
}

type withoutPipeline struct{ *raft.InmemTransport }

func (withoutPipeline) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// catchUp returns how long a learner needs for 5,000 entries after its disk is fast again. All settings are the defaults.
func catchUp(pipelined bool) time.Duration {
	leaderAddress, toLearner := raft.NewInmemTransport("leader")
	learnerAddress, toLeader := raft.NewInmemTransport("learner")
	toLearner.Connect(learnerAddress, toLeader)
	toLeader.Connect(leaderAddress, toLearner)
	var transport raft.Transport = toLearner
	if !pipelined {
		transport = withoutPipeline{toLearner}
	}
	start := func(id raft.ServerID, log raft.LogStore, transport raft.Transport) *raft.Raft {
		config := raft.DefaultConfig()
		config.LocalID = id
		config.LogOutput = io.Discard
		r, err := raft.NewRaft(config, &raft.MockFSM{}, log, raft.NewInmemStore(), raft.NewInmemSnapshotStore(), transport)
		must(err)
		return r
	}
	var slow atomic.Bool
	leader := start("leader", raft.NewInmemStore(), transport)
	learner := start("learner", slowLog{raft.NewInmemStore(), &slow}, toLeader)
	defer func() { must(learner.Shutdown().Error()) }()
	defer func() { must(leader.Shutdown().Error()) }()
	must(leader.BootstrapCluster(raft.Configuration{Servers: []raft.Server{
		{ID: "leader", Address: leaderAddress},
		{ID: "learner", Address: learnerAddress, Suffrage: raft.Nonvoter},
	}}).Error())
	time.Sleep(5 * time.Second)

	slow.Store(true)
	for range 5000 {
		must(leader.Apply([]byte("sale"), 0).Error())
	}
	slow.Store(false)
	began := time.Now()
	for learner.LastIndex() < leader.LastIndex() {
		time.Sleep(time.Millisecond)
	}
	return time.Since(began)
}

func TestCatchUp(t *testing.T) {
	for _, pipelined := range []bool{false, true} {
		synctest.Test(t, func(*testing.T) {
			took := catchUp(pipelined)
			fmt.Println("took", took)
			fmt.Printf("pipelined %v: under 0.5 s %v, over 4 s %v\n", pipelined, took < time.Second/2, took > 4*time.Second)
		})
	}
}
GO
go mod init finding >/dev/null 2>&1
go get github.com/hashicorp/raft@v1.7.3 >/dev/null 2>&1
go test -v . | tee seen
grep '^pipelined' seen | diff - <(cat <<'SEEN'
pipelined false: under 0.5 s true, over 4 s false
pipelined true: under 0.5 s false, over 4 s true
SEEN
)
echo 'as described'
