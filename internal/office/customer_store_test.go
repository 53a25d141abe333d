package office_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func subscribersOf(t *testing.T, s customer.Store, organization string) (all []string) {
	t.Helper()
	for one, err := range s.Subscribers(t.Context(), organization) {
		must(t, err)
		all = append(all, one.Person.Email.String()+" "+one.Person.Name+": "+one.Consent.Wording)
	}
	return all
}

func TestACustomerSubscribesWithdrawsAndIsErased(t *testing.T) {
	v, c, _ := newVault(t)
	ctx := t.Context()
	stopped := time.Now() // the order of the changes must not depend on a clock
	s := customer.Store{Client: c, Vault: v, Now: func() time.Time { return stopped }}
	ada := person.Person{Email: email.MustParse("ada@example.org"), Name: "Ada", Language: "de"}
	address := v.EmailHash("acme", ada.Email)
	read := func() customer.Record {
		r, err := s.Read(ctx, "acme", address)
		must(t, err)
		return r
	}
	wantList := func(want ...string) {
		t.Helper()
		if got := subscribersOf(t, s, "acme"); !slices.Equal(got, want) {
			t.Errorf("the mailing list is %q, want %q", got, want)
		}
	}

	must(t, s.Confirm(ctx, "acme", address))
	if got := read(); got.ConfirmedMs != stopped.UnixMilli() || got.IsSubscribed() {
		t.Errorf("after a confirmation: %+v", got)
	}
	must(t, parallel.Each(3, func(int) error { return s.Subscribe(ctx, "acme", customer.OptIn{Person: ada, Wording: "News"}) }))
	first := read().Consent
	wantList("ada@example.org Ada: News")
	if got := subscribersOf(t, s, "rival"); got != nil {
		t.Errorf("another organization has %q", got)
	}
	must(t, s.Withdraw(ctx, "acme", address))
	wantList()
	must(t, s.Subscribe(ctx, "acme", customer.OptIn{Person: ada, Wording: "More news"}))
	wantList("ada@example.org Ada: More news")

	if isComplete, err := s.Erase(ctx, "acme", address); err != nil || !isComplete {
		t.Fatalf("the erasure is complete: %t, %v", isComplete, err)
	}
	wantList()
	if _, err := v.KeyOf(ctx, first.Key, first.Person); !errors.Is(err, holdfast.ErrErased) || read().ConfirmedMs != 0 {
		t.Errorf("after the erasure, the key of the first consent: %v; the record: %+v", err, read())
	}
	must(t, s.Subscribe(ctx, "acme", customer.OptIn{Person: ada, Wording: "News"}))
	wantList("ada@example.org Ada: News")

	// An erasure that has stopped halfway, or a restore without keys, must not keep her off the list for good.
	_, err := person.StoreOf(c).ErasePersons(ctx, []holdfast.HoldID{read().Consent.Key})
	must(t, err)
	wantList()
	must(t, s.Subscribe(ctx, "acme", customer.OptIn{Person: ada, Wording: "Again"}))
	wantList("ada@example.org Ada: Again")
}
