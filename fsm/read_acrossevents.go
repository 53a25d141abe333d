package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file keeps state.orderIndex, the index across events, equal to the orders. Each sale and change updates it.
// indexOf computes an event's part from its records instead, for an event that comes or goes, and for Check.
// read_acrossevents_answers.go has the reads.

// orderIn returns the event of the order in a slot, and the order's name in the index.
func (s *state) orderIn(slot orderSlot) (*event, orderindex.Order) {
	e := s.events[s.holds.At(s.orders.At(slot).Hold).Event]
	position := len(e.orders) - 1
	if e.orders[position] != slot {
		position, _ = slices.BinarySearch(e.orders, slot)
	}
	return e, orderindex.Order{Event: e.id, Position: uint32(position)}
}

// indexNewOrder issues the sale of an order that was just sold, and adds it to the index. orderChanged puts it into the feed.
func (s *state) indexNewOrder(slot orderSlot) {
	e, name := s.orderIn(slot)
	if name.Position == 0 {
		s.orderIndex.AddEvent(e.spec.Organization, e.id)
	}
	o := s.orders.At(slot)
	s.indexAddresses(&s.orderIndex, o, name)
	if o.Purchase == 0 || s.purchases.At(o.Purchase).First == slot { // joinPurchase adds a later sale, once it has its credit
		s.issueSale(slot)
		s.indexSale(&s.orderIndex, s.orders.At(slot))
	}
}

// indexOf returns an index that has only these events.
func (s *state) indexOf(events ...*event) *orderindex.Index {
	x := new(orderindex.New())
	for _, e := range events {
		s.indexEvent(x, e)
	}
	return x
}

func (s *state) indexEvent(x *orderindex.Index, e *event) {
	x.LastChange = max(x.LastChange, e.Residence.ArrivalChange)
	if len(e.orders) > 0 {
		x.AddEvent(e.spec.Organization, e.id)
	}
	for position, slot := range e.orders {
		o := s.orders.At(slot)
		name := orderindex.Order{Event: e.id, Position: uint32(position)}
		if o.Change > e.Residence.ArrivalChange { // earlier changes stay in the feed of the shard that made them
			x.AddChange(e.spec.Organization, orderindex.Change{Number: o.Change, Order: name})
		}
		s.indexAddresses(x, o, name)
	}
	s.indexSums(x, e)
}

func (s *state) indexSums(x *orderindex.Index, e *event) {
	for slot, o := range s.ordersOf(e) {
		s.indexSale(x, o)
		details := s.detailsOf(o)
		for _, entry := range s.entriesOf(&details) {
			s.indexEntry(x, e, o, &details.Quote, entry)
		}
		for _, moved := range s.reclassificationsOf(o) {
			s.indexReclassification(x, e, slot, moved)
		}
	}
	for _, moved := range s.moneyWithoutOrder(e) {
		s.indexReclassification(x, e, 0, moved)
	}
}

// emailHashesOf calls visit for the address of an order's buyer, and for each to which one of its tickets was sent in a transfer.
func (s *state) emailHashesOf(o *orderRecord, visit func(holdfast.EmailHash)) {
	visit(s.purchaseOf(o).EmailHash)
	if o.Details == 0 {
		return
	}
	details := s.orderDetails.At(o.Details)
	for slot := details.NewestTransfer; slot != 0; slot = s.transfers.At(slot).Older {
		visit(s.transfers.At(slot).EmailHash)
	}
}

func (s *state) indexAddresses(x *orderindex.Index, o *orderRecord, name orderindex.Order) {
	s.emailHashesOf(o, func(mail holdfast.EmailHash) { x.AddAddress(mail, name) })
}

// changeAddresses calls change, and updates the index. Every change of the email hashes of an order or of its purchase must
// go through it.
func (s *state) changeAddresses(order orderSlot, change func()) {
	orders := s.ordersOfPurchase(s.orders.At(order))
	for _, each := range orders {
		_, name := s.orderIn(each)
		s.emailHashesOf(s.orders.At(each), func(mail holdfast.EmailHash) { s.orderIndex.RemoveAddress(mail, name) })
	}
	change()
	for _, each := range orders {
		_, name := s.orderIn(each)
		s.indexAddresses(&s.orderIndex, s.orders.At(each), name)
	}
}

// setEmailHash replaces the address of an order's purchase.
func (m *Machine) setEmailHash(order orderSlot, mail holdfast.EmailHash) {
	if o := m.state.orders.At(order); m.hasAddress(o) && m.state.purchaseOf(o).EmailHash != mail {
		m.beginEmailRound(order)
	}
	m.state.changeAddresses(order, func() { m.editPurchase(order).EmailHash = mail })
	m.purchaseChanged(order)
}

func (s *state) indexSale(x *orderindex.Index, o *orderRecord) {
	details := s.detailsOf(o)
	sale := s.saleEntry(o, &details)
	s.addToSums(x, s.eventOf(o), o, &details.Quote, &sale, s.countsOfSale(o, &sale))
}

func (s *state) indexEntry(x *orderindex.Index, e *event, o *orderRecord, q *eventspec.Quote, entry *entryRecord) {
	if entry.Receipt != 0 || !entry.Tickets.isEmpty() || o.Kind.ByStaff() {
		s.addToSums(x, e, o, q, entry, s.countsOf(o, entry))
	}
}

// indexReclassification adds to the sums of the order's receipt, at the tickets' tax rate. order may be 0. Even if no sum
// changes, it leaves a sign for the cash report.
func (s *state) indexReclassification(x *orderindex.Index, e *event, order orderSlot, moved reclassification) {
	sum := orderindex.Sum{AtMs: moved.atMs, Event: e.id, ByStaff: true}
	if order != 0 {
		o := s.orders.At(order)
		sum.TaxBps = s.detailsOf(o).Quote.Rates[eventspec.TaxClassOf(false)]
		e.setLetterhead(&sum, o.Receipt)
	}
	sum.By = moved.from
	sum.ReclassifiedMinor = -moved.minor
	x.AddSum(e.spec.Organization, &sum)
	sum.By = moved.to
	sum.ReclassifiedMinor = moved.minor
	x.AddSum(e.spec.Organization, &sum)
}

// setLetterhead gives a sum the time zone and the mode of a document, unless its serial is 0.
func (e *event) setLetterhead(sum *orderindex.Sum, serial uint32) {
	if serial != 0 {
		l := e.letterheadFor(serial)
		sum.HasDocuments = true
		sum.TimeZone = l.TimeZone
		sum.Test = l.Test
	}
}

// addToSums adds a ledger entry to one sum for each of its tenders and tax rates. The first with the tickets' rate gets
// the counts of `first` too.
func (s *state) addToSums(x *orderindex.Index, e *event, o *orderRecord, q *eventspec.Quote, entry *entryRecord,
	first orderindex.Sum) {
	s.tenderShares.Each(entry.Issued.Shares, func(share *tenderShare) {
		var sum orderindex.Sum
		if share.Class == eventspec.TaxClassOf(false) {
			sum = first
			first = orderindex.Sum{}
		}
		sum.AtMs = entry.AtMs
		sum.Event = e.id
		sum.By = share.Tender
		sum.ByStaff = o.Kind.ByStaff()
		sum.IsDonation = share.IsDonation
		if !share.IsDonation {
			sum.TaxBps = q.Rates[share.Class]
		}
		sum.TaxMinor = share.TaxMinor
		if entry.Kind.HasReceipt() {
			sum.SalesMinor = share.Minor
		} else {
			sum.CreditsMinor = share.Minor
		}
		e.setLetterhead(&sum, entry.Receipt)
		x.AddSum(e.spec.Organization, &sum)
	})
}

// eventFacts is what the reads across events need to know of an event.
type eventFacts struct {
	show     eventspec.ShowKey
	name     string
	timeZone string
	currency holdfast.Currency
	test     bool
	orders   int
	vouchers bool // not stored, because a voucher shop is never offloaded
}

func (e *event) facts() eventFacts {
	return eventFacts{show: e.spec.ShowKey(), name: e.spec.Name, timeZone: e.spec.TimeZone.Name,
		currency: e.spec.Currency, test: e.spec.PaymentRules.Mode == holdfast.ModeTest, orders: len(e.orders),
		vouchers: e.spec.Vouchers.Enabled}
}

// codesOf returns the order codes of some events, sorted. The shard's index has them while the events are offloaded. For
// an event in memory, Machine.orderByCode finds them, which saves each sale the work.
func (s *state) codesOf(events []*event) (codes []orderindex.Code) {
	for _, e := range events {
		for _, o := range s.ordersOf(e) {
			codes = append(codes, orderindex.Code{Code: o.Code, Event: e.id})
			if byID := candidateCode(s.holds.At(o.Hold).ID, 0); byID != o.Code { // for a search by id
				codes = append(codes, orderindex.Code{Code: byID, Event: e.id})
			}
		}
	}
	slices.SortFunc(codes, orderindex.Code.Compare)
	return slices.Compact(codes)
}

// indexOfCodes returns an index that has only these codes.
func indexOfCodes(codes []orderindex.Code) *orderindex.Index {
	x := new(orderindex.New())
	for _, c := range codes {
		x.AddCode(c.Code, c.Event)
	}
	return x
}

func (x *eventFacts) fields(c *wire.Codec) {
	wire.Text(c, 1, &x.show.Organization)
	wire.Text(c, 2, &x.show.Name)
	wire.Text(c, 3, &x.name)
	wire.Text(c, 4, &x.timeZone)
	wire.Text(c, 5, &x.currency)
	c.Bool(6, &x.test)
	wire.Int(c, 7, &x.orders)
}
