package page

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// Challenge is a task that a visitor must solve before joining the queue. Kind is empty if there is none.
type Challenge struct {
	// Kind is the kind of bot check: "work" for a proof of work, or "captcha".
	Kind string
	// URL is where challenge.js fetches a proof of work when the form is sent.
	URL string
	// Without JavaScript, a visitor waits for the time Wait instead: on the page WaitURL or, if that is empty, before they send the
	// form with WaitToken.
	Wait, WaitURL, WaitToken string
	// Script is the URL of the captcha provider's script, and SiteKey identifies this site to the provider. The script
	// shows the captcha in the element whose CSS class is Class.
	Script, SiteKey, Class string
}

// JoinForm is the form that adds a visitor to the queue.
type JoinForm struct {
	// WalkIn is set if nobody waits. It is the name of the event to whose seats the form leads, or AnyDate.
	WalkIn string
	// Open is true if visitors can join now.
	Open bool
	// OpensInMs is the time until the queue opens, or 0 if it is already open or no time is set.
	OpensInMs int64
	OpensMs   int64 // opening time in Unix milliseconds
	Zone      *time.Location
	// NeedsEmail is true if joining requires an email address, to which a link is sent. NeedsAccount is true if the
	// visitor must first sign in at SignIn.
	NeedsEmail, NeedsAccount bool
	SignIn                   string
	// NeedsCode is true if visitors need an access code.
	NeedsCode    bool
	Challenge    Challenge
	Confirmation *Confirmation // nil unless the visitor waits for an email
}

// Confirmation is the form for the code that was emailed to the address Email. It leads on to the path To.
type Confirmation struct{ Email, To string }

// ListView is one page of a programme: / for the site, and /organizers/ORGANIZATION.
type ListView struct {
	Frame
	Shows []ListedShow
	// Searchable is true if the page has a search form, which goes to Path, and links to months. Search and Month, such
	// as 2027-03, are what the visitor has chosen; both may be empty.
	Searchable          bool
	Path, Search, Month string
	Months              []MonthLink
	Earlier, Later      string // URLs of the pages before and after this one; empty if there is none
	Organizers          []Link // to the programme of each organization, if there are several
	VoucherShops        []Link
}

// MonthLink leads to the part of a programme that is in one month.
type MonthLink struct {
	Link
	Current bool
}

// ListedShow groups the events that are performances of the same show, sorted by date. EventHead describes the first
// performance; its Where field is empty if the venues differ.
type ListedShow struct {
	EventHead
	Dates     []ListedEvent
	Seasons   []ListedEvent // those on offer
	MoreDates int           // number of later dates that Dates leaves out
}

// ListedEvent is one event in the list on the home page.
type ListedEvent struct {
	EventHead
	Sale Sale
	From holdfast.Money // lowest price
	// Day and Month are the start, for a calendar tile; both are empty without one.
	Day, Month string
	// When the next presale and the sale to everyone open, in Unix milliseconds; 0 unless that is still to come.
	PresaleMs, OnSaleMs int64
}

// IsSelling reports whether some visitors can buy tickets now.
func (e ListedEvent) IsSelling() bool {
	return e.Sale.State == holdfast.SaleOpen && e.Sale.Available > 0 && e.Sale.Ballot == nil
}

// EventView is an event's page: /e/EVENT.
type EventView struct {
	Frame
	NoWaitlist   bool // this visitor cannot join the waitlist
	IsOnWaitlist bool
	AddOns       []AddOn
	Event        EventHead
	// Ends is the time of day at which the event ends. Ends, Performers and the contact fields may be empty.
	Ends         string
	Performers   []string
	ContactName  string
	ContactEmail string
	Calendar     string         // URL of the iCalendar file
	OtherDates   []ListedEvent  // other dates of the same show
	Seasons      []ListedEvent  // those on offer that include this date
	Games        *SeasonGames   // nil unless the event is a season
	Structured   map[string]any // schema.org data for search engines
	Sale         Sale
	Tiers        []Tier
	// HasQueue is true if the event has a waiting room, InQueue if this visitor has joined it, and Admitted if the
	// visitor may choose seats.
	HasQueue, InQueue, Admitted bool
	// Phases are the current and the next phases of the sale. NeedsCode is true if the current phase requires an access
	// code.
	Phases    []Phase
	NeedsCode bool
	Join      JoinForm
	Draw      *Draw
	Results   []Link // to the ballots of earlier phases; the texts are the phases' names
	Hold      *Hold  // the visitor's open hold; may be nil
	// PerBuyer and PerHold are the maximum numbers of seats per person and per hold; 0 means no limit.
	PerBuyer, PerHold int
}

// From returns the lowest price at which a ticket is available, or the zero value if there is none.
func (v EventView) From() (lowest holdfast.Money) {
	for _, t := range v.Tiers {
		price := t.Price
		if t.Lowest.Currency != "" {
			price = t.Lowest
		}
		if t.Available > 0 && (lowest.Currency == "" || price.AmountMinor < lowest.AmountMinor) {
			lowest = price
		}
	}
	return lowest
}

// Phase is one stage of the sale, such as a members' presale.
type Phase struct {
	Name              string
	OpensMs, ClosesMs int64 // Unix time in milliseconds; ClosesMs is 0 if there is no end
	Open              bool
	Zone              *time.Location // the venue's time zone; nil means UTC
	// ForCodes is true if only buyers with an access code may buy in the phase. ForInvited is true if only buyers with
	// an invited email address may.
	ForCodes, ForInvited bool
	AttendedBefore       string       // the day, if the phase is for those who have attended before it
	Ballot               *BallotTimes // nil unless the phase is a ballot
}

// Screen says which screen the waiting room shows to a visitor. The HTTP API returns this value in its "page" field.
type Screen uint8

// The screens of the waiting room.
const (
	ScreenJoin        Screen = 0  // not in the queue: the form to join
	ScreenBeforeDraw  Screen = 1  // in the queue; the draw or the sale has not started
	ScreenWaiting     Screen = 2  // in the queue, with a known position
	ScreenTurn        Screen = 3  // the visitor's turn has come; they must enter within CallRemainingMs
	ScreenAdmitted    Screen = 4  // may choose seats
	ScreenRequeued    Screen = 5  // missed their turn, and was moved back a little in the queue
	ScreenBackOfQueue Screen = 6  // moved to the end: missed several turns, or a hold expired
	ScreenPurchased   Screen = 7  // has bought tickets
	ScreenLeft        Screen = 8  // left the queue
	ScreenSaleClosed  Screen = 9  // the sale has ended
	ScreenSoldOut     Screen = 10 // no seat is available, held or being paid for
)

// Availability estimates whether tickets will be left when it is the visitor's turn.
type Availability uint8

// The possible estimates of whether tickets will be left for a waiting visitor.
const (
	AvailabilityUnknown  Availability = 0
	AvailabilityLikely   Availability = 1
	AvailabilityPossible Availability = 2
	AvailabilityUnlikely Availability = 3
)

// WaitingRoomView is the waiting room: /e/EVENT/queue.
type WaitingRoomView struct {
	Frame
	SeveralDates bool // the dates of a show share it
	IsOnWaitlist bool
	Event        EventHead
	Screen       Screen
	Sale         Sale
	Tiers        []Tier
	Phases       []Phase // the current and upcoming phases of the sale
	// Paused is true if the organizer has paused the queue.
	Paused bool
	Join   JoinForm // shown on ScreenJoin and ScreenLeft, or if SignIn is set
	// SignIn is true if the visitor reached their queue entry through a link in an email, and must still sign in before
	// buying.
	SignIn bool
	Entry  QueueEntry
	Wish   WishForm
	Draw   *Draw
	// Message is the organizer's announcement to waiting visitors; may be empty.
	Message string
}

// Key summarizes the state that the page was rendered for. The page's script builds the same string from each poll
// response, and reloads the page if the two differ.
func (v WaitingRoomView) Key() string {
	key := fmt.Sprintf("%s|%t|%t|%s", v.Screen, v.Paused, v.Sale.Leaderless, v.Sale.State)
	if v.Entry.ShopFull {
		key += "|full"
	}
	return key
}

var screenNames = [...]string{
	"outside", "before_draw", "waiting", "called", "admitted", "requeued", "session_expired", "finished", "left",
	"sale_over", "sold_out",
}

func (s Screen) String() string {
	if int(s) < len(screenNames) {
		return screenNames[s]
	}
	return "screen_" + strconv.Itoa(int(s))
}

var availabilityNames = [...]string{"unknown", "likely", "possible", "unlikely"}

func (a Availability) String() string {
	if int(a) < len(availabilityNames) {
		return availabilityNames[a]
	}
	return "availability_" + strconv.Itoa(int(a))
}

// QueueEntry is a visitor's entry in the queue.
type QueueEntry struct {
	Number uint32 // arrival number, starting at 0
	// Drawn is true once the lottery has ordered the queue. Position is valid only then.
	Drawn    bool
	Position uint32
	// Ahead is the number of people ahead of the visitor in the queue; -1 means unknown.
	Ahead int64
	// CalledUpTo is how far the queue has advanced: all lower positions have had their turn.
	CalledUpTo uint32
	HasHold    bool // the visitor has reserved seats
	Deferred   bool // the visitor waits behind the others, because their network has many entries
	ShopFull   bool // it is the visitor's turn, but they must wait until the shop has room
	// WaitMinMs and WaitMaxMs are the estimated waiting time; both 0 means unknown.
	WaitMinMs, WaitMaxMs int64
	Availability         Availability
	// DelayReason says why the waiting time has grown; may be empty.
	DelayReason string
	DelayCode   string // machine-readable form of DelayReason
	// Key is the visitor's queue key, in hex. The page's script uses it to compute the visitor's position
	// from the public queue status. It is empty if the position cannot be computed that way. Network is as in OwnEntry.
	Key, Network string
	// CallRemainingMs is how long a visitor whose turn has come still has to enter the shop. SessionRemainingMs is how
	// long an admitted visitor keeps their turn without further activity.
	CallRemainingMs, SessionRemainingMs int64
	// NextPollMs is the time until the page's JavaScript polls again.
	NextPollMs int64
}

// Draw holds the public data about the lottery that orders the queue.
type Draw struct {
	// Commit is the hash of the lottery's secret random input, in hex. It is published in advance, so that the input
	// cannot be changed later.
	Commit string
	// AtInMs is the time until the draw, and AtMs is the Unix time of the draw, in milliseconds. Both are 0 if the
	// organizer starts the draw manually.
	AtInMs, AtMs int64
	Zone         *time.Location
	// Frozen is true once the participants of the draw are fixed. Drawn is true once their order is known.
	Frozen, Drawn bool
	// Entries is the number of participants in the draw, known once joining it has closed (Frozen). Root is a hash over
	// all participants, and Seed is the draw's random seed. Root and Seed are in hex.
	Entries    uint32
	Root, Seed string
	// Beacon names the source of public randomness, such as "drand quicknet, round 12345"; empty means none.
	Beacon string
}

// SeatsView is the seat map or, for an event without numbered seats, the ticket list: /e/EVENT/seats.
type SeatsView struct {
	Frame
	SeveralDates bool // other dates share the waiting room
	NoWaitlist   bool // this visitor cannot join the waitlist
	IsOnWaitlist bool
	Event        EventHead
	Sale         Sale
	Tiers        []Tier
	Sections     []Section
	TicketTypes  []TicketType // of the ticket list
	SharedDays   []SharedDay
	AddOns       []AddOn
	Total        holdfast.Money // of what the list has chosen
	StockHidden  bool
	HasOrderFee  bool // each price includes it
	// PriceTypes gives the script the names in the page's language.
	PriceTypes []PriceType
	Plan       *floorplan.Plan // the drawing of the venue; may be nil
	Hold       *Hold           // the visitor's open hold; may be nil
	// PerHold is the maximum number of seats in one hold. RemainingLimit is how many more seats this buyer may take
	// under the per-person limit, or -1 if there is no such limit.
	PerHold, RemainingLimit int
	// Request has the initial values of the form for the best available seats.
	Request SeatRequest
	Nearest *Nearest // nil unless the visitor's wish was refused
	// AcceptsCode is true if some seats need an access code, so the page has a field for it.
	AcceptsCode bool
	// Accessible is true if the event has wheelchair spaces. The page then asks whether the buyer needs one.
	Accessible bool
	// ReadOnly is true if it is not the visitor's turn or the phase is a ballot, so they cannot choose seats.
	ReadOnly bool
}

// TiersByPrice returns the price categories, the cheapest first.
func (v SeatsView) TiersByPrice() []Tier {
	return slices.SortedStableFunc(slices.Values(v.Tiers), func(a, b Tier) int {
		return cmp.Compare(a.Price.AmountMinor, b.Price.AmountMinor)
	})
}

// SeatRequest is a request for the best available seats.
type SeatRequest struct {
	Count      int
	Tier       holdfast.TierIndex    // holdfast.AnyTier means no preference
	Section    holdfast.SectionIndex // holdfast.AnySection means no preference
	Code       string
	Accessible bool // for a wheelchair space
}

// Section is a part of the venue on the map.
type Section struct {
	Index    holdfast.SectionIndex
	Name     string
	General  bool           // general admission, without numbered seats
	From, To holdfast.Money // lowest and highest price
	Tier     holdfast.TierIndex
	Stock
	Total int
}

// Fullness returns the class with which the map shows how much of a section is left: "none", "few", "some", or "" for
// most of it. paint.js has the same steps.
func (s Section) Fullness() string {
	switch {
	case s.Available == 0:
		return "none"
	case s.OrMore, s.Available*2 >= s.Total:
		return ""
	case s.Available*100 >= s.Total*15:
		return "some"
	}
	return "few"
}

// TicketType is a ticket type in the list of an event without numbered seats.
type TicketType struct {
	Days string // the names of its days, if the event lists any
	Section
	Tier    Tier
	Lines   []TicketLine // one for each price type
	Max     int          // how many the buyer can choose; 0 if it is sold out
	Over    bool         // its days have ended, so waiting for it is useless
	FullDay string       // the day because of which it is sold out, if it has several
}

// NameOf names one of its lines for screen readers.
func (t TicketType) NameOf(line TicketLine) string { return t.Name + ", " + line.Name }

// TicketLine is where a buyer chooses how many tickets of one ticket type and price type they want.
type TicketLine struct {
	PriceType
	Field      string // the name of its field in the form
	Count, Max int
}

// SharedDay is a day whose capacity several ticket types share. Its Stock is what they have left together.
type SharedDay struct {
	Name string
	Stock
}

// CheckoutState is the progress of a checkout.
type CheckoutState uint8

// The states of a checkout.
const (
	CheckoutDetails CheckoutState = 0 // the form for contact details and payment
	CheckoutPaying  CheckoutState = 1 // the payment is in progress; the page polls for the result
	CheckoutClosing CheckoutState = 2 // the hold's time is up, but the payment's result is not known yet
)

// AsksForInvoice reports whether the buyer has begun to enter an addressee.
func (v CheckoutView) AsksForInvoice() bool {
	return slices.ContainsFunc(v.Billing, func(q Question) bool { return q.Value != "" })
}

// ListedSeats returns the seats to list above the bill. It leaves out tickets of which the bill says everything.
func (v CheckoutView) ListedSeats() []Seat {
	if v.State != CheckoutDetails || v.LinkQuery != "" || len(v.OtherDates) > 0 {
		return v.Hold.Seats
	}
	return slices.DeleteFunc(slices.Clone(v.Hold.Seats), func(s Seat) bool {
		hasField := len(s.Choices) > 0 || s.OwnPrice != nil
		return s.Number == "" && s.Section == s.Tier && !hasField
	})
}

// CheckoutView is the checkout: /e/EVENT/checkout.
type CheckoutView struct {
	HasAmountFields bool           // the buyer can type an amount that changes the total
	Donation        *DonationField // nil if the buyer cannot donate
	OtherDates      []CheckoutDate // the dates of its basket after the first
	MayAddDate      bool
	LacksTransfer   bool // the event takes bank transfers, but not for a basket
	Frame
	Location  *Location // nil without numbered seats
	NewTab    *NewTab   // nil outside a frame
	Challenge Challenge // of a free order
	Event     EventHead
	State     CheckoutState
	Hold      Hold
	Units     []holdfast.SeatIndex // of the hold, with its add-ons
	ByBallot  bool                 // the phase is a ballot: the seats cannot be changed, and a buyer who gives them up gets no others
	Bill
	Vouchers  VoucherPayment
	AddOns    []AddOn
	Questions []QuestionGroup
	Billing   []Question // the addressee of an invoice; nil if there is nothing to pay
	// Email, Name and Promo are the buyer's input. Errors maps field names to messages.
	Email, Name, Promo string
	PromoOK            bool // the promo code is valid and included in LineItems
	Errors             map[string]string
	Pay                Pay
	// Failure says why the last payment did not go through, and what to try. It may be empty.
	Failure string
	// Confirm is the URL that the page polls for the result of the payment. If it is empty, the page polls the hold's
	// URL.
	Confirm string

	OffersTransfer   bool // the buyer can choose a bank transfer
	IsLinkOfTransfer bool // the buyer has chosen one, and now pays online instead

	GiveUp string // the form action that gives up a change of an order, or empty

	// LinkQuery is the query that keeps a payment link in the checkout's URLs, or empty. Its holder can only pay.
	LinkQuery      string
	IsLinkOfChange bool // the purchase has its buyer, so the page asks for no details
	// Only the link of a change has these: the tickets that it ends, and what it does not keep.
	Ending, ChangeNotices []string
}

// PaymentLinkView says why a payment link cannot be paid.
type PaymentLinkView struct {
	Frame
	Event EventHead
	State string // the name of a holdfast.PaymentLinkState
}

// BankTransferView is the page of a hold that waits for a bank transfer, or has done so.
type BankTransferView struct {
	Frame
	Event EventHead
	// State is emailed or confirm until the address is confirmed, and then the name of a holdfast.PaymentLinkState.
	State     string
	Action    string // of its forms
	Hold      Hold   // zero once it has ended
	Email     string // where the link was sent; may be empty
	Challenge Challenge
	IsTest    bool
	HasRefund bool // it has ended, and has money that bought nothing

	Holder, IBAN, Reference, DueOn string
	Total, Due                     holdfast.Money
	QR                             []byte // an SVG document, or nil
	CardPath                       string // where the buyer can pay online instead; may be empty
	OrderPath                      string // the page with the tickets; only for the buyer's own browser
}

// ExpiredView tells a buyer that their time has run out: /e/EVENT/time.
type ExpiredView struct {
	Frame
	Event     EventHead
	HadSeats  bool // a hold has expired, and not only the time to choose seats
	MustQueue bool // the buyer needs another turn in the queue
}

// Pay is what a checkout page needs to know about the payment and its provider.
type Pay struct {
	// Provider is "stripe", "sandbox", or "" if nothing is to be paid.
	Provider string
	// PublishableKey is the payment provider's public API key, for use in browsers.
	PublishableKey string
	// Slow is true if one of the payment methods takes days to confirm.
	Slow bool
	// TestMode is true if no real money is charged. The page then shows a note.
	TestMode bool
	// SandboxURL is the base URL of the test payment provider, without a trailing slash. Methods lists its test cards.
	SandboxURL string
	Methods    []SandboxMethod
	// ClientSecret identifies the payment in progress, and is used only in the CheckoutPaying state. If it is set, the
	// page shows the card form for that payment. If it is empty, the page only polls for the result.
	ClientSecret string
	// FormMethods are the payment methods that Stripe's form offers. They must equal the methods with which the
	// payment was created, or Stripe refuses it.
	FormMethods []string
	AtOnce      bool // the money is captured as soon as the buyer confirms
	// ReturnURL is where the bank's page redirects the buyer after the payment. If it is empty, the buyer returns to
	// the checkout page.
	ReturnURL string
}

// SandboxMethod is a test card and its description. Number is in groups of four, and empty for other payment methods.
type SandboxMethod struct{ ID, Number, Text string }

// OrderState is the state of an order, as its page shows it.
type OrderState uint8

// The states of an order.
const (
	OrderPaid      OrderState = 0
	OrderUnpaid    OrderState = 2 // the payment could not be captured
	OrderRefunded  OrderState = 3
	OrderCancelled OrderState = 4
	OrderDisputed  OrderState = 5
)

// OrderView is a purchase with its tickets: /o/ORDER, for any of its orders.
type OrderView struct {
	Frame
	ForStaff bool // the page has no forms
	// IsPartlyHidden is true if the codes of other orders wait for the proof of being the buyer.
	IsPartlyHidden bool
	Verify         string // the page that takes this proof, which a return needs too; empty if none is needed
	CannotVerify   bool   // it is needed, but the site sends no email

	Event           EventHead // of the first of Dates, or else of the latest order
	Order           holdfast.OrderID
	Code            holdfast.OrderCode
	State           OrderState
	Dates           []OrderDate
	Ended           []EndedTicket
	Bounces         []Bounce
	HasValidTickets bool
	IsChargedBack   bool // a dispute was lost

	PaymentLinkAmount holdfast.Money // zero unless a payment link waits to change the purchase
	IsPaidElsewhere   bool           // it is imported, and has no bill
	Unsubscribe       string         // the path at which the buyer withdraws their consent to marketing; may be empty
	PaymentLinkPath   string         // empty unless the visitor is known to be the buyer

	Bill                         // of what the buyer has now
	Transactions   []Transaction // they add up to its total
	Refunds        []RefundNote
	Credit         *CreditChoice // nil unless some of them can become credit
	WasCharged     bool
	Receipts       []Link   // the PDFs of the receipt and the credit notes, oldest first
	Reminder       []string // the sentences that ask for the payment of an open invoice
	Email          string   // masked, such as a…@example.org; may be empty
	EmailAgain     string   // form action to resend the tickets; empty if unavailable
	MayChangeEmail bool     // the form of EmailAgain also takes another address
	// PayAgain is the target of the form that starts a new payment for an unpaid order. PayAgainRemainingMs is how long
	// the buyer can still use it.
	PayAgain            *Link
	PayAgainRemainingMs int64
	BoughtMs            int64 // time of the sale, Unix milliseconds
}

// Bounce is an email with tickets that has not reached their attendee.
type Bounce struct {
	Tickets string
	Email   string // may be empty
	Action  string // of the form that corrects the address; empty unless the visitor is known to be the buyer
	Verify  string // the page on which they prove that
}

// RefundNote says where refunded money is.
type RefundNote struct {
	Text    string
	IsStuck bool // it waits for the organizer
}

// OrderDate is what a purchase has for one date.
type OrderDate struct {
	TicketList
	Changes []Link      // to the pages of exchanges and add-ons
	Return  *ReturnForm // may be nil
}

// KeepUntilMs is the latest TicketList.KeepUntilMs of the dates.
func (v OrderView) KeepUntilMs() (latest int64) {
	for _, date := range v.Dates {
		latest = max(latest, date.KeepUntilMs)
	}
	return latest
}

// ReturnForm returns the tickets of a postponed date.
type ReturnForm struct {
	Action       string
	Until        string // the deadline in words
	Refunds      bool   // the buyer gets money
	OffersCredit bool
}

// EndedTicket is a ticket that was refunded, exchanged or cancelled: see ordersummary.EndedTicket.
type EndedTicket struct{ Label, Name, Date, Status, Successor string }

// Transaction is a payment or a refund.
type Transaction struct {
	AtMs   int64 // Unix milliseconds; 0 for a sum, such as the balance due
	Text   string
	Amount holdfast.Money // negative if money goes back
}

// Ticket is one seat of an order.
type Ticket struct {
	Seat
	Name     string // the order's code and the ticket's number
	OneOf    string // such as "1 of 3"; may be empty
	Includes string // the description of its price category; may be empty
	Holder   string // may be empty
	NeedsID  bool   // it is personalized
	// These replace the event's own if it lists days.
	When, Doors, ValidOn string
	Answers              []Question // only Label and Value are set
	Code                 string     // the text of the QR code
	// QR is an SVG document. The page shows it in an img element, in which scripts do not run.
	QR []byte
	// InvalidReason says why the ticket is not valid; empty means it is valid.
	InvalidReason string
	IsTransferred bool   // someone else holds it
	SentTo        string // the address of its attendee; only the buyer sees it
	// The links that add the ticket to a wallet; empty if that is not offered.
	ApplePass, GooglePass string
	Change                *Link    // to the page on which it is transferred or returned; may be nil
	Games                 *Link    // to the games of a season ticket; may be nil
	IsOfSeason            bool     // it replaces a season ticket for one game
	Voucher               *Voucher // nil for a ticket. A voucher has no QR code
}

// IsUsable reports whether the reader can use the ticket, once it has its code.
func (t Ticket) IsUsable() bool { return t.InvalidReason == "" }

// TicketList is what the template "tickets" shows. A page with it loads tickets.js.
type TicketList struct {
	Days    holdfast.DaySet // of the valid tickets, if the event lists days
	Event   EventHead
	Tickets []Ticket
	PDF     string // the link to the PDF; empty if no ticket is valid
	// KeepUntilMs is the Unix time in milliseconds until which the browser keeps a copy of the page; 0 means no copy.
	KeepUntilMs int64
	CodesAtMs   int64 // when the tickets get their codes, if the event withholds them; otherwise 0
}

// Cards returns the tickets that are shown in full: those for entry, and vouchers. If there are none, it is the add-ons.
func (l TicketList) Cards() []Ticket {
	if cards := slices.DeleteFunc(slices.Clone(l.Tickets), Ticket.takesOneLine); len(cards) > 0 {
		return cards
	}
	return l.Tickets
}

// AddOns returns the tickets that Cards leaves out.
func (l TicketList) AddOns() (addOns []Ticket) {
	for _, t := range l.Tickets {
		if t.takesOneLine() {
			addOns = append(addOns, t)
		}
	}
	if len(addOns) == len(l.Tickets) {
		return nil
	}
	return addOns
}

func (t Ticket) takesOneLine() bool { return t.AddOn && t.Voucher == nil }

// WaitlistView is the waitlist for returned tickets: /e/EVENT/waitlist.
type WaitlistView struct {
	Frame
	Challenge Challenge
	Event     EventHead
	Sale      Sale
	// ReservedUntilMs is the Unix time in milliseconds by which all current holds will be sold or expired; 0 if
	// unknown.
	ReservedUntilMs int64
	// Joinable is true if visitors can join the waitlist. Length is the number of people on it.
	Joinable bool
	Length   int
	// Joined is true if this visitor is on the waitlist. Ahead is the number of people ahead, if AheadKnown.
	Joined, AheadKnown bool
	Ahead              int
	Wish               WishForm
	NeedsEmail         bool
	Email              string // the address that the visitor has confirmed; may be empty
	// Offer is a hold on returned tickets that this visitor may buy; nil if there is none.
	Offer *Hold
}

// DrawView is the data for /e/EVENT/draw, the page on which the browser verifies the waiting room's lottery.
type DrawView struct {
	Frame
	Event EventHead
	Draw  Draw
	// RecordURL is the URL of the lottery's public record, a JSON document.
	RecordURL string
	// Own is the data with which the visitor can verify that their queue entry took part in the draw. It may be nil.
	Own *OwnEntry
	// Limits lists caveats: what verifying the lottery cannot prove. Each is one sentence.
	Limits []string
}

// OwnEntry is what a visitor needs to verify their own queue entry. Key must not be shown to anyone else.
type OwnEntry struct {
	Number  uint32   // arrival number, starting at 0
	Key     string   // the visitor's queue key, in hex
	Path    []string // Merkle proof in hex, from the leaf to the root
	Network string   // the id of the visitor's network in the draw, in hex; may be empty
}

// ConfirmView asks the visitor to confirm an action. The button sends the fields to Action.
type ConfirmView struct {
	Frame
	Title, Message string
	Button, Action string
	Fields         []Field
}

// Field is a hidden field of a form.
type Field struct{ Name, Value string }

// ErrorView is the page for a failed request.
type ErrorView struct {
	Frame
	Status int // HTTP status
	Title  string
	// Message tells the buyer whether their seats are still held, whether they were charged, and what to do next.
	Message string
	// Code is the error's name in the API, for support requests.
	Code string
	// RetryAfterMs is the time after which the page reloads; 0 means never.
	RetryAfterMs int64
	Next         *Link
}

// ShowView is the page of a show: /e/EVENT/dates.
type ShowView struct {
	Frame
	Event     EventHead
	Dates     []ListedEvent
	Seasons   []ListedEvent // those on offer
	PerBuyer  int           // tickets per person; 0 means no limit
	WishUnmet bool          // none of the wished dates had the tickets

	// The rest is set only if dates share a waiting room.
	RoomDates         []string // their names
	InQueue, Admitted bool
	Join              JoinForm
	Held              *EventHead // the date on which the visitor has a hold
}

// SoldOut reports whether no date has tickets left or to come.
func (v ShowView) SoldOut() bool {
	mayHaveTickets := func(date ListedEvent) bool { return !date.Sale.SoldOut() }
	return len(v.Dates) > 0 && !slices.ContainsFunc(v.Dates, mayHaveTickets)
}

// BallotDate returns the first date that is sold by ballot, or nil.
func (v ShowView) BallotDate() *ListedEvent {
	if at := slices.IndexFunc(v.Dates, func(date ListedEvent) bool { return date.Sale.Ballot != nil }); at >= 0 {
		return &v.Dates[at]
	}
	return nil
}

// MayChoose reports whether the visitor's turn is good for a date, and it has seats left.
func (v ShowView) MayChoose(date ListedEvent) bool {
	return v.Admitted && v.Held == nil && slices.Contains(v.RoomDates, date.Name) && date.Sale.State == holdfast.SaleOpen &&
		date.Sale.Available > 0 && date.Sale.Ballot == nil
}

// Location is a small drawing of the venue, with the buyer's seats. Its paths are in the syntax of SVG.
type Location struct {
	ViewBox  string
	Sections template.HTML // a whole path element
	Stage    string
	Seats    string // a line of no length at each seat
}

// AnyDate is JoinForm.WalkIn for a visitor who has not chosen a date.
const AnyDate = "*"
