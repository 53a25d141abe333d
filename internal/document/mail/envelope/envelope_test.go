package envelope_test

import (
	"net/mail"
	"strings"
	"testing"

	"golang.org/x/net/idna"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/document/mail/envelope"
)

// recipient returns what go-mail writes after "RCPT TO:".
func recipient(t *testing.T, to envelope.Party) string {
	shop := envelope.Party{Address: email.MustParse("tickets@shop.example")}
	all, err := envelope.New(shop, to, shop).GetRecipients()
	if err != nil || len(all) != 1 {
		t.Fatalf("%+q has the recipients %+q, %v; want one", to.Address, all, err)
	}
	return all[0]
}

// mailboxOf returns where an email server takes a recipient. It removes quotes, ignores case, and looks the domain up
// in the DNS.
func mailboxOf(t *testing.T, recipient string) string {
	parsed, err := mail.ParseAddress(recipient)
	if err != nil {
		t.Fatalf("the recipient %+q is invalid: %v", recipient, err)
	}
	local, domain, _ := strings.Cut(parsed.Address, "@")
	if domain, err = idna.Lookup.ToASCII(strings.TrimSuffix(domain, ".")); err != nil {
		t.Fatalf("the domain of %+q is invalid: %v", recipient, err)
	}
	return strings.ToLower(local) + "@" + domain
}

func FuzzEqualExactlyWhenDeliveredAlike(f *testing.F) {
	for _, spellings := range [][]string{
		{
			"ada@mail.example", "ADA@Mail.Example", " ada@mail.example\n", "a\u200bda@ma\u00adil.example",
			"ada@ma\u0130l.example", "ada@mai\u0307l.example", "ada@ma\u0131l.example", "ada@xn--mail-swc.example",
			"ada@\uff4dail.example", "\uff41da@mail.example", "ada@mail\u3002example", "ada@ma\u034fil.example",
			"ada@ma\u200dil.example", "ada@mail.example.", "ada+1@mail.example", "a.da@mail.example",
			`"ada"@mail.example`, "ada(x)@mail.example", "Ada <ada@mail.example>", "ada@[192.0.2.1]",
		},
		{"kim@k.example", "\u212aim@k.example", "kim@\u212a.example"},
		{"a@m\u00fcller.example", "a@mu\u0308ller.example", "a@M\u00dcLLER.example", "a@XN--MLLER-KVA.example"},
		{"a@stra\u00dfe.example", "a@STRA\u1e9eE.example", "a@strasse.example", "a@\u017ftrasse.example"},
		{"a@\u03b1\u03c2.example", "a@\u03b1\u03c3.example", "a@\u0391\u03a3.example", "a@\u05d0\u05d1.example"},
		{"#$&'*+-/=^?_`{|}~@b", strings.Repeat("a", 64) + "@" + strings.Repeat("b", 63) + ".example"},
	} {
		for i, a := range spellings {
			for _, b := range spellings[i:] {
				f.Add(a, b)
			}
		}
	}
	f.Fuzz(func(t *testing.T, typedA, typedB string) {
		a, mailboxA := deliver(t, typedA, typedB)
		b, mailboxB := deliver(t, typedB, typedA)
		if (a == b) != (mailboxA == mailboxB) {
			t.Errorf("%+q and %+q are equal: %t, but go to %+q and %+q", typedA, typedB, a == b, mailboxA, mailboxB)
		}
		if (a == b) != (a.AccessCode() == b.AccessCode()) {
			t.Errorf("%+q and %+q are equal: %t, but their hashes say otherwise", typedA, typedB, a == b)
		}
	})
}

// deliver parses an address and returns the mailbox that its emails reach. Both are zero if it is refused. The
// recipient's name must make no difference.
func deliver(t *testing.T, typed, name string) (_ email.Address, mailbox string) {
	address, err := email.Parse(typed)
	if err != nil {
		return address, ""
	}
	got := recipient(t, envelope.Party{Name: name, Address: address})
	if want := "<" + address.String() + ">"; got != want {
		t.Errorf("%+q goes to %+q, want %+q", typed, got, want)
	}
	if again, err := email.Parse(address.String()); again != address {
		t.Errorf("%+q is %+q, and then %+q, %v", typed, address, again, err)
	}
	return address, mailboxOf(t, got)
}

// A name is checked as it was typed, so a reader must not decode it into another.
func TestADisplayNameIsNeverDecodedIntoAnother(t *testing.T) {
	address, err := email.Parse("ann@example.org")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"Ann Lee": "Ann Lee", "Änne": "Änne", "=?utf-8?q?Bob?=": ""} {
		party := envelope.Party{Name: name, Address: address}
		if got := envelope.New(party, party, party).GetTo()[0].Name; got != want {
			t.Errorf("the name %q is sent as %q, want %q", name, got, want)
		}
	}
}
