package person_test

import (
	"context"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

var rewrite = flag.Bool("rewrite", false, "write the fixture with this build instead of an earlier one")

// storedPerson is a test fixture: encrypted personal data as it is stored in logs and key files, and the master key
// needed to decrypt it.
type storedPerson struct {
	Master  string `json:"master"`
	Salt    []byte `json:"salt"`
	Wrapped []byte `json:"wrapped"`
	Blob    []byte `json:"blob"`
	Contact []byte `json:"contact"`
}

// oneKey is a fake KeyStore that keeps only the last key stored.
type oneKey struct{ kept holdfast.PersonKey }

func (o *oneKey) PutPersonKey(_ context.Context, k holdfast.PersonKey) error {
	o.kept = k
	return nil
}

func (o *oneKey) PersonKey(_ context.Context, _ holdfast.HoldID, _ [holdfast.PersonSaltBytes]byte) (
	holdfast.PersonKey, error,
) {
	return o.kept, nil
}

// TestStoredPersonalDataIsReadable decrypts data from an earlier build, and finds its orders by email address. To
// create the fixture again: go test ./internal/store/person -run TestStored -rewrite.
func TestStoredPersonalDataIsReadable(t *testing.T) {
	file := filepath.Join("testdata", "stored.json")
	if *rewrite {
		writeStored(t, file)
	}
	raw, err := os.ReadFile(file)
	must(t, err)
	var s storedPerson
	must(t, json.Unmarshal(raw, &s))
	key := holdfast.PersonKey{Event: event, Hold: hold}
	copy(key.Salt[:], s.Salt)
	copy(key.Wrapped[:], s.Wrapped)
	v := person.NewVault(masterKeys(t, s.Master), &oneKey{key})
	if got, err := v.Decrypt(t.Context(), event, hold, s.Blob); err != nil || got != anna {
		t.Errorf("decrypted as %q %q, %v; got %+v, want %+v", got.Email, got.Name, err, got, anna)
	}
	if contact := v.EmailHash("acme", anna.Email); contact != holdfast.EmailHash(s.Contact) {
		t.Errorf("the address has the contact ID %x, and had %x: its orders are not found; got contact = %v, want %v",
			contact[:], s.Contact, contact, holdfast.EmailHash(s.Contact))
	}
}

func writeStored(t *testing.T, file string) {
	t.Helper()
	s := storedPerson{Master: strings.Repeat("0123456789abcdef", 4)}
	var key oneKey
	v := person.NewVault(masterKeys(t, s.Master), &key)
	blob, err := v.Encrypt(t.Context(), event, hold, anna)
	must(t, err)
	contact := v.EmailHash("acme", anna.Email)
	s.Blob = blob
	s.Salt = key.kept.Salt[:]
	s.Wrapped = key.kept.Wrapped[:]
	s.Contact = contact[:]
	raw, err := json.MarshalIndent(s, "", "\t")
	must(t, err)
	must(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must(t, os.WriteFile(file, append(raw, '\n'), 0o644))
}
