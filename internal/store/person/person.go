// Package person encrypts buyers' personal data: names and email addresses.
//
// A frontend encrypts each buyer's data with a separate data key before sending it to the cluster (Vault.Encrypt). The
// ciphertext goes into the Raft log, and stays in logs, snapshots, archives and backups for as long as those are kept.
// The nodes store the data key outside the log, and never back it up. Erasing personal data means destroying its data
// key, which makes every copy of the ciphertext unreadable. Data keys are in turn encrypted with a master key that only
// frontends have, so that a node's disk alone reveals nothing.
//
// docs/operating/personal-data.md says what this guarantees and what it does not.
package person

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Person is a buyer's personal data. Printing or logging a Person does not reveal it.
type Person struct {
	Email email.Address
	Name  string // may be empty
	// Language is the tag of the language in which the person ordered, such as de; may be empty.
	Language string
	Answers  Answers
	Billing  Billing
	Campaign Campaign
	Consent  Consent
	// TicketVersionMin is set when Email is corrected. The order's ticket version must then be raised to at least this
	// value, which revokes the ticket links that were sent to the old address. Until then, those links still work.
	TicketVersionMin uint16
	// PreviousEmail is the address before the latest correction, which gets a notice of it; may be zero.
	PreviousEmail email.Address
}

// Billing is the addressee of an invoice. The zero value means that the buyer has asked for none.
type Billing struct {
	Name    string // of a company or a person
	Address string // one line
	TaxID   string // such as a VAT number; may be empty
}

// Format implements fmt.Formatter. It prints a placeholder instead of the addressee.
func (Billing) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, redacted) }

// redacted is printed instead of personal data.
const redacted = "(person)"

// Format implements fmt.Formatter. It prints a placeholder instead of the personal data.
func (p Person) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, redacted) }

// LogValue implements slog.LogValuer. It logs a placeholder instead of the personal data.
func (p Person) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalJSON returns an error, so that personal data is not written by accident. Code that does need to output the
// data must encode the individual fields.
func (p Person) MarshalJSON() ([]byte, error) {
	return nil, errors.New("personal data must not be written as JSON by accident: write the fields one by one")
}

// NameMax limits the characters of a name.
const NameMax = nameMax

// Size limits of a Person's fields, chosen so that the encrypted record always fits in holdfast.PersonBytesMax.
const (
	nameMax          = 200 // characters, also of an answer and of each field of Billing
	nameBytesMax     = utf8.UTFMax * nameMax
	languageBytesMax = 35 // room for a language tag (RFC 5646, 4.4.1)
)

var errNoAddress = invalidField("email", "the email address is missing")

// Clean returns the person in the form that is stored, or an error that names the invalid field but does not contain
// its value.
func Clean(p Person) (Person, error) {
	if p.Email.IsZero() {
		return Person{}, errNoAddress
	}
	return cleanWithoutEmail(p)
}

func cleanWithoutEmail(p Person) (Person, error) {
	p.Name = strings.TrimSpace(strings.Map(plainSpace, p.Name))
	switch {
	case len(p.Language) > languageBytesMax || !printable(p.Language):
		return Person{}, invalidField("language", "not the tag of a language")
	case !plausibleName(p.Name):
		return Person{}, invalidLine("name")
	}
	var err error
	p.Billing, err = CleanBilling(p.Billing)
	return p, err
}

// CleanBilling returns an addressee in the form that is stored, or an error that names the invalid field, such as
// billing.address. Unless all fields are empty, it needs a name and an address.
func CleanBilling(b Billing) (Billing, error) {
	for field, text := range map[string]*string{"name": &b.Name, "address": &b.Address, "tax_id": &b.TaxID} {
		ok := false
		if *text, ok = CleanAnswer(*text); !ok {
			return Billing{}, invalidLine("billing." + field)
		}
	}
	switch {
	case b == Billing{}:
	case b.Name == "":
		return Billing{}, invalidField("billing.name", "an invoice needs the name of its addressee")
	case b.Address == "":
		return Billing{}, invalidField("billing.address", "an invoice needs the address of its addressee")
	}
	return b, nil
}

func invalidLine(field string) error {
	return invalidField(field, "not one printable line of at most %d characters", nameMax)
}

// plausibleName reports whether s is one printable line within the size limit. Zero-width joiners are allowed because
// some writing systems need them in names.
func plausibleName(s string) bool {
	return utf8.RuneCountInString(s) <= nameMax && printable(withoutJoiners.Replace(s))
}

var withoutJoiners = strings.NewReplacer("\u200c", "", "\u200d", "")

// plainSpace maps Unicode spaces, such as the no-break spaces in pasted text, to an ASCII space.
func plainSpace(r rune) rune {
	if unicode.Is(unicode.Zs, r) {
		return ' '
	}
	return r
}

func printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

func invalidField(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "person", Field: field, Message: fmt.Sprintf(format, args...)}
}

// Before encryption, a Person is encoded as a version byte and TicketVersionMin (uint16), followed by its texts, each
// prefixed by a uint16 length. Zero padding to a multiple of padBytes hides the length of the address. An address
// alone, of up to about 40 bytes, is padded to half of that, because a ballot keeps a million of them in memory.
const (
	plaintextVersion = 3
	padBytes         = 128

	plaintextBytesMax = 1 + 2 + 2*11 + 2*email.BytesMax + 4*nameBytesMax + languageBytesMax + answersBytesMax +
		campaignBytesMax + wordingBytesMax + 20 + padBytes
)

// texts lists the stored texts in their order. The arguments stand for the fields that are no texts.
func (p *Person) texts(mail, previousEmail, consentTime *string) []*string {
	return []*string{mail, &p.Name, &p.Language, &p.Answers.packed, previousEmail,
		&p.Billing.Name, &p.Billing.Address, &p.Billing.TaxID, &p.Campaign.query, &p.Consent.Wording, consentTime}
}

func (p Person) pack() []byte {
	b := binary.LittleEndian.AppendUint16([]byte{plaintextVersion}, p.TicketVersionMin)
	consentTime := p.Consent.packTime()
	for _, text := range p.texts(new(p.Email.String()), new(p.PreviousEmail.String()), &consentTime) {
		b = append(binary.LittleEndian.AppendUint16(b, uint16(len(*text))), *text...)
	}
	size := padBytes
	if p == (Person{Email: p.Email, Language: p.Language}) && len(b) <= padBytes/2 {
		size = padBytes / 2
	}
	return pad(b, size)
}

// pad appends zeros up to a multiple of size.
func pad(b []byte, size int) []byte { return append(b, make([]byte, (size-len(b)%size)%size)...) }

func unpack(b []byte) (p Person, err error) {
	errMalformed := errors.New("the decrypted data is not a person")
	if len(b) < 3 || b[0] != plaintextVersion {
		return Person{}, errMalformed
	}
	p.TicketVersionMin = binary.LittleEndian.Uint16(b[1:])
	b = b[3:]
	var mail, previousEmail, consentTime string
	for _, text := range p.texts(&mail, &previousEmail, &consentTime) {
		if len(b) < 2 && (text == &p.Campaign.query || text == &p.Consent.Wording || text == &consentTime) {
			break // v0.1.0-rc.1 has only padding here, which may be too short
		}
		if len(b) < 2 {
			return Person{}, errMalformed
		}
		n := int(binary.LittleEndian.Uint16(b))
		if len(b) < 2+n {
			return Person{}, errMalformed
		}
		*text = string(b[2 : 2+n])
		b = b[2+n:]
	}
	if len(bytes.TrimLeft(b, "\x00")) > 0 { // only padding may follow
		return Person{}, errMalformed
	}
	// An address that was stored under other rules counts as none. The order must stay usable, and staff can correct it.
	p.Email, _ = email.Parse(mail)
	p.Consent.unpackTime(consentTime)
	p.PreviousEmail, _ = email.Parse(previousEmail)
	return p, nil
}
