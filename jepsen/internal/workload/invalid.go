package workload

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// invalidCommand is a command that must be refused in every state.
type invalidCommand struct {
	description string
	cmd         command.Command
	allowed     []holdfast.Outcome // acceptable outcomes; if empty, any except OK
}

// sendInvalid sends an invalid command for hold h, such as a release by another buyer or a sale for the wrong amount,
// and checks that the shard refuses it. The command must change nothing, so it is not recorded in the history.
func (lc *loadClient) sendInvalid(h *history.Operation) {
	var stranger holdfast.BuyerID
	binary.BigEndian.PutUint64(stranger[:], ^uint64(lc.number))
	wrong := amount(h)
	wrong.AmountMinor++
	invalid := []invalidCommand{
		{description: "a release by another buyer", cmd: &command.Release{Buyer: stranger, Hold: h.Hold}},
		{description: "a payment by another buyer", cmd: &command.BeginPayment{Buyer: stranger, Hold: h.Hold, Attempt: 1, Amount: amount(h)}},
		{description: "a sale for a wrong amount", cmd: &command.Sell{Hold: h.Hold, SaleKind: holdfast.SoldByInvoice, Amount: wrong}},
		{description: "another command with the same id", cmd: &command.Release{Header: command.Header{ID: h.Command}, Buyer: h.Buyer, Hold: h.Hold},
			allowed: []holdfast.Outcome{holdfast.CommandReused, holdfast.CommandExpired}},
	}[lc.random.IntN(4)]
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	results, err := conn.Of(lc.Client).SubmitBatch(ctx, lc.event, []command.Command{invalid.cmd}, nil)
	if err != nil {
		return // without an answer there is nothing to check
	}
	ok := len(invalid.allowed) == 0 && results[0].Outcome != holdfast.OK
	for _, may := range invalid.allowed {
		ok = ok || results[0].Outcome == may
	}
	if !ok {
		lc.addError(fmt.Errorf("client %d: %s, for %s, was answered %s",
			lc.number, invalid.description, h.Hold, results[0].Outcome))
	}
}
