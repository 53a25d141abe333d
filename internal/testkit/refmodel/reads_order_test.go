package refmodel

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the twins of the reads about holds, orders and personal data.

// ordersOf returns the views of an event's orders. The caller must not change them.
func (r *reader) ordersOf(e *modelEvent) []holdfast.Order {
	if r.orders[e] == nil {
		r.orders[e] = mapped(e.orders, r.model.orderView)
	}
	return r.orders[e]
}

// anyID returns the id of any hold, order, offer, transfer or entry that the run has seen, on whichever event.
func (r *reader) anyID() holdfast.HoldID {
	if len(r.d.holdIDs) == 0 {
		return holdfast.HoldID{1, 2, 3}
	}
	return one(r.dice, "id", r.d.holdIDs...)
}

// someOrders returns the ids of the event's latest order, of another one, and of things that may be neither.
func (r *reader) someOrders(e *modelEvent) []holdfast.OrderID {
	ids := []holdfast.OrderID{r.anyID().Order(), r.anyID().Order()}
	if len(e.orders) > 0 {
		ids = append(ids, e.orders[len(e.orders)-1].id.Order(), one(r.dice, "order", e.orders...).id.Order())
	}
	return ids
}

// wantOfOrders compares a read about each of some orders. It must not find those of other events.
func wantOfOrders[A any](r *reader, e *modelEvent, ids []holdfast.OrderID, row query.Read[query.OrderRequest, A],
	answer func(*modelHold) A) {
	for _, id := range ids {
		if h := r.model.findOrder(e, id); h != nil {
			wantAnswer(r, e.id, row, query.OrderRequest{Order: id}, answer(h))
		} else {
			wantError(r, e.id, row, query.OrderRequest{Order: id}, holdfast.NotFound)
		}
	}
}

// compareHolds reads each unsold hold, and some other ids.
func (r *reader) compareHolds(e *modelEvent) {
	ids := []holdfast.HoldID{r.anyID()}
	for _, h := range r.model.holdsIn(e) {
		if !isOrder(h) || often(r.dice, "an order", 1, reportEvery) {
			ids = append(ids, h.id)
		}
	}
	for _, id := range ids {
		q := query.HoldRequest{Hold: id}
		switch h, ended := r.model.holds[id], r.model.endReasons[id]; {
		case h != nil && h.event == e:
			wantAnswer(r, e.id, query.Hold, q, query.HoldAnswer{Hold: r.holdView(h)})
			if _, sold := r.machine.Order(id.Order()); sold != isOrder(h) {
				r.Fatalf("%s is %s, and has an order: %t", id, h.state, sold)
			}
		case h == nil && ended != 0:
			wantAnswer(r, e.id, query.Hold, q, query.HoldAnswer{Ended: ended})
		default:
			wantError(r, e.id, query.Hold, q, holdfast.NotFound)
		}
	}
}

func (r *reader) holdView(h *modelHold) holdfast.Hold {
	e := h.event
	v := holdfast.Hold{ID: h.id, Event: e.ref(), Buyer: h.buyer, State: h.state, Seats: h.units, Amount: h.amount(),
		Deadline: h.deadline, Remaining: r.left(h.deadline), Attempt: h.attempt, Extended: h.extended,
		Extendable: r.model.checkExtension(e, h.id, h.buyer) == holdfast.OK}
	if p := e.attempt(h.id, h.attempt); p != nil {
		v.PaymentRefusal = p.refusal
		v.PaymentStartedMs = p.startedMs
		v.PaymentEmailHash = p.mail
		if !isOpen(h) {
			v.Payment = p.ref
		}
	}
	if isOrder(h) {
		v.Tickets, v.OrderFee = h.openLines()
		for _, t := range filter(h.order.tickets, func(t *modelTicket) bool { return !t.SeatReturned }) {
			v.Prices = append(v.Prices, holdfast.SeatPrice{Type: t.Type, AmountMinor: t.Amounts.PriceMinor})
		}
		return v
	}
	for _, u := range h.units {
		v.Prices = append(v.Prices, h.prices[u])
		if e.priceTypeCount() > 1 {
			v.TypePrices = append(v.TypePrices, r.model.typePrices(h, u))
		}
	}
	v.HasPaymentLink = h.openLink() != nil
	bill := h.bill(holdfast.PromoCode{})
	if p := h.attemptInProgress(); p != nil {
		bill = p.bill
	}
	if h.change != nil {
		price, _ := r.model.priceChange(h, false)
		bill = price.bill
		v.Change = new(r.model.changeView(h, false, 0))
	}
	tickets, orderFee := bill.split(h.withSeatsInPlace())
	v.Tickets = ticketViews(tickets)
	v.OrderFee = orderFee
	if quote := r.quoteView(e, query.QuoteRequest{Hold: h.id}); isOpen(h) && quote.Mode != 0 {
		v.Quote = &quote
		v.HasPerson = r.model.person(h.id) != nil
	}
	return v
}

// openLines returns an order's open tickets, and its fee if it has any.
func (h *modelHold) openLines() (tickets []holdfast.Ticket, orderFee holdfast.Amounts) {
	for _, t := range h.order.openTickets() {
		v := t.Ticket
		v.Status = h.statusOf(t)
		tickets = append(tickets, v)
	}
	if h.order.hasOrderFee() {
		orderFee = h.order.orderFee
	}
	return tickets, orderFee
}

// typePrices returns the full price that a ticket of a hold would have with each price type.
func (m *model) typePrices(h *modelHold, u holdfast.SeatIndex) (prices []int64) {
	e := h.event
	if e.isAddOn(u) {
		return nil
	}
	tier := e.units[u].tier
	for priceType := range holdfast.PriceTypeIndex(e.priceTypeCount()) {
		price := h.prices[u].AmountMinor
		if priceType != h.prices[u].Type {
			price = m.priceNow(e, tier, priceType, e.takenIn(tier)-1)
		}
		prices = append(prices, e.fullPrice(tier, price))
	}
	return prices
}

func (r *reader) compareQuotes(e *modelEvent) {
	ids := mapped(filter(r.model.holdsIn(e), mayPay), func(h *modelHold) holdfast.HoldID { return h.id })
	for _, id := range append(ids, r.anyID()) {
		q := query.QuoteRequest{Hold: id, Discount: drawDiscount(r.dice)}
		wantAnswer(r, e.id, query.Quote, q, r.quoteView(e, q))
	}
	for _, p := range e.payments {
		if found, _ := r.machine.Attempt(p.hold, p.attempt); found.Ref == p.ref && found.CaptureMethod != 0 {
			got := ask(r, e.id, query.Quote, query.QuoteRequest{Hold: p.hold, Attempt: p.attempt})
			must(r.dice, "the capture method of an attempt", got.CaptureMethod, paymentView(p).CaptureMethod)
		}
	}
}

func (r *reader) quoteView(e *modelEvent, q query.QuoteRequest) holdfast.Quote {
	var v holdfast.Quote
	h, outcome := r.model.findHold(e, q.Hold)
	if outcome == holdfast.OK {
		v, outcome = r.model.quoteOf(h, q)
	}
	if outcome != holdfast.OK {
		v.Refused = outcome
	}
	v.ClusterIdentity = holdfast.ClusterIdentity{Cluster: r.caller.Cluster, RestoreEpoch: r.model.epoch}
	return v
}

func (m *model) quoteOf(h *modelHold, q query.QuoteRequest) (v holdfast.Quote, _ holdfast.Outcome) {
	e := h.event
	bill := h.discountedBill(q.Discount)
	sum := bill.totals()
	switch promo, known := e.promo(q.Discount.Promo); {
	case !mayPay(h):
		return v, holdfast.HoldAlreadySold
	case !known, h.change != nil && promo != nil:
		return v, holdfast.PromoUnknown
	case h.change != nil:
		price, outcome := m.priceBuyersChange(h)
		if outcome != holdfast.OK {
			return v, outcome
		}
		bill = price.bill
		sum = holdfast.Amounts{PriceMinor: max(price.difference(), 0)}
	case isOrder(h):
		sum = h.order.amountsDue()
	case m.promoUsedUp(h, promo):
		return v, holdfast.PromoUsedUp
	}
	rules := e.spec.PaymentRules
	v = holdfast.Quote{Total: e.money(sum.Total()), LineItems: sum.LineItems(), Attempt: h.attempt, Mode: rules.Mode,
		Account: rules.Account}
	switch {
	case m.suspended && sum.Total() > 0:
		v.Refused = holdfast.PaymentsPaused
	case e.tooSmall(sum.Total()) && h.change == nil:
		v.Refused = holdfast.AmountTooSmall
	}
	if p := h.attemptInProgress(); p != nil {
		v.CaptureMethod = p.capture
	}
	if isOrder(h) {
		v.Tickets, v.OrderFee = h.openLines()
		return v, holdfast.OK
	}
	tickets, orderFee := bill.split(h.withSeatsInPlace())
	v.Tickets = ticketViews(tickets)
	v.OrderFee = orderFee
	return v, holdfast.OK
}

// amountsDue returns the revenue that an unpaid order would have if it were paid.
func (o *modelOrder) amountsDue() (sum holdfast.Amounts) {
	paid := *o
	paid.state = holdfast.OrderPaid
	for _, part := range paid.revenue() {
		sum = sum.Plus(part.Amounts)
	}
	return sum
}

func (r *reader) compareOrders(e *modelEvent) {
	wantAnswer(r, e.id, query.Orders, query.OrdersRequest{}, r.ordersOf(e))
	if often(r.dice, "with a code", 1, reportEvery) {
		code := holdfast.AccessCode{between[byte](r.dice, "code", 1, 4)}
		wantAnswer(r, e.id, query.Orders, query.OrdersRequest{Code: &code},
			mapped(filter(e.orders, func(h *modelHold) bool { return h.code == code }), r.model.orderView))
	}
}

func (r *reader) compareOrder(e *modelEvent) {
	wantOfOrders(r, e, r.someOrders(e), query.Order, r.model.orderView)
}

func (r *reader) compareOrderByCode(e *modelEvent) {
	for _, id := range r.someOrders(e) {
		q := query.OrderCodeRequest{Code: (&modelHold{id: id.Hold()}).shortCode()}
		if h := r.model.findOrder(e, id); h != nil {
			wantAnswer(r, e.id, query.OrderByCode, q, r.model.orderView(h))
		} else {
			wantError(r, e.id, query.OrderByCode, q, holdfast.NotFound)
		}
	}
}

func (r *reader) compareOrderPosition(e *modelEvent) {
	wantOfOrders(r, e, r.someOrders(e), query.OrderPosition,
		func(h *modelHold) uint32 { return uint32(slices.Index(e.orders, h)) })
}

func (r *reader) compareOrderHistories(e *modelEvent) {
	ids := mapped(e.orders, func(h *modelHold) holdfast.OrderID { return h.id.Order() })
	wantOfOrders(r, e, append(ids, r.anyID().Order()), query.OrderHistory, historyView)
}

func historyView(h *modelHold) []holdfast.HistoryEntry {
	o := h.order
	history := slices.Clone(o.history)
	scans := filter(h.event.scans, func(s *modelScan) bool { return slices.Contains(o.tickets, s.ticket) })
	for _, s := range scans[max(len(scans)-holdfast.HistoryMax, 0):] {
		kind := holdfast.HistoryScannedIn
		switch {
		case s.Undone:
			kind = holdfast.HistoryScanUndone
		case s.wasRefused():
			kind = holdfast.HistoryScanRefused
		case s.Out:
			kind = holdfast.HistoryScannedOut
		}
		history = append(history, holdfast.HistoryEntry{At: s.At, Kind: kind, Door: s.Door, Author: s.Author,
			Tickets: []holdfast.TicketNumber{s.ticket.Number}})
	}
	slices.SortStableFunc(history, func(a, b holdfast.HistoryEntry) int { return a.At.Compare(b.At) })
	sale := holdfast.HistoryEntry{At: holdfast.WallTime(o.soldMs), Kind: holdfast.HistoryBooked, Author: o.cashier,
		Ledger: holdfast.LedgerSale, AmountMinor: o.bill.totals().Total(), Tickets: numbersOf(o.tickets)}
	return slices.Insert(history, 0, sale)
}

// addresses has the hashes that the generators use, and one that they do not.
var addresses = []holdfast.EmailHash{{1}, {2}, {7}, {8}, {200}}

func (r *reader) compareOrdersOfAddress(e *modelEvent) {
	for _, address := range addresses {
		wantAnswer(r, e.id, query.OrdersOf, query.OrdersOfRequest{EmailHash: address},
			filter(r.ordersOf(e), func(o holdfast.Order) bool { return o.EmailHash == address }))
		var received []holdfast.Order
		for _, o := range r.ordersOf(e) {
			o.Transfers = filter(o.Transfers, func(x holdfast.Transfer) bool {
				return x.EmailHash == address && x.State == holdfast.TransferAccepted
			})
			if len(o.Transfers) > 0 {
				received = append(received, o)
			}
		}
		r.d.note("an address of a friend", len(received) > 0)
		wantAnswer(r, e.id, query.OrdersOf, query.OrdersOfRequest{EmailHash: address, AsHolder: true}, received)
	}
}

// compareOrderFeed takes the numbers of changes from the machine. feedReader checks that they rise when they must.
func (r *reader) compareOrderFeed(e *modelEvent) {
	numbers := r.changeNumbers(e)
	var all []uint32
	for position := range uint32(len(e.orders)) {
		all = append(all, position)
	}
	wantPage := func(q query.FeedRequest, positions []uint32) {
		q.Limit = between[uint32](r.dice, "limit", 1, 4)
		page := query.FeedPage{More: len(positions) > int(q.Limit)}
		for _, position := range positions[:min(len(positions), int(q.Limit))] {
			page.Orders = append(page.Orders, r.ordersOf(e)[position])
			page.Persons = append(page.Persons, e.orders[position].buyersData())
			page.Changes = append(page.Changes, numbers[position])
		}
		wantAnswer(r, e.id, query.OrderFeed, q, page)
	}
	from := below(r.dice, "from", len(all)+1)
	wantPage(query.FeedRequest{From: uint32(from)}, all[from:])
	if len(all) == 0 {
		return
	}
	some := []uint32{one(r.dice, "position", all...), one(r.dice, "position", all...)}
	wantPage(query.FeedRequest{Positions: slices.Concat(some, []uint32{uint32(len(all)), 0})}, some)
	after := one(r.dice, "change", numbers...) - one[uint64](r.dice, "before it", 0, 1)
	later := filter(all, func(position uint32) bool { return numbers[position] > after })
	slices.SortFunc(later, func(a, b uint32) int { return cmp.Compare(numbers[a], numbers[b]) })
	wantPage(query.FeedRequest{ByChange: true, AfterChange: after}, later)
}

func (r *reader) compareReport(e *modelEvent) {
	q, orders := drawRange(r.dice, r.ordersOf(e))
	wantAnswer(r, e.id, query.Report, q, query.OrderPage{Orders: orders})
}

func (r *reader) compareReportWithPersons(e *modelEvent) {
	q, orders := drawRange(r.dice, r.ordersOf(e))
	if often(r.dice, "all", 1, 2) {
		q = query.Range{}
		orders = r.ordersOf(e)
	}
	page := query.OrderPage{Orders: orders}
	for _, o := range orders {
		page.Persons = append(page.Persons, r.model.holds[o.ID.Hold()].buyersData())
		for _, t := range o.Tickets {
			if person := e.persons[t.Holder.Hold()]; person != nil {
				page.Holders = append(page.Holders, query.Holder{Transfer: t.Holder, Person: person})
			}
		}
	}
	wantAnswer(r, e.id, query.ReportWithPersons, q, page)
}

// comparePerson expects nothing about the holds and transfers of other events.
func (r *reader) comparePerson(e *modelEvent) {
	for range 8 {
		id := r.anyID()
		want := query.EncryptedPerson{Ciphertext: r.model.person(id)}
		if first := r.model.firstOrderFor(id); first != nil {
			want.FirstEvent = first.event.id
			want.FirstOrder = first.id.Order()
		}
		if h := r.model.holds[id]; h != nil && h.openLink() != nil {
			want.LinkRecipient = h.openLink().recipient
		}
		if h := r.model.holds[id]; h != nil && h.event != e || id.IsTransfer() && id.Event() != e.id {
			want = query.EncryptedPerson{}
		}
		wantAnswer(r, e.id, query.Person, query.HoldRequest{Hold: id}, want)
	}
}

func (r *reader) compareNotes(e *modelEvent) {
	ids := mapped(e.orders, func(h *modelHold) holdfast.OrderID { return h.id.Order() })
	wantOfOrders(r, e, append(ids, r.anyID().Order()), query.Notes,
		func(h *modelHold) []query.EncryptedNote { return h.order.notes })
}

func (r *reader) compareStoredPersons(e *modelEvent) {
	ids := []holdfast.HoldID{r.anyID(), r.anyID(), r.anyID(), r.anyID()}
	wantAnswer(r, e.id, query.StoredPersons, query.StoredPersonsRequest{IDs: ids},
		mapped(ids, func(id holdfast.HoldID) bool { return r.model.person(id) != nil }))
}

// comparePersonsOf ignores the order of the matches, which has no meaning.
func (r *reader) comparePersonsOf(e *modelEvent) {
	address := one(r.dice, "address", addresses...)
	var want []query.PersonMatch
	addIf := func(matches bool, id holdfast.HoldID) {
		if matches {
			want = append(want, query.PersonMatch{Hold: id})
		}
	}
	addHashed := func(id holdfast.HoldID, hash holdfast.EmailHash) {
		addIf(hash == holdfast.EmailHash{} && r.model.person(id) != nil, id)
		if hash == address {
			want = append(want, query.PersonMatch{Hold: id, Certain: true})
		}
	}
	for _, h := range r.model.holdsIn(e) {
		addIf(!isOrder(h), h.id)
	}
	for _, h := range e.orders {
		addHashed(h.id, h.order.mail)
		for _, x := range h.order.transfers {
			addHashed(x.ID.Hold(), x.EmailHash)
		}
	}
	for _, p := range e.payments {
		addIf(p.state == holdfast.PaymentVoidPending && p.capture == holdfast.CaptureAutomatic, p.hold)
	}
	for _, x := range e.effects {
		addIf(x.keepsPerson(), x.offer)
	}
	for _, w := range e.waitlist {
		addIf(w.byEmail(), w.offer)
	}
	for _, b := range e.ballotsOfShow() {
		for _, x := range b.entries() {
			addIf(x.mail == address && x.person != nil && x.id.Event() == e.id, x.id)
		}
	}
	got := ask(r, e.id, query.PersonsOf, query.PersonsOfRequest{EmailHash: address})
	byHold := func(a, b query.PersonMatch) int { return bytes.Compare(a.Hold[:], b.Hold[:]) }
	slices.SortStableFunc(got, byHold)
	slices.SortStableFunc(want, byHold)
	must(r.dice, "persons of an address", got, want)
}

func (r *reader) paymentLinkView(l *modelPaymentLink) holdfast.PaymentLink {
	v := l.PaymentLink
	if l.State != holdfast.PaymentLinkOpen {
		return v
	}
	h := r.model.holds[l.Hold]
	held := r.holdView(h)
	v.Seats = held.Seats
	v.Remaining = held.Remaining
	if h.change != nil {
		v.Seats = held.Change.Seats
		if _, outcome := r.model.priceBuyersChange(h); outcome != holdfast.OK {
			v.State = holdfast.PaymentLinkOutdated
			v.Seats = held.Seats
		}
	}
	return v
}

func (r *reader) comparePaymentLink(e *modelEvent) {
	for _, l := range e.paymentLinks {
		wantAnswer(r, e.id, query.PaymentLink, query.HoldRequest{Hold: l.Hold}, r.paymentLinkView(l))
	}
	if id := r.anyID(); e.paymentLink(id) == nil {
		wantError(r, e.id, query.PaymentLink, query.HoldRequest{Hold: id}, holdfast.NotFound)
	}
}

func (r *reader) comparePaymentLinks(e *modelEvent) {
	want := mapped(e.paymentLinks, r.paymentLinkView)
	slices.Reverse(want)
	wantAnswer(r, e.id, query.PaymentLinks, query.None{}, want)
}
