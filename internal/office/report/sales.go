package report

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Kind describes a type of report.
type Kind struct {
	Name, Summary string
	Personal      bool // the report contains buyers' names
}

// Kinds lists the reports that Open makes.
var Kinds = []Kind{
	{"sales", "Sales by price category, price type, payment method, phase and day, with the expected payout", false},
	{"tickets", "One row per ticket, with name, seat, category, price, fees, tax and payment reference", true},
	{"orders", "One row per order, with name, amounts, refunds and payment reference", true},
	{"guests", "Names and seats of all valid tickets, sorted by surname, for the door", true},
	{"campaigns", "Orders, tickets and revenue for each campaign link, by its UTM parameters", false},
}

// Open returns the report of the given kind, or an error of kind holdfast.NotFound if Kinds has no such report. Buyers'
// personal data is included only if vault is not nil. Rows are fetched from the cluster as the caller iterates over
// them.
func Open(ctx context.Context, c *client.Client, vault *person.Vault, e *view.Event,
	kind string) (sheet.Table, error) {
	orders := Orders(ctx, c, vault, e.EventRef)
	switch kind {
	case "tickets":
		return TicketTable(e, orders), nil
	case "orders":
		return OrderTable(e, orders), nil
	case "guests":
		return GuestTable(e, DoorOrders(ctx, c, vault, e)), nil
	case "campaigns":
		if vault == nil {
			return sheet.Table{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "master-keys-file",
				Message: "campaigns are stored with the buyers' names, and need the master keys"}
		}
		return campaignTable(e, orders), nil
	case "sales":
		s, err := Sales(ctx, c, e.EventRef)
		return salesTable(&s), err
	}
	return sheet.Table{}, &holdfast.Error{Kind: holdfast.NotFound, Field: "report", Message: "there is no such report"}
}

// salesTable builds the sales report. Totals are values rather than formulas, because most XLSX readers do not evaluate
// formulas.
func salesTable(s *view.Sales) sheet.Table {
	var rows [][]any
	currency := string(s.Event.Spec.Currency)
	add := func(by string, groups ...view.Group) {
		for i, g := range groups {
			row := []any{by, g.Name, g.NetSold(), currency}
			if by == "tier" && s.Event.Spec.Tiers[i].AddOn {
				row[0] = "add-on"
			}
			rows = append(rows, appendMoney(row, &s.Event, g.FeesMinor, g.TaxMinor, g.RevenueMinor))
		}
	}
	add("tier", s.Tiers...)
	add("other", otherGroups(s)...)
	if len(s.PriceTypes) > 0 {
		add("price type", slices.Concat(s.PriceTypes, otherGroups(s))...)
	}
	for _, t := range s.PaymentMethods {
		row := []any{"payment method", t.By, t.Tickets, currency}
		rows = append(rows, appendMoney(row, &s.Event, t.FeesMinor, t.TaxMinor, t.RevenueMinor))
	}
	add("phase", s.Phases...)
	add("day", s.Days...)
	add("total", s.Total)
	if sold := s.Imported; sold != (view.Imported{}) {
		rows = append(rows, appendMoney([]any{"imported", "sold elsewhere, not in the total", sold.Tickets, currency, nil, nil}, &s.Event, sold.AmountMinor))
	}
	for _, a := range Adjustments(&s.Figures) {
		rows = append(rows, appendMoney([]any{"adjustment", a.Name, nil, currency, nil, nil}, &s.Event, a.Minor))
	}
	payout := []any{"payout", "before the provider's fees", nil, currency, nil, nil}
	return sheet.Table{Name: "Sales", Columns: []string{"by", "name", "count", "currency", "fees", "tax", "revenue"},
		Rows: rowSeq(append(rows, appendMoney(payout, &s.Event, s.Balance.ProviderMinor)))}
}

// otherGroups returns the revenue that belongs to no ticket, with names for people.
func otherGroups(s *view.Sales) []view.Group {
	groups := slices.Clone(s.Other)
	for i := range groups {
		groups[i].Name = strings.ReplaceAll(groups[i].Name, "_", " ")
	}
	return groups
}

// An Adjustment is an amount that explains part of the difference between the revenue and the balance at the payment
// provider.
type Adjustment struct {
	Name  string
	Minor int64
}

// Adjustments returns the non-zero amounts that explain the difference between the revenue and the balance at the
// payment provider.
func Adjustments(f *view.Figures) (all []Adjustment) {
	b := f.Balance
	cash := f.RevenueOf(holdfast.TenderCash)
	card := f.RevenueOf(holdfast.TenderCard)
	transfers := f.RevenueOf(holdfast.TenderTransfer)
	vouchers := f.RevenueOf(holdfast.TenderVoucher)
	due := f.RevenueOf(holdfast.TenderRefundDue)
	for _, a := range []Adjustment{
		{"taken in cash", -cash},
		{"taken on your own card terminal", -card},
		{"taken by bank transfer", -transfers},
		{"paid by gift voucher, less credit", -vouchers},
		{"open invoices", -f.OpenInvoicesMinor},
		{"paid outside the shop", cash + card + transfers + vouchers + due + f.OpenInvoicesMinor - b.OutsideMinor},
		{"part payments of open bank transfers", f.PartPaymentsMinor},
		{"refunds for you to pay out", -due - f.PartPaymentsMinor},
		{"payments still processing", -b.CapturingMinor},
		{"refunds not completed", b.PendingMinor},
		{"went to other dates in exchanges", b.ExchangedMinor},
		{"chargebacks after a refund", -b.OverdrawnMinor},
	} {
		if a.Minor != 0 {
			all = append(all, a)
		}
	}
	return all
}
