package client

import (
	"context"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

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
func (c *Client) Codes(ctx context.Context, event EventRef, opts ...ReadOption) iter.Seq2[holdfast.Code, error] {
	return conn.Items(ctx, c.conn(), event, query.Codes, query.None{}, opts)
}

// CheckCode reads one access code. It returns an error of kind holdfast.NotFound if the code does not exist.
func (c *Client) CheckCode(ctx context.Context, event EventRef, code holdfast.AccessCode, opts ...ReadOption) (holdfast.Code, error) {
	return conn.Ask(ctx, c.conn(), event, query.Code, query.CodeRequest{Code: code}, opts)
}
