package fsm

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file stores what other systems know of an event's tickets: the origin of imported ones, and external codes. It gives out
// the codes of the pool. import_job.go has the imports.

func init() { handleChange((*Machine).addToCodePool) }

// ticketKey names a ticket within its event, also after a migration. Its zero value names none.
type ticketKey struct {
	_        struct{} `cbor:",toarray"`
	Position uint32   // of its order in event.orders
	Number   holdfast.TicketNumber
}

func (k ticketKey) compare(other ticketKey) int {
	return cmp.Or(cmp.Compare(k.Position, other.Position), cmp.Compare(k.Number, other.Number))
}

// externalRecord belongs to a ticket that was imported, or has had an external code: see holdfast.ExternalTicket.
type externalRecord struct {
	Key    ticketKey               `cbor:"1,keyasint"`
	Import holdfast.Import         `cbor:"2,keyasint,omitzero"`
	Seat   holdfast.SeatIndex      `cbor:"3,keyasint,omitzero"`
	Codes  []holdfast.ExternalCode `cbor:"4,keyasint,omitempty"`

	// The rest, like Import and Seat, is what the seller has said last, and what follows from it: see query.ImportedTicket.
	Version     uint32               `cbor:"5,keyasint,omitzero"`
	Holder      command.HolderDigest `cbor:"6,keyasint,omitzero"`
	Transfer    holdfast.TransferID  `cbor:"7,keyasint,omitzero"`
	Origin      seatOrigin           `cbor:"8,keyasint,omitzero"`
	IsErased    bool                 `cbor:"9,keyasint,omitzero"`
	IsDisplaced bool                 `cbor:"10,keyasint,omitzero"`
	WasInside   bool                 `cbor:"11,keyasint,omitzero"`
	IsUndone    bool                 `cbor:"12,keyasint,omitzero"`
}

// codeOf returns the code of a version of the ticket, or "".
func (r *externalRecord) codeOf(version uint32) string {
	for _, c := range r.Codes {
		if c.Version == version {
			return c.Code
		}
	}
	return ""
}

// externalTable is sorted by key. It is cut into pages, none of them empty, so that a change copies only one page and the list
// of pages, and a StateView keeps what it has.
type externalTable [][]externalRecord

const externalPageRecords = 128

// search returns the place at which a key is, or belongs.
func (t externalTable) search(key ticketKey) (page, at int, found bool) {
	if len(t) == 0 {
		return 0, 0, false
	}
	page = sort.Search(len(t)-1, func(i int) bool { return t[i+1][0].Key.compare(key) > 0 })
	at, found = slices.BinarySearchFunc(t[page], key, func(r externalRecord, key ticketKey) int { return r.Key.compare(key) })
	return page, at, found
}

// get returns an empty record with the key if the table has none.
func (t externalTable) get(key ticketKey) externalRecord {
	if page, at, found := t.search(key); found {
		return t[page][at]
	}
	return externalRecord{Key: key}
}

// with returns a table that has the record in place of any with its key.
func (t externalTable) with(r externalRecord) externalTable {
	page, at, found := t.search(r.Key)
	if len(t) == 0 || page == len(t)-1 && at == externalPageRecords {
		return append(slices.Clip(t), []externalRecord{r})
	}
	t = slices.Clone(t)
	if found {
		t[page] = slices.Clone(t[page])
		t[page][at] = r
		return t
	}
	records := slices.Concat(t[page][:at], []externalRecord{r}, t[page][at:])
	if len(records) > externalPageRecords {
		half := len(records) / 2
		return slices.Replace(t, page, page+1, records[:half], records[half:])
	}
	t[page] = records
	return t
}

func (t externalTable) all() iter.Seq[*externalRecord] {
	return func(yield func(*externalRecord) bool) {
		for _, page := range t {
			for i := range page {
				if !yield(&page[i]) {
					return
				}
			}
		}
	}
}

// externalBytesMax limits the encoded table and pool of an event.
const externalBytesMax = holdfast.ImportedTicketsMax*(holdfast.ImportIDBytesMax+48) +
	holdfast.ExternalCodesMax*(holdfast.ExternalCodeBytesMax+32)

// externalIndex is derived from an event's table and pool. Its maps are nil while they are empty.
type externalIndex struct {
	byCode        map[string]ticketKey // a code that is in the pool or set aside has the zero key
	byImportID    map[string]ticketKey // the latest ticket with the id
	importedCount int
}

func (x *externalIndex) putCode(code string, key ticketKey) {
	if x.byCode == nil {
		x.byCode = map[string]ticketKey{}
	}
	x.byCode[code] = key
}

func (x *externalIndex) addImport(r *externalRecord) {
	if x.byImportID == nil {
		x.byImportID = map[string]ticketKey{}
	}
	x.byImportID[r.Import.ID] = r.Key
	x.importedCount++
}

func (e *event) indexExternal() {
	e.external = externalIndex{}
	for _, code := range slices.Concat(e.CodePool, e.CodesSetAside) {
		e.external.putCode(code, ticketKey{})
	}
	for r := range e.External.all() {
		for _, c := range r.Codes {
			e.external.putCode(c.Code, r.Key)
		}
		if r.Import.ID != "" {
			e.external.addImport(r)
		}
	}
}

// putExternal stores a record, whose last code may be new.
func (e *event) putExternal(r externalRecord) {
	page, at, found := e.External.search(r.Key)
	switch isOwn := len(e.External) > 0 && e.ownExternalPages[&e.External[page][0]]; {
	case isOwn && found:
		e.External[page][at] = r
	case isOwn && page == len(e.External)-1 && at == len(e.External[page]) && at < externalPageRecords:
		delete(e.ownExternalPages, &e.External[page][0])
		e.External[page] = append(e.External[page], r)
		e.ownExternalPages[&e.External[page][0]] = true
	default:
		e.External = e.External.with(r)
		if e.ownExternalPages != nil {
			if isOwn {
				clear(e.ownExternalPages) // so that it keeps no replaced page in memory
			}
			page, _, _ = e.External.search(r.Key)
			e.ownExternalPages[&e.External[page][0]] = true
		}
	}
	if len(r.Codes) > 0 {
		e.external.putCode(r.Codes[len(r.Codes)-1].Code, r.Key)
	}
}

// externalOf returns the record of an order's ticket. It is empty if there is none.
func (s *state) externalOf(o *orderRecord, index int) externalRecord {
	e, name := s.orderIn(s.slotOf(o))
	return e.External.get(ticketKey{Position: name.Position, Number: holdfast.TicketNumber(index + 1)})
}

// ticketWithKey returns the order and the ticket with a key, which must exist.
func (s *state) ticketWithKey(e *event, key ticketKey) (orderSlot, ticketSlot) {
	order := e.orders[key.Position]
	return order, s.ticketSlot(s.orders.At(order), int(key.Number)-1)
}

// externalCodeViews returns holdfast.Order.ExternalCodes.
func (s *state) externalCodeViews(o *orderRecord) (all map[holdfast.TicketNumber][]holdfast.ExternalCode) {
	if len(s.eventOf(o).External) == 0 {
		return nil
	}
	for index := range s.ticketsOf(o) {
		if r := s.externalOf(o, index); len(r.Codes) > 0 {
			if all == nil {
				all = map[holdfast.TicketNumber][]holdfast.ExternalCode{}
			}
			all[r.Key.Number] = slices.Clone(r.Codes)
		}
	}
	return all
}

// ticketsWithoutExternalCode returns the valid tickets of an order whose version has none.
func (s *state) ticketsWithoutExternalCode(o *orderRecord) (set ticketSet) {
	details := s.detailsOf(o)
	for index, t := range s.ticketsOf(o) {
		if r := s.externalOf(o, index); r.codeOf(t.Version) == "" && s.ticketStatus(o, &details, index) == holdfast.TicketValid {
			set.add(ticketAt(index))
		}
	}
	return set
}

// takePoolCodes gives codes to an order's tickets that lack one, while the pool lasts. It returns the tickets that have got one.
// For isLate see holdfast.ExternalCode.
func (s *state) takePoolCodes(o *orderRecord, isLate bool) (given ticketSet) {
	e := s.eventOf(o)
	if len(e.CodePool) == 0 {
		return noTickets
	}
	lacking := s.ticketsWithoutExternalCode(o)
	for index, t := range s.ticketsOf(o) {
		r := s.externalOf(o, index)
		if !lacking.has(index) || len(e.CodePool) == 0 || len(r.Codes) == holdfast.ExternalCodesPerTicketMax {
			continue
		}
		r.Codes = append(slices.Clip(r.Codes), holdfast.ExternalCode{Code: e.CodePool[0], Version: t.Version, IsLate: isLate})
		e.putExternal(r)
		if e.CodePool = e.CodePool[1:]; len(e.CodePool) == 0 {
			e.CodePool = nil
		}
		given.add(ticketAt(index))
	}
	return given
}

// setPoolAside empties the pool of an event that comes from a backup. Sales at the box office leave no trace outside the shard,
// so any of its codes may be on a ticket.
func (m *Machine) setPoolAside(e *event) {
	if m.state.clusterVersion >= 2 && len(e.CodePool) > 0 {
		e.CodesSetAside = slices.Concat(e.CodesSetAside, e.CodePool)
		e.CodePool = nil
	}
}

// addToCodePool adds the codes that are new to the show, and gives them first to the tickets that wait for one.
func (m *Machine) addToCodePool(e *event, c *command.AddToCodePool) holdfast.Outcome {
	if e.spec.Vouchers.Enabled {
		return holdfast.ChangeNotAllowed
	}
	s := &m.state
	var fresh []string
	isListed := map[string]bool{}
	for _, code := range c.Codes {
		if date, _ := s.findExternalCode(e, code); date == nil && !isListed[code] {
			isListed[code] = true
			fresh = append(fresh, strings.Clone(code))
		}
	}
	if r := s.checkRoomForCodes(e, len(fresh)); r != nil {
		return e.refuse(c, r)
	}
	if len(e.CodePool)+len(fresh) > s.limits.CodePoolMax {
		return e.refuse(c, conflict("codes", "a date's pool can have %d unused codes", s.limits.CodePoolMax))
	}
	othersWait := len(e.CodePool) == 0
	e.CodePool = slices.Concat(e.CodePool, fresh)
	for _, code := range fresh {
		e.external.putCode(code, ticketKey{})
	}
	for _, order := range e.orders {
		if !othersWait || len(e.CodePool) == 0 {
			break
		}
		o := s.orders.At(order)
		if given := s.takePoolCodes(o, true); !given.isEmpty() {
			m.orderChanged(order)
			m.emailTicketsAgain(order, given)
		}
	}
	return holdfast.OK
}

// emailTicketsAgain emails those who hold some tickets of an order.
func (m *Machine) emailTicketsAgain(order orderSlot, tickets ticketSet) {
	o := m.state.orders.At(order)
	reason := m.state.reasonToEmailAgain(m.state.eventOf(o), o)
	if !tickets.without(m.state.transferred(new(m.state.detailsOf(o)))).isEmpty() {
		m.emailBuyer(order, unlisted(reason, 0).of(noTickets, 0))
	}
	m.emailHolders(order, reason, tickets)
}

func (s *state) checkRoomForCodes(e *event, count int) *explanation {
	if len(e.external.byCode)+count > s.limits.ExternalCodesMax {
		return conflict("code", "a date can have %d external codes, including revoked ones", s.limits.ExternalCodesMax)
	}
	return nil
}

// findExternalCode returns the date of e's show that has a code, e before the others, or nil. Offloaded dates are not searched,
// because a show leaves memory as a whole.
func (s *state) findExternalCode(e *event, code string) (*event, ticketKey) {
	if key, ok := e.external.byCode[code]; ok {
		return e, key
	}
	for _, index := range e.otherDates {
		if key, ok := s.events[index].external.byCode[code]; ok {
			return s.events[index], key
		}
	}
	return nil, ticketKey{}
}

func (s *state) ticketRef(e *event, key ticketKey, version uint32) holdfast.TicketRef {
	o := s.orders.At(e.orders[key.Position])
	return holdfast.TicketRef{Order: o.Code, Number: key.Number, Event: e.id, Check: s.idOf(o).Check(), Version: version}
}

// answerExternalCode says what a signed code would say in place of the first of some external codes that a ticket has.
func answerExternalCode(m *Machine, c *query.Call, q query.ExternalCodeRequest) (ref holdfast.TicketRef, _ error) {
	for _, code := range q.Readings {
		date, key := m.state.findExternalCode(m.event(c.Event), code)
		if key.Number == 0 {
			continue
		}
		entersHere := date.id == c.Event || m.state.linkAtDoor(m.event(c.Event), date.id) != nil
		if ref.Event != 0 && !entersHere {
			continue
		}
		codes := date.External.get(key).Codes
		at := slices.IndexFunc(codes, func(c holdfast.ExternalCode) bool { return c.Code == code })
		ref = m.state.ticketRef(date, key, codes[at].Version)
		if entersHere {
			break
		}
	}
	return ref, nil
}

// ExternalTickets returns the tickets of an event, which must exist, that were imported or have had an external code, in the order
// of sale.
func (sv *StateView) ExternalTickets(id holdfast.EventID) iter.Seq[holdfast.ExternalTicket] {
	return func(yield func(holdfast.ExternalTicket) bool) {
		s := &sv.state
		e := sv.event(id)
		for r := range e.External.all() {
			order, slot := s.ticketWithKey(e, r.Key)
			t := s.tickets.At(slot)
			if !yield(holdfast.ExternalTicket{Ref: s.ticketRef(e, r.Key, t.Version), Import: r.Import, Seat: t.Seat, ImportedSeat: r.Seat,
				Codes: r.Codes, Ended: !s.openTickets(s.orders.At(order)).has(int(r.Key.Number) - 1), Used: e.wasUsed(t),
				AddOn: t.AddOn}) {
				return
			}
		}
	}
}

func answerCodePool(sv *StateView, c *query.Call, _ query.None) (holdfast.CodePool, error) {
	e := sv.event(c.Event)
	pool := holdfast.CodePool{Available: len(e.CodePool)}
	for _, o := range sv.state.ordersOf(e) {
		c.Pause()
		pool.Waiting += sv.state.ticketsWithoutExternalCode(o).count()
	}
	return pool, nil
}

// isSorted reports whether a table from a snapshot can be searched.
func (t externalTable) isSorted() bool {
	if slices.ContainsFunc(t, func(page []externalRecord) bool { return len(page) == 0 || len(page) > externalPageRecords }) {
		return false
	}
	var last ticketKey
	for r := range t.all() {
		if r.Key.compare(last) <= 0 || r.Key.Number == 0 {
			return false
		}
		last = r.Key
	}
	return true
}

// validateExternal checks that each record has a ticket and a seat. The orders must be valid.
func (s *state) validateExternal() error {
	orders := map[*event][]*orderRecord{}
	for _, o := range s.orders.All() {
		if e := s.eventOf(o); len(e.External) > 0 {
			orders[e] = append(orders[e], o)
		}
	}
	for e := range s.eachEvent {
		for r := range e.External.all() {
			if int(r.Key.Position) >= len(orders[e]) || s.ticketSlot(orders[e][r.Key.Position], int(r.Key.Number)-1) == 0 ||
				int(r.Seat) >= e.units.Len() {
				return fmt.Errorf("%s has an external record for the unknown ticket %v", e.id, r.Key)
			}
		}
	}
	return nil
}

// checkExternal checks that no code is in two places, that only the tickets of imported orders have an origin, and that no id
// has two tickets.
func (c *checker) checkExternal() {
	if len(c.found) > 0 {
		return
	}
	s := &c.state
	for e := range s.eachEvent {
		codes := len(e.CodePool) + len(e.CodesSetAside)
		for r := range e.External.all() {
			codes += len(r.Codes)
			o := s.orders.At(e.orders[r.Key.Position])
			isOpen := s.openTickets(o).has(int(r.Key.Number) - 1)
			if (r.Import.ID != "") != (o.Kind == holdfast.SoldElsewhere) || isOpen && r.Import.State == holdfast.ImportCancelled ||
				isOpen && r.Import.ID != "" && e.external.byImportID[r.Import.ID] != r.Key {
				c.require(false, RuleIndex, "ticket %d of %s has the origin %+v", r.Key.Number, s.idOf(o), r.Import)
			}
		}
		c.require(codes == len(e.external.byCode), RuleEntersOnce, "%s has %d external codes, of which %d differ",
			e.id, codes, len(e.external.byCode))
	}
}
