//go:build e2e && nextversion

package main

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/localcluster"
)

// This test follows docs/operating/upgrades.md during a sale: it upgrades, rolls back, upgrades again and finalizes. The new
// build is that of .ci/deploy, which the tag nextversion makes one cluster version newer than the previous build.
func TestRollingUpgradeAndRollback(t *testing.T) {
	if *previousBuild == "" {
		t.Skip("needs -previous: see .ci/deploy")
	}
	s := newLiveFolder(t)
	// Take frequent snapshots, so that each build has to load snapshots written by the other.
	s.open(*previousBuild, "--snapshot-entries 150", "")
	stop := s.startBuyers(time.Minute)
	s.awaitPurchases(10)
	expect := func(line string, code int, says string) {
		t.Helper()
		if out, got := s.try(line); got != code || !strings.Contains(out, says) {
			t.Fatalf("%s: exit code %d, want %d and %q: %s", line, got, code, says, out)
		}
	}
	replace := func(program string, processes ...*localcluster.Process) {
		for _, p := range processes {
			s.restart(p, program)
			s.do("cluster health")
			s.awaitPurchases(8)
			expect("cluster verify", exitOK, "") // old and new builds must have identical state
		}
	}
	sendNewCommand := func() error { // the previous build would halt at it
		_, err := conn.Of(s.connect()).Submit(t.Context(), client.Named("direct"), &command.NextRelease{Steps: 1})
		return err
	}

	replace(s.self, s.nodes[0])
	s.cli = *previousBuild
	s.do("order refund direct " + regexp.MustCompile(`ord_\w+`).FindString(s.do("order list direct")))
	s.cli = s.self
	replace(s.self, s.nodes[1])
	expect("cluster upgrade status", exitOK, "upgrade n3")
	expect("cluster upgrade finalize", exitUsage, "n3 runs the earlier build")
	replace(s.self, s.nodes[2], s.frontends[0], s.frontends[1])
	if err := sendNewCommand(); !errors.Is(err, holdfast.UpgradePending) {
		t.Fatalf("a new command before the upgrade is finalized: %v", err)
	}
	s.awaitPurchases(20)

	replace(*previousBuild, s.frontends...)
	replace(*previousBuild, s.nodes...)

	replace(s.self, s.nodes...)
	replace(s.self, s.frontends...)
	expect("cluster upgrade finalize", exitOK, "no upgrade is in progress")
	must(t, sendNewCommand())
	replace(s.self, s.nodes[0])

	must(t, stop())
	c := s.connect()
	orders := 0
	for _, name := range []string{"direct", "queued"} {
		s.do("payments reconcile " + name + " --payments sandbox --sandbox " + s.bankURL)
		event, err := c.Event(t.Context(), client.Named(name))
		orders += event.Orders
		if err != nil || event.Orders == 0 {
			t.Errorf("%s has %d orders: %v", name, event.Orders, err)
		}
	}
	t.Logf("%d purchases, none failed", s.bought.Load())
	if int64(orders) != s.bought.Load() {
		t.Errorf("the cluster has %d orders", orders)
	}
	s.stop(s.nodes[0])
	expect("archive verify n1/shard-1/archive", exitOK, "")
}
