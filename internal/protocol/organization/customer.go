package organization

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// CustomersMax limits the customers of one organization that have a record.
const CustomersMax = 2_000_000

// Customer is what an organization knows of an email address, apart from its orders and tickets. An address of which it knows
// nothing has a record with only Address set, which is not stored. Times are in Unix ms, and 0 means never.
type Customer struct {
	Address holdfast.EmailHash `cbor:"1,keyasint,omitzero"`
	// ConfirmedMs is when the owner first showed that they read the address's emails.
	ConfirmedMs int64 `cbor:"2,keyasint,omitzero"`
	// Consent is the latest that counts. It stays as a proof when it is withdrawn.
	Consent      Consent `cbor:"3,keyasint,omitzero"`
	WithdrawnMs  int64   `cbor:"4,keyasint,omitzero"` // the latest withdrawal, which may be older than Consent
	BouncedMs    int64   `cbor:"5,keyasint,omitzero"` // the latest bounce, unless the owner has confirmed the address since
	ComplainedMs int64   `cbor:"6,keyasint,omitzero"` // the first report of spam
}

// ConsentWordingBytesMax has room for the label of any question.
const ConsentWordingBytesMax = 1020

// Consent is a customer's opt-in to marketing, with its proof.
type Consent struct {
	GivenMs int64 `cbor:"1,keyasint,omitzero"` // when they ticked the box
	// ConfirmedMs is when the owner of the address confirmed the consent. It is 0 in one from v0.1.0, which did not ask.
	ConfirmedMs int64  `cbor:"2,keyasint,omitzero"`
	Wording     string `cbor:"3,keyasint,omitzero"` // of the box, in their language
	// Event, which is a name, and Order are those of the purchase with which the consent was given, if any.
	Event string           `cbor:"4,keyasint,omitzero"`
	Order holdfast.OrderID `cbor:"5,keyasint,omitzero"`
	// Person has the address, the name and the language. It is encrypted with the holdfast.PersonKey that has Key as its hold.
	Person []byte          `cbor:"6,keyasint,omitempty"`
	Key    holdfast.HoldID `cbor:"7,keyasint,omitzero"`
}

// IsZero reports whether no consent was given.
func (c Consent) IsZero() bool { return c.GivenMs == 0 }

// SinceMs returns the time from which the consent counts.
func (c Consent) SinceMs() int64 { return max(c.GivenMs, c.ConfirmedMs) }

// IsSubscribed reports whether a consent stands. After a report of spam, only one that was confirmed later does.
func (c *Customer) IsSubscribed() bool {
	return c.Consent.SinceMs() > c.WithdrawnMs && (c.ComplainedMs == 0 || c.Consent.ConfirmedMs > c.ComplainedMs)
}

// HasBounced reports whether a bounce still counts at a time.
func (c *Customer) HasBounced(nowMs int64) bool {
	return c.BouncedMs != 0 && nowMs-c.BouncedMs < BounceLifeMs
}
