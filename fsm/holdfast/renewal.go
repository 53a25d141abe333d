package holdfast

import (
	"encoding/binary"
	"slices"
)

// A renewal gives the holders of a source event, such as last season, the first right to their own seats in a target event. A right
// belongs to a ticket of the source, and so to whoever holds that ticket now. The target stores no personal data for it.

// Limits of a renewal.
const (
	RenewalSourcesMax = 8
	RightsMax         = 200_000 // in one target
	WishesMax         = 50_000  // orders in one ballot
	RightsPerReadMax  = 1000
)

// RenewalState says how far a renewal has come. The numbers are stored.
type RenewalState uint8

// The states of a renewal, in the order in which it passes through them.
const (
	RenewalOpen      RenewalState = 1 // rights can be claimed
	RenewalSealed    RenewalState = 2 // the ballot of wishes awaits its draw
	RenewalMoving    RenewalState = 3 // its winners get their seats
	RenewalReleasing RenewalState = 4 // the seats that are left go to the waitlist, and on sale
	RenewalEnded     RenewalState = 5
)

var renewalStateNames = []string{"", "open", "sealed", "moving", "releasing", "ended"}

func (s RenewalState) String() string { return enumName(renewalStateNames, "renewal_state_", uint8(s)) }

// Renewal is the renewal of one target event.
type Renewal struct {
	Event      EventID
	State      RenewalState
	Sources    []EventID
	DeadlineMs int64 // Unix milliseconds
	RemindMs   int64 // when the reminder is due; 0 once it has begun
	// IsIncomplete is true from a start until its last rights have arrived. If it stays so, the start must be repeated.
	IsIncomplete bool
	// AwaitsPublication says that no email is sent, because the target is a draft.
	AwaitsPublication bool

	Holders                   int
	Rights, Claimed, Declined int // seats
	Unsent                    int // seats whose holder's email is not in the outbox yet

	Wishes Wishes `cbor:",omitzero"`
	// The other fields are those of the sealed ballot of wishes: see draw.WishBallot.
	Entries, Winners int    `cbor:",omitzero"`
	Digest           []byte `cbor:",omitempty"`
	Round            uint64 `cbor:",omitzero"`
	DrawMs           int64  `cbor:",omitzero"` // from when it can be drawn
}

// Wishes says whether holders can wish for a better place, and where the randomness of their ballot comes from. The numbers are stored.
type Wishes uint8

// The choices for wishes.
const (
	NoWishes       Wishes = 0
	WishesByBeacon Wishes = 1 // drand's quicknet
	WishesBySite   Wishes = 2
)

var wishesNames = []string{"", "drand", "site"}

func (w Wishes) String() string { return wishesNames[min(w, WishesBySite)] }

// ParseWishes is the inverse of String.
func ParseWishes(name string) (_ Wishes, ok bool) {
	at := slices.Index(wishesNames, name)
	return Wishes(max(at, 0)), at >= 0
}

// A Place is a section or a tier that a holder wishes for. Zero is none.
type Place uint16

// Places are a holder's choices, the first first.
type Places [3]Place

const firstTierPlace Place = 0xF000

// SectionPlace returns the place of a section.
func SectionPlace(section SectionIndex) Place { return Place(section) + 1 }

// TierPlace returns the place of a tier.
func TierPlace(tier TierIndex) Place { return firstTierPlace + Place(tier) }

// Index returns the index of the section or the tier.
func (p Place) Index() (_ int, isTier bool) {
	if p >= firstTierPlace {
		return int(p - firstTierPlace), true
	}
	return int(p) - 1, false
}

// WishState says what has become of a wish that is in the ballot. The numbers are stored.
type WishState uint8

// The states of a wish.
const (
	WishEntered WishState = 1
	WishMoved   WishState = 2
	WishOffered WishState = 3 // its seats cost more, so its buyer has got a payment link
	WishFailed  WishState = 4 // it has won, but its order could not be changed
	WishLost    WishState = 5
)

var wishStateNames = []string{"", "entered", "moved", "offered", "failed", "lost"}

func (s WishState) String() string { return wishStateNames[min(s, WishLost)] }

// RightState says what has become of a first right.
type RightState uint8

// The states of a first right.
const (
	RightOpen       RightState = iota + 1 // its seat is reserved
	RightInCheckout                       // a hold has its seat; if that ends unsold before the deadline, it is open again
	RightClaimed                          // its seat was sold, even if it has been refunded since
	RightDeclined
	RightExpired
)

var rightStateNames = []string{"", "open", "in_checkout", "claimed", "declined", "expired"}

func (s RightState) String() string { return enumName(rightStateNames, "right_state_", uint8(s)) }

// RightStateNames returns the names of all states.
func RightStateNames() []string { return slices.Clone(rightStateNames[1:]) }

// Right is the first right of one ticket to one seat.
type Right struct {
	Ticket TicketID // of a source
	Seat   SeatIndex
	Type   PriceTypeIndex
	State  RightState
	// IsFixed is set in RightInCheckout if a payment or a bank transfer has begun, so that another claim cannot replace the hold.
	IsFixed bool      `cbor:",omitzero"`
	Order   OrderCode `cbor:",omitzero"` // that has claimed it; public frontends do not get it
	Wish    Places    `cbor:",omitzero"`
	// WishState is set on the right by which an order has entered the ballot.
	WishState WishState `cbor:",omitzero"`
}

// CanBeAnswered reports whether the right can be claimed or declined while its renewal is open.
func (r Right) CanBeAnswered() bool {
	return r.State == RightOpen || r.State == RightInCheckout && !r.IsFixed
}

// reservationPrefix is an impossible expiry time, like emailedOfferPrefix.
var reservationPrefix = [2]byte{0xFF, 0xE7}

// ReservationID returns the id of the hold that keeps the seat of an event's first right. position counts the rights from 0.
func ReservationID(event EventID, position uint32) HoldID {
	var id CommandID
	copy(id[:], reservationPrefix[:])
	binary.BigEndian.PutUint32(id[12:], position)
	return HoldID(id.ForEvent(event))
}

// IsReservation reports whether id comes from ReservationID.
func (id HoldID) IsReservation() bool { return [2]byte(id[:]) == reservationPrefix }

// RightPosition is the inverse of ReservationID.
func (id HoldID) RightPosition() uint32 { return binary.BigEndian.Uint32(id[12:]) }
