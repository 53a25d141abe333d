// Package bankmatch decides which orders the entries of a bank statement are about. It books money only on the strength of a
// reference. Names, amounts and near misses give suggestions, and whatever is in doubt is left to staff. It does no I/O.
package bankmatch

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/reference"
	"github.com/holdfast-db/holdfast/internal/protocol/iban"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// The reasons why an entry is left to staff. They are stored.
const (
	NoReference   = "no_reference"
	OtherCurrency = "other_currency"
	OtherAccount  = "other_account"
	SeveralOrders = "several_orders"
	MaybeRecorded = "maybe_recorded"
	NoPayment     = "no_payment"
	NoRefund      = "no_refund"
	Refused       = "refused"
)

// Books has what references can pay, for one organization. Each decision changes it as the shards will, so that later entries see
// the earlier ones. The zero value is empty. It is not safe for concurrent use.
type Books struct {
	Files []organization.RefundFile
	// InFile has the ids of all entries of the statement that is being matched.
	InFile map[holdfast.BankEntryID]bool

	all         []*query.Payable
	byReference map[reference.Reference]*query.Payable
	byTransfer  map[holdfast.BankReference][]*query.Payable // two shards may have given out one reference
	byOrder     map[holdfast.OrderID]*query.Payable
}

// Add adds a payable, unless the books have its order.
func (b *Books) Add(p *query.Payable) {
	if b.byOrder == nil {
		b.byOrder = map[holdfast.OrderID]*query.Payable{}
		b.byTransfer = map[holdfast.BankReference][]*query.Payable{}
		b.byReference = map[reference.Reference]*query.Payable{}
	}
	if b.byOrder[p.Order] != nil {
		return
	}
	b.all = append(b.all, p)
	b.byOrder[p.Order] = p
	if p.Reference != "" {
		b.byReference[reference.Of(p.Reference)] = p
	}
}

// AddTransfer adds a bank transfer from the checkout. If the books have its order, that takes its place.
func (b *Books) AddTransfer(r holdfast.BankReference, p *query.Payable) {
	b.Add(p)
	if p = b.byOrder[p.Order]; !slices.Contains(b.byTransfer[r], p) {
		b.byTransfer[r] = append(b.byTransfer[r], p)
	}
}

// All returns the payables in the order in which they were added.
func (b *Books) All() []*query.Payable { return b.all }

// Order returns the payable of an order, or nil.
func (b *Books) Order(id holdfast.OrderID) *query.Payable { return b.byOrder[id] }

// Named returns the payables whose references are in a text.
func (b *Books) Named(text string) (named []*query.Payable) {
	for _, r := range reference.In(text) {
		if p := b.byReference[r]; p != nil {
			named = append(named, p)
		}
	}
	for _, r := range holdfast.FindBankReferences(text) {
		for _, p := range b.byTransfer[r] {
			if !slices.Contains(named, p) {
				named = append(named, p)
			}
		}
	}
	return named
}

// EventsOf returns the events whose payables Match needs for a text. They may be another organization's, or not exist.
func (b *Books) EventsOf(text string) (events []holdfast.EventID) {
	for _, r := range reference.In(text) {
		events = append(events, r.Event)
	}
	_, refunds := b.filedIn(text)
	for _, r := range refunds {
		events = append(events, r.Order.Event())
	}
	return events
}

// Decision is an entry with its parts, or with the reason why it has none.
type Decision struct {
	organization.BankEntry
	SurplusMinor map[holdfast.OrderID]int64 // what each order does not owe of its part
	DueMinor     map[holdfast.OrderID]int64 // what each order still owes after a payment
}

// Match decides a new entry. Its state is then decided or open, or 0 for a debit that is about no order.
func (b *Books) Match(e organization.BankEntry, text string) Decision {
	d := Decision{BankEntry: e}
	file, filed := b.filedIn(text)
	if file != nil && e.Kind == organization.BankPayment { // a table does not mark what has come back
		d.Kind = organization.BankReturnedRefund
	}
	named := b.Named(text)
	if len(filed) == 1 && b.Order(filed[0].Order) != nil {
		named = []*query.Payable{b.Order(filed[0].Order)}
	}
	var parts []organization.BankPart
	switch {
	case d.Kind == organization.BankPayout && file != nil:
		parts, d.Reason = b.payoutOfFile(&e, file, filed)
	case d.Kind == organization.BankPayout:
		if parts = payoutByHand(&e, named); parts == nil {
			return d
		}
	case len(named) == 0:
		d.Reason = NoReference
	case slices.ContainsFunc(named, func(p *query.Payable) bool { return p.Currency != e.Currency }):
		d.Reason = OtherCurrency
	case d.Kind == organization.BankReversal:
		parts, d.Reason = reversal(&e, named)
	case d.Kind == organization.BankReturnedRefund:
		parts, d.Reason = returnedRefund(&e, named)
	default:
		parts, d.Reason = b.payment(&e, named)
	}
	if d.Reason != "" {
		d.State = organization.BankEntryOpen
		return d
	}
	b.apply(&d, parts)
	return d
}

func (b *Books) payment(e *organization.BankEntry, named []*query.Payable) (parts []organization.BankPart, reason string) {
	rest := e.AmountMinor
	for _, p := range named {
		part := organization.BankPart{Order: p.Order, AmountMinor: p.DueMinor}
		if len(named) == 1 {
			part.AmountMinor = e.AmountMinor
		}
		switch {
		case !isPaidTo(p, e.Account):
			return nil, OtherAccount
		case b.mayHave(p, e, part.AmountMinor):
			return nil, MaybeRecorded
		case part.AmountMinor > 0:
			parts = append(parts, part)
			rest -= part.AmountMinor
		}
	}
	if rest != 0 || len(parts) > organization.BankPartsMax {
		return nil, SeveralOrders
	}
	return parts, ""
}

// isPaidTo reports whether the buyer may have been asked to pay to an account. Only IBANs can be compared.
func isPaidTo(p *query.Payable, account string) bool {
	asked := slices.Concat(iban.In(p.PayTo), iban.In(p.FirstPayTo))
	return len(asked) == 0 || !iban.IsValid(account) || slices.Contains(asked, account)
}

// mayHave reports whether an order may have an entry's money already: staff have typed it in, or another file had it with another
// text. Booked again, it would become a refund of money that never came.
func (b *Books) mayHave(p *query.Payable, e *organization.BankEntry, minor int64) bool {
	return slices.ContainsFunc(p.Payments, func(x holdfast.OrderPayment) bool {
		isTransfer := x.Method == holdfast.ByBankTransfer || x.Method == holdfast.External
		switch {
		case !isTransfer || x.Reversed || x.AmountMinor <= 0:
			return false
		case x.BankEntry == holdfast.BankEntryID{}:
			return x.AmountMinor == minor || minor > p.DueMinor
		}
		return !b.InFile[x.BankEntry] && x.AmountMinor == minor && x.BookedOn.UnixMilli() == e.BookedMs
	})
}

// IsLive reports whether a payment is from a statement, and has not been taken back.
func IsLive(x holdfast.OrderPayment) bool {
	return x.BankEntry != holdfast.BankEntryID{} && x.AmountMinor > 0 && !x.Reversed
}

// reversal finds the latest entry whose payments to these orders add up to the amount.
func reversal(e *organization.BankEntry, named []*query.Payable) (parts []organization.BankPart, reason string) {
	var candidates []holdfast.BankEntryID
	partsOf := map[holdfast.BankEntryID][]organization.BankPart{}
	for _, p := range named {
		for _, x := range slices.Backward(p.Payments) {
			if IsLive(x) && x.BookedOn.UnixMilli() <= e.BookedMs {
				candidates = append(candidates, x.BankEntry)
				partsOf[x.BankEntry] = append(partsOf[x.BankEntry],
					organization.BankPart{Order: p.Order, AmountMinor: x.AmountMinor, Reverses: x.BankEntry})
			}
		}
	}
	for _, id := range candidates {
		if sumOf(partsOf[id]) == e.RestMinor() {
			return partsOf[id], ""
		}
	}
	return nil, NoPayment
}

func sumOf(parts []organization.BankPart) (minor int64) {
	for _, part := range parts {
		minor += part.AmountMinor
	}
	return minor
}

// apply decides an entry, and changes the books by its new parts.
func (b *Books) apply(d *Decision, parts []organization.BankPart) {
	d.State = organization.BankEntryDecided
	d.Reason = ""
	d.Parts = slices.Concat(d.Parts, parts)
	d.SurplusMinor = map[holdfast.OrderID]int64{}
	d.DueMinor = map[holdfast.OrderID]int64{}
	for _, part := range parts {
		p := b.Order(part.Order)
		switch d.Kind {
		case organization.BankPayout:
			refundOf(p, part.Refund).State = holdfast.RefundIsPaid
		case organization.BankReversal:
			at := slices.IndexFunc(p.Payments, func(x holdfast.OrderPayment) bool { return IsLive(x) && x.BankEntry == part.Reverses })
			p.Payments[at].Reversed = true
			p.DueMinor += p.Payments[at].AmountMinor - p.Payments[at].SurplusMinor
		default:
			x := holdfast.OrderPayment{Method: holdfast.ByBankTransfer, AmountMinor: part.AmountMinor, SurplusMinor: part.AmountMinor,
				BankEntry: d.ID, BookedOn: holdfast.WallTime(d.BookedMs), IsReturnedRefund: d.Kind == organization.BankReturnedRefund}
			if !x.IsReturnedRefund {
				x.SurplusMinor = max(part.AmountMinor-p.DueMinor, 0)
			}
			p.DueMinor -= x.AmountMinor - x.SurplusMinor
			p.Payments = append(p.Payments, x)
			d.SurplusMinor[p.Order] = x.SurplusMinor
			d.DueMinor[p.Order] = p.DueMinor
		}
	}
}

// Label names a payable for people: by its reference, or else by its order's code.
func Label(p *query.Payable) string {
	return cmp.Or(p.Reference, p.Code.String())
}
