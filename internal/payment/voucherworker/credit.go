package voucherworker

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
)

// issueCredit executes an EffectCredit.
func (w Worker) issueCredit(ctx context.Context, e holdfast.Effect) error {
	event, err := w.Client.Event(ctx, e.Event, client.AllowStale()) // an event with orders keeps its kind of vouchers
	if err != nil {
		return err
	}
	shop, err := voucher.ShopFor(ctx, w.Client, &event.Spec)
	if errors.Is(err, holdfast.NotFound) {
		return retryAs("no_voucher_shop", err)
	}
	if err != nil {
		return err
	}
	found, err := voucher.CreditOf(ctx, w.Client, shop.ID, e.Order, e.Refund)
	if err != nil {
		return err
	}
	credit := &command.IssueCredit{Refunded: found.Refunded, Refund: e.Refund, Amount: e.Amount, Card: e.Card}
	// The order can have only a few keys, so none is made while the shop does not answer, or for credit that exists.
	if !found.Exists {
		if err := w.addBuyer(ctx, credit, &e, event.Spec.Organization, found.ID.Order); err != nil {
			return err
		}
	}
	_, err = conn.Of(w.Client).Submit(ctx, shop, credit)
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok {
		return retryAs(refusal.Outcome.String(), err)
	}
	if err != nil || w.Vault == nil {
		return err
	}
	return voucher.ReaddressCredit(ctx, w.Client, w.Vault, &event.Spec, e.Order) // the address may have been corrected meanwhile
}

// addBuyer addresses credit, whose order will have an id, to the buyer of the refunded order. Credit without a buyer is emailed to
// nobody: staff print it from the refunded order's page.
func (w Worker) addBuyer(ctx context.Context, credit *command.IssueCredit, e *holdfast.Effect, organization string, id holdfast.OrderID) error {
	if w.Vault == nil {
		return nil
	}
	buyer, found, err := w.Vault.Lookup(ctx, person.StoreOf(w.Client), e.Event, e.Order.Hold())
	if err != nil || !found {
		return err
	}
	credit.Person, err = w.Vault.Encrypt(ctx, id.Event(), id.Hold(), person.Person{Email: buyer.Email, Name: buyer.Name, Language: buyer.Language})
	switch {
	case errors.Is(err, holdfast.ErrErased), errors.Is(err, holdfast.Denied): // earlier tries have used up its keys
		w.Log.Error("credit is issued without an email address; give its order the buyer's", "order", id.String(),
			"refunded", e.Order.String(), "error", err)
		return nil
	case err != nil:
		return err
	}
	credit.EmailHash = w.Vault.EmailHash(organization, buyer.Email)
	return nil
}
