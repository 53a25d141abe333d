package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// GetCustomer returns what the buyer of an order has bought from the organization under the same email address, in all events, and the
// tickets that friends have transferred to them. In place of an order, the id of a transfer names its friend, the hold of a payment link
// or a bank transfer its customer, and the id of a subscriber that person. FindOrders returns these.
var GetCustomer = define[OrderRef, Customer](Row{Name: "getCustomer", Route: "GET /events/{event}/orders/{order}/customer",
	Roles: OrderReaders, Command: "order customer", Needs: MasterKeys,
	Summary: "Show a buyer's purchases in all events, and their consent to marketing",
})

// Customer is a buyer across events.
type Customer struct {
	Name      string `json:"name"`
	Email     string `json:"email"`
	Addressee string `json:"addressee,omitempty"` // of the invoice of the order that the request names
	// EmailConfirmedAt is when they first showed that the address is theirs; absent if they have not.
	EmailConfirmedAt time.Time `json:"email_confirmed_at,omitzero"`
	// "bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.
	EmailProblem string `json:"email_problem,omitempty"`
	// Consent is the latest to marketing that counts or has counted; absent if none.
	Consent *Consent `json:"consent,omitempty"`
	// ConsentUnconfirmed says that the box for marketing was ticked with this purchase, and does not count yet.
	ConsentUnconfirmed bool `json:"consent_unconfirmed,omitempty"`
	// Spent has what their orders have earned after refunds, in each currency. Imported orders have earned nothing.
	Spent []holdfast.Money `json:"spent"`
	// Orders has those of the newest events first: at most 1,000, and HasMore says whether there are others.
	Orders    []CustomerOrder `json:"orders"`
	HasMore   bool            `json:"has_more,omitempty"`
	Purchases int             `json:"purchases"` // to which these orders belong
	// Received has other buyers' orders, each with only the tickets that this customer holds, and no amount. It counts towards the limit.
	Received []CustomerOrder `json:"received,omitempty"`
}

// CustomerOrder is an order of a customer, in short.
type CustomerOrder struct {
	Event   string    `json:"event"`
	Title   string    `json:"title"`
	Date    string    `json:"date"` // its start and place
	Order   string    `json:"order"`
	Code    string    `json:"code"`
	SoldAt  time.Time `json:"sold_at"`
	Status  string    `json:"status"`
	Tickets int       `json:"tickets"`  // valid ones, without add-ons
	Used    int       `json:"attended"` // tickets that were checked in
	// Amount is what it has earned after refunds or, if it is imported, what its tickets have cost elsewhere.
	Amount   holdfast.Money `json:"amount"`
	Imported bool           `json:"imported,omitempty"`
	Purchase string         `json:"purchase"` // the id of its purchase's first order
	// Transferred and TransferredUsed count those of the valid tickets, and of those checked in, that other people hold.
	Transferred     int `json:"transferred,omitempty"`
	TransferredUsed int `json:"transferred_attended,omitempty"`
}

// Consent is an opt-in to marketing.
type Consent struct {
	At      time.Time `json:"at"`
	Wording string    `json:"wording"` // of the box that the buyer has ticked, in their language
	Event   string    `json:"event"`   // empty if it was given without a purchase
	// ConfirmedAt is when the owner of the address confirmed it. v0.1.0 did not ask for that.
	ConfirmedAt time.Time `json:"confirmed_at,omitzero"`
	WithdrawnAt time.Time `json:"withdrawn_at,omitzero"` // a report of spam is a withdrawal too
}

// WithdrawConsent records that the buyer of an order wants no marketing from the organization. Only they can give a new
// consent. It is safe to repeat.
var WithdrawConsent = define[OrderRef, Customer](Row{Name: "withdrawConsent", Route: "POST /events/{event}/orders/{order}/unsubscribe",
	Roles: Owners.And(holdfast.RoleBoxOffice, holdfast.RoleSupport), Command: "order unsubscribe", Needs: MasterKeys,
	Summary: "Withdraw a buyer's consent to marketing",
})

// ExportMailingList downloads each email address whose consent to marketing stands, once. It has the proof of the latest consent, and
// a link with which the customer can withdraw it. Addresses that have bounced within 90 days are left out.
var ExportMailingList = define[MailingListRequest, File](Row{Name: "exportMailingList", Route: "GET /mailing-list",
	Roles: Owners, Command: "report mailing-list", Needs: MasterKeys | Secret,
	Summary: "Download all buyers who have agreed to marketing",
	Example: "holdfast report mailing-list -o csv > subscribers.csv",
})

// MailingListRequest names a format.
type MailingListRequest struct {
	Format string `json:"-" query:"format"` // csv, xlsx, or json, which is the default
}
