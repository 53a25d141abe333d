package workload

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Without faults the scripts take a moment, so a change of a rule that they rely on is noticed here.
func TestScriptsWithoutFaults(t *testing.T) {
	cluster := clienttest.New(clienttest.Config{Shards: 2})
	defer cluster.Close()
	env := &Env{Client: cluster.Client(identity.Operator), Began: time.Now(), Shards: 2, AdvanceQueue: cluster.AdvanceQueue}
	for _, w := range []Workload{wholeShards, eventLife, pairs} {
		job, err := w.Start(t.Context(), env)
		if err != nil {
			t.Fatal(err)
		}
		job.Wait()
		if h, err := job.Finish(t.Context()); err != nil || h.Steps < 10 {
			t.Errorf("%s, %d steps: %v, want at least 10", w.Name, h.Steps, err)
		}
	}

	job := startScripts(env, "lost change", 0, func(s *script) {
		l := &life{script: s}
		l.draft("lost-change", 1)
		l.send(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{1}})
		l.verify()
	})
	job.Wait()
	if _, err := job.Finish(t.Context()); err == nil || !strings.Contains(err.Error(), "seats: got") {
		t.Errorf("a state that the script does not expect: %v", err)
	}
}
