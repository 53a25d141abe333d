package backup_test

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/backup"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Four people buy from two organizations, and three are erased between three backups. Whichever backup is restored, and
// also if the restored cluster is backed up and restored again, exactly the data that was not erased can be read.
func TestErasedPeopleStayErasedInEveryBackup(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	dir := t.TempDir()
	key := newKey(t)
	personal := newKey(t)
	masterKeys := person.RandomMasterKeys()
	s := start(t, nodeConfig(t, filepath.Join(dir, "original")))
	vault := person.NewVault(masterKeys, person.StoreOf(s.Client))
	events := map[string]holdfast.EventRef{}
	for _, organization := range []string{"acme", "rival"} {
		spec := hall
		spec.Name = organization
		spec.Organization = organization
		applied, err := eventplan.Put(ctx, s.Client, spec)
		must(t, err)
		must(t, conn.Of(s).Send(ctx, applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
		events[organization] = applied.EventRef
	}

	// The test keeps each ciphertext, as an old snapshot or log does.
	type record struct {
		organization, mail string
		hold               holdfast.HoldID
		blob               string
	}
	erased := map[record]bool{}
	store := func(organization, mail string, hold holdfast.HoldID) {
		blob, err := vault.Encrypt(ctx, events[organization].ID, hold, person.Person{Email: email.MustParse(mail)})
		must(t, err)
		must(t, person.StoreOf(s.Client).PutPerson(ctx, events[organization], hold, blob))
		erased[record{organization, mail, hold, string(blob)}] = false
	}
	buy := func(organization, mail string) holdfast.HoldID {
		event := events[organization]
		seat := len(erased)
		h, err := s.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{1, byte(seat)},
			Selections: []client.Selection{client.SeatIndexes{holdfast.SeatIndex(seat)}}})
		must(t, err)
		store(organization, mail, h.ID)
		_, err = s.Sell(ctx, client.SellRequest{
			Event:    event,
			Hold:     h.ID,
			SaleKind: holdfast.SoldByInvoice,
			Amount:   h.Amount,
		})
		must(t, err)
		return h.ID
	}
	erase := func(organization, mail string, orders int) {
		found, err := vault.FindByEmail(ctx, s.Client, events[organization], email.MustParse(mail))
		holds := found.Holds()
		if err != nil || len(holds) != orders {
			t.Fatalf("%s has the holds %v at %s: %v, want len(holds) = %v", mail, holds, organization, err, orders)
		}
		_, err = person.StoreOf(s.Client).ErasePersons(ctx, holds)
		must(t, err)
		for r := range erased {
			erased[r] = erased[r] || slices.Contains(holds, r.hold)
		}
	}
	var last time.Time
	create := func(s server, to backup.Location) backup.Manifest {
		time.Sleep(time.Until(last.Add(1100 * time.Millisecond))) // a backup's name is its time in whole seconds
		m, err := backup.Create(ctx, s.Client, to,
			backup.Options{Recipient: key.Recipient(), PersonalRecipient: personal.Recipient()})
		must(t, err)
		last = m.Time
		return m
	}
	location := func(name string) backup.Location {
		l, err := backup.Open(filepath.Join(dir, name))
		must(t, err)
		return l
	}
	type taken struct {
		manifest backup.Manifest
		has      map[record]bool
	}
	var backups []taken
	first := location("first")
	take := func() { backups = append(backups, taken{create(s, first), maps.Clone(erased)}) }

	buy("acme", "anna@example.org")
	buy("acme", "anna@example.org")
	buy("rival", "anna@example.org") // the other organization keeps her
	ben := buy("acme", "ben@exmaple.org")
	buy("acme", "dora@example.org")
	take()
	store("acme", "ben@example.org", ben) // a corrected address: the order now has two keys
	buy("rival", "carl@example.org")
	erase("acme", "anna@example.org", 2)
	take()
	erase("acme", "ben@example.org", 1)
	erase("rival", "carl@example.org", 1)
	buy("acme", "anna@example.org") // she comes back
	take()
	s.stop()

	check := func(name string, from backup.Location, b taken) server {
		cfg := nodeConfig(t, filepath.Join(dir, name))
		must(t, restore(t, from, b.manifest, backup.RestoreOptions{Key: key, PersonalKey: personal}, cfg))
		restored := start(t, cfg)
		vault := person.NewVault(masterKeys, person.StoreOf(restored.Client))
		for r := range b.has {
			event := events[r.organization].ID
			p, err := vault.Decrypt(ctx, event, r.hold, []byte(r.blob))
			if erased[r] && !errors.Is(err, holdfast.ErrErased) || !erased[r] && (err != nil || p.Email.String() != r.mail) {
				t.Errorf("%s: %s at %s (erased: %t): %v", name, r.mail, r.organization, erased[r], err)
			}
			if _, err := vault.Encrypt(ctx, event, r.hold, person.Person{Email: email.MustParse(r.mail)}); errors.Is(err,
				holdfast.ErrErased) != erased[r] {
				t.Errorf("%s: storing %s at %s again (erased: %t): %v", name, r.mail, r.organization, erased[r], err)
			}
		}
		return restored
	}
	second := location("second")
	for i, b := range backups {
		restored := check(b.manifest.Name, first, b)
		if i == 0 {
			b.manifest = create(restored, second)
			check("second generation", second, b).stop()
		}
		restored.stop()
	}
}
