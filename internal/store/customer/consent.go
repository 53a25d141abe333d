package customer

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file puts consents into the records.

// OptIn is what a person has agreed to.
type OptIn struct {
	Person  person.Person // only the address, the name and the language are kept
	Wording string        // of the box or the button, in their language

	// These are set if the box was ticked with a purchase: see OptInOf.
	TickedMs int64
	Event    string
	Order    holdfast.OrderID
}

// OptInOf returns the box that a buyer has ticked with the purchase of an order. ok is false if they have ticked none, or if the
// purchase has gone to another address since.
func OptInOf(spec *eventspec.Spec, o *holdfast.Order, buyer person.Person) (_ OptIn, ok bool) {
	ticked := buyer.OwnConsent()
	return OptIn{Person: buyer, Wording: ticked.Wording, TickedMs: ticked.AtMs, Event: spec.Name, Order: person.BuyerOf(o).Hold.Order()},
		ticked.AtMs != 0 && eventspec.ReachesOutside(spec.Organization)
}

func (in OptIn) consent(confirmedMs int64) organization.Consent {
	return organization.Consent{GivenMs: cmp.Or(in.TickedMs, confirmedMs), ConfirmedMs: confirmedMs, Wording: in.Wording, Event: in.Event,
		Order: in.Order}
}

// Subscribe records a consent that the owner of the address gives or confirms right now, and confirms the address. The caller must
// know that it is the owner who asks. It counts even after a withdrawal or a report of spam.
func (s Store) Subscribe(ctx context.Context, name string, in OptIn) error {
	return s.change(ctx, name, s.Vault.EmailHash(name, in.Person.Email), func(r *Record) error {
		if r.IsSubscribed() && r.Consent.ConfirmedMs != 0 && in.TickedMs != 0 && in.TickedMs <= r.Consent.GivenMs {
			return nil // the link of this purchase, or of an older one, was used again
		}
		// The other times may come from clocks that are ahead.
		nowMs := max(s.nowMs(), in.TickedMs, max(r.Consent.SinceMs(), r.WithdrawnMs, r.ComplainedMs)+1)
		return s.putConsent(ctx, r, in.Person, in.consent(nowMs), command.PutCustomer{Organization: name, ConfirmedMs: nowMs})
	})
}

// Adopt records the consent of a purchase if it needs no confirmation: its buyer was signed in, or it is from v0.1.0. It keeps its
// time, so a later withdrawal still ends it. Adopt also records a withdrawal that is stored with the purchase.
func (s Store) Adopt(ctx context.Context, spec *eventspec.Spec, o *holdfast.Order, buyer person.Person) error {
	in, ok := OptInOf(spec, o, buyer)
	if !ok {
		return nil
	}
	put := command.PutCustomer{Organization: spec.Organization, Address: s.Vault.EmailHash(spec.Organization, buyer.Email)}
	if buyer.Consent.Basis == person.SignedIn {
		put.ConfirmedMs = in.TickedMs
	}
	if !o.ConsentWithdrawnAt.IsZero() {
		put.WithdrawnMs = max(o.ConsentWithdrawnAt.UnixMilli(), in.TickedMs)
	}
	return s.change(ctx, put.Organization, put.Address, func(r *Record) error {
		switch {
		case buyer.Consent.Basis != person.Unconfirmed && in.TickedMs > r.Consent.SinceMs():
			return s.putConsent(ctx, r, buyer, in.consent(put.ConfirmedMs), put)
		case put.WithdrawnMs > r.WithdrawnMs:
			return s.send(ctx, "", new(put))
		}
		return nil
	})
}

// putConsent sends put with a consent for the record r.
func (s Store) putConsent(ctx context.Context, r *Record, p person.Person, c organization.Consent, put command.PutCustomer) error {
	p, err := person.Clean(person.Person{Email: p.Email, Name: p.Name, Language: p.Language})
	if err != nil {
		return err
	}
	key, err := s.keyFor(ctx, r)
	if err != nil {
		return err
	}
	c.Key = key.Hold
	if c.Person, err = s.Vault.EncryptWith(key, p); err != nil {
		return err
	}
	put.Address = r.Address
	put.KnownKey = r.Consent.Key
	put.Consent = []organization.Consent{c}
	err = s.send(ctx, "", &put)
	if _, isRefused := errors.AsType[*holdfast.Refusal](err); isRefused && c.Key != put.KnownKey {
		// The log has a person under this key, and no record names it.
		if _, failure := s.destroyKey(ctx, c.Key); failure != nil {
			return failure
		}
	}
	return err
}

// keyEvent stands for the event in the keys of customers. No event has this id, so the erasure of an event leaves them.
const keyEvent holdfast.EventID = math.MaxUint32

// keyFor returns the key of a record. It makes one if there is none, or if an erasure or a restore has left none.
func (s Store) keyFor(ctx context.Context, r *Record) (holdfast.PersonKey, error) {
	if !r.Consent.IsZero() {
		key, err := s.Vault.KeyOf(ctx, r.Consent.Key, r.Consent.Person)
		if !errors.Is(err, holdfast.ErrErased) && !errors.Is(err, holdfast.NotFound) {
			return key, err
		}
	}
	var id holdfast.HoldID
	rand.Read(id[1:]) // the first byte stays 0, so that it is not taken for the id of a ballot's entry
	return s.Vault.NewKey(ctx, person.Record{Event: keyEvent, Hold: id})
}
