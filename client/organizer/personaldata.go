package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const personHelp = `ORDER names the person: an order stands for its buyer. For a friend who holds a ticket, give the id of the transfer,
for an open payment link or bank transfer that of the hold, and for a subscriber without an order theirs. "order search" prints them.`

// ExportBuyer answers a person's request for a copy of their personal data. It returns what an erasure would erase, with staff's
// notes. Tickets and amounts are in the orders that it names. The person is named as in GetCustomer.
var ExportBuyer = define[OrderRef, PersonalData](Row{Name: "exportBuyer", Route: "GET /events/{event}/orders/{order}/personal-data",
	Roles: Owners, Command: "order export-buyer",
	Summary: "Export a buyer's personal data, from all of their orders with you",
	Help:    personHelp + "\n\nThe table is an overview. Use -o json for all of the data.",
	Example: "holdfast order export-buyer hamlet K7M3QXA -o json",
	Columns: "kind event code name email",
	Needs:   MasterKeys,
})

// PersonalData is what an organization stores about one person.
type PersonalData struct {
	Items []PersonalRecord `json:"items"` // the one that the request names comes first
	// Address is what is recorded about their email address, if anything.
	Address *AddressRecord `json:"address,omitempty"`
}

// AddressRecord is what an organization knows of an email address, apart from its orders.
type AddressRecord struct {
	ConfirmedAt  time.Time `json:"confirmed_at,omitzero"` // when its owner first showed that they read its emails
	Consent      *Consent  `json:"consent,omitempty"`     // to marketing
	WithdrawnAt  time.Time `json:"withdrawn_at,omitzero"` // when they last asked for no marketing
	BouncedAt    time.Time `json:"bounced_at,omitzero"`
	ComplainedAt time.Time `json:"complained_at,omitzero"` // when they reported an email as spam; an erasure keeps only this
}

// PersonalRecord is what a person has entered in one place, and what staff have noted there.
type PersonalRecord struct {
	Kind          string            `json:"kind"`           // purchase, hold, transfer, waitlist_entry, ballot_entry or subscription
	Event         string            `json:"event"`          // for a purchase, the date on which it began
	Code          string            `json:"code,omitempty"` // of a purchase
	Name          string            `json:"name,omitempty"`
	Email         string            `json:"email,omitempty"`
	PreviousEmail string            `json:"previous_email,omitempty"` // before the latest correction
	Language      string            `json:"language,omitempty"`
	Billing       *Billing          `json:"billing,omitempty"`
	Answers       []Answer          `json:"answers,omitempty"`
	Notes         []Note            `json:"notes,omitempty"`
	Metadata      map[string]string `json:"metadata,omitempty"` // of a purchase
	Campaign      string            `json:"campaign,omitempty"` // the UTM parameters of the link by which they came
	Consent       *Consent          `json:"consent,omitempty"`  // to marketing
	Payers        []Payer           `json:"payers,omitempty"`   // from bank statements
	// KeptUntilYear is set if the buyer is erased. The name or the billing details are then what their invoices keep until that year ends.
	KeptUntilYear int `json:"kept_until_year,omitempty"`
}

// Payer is the other party of a bank entry that was booked on a purchase. It can be another person than the buyer.
type Payer struct {
	BookedOn string `json:"booked_on"`
	Name     string `json:"name,omitempty"`
	IBAN     string `json:"iban"`
}

// PreviewErasure says whom EraseBuyer would erase, and what that would affect. It changes nothing.
var PreviewErasure = define[OrderRef, ErasurePreview](Row{Name: "previewErasure", Route: "GET /events/{event}/orders/{order}/erasure",
	Roles: Owners, Command: "order erase-buyer",
	Summary: "Show whom an erasure would erase, and what it would affect",
	Needs:   MasterKeys,
})

// ErasurePreview names a person, and has the records that ExportBuyer has.
type ErasurePreview struct {
	Name       string           `json:"name,omitempty"` // or else that of the invoice's addressee
	Email      string           `json:"email,omitempty"`
	Records    []AffectedRecord `json:"records"`
	Subscribed bool             `json:"subscribed,omitempty"` // they would leave the mailing list
}

// AffectedRecord is a record of personal data, with what depends on it.
type AffectedRecord struct {
	Kind  string `json:"kind"` // as in PersonalRecord
	Event string `json:"event"`
	Title string `json:"title"`
	Date  string `json:"date,omitempty"` // its start and place
	Code  string `json:"code,omitempty"`
	Name  string `json:"name,omitempty"`
	// Tickets counts the person's valid tickets. They stay valid.
	Tickets int `json:"tickets,omitempty"`
	// Due is what the person still has to pay, and Owed what they are to get back. Neither changes, but they get no more emails.
	Due  *holdfast.Money `json:"due,omitempty"`
	Owed *holdfast.Money `json:"owed,omitempty"`
	// Vouchers has the balance of each gift voucher that is not used up. They stay valid, but cannot be sent again.
	Vouchers []holdfast.Money `json:"vouchers,omitempty"`
	// Invoices has the numbers of invoices and their credit notes. They keep their addressee until the end of KeptUntilYear.
	Invoices      []string `json:"invoices,omitempty"`
	KeptUntilYear int      `json:"kept_until_year,omitempty"`
	// Effects says all this in English sentences, and what else would happen, such as that a payment link is cancelled.
	Effects []string `json:"effects,omitempty"`
}

// EraseBuyer erases a person's name, address and answers, and staff's notes, for good: where the request names them, as in
// GetCustomer, and wherever the organization has the same address, such as in other orders, waitlists and ballots. Tickets and amounts
// stay, and invoices keep their addressee for the years of seller.invoice_years. It is safe to repeat.
var EraseBuyer = define[OrderRef, Erasure](Row{Name: "eraseBuyer", Route: "POST /events/{event}/orders/{order}/erase-buyer",
	Roles: Owners, Command: "order erase-buyer",
	Summary: "Erase a buyer's personal data permanently, in all of their orders with you",
	Help:    personHelp + "\n\nAt a terminal it first names the person and what the erasure affects, and asks.",
	Needs:   MasterKeys,
})

// Erasure says what was erased.
type Erasure struct {
	Records int `json:"records"` // purchases, holds, transfers, and entries of waitlists and ballots
	Events  int `json:"events"`
	// False if a node is down. It destroys its keys when it is back.
	Complete bool `json:"complete"`
}
