#!/usr/bin/env bash
# Guess:   a leader that has accepted a heartbeat of a later term refuses commands, and its log gets no entry of that term.
# Really:  with hashicorp/raft's NetworkTransport, the heartbeat changes term and state without waking the leader's loop.
#          The loop takes one more command, and stores it in the successor's term. With the fast path for heartbeats
#          turned off, the command is refused.
# Matters: the entry has the index and term of the successor's first, so it is never replaced, and the replicas differ.
#          An ordinary leadership transfer can be enough. Reported as hashicorp/raft#695.
# Seen:    hashicorp/raft v1.7.3, Go 1.26, January 2027.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
export GOFLAGS='-mod=mod -trimpath'

cat > main.go <<'GO'
package main

import (
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func depose(fastPath bool) {
	link := must(raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Second, io.Discard))
	successor := must(raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Second, io.Discard))
	config := raft.DefaultConfig()
	config.LocalID = "old"
	config.LogOutput = io.Discard
	store := raft.NewInmemStore()
	r := must(raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), link))
	if !fastPath {
		link.SetHeartbeatHandler(nil)
	}
	must(0, r.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "old", Address: link.LocalAddr()}}}).Error())
	<-r.LeaderCh()
	must(0, r.Barrier(0).Error())
	time.Sleep(50 * time.Millisecond) // the leader's loop is idle now

	heartbeat := raft.AppendEntriesRequest{Term: r.CurrentTerm() + 1, RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("new"), Addr: []byte(successor.LocalAddr())}}
	must(0, successor.AppendEntries("old", link.LocalAddr(), &heartbeat, &raft.AppendEntriesResponse{}))
	state := r.State()
	err := r.Apply([]byte("sale"), 0).Error()
	var last raft.Log
	must(0, store.GetLog(r.LastIndex(), &last))
	fmt.Printf("fast path %v: %v in term %d; Apply: %v; last entry %q in term %d\n",
		fastPath, state, heartbeat.Term, err, last.Data, last.Term)
}

func main() {
	depose(true)
	depose(false)
}
GO
go mod init finding >/dev/null 2>&1
go get github.com/hashicorp/raft@v1.7.3 >/dev/null 2>&1
go run . | tee seen
diff seen - <<'SEEN'
fast path true: Follower in term 3; Apply: leadership lost while committing log; last entry "sale" in term 3
fast path false: Follower in term 3; Apply: node is not the leader; last entry "" in term 2
SEEN
echo 'as described'
