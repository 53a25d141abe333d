// Package report builds the reports for organizers (see Kinds and Open) and the live overview of a sale (NewOverview). The
// dashboard and the command line both use it. Each report shows one consistent state of the event. Times are in the
// venue's time zone.
package report

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/process/pace"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Order is an order with its buyer.
type Order struct {
	holdfast.Order
	Person person.Person // zero if not requested, never provided, or erased
	// Holders has the friends who hold tickets of the order, under the same conditions. It may have others too.
	Holders map[holdfast.TransferID]person.Person
}

// Orders returns all orders of an event, oldest first. If vault is set, the buyers' personal data is included,
// and c must have the payment or operator role. An error ends the sequence early. The iterator sleeps at intervals,
// so that a large report does not slow down buyers' requests (see package pace).
func Orders(
	ctx context.Context, c *client.Client, vault *person.Vault, event holdfast.EventRef,
) iter.Seq2[Order, error] {
	return OrdersIn(ctx, c, vault, event, query.Range{})
}

// DoorOrders returns the orders of an event, and then those of its seasons as its door sees them: see query.Range.Season.
func DoorOrders(ctx context.Context, c *client.Client, vault *person.Vault, e *view.Event) iter.Seq2[Order, error] {
	return func(yield func(Order, error) bool) {
		for _, season := range append([]holdfast.EventRef{{}}, e.SeasonsAtDoor()...) {
			for o, err := range OrdersIn(ctx, c, vault, e.EventRef, query.Range{Season: season.ID}) {
				if !yield(o, err) || err != nil {
					return
				}
			}
		}
	}
}

// OrdersIn is Orders for a range of the orders.
func OrdersIn(
	ctx context.Context, c *client.Client, vault *person.Vault, event holdfast.EventRef, part query.Range,
) iter.Seq2[Order, error] {
	return func(yield func(Order, error) bool) {
		var pacer pace.Pacer
		read := query.Report
		if vault != nil {
			read = query.ReportWithPersons
		}
		for page, err := range conn.Pages(ctx, c, event, read, part) {
			for i := 0; part.Season != 0 && i < len(page.Orders); i++ { // their people are encrypted for the season
				page.Orders[i].Event = holdfast.EventRef{ID: part.Season, Shard: event.Shard}
			}
			var orders []Order
			if err == nil {
				orders, err = WithPeople(ctx, c, vault, page)
			}
			if err != nil {
				yield(Order{}, err)
				return
			}
			for _, o := range orders {
				pacer.Step()
				if !yield(o, nil) {
					return
				}
			}
		}
	}
}

// WithPeople returns the orders of a page. If vault is set, they have their buyers and holders.
func WithPeople(ctx context.Context, c *client.Client, vault *person.Vault, page query.OrderPage) ([]Order, error) {
	persons := make([]person.Person, len(page.Orders))
	var holders map[holdfast.TransferID]person.Person
	if vault != nil {
		err := parallel.Do(
			func() (err error) {
				persons, err = vault.DecryptPage(ctx, c, page)
				return err
			},
			func() (err error) {
				holders, err = vault.DecryptHolders(ctx, c, page)
				return err
			},
		)
		if err != nil {
			return nil, err
		}
	}
	orders := make([]Order, len(page.Orders))
	for i := range orders {
		orders[i] = Order{page.Orders[i], persons[i], holders}
	}
	return orders, nil
}

// HolderOf returns the person who has one of the order's tickets: its buyer, or a friend to whom it was transferred.
func (o *Order) HolderOf(t holdfast.Ticket) person.Person {
	if t.Holder.IsZero() {
		return o.Person
	}
	return o.Holders[t.Holder]
}

var (
	buyerColumns  = []string{"order", "code", "sold_at", "name", "email"}
	amountColumns = []string{"phase", "sold_by", "payment", "currency", "price", "discount", "fees", "tax",
		"tax_included", "total", "revenue", "revenue_fees", "revenue_tax"}
)

// row builds the order's row in a report. The cells in middle are placed right after the buyer's name and email
// address. The amounts are those of the sale, and what the ledger says is left of them.
func (o *Order) row(e *view.Event, sold, left holdfast.Amounts, middle ...any) []any {
	ms := o.SoldAt.UnixMilli()
	phase := ""
	if len(e.Spec.Phases) > 0 {
		phase = e.Spec.Phases[view.PhaseOf(&e.Spec, ms)].Name
	}
	row := append(make([]any, 0, 32), o.ID.String(), o.Code.String(), timezone.In(ms, e.Spec.TimeZone.Name),
		o.Person.Name, o.Person.Email.String())
	row = append(append(row, middle...), phase, strings.Join(o.PaidBy(), "; "), o.Payment, string(e.Spec.Currency))
	return appendMoney(row, e, sold.PriceMinor, sold.DiscountMinor, sold.FeesMinor, sold.TaxMinor,
		sold.TaxIncludedMinor, sold.Total(), left.Total(), left.FeesMinor, left.Tax())
}

// booked returns the sum of what the order's ledger has booked for one ticket, or for another kind of part.
func (o *Order) booked(kind holdfast.LedgerPartKind, ticket holdfast.TicketNumber) (sum holdfast.Amounts) {
	for _, entry := range o.Entries {
		for _, part := range entry.Parts {
			if part.Kind == kind && part.Ticket == ticket {
				sum = sum.Plus(part.Amounts)
			}
		}
	}
	return sum
}

func appendMoney(row []any, e *view.Event, amounts ...int64) []any {
	return appendAmounts(row, e.Spec.Currency, amounts...)
}

var errEventGrew = &holdfast.Error{Kind: holdfast.Unavailable, Op: "report",
	Message: "seats were added to the event while the report began: try again"}

// rowsOf turns a sequence of orders into a sequence of table rows, using the callback to build each order's rows.
func rowsOf(e *view.Event, orders iter.Seq2[Order, error], rows func(*Order) [][]any) iter.Seq2[[]any, error] {
	units := e.Spec.Units()
	return func(yield func([]any, error) bool) {
		for o, err := range orders {
			for _, t := range o.Tickets {
				if int(t.Seat) >= units || int(t.Tier) >= len(e.Spec.Tiers) {
					err = errEventGrew
				}
			}
			if err != nil {
				yield(nil, err)
				return
			}
			for _, row := range rows(&o) {
				if !yield(row, nil) {
					return
				}
			}
		}
	}
}

// TicketTable has one row for each ticket and each add-on, such as parking. Money that belongs to no ticket has rows of
// its own, so that each column of amounts has the same sum as in OrderTable. docs/organizers/accounting.md explains the columns.
func TicketTable(e *view.Event, orders iter.Seq2[Order, error]) sheet.Table {
	ticketColumns := []string{"ticket", "kind", "state", "section", "row", "seat", "tier", "price_type"}
	var dayColumns []string
	for _, name := range eventinfo.DayNames(&e.Spec, locale.English) {
		dayColumns = append(dayColumns, "day: "+name)
	}
	rows := rowsOf(e, orders, func(o *Order) (rows [][]any) {
		for _, t := range o.Tickets {
			name, _ := e.Layout.SeatName(t.Seat)
			kind := "ticket"
			priceType := e.Layout.PriceType(t.Type)
			if t.AddOn {
				kind = "add_on"
				priceType = ""
			}
			cells := o.row(e, t.Amounts, o.booked(holdfast.PartTicket, t.Number),
				ordersummary.TicketName(o.Code, t.Number), kind, t.Status.String(), name.Section, name.Row, name.Number,
				e.Spec.Tiers[t.Tier].Name, priceType)
			cells = appendDays(append(cells, o.holderCells(t)...), t, len(dayColumns))
			rows = append(rows, append(o.appendAnswers(cells, e, t), importCells(e, t.Import)...))
		}
		for _, kind := range partsWithoutTicket {
			var sold holdfast.Amounts
			if kind == holdfast.PartOrderFee {
				sold = o.OrderFee
			}
			if kind == holdfast.PartDonation {
				sold.PriceMinor = o.DonatedMinor
			}
			if left := o.booked(kind, 0); cmp.Or(sold, left) != (holdfast.Amounts{}) {
				cells := o.row(e, sold, left, "", kind.String(), "", "", "", "", "", "")
				cells = appendDays(append(cells, "", "", ""), holdfast.Ticket{}, len(dayColumns))
				rows = append(rows, append(o.appendAnswers(cells, e), importCells(e, holdfast.Import{})...))
			}
		}
		return rows
	})
	columns := slices.Concat(buyerColumns, ticketColumns, amountColumns, holderColumns, dayColumns, answerColumns(e),
		[]string{"import_id", "import_price"})
	return sheet.Table{Name: "Tickets", Columns: columns, Rows: rows}
}

func importCells(e *view.Event, origin holdfast.Import) []any {
	if origin.ID == "" {
		return []any{"", nil}
	}
	return appendMoney([]any{origin.ID}, e, origin.PriceMinor)
}

// appendDays says for each day of the event whether the ticket came, or could have.
func appendDays(cells []any, t holdfast.Ticket, days int) []any {
	for day := range days {
		switch {
		case t.DaysEntered.Has(day):
			cells = append(cells, "came")
		case t.Days.Has(day) && t.Status == holdfast.TicketValid:
			cells = append(cells, "not scanned")
		default:
			cells = append(cells, "")
		}
	}
	return cells
}

var partsWithoutTicket = []holdfast.LedgerPartKind{holdfast.PartOrderFee, holdfast.PartKeptFees, holdfast.PartKeptPrice,
	holdfast.PartRefundedFees, holdfast.PartCredit, holdfast.PartChargeback, holdfast.PartRounding, holdfast.PartDonation, holdfast.PartGameShare}

var holderColumns = []string{"holder", "holder_name", "holder_email"}

func (o *Order) holderCells(t holdfast.Ticket) []any {
	who := "friend"
	if t.Holder.IsZero() {
		who = "buyer"
	}
	return []any{who, o.HolderOf(t).Name, o.HolderOf(t).Email.String()}
}

// AnswerColumn returns the name of the column with the answers to a question of the checkout.
func AnswerColumn(question string) string { return "answer_" + strings.ReplaceAll(question, "-", "_") }

func answerColumns(e *view.Event) (columns []string) {
	for _, q := range e.Spec.AllQuestions() {
		columns = append(columns, AnswerColumn(q.Name))
	}
	return columns
}

// appendAnswers appends one cell per checkout question to row. It includes the buyer's answers for the order as a whole,
// and the holders' for the given tickets.
func (o *Order) appendAnswers(row []any, e *view.Event, tickets ...holdfast.Ticket) []any {
	answers := person.AnswersOf(tickets, o.Person, o.Holders)
	for _, q := range e.Spec.AllQuestions() {
		var values []string
		for _, a := range answers {
			if a.Question == q.ID {
				values = append(values, a.Value)
			}
		}
		row = append(row, strings.Join(values, "; "))
	}
	return row
}

// OrderTable has one row for each order. docs/organizers/accounting.md explains the columns.
func OrderTable(e *view.Event, orders iter.Seq2[Order, error]) sheet.Table {
	columns := slices.Concat(buyerColumns, []string{"state", "tickets", "seats", "tiers"}, amountColumns,
		[]string{"paid", "credit", "invoice_due", "exchanged", "refunded", "refund_pending", "refund_due", "refund_failed",
			"charged_back", "captured", "refunded_manually", "cashier"},
		answerColumns(e))
	return sheet.Table{Name: "Orders", Columns: columns, Rows: rowsOf(e, orders, func(o *Order) [][]any {
		var tiers []string
		var tickets []holdfast.Ticket
		var seats []holdfast.SeatIndex
		for _, t := range o.Tickets {
			if t.Ended || t.SeatReturned {
				continue
			}
			tickets = append(tickets, t)
			seats = append(seats, t.Seat)
			if tier := e.Spec.Tiers[t.Tier].Name; !slices.Contains(tiers, tier) {
				tiers = append(tiers, tier)
			}
		}
		var left holdfast.Amounts
		for _, entry := range o.Entries {
			left = left.Plus(entry.Amounts())
		}
		var manual int64
		for _, r := range o.RefundsIn(holdfast.RefundIsPaid) {
			if r.Method.IsManual() {
				manual += r.AmountMinor
			}
		}
		sold := o.Amounts.Plus(holdfast.Amounts{PriceMinor: o.DonatedMinor})
		row := o.row(e, sold, left, o.Status.String(), len(e.Layout.Tickets(seats)), e.Layout.Labels(seats),
			strings.Join(tiers, "; "))
		b := o.Balance
		row = appendMoney(row, e, b.PaidMinor, b.CreditMinor, b.DueMinor, b.ExchangedMinor, b.RefundedMinor,
			b.RefundPendingMinor, b.RefundDueMinor, b.RefundFailedMinor, b.ChargedBackMinor, o.Ledger.Captured, manual)
		row = append(row, apikey.AuthorLabel(o.Cashier))
		return [][]any{o.appendAnswers(row, e, tickets...)}
	})}
}

// guestsMax limits a guest list, because it is sorted in memory.
const guestsMax = 100_000

var errGuests = &holdfast.Error{Kind: holdfast.Invalid, Op: "report",
	Message: "a guest list has at most 100,000 orders: use the report of tickets"}

// GuestTable is the guest list for the entrance: the orders with valid tickets, sorted by name, without addresses and
// amounts. Orders without a name come last, except that orders of the box office are listed under their reference.
// A ticket that was transferred has a row of its own, under its holder's name.
func GuestTable(e *view.Event, orders iter.Seq2[Order, error]) sheet.Table {
	unsorted := rowsOf(e, orders, func(o *Order) (rows [][]any) {
		add := func(name string, tickets ...holdfast.Ticket) {
			admissions := slices.DeleteFunc(slices.Clone(tickets), func(t holdfast.Ticket) bool { return t.AddOn })
			rows = append(rows, []any{name, len(admissions), labelsByCategory(e.Layout, tickets), o.ID.String(), o.Code.String()})
		}
		var together []holdfast.Ticket
		for _, t := range o.Tickets {
			hasOwnName := !t.Holder.IsZero() || e.Spec.Personalized && !t.AddOn
			if t.Valid() && hasOwnName {
				add(o.GuestOf(t), t)
			} else if t.Valid() {
				together = append(together, t)
			}
		}
		if len(together) > 0 {
			add(o.ListedName(), together...)
		}
		return rows
	})
	sorted := func(yield func([]any, error) bool) {
		var rows [][]any
		for row, err := range unsorted {
			if len(rows) == guestsMax {
				err = errGuests
			}
			if err != nil {
				yield(nil, err)
				return
			}
			rows = append(rows, row)
		}
		alphabet := collate.New(language.Und)
		slices.SortStableFunc(rows, func(a, b []any) int {
			x := a[0].(string)
			y := b[0].(string)
			if x == "" || y == "" {
				return len(y) - len(x)
			}
			if order := alphabet.CompareString(surname(x), surname(y)); order != 0 {
				return order
			}
			return alphabet.CompareString(x, y)
		})
		rowSeq(rows)(yield)
	}
	return sheet.Table{Name: "Guests", Columns: []string{"name", "tickets", "seats", "order", "code"}, Rows: sorted}
}

// labelsByCategory lists the seats of some tickets, each group followed by its price category if that says more.
func labelsByCategory(layout *eventspec.Layout, tickets []holdfast.Ticket) string {
	seats := map[string][]holdfast.SeatIndex{}
	for _, t := range tickets {
		category := layout.Category(t.Seat, t.Tier)
		seats[category] = append(seats[category], t.Seat)
	}
	var groups []string
	for _, category := range slices.Backward(slices.Sorted(maps.Keys(seats))) { // add-ons have none, and come last
		groups = append(groups, strings.TrimSuffix(layout.Labels(seats[category])+" ("+category+")", " ()"))
	}
	return strings.Join(groups, "; ")
}

func rowSeq(rows [][]any) iter.Seq2[[]any, error] {
	return func(yield func([]any, error) bool) {
		for _, row := range rows {
			if !yield(row, nil) {
				return
			}
		}
	}
}

// ListedName returns the name under which lists show an order: the buyer's, or else the reference that staff have given it.
func (o *Order) ListedName() string {
	if o.SaleKind.ByStaff() || o.SaleKind == holdfast.SoldElsewhere {
		return cmp.Or(o.Person.Name, o.Payment)
	}
	return o.Person.Name
}

// GuestOf returns the name under which lists show a ticket.
func (o *Order) GuestOf(t holdfast.Ticket) string {
	name := o.HolderOf(t).NameOn(t)
	if t.Holder.IsZero() && name == o.Person.Name {
		return o.ListedName()
	}
	return name
}
