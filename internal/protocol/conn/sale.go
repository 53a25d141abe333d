package conn

import (
	"context"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// SubmitSale is SubmitWithPerson for a sale. It also stores the purchase's metadata, if there is any, in the same log entry.
func (c *Conn) SubmitSale(ctx context.Context, event holdfast.EventRef, person []byte, metadata holdfast.Metadata,
	sell *command.Sell) (EventResult, error) {
	if len(metadata) == 0 {
		return c.SubmitWithPerson(ctx, event, sell.Hold, person, sell)
	}
	op := opOfCommand(sell)
	if err := metadata.Validate(); err != nil {
		return EventResult{}, WithOp(op, err)
	}
	var commands []command.Command
	if len(person) > 0 {
		if sell.ID != (holdfast.CommandID{}) {
			return EventResult{}, WithOp(op, Invalid("command_id", "a request with personal data takes no command id"))
		}
		head := command.Header{IdempotencyKey: sell.IdempotencyKey}
		commands = append(commands, &command.PutPerson{Header: head, Hold: sell.Hold, Ciphertext: person})
	}
	// Alone, this command changes nothing. If the cluster refuses it, as it does until an upgrade is finalized, it must do so
	// before the sale.
	if _, err := c.Submit(ctx, event, &command.AttachMetadata{Hold: sell.Hold}); err != nil {
		return EventResult{}, err
	}

	attach := &command.AttachMetadata{Hold: sell.Hold, Metadata: command.PairsOf(metadata)}
	if sell.ID != (holdfast.CommandID{}) {
		attach.ID = sell.ID
		attach.ID[len(attach.ID)-1] ^= 0xFF // in its random part; a retry must have the same two ids
	}
	commands = append(commands, sell, attach)
	results := make([]Result, len(commands))
	if err := c.sendToEvent(ctx, &event, commands, results); err != nil {
		return EventResult{}, WithOp(op, err)
	}
	sold := &results[len(results)-2]
	if err := sold.refusal(sell); err != nil {
		return EventResult{*sold, event}, err
	}
	if outcome := results[len(results)-1].Outcome; outcome != holdfast.OK { // the deduplication table has just become full
		return EventResult{}, &holdfast.Error{Kind: holdfast.Unknown, Op: op, Command: sell.ID,
			Message: fmt.Sprintf("%s is sold, but its metadata was refused with %s: set it again", sell.Hold.Order(), outcome.String())}
	}
	return EventResult{*sold, event}, nil
}
