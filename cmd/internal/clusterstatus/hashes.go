package clusterstatus

import (
	"cmp"
	"context"
	"encoding/hex"
	"io"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// Hashes is the output of "cluster verify": the state hash of every replica.
type Hashes struct {
	Equal  bool          `json:"equal"`
	Shards []shardHashes `json:"shards"`
}

type shardHashes struct {
	Shard holdfast.ShardID `json:"shard"`
	Index uint64           `json:"index"`
	Equal bool             `json:"equal"`
	Nodes []nodeHash       `json:"nodes"`
}

type nodeHash struct {
	Node  string `json:"node"`
	Hash  string `json:"hash,omitempty"`
	Error string `json:"error,omitempty"`
}

// CompareStates checks that the replicas of each shard have identical state. It appends a command to the shard's log
// that makes every replica hash its state at the same log index, and then collects the hashes.
func CompareStates(ctx context.Context, c *client.Client, status Status, timeout time.Duration) (Hashes, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	out := Hashes{Equal: true}
	for _, shard := range status.Shards {
		logPosition, err := admin.Of(c).HashState(ctx, shard.Shard)
		if err != nil {
			return Hashes{}, err
		}
		one := shardHashes{
			Shard: shard.Shard,
			Index: logPosition.Index,
			Equal: true,
			Nodes: make([]nodeHash, len(status.Nodes)),
		}
		var wg sync.WaitGroup
		for i, m := range status.Nodes {
			wg.Go(func() { one.Nodes[i] = fetchHash(ctx, c, m, logPosition) })
		}
		wg.Wait()
		for _, m := range one.Nodes {
			one.Equal = one.Equal && m.Hash != "" && m.Hash == one.Nodes[0].Hash
		}
		out.Equal = out.Equal && one.Equal
		out.Shards = append(out.Shards, one)
	}
	return out, nil
}

// hashRetryInterval is the time between two requests to a node that has not computed the hash yet.
const hashRetryInterval = 50 * time.Millisecond

func fetchHash(ctx context.Context, c *client.Client, m nodeOutput, at holdfast.LogPosition) nodeHash {
	out := nodeHash{Node: m.Name}
	if !m.Reachable {
		out.Error = "it does not answer"
		return out
	}
	for {
		hash, err := admin.Of(c).Digest(ctx, m.ClientAddress, at.Shard, at.Index)
		if err == nil {
			out.Hash = hex.EncodeToString(hash[:])
			return out
		}
		out.Error = err.Error()
		if kind := holdfast.KindOf(err); kind != holdfast.Unavailable && kind != holdfast.Overloaded {
			return out
		}
		if !timing.Sleep(ctx, hashRetryInterval) {
			return out
		}
	}
}

// differ reports whether two nodes have different hashes. Nodes without an answer do not count.
func (s shardHashes) differ() bool {
	first := ""
	for _, m := range s.Nodes {
		if m.Hash != "" && first != "" && m.Hash != first {
			return true
		}
		first = cmp.Or(m.Hash, first)
	}
	return false
}

func (o Hashes) Table(w io.Writer) {
	console.Row(w, "SHARD", "INDEX", "NODE", "STATE HASH", "RESULT")
	for _, s := range o.Shards {
		differ := s.differ()
		for _, m := range s.Nodes {
			result := "equal"
			switch {
			case m.Hash == "":
				result = m.Error
			case differ:
				result = "NOT EQUAL"
			case !s.Equal:
				result = "equal to the others that answered"
			}
			console.Row(w, s.Shard, s.Index, m.Node, m.Hash[:min(16, len(m.Hash))], result)
		}
	}
}
