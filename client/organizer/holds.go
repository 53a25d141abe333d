package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// CreateHold holds seats as a buyer would: all of them or none, while the sale is open, and within the buyer's limits.
var CreateHold = define[HoldRequest, Hold](Row{Name: "createHold", Route: "POST /events/{event}/holds",
	Roles: SeatManagers, Command: "hold create",
	Summary: "Hold seats for a buyer: all of them or none",
	Example: `holdfast hold create hamlet --buyer ada --best 2 --tier "Lower bowl"
holdfast hold create hamlet --buyer ada --seat 105/C/7 --seat 105/C/8
holdfast hold create hamlet --buyer ada --general 2 --section Floor`,
})

// HoldRequest asks for seats for a buyer.
type HoldRequest struct {
	EventAction
	Selection
	Buyer     string `json:"buyer,omitempty" help:"buyer_… or any text, which is hashed; by default a new buyer"`
	CommandID string `json:"command_id,omitempty" help:"retry a command whose outcome is unknown, if it had no idempotency key"`
}

// HoldAtBoxOffice holds seats past the waiting room, the phases of the sale and the limits for buyers. Sell takes the
// hold. Each call gives the hold its full time again.
var HoldAtBoxOffice = define[BoxOfficeHoldRequest, Hold](Row{Name: "holdAtBoxOffice",
	Route: "POST /events/{event}/box-office-holds", Roles: SeatManagers, Command: "hold box-office",
	Summary: "Hold seats for a customer of the box office, or change such a hold",
	Help:    `The hold bypasses the waiting room and purchase limits. "order sell --hold" sells it.`,
	Example: "holdfast hold box-office hamlet --best 2 --price-type adult,child",
})

// BoxOfficeHoldRequest asks for seats for a customer of the box office.
type BoxOfficeHoldRequest struct {
	EventAction
	// The selected tickets replace those of this hold. Its add-ons stay, unless they are selected.
	Hold string `json:"hold,omitempty" help:"change this hold instead of making a new one"`
	// The hold joins the basket of this one, on another date of the show. Selling the basket's first hold then sells all.
	Basket string `json:"basket,omitempty" help:"a hold on another date of the show, to sell both at once"`
	// Seats and standing tickets by their numbers, as a hold lists them. They come before the selection.
	SeatIndexes []holdfast.SeatIndex `json:"seat_indexes,omitempty" cli:"-"`
	Selection
	PriceTypes    []string `json:"price_types,omitempty" cli:"price-type,commas" help:"those of the tickets, in their order"`
	PriceMinor    *int64   `json:"price_minor,omitempty" help:"what the customer chooses to pay for each ticket that has a price range, such as 15.00"`
	DonationMinor *int64   `json:"donation_minor,omitempty" help:"what the customer donates on top, such as 5.00"`
	AccessCode    string   `json:"access_code,omitempty" help:"the customer's access code, for its price type and allocation; it counts as one use"`
	// Vouchers has the codes of gift vouchers that will pay for the hold, and RemoveVouchers the ids of those that no longer will.
	Vouchers       []string `json:"vouchers,omitempty" cli:"-"`
	RemoveVouchers []string `json:"remove_vouchers,omitempty" cli:"-"`
}

// HoldVoucher is a gift voucher that pays a part of a hold's amount.
type HoldVoucher struct {
	Voucher     string `json:"voucher"` // its id
	AmountMinor int64  `json:"amount_minor"`
	LeftMinor   int64  `json:"left_minor"` // what stays on it after the sale
}

// GetHold reads a hold. One that has expired or was released is refused.
var GetHold = define[HoldRef, Hold](Row{Name: "getHold", Route: "GET /events/{event}/holds/{hold}",
	Roles: FigureReaders, Command: "hold show",
	Summary: "Show a hold"})

// HoldRef names a hold.
type HoldRef struct {
	EventRef
	Hold string `json:"-" path:"hold"`
}

// SetHoldPriceType chooses the price type of seats of an open hold. New seats have the event's first price type.
var SetHoldPriceType = define[PriceTypeRequest, Hold](Row{Name: "setHoldPriceType",
	Route: "POST /events/{event}/holds/{hold}/price-type", Roles: SeatManagers, Command: "hold price",
	Summary: "Choose the price type of held seats, such as child",
	Args:    "EVENT HOLD TYPE",
	Example: "holdfast hold price hamlet hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 child --buyer ada --seat Stalls/C/7",
})

// PriceTypeRequest gives seats of a hold a price type.
type PriceTypeRequest struct {
	HoldAction
	PriceType string   `json:"price_type" cli:"type"`
	Seats     []string `json:"seats,omitempty" cli:"seat" help:"each as SECTION/ROW/NUMBER; by default all of the hold"`
}

// ReleaseHold ends a hold, so that its seats are on sale again.
var ReleaseHold = define[ReleaseRequest, ReleasedHold](Row{Name: "releaseHold",
	Route: "POST /events/{event}/holds/{hold}/release", Roles: SeatManagers, Command: "hold release",
	Summary: "Release a hold, so that its seats are on sale again",
	Help: `"hold show" prints the buyer. A hold in payment is released only with --cancel-payment. Money that still arrives
for the payment is refunded.`,
	Example: "holdfast hold release hamlet hold_0000018b0a5e4f1c9d2a6b3c8e7f0011 --buyer ada",
})

// HoldAction names a hold that an operation changes.
type HoldAction struct {
	EventAction
	Hold      string `json:"-" path:"hold"`
	Buyer     string `json:"buyer,omitempty" help:"as given when the hold was made; none for a hold of the box office"`
	CommandID string `json:"command_id,omitempty" help:"retry a command whose outcome is unknown, if it had no idempotency key"`
}

// ReleaseRequest names the hold to release.
type ReleaseRequest struct {
	HoldAction
	CancelPayment bool `json:"cancel_payment,omitempty" help:"even if the buyer is paying"`
}

// ReleasedHold is a hold that has ended.
type ReleasedHold struct {
	Hold  string `json:"hold"`
	State string `json:"state"`
}

// Hold is seats that are reserved for a time.
type Hold struct {
	Hold           string           `json:"hold"`
	Event          string           `json:"event"`
	Buyer          string           `json:"buyer"`
	State          string           `json:"state"`
	Seats          []Seat           `json:"seats"`
	Amount         holdfast.Money   `json:"amount"`
	Vouchers       []HoldVoucher    `json:"vouchers,omitempty"`
	Basket         []string         `json:"basket,omitempty"` // the holds that are sold together; amount is their total
	RemainingMs    int64            `json:"remaining_ms"`
	Attempt        holdfast.Attempt `json:"attempt,omitempty"`
	Extended       bool             `json:"extended,omitempty"`
	RemainingLimit int              `json:"remaining_limit,omitempty"` // how many more tickets the buyer may take
	Repeated       bool             `json:"repeated,omitempty"`        // the request had been executed before
	Shard          holdfast.ShardID `json:"shard"`
	Index          uint64           `json:"index"`
}
