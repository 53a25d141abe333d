package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// createPerson holds a seat and stores the buyer's email address with the hold. Then it either buys or releases the
// seat.
func createPerson(
	t *testing.T, s *shell, v *person.Vault, seat holdfast.SeatIndex, mail string, buys bool,
) holdfast.HoldID {
	t.Helper()
	c := s.cluster.Client()
	ctx := t.Context()
	event, err := c.Locate(ctx, client.Named("club"))
	must(t, err)
	h, err := c.Hold(ctx, client.HoldRequest{
		Event:      event,
		Buyer:      holdfast.BuyerID{byte(seat) + 1},
		Selections: []client.Selection{client.SeatIndexes{seat}},
	})
	must(t, err)
	blob, err := v.Encrypt(ctx, event.ID, h.ID, person.Person{Email: email.MustParse(mail)})
	must(t, err)
	must(t, person.StoreOf(c).PutPerson(ctx, event, h.ID, blob))
	if buys {
		_, err = c.Sell(ctx, client.SellRequest{
			Event:    event,
			Hold:     h.ID,
			SaleKind: holdfast.SoldByInvoice,
			Amount:   h.Amount,
		})
	} else {
		err = c.Release(ctx, client.HoldRef{Event: event, Hold: h.ID, Buyer: h.Buyer})
	}
	must(t, err)
	return h.ID
}

func TestPersonErase(t *testing.T) {
	s := newShellOn(t, 3)
	s.must("event", "apply", "-f", clubFile)
	s.must("event", "open", "club")
	keys := secretFile(t, 0o600)
	masters, err := person.ReadMasterKeys(keys)
	must(t, err)
	v := person.NewVault(masters, person.StoreOf(s.cluster.Client()))
	anna := createPerson(t, s, v, 0, "anna@example.org", true)
	ben := createPerson(t, s, v, 1, "ben@example.org", true)
	anna2 := createPerson(t, s, v, 2, "Anna@example.org", true)
	gone := createPerson(t, s, v, 3, "dora@example.org", false)

	known := func(hold holdfast.HoldID) bool {
		holds, _, err := person.StoreOf(s.cluster.Client()).PersonHolds(t.Context(), 1)
		must(t, err)
		return slices.Contains(holds, hold)
	}
	type erased struct {
		Holds    int
		Complete bool
		Orders   []string
		Nodes    []struct{ Confirmed bool }
	}
	decode := func(text string) (out erased) {
		t.Helper()
		if err := json.Unmarshal([]byte(text), &out); err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		return out
	}

	s.exits(exitUsage, "person", "erase", "club", ben.Order().String()) // the invoice could not be kept
	if !known(ben) {
		t.Error("a buyer was erased without the master keys")
	}
	t.Setenv(cli.MasterKeysEnv, keys)

	// As long as one node does not answer, "person erase" must report that the erasure is incomplete.
	s.cluster.SetKeyStoreDown(1, true)
	code, text, errs := s.run("person", "erase", "club", ben.Order().String(), "-o", "json")
	out := decode(text)
	if code != exitUnhealthy || out.Complete || len(out.Nodes) != 3 || out.Nodes[1].Confirmed ||
		!out.Nodes[2].Confirmed {
		t.Errorf("with a node away: exit %d, %s %s", code, text, errs)
	}
	s.prints(exitUnhealthy, `"agree": false`, "person", "status", "-o", "json")
	s.cluster.SetKeyStoreDown(1, false)
	code, text, errs = s.run("person", "erase", "club", ben.Order().String(), "-o", "json")
	if out := decode(text); code != exitOK || !out.Complete || out.Holds != 1 {
		t.Errorf("with all nodes: exit %d, %s %s; got out.Complete = %v, out.Holds = %v; want code = %v, out.Complete = true, out.Holds = 1",
			code, text, errs, out.Complete, out.Holds, exitOK)
	}
	if known(ben) || !known(anna) {
		t.Error("the data of another hold was erased")
	}

	// Erase by email address. The address is read from standard input, and must not appear in the output.
	withStdin(t, " ANNA@example.org\n")
	code, text, errs = s.run("person", "erase", "club", "--email", "--master-keys-file", keys, "-o", "json")
	if out := decode(text); code != exitOK || !out.Complete || out.Holds != 2 ||
		strings.Contains(strings.ToLower(text+errs), "anna") {
		t.Errorf("by address: exit %d, %s %s", code, text, errs)
	}
	if known(anna) || known(anna2) || !known(gone) {
		t.Error("erasing by address erased the wrong holds")
	}
	must(t, admin.Of(s.cluster.Client()).PutOrganization(t.Context(), holdfast.Organization{Name: "unsold"}))
	optIn := customer.OptIn{Person: person.Person{Email: email.MustParse("nora@example.org")}, Wording: "News"}
	must(t, customer.Store{Client: s.cluster.Client(), Vault: v}.Subscribe(t.Context(), "unsold", optIn))
	withStdin(t, "nora@example.org\n")
	s.prints(exitOK, "consents to marketing", "person", "erase", "--email")

	// Wait until all nodes report the same encryption keys. A key counts as stored once a quorum has it, so the
	// third node may lag.
	await(t, "the nodes agree", 30*time.Second, func() bool {
		code, text, _ := s.run("person", "status", "-o", "json")
		return code == exitOK && strings.Contains(text, `"agree": true`)
	})

	s.exits(exitUsage, "person", "erase", "club")
	s.exits(exitUsage, "person", "erase", "club", anna.Order().String(), "--abandoned")
	s.exits(exitUsage, "person", "erase", "club", "nonsense")
	s.exits(exitUsage, "person", "erase", "club", "--email", "--master-keys-file", "missing")
	s.exits(exitNotFound, "person", "erase", "club", holdfast.OrderID{9}.String())

	// First erase the personal data of visitors who bought nothing. Then erase everyone's.
	erna := createPerson(t, s, v, 4, "erna@example.org", true)
	if code, text, errs := s.run("person", "erase", "club", "--abandoned",
		"-o", "json"); code != exitOK || decode(text).Holds != 1 || known(gone) ||
		!known(erna) {
		t.Errorf("holds without an order: exit %d, %s %s", code, text, errs)
	}
	if code, _, errs := s.run("person", "erase", "club", "--all"); code != exitUsage || !known(erna) {
		t.Errorf("all holds of an event that is not over: exit %d, %s", code, errs)
	}
	if code, text, errs := s.run("person", "erase", "club", "--all", "--yes",
		"-o", "json"); code != exitOK || decode(text).Holds != 1 ||
		known(erna) {
		t.Errorf("all holds: exit %d, %s %s", code, text, errs)
	}
	pdf := filepath.Join(t.TempDir(), "invoice.pdf")
	for _, erased := range []holdfast.HoldID{anna, ben, erna} {
		s.must("order", "receipts", "club", erased.Order().String(), "--pdf", pdf)
	}
	fred := createPerson(t, s, v, 5, "fred@example.org", true).Order().String()
	s.prints(exitOK, "fred@example.org", "order", "erase-buyer", "club", fred, "--preview")
	s.must("person", "erase", "club", fred, "--erase-invoices", "--master-keys-file", "")
	s.exits(exitNotFound, "order", "receipts", "club", fred, "--pdf", pdf)
}
