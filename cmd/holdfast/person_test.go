package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// createPerson holds a seat and stores the buyer's email address with it. Then it either buys or releases the seat.
func createPerson(t *testing.T, s *shell, v *person.Vault, seat holdfast.SeatIndex, mail string, buys bool) holdfast.HoldID {
	t.Helper()
	c, ctx := s.cluster.Client(), t.Context()
	event, err := c.Locate(ctx, client.Named("club"))
	if err != nil {
		t.Fatal(err)
	}
	h, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{byte(seat) + 1}, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat}}}})
	if err != nil {
		t.Fatal(err)
	}
	blob, err := v.Encrypt(ctx, event.ID, h.ID, person.Person{Mail: mail})
	if err == nil {
		err = c.PutPerson(ctx, event, h.ID, blob)
	}
	if err == nil && buys {
		_, err = c.Sell(ctx, client.SellRequest{Event: event, Hold: h.ID, SaleKind: command.SoldByInvoice, Amount: h.Amount})
	} else if err == nil {
		err = c.Release(ctx, client.HoldRef{Event: event, Hold: h.ID, Buyer: h.Buyer})
	}
	if err != nil {
		t.Fatal(err)
	}
	return h.ID
}

func TestPersonErase(t *testing.T) {
	s := newShell(t)
	s.must("event", "apply", "-f", "FILE")
	s.must("event", "open", "club")
	keys := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(keys, []byte(strings.Repeat("07", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	masters, err := person.ReadMasterKeys(keys)
	if err != nil {
		t.Fatal(err)
	}
	v := person.NewVault(masters, s.cluster.Client())
	anna, ben, anna2 := createPerson(t, s, v, 0, "anna@example.org", true), createPerson(t, s, v, 1, "ben@example.org", true), createPerson(t, s, v, 2, "Anna@example.org", true)
	gone := createPerson(t, s, v, 3, "dora@example.org", false)

	known := func(hold holdfast.HoldID) bool {
		holds, _, err := s.cluster.Client().PersonHolds(t.Context(), 1)
		if err != nil {
			t.Fatal(err)
		}
		for _, h := range holds {
			if h == hold {
				return true
			}
		}
		return false
	}
	decode := func(text string) (out erasedOutput) {
		t.Helper()
		if err := json.Unmarshal([]byte(text), &out); err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		return out
	}

	// While one node does not answer, the erasure is incomplete.
	s.cluster.SetKeyStoreDown(1, true)
	code, text, errs := s.run("person", "erase", "club", ben.Order().String(), "-o", "json")
	if out := decode(text); code != exitUnhealthy || out.Complete || len(out.Members) != 3 || out.Members[1].Confirmed || !out.Members[2].Confirmed {
		t.Errorf("with a member away: exit %d, %s %s", code, text, errs)
	}
	if code, text, _ := s.run("person", "status", "-o", "json"); code != exitUnhealthy || !strings.Contains(text, `"agree": false`) {
		t.Errorf("the status with a member away: exit %d, %s", code, text)
	}
	s.cluster.SetKeyStoreDown(1, false)
	code, text, errs = s.run("person", "erase", "club", ben.Order().String(), "-o", "json")
	if out := decode(text); code != exitOK || !out.Complete || out.Holds != 1 {
		t.Errorf("with all members: exit %d, %s %s", code, text, errs)
	}
	if known(ben) || !known(anna) {
		t.Error("the data of another hold was erased")
	}

	// Erase by email address. The address is read from standard input, and must not appear in the output.
	stdin, err := os.CreateTemp(t.TempDir(), "stdin")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := stdin.WriteString(" ANNA@example.org\n"); err != nil {
		t.Fatal(err)
	}
	_, _ = stdin.Seek(0, 0)
	defer func(was *os.File) { os.Stdin = was }(os.Stdin)
	os.Stdin = stdin
	code, text, errs = s.run("person", "erase", "club", "--mail", "--master-keys-file", keys, "-o", "json")
	if out := decode(text); code != exitOK || !out.Complete || out.Holds != 2 || strings.Contains(strings.ToLower(text+errs), "anna") {
		t.Errorf("by address: exit %d, %s %s", code, text, errs)
	}
	if known(anna) || known(anna2) || !known(gone) {
		t.Error("erasing by address erased the wrong holds")
	}
	// Wait until all members report the same encryption keys. A key counts as stored once a majority has it, so the
	// third member may lag.
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		code, text, errs := s.run("person", "status", "-o", "json")
		if code == exitOK && strings.Contains(text, `"agree": true`) {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the members still differ: exit %d, %s %s", code, text, errs)
		}
	}

	for _, wrong := range [][]string{{"person", "erase", "club"}, {"person", "erase", "club", anna.Order().String(), "--abandoned"}, {"person", "erase", "club", "nonsense"},
		{"person", "erase", "club", "--mail", "--master-keys-file", "missing"}} {
		if code, _, _ := s.run(wrong...); code != exitUsage {
			t.Errorf("%v: exit %d", wrong, code)
		}
	}
	if code, _, _ := s.run("person", "erase", "club", holdfast.OrderID{9}.String()); code != exitNotFound {
		t.Errorf("an unknown order: exit %d", code)
	}

	// Erase the people who did not buy first, and then everyone.
	erna := createPerson(t, s, v, 4, "erna@example.org", true)
	if code, text, errs := s.run("person", "erase", "club", "--abandoned", "-o", "json"); code != exitOK || decode(text).Holds != 1 || known(gone) || !known(erna) {
		t.Errorf("holds without an order: exit %d, %s %s", code, text, errs)
	}
	if code, text, errs := s.run("person", "erase", "club", "--all", "-o", "json"); code != exitOK || decode(text).Holds != 1 || known(erna) {
		t.Errorf("all holds: exit %d, %s %s", code, text, errs)
	}
}
