package person

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// AddToGameRequest completes a request about the season ticket t of an organization with the people that it concerns: the
// friend to whom the game is transferred, who is zero for other actions, and a friend who holds the season ticket. It reads the
// latter, so an edge frontend can call it only for a ticket that its buyer holds.
func (v *Vault) AddToGameRequest(ctx context.Context, c *client.Client, req *client.GameRequest, organization string,
	t holdfast.Ticket, friend Person) (err error) {
	req.Holder = client.NewTransferID(req.Game)
	if req.Action == holdfast.TransferGame {
		req.Transfer = client.NewTransferID(req.Game)
		req.EmailHash = v.EmailHash(organization, friend.Email)
		if req.Person, err = v.Encrypt(ctx, req.Game, req.Transfer.Hold(), friend); err != nil {
			return err
		}
	}
	if t.Holder.IsZero() || req.Action == holdfast.TakeBackGame {
		return nil
	}
	holder, found, err := v.Lookup(ctx, StoreOf(c), req.Event, t.Holder.Hold())
	if err != nil || !found {
		return err
	}
	answers := holder.AnswersFor(t)
	for i := range answers {
		answers[i].Ticket = 1 // the game's order has no other
	}
	holder.Answers, _ = NewAnswers(answers) // they have fitted before
	req.HolderPerson, err = v.Encrypt(ctx, req.Game, req.Holder.Hold(), holder)
	return err
}
