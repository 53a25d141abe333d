package holdfast

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Ticket is one seat, general-admission ticket or add-on of an order. Its price type, tier and amounts are fixed at the
// sale. It stays in its order when it is refunded, and when its seat goes back on sale.
//
// A hold and a quote list the tickets that a sale would create. Their Status is 0.
type Ticket struct {
	Number TicketNumber
	Seat   SeatIndex      // the current seat or, if SeatReturned, the last one
	AddOn  bool           `cbor:",omitzero"` // an add-on such as parking, which admits nobody
	Tier   TierIndex      `cbor:",omitzero"` // the tier in which it was sold; reseating does not change it
	Type   PriceTypeIndex `cbor:",omitzero"`
	// Amounts.Total() is what the ticket cost, and what a refund of it gives back.
	Amounts Amounts
	TaxBps  uint16        `cbor:",omitzero"` // tax rate of its price, in basis points; a LedgerPart has that of its fees
	Status  TicketStatus  `cbor:",omitzero"`
	Actions TicketActions `cbor:",omitzero"` // see Order.Allows
	// Version starts at 0, and rises when the ticket is reseated, when it changes hands, and when the email
	// address of a buyer who has it is corrected. A ticket code of a lower version is no longer valid.
	Version      uint32 `cbor:",omitzero"`
	Refunded     bool   `cbor:",omitzero"` // also true if Status is TicketEventCancelled and the refund is recorded
	SeatReturned bool   `cbor:",omitzero"` // Seat went back on sale, and may belong to another order now
	// Ended is true if the ticket is gone for good: refunded, exchanged, or cancelled with its order. A ticket that is
	// suspended, or waits for its resale, has not ended.
	Ended bool `cbor:",omitzero"`
	// Continues is the number of the ticket that this one has replaced in an exchange, in the order that is linked as its
	// Origin. Original is the number, in the purchase's first order, of the ticket with which that chain of exchanges began.
	// Both are 0 in a first order, and for add-ons. The exception is a ticket of an imported order that lost an earlier one to a
	// conflict: Original is the number under which its name is stored.
	// The tickets of a basket are numbered through in Original, date after date, but those of its first order have none.
	Continues, Original TicketNumber `cbor:",omitzero"`

	// Days has the days on each of which the ticket enters once, and DaysEntered those on which it has. Both are empty if
	// it enters once in all.
	Days        DaySet `cbor:",omitzero"`
	DaysEntered DaySet `cbor:",omitzero"`
	// Inside is true if the ticket has entered and not left, and that day has not ended. Door and ScannedAt are those of its
	// latest scan in or out.
	Inside    bool      `cbor:",omitzero"`
	Door      string    `cbor:",omitzero"`
	ScannedAt time.Time `cbor:",omitzero"`
	// Holder is the transfer by which a friend has the ticket; zero if the buyer has it. Only the holder may see its code.
	Holder TransferID `cbor:",omitzero"`
	// TransferredVersion is the version that the ticket got when it was last transferred; 0 if it never was.
	TransferredVersion uint32 `cbor:",omitzero"`

	Season  *SeasonTicket   `cbor:",omitzero"` // nil unless it is a ticket of a season
	Voucher *VoucherBalance `cbor:",omitzero"` // nil unless it was sold by a voucher shop

	Import Import `cbor:",omitzero"`
	// ExternalCode is the barcode of this version, if it has one that is not signed. Only the holder may see it.
	ExternalCode string `cbor:",omitzero" json:"-"`
}

// Used reports whether the ticket has entered, even if it has left again.
func (t Ticket) Used() bool { return !t.ScannedAt.IsZero() }

// Valid reports whether the ticket can be used.
func (t Ticket) Valid() bool { return t.Status == TicketValid }

// TicketNumber is a ticket's position in its order, from 1 to UnitsPerOrderMax. It never changes.
type TicketNumber uint8

// TicketID identifies a ticket.
type TicketID struct {
	Order  OrderID      `cbor:"1,keyasint,omitzero"`
	Number TicketNumber `cbor:"2,keyasint,omitzero"`
}

// String returns the order's id, a hyphen and the ticket's number.
func (id TicketID) String() string { return id.Order.String() + "-" + strconv.Itoa(int(id.Number)) }

// ParseTicketID is the inverse of TicketID.String.
func ParseTicketID(s string) (TicketID, error) {
	orderText, numberText, _ := strings.Cut(s, "-")
	order, err := ParseOrderID(orderText)
	number, numberErr := strconv.ParseUint(numberText, 10, 8)
	if err != nil || numberErr != nil || number < 1 || number > UnitsPerOrderMax {
		return TicketID{}, fmt.Errorf("%q is not a ticket id: an order id, a hyphen, and a number from 1 to %d",
			s, UnitsPerOrderMax)
	}
	return TicketID{order, TicketNumber(number)}, nil
}

// TicketStatus says whether a ticket can be used, and if not, why. Only the shard decides it: see docs/concepts/money.md.
type TicketStatus uint8

// The statuses of a ticket. The numbers are sent on the wire.
const (
	TicketValid          TicketStatus = 1
	TicketUnpaid         TicketStatus = 2 // the capture has failed, the order was never paid, or it is ImportSuspended
	TicketDisputed       TicketStatus = 3 // the buyer's bank disputes the payment, or has taken it back
	TicketRefunded       TicketStatus = 4
	TicketEventCancelled TicketStatus = 5
	TicketReturned       TicketStatus = 6 // its seat is on sale again, and the refund follows when that is sold
	TicketExchanged      TicketStatus = 7 // replaced by a ticket of another order: see Order.Links

	// A season ticket has these statuses only at the door of a game.

	TicketNotCovered TicketStatus = 8 // it does not include the game
	TicketDetached   TicketStatus = 9 // the game has become a ticket of its own
)

var ticketStatusNames = []string{"", "valid", "unpaid", "disputed", "refunded", "event_cancelled", "returned", "exchanged",
	"not_covered", "detached"}

func (s TicketStatus) String() string { return enumName(ticketStatusNames, "ticket_status_", uint8(s)) }

// IsUsedReturn reports whether a returned ticket turns out to have entered. It is refunded only if staff decide so.
func (t Ticket) IsUsedReturn() bool { return t.Status == TicketReturned && t.Used() }
