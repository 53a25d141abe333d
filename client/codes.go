package client

import (
	"context"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// PutCodes creates access codes that unlock what scope names, or changes the scope of existing ones. It sends them in
// batches, so after an error only some may have been stored; repeat the call to store the rest. Storing a revoked code
// again makes it valid. An event can have at most holdfast.CodesPerEventMax codes.
func (c *Client) PutCodes(
	ctx context.Context,
	event holdfast.EventRef,
	scope eventspec.CodeScope,
	codes ...holdfast.AccessCode,
) error {
	const op = "put codes"
	e, err := c.Event(ctx, event)
	if err != nil {
		return conn.WithOp(op, err)
	}
	terms, err := e.Layout.CodeTerms(scope)
	if err != nil {
		return conn.WithOp(op, err)
	}
	return c.putCodes(ctx, op, e.EventRef, terms, codes)
}

// RevokeCodes makes access codes invalid. Holds and orders that use them stay. It is safe to repeat the call.
func (c *Client) RevokeCodes(ctx context.Context, event holdfast.EventRef, codes ...holdfast.AccessCode) error {
	return c.putCodes(ctx, "revoke codes", event, holdfast.CodeTerms{Revoked: true}, codes)
}

func (c *Client) putCodes(
	ctx context.Context,
	op string,
	event holdfast.EventRef,
	terms holdfast.CodeTerms,
	codes []holdfast.AccessCode,
) error {
	for batch := range slices.Chunk(codes, command.CodesPerCommandMax) {
		if _, err := c.conn().Submit(ctx, op, event, &command.PutCodes{CodeTerms: terms, Codes: batch}); err != nil {
			return err
		}
	}
	return nil
}

// Codes returns a consistent listing of an event's access codes, in order of creation. If the iterator yields an error,
// it stops, and the listing is incomplete.
func (c *Client) Codes(
	ctx context.Context,
	event holdfast.EventRef,
	opts ...ReadOption,
) iter.Seq2[holdfast.Code, error] {
	return conn.Items(ctx, c.conn(), event, query.Codes, query.None{}, opts)
}

// CheckCode reads one access code. It returns an error of kind holdfast.NotFound if the code does not exist.
func (c *Client) CheckCode(
	ctx context.Context,
	event holdfast.EventRef,
	code holdfast.AccessCode,
	opts ...ReadOption,
) (holdfast.Code, error) {
	return conn.Ask(ctx, c.conn(), event, query.Code, query.CodeRequest{Code: code}, opts)
}
