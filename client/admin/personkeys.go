package admin

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// PersonsSummary says how many encryption keys for personal data one node stores, and how many erasures it has
// recorded. Two nodes with the same Digest store the same keys.
type PersonsSummary struct {
	ID, Name, Address string
	Keys, Erased      int
	Digest            [32]byte
	Err               error // why the node did not answer
}

// PersonsSummaries asks every node once for a summary of its encryption keys for personal data.
func (c *Client) PersonsSummaries(ctx context.Context) ([]PersonsSummary, error) {
	const op = "persons"
	members, err := c.conn().Members(ctx)
	if err != nil {
		return nil, conn.WithOp(op, err)
	}
	all := make([]PersonsSummary, len(members))
	for i, m := range members {
		all[i] = PersonsSummary{ID: m.GetId(), Name: m.GetName(), Address: m.GetClientAddress()}
	}
	asked := conn.AskAll(c.conn(), members,
		func(ctx context.Context, cc *grpc.ClientConn) (*api.PersonsSummary, error) {
			return api.NewPersonsClient(cc).Summary(ctx, &api.PersonsSummaryRequest{})
		})
	for range members {
		a := <-asked
		one := &all[a.Member]
		if a.Err != nil {
			one.Err = conn.WithOp(op, a.Err)
			continue
		}
		one.Keys = int(a.Answer.GetKeys())
		one.Erased = int(a.Answer.GetErased())
		copy(one.Digest[:], a.Answer.GetDigest())
	}
	return all, nil
}

// PersonKeys lists a cluster's encryption keys for personal data, and the holds whose keys were destroyed.
type PersonKeys struct {
	Keys   []holdfast.PersonKey // may contain duplicates
	Erased []holdfast.HoldID    // without duplicates

	positions map[string]uint64 // by node id: how far its changes are included
}

// ExportPersonKeys collects the encryption keys for personal data, and the ids of the holds whose keys were destroyed.
// With keys=false it collects only those ids. It asks all nodes and fails unless a quorum answers, so the result
// includes every change that was acknowledged before the call. Each node's copy of a key takes about 100 bytes of
// memory. The client's default timeout does not apply: the call runs until ctx ends.
func (c *Client) ExportPersonKeys(ctx context.Context, keys bool) (PersonKeys, error) {
	return c.exportPersonKeys(ctx, keys, nil)
}

// ExportNewPersonKeys is like ExportPersonKeys, but leaves out most of what an earlier result of either method
// has. A node that was restarted since then sends everything again.
func (c *Client) ExportNewPersonKeys(ctx context.Context, earlier PersonKeys, keys bool) (PersonKeys, error) {
	return c.exportPersonKeys(ctx, keys, earlier.positions)
}

// Position returns p without its content, as the argument for the next call of ExportNewPersonKeys.
func (p PersonKeys) Position() PersonKeys { return PersonKeys{positions: p.positions} }

func (c *Client) exportPersonKeys(ctx context.Context, keys bool, after map[string]uint64) (all PersonKeys, err error) {
	const op = "export person keys"
	members, err := c.conn().Members(ctx)
	if err != nil {
		return all, conn.WithOp(op, err)
	}
	all.positions = map[string]uint64{}
	erased := map[holdfast.HoldID]bool{}
	var answered []*api.KeyReplica
	err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "most voters do not answer"}
	for _, m := range members {
		all.positions[m.GetId()] = after[m.GetId()]
		if !m.GetReachable() {
			continue
		}
		var last *api.ExportedPersons
		cc, failed := c.conn().Member(m.GetClientAddress())
		if failed == nil {
			request := &api.ExportPersonsRequest{Keys: keys, After: after[m.GetId()]}
			last, failed = downloadPersonKeys(ctx, cc, request, &all, erased)
		}
		if failed != nil {
			err = failed
			continue
		}
		all.positions[m.GetId()] = last.GetPosition()
		answered = append(answered, last.GetReplica())
	}
	if !conn.IsQuorum(answered) {
		return PersonKeys{}, conn.WithOp(op, conn.ToError(err))
	}
	return all, nil
}

// downloadPersonKeys downloads from one node the encryption keys for personal data, and the ids of the holds whose
// personal data was erased. It adds both to *all, and returns the last message.
func downloadPersonKeys(
	ctx context.Context, cc *grpc.ClientConn, request *api.ExportPersonsRequest, all *PersonKeys,
	erased map[holdfast.HoldID]bool,
) (last *api.ExportedPersons, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(silenceMax, cancel)
	defer silence.Stop()
	for part, err := range conn.Messages(api.NewPersonsClient(cc).Export(ctx, request)) {
		if err != nil {
			return nil, err
		}
		silence.Reset(silenceMax)
		last = part
		for _, b := range part.GetErased() {
			var hold holdfast.HoldID
			copy(hold[:], b)
			if !erased[hold] {
				erased[hold] = true
				all.Erased = append(all.Erased, hold)
			}
		}
		for _, m := range part.GetKeys() {
			k := holdfast.PersonKey{Event: holdfast.EventID(m.GetEvent())}
			copy(k.Hold[:], m.GetHold())
			copy(k.Salt[:], m.GetSalt())
			copy(k.Wrapped[:], m.GetWrapped())
			all.Keys = append(all.Keys, k)
		}
	}
	return last, nil
}
