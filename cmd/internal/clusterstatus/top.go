package clusterstatus

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Top is the output of "cluster top". It shows the activity of each shard since the previous status sample.
type Top struct {
	Shards   []shardActivity `json:"shards"` // the busiest first
	Problems []string        `json:"problems"`
}

type shardActivity struct {
	Shard    holdfast.ShardID `json:"shard"`
	Leader   string           `json:"leader"`
	Commands float64          `json:"commands_per_second"`
	Refused  float64          `json:"refused_per_second"`
	Entries  float64          `json:"entries_per_second"`
	CommitMs float64          `json:"commit_mean_ms"`
	Queued   uint64           `json:"queued_commands"`
	Holds    uint64           `json:"holds"`
	Behind   uint64           `json:"behind"` // entries that the slowest replica has not applied
}

// NewTop computes each shard's activity from two samples of the nodes' status. It ignores the counters of nodes
// that restarted in between.
func NewTop(before, now []memberStatus) Top {
	status := New(now)
	top := Top{Shards: []shardActivity{}, Problems: NewHealth(status).Problems}
	for _, s := range status.Shards {
		one := shardActivity{Shard: s.Shard, Leader: s.Leader, Holds: s.Holds}
		for _, r := range s.Replicas {
			one.Queued = one.Queued + r.Queued
			one.Behind = max(one.Behind, r.Behind)
		}
		for _, m := range now {
			i := slices.IndexFunc(before, func(b memberStatus) bool { return b.id == m.id })
			if i < 0 || int(s.Shard) >= min(len(m.Status.GetShards()), len(before[i].Status.GetShards())) {
				continue
			}
			is := m.Status.GetShards()[s.Shard]
			was := before[i].Status.GetShards()[s.Shard]
			seconds := float64(m.Status.GetUptimeMs()-before[i].Status.GetUptimeMs()) / 1000
			if seconds <= 0 || is.GetAnswered() < was.GetAnswered() || is.GetEntries() < was.GetEntries() {
				continue
			}
			one.Commands += float64(is.GetAnswered()-was.GetAnswered()) / seconds
			one.Refused += float64(is.GetRefused()-was.GetRefused()) / seconds
			one.CommitMs += float64(is.GetCommitTimeUs()-was.GetCommitTimeUs()) / 1000 / seconds
			if m.name == s.Leader {
				one.Entries = float64(is.GetEntries()-was.GetEntries()) / seconds
			}
		}
		one.CommitMs /= cmp.Or(one.Commands, 1)
		top.Shards = append(top.Shards, one)
	}
	slices.SortStableFunc(top.Shards, func(a, b shardActivity) int { return cmp.Compare(b.Commands, a.Commands) })
	return top
}

func (t Top) Table(w io.Writer) {
	console.Row(w, "SHARD", "LEADER", "COMMANDS/S", "REFUSED/S", "ENTRIES/S", "COMMIT", "QUEUED", "HOLDS", "BEHIND")
	for _, s := range t.Shards {
		fmt.Fprintf(w, "%s\t%s\t%.0f\t%.0f\t%.0f\t%.1fms\t%d\t%d\t%d\n", s.Shard, cmp.Or(s.Leader, "none"),
			s.Commands, s.Refused, s.Entries, s.CommitMs, s.Queued, s.Holds, s.Behind)
	}
	for _, p := range t.Problems {
		console.Row(w, "! "+p)
	}
}
