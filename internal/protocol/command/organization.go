package command

import (
	"cmp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file has the commands with which the directory stores the records of package organization. Each is safe to repeat.

// PutProfile replaces an organization's profile. It is refused with holdfast.ProfileChanged unless Version is the
// current one, or the profile is already the same.
type PutProfile struct {
	Header       `cbor:"-"`
	Organization string               `cbor:"1,keyasint,omitzero"`
	Version      uint32               `cbor:"2,keyasint,omitzero" audit:"-"`
	Profile      organization.Profile `cbor:"3,keyasint,omitzero"`
	// Logo: the bytes of Profile.Logo. If it is empty, the stored ones stay.
	Logo []byte `cbor:"4,keyasint,omitempty" audit:"logo_bytes"`
}

var _ = declare[PutProfile](62, "put_profile", owners, directory|long|audited|needsOwner)

func (c *PutProfile) organizationName() string { return c.Organization }

func (c *PutProfile) Validate() error {
	p := &c.Profile
	return cmp.Or(
		validOrganization(c.Organization),
		validText("name", p.Name, 0, organization.NameBytesMax),
		validText("colour", p.Colour, 0, len("#rrggbb")),
		validText("email", p.Email, 0, holdfast.EmailBytesMax),
		validLines("welcome", p.Welcome, 0, organization.TextBytesMax),
		validLines("order_note", p.OrderNote, 0, organization.TextBytesMax),
		validLines("signature", p.Signature, 0, organization.TextBytesMax),
		validLines("footer", p.Footer, 0, organization.TextBytesMax),
		validText("legal_notice_url", p.LegalNoticeURL, 0, organization.URLBytesMax),
		validText("privacy_url", p.PrivacyURL, 0, organization.URLBytesMax),
		validText("terms_url", p.TermsURL, 0, organization.URLBytesMax),
		validText("language", p.Language, 0, holdfast.NameBytesMax),
		validText("logo", p.Logo.Hash, 0, holdfast.NameBytesMax),
		inRange("logo", p.Logo.Ink, organization.AnyInk, organization.LightInk),
		inRange("logo", len(c.Logo), 0, organization.LogoBytesMax),
		validDefaults(&p.Defaults),
	)
}

func validDefaults(d *organization.Defaults) (err error) {
	for _, text := range []string{d.SellerName, d.SellerAddress, d.SellerTaxID, d.SellerPayTo, d.TaxPercent,
		d.TaxPercentFees, d.TaxPercentAddOns, d.Currency, d.FeeName, d.FeePerSeat, d.FeePerOrder, d.FeePercent, d.Terms,
		d.TermsURL} {
		err = cmp.Or(err, validText("defaults", text, 0, organization.DefaultBytesMax))
	}
	return err
}

// validLines is validText for a text that may have several lines.
func validLines(field, s string, least, most int) error {
	return validText(field, strings.ReplaceAll(s, "\n", " "), least, most)
}

// PutTranslations adds or replaces translations, and deletes those whose Text is empty. Others stay.
type PutTranslations struct {
	Header       `cbor:"-"`
	Organization string                     `cbor:"1,keyasint,omitzero"`
	Translations []organization.Translation `cbor:"2,keyasint,omitempty"`
}

var _ = declare[PutTranslations](58, "put_translations", owners, directory|long|audited|needsOwner)

func (c *PutTranslations) organizationName() string { return c.Organization }

func (c *PutTranslations) Validate() error {
	err := validOrganization(c.Organization)
	bytes := 0
	for _, t := range c.Translations {
		bytes += t.Bytes()
		err = cmp.Or(err,
			validText("language", t.Language, 1, holdfast.NameBytesMax),
			validLines("original", t.Original, 1, organization.TranslationBytesMax),
			validLines("text", t.Text, 0, organization.TranslationBytesMax))
	}
	return cmp.Or(err, inRange("translations", bytes, 0, organization.TranslationsBytesMax))
}

// PutInvitation invites a person, or replaces the invitation. The role NoRole revokes it.
type PutInvitation struct {
	Header    `cbor:"-"`
	User      holdfast.User `cbor:"1,keyasint,omitzero"`
	ExpiresMs int64         `cbor:"2,keyasint,omitzero"`
}

var _ = declare[PutInvitation](63, "put_invitation", owners, directory|audited|needsOwner)

func (c *PutInvitation) organizationName() string { return c.User.Organization }

func (c *PutInvitation) Validate() error { return (&PutUser{User: c.User}).Validate() }

// AnswerInvitation ends an invitation, and gives the person its role if they accept. The frontend has checked that the
// person owns the address.
type AnswerInvitation struct {
	Header       `cbor:"-"`
	Organization string `cbor:"1,keyasint,omitzero"`
	Email        string `cbor:"2,keyasint,omitzero"`
	Accept       bool   `cbor:"3,keyasint,omitzero"`
}

var _ = declare[AnswerInvitation](69, "answer_invitation", paymentFrontends, directory|audited)

func (c *AnswerInvitation) organizationName() string { return c.Organization }

func (c *AnswerInvitation) Validate() error {
	return (&PutUser{User: holdfast.User{Organization: c.Organization, Email: c.Email}}).Validate()
}

// PutWebhook adds or changes a webhook. An empty URL deletes it with its deliveries.
type PutWebhook struct {
	Header       `cbor:"-"`
	Organization string               `cbor:"1,keyasint,omitzero"`
	Webhook      organization.Webhook `cbor:"2,keyasint,omitzero"`
	// Secret: if it is empty, the webhook must exist, and keeps its secret.
	Secret organization.EncryptedSecret `cbor:"3,keyasint,omitempty" audit:"secret"`
}

var _ = declare[PutWebhook](84, "put_webhook", owners, directory|audited|needsOwner)

func (c *PutWebhook) organizationName() string { return c.Organization }

func (c *PutWebhook) Validate() error {
	w := &c.Webhook
	err := cmp.Or(
		validOrganization(c.Organization),
		validText("webhook", w.ID, 1, holdfast.NameBytesMax),
		validText("url", w.URL, 0, organization.URLBytesMax),
		inRange("topics", len(w.Topics), 0, organization.TopicsMax),
		inRange("secret", len(c.Secret), 0, organization.EncryptedSecretBytesMax),
	)
	for _, topic := range w.Topics {
		err = cmp.Or(err, validText("topics", topic, 1, holdfast.NameBytesMax))
	}
	return err
}

// RecordDelivery stores the result of one try to send a message to a webhook.
type RecordDelivery struct {
	Header       `cbor:"-"`
	Organization string                `cbor:"1,keyasint,omitzero"`
	Webhook      string                `cbor:"2,keyasint,omitzero"`
	Delivery     organization.Delivery `cbor:"3,keyasint,omitzero"`
}

var _ = declare[RecordDelivery](59, "record_delivery", paymentFrontends, directory)

func (c *RecordDelivery) organizationName() string { return c.Organization }

func (c *RecordDelivery) Validate() error {
	d := &c.Delivery
	return cmp.Or(
		validOrganization(c.Organization),
		validText("webhook", c.Webhook, 1, holdfast.NameBytesMax),
		validText("message", d.Message, 1, holdfast.NameBytesMax),
		validText("event", d.EventName, 0, holdfast.NameBytesMax),
		validText("order", d.OrderCode, 0, holdfast.NameBytesMax),
		validText("result", d.Result, 0, holdfast.NameBytesMax),
		inRange("tickets", len(d.Tickets), 0, holdfast.UnitsPerOrderMax),
	)
}

// RecordEmailProblem stores a bounce or a complaint: see organization.EmailProblem. A repeat adds no entry.
type RecordEmailProblem struct {
	Header       `cbor:"-"`
	Organization string             `cbor:"1,keyasint,omitzero"`
	Address      holdfast.EmailHash `cbor:"2,keyasint,omitzero"`
	Complaint    bool               `cbor:"3,keyasint,omitzero"`
	Transfer     holdfast.OrderID   `cbor:"4,keyasint,omitzero"` // ignored in a complaint
}

var _ = declare[RecordEmailProblem](39, "record_email_problem", frontends, directory)

func (c *RecordEmailProblem) organizationName() string { return c.Organization }

func (c *RecordEmailProblem) Validate() error {
	if c.Address == (holdfast.EmailHash{}) {
		return malformed("address", "it is missing")
	}
	return validOrganization(c.Organization)
}

// PutPaymentAccount adds an organization's own payment account, or replaces its keys and settings. Without a
// publishable key it removes the account.
type PutPaymentAccount struct {
	Header  `cbor:"-"`
	Account organization.PaymentAccount  `cbor:"1,keyasint,omitzero"`
	Keys    organization.EncryptedSecret `cbor:"2,keyasint,omitempty" audit:"secret"`
	// Author is the owner for whom a frontend sends the command, as in the audit log; empty for an operator.
	Author string `cbor:"3,keyasint,omitzero" audit:"for"`
	// Confirm only makes Author the maker of the stored account with this id.
	Confirm bool `cbor:"4,keyasint,omitzero"`
}

// An owner may not send this: only a frontend can know that the keys are those of the account that it names.
var _ = declare[PutPaymentAccount](54, "put_payment_account", paymentFrontends, directory|audited)

func (c *PutPaymentAccount) organizationName() string { return c.Account.Organization }

func (c *PutPaymentAccount) Validate() error {
	a := &c.Account
	err := cmp.Or(
		validOrganization(a.Organization),
		validText("account", a.ID, 1, holdfast.NameBytesMax),
		validText("provider", a.Provider, 0, holdfast.NameBytesMax),
		inRange("mode", a.Mode, 0, holdfast.ModeLive),
		validText("publishable_key", a.PublishableKey, 0, organization.PublishableKeyBytesMax),
		inRange("methods", len(a.Methods), 0, organization.MethodsMax),
		inRange("requests_per_second", a.RequestsPerSecond, 0, organization.RequestsPerSecondMax),
		inRange("keys", len(c.Keys), 0, organization.EncryptedSecretBytesMax),
		validText("author", c.Author, 0, 512),
	)
	for _, method := range a.Methods {
		err = cmp.Or(err, validText("methods", method, 1, holdfast.NameBytesMax))
	}
	return err
}
