package bench

import (
	"testing"
	"time"
)

// The latency of a hold request counts as "during a snapshot" even if the request only partly overlaps the snapshot.
func TestAHoldBelongsToTheSnapshotThatItMet(t *testing.T) {
	at := func(ms int) time.Time { return time.UnixMilli(int64(ms)) }
	s := &steadyLoad{samples: []sample{{at(0), at(1)}, {at(8), at(11)}, {at(12), at(16)}, {at(19), at(24)}, {at(30), at(36)}}}
	var out SnapshotsReport
	s.report([]snapshotPeriod{{from: at(10), to: at(20)}, {from: at(15), to: at(20), leader: true}}, &out)
	if out.Claims != 5 || out.ClaimsSnapshot != 3 || out.HoldP50Ms != 1 || out.HoldP50SnapshotMs != 4 || out.HoldMaxMs != 6 || out.SnapshotsLeader != 1 || out.SnapshotMs != 7.5 {
		t.Errorf("%+v", out)
	}
}
