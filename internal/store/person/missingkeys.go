package person

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file finds the master keys that the stored data needs and a program lacks.

// MasterKeysInUse returns the ids of the master keys with which the stored data keys are encrypted. It asks all nodes, and
// returns when most have answered.
func (s Store) MasterKeysInUse(ctx context.Context) (ids []uint32, err error) {
	const op = "list master keys"
	members, err := conn.Of(s.client).Members(ctx)
	if err != nil {
		return nil, conn.WithOp(op, err)
	}
	asked := conn.AskAll(conn.Of(s.client), members, func(ctx context.Context, cc *grpc.ClientConn) (*api.PersonsSummary, error) {
		return api.NewPersonsClient(cc).Summary(ctx, &api.PersonsSummaryRequest{})
	})
	answered := 0
	for range members {
		select {
		case a := <-asked:
			if a.Err == nil {
				answered++
				ids = append(ids, a.Answer.GetMasterKeys()...)
			}
		case <-ctx.Done():
			return nil, conn.WithOp(op, ctx.Err())
		}
		if answered > len(members)/2 {
			slices.Sort(ids)
			return slices.Compact(ids), nil
		}
	}
	return nil, &holdfast.Error{Kind: holdfast.Unavailable, Op: op, Message: "most nodes do not answer"}
}

// Missing returns those of the ids that belong to none of the keys, each as eight hexadecimal digits.
func (m *MasterKeys) Missing(ids []uint32) (missing []string) {
	for _, id := range ids {
		hasID := func(k masterKey) bool { return binary.BigEndian.Uint32(k.id[:]) == id }
		if !slices.ContainsFunc(m.current().keys, hasID) {
			missing = append(missing, fmt.Sprintf("%08x", id))
		}
	}
	return missing
}

// CurrentID returns the id with which a data key begins if it is wrapped now.
func (m *MasterKeys) CurrentID() [4]byte { return m.current().encryptionKey().id }
