#!/usr/bin/env bash
# Guess:   once a follower that was away answers heartbeats again, the leader sends it entries.
# Really:  hashicorp/raft backs off separately for heartbeats and for entries. The second grows to 10.24 s, and an
#          answered heartbeat does not end it.
# Matters: if the other follower goes away meanwhile, as in a rolling restart, the leader keeps its office and passes
#          VerifyLeader, but commits nothing.
# Seen:    hashicorp/raft v1.7.3, Go 1.26, January 2027. The times are virtual.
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
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		servers := []raft.Server{{ID: "a", Address: "a"}, {ID: "b", Address: "b"}, {ID: "c", Address: "c"}}
		var nodes []*raft.Raft
		var links []*raft.InmemTransport
		for _, s := range servers {
			config := raft.DefaultConfig()
			config.LocalID = s.ID
			config.LogOutput = io.Discard
			_, link := raft.NewInmemTransport(s.Address)
			for _, other := range links {
				link.Connect(other.LocalAddr(), other)
				other.Connect(s.Address, link)
			}
			store := raft.NewInmemStore()
			r, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), link)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = r.Shutdown().Error() }()
			r.BootstrapCluster(raft.Configuration{Servers: servers})
			nodes = append(nodes, r)
			links = append(links, link)
		}
		time.Sleep(10 * time.Second)
		i := slices.IndexFunc(nodes, func(r *raft.Raft) bool { return r.State() == raft.Leader })
		first, second := links[(i+1)%3], links[(i+2)%3]
		links[i].Disconnect(first.LocalAddr())
		time.Sleep(12 * time.Second)
		links[i].Connect(first.LocalAddr(), first)
		time.Sleep(time.Second)
		links[i].Disconnect(second.LocalAddr())

		began := time.Now()
		fmt.Println("seen: VerifyLeader", nodes[i].VerifyLeader().Error(), "within 1 s", time.Since(began) < time.Second)
		fmt.Println("seen: Apply", nodes[i].Apply([]byte("sale"), 0).Error(), "after over 7 s", time.Since(began) > 7*time.Second)
		fmt.Println("took", time.Since(began))
	})
}
GO
go mod init finding >/dev/null 2>&1
go get github.com/hashicorp/raft@v1.7.3 >/dev/null 2>&1
go test -v . | tee seen
grep '^seen' seen | diff - <(cat <<'SEEN'
seen: VerifyLeader <nil> within 1 s true
seen: Apply <nil> after over 7 s true
SEEN
)
echo 'as described'
