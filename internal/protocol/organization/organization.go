// Package organization has what an organization's owners set for all of its events: its profile, translations,
// invitations, webhooks and payment accounts. The directory stores these records, and commands and reads carry them.
//
// The directory checks only sizes and characters. Code that uses a colour, an address or a logo must not trust its form.
package organization

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Profile is how an organization appears to buyers, and what its new events get. Every field may be empty.
type Profile struct {
	Name   string `cbor:"1,keyasint,omitzero" audit:"display_name"`
	Colour string `cbor:"2,keyasint,omitzero"` // #rrggbb
	Email  string `cbor:"3,keyasint,omitzero"` // where replies to emails go

	Welcome   string `cbor:"4,keyasint,omitzero"` // above the list of events
	OrderNote string `cbor:"5,keyasint,omitzero"` // with the tickets, on their page and in their email
	Signature string `cbor:"6,keyasint,omitzero"` // ends every email
	Footer    string `cbor:"7,keyasint,omitzero"` // below every page and email

	LegalNoticeURL string `cbor:"8,keyasint,omitzero"`
	PrivacyURL     string `cbor:"9,keyasint,omitzero"`
	TermsURL       string `cbor:"10,keyasint,omitzero"`

	Logo Logo `cbor:"11,keyasint,omitzero" audit:"-"`

	Defaults Defaults `cbor:"12,keyasint,omitzero"`

	// Language is that of documents whose reader has chosen none, such as de. If it is empty, the site's applies.
	Language string `cbor:"13,keyasint,omitzero"`
}

// Defaults are what the organization's new events get. Each text is written as in an event file, and may be empty.
type Defaults struct {
	SellerName    string `cbor:"1,keyasint,omitzero"`
	SellerAddress string `cbor:"2,keyasint,omitzero"`
	SellerTaxID   string `cbor:"3,keyasint,omitzero"`
	SellerPayTo   string `cbor:"16,keyasint,omitzero"`

	TaxPercent       string `cbor:"4,keyasint,omitzero"`
	TaxPercentFees   string `cbor:"5,keyasint,omitzero"`
	TaxPercentAddOns string `cbor:"6,keyasint,omitzero"`
	TaxIncluded      bool   `cbor:"7,keyasint,omitzero"`

	Currency    string `cbor:"8,keyasint,omitzero"` // of the fees
	FeeName     string `cbor:"9,keyasint,omitzero"`
	FeePerSeat  string `cbor:"10,keyasint,omitzero"`
	FeePerOrder string `cbor:"11,keyasint,omitzero"`
	FeePercent  string `cbor:"12,keyasint,omitzero"`
	KeepFees    bool   `cbor:"13,keyasint,omitzero"`

	Terms    string `cbor:"14,keyasint,omitzero"` // the sentence that buyers must tick
	TermsURL string `cbor:"15,keyasint,omitzero" audit:"terms_link"`
}

// Logo describes an image, whose bytes are stored beside the profile. The zero value means no logo.
type Logo struct {
	Hash string `cbor:"1,keyasint,omitzero"` // changes with the bytes
	// Width and Height are in pixels. They are 0 for an SVG file.
	Width  uint16 `cbor:"2,keyasint,omitzero"`
	Height uint16 `cbor:"3,keyasint,omitzero"`
	Ink    Ink    `cbor:"4,keyasint,omitzero"`
}

// Ink says on which grounds a logo can be seen.
type Ink uint8

// The kinds of ink.
const (
	AnyInk   Ink = 0 // on all, for example because the logo is not transparent
	DarkInk  Ink = 1 // only on a light ground
	LightInk Ink = 2 // only on a dark ground
)

// Translation replaces one of the organizer's own texts, wherever a buyer of one language would read it.
type Translation struct {
	Language string `cbor:"1,keyasint,omitzero"` // such as de
	Original string `cbor:"2,keyasint,omitzero"`
	Text     string `cbor:"3,keyasint,omitzero"`
}

// Compare orders translations by language and original.
func (t Translation) Compare(other Translation) int {
	if t.Language != other.Language {
		return strings.Compare(t.Language, other.Language)
	}
	return strings.Compare(t.Original, other.Original)
}

// Bytes returns how much the translation counts against TranslationsBytesMax.
func (t Translation) Bytes() int { return 32 + len(t.Original) + len(t.Text) }

// Public is what visitors may know of an organization.
type Public struct {
	Organization string  `cbor:"1,keyasint,omitzero"`
	Profile      Profile `cbor:"2,keyasint,omitzero"`
	// Version counts the changes of the profile, and Revision those of the profile and the translations.
	Version      uint32        `cbor:"3,keyasint,omitzero"`
	Revision     uint64        `cbor:"4,keyasint,omitzero"`
	Logo         []byte        `cbor:"5,keyasint,omitempty"`
	Translations []Translation `cbor:"6,keyasint,omitempty"` // ordered by Translation.Compare
}

// Member is a user, with what the directory knows about its role.
type Member struct {
	holdfast.User
	// Maker is the author who has made an API key or a read-only link, as in the audit log. It is empty for a person.
	Maker string `cbor:"4,keyasint,omitzero"`
	// SinceIndex and SinceMs say when the user got the current role: the directory's log index, and Unix milliseconds.
	SinceIndex uint64 `cbor:"5,keyasint,omitzero"`
	SinceMs    int64  `cbor:"6,keyasint,omitzero"`
	UsedMs     int64  `cbor:"7,keyasint,omitzero"` // of an API key: see command.NoteKeyUse
}

// IsPerson reports whether a user's address is that of a person. API keys and read-only links have addresses that
// cannot get email (RFC 2606).
func IsPerson(address string) bool { return !strings.HasSuffix(address, ".invalid") }

// Session names one sign-in of a person.
type Session struct {
	Email   string   `cbor:"1,keyasint,omitzero"`
	ID      [16]byte `cbor:"2,keyasint,omitzero"` // random
	UntilMs int64    `cbor:"3,keyasint,omitzero"` // when all its tokens have expired, in Unix milliseconds
}

// SignInLifeMs is the time from the start of a sign-in to Session.UntilMs: that of its link, and then of its session.
const SignInLifeMs = 36 * 3_600_000

// Invitation offers a role to the person with an email address. It has no secret: the person answers with the signed
// link in its email, or after signing in.
type Invitation struct {
	User      holdfast.User `cbor:"1,keyasint,omitzero"`
	ExpiresMs int64         `cbor:"2,keyasint,omitzero"` // Unix milliseconds
	Author    string        `cbor:"3,keyasint,omitzero"` // as in the audit log
}

// Webhook is a URL to which the changes of the organization's orders are posted.
type Webhook struct {
	ID           string   `cbor:"1,keyasint,omitzero"`
	URL          string   `cbor:"2,keyasint,omitzero"`
	Topics       []string `cbor:"3,keyasint,omitempty"` // names of holdfast.NotificationReason; empty means all
	PersonalData bool     `cbor:"4,keyasint,omitzero"`  // with the buyer's name, address and answers
}

// Wants reports whether the webhook subscribes to a topic.
func (w *Webhook) Wants(topic holdfast.NotificationReason) bool {
	return len(w.Topics) == 0 || slices.Contains(w.Topics, topic.String())
}

// EncryptedSecret is a secret that a frontend has encrypted with the master keys, which nodes do not have: see
// person.Vault.EncryptSecret. It is empty for no secret, and is never modified.
type EncryptedSecret []byte

// EncryptedSecretBytesMax limits an EncryptedSecret.
const EncryptedSecretBytesMax = 1024

// Endpoint is a stored webhook.
type Endpoint struct {
	Webhook    Webhook         `cbor:"1,keyasint,omitzero"`
	Secret     EncryptedSecret `cbor:"2,keyasint,omitempty"` // signs its requests
	Deliveries []Delivery      `cbor:"3,keyasint,omitempty"` // the one that was tried last comes first
	Maker      string          `cbor:"10,keyasint,omitzero"` // who has made it or changed it last, as in the audit log
}

// Delivery is one message to a webhook, with the result of its last try. It has what is needed to send the message
// again, and no personal data.
type Delivery struct {
	Message string `cbor:"1,keyasint,omitzero"` // the header webhook-id
	// The next fields are those of the effect that asked for the message.
	Event       holdfast.EventID            `cbor:"2,keyasint,omitzero"`
	Order       holdfast.OrderID            `cbor:"3,keyasint,omitzero"`
	Topic       holdfast.NotificationReason `cbor:"4,keyasint,omitzero"`
	Tickets     []holdfast.TicketNumber     `cbor:"5,keyasint,omitempty"`
	RefundMinor int64                       `cbor:"6,keyasint,omitzero"`
	Refund      uint16                      `cbor:"13,keyasint,omitzero"`
	// EventName and OrderCode are for people.
	EventName string `cbor:"7,keyasint,omitzero"`
	OrderCode string `cbor:"8,keyasint,omitzero"`

	AtMs      int64  `cbor:"9,keyasint,omitzero"` // Unix milliseconds
	Delivered bool   `cbor:"10,keyasint,omitzero"`
	Result    string `cbor:"11,keyasint,omitzero"` // an HTTP status, or a word such as timeout
	Tries     uint32 `cbor:"12,keyasint,omitzero"` // counted by the directory
}

// PaymentAccount is an organization's own account at the payment provider.
type PaymentAccount struct {
	Organization   string               `cbor:"1,keyasint,omitzero"`
	ID             string               `cbor:"2,keyasint,omitzero" audit:"account"` // the provider's, such as acct_1abc
	Mode           holdfast.PaymentMode `cbor:"3,keyasint,omitzero"`
	PublishableKey string               `cbor:"4,keyasint,omitzero"`
	Methods        []string             `cbor:"5,keyasint,omitempty"` // see payment.Methods
	// RequestsPerSecond is the account's rate limit for all requests; 0 means that of an ordinary account.
	RequestsPerSecond uint32 `cbor:"6,keyasint,omitzero"`
	FromSettings      bool   `cbor:"7,keyasint,omitzero"` // the operator's settings have it, so no owner can change it
	Provider          string `cbor:"8,keyasint,omitzero"` // see payment.Connector.Name; never empty in the directory
}

// StoredAccount is a payment account as the directory has it.
type StoredAccount struct {
	Account PaymentAccount  `cbor:"1,keyasint,omitzero"`
	Keys    EncryptedSecret `cbor:"2,keyasint,omitempty"` // the secret key and the secrets of webhooks
	Version uint64          `cbor:"3,keyasint,omitzero"`  // the directory's log index of its last change
	// Maker is the author who has connected or confirmed it last, as in Member; empty for an operator. In the answer to a read, it
	// is set only if that user is no longer an owner: the account may then be that person's own.
	Maker string `cbor:"4,keyasint,omitzero"`
}

// Limits of payment accounts. An organization has at most holdfast.PaymentAccountsMax.
const (
	// AllPaymentAccountsMax is for all organizations together, because each payment frontend has a worker for each.
	AllPaymentAccountsMax  = 200
	PublishableKeyBytesMax = 255
	MethodsMax             = 32
	RequestsPerSecondMax   = 10_000
)

// Limits for one organization.
const (
	NameMax              = 100  // characters
	TextMax              = 1000 // characters
	NameBytesMax         = utf8.UTFMax * NameMax
	TextBytesMax         = utf8.UTFMax * TextMax
	URLBytesMax          = 1000
	DefaultBytesMax      = 1000 // of each text of Defaults
	LogoBytesMax         = 128 << 10
	TranslationBytesMax  = 24 << 10 // of an original, and of its translation; an event's description must fit
	TranslationsBytesMax = 512 << 10
	InvitationsMax       = 100
	WebhooksMax          = 5
	TopicsMax            = 64
	// DeliveriesMax is how many deliveries of a webhook are kept. Up to FailuresKept failed ones outlast newer successes.
	DeliveriesMax = 200
	FailuresKept  = 150
)
