package checkout

import (
	"context"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ActionChangeGame changes one game of a season ticket that a friend holds. Their data is copied to the game's ticket, and an
// edge frontend may not read it.
const ActionChangeGame = "change-game"

// GameChange has what a client.GameRequest needs, without the encrypted data.
type GameChange struct {
	Ticket         string              `json:"ticket"` // the season ticket's id
	Version        uint32              `json:"version"`
	Game           uint32              `json:"game"`
	Action         holdfast.GameAction `json:"action"`
	AsCredit       bool                `json:"as_credit,omitempty"`
	Email          email.Address       `json:"email,omitzero"` // of the friend to whom it is transferred
	Language       string              `json:"language,omitempty"`
	IdempotencyKey string              `json:"idempotency_key,omitempty"`
}

// ChangeGame has a payment frontend make the change.
func (c *ForwardedPayments) ChangeGame(ctx context.Context, q GameChange) error {
	return c.call(ctx, ActionChangeGame, q, &ForwardedResponse{})
}
