package operation

import (
	"cmp"
	"encoding/hex"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/bankmatch"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file shows bank entries, and lets staff decide those that are open.

func init() {
	handleBank(organizer.ListBankEntries, listBankEntries)
	handleBank(organizer.AssignBankEntry, assignBankEntry)
	handleBank(organizer.DismissBankEntry, dismissBankEntry)
}

// The values of organizer.BankEntry.Result.
const (
	resultBooked  = "booked"
	resultOpen    = "open"
	resultKnown   = "known"
	resultWaiting = "waiting"
	resultIgnored = "ignored"
)

// The values of organizer.BankEntry.Reason that are not stored.
const (
	reasonUnfinished = "unfinished"
	reasonPending    = "pending"
	reasonBatch      = "batch"
	reasonDebit      = "debit"
	reasonTooOld     = "too_old"
	reasonDismissed  = "dismissed"
)

var bankReasons = map[string]struct{ result, explanation string }{
	bankmatch.NoReference:   {resultOpen, "It names none of your invoices."},
	bankmatch.OtherCurrency: {resultOpen, "The invoice that it names is in another currency."},
	bankmatch.OtherAccount:  {resultOpen, "The invoice that it names asks for payment to another account."},
	bankmatch.SeveralOrders: {resultOpen, "It names several invoices, and they owe another sum."},
	bankmatch.MaybeRecorded: {resultOpen, "The order has a transfer that may be this one. If it is, dismiss the entry."},
	bankmatch.NoPayment:     {resultOpen, "The bank has taken money back, but the order has no such payment from a statement."},
	bankmatch.NoRefund:      {resultOpen, "It is about a refund, but does not fit the order's refunds. Check whether one was paid twice."},
	bankmatch.Refused:       {resultOpen, "The order cannot take it: it has too many payments, or the money has been refunded or exchanged."},

	reasonUnfinished: {resultWaiting, "Its order cannot take it yet. The next import tries again."},
	reasonPending:    {resultWaiting, "The bank has not booked it yet."},
	reasonBatch:      {resultWaiting, "It is a sum of payments. Import the camt.054 file that lists them."},
	reasonDebit:      {resultIgnored, "It pays no order, and no refund that is due."},
	reasonTooOld:     {resultIgnored, "Its day is more than 400 days from today."},
	reasonDismissed:  {resultIgnored, "Dismissed."},
}

// bankKinds has the name of each kind, the sign of its amount, and what it does to its orders.
var bankKinds = map[organization.BankEntryKind]struct {
	name string
	sign int64
	verb string
}{
	organization.BankPayment:        {"payment", 1, "Pays "},
	organization.BankReversal:       {"reversal", -1, "Takes back the payment for "},
	organization.BankReturnedRefund: {"returned_refund", 1, "Returns the refund for "},
	organization.BankPayout:         {"payout", -1, "Pays out the refund for "},
}

const bankEntryPrefix = "bank_"

func formatBankEntryID(id holdfast.BankEntryID) string {
	return bankEntryPrefix + hex.EncodeToString(id[:])
}

func parseBankEntryID(text string) (id holdfast.BankEntryID, ok bool) {
	raw, err := hex.DecodeString(strings.TrimPrefix(text, bankEntryPrefix))
	copy(id[:], raw)
	return id, err == nil && len(raw) == len(id)
}

func (b *bankCall) showBankEntry(d bankmatch.Decision, payer person.Payer) organizer.BankEntry {
	kind := bankKinds[d.Kind]
	money := func(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: d.Currency} }
	out := organizer.BankEntry{ID: formatBankEntryID(d.ID), Account: d.Account, BookedOn: formatBankDay(d.BookedMs), Kind: kind.name,
		Amount: money(kind.sign * d.AmountMinor), Name: payer.Name, IBAN: payer.IBAN, Text: payer.Text, Reason: d.Reason}
	for _, part := range d.Parts {
		order := b.showBankOrder(part.Order, money(part.AmountMinor))
		order.SurplusMinor = d.SurplusMinor[part.Order]
		out.Orders = append(out.Orders, order)
	}
	switch d.State {
	case organization.BankEntryBooked:
		out.Result = resultBooked
		out.Explanation = b.explainBooking(&d, out.Orders)
		return out
	case organization.BankEntryDecided:
		out.Reason = reasonUnfinished
	case organization.BankEntryDismissed:
		out.Reason = reasonDismissed
	}
	out.Result = cmp.Or(bankReasons[out.Reason].result, resultOpen)
	out.Explanation = bankReasons[out.Reason].explanation
	return out
}

// explainBooking says what an entry does to its orders, which are those of its parts.
func (b *bankCall) explainBooking(d *bankmatch.Decision, orders []organizer.BankOrder) string {
	money := func(minor int64) string {
		return locale.English.Money(holdfast.Money{AmountMinor: minor, Currency: d.Currency})
	}
	var labels, sentences []string
	var refund int64
	for i, part := range d.Parts {
		label := cmp.Or(orders[i].Invoice, orders[i].Code, orders[i].Order)
		surplus := d.SurplusMinor[part.Order]
		due := d.DueMinor[part.Order]
		switch {
		case d.Kind != organization.BankPayment:
			labels = append(labels, label)
		case surplus == part.AmountMinor:
			sentences = append(sentences, "Buys nothing: "+label+" is paid or cancelled.")
		case b.hasExpired[part.Order] && due > 0:
			sentences = append(sentences, "Buys nothing: "+label+" has expired, and this is too little.")
			surplus = part.AmountMinor
		case b.hasExpired[part.Order]:
			sentences = append(sentences, "Pays "+label+", which has expired. If its seats are gone, all of it must be refunded.")
		case due > 0:
			sentences = append(sentences, "Pays a part of "+label+": "+money(due)+" is still due.")
		default:
			labels = append(labels, label)
		}
		refund += surplus
	}
	if len(labels) > 0 {
		sentences = slices.Insert(sentences, 0, bankKinds[d.Kind].verb+strings.Join(labels, ", ")+".")
	}
	if refund > 0 {
		sentences = append(sentences, "A refund of "+money(refund)+" is due.")
	}
	return strings.Join(sentences, " ")
}

// listBankEntries has cursors of a booking day in milliseconds, a dot, and an entry's id.
func listBankEntries(b *bankCall, in *organizer.ListRequest) (out organizer.BankEntryList, _ error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return out, err
	}
	q := query.BankEntriesRequest{State: organization.BankEntryOpen, Limit: readLimit(limit)}
	if in.Cursor != "" {
		day, id, _ := strings.Cut(in.Cursor, ".")
		isID := false
		q.After, isID = parseBankEntryID(id)
		if q.AfterMs, err = strconv.ParseInt(day, 10, 64); err != nil || !isID {
			return out, errCursor
		}
	}
	entries, err := b.askBankEntries(q)
	out.Items = []organizer.BankEntry{}
	if err != nil || len(entries) == 0 {
		return out, err
	}
	out.HasMore = len(entries) > limit
	entries = entries[:min(len(entries), limit)]
	payers := make([]person.Payer, len(entries))
	texts := make([]string, len(entries))
	for i := range entries {
		if payers[i], err = b.Vault.DecryptOpenPayer(b.User.Organization, &entries[i]); err != nil {
			return out, err
		}
		texts[i] = payers[i].Text
	}
	buyers, err := b.readCandidates(texts)
	if err != nil {
		return out, err
	}
	for _, e := range entries {
		for _, part := range e.Parts {
			if err := b.readOrder(part.Order); err != nil {
				return out, err
			}
		}
	}
	suggester := bankmatch.NewSuggester(&b.books, buyers)
	for i, e := range entries {
		item := b.showBankEntry(bankmatch.Decision{BankEntry: e}, payers[i])
		for _, s := range suggester.For(&e, payers[i].Name, payers[i].Text) {
			order := b.showBankOrder(s.Order, holdfast.Money{AmountMinor: s.DueMinor, Currency: s.Currency})
			order.Buyer = buyers[s.Order]
			order.FitsBy = s.FitsBy
			item.Suggestions = append(item.Suggestions, order)
		}
		out.Items = append(out.Items, item)
		out.NextCursor = strconv.FormatInt(e.BookedMs, 10) + "." + item.ID
	}
	return out, nil
}

// readCandidates reads the open invoices and transfers, and what the texts name. It returns the names of those who owe money.
func (b *bankCall) readCandidates(texts []string) (buyers map[holdfast.OrderID]string, _ error) {
	events, err := b.eventsThatNeed(func(a view.Attention) bool { return a.OverdueInvoices > 0 })
	if err == nil {
		err = cmp.Or(b.readPayables(events), b.readNamed(texts...))
	}
	if err == nil {
		buyers, err = b.readOpenTransfers()
	}
	if err != nil {
		return nil, err
	}
	open := slices.DeleteFunc(slices.Clone(b.books.All()), func(p *query.Payable) bool { return p.DueMinor == 0 || p.Code == 0 })
	for some := range slices.Chunk(open, person.DecryptAllMax) {
		var records person.Records
		var blobs [][]byte
		for _, p := range some {
			records.Add(p.Buyer.Event(), p.Buyer)
			blobs = append(blobs, p.Person)
		}
		persons, err := b.Vault.DecryptAll(b, b.DataClient, records, blobs)
		if err != nil {
			return nil, err
		}
		for i, p := range some {
			buyers[p.Order] = cmp.Or(persons[i].Billing.Name, persons[i].Name)
		}
	}
	return buyers, nil
}

func (b *bankCall) entryNamed(name string) (organization.BankEntry, error) {
	id, _ := parseBankEntryID(name)
	stored, err := b.storedBankEntries([]holdfast.BankEntryID{id})
	if err == nil && (len(stored) == 0 || formatBankEntryID(id) != name) {
		err = apierror.NotFound("bank entry")
	}
	return stored[id], err
}

func errBookedAlready() error {
	return &holdfast.Refusal{Op: "bank entry", Outcome: holdfast.BankRecordChanged, Reason: "the entry is booked already; nothing was changed"}
}

func assignBankEntry(b *bankCall, in *organizer.BankAssignment) (out organizer.BankEntry, _ error) {
	e, err := b.entryNamed(in.Entry)
	if err != nil {
		return out, err
	}
	shares, err := b.sharesOf(in.Orders, e.Currency)
	if err != nil {
		return out, err
	}
	d := bankmatch.Decision{BankEntry: e}
	entries := []organization.BankEntry{e}
	if e.State == organization.BankEntryDecided || e.State == organization.BankEntryBooked {
		if !hasShares(&e, shares) {
			return out, errBookedAlready()
		}
		err = b.bookDecided(entries, nil)
	} else {
		var payer person.Payer
		if payer, err = b.Vault.DecryptOpenPayer(b.User.Organization, &e); err != nil {
			return out, err
		}
		if d, err = b.books.Assign(e, shares); err != nil {
			return out, err
		}
		entries[0] = d.BankEntry
		err = b.decideAndBook("assign "+in.Entry, entries, payersByEntry{e.ID: payer})
	}
	d.BankEntry = entries[0]
	return b.showBankEntry(d, person.Payer{}), err
}

// hasShares reports whether an entry is decided as the shares say, so that their request is a repeat.
func hasShares(e *organization.BankEntry, shares []bankmatch.Share) bool {
	for _, s := range shares {
		isSame := func(part organization.BankPart) bool {
			return part.Order == s.Order && (s.AmountMinor == 0 || s.AmountMinor == part.AmountMinor)
		}
		if !slices.ContainsFunc(e.Parts, isSame) {
			return false
		}
	}
	return true
}

// sharesOf reads organizer.BankAssignment.Orders.
func (b *bankCall) sharesOf(orders []string, currency holdfast.Currency) (shares []bankmatch.Share, _ error) {
	if len(orders) == 0 || len(orders) > organization.BankPartsMax {
		return nil, apierror.Invalid("orders", "name 1 to %d orders; nothing was booked", organization.BankPartsMax)
	}
	for _, text := range orders {
		name, amount, hasAmount := strings.Cut(text, "=")
		p, err := b.payableNamed(strings.TrimSpace(name))
		if errors.Is(err, holdfast.NotFound) || errors.Is(err, holdfast.Invalid) || errors.Is(err, errEvent) || err == nil && p == nil {
			return nil, apierror.Invalid("orders", "%.60q is none of your orders: give the number of an invoice, the id of an order, or "+
				"EVENT/CODE; nothing was booked", name)
		} else if err != nil {
			return nil, err
		}
		share := bankmatch.Share{Payable: p}
		if hasAmount {
			money, err := holdfast.ParseMoney(strings.TrimSpace(amount), currency)
			if err != nil || money.AmountMinor == 0 {
				return nil, apierror.Invalid("orders", "%.30q is not an amount above 0, such as 12.50; nothing was booked", amount)
			}
			share.AmountMinor = money.AmountMinor
		}
		shares = append(shares, share)
	}
	return shares, nil
}

// payableNamed adds one order to the books. It may return nil if the organization has no such order.
func (b *bankCall) payableNamed(name string) (*query.Payable, error) {
	id, err := holdfast.ParseOrderID(name)
	if event, code, hasEvent := strings.Cut(name, "/"); hasEvent {
		e, err := b.eventNamed(event)
		if err != nil {
			return nil, err
		}
		if id, err = (ordersearch.Finder{Event: &e, Client: b.DataClient}).OrderID(b, code); err != nil {
			return nil, err
		}
	} else if err != nil {
		err = b.readNamed(name)
		if named := b.books.Named(name); len(named) == 1 {
			return named[0], err
		}
		return nil, err
	}
	err = b.readOrder(id)
	return b.books.Order(id), err
}

func dismissBankEntry(b *bankCall, in *organizer.BankEntryRef) (out organizer.BankEntry, _ error) {
	e, err := b.entryNamed(in.Entry)
	switch {
	case err != nil:
		return out, err
	case e.State == organization.BankEntryOpen:
		e.State = organization.BankEntryDismissed
		e.Reason = ""
		e.Details = nil
		err = b.putBankEntries("dismiss "+in.Entry, []organization.BankEntry{e})
	case e.State != organization.BankEntryDismissed:
		return out, errBookedAlready()
	}
	return b.showBankEntry(bankmatch.Decision{BankEntry: e}, person.Payer{}), err
}
