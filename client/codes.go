package client

import (
	"context"
	"iter"
	"slices"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Code is an access code, with its terms and usage count. The cluster stores only the hash of the code.
type Code struct {
	Code holdfast.AccessCode // hash of the code, from eventspec.AccessCodeOf
	holdfast.CodeTerms
	Uses uint32 // number of holds and orders that use the code
	// Outcome says whether the code could be used now: holdfast.OK, holdfast.CodeInvalid or holdfast.CodeUsedUp.
	Outcome holdfast.Outcome
}

// PutCodes creates access codes, or updates the terms of existing ones. It sends them in batches, so after an error
// only some may have been stored; repeat the call to store the rest. Storing a revoked code again makes it valid. An
// event can have at most holdfast.CodesPerEventMax codes.
func (c *Client) PutCodes(ctx context.Context, event EventRef, terms holdfast.CodeTerms, codes ...holdfast.AccessCode) error {
	for batch := range slices.Chunk(codes, command.CodesPerCommandMax) {
		if _, err := c.conn().Submit(ctx, "put codes", event, &command.PutCodes{CodeTerms: terms, Codes: batch}); err != nil {
			return err
		}
	}
	return nil
}

// Codes returns a consistent listing of an event's access codes, in order of creation. If the iterator yields an error,
// it stops, and the listing is incomplete.
func (c *Client) Codes(ctx context.Context, event EventRef, opts ...ReadOption) iter.Seq2[Code, error] {
	return c.codes(ctx, event, nil, opts)
}

// CheckCode reads one access code. It returns an error of kind holdfast.NotFound if the code does not exist.
func (c *Client) CheckCode(ctx context.Context, event EventRef, code holdfast.AccessCode, opts ...ReadOption) (Code, error) {
	for found, err := range c.codes(ctx, event, code[:], opts) {
		return found, err
	}
	return Code{}, &holdfast.Error{Kind: holdfast.NotFound, Op: "check code", Field: "code", Message: holdfast.CodeInvalid.Error()}
}

func (c *Client) codes(ctx context.Context, event EventRef, code []byte, opts []ReadOption) iter.Seq2[Code, error] {
	return func(yield func(Code, error) bool) {
		event := event
		open := func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (grpc.ServerStreamingClient[api.CodePage], error) {
			request := &api.CodesRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency, Code: code}
			return api.NewEventsClient(cc).Codes(ctx, request)
		}
		err := conn.ReadPages(ctx, c.conn(), "read codes", &event, conn.ReadOptions(opts), open, func(page *api.CodePage) bool {
			for _, found := range page.GetCodes() {
				if !yield(codeOf(found), nil) {
					return false
				}
			}
			return true
		})
		if err != nil {
			yield(Code{}, err)
		}
	}
}

func codeOf(m *api.Code) Code {
	c := Code{Uses: m.GetUses(), Outcome: holdfast.Outcome(m.GetOutcome()), CodeTerms: holdfast.CodeTerms{UsesMax: m.GetUsesMax(), Phase: uint8(m.GetPhase()),
		Allocation: holdfast.AllocationIndex(m.GetAllocation()), PriceType: holdfast.PriceTypeIndex(m.GetPriceType()),
		Revoked: m.GetRevoked()}}
	copy(c.Code[:], m.GetCode())
	if len(m.GetSeats()) > 0 {
		c.Seats = seatsOf(m.GetSeats())
	}
	return c
}
