// Package ordersearch finds the orders of an event by whatever a caller can tell the staff: a name as it was heard, an
// address, a seat, a code or a reference.
package ordersearch

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/reference"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Finder reads and searches the orders of one event. It is safe for concurrent use. Its errors never contain a buyer's
// name or email address.
type Finder struct {
	Event *view.Event
	// Client reads orders and, with a Vault, buyers' personal data. Those require a certificate with the payment or
	// operator role, so the caller must check the permissions of the person who asks.
	Client *client.Client
	Vault  *person.Vault // decrypts personal data; nil means names and email addresses are not available
	// After, unless it is zero, is the last order of the page before. Search, Find and LookUp go on after it.
	After Place
	// OpenIndex, unless it is nil, lets Search, Find and FindGuests read only the orders that may match. If it fails, they read all.
	OpenIndex func(context.Context) (*Index, error)
}

// Place names an order, and its position in the event's order of sale.
type Place struct {
	Order    holdfast.OrderID
	Position uint32
}

func (f Finder) isFirstPage() bool { return f.After == Place{} }

// Order reads an order together with its buyer's personal data. If the order belongs to an event other than f.Event, it
// returns an error of kind holdfast.NotFound.
func (f Finder) Order(ctx context.Context, id holdfast.OrderID) (o report.Order, err error) {
	f.ReadBuyerAhead(ctx, id)
	if o.Order, err = f.Client.GetOrder(ctx, f.Event.EventRef, id); err == nil && f.Vault != nil {
		o.Holders, err = f.Vault.LookupHolders(ctx, person.StoreOf(f.Client), f.Event.EventRef, &o.Order)
		if err == nil {
			o.Person, _, err = f.Vault.Lookup(ctx, person.StoreOf(f.Client), f.Event.EventRef, id.Hold())
		}
	}
	return o, err
}

// ReadBuyerAhead begins the lookup of an order's buyer, if f has a vault: see readscope.Ahead.
func (f Finder) ReadBuyerAhead(ctx context.Context, id holdfast.OrderID) {
	if f.Vault != nil {
		readscope.Ahead(ctx, func() { _, _, _ = f.Vault.Lookup(ctx, person.StoreOf(f.Client), f.Event.EventRef, id.Hold()) })
	}
}

func invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "order", Field: field, Message: fmt.Sprintf(format, args...)}
}

// queryBytesMax limits the search text. It is large enough for a pasted order link.
const queryBytesMax = 512

// A Match is an order that a search has found.
type Match struct {
	report.Order
	Similar bool // it matches only if the spelling of a name or an address is forgiven
}

// Search returns the orders that match a search text, oldest first. An empty text matches all orders. The text can be:
//
//   - parts of the name and address of the buyer, of an invoice's addressee, or of a friend who holds a ticket, in any
//     order; this needs a Vault;
//   - a seat or a row, such as C12, "row c seat 12" or Stalls/C;
//   - the short code of an order, such as K7M3QXA, or the name or id of a ticket;
//   - the order number, the id or the code that an imported ticket has at its seller;
//   - a ticket code, an access code or a promotion code;
//   - the reference of a payment attempt, an invoice or a manual refund, or a text with the number of a receipt;
//   - an id with the prefix ord, hold, cmd, buyer, contact, promo, code or eff, the link to an order, or at least
//     six digits of its id.
//
// Without OpenIndex, and for the texts that an index lacks, Search reads all orders of the event, unless the text names one
// order or is a complete address. An error ends the sequence.
func (f Finder) Search(ctx context.Context, text string) iter.Seq2[Match, error] {
	return f.search(ctx, text, false)
}

// search may leave out the orders that are only similar if onlyExact is set.
func (f Finder) search(ctx context.Context, text string, onlyExact bool) iter.Seq2[Match, error] {
	text = strings.TrimSpace(text)
	return func(yield func(Match, error) bool) {
		if f.findNamed(ctx, text, yield) || f.findByAddress(ctx, text, yield) {
			return
		}
		if filter := f.filterFor(ctx, text); filter != nil && f.isIndexed(ctx, text) {
			filter.OnlyExact = onlyExact
			f.SearchIndex(ctx, filter, ordersAtOnce)(yield)
			return
		}
		q, err := f.parseQuery(ctx, text)
		if err != nil {
			yield(Match{}, err)
			return
		}
		var rest query.Range
		if !f.isFirstPage() {
			rest.From = f.After.Position + 1
		}
		for o, err := range report.OrdersIn(ctx, f.Client, f.Vault, f.Event.EventRef, rest) {
			fits := same
			if err == nil && text != "" {
				fits = q.likenessOf(&f.Event.Spec, &o)
			}
			if fits != unlike && !yield(Match{o, fits == similar}, err) {
				return
			}
		}
	}
}

// Find is Search without the orders that are only similar.
func (f Finder) Find(ctx context.Context, text string) iter.Seq2[report.Order, error] {
	return func(yield func(report.Order, error) bool) {
		for match, err := range f.search(ctx, text, true) {
			if !match.Similar && !yield(match.Order, err) {
				return
			}
		}
	}
}

// Keys are the parts of a search text for which the shards have an index. The zero value has none.
type Keys struct {
	Code    holdfast.OrderCode
	Order   holdfast.OrderID
	Address email.Address
	// NamesOrder is true for an id or a ticket code. Unlike a short code, such a text cannot be a name as well.
	NamesOrder bool
}

// KeysOf returns what LookUp finds in a search text.
func KeysOf(text string) (keys Keys) {
	text = strings.TrimSpace(text)
	if match := orderIDPattern.FindStringSubmatch(text); match != nil {
		_, _ = hex.Decode(keys.Order[:], []byte(match[1])) // the pattern has checked the digits
		keys.NamesOrder = true
		return keys
	}
	if code, isTicket := ticketcode.Parse(text); isTicket {
		return Keys{Code: code.Ticket.Order, NamesOrder: true}
	}
	if address, err := email.Parse(text); err == nil {
		return Keys{Address: address}
	}
	if code, err := holdfast.ParseOrderCode(TrimTicketNumber(text)); err == nil {
		keys.Code = code
	}
	return keys
}

// LookUp is the cheap part of Search. It finds orders by id, order code, ticket code or a complete address.
func (f Finder) LookUp(ctx context.Context, text string) iter.Seq2[Match, error] {
	text = strings.TrimSpace(text)
	return func(yield func(Match, error) bool) {
		if f.findNamed(ctx, text, yield) || f.findByAddress(ctx, text, yield) || !f.isFirstPage() {
			return
		}
		if o, _, err := f.orderWithAnyCode(ctx, text); !errors.Is(err, holdfast.NotFound) {
			yield(Match{Order: o}, err)
		}
	}
}

// findNamed reports whether the text names one order, and passes that to yield if the event has it.
func (f Finder) findNamed(ctx context.Context, text string, yield func(Match, error) bool) bool {
	id, named, err := f.namedOrder(ctx, text)
	var o report.Order
	if named && err == nil {
		o, err = f.Order(ctx, id)
	}
	if named && f.isFirstPage() && !errors.Is(err, holdfast.NotFound) {
		yield(Match{Order: o}, err)
	}
	return named
}

// findByAddress is the fast path of Search for a complete email address: the shard looks up the orders by the address's
// hash, first those of the buyer, and then those with a ticket that the address holds. It passes them to yield, and
// reports whether the address has any.
func (f Finder) findByAddress(ctx context.Context, text string, yield func(Match, error) bool) (found bool) {
	address, err := email.Parse(text)
	if err != nil || f.Vault == nil {
		return false
	}
	contact := f.Vault.EmailHash(f.Event.Spec.Organization, address)
	skipping := !f.isFirstPage()
	isOfEarlierPage := func(id holdfast.OrderID) bool {
		wasSkipping := skipping
		skipping = skipping && id != f.After.Order
		found = found || wasSkipping
		return wasSkipping
	}
	for order, err := range f.Client.OrdersOf(ctx, f.Event.EventRef, contact) {
		if err == nil && isOfEarlierPage(order.ID) {
			continue
		}
		o := report.Order{Order: order}
		hasPerson := false
		if err == nil {
			o.Person, hasPerson, err = f.Vault.Lookup(ctx, person.StoreOf(f.Client), f.Event.EventRef, o.ID.Hold())
		}
		if err == nil && !hasPerson { // skip orders whose personal data was erased
			continue
		}
		found = true
		if !yield(Match{Order: o}, err) || err != nil {
			return true
		}
	}
	for order, err := range f.Client.OrdersHeldBy(ctx, f.Event.EventRef, contact) {
		if err == nil && (order.EmailHash == contact || isOfEarlierPage(order.ID)) { // the first was found above
			continue
		}
		var o report.Order
		if err == nil {
			o, err = f.Order(ctx, order.ID)
		}
		found = true
		if !yield(Match{Order: o}, err) || err != nil {
			return true
		}
	}
	if found && skipping {
		yield(Match{}, invalid("cursor", "its order no longer has this address: search again"))
	}
	return found
}

var (
	// An order, its hold and the command that created the hold share the same hex id; only the prefix differs.
	orderIDPattern        = regexp.MustCompile(`(?i)\b(?:ord|hold|cmd)_([0-9a-f]{32})\b`)
	partialOrderIDPattern = regexp.MustCompile(`^(ord_)?[0-9a-f]{6,32}$`)
	ticketNumberSuffix    = regexp.MustCompile(`^(.{7,})-\d\d?$`)
)

// namedOrder returns the order that text identifies directly, by a full id or a ticket code.
func (f Finder) namedOrder(ctx context.Context, text string) (id holdfast.OrderID, named bool, err error) {
	if match := orderIDPattern.FindStringSubmatch(text); match != nil {
		_, err := hex.Decode(id[:], []byte(match[1]))
		return id, true, err
	}
	code, named := ticketcode.Parse(text)
	if !named {
		return id, false, nil
	}
	o, err := conn.Ask(ctx, f.Client, f.Event.EventRef, query.OrderByCode, query.OrderCodeRequest{Code: code.Ticket.Order})
	if err == nil && (code.Ticket.Event != f.Event.ID || code.Ticket.Check != o.ID.Check()) {
		err = holdfast.OrderUnknown
	}
	return o.ID, true, err
}

// TicketOfExternalCode returns what a signed code would say in place of the first text that is an external code of the show. It is
// zero if none is.
func (f Finder) TicketOfExternalCode(ctx context.Context, texts ...string) (holdfast.TicketRef, error) {
	readings := ticketcode.ExternalReadings(texts...)
	if len(readings) == 0 {
		return holdfast.TicketRef{}, nil
	}
	return conn.Ask(ctx, f.Client, f.Event.EventRef, query.ExternalCode, query.ExternalCodeRequest{Readings: readings})
}

// TrimTicketNumber turns the name or id of a ticket, such as K7M3QXA-2, into that of its order. Other text is unchanged.
func TrimTicketNumber(text string) string { return ticketNumberSuffix.ReplaceAllString(text, "$1") }

// OrderID returns the id of the order that text names by its id or its short code.
func (f Finder) OrderID(ctx context.Context, text string) (holdfast.OrderID, error) {
	code, err := holdfast.ParseOrderCode(text)
	if err != nil {
		return holdfast.ParseOrderID(text)
	}
	o, err := conn.Ask(ctx, f.Client, f.Event.EventRef, query.OrderByCode, query.OrderCodeRequest{Code: code})
	return o.ID, err
}

// A parsedQuery holds each possible interpretation of a search text. Fields that do not apply are zero.
type parsedQuery struct {
	text           string
	words          []nameWord
	readings       []string // as an external code
	receipts       []reference.Reference
	partialOrderID string
	orderCode      holdfast.OrderCode // only a candidate: a name or a promotion code can look the same
	seat           *seatQuery
	seats          []holdfast.SeatIndex
	buyer          holdfast.BuyerID
	emailHash      holdfast.EmailHash
	promo          holdfast.PromoCode
	orders         map[holdfast.OrderID]bool // orders that match by access code, payment attempt or outbox task
}

// checkLength refuses a search text that is too long.
func checkLength(text string) error {
	if len(text) > queryBytesMax {
		return invalid("query", "%d bytes, at most %d", len(text), queryBytesMax)
	}
	return nil
}

// promoIn returns the promotion code that a text is, or is the hash of.
func promoIn(text string) holdfast.PromoCode {
	if promo, err := holdfast.ParsePromoCode(text); err == nil {
		return promo
	}
	return eventspec.PromoOf(text)
}

func accessCodeIn(text string) holdfast.AccessCode {
	if code, err := holdfast.ParseAccessCode(text); err == nil {
		return code
	}
	return eventspec.AccessCodeOf(text)
}

// interpret returns those interpretations of a text that need no read.
func (f Finder) interpret(text string) parsedQuery {
	q := parsedQuery{text: text, words: nameWords(text), seat: newSeatQuery(f.Event.Layout, text), promo: promoIn(text),
		orders: map[holdfast.OrderID]bool{}, readings: ticketcode.ExternalReadings(text)}
	if lower := strings.ToLower(text); partialOrderIDPattern.MatchString(lower) {
		q.partialOrderID = lower
	}
	q.receipts = slices.DeleteFunc(reference.In(text), func(r reference.Reference) bool { return r.Event != f.Event.ID })
	q.seats, _ = f.Event.Layout.FindSeats(text) // lists, and labels without letters or digits
	q.orderCode, _ = holdfast.ParseOrderCode(TrimTicketNumber(text))
	q.buyer, _ = holdfast.ParseBuyerID(text)
	q.emailHash, _ = holdfast.ParseEmailHash(text)
	return q
}

func (f Finder) parseQuery(ctx context.Context, text string) (q parsedQuery, err error) {
	if err := checkLength(text); err != nil || text == "" {
		return q, err
	}
	q = f.interpret(text)
	code := accessCodeIn(text)
	for o, err := range conn.Items(ctx, f.Client, f.Event.EventRef, query.Orders, query.OrdersRequest{Code: &code}) {
		if err != nil {
			return q, err
		}
		q.orders[o.ID] = true
	}
	// Ignore a permission error: if the user's role may not read payments, the search continues without this lookup.
	if err := f.findByPaymentOrEffect(ctx, &q); !errors.Is(err, holdfast.Denied) {
		return q, err
	}
	return q, nil
}

// findByPaymentOrEffect adds an order to q.orders if the search text is the id of one of its payments (such as
// pi_3Mt1abc), or of one of its effects (background tasks), for example a pending refund (such as eff_1).
func (f Finder) findByPaymentOrEffect(ctx context.Context, q *parsedQuery) error {
	if id, err := holdfast.ParseEffectID(q.text); err == nil {
		for e, err := range conn.Of(f.Client).Effects(ctx, f.Event.Shard) {
			if err != nil || e.ID == id {
				q.orders[e.Hold.Order()] = err == nil
				return err
			}
		}
	}
	if !strings.HasPrefix(q.text, "pi_") {
		return nil
	}
	all, err := f.Client.Payments(ctx, f.Event.EventRef)
	for _, p := range all.Payments {
		if p.Ref != q.text {
			continue
		}
		q.orders[p.Hold.Order()] = true
		if p.Ledger.Captured > 0 && !p.HasOrder() {
			return errUnmatched(&p)
		}
	}
	return err
}

// errUnmatched tells staff what has become of money that has bought nothing. An order of the same hold would mislead them,
// because another payment has paid for it.
func errUnmatched(p *holdfast.Payment) error {
	state := "it has been refunded"
	switch {
	case len(p.Disputes) > 0:
		state = "the buyer's bank has disputed it, so see the provider's dashboard"
	case p.DeadLettered:
		state = "its refund has failed, and needs attention"
	case p.Ledger.Owed > 0:
		state = "it is being refunded"
	}
	charged := locale.English.Money(holdfast.Money{AmountMinor: p.Ledger.Captured, Currency: p.Amount.Currency})
	return invalid("query", "the payment %s of %s has no order, because the sale was refused or too late; %s", p.Ref, charged, state)
}

// isSellersNumber reports whether a text is the id or the order number of an imported ticket.
func isSellersNumber(text string, o *report.Order, t holdfast.Ticket) bool {
	_, id, _ := strings.Cut(t.Import.ID, ":")
	return id != "" && (strings.EqualFold(id, text) || strings.EqualFold(o.Payment, text))
}

// namesExternal reports whether the text is an imported ticket's id or order number at its seller, or an external code that the ticket has had.
func (q *parsedQuery) namesExternal(o *report.Order, t holdfast.Ticket) bool {
	return isSellersNumber(q.text, o, t) ||
		slices.ContainsFunc(o.ExternalCodes[t.Number], func(c holdfast.ExternalCode) bool {
			return slices.Contains(q.readings, c.Code)
		})
}

func (q *parsedQuery) namesReceipt(e holdfast.LedgerEntry) bool {
	return len(q.receipts) > 0 && slices.Contains(q.receipts, reference.Of(e.Receipt))
}

func (q *parsedQuery) likenessOf(spec *eventspec.Spec, o *report.Order) likeness {
	switch {
	case q.orders[o.ID],
		o.Payment == q.text,
		slices.ContainsFunc(o.Tickets, func(t holdfast.Ticket) bool { return q.namesExternal(o, t) }),
		equalNonZero(q.buyer, o.Buyer),
		equalNonZero(q.emailHash, o.EmailHash),
		equalNonZero(q.promo, o.Promo),
		q.orderCode != 0 && (q.orderCode == o.Code || q.orderCode == o.PurchaseCode()),
		q.partialOrderID != "" && strings.Contains(o.ID.String(), q.partialOrderID),
		slices.ContainsFunc(o.Seats, func(s holdfast.SeatIndex) bool { return slices.Contains(q.seats, s) }),
		slices.ContainsFunc(o.Seats, q.seat.matches),
		slices.ContainsFunc(o.Entries, q.namesReceipt),
		slices.ContainsFunc(o.Payments, func(p holdfast.OrderPayment) bool { return p.Reference == q.text }),
		slices.ContainsFunc(o.Refunds, func(r holdfast.Refund) bool { return r.Reference == q.text }):
		return same
	}
	best := unlike
	for _, p := range peopleOf(spec, o) {
		best = max(best, p.likenessTo(q.words))
	}
	return best
}

// equalNonZero reports whether two ids are equal and not zero.
func equalNonZero[T ~[16]byte](a, b T) bool { return a == b && a != T{} }

// IsInState reports whether an order is in one of organizer.OrderStates. An empty state matches all orders.
func IsInState(o *report.Order, state string) bool {
	switch state {
	case "email_failed":
		return o.EmailFailed
	case "refund_unassigned":
		return o.Balance.UnassignedMinor > 0
	}
	return state == "" || state == o.State.String() || state == o.Status.String()
}

// InState filters orders by state. An empty state matches all orders.
func InState(orders iter.Seq2[report.Order, error], state string) iter.Seq2[report.Order, error] {
	return func(yield func(report.Order, error) bool) {
		for o, err := range orders {
			if (err != nil || IsInState(&o, state)) && !yield(o, err) {
				return
			}
		}
	}
}

// Matching returns the orders that a filter selects.
func Matching(orders iter.Seq2[report.Order, error], filter query.OrderFilter) iter.Seq2[report.Order, error] {
	return func(yield func(report.Order, error) bool) {
		for o, err := range orders {
			if (err != nil || filter.Matches(&o.Order)) && !yield(o, err) {
				return
			}
		}
	}
}

// Table returns the orders that match a search text, a state and a filter, as a spreadsheet. If text and state are both empty,
// the table has one row for each ticket. Otherwise it has one row for each order.
func (f Finder) Table(ctx context.Context, text, state string, filter query.OrderFilter) sheet.Table {
	orders := Matching(f.Find(ctx, text), filter)
	if text == "" && state == "" {
		return report.TicketTable(f.Event, orders)
	}
	return report.OrderTable(f.Event, InState(orders, state))
}
