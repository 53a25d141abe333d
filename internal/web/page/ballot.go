package page

import (
	"io"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// BallotTimes says when a ballot takes entries. It is neither Open nor Closed before it opens.
type BallotTimes struct {
	OpensMs, ClosesMs int64 // Unix milliseconds
	Zone              *time.Location
	Open, Closed      bool
}

// BallotView is the page of a ballot: /e/EVENT/ballot.
type BallotView struct {
	Frame
	Event EventHead // of the date on which the entry was offered seats, if it was
	Sale  Sale
	// Path is this page's URL, to which its forms go. ReceiptURL is that of the entry's receipt.
	Path, ReceiptURL string

	State                     holdfast.BallotState
	Ended                     bool  // no entry can get seats any more
	OpensMs, ClosesMs, DrawMs int64 // Unix milliseconds; DrawMs is 0 until the ballot is sealed
	IsDue                     bool  // the time of the draw has come
	PayWithin                 string
	Entries, Winners, Seats   int
	Banned                    int   // entries that staff have excluded
	AbandonedMs               int64 // see holdfast.Ballot.AbandonedAt
	// Digest and RecordURL are empty until the ballot is sealed. Beacon is as in Draw.
	Digest, RecordURL, Beacon string

	Entrant   Entrant
	Challenge Challenge    // for a new entry, and for an email
	Entry     *BallotEntry // nil if the visitor has none, or is not known
	Form      *BallotForm  // nil unless the visitor can enter, or change their entry
}

// Entrant says who the visitor of a ballot's page is, and how they can sign in.
type Entrant struct {
	Known bool
	Email string // their confirmed address; may be empty
	// ByEmail is true if entrants confirm an email address. Otherwise they sign in at SignIn or, if that is empty, come from
	// another shop.
	ByEmail bool
	SignIn  string
	// Unavailable is true if the shop cannot send the link, or cannot store an address.
	Unavailable  bool
	Confirmation *Confirmation // nil unless the visitor waits for an email
}

// BallotEntry is the visitor's entry in a ballot.
type BallotEntry struct {
	State    holdfast.BallotEntryState
	Wish     []Fact
	Position int   // from 1; 0 until the draw
	Won      bool  // the offer is of the draw, and not of returned seats
	Offer    *Hold // while it can be bought
	MayLeave bool
	Obstacle string // why the entry can get no tickets; usually empty

	OfferCancelled bool // it waits again, because the date of its offer was cancelled
}

// Fact is one line of a description.
type Fact struct{ Label, Text string }

// BallotForm is the form with which a visitor enters a ballot, or changes their entry.
type BallotForm struct {
	Wish WishForm
	// NeedsCode is true if the phase is for holders of an access code, and AcceptsCode if one is optional.
	NeedsCode, AcceptsCode bool
	Code                   string // what the visitor has typed
	Refused                bool   // the form has the values that the shop has just refused
}

// Screen names what the page says first.
func (v BallotView) Screen() string {
	switch {
	case v.State == holdfast.BallotUpcoming:
		return "upcoming"
	case v.State == holdfast.BallotOpen && v.Entry == nil:
		return "open"
	case v.State == holdfast.BallotOpen:
		return "entered"
	case v.State == holdfast.BallotAbandoned:
		return "abandoned"
	case v.Entry != nil && v.Entry.State == holdfast.BallotWithdrawn:
		return "withdrawn"
	case v.State != holdfast.BallotDecided:
		return "drawing"
	case v.Entries == 0:
		return "empty"
	case v.Entry == nil:
		return "decided"
	case v.Entry.State == holdfast.BallotBought:
		return "bought"
	case v.Entry.Offer != nil:
		return "offered"
	case v.Entry.State == holdfast.BallotOffered, v.Entry.State == holdfast.BallotMissed:
		return "missed"
	case v.Ended:
		return "ended"
	}
	return "waiting"
}

// IsDecided reports whether every entry has its result.
func (v BallotView) IsDecided() bool { return v.State == holdfast.BallotDecided }

// ballotReloadsPerSecond is how many reloads the pages of one ballot cause if every entrant keeps theirs open.
const ballotReloadsPerSecond = 5000

// SpreadSeconds returns the time over which the entrants' reloads are spread.
func (v BallotView) SpreadSeconds() int { return 2 + v.Entries/ballotReloadsPerSecond }

// AsksWho reports whether the page asks the visitor to sign in.
func (v BallotView) AsksWho() bool {
	switch v.Screen() {
	case "open", "drawing", "decided":
		return !v.Entrant.Known
	}
	return false
}

// Ballot renders the page of a ballot.
func (p *Pages) Ballot(w io.Writer, v BallotView) error { return p.write(w, "ballot", &v.Frame, v) }
