package ticket

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Holder is the person to whom tickets are shown.
type Holder struct {
	// Person has the name and the answers that are printed. It is zero if they were erased or may not be read.
	Person person.Person
	// Only is the one ticket that the holder has. It is 0 for the order's buyer.
	Only holdfast.TicketNumber
	// Translate returns a choice of a question in the holder's language. nil leaves it as it is.
	Translate func(choice string) string
	// Now decides whether the event still withholds the codes. It does not withhold them from staff.
	Now     time.Time
	IsStaff bool
}

// Set is what one holder sees of an order. Pages, PDFs, wallet passes and emails show nothing else.
type Set struct {
	Spec  *eventspec.Spec
	Order holdfast.OrderID
	Code  holdfast.OrderCode
	// SaleKind tells credit from gift vouchers.
	SaleKind holdfast.SaleKind
	Tickets  []Printable // in the order of their seats
	// CodesAtMs is when the holder gets the codes that are withheld, in Unix milliseconds; 0 if none is.
	CodesAtMs int64

	// For leaves these empty, which gives the default look without an image.
	Brand *brand.Brand
	Image func() ([]byte, error) // reads the event's image; called only if the printer does not have it
	// ShopURL is printed on a voucher, as the place to spend it.
	ShopURL string
}

// Organizer returns the name under which the organizer is shown.
func (s Set) Organizer(l *locale.Locale) string { return s.Brand.Organizer(l, s.Spec) }

// IsTest reports whether the tickets come from a shop in test mode.
func (s Set) IsTest() bool { return s.Spec.PaymentRules.Mode == holdfast.ModeTest }

// Printable is a ticket with everything that is printed on it.
type Printable struct {
	ordersummary.Ticket
	Holder   string         // may be empty
	NeedsID  bool           // it is personalized
	Includes string         // the description of its price category
	DayNames string         // the days that it is for, if the event lists any
	Answers  []Field        // to the checkout's questions for each ticket
	Price    holdfast.Money // zero, without a currency, for a friend, and if the ticket came from another date
	// The ticket is number Position of Count. Add-ons are counted apart. Both are 0 for a ticket that has ended.
	Position, Count int
	// Exactly one of these three is set. Reason says in English why the ticket cannot be used: see locale.Locale.Text.
	Code, Reason string
	IsWithheld   bool // it is valid, and gets its code at Set.CodesAtMs
}

// reasons say why a ticket is not valid.
var reasons = map[holdfast.TicketStatus]string{
	holdfast.TicketUnpaid:         locale.Message("not paid"),
	holdfast.TicketDisputed:       locale.Message("the payment is disputed"),
	holdfast.TicketRefunded:       locale.Message("refunded"),
	holdfast.TicketEventCancelled: locale.Message("cancelled"),
	holdfast.TicketReturned:       locale.Message("returned for resale"),
	holdfast.TicketExchanged:      locale.Message("exchanged"),
}

// For returns the tickets of an order that a holder may see, also those that are no longer valid. The buyer gets no code
// for a ticket that was transferred. codes has an element for each of order.Tickets: see Codes.
func For(order ordersummary.Summary, holder Holder, codes []string) Set {
	set := Set{Spec: order.Spec, Order: order.ID, Code: order.Code, SaleKind: order.SaleKind}
	if len(order.Links) > 0 && holder.Only == 0 {
		set.Code = order.PurchaseCode()
	}
	count := map[bool]int{} // of add-ons and of admissions
	for i, t := range order.Tickets {
		if holder.Only != 0 && holder.Only != t.Number {
			continue
		}
		p := Printable{Ticket: t, Holder: holder.Person.NameOn(t.Ticket), Code: codes[i], NeedsID: order.Spec.Personalized && !t.AddOn,
			Reason: reasons[t.Status], DayNames: eventinfo.Days(order.Spec, t.Days)}
		if int(t.Tier) < len(order.Spec.Tiers) { // a cached event may be older than the order
			p.Includes = order.Spec.Tiers[t.Tier].Description
		}
		if holder.Only == 0 {
			p.Price = holdfast.Money{AmountMinor: t.PriceMinor(), Currency: order.Amount.Currency}
		}
		if !t.SeatReturned {
			p.Answers = answers(order.Spec.Questions, holder, t.Ticket)
		}
		if holder.Only == 0 && !t.Holder.IsZero() {
			p.Code = ""
			p.Reason = cmp.Or(p.Reason, locale.Message("transferred"))
			p.Holder = ""
			p.Answers = nil
		}
		if t.Valid() && t.Voucher != nil && !t.IsUsableVoucher() {
			p.Code = ""
			p.Reason = locale.Message("used up")
			if t.Voucher.IsExpired {
				p.Reason = locale.Message("expired")
			}
		}
		if atMs := order.Spec.CodesWithheldUntilMs(holder.Now.UnixMilli()); atMs != 0 && p.Code != "" && !holder.IsStaff {
			p.Code = ""
			p.IsWithheld = true
			set.CodesAtMs = atMs
		}
		set.Tickets = append(set.Tickets, p)
	}
	slices.SortStableFunc(set.Tickets, func(a, b Printable) int { return a.Compare(b.Ticket) })
	for i, t := range set.Tickets {
		if !t.Ended {
			count[t.AddOn]++
			set.Tickets[i].Position = count[t.AddOn]
		}
	}
	for i, t := range set.Tickets {
		if !t.Ended {
			set.Tickets[i].Count = count[t.AddOn]
		}
	}
	return set
}

// Codes returns the code of each ticket of an order, or "" for a ticket that is not valid.
func Codes(s *ticketcode.Signer, order ordersummary.Summary) []string {
	codes := make([]string, len(order.Tickets))
	sold := &holdfast.Order{ID: order.ID, Code: order.Code, Event: holdfast.EventRef{ID: order.Event.ID}}
	for i, t := range order.Tickets {
		codes[i] = Code(s, sold, t.Ticket)
	}
	return codes
}

func answers(questions []eventspec.Question, holder Holder, ticket holdfast.Ticket) (list []Field) {
	for _, a := range holder.Person.AnswersFor(ticket) {
		at := eventspec.IndexOfID(questions, a.Question)
		if at >= 0 && !questions[at].Kind.IsCheckbox() {
			if questions[at].Kind == eventspec.AskChoice && holder.Translate != nil {
				a.Value = holder.Translate(a.Value)
			}
			list = append(list, Field{"answer-" + a.Question, questions[at].Label, a.Value})
		}
	}
	return list
}

// Usable returns the tickets that have a code.
func (s Set) Usable() []Printable {
	return slices.DeleteFunc(slices.Clone(s.Tickets), func(t Printable) bool { return t.Code == "" })
}

// ErrUnusable returns why the set has no code for a ticket.
func (s Set) ErrUnusable() error {
	if s.CodesAtMs != 0 {
		return errWithheld
	}
	return ErrNoneValid
}

var errWithheld = apierror.New(http.StatusConflict, "codes_withheld",
	"the tickets are valid, and get their codes shortly before the event; their page says when")

// Fingerprint identifies the codes of the usable tickets, and does not reveal them. It is the same in every language.
func (s Set) Fingerprint() [16]byte {
	var codes []string
	for _, t := range s.Usable() {
		codes = append(codes, t.Code)
	}
	slices.Sort(codes)
	sum := hashdomain.TicketSet.Sum([]byte(strings.Join(codes, "\n")))
	return [16]byte(sum[:])
}

// OneOf returns a text such as "1 of 3", or "" for a single ticket.
func (t Printable) OneOf(l *locale.Locale) string {
	if t.Count < 2 {
		return ""
	}
	return l.Text("{position} of {count}", "position", l.Count(int64(t.Position)), "count", l.Count(int64(t.Count)))
}

// Field is a value on a ticket with its label.
type Field struct{ Key, Label, Value string }

// SeatFields returns the section, the row and the seat, as far as the ticket has them. They are separate because a
// sentence would be reordered around a name that is written from right to left.
func (t Printable) SeatFields(l *locale.Locale) []Field {
	section := l.Text("Section")
	if t.AddOn {
		section = l.Text("Add-on, not valid for entry")
	}
	row := l.Text("Row")
	if t.SeatName.RowNamesItself() {
		row = l.Text("Location")
	}
	return withValues([]Field{
		{"section", section, t.SeatName.Section},
		{"row", row, t.SeatName.Row},
		{"seat", l.Text("Seat"), t.SeatName.Number},
	})
}

// HolderFields returns the holder's name, the price, the price type and the kind of place, as far as the ticket has them.
func (t Printable) HolderFields(l *locale.Locale) []Field {
	price := ""
	if t.Price != (holdfast.Money{}) {
		price = l.Money(t.Price)
	}
	var place []string
	if t.IsWheelchairSpace {
		place = append(place, l.Text("Wheelchair space"))
	}
	if t.HasRestrictedView {
		place = append(place, l.Text("Restricted view"))
	}
	nameLabel := l.Text("Name")
	if t.NeedsID {
		nameLabel = l.Text("Name (bring an ID)")
	}
	return withValues([]Field{
		{"holder", nameLabel, t.Holder},
		{"price", l.Text("Price"), price},
		{"type", l.Text("Ticket type"), t.PriceType},
		{"place", l.Text("Seat type"), strings.Join(place, ", ")},
	})
}

// CategoryFields returns the price category and its description, as far as the ticket has them.
func (t Printable) CategoryFields(l *locale.Locale) []Field {
	return withValues([]Field{{"category", l.Text("Category"), t.Category}, {"includes", l.Text("Details"), t.Includes}})
}

func withValues(fields []Field) []Field {
	return slices.DeleteFunc(fields, func(f Field) bool { return f.Value == "" })
}

// ValidOn returns a line such as "Valid on: Friday, Sunday", or "" if the event lists no days and is no season.
func (t Printable) ValidOn(l *locale.Locale) string {
	if t.Season != nil {
		return l.Text("Season ticket for {games}", "games", l.Plural(int64(t.Season.Games.Len()), "game", "games"))
	}
	if t.DayNames == "" {
		return ""
	}
	return l.Text("Valid on: {days}", "days", t.DayNames)
}
