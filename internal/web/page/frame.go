package page

import (
	"fmt"
	"html/template"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// Frame holds the layout data that all pages have in common.
type Frame struct {
	// Locale is the language of the page; nil means the configured default. The page's texts are already translated.
	Locale *locale.Locale
	// Theme is the organizer's look in that language; nil means that of Config.Theme.
	Theme *brand.Look
	// Languages links to this page in each language. If it is empty, no language switcher is shown.
	Languages []LanguageLink
	// Nonce is the nonce of this response's Content-Security-Policy. Every script element carries it.
	Nonce string
	// CSRF is the token against cross-site request forgery. Forms send it in the field csrf, scripts in the header
	// X-CSRF-Token.
	CSRF string
	// Notice is a message about the result of the buyer's last request. Screen readers announce it.
	Notice *Notice
	// Embeddable is true if another site may show the page in a frame.
	Embeddable bool
	// Back is a link to the external shop that sent the buyer here. It may be nil.
	Back *Link
	// Refresh is the number of seconds after which the page reloads in browsers without JavaScript; 0 means never.
	Refresh int
	// Timer is the buyer's time limit, which the header shows. It may be nil.
	Timer *Timer
	// SelfContained puts the style sheets and queue.js into the page, so that a visitor who arrives needs no further
	// file to join the waiting room. Only the pages of an event, a show and the waiting room support it, and only
	// without a Timer, whose script would run a second instance of live.js.
	SelfContained bool
}

// Timer is the time that a buyer has left: to pay for their hold, or else to choose seats.
type Timer struct {
	// Event is the event's name in URLs. If it is empty, the time is that to pay for an unpaid order.
	Event    string
	HasQueue bool
	Vouchers bool   // what is reserved is no seat
	Hold     string // the hold's id in the HTTP API; empty for the time to choose seats
	// RemainingMs is 0 if there is no limit yet. The timer is then hidden until a script reserves seats.
	RemainingMs int64
	Extendable  bool // the buyer can ask for more time
	// Form is the id of the page's form that asks for more time, so that what the buyer has typed is kept. It may be empty.
	Form string
}

// Bits returns the remaining seconds as CSS classes, b0 for 1, b1 for 2, b2 for 4 and so on. The style sheet adds them
// up, and counts down in browsers without JavaScript. The Content-Security-Policy forbids a style attribute.
func (t *Timer) Bits() string {
	var classes strings.Builder
	for bit := range 17 { // enough for a day
		if t.RemainingMs/1000>>bit&1 == 1 {
			fmt.Fprintf(&classes, " b%d", bit)
		}
	}
	return classes.String()
}

// OverInSeconds returns when a browser without JavaScript asks whether the time has run out.
func (t *Timer) OverInSeconds() int64 { return t.RemainingMs/1000 + 2 }

// LanguageLink is the URL of a page in one language.
type LanguageLink struct {
	Locale *locale.Locale
	URL    string
}

// Link is a hyperlink. html/template filters out URLs with a scheme other than http, https or mailto.
type Link struct{ Text, URL string }

// NewTab is the form with which a buyer in a frame continues the payment in a new tab. Pass identifies the buyer.
type NewTab struct{ Action, Pass string }

// NoticeKind selects how a notice looks: its label, symbol and colour.
type NoticeKind uint8

// The kinds of notice, each with its own styling.
const (
	NoticeInfo    NoticeKind = 0
	NoticeSuccess NoticeKind = 1
	NoticeRefusal NoticeKind = 2 // the cluster refused the request; the text says why
	NoticeFailure NoticeKind = 3 // the request failed without a result, for example in a cluster outage
)

// Notice is a message that tells the buyer the result of a request, including whether seats are held or money was
// charged.
type Notice struct {
	Kind NoticeKind
	Text string
	Link *Link // next step; may be nil
}

// EventHead holds the basic facts about an event that page headers and tickets show.
type EventHead struct {
	// Name is the event's name in URLs: /e/NAME.
	Name  string
	Title string
	// ShowTitle is the second line, if Title is the date's own.
	ShowTitle string
	// When is the formatted start time at the venue, such as "Friday, 12 March 2027, 19:30", with the end of an event of
	// several days. Doors is the time at which the doors open.
	// Where is the venue's name and city, and VenueName only the name. Each may be empty.
	When, Doors, Where string
	VenueName          string
	Address            string         // the venue's postal address, unless Where is that for lack of a name
	Venue              string         // the city and the venue's name, for lists of dates
	Image              *Image         // may be nil
	Zone               *time.Location // the venue's time zone; nil means UTC
	NoSeats            bool           // it has no numbered seats, so buyers choose from a list
	Free               bool           // no ticket has a price
	Vouchers           bool           // it sells gift vouchers
	Cancelled          bool
	PostponedFrom      string // the original start, formatted like When; empty unless postponed

	// About renders the event's description. It is nil if the event has none. It is a function so that pages that do
	// not show the description skip the work.
	About func() template.HTML

	// Optional details that are printed on tickets.
	Performers                []string
	ContactName, ContactEmail string
}

// HasVenueOf reports whether two events take place at the same venue.
func (h EventHead) HasVenueOf(other EventHead) bool {
	return h.Where == other.Where && h.Address == other.Address
}

// Image is an image supplied by the organizer. Its dimensions let the browser reserve space before it loads.
type Image struct {
	URL           string
	Width, Height int
}

// ImageWidths are the widths in pixels to which a frontend scales an image. URL with "&w=400" asks for one.
var ImageWidths = []int{160, 400, 800}

// ThumbnailURL returns the URL of the smallest copy.
func (i *Image) ThumbnailURL() string {
	if i.Width <= ImageWidths[0] {
		return i.URL
	}
	return fmt.Sprintf("%s&w=%d", i.URL, ImageWidths[0])
}

// Srcset lists the smaller copies and the original, for the browser to choose from.
func (i *Image) Srcset() template.Srcset {
	var set []byte
	for _, width := range ImageWidths {
		if width < i.Width {
			set = fmt.Appendf(set, "%s&w=%d %dw, ", i.URL, width, width)
		}
	}
	return template.Srcset(fmt.Appendf(set, "%s %dw", i.URL, i.Width))
}

// Sale is the state of an event's sale when the page was rendered.
type Sale struct {
	State holdfast.SaleState
	// Cancelled is true if the sale is closed because the event was called off.
	Cancelled bool
	// Over is true if the sale is closed because the event has ended.
	Over bool
	// MoreMs is when more tickets go on sale, in Unix milliseconds, or 0. Zone is the time zone to show it in.
	MoreMs int64
	Zone   *time.Location
	// Presale is true if the current phase is only for people with an access code or an invitation.
	Presale bool
	// Ballot is set if the current or next phase is a ballot. Buyers can then neither choose seats nor join the waitlist.
	Ballot *BallotTimes
	// OpensInMs is the time until the sale opens; 0 means it is open, or no time is set.
	OpensInMs int64
	OpensMs   int64 // opening time in Unix milliseconds; 0 if not set
	// Leaderless is true while the event's shard has no leader. No seats can be held or sold until one is elected.
	Leaderless bool
	// Suspended is true from a restore until sales resume. Unlike in other pauses, reserved seats cannot be paid for.
	Suspended bool
	Stock
	// Held, Paying and Total are numbers of seats. Total includes seats that are sold or blocked.
	Held, Paying, Total int
}

// Stock is what buyers are told about how many tickets are available.
type Stock struct {
	Available int
	OrMore    bool // the event hides its stock, and Available is only the limit per order
}

// Reserved counts the seats in holds and open payments. They may become available again.
func (s Sale) Reserved() int { return s.Held + s.Paying }

// SoldOut reports that no seat is available and none can become available without a refund.
func (s Sale) SoldOut() bool { return s.noneLeft() && s.MoreMs == 0 }

// MoreComing reports that the tickets that have been on sale are sold, and that more go on sale at MoreMs.
func (s Sale) MoreComing() bool { return s.noneLeft() && s.MoreMs != 0 }

func (s Sale) noneLeft() bool {
	return s.Ballot == nil && s.Total > 0 && s.Available+s.Held+s.Paying == 0
}

// Tier is a price category. Price is the total for buying a single ticket, including fees and tax.
type Tier struct {
	PerPerson   int // the most tickets of it that one person may buy; 0: no limit
	Index       holdfast.TierIndex
	Name        string
	Description string
	Price       holdfast.Money
	Others      []PriceType // prices that differ from the standard one, such as for children
	// Lowest is the lowest full price that buyers can choose; Price is then the suggestion. It has no currency if the price is fixed.
	Lowest holdfast.Money
	Stock
	Total    int
	ByBallot bool // what is available says nothing about a buyer's chances, so it is not shown
	// Step names the temporary price that currently applies, such as "Early bird", or is empty. StepUntilMs is its end
	// in Unix milliseconds, or 0 if it has no end time.
	Step        string
	StepUntilMs int64
	Zone        *time.Location // the venue's time zone; nil means UTC
}

// PriceType is a price for a group of buyers, such as children. Price is the total for buying a single ticket,
// including fees and tax.
type PriceType struct {
	Index holdfast.PriceTypeIndex
	Name  string
	Price holdfast.Money
}

// Seat is one seat of a hold or an order. Row and Number are empty for general admission.
type Seat struct {
	FieldSuffix string // ends the name of the field for its price type

	Index                                holdfast.SeatIndex
	Section, Row, Number                 string
	Tier                                 string
	Category                             string // Tier, unless Section says it already
	IsWheelchairSpace, HasRestrictedView bool
	AddOn                                bool           // true for an add-on such as parking; Section then holds its name
	PriceType                            string         // empty means the event has no price types
	Price                                holdfast.Money // with discount, fees and tax
	// Choices lists the price types, such as adult or child, that the buyer can pick for this seat at checkout.
	Choices []PriceType
	// OwnPrice is the field in which the buyer chooses the seat's price at checkout, or nil.
	OwnPrice *PriceField
}

// DonationField is where a buyer types a donation.
type DonationField struct{ Purpose, Value string }

// PriceField is where a buyer chooses a price, without fees and tax.
type PriceField struct {
	Field, Value string
	Min, Max     holdfast.Money
	HasSurcharge bool // fees or tax are added to it
	AddsTax      bool // tax is among them
}

// RowNamesItself reports whether the row is shown without the word "row", as "Table 7" is.
func (s Seat) RowNamesItself() bool { return eventspec.SeatName{Row: s.Row}.RowNamesItself() }

// Hold is the buyer's open hold.
type Hold struct {
	ID    string // the hold's id in the HTTP API
	State holdfast.HoldState
	Seats []Seat
	Total holdfast.Money
	// RemainingMs is the time until the hold expires, by the shard's clock.
	RemainingMs int64
	// PayByMs is the deadline in Unix milliseconds if it is too far away for a countdown, and otherwise 0. Zone is the
	// time zone to show it in.
	PayByMs int64
	Zone    *time.Location
}

// Bill is the price of a hold or an order. The line items add up to Total.
type Bill struct {
	LineItems []LineItem
	Total     holdfast.Money
	// The tax and the fees that the line items contain, and their names.
	TaxIncluded, FeesIncluded holdfast.Money
	FeeName, TaxName          string
}

// LineItem is one line of an order or a quote.
type LineItem struct {
	Text   string
	Date   string // set only if the tickets are for several dates
	Count  int    // 0 for items without a quantity, such as fees
	Amount holdfast.Money
}

// AddOn is an add-on, such as parking, that buyers can order with their tickets.
type AddOn struct {
	Field, Name string // Field is the name of the form field for the quantity
	Tier        holdfast.TierIndex
	Price       holdfast.Money // unit price including fees and tax
	Count, Max  int            // current and maximum quantity in the hold
	Days        string         // the days of a festival that it is for; empty unless it is only for some
}

// QuestionGroup has the organizer's questions for one ticket, or for the whole order.
type QuestionGroup struct {
	Ticket    int // 1-based ticket number; 0 for the whole order
	Seat      Seat
	Date      string // names the seat's date in a basket
	Questions []Question
}

// Question is a checkout form field: a checkbox if Consent is set, a drop-down if it has Choices, otherwise a text
// input.
type Question struct {
	Field, Label, Hint, URL string
	Choices                 []string
	Translate               func(choice string) string // nil shows choices as they are
	Consent, Required       bool
	IsEmail                 bool
	Value, Error            string
	Key                     string // what the API calls Field, if that differs
}

// Shown returns the text of one of the question's choices.
func (q Question) Shown(choice string) string {
	if q.Translate == nil {
		return choice
	}
	return q.Translate(choice)
}

// SharedCSRF is the placeholder CSRF token in pages that are cached for all visitors. It never passes the CSRF check.
const SharedCSRF = "shared"

// IsShared reports whether the page is cached and served to all visitors, rather than rendered for one.
func (f *Frame) IsShared() bool { return f.CSRF == SharedCSRF }
