package customer

import (
	"cmp"
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file finds the customer of a link that names an order. It only reads the order, so its event stays offloaded.

// ErrNoConsent says that an order leads to no consent, because its buyer is erased or has another address now.
var ErrNoConsent = errors.New("the order has no consent to marketing")

// readPurchase returns an order with its buyer, who is zero if erased.
func (s Store) readPurchase(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID) (o holdfast.Order, buyer person.Person, err error) {
	if s.Vault == nil {
		return o, buyer, ErrNoConsent
	}
	if o, err = s.Client.GetOrder(ctx, event, id); err != nil {
		return o, buyer, err
	}
	buyer, _, err = s.Vault.Lookup(ctx, person.StoreOf(s.Client), event, id.Hold())
	return o, buyer, err
}

// SubscribeByOrder is Subscribe for the box that was ticked with an order. spec is that of its event.
func (s Store) SubscribeByOrder(ctx context.Context, event holdfast.EventRef, spec *eventspec.Spec, id holdfast.OrderID) error {
	o, buyer, err := s.readPurchase(ctx, event, id)
	if err != nil {
		return err
	}
	in, ok := OptInOf(spec, &o, buyer)
	if !ok {
		return ErrNoConsent
	}
	return s.Subscribe(ctx, spec.Organization, in)
}

// WithdrawByOrder is Withdraw for the address that has ticked the box with an order, even if the order has gone to another since.
func (s Store) WithdrawByOrder(ctx context.Context, event holdfast.EventRef, spec *eventspec.Spec, id holdfast.OrderID) error {
	o, buyer, err := s.readPurchase(ctx, event, id)
	if err != nil {
		return err
	}
	addresses, err := s.addressesBehind(ctx, spec.Organization, &o, buyer)
	for _, address := range addresses {
		err = cmp.Or(err, s.Withdraw(ctx, spec.Organization, address))
	}
	if errors.Is(err, holdfast.UpgradePending) { // a withdrawal cannot wait, so it goes where Convert will find it
		return conn.Of(s.Client).Send(ctx, event, &command.WithdrawConsent{Order: id})
	}
	return err
}

// addressesBehind returns who may have the unsubscribe link of an order.
func (s Store) addressesBehind(ctx context.Context, name string, o *holdfast.Order, buyer person.Person) ([]holdfast.EmailHash, error) {
	current := s.Vault.EmailHash(name, buyer.Email)
	if !buyer.Email.IsZero() && buyer.PreviousEmail.IsZero() {
		return []holdfast.EmailHash{current}, nil
	}
	switch subscriber, err := s.addressOf(ctx, name, person.BuyerOf(o).Hold.Order()); {
	case err != nil:
		return nil, err
	case subscriber != holdfast.EmailHash{}:
		return []holdfast.EmailHash{subscriber}, nil
	case buyer.Email.IsZero():
		return nil, ErrNoConsent
	}
	// v0.1.0 has put the link into the mailing list with whichever address the order had then.
	return []holdfast.EmailHash{s.Vault.EmailHash(name, buyer.PreviousEmail), current}, nil
}
