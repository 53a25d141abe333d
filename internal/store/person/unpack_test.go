package person

import (
	"bytes"
	"testing"

	"github.com/holdfast-db/holdfast/client/email"
)

func TestStoredAddressThatDoesNotParseCountsAsNone(t *testing.T) {
	stored := Person{Email: email.MustParse("a.b@example.org"), Name: "Anna"}.pack()
	got, err := unpack(bytes.Replace(stored, []byte("a.b@"), []byte("a%b@"), 1))
	if err != nil || got != (Person{Name: "Anna"}) {
		t.Errorf("got %q with the address %q, %v; want Anna without one", got.Name, got.Email, err)
	}
}
