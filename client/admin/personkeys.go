package admin

import (
	"context"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// PersonsSummary says how many encryption keys for personal data one member stores, and how many erasures it has
// recorded. Two members with the same Digest store the same keys.
type PersonsSummary struct {
	ID, Name, Address string
	Keys, Erased      int
	Digest            [32]byte
	Err               error // why the member did not answer
}

// PersonsSummaries asks every member once for a summary of its encryption keys for personal data.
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
	asked := conn.AskAll(
		c.conn(),
		members,
		func(ctx context.Context, cc *grpc.ClientConn) (*api.PersonsSummary, error) {
			return api.NewPersonsClient(cc).Summary(ctx, &api.PersonsSummaryRequest{})
		},
	)
	for range members {
		a := <-asked
		one := &all[a.Member]
		if a.Err != nil {
			one.Err = conn.WithOp(op, a.Err)
			continue
		}
		one.Keys, one.Erased = int(a.Answer.GetKeys()), int(a.Answer.GetErased())
		copy(one.Digest[:], a.Answer.GetDigest())
	}
	return all, nil
}

// PersonKeys lists a cluster's encryption keys for personal data, and the holds whose keys were destroyed.
type PersonKeys struct {
	Keys   []holdfast.PersonKey // may contain duplicates
	Erased []holdfast.HoldID    // without duplicates
}

// ExportPersonKeys collects the encryption keys for personal data, and the ids of the holds whose keys were destroyed.
// With keys=false it collects only those ids. It asks all members and fails unless a majority answers, so the result
// includes every change that was acknowledged before the call. Each member's copy of a key takes about 100 bytes of
// memory. The client's default timeout does not apply: the call runs until ctx ends.
func (c *Client) ExportPersonKeys(ctx context.Context, keys bool) (all PersonKeys, err error) {
	const op = "export person keys"
	members, err := c.conn().Members(ctx)
	if err != nil {
		return all, conn.WithOp(op, err)
	}
	erased, answered := map[holdfast.HoldID]bool{}, 0
	for _, m := range members {
		cc, failed := c.conn().Member(m.GetClientAddress())
		if failed == nil {
			failed = exportPersonKeys(ctx, cc, keys, &all, erased)
		}
		if failed != nil {
			err = failed
			continue
		}
		answered++
	}
	if answered <= len(members)/2 {
		return PersonKeys{}, conn.WithOp(op, conn.ToError(err))
	}
	return all, nil
}

// exportPersonKeys downloads from one member the encryption keys for personal data, and the ids of the holds whose
// personal data was erased. It adds both to *all.
func exportPersonKeys(
	ctx context.Context,
	cc *grpc.ClientConn,
	keys bool,
	all *PersonKeys,
	erased map[holdfast.HoldID]bool,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for part, err := range conn.Messages(api.NewPersonsClient(cc).Export(ctx, &api.ExportPersonsRequest{Keys: keys})) {
		if err != nil {
			return err
		}
		for _, b := range part.GetErased() {
			var hold holdfast.HoldID
			if copy(hold[:], b); !erased[hold] {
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
	return nil
}
