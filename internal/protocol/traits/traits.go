// Package traits computes the keyed hashes by which the shard counts a person, and groups buyers for a review. The shard never
// gets what they are made from. See docs/concepts/fairness.md.
package traits

import (
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/publicsuffix"
	"golang.org/x/text/unicode/norm"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/ipnetwork"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// Hasher computes traits. It is the function that returns the key of a show, given its first date, or the site's key for 0, as
// person.Vault.AccountKey does. A key must never change. A nil Hasher returns zero traits. It is safe for concurrent use.
//
// Do not change the computations: orders and entries are stored with their results.
type Hasher func(show holdfast.EventID) []byte

func (h Hasher) hash(show holdfast.EventID, kind holdfast.TraitKind, value string) holdfast.Trait {
	if h == nil || value == "" {
		return holdfast.Trait{}
	}
	sum := hashdomain.Trait.MAC(h(show), []byte{byte(kind)}, []byte(value))
	return holdfast.Trait(sum[:])
}

// Of returns the traits of a visitor, which differ between shows. What is not known may be zero.
func (h Hasher) Of(show holdfast.EventID, from netip.Addr, address email.Address, name string) holdfast.Traits {
	ofAddress := h.Address(show, address)
	return holdfast.Traits{
		holdfast.Mailbox: ofAddress.Mailbox,
		holdfast.Network: h.Network(show, from),
		holdfast.Domain:  ofAddress.Domain,
		holdfast.Name:    h.hash(show, holdfast.Name, foldName(name)),
	}
}

// Address has the traits of an email address.
type Address struct{ Mailbox, Domain holdfast.Trait }

// Address returns the traits of an email address, which are zero for the zero address.
func (h Hasher) Address(show holdfast.EventID, address email.Address) Address {
	return Address{Mailbox: h.Mailbox(show, address), Domain: h.hash(show, holdfast.Domain, OwnDomain(address))}
}

// Mailbox returns the trait that all addresses of one mailbox share: see email.Address.Mailbox.
func (h Hasher) Mailbox(show holdfast.EventID, address email.Address) holdfast.Trait {
	return h.hash(show, holdfast.Mailbox, address.Mailbox().String())
}

// Network returns the trait of an IPv4 address, or of an IPv6 /48.
func (h Hasher) Network(show holdfast.EventID, from netip.Addr) holdfast.Trait {
	prefix, _ := ipnetwork.Widest(from).Addr().MarshalBinary() // it cannot fail
	return h.hash(show, holdfast.Network, string(prefix))
}

// Card returns the trait of a payment.Payment.Fingerprint. It is the same for all shows, because a payment worker does not read
// the event.
func (h Hasher) Card(fingerprint string) holdfast.Trait { return h.hash(0, holdfast.Card, fingerprint) }

// BankAccount returns the trait of a payer's IBAN, which counts as a card. It is zero for "".
func (h Hasher) BankAccount(iban string) holdfast.Trait {
	if iban == "" {
		return holdfast.Trait{}
	}
	return h.Card("IBAN " + strings.ToUpper(strings.ReplaceAll(iban, " ", "")))
}

// OwnDomain returns the registered domain of an address, such as example.co.uk for ann@a.example.co.uk. It returns "" for a
// public email provider, whose users have nothing in common.
func OwnDomain(address email.Address) string {
	domain, err := publicsuffix.EffectiveTLDPlusOne(address.Domain())
	if err != nil {
		domain = address.Domain()
	}
	if isPublicProvider(domain) {
		return ""
	}
	return domain
}

// foldName returns the words of a name in alphabetical order, without case, accents and punctuation.
func foldName(name string) string {
	letters := strings.Map(func(r rune) rune {
		switch {
		case unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		case unicode.IsMark(r), unicode.Is(unicode.Cf, r):
			return -1
		}
		return ' '
	}, norm.NFKD.String(name))
	return strings.Join(slices.Sorted(strings.FieldsSeq(letters)), " ")
}
