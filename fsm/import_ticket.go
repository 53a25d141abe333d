package fsm

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file follows what a seller says about a ticket that a date has. The ticket stays in its order whatever changes, so its
// check-ins, its notes, its add-ons and its erasure stay too. What staff or buyers have changed here is not overruled: the line is
// then a conflict, and changes nothing.

// importedTicket is a ticket as a line finds it. record is a copy, which the line changes and stores.
type importedTicket struct {
	query.ImportedTicket
	record  externalRecord
	e       *event
	order   orderSlot
	slot    ticketSlot
	isAddOn bool

	lastScan scanSlot
}

func (t *importedTicket) index() int     { return int(t.Number) - 1 }
func (t *importedTicket) set() ticketSet { return ticketAt(t.index()) }

// importedTicketOf describes the ticket of a record, without its Person.
func (s *state) importedTicketOf(e *event, record externalRecord) importedTicket {
	t := importedTicket{record: record, e: e}
	t.order, t.slot = s.ticketWithKey(e, record.Key)
	o := s.orders.At(t.order)
	details := s.detailsOf(o)
	ticket := s.tickets.At(t.slot)
	t.isAddOn = ticket.AddOn
	t.lastScan = ticket.LastScan
	t.ImportedTicket = query.ImportedTicket{Import: record.Import, Order: s.idOf(o), Number: record.Key.Number, Original: ticket.Original,
		Reference: string(o.ref()), WasInside: record.WasInside || e.wasUsed(ticket), Seat: ticket.Seat, SellersSeat: record.Seat,
		IsDisplaced: record.IsDisplaced, Codes: record.Codes, Version: ticket.Version, Transfer: record.Transfer, Holder: record.Holder,
		Purchase: s.orderID(s.purchaseOf(o).First), IsUndone: record.IsUndone}
	t.Ended = details.endedTickets().has(t.index())
	var holder holdfast.TransferID
	if slot := s.transferIn(&details, t.index(), holdfast.TransferAccepted); slot != 0 {
		holder = s.transfers.At(slot).ID
	}
	t.IsHeldHere = holder != record.Transfer
	s.completeFromHistory(&t, &details)
	t.IsErased = t.record.IsErased
	t.IsChangedHere = t.Version != t.record.Version
	return t
}

// completeFromHistory fills in what the records of v0.1.0 lack, and what an undoing has dropped.
func (s *state) completeFromHistory(t *importedTicket, details *orderDetails) {
	lacksVersion := t.record.Version == 0 && t.Version > 0
	lacksHolder := t.Holder == command.HolderDigest{} && t.Transfer.IsZero()
	for slot := details.NewestHistory; slot != 0 && (lacksVersion || lacksHolder); slot = s.history.At(slot).Older {
		switch x := s.history.At(slot); {
		case lacksVersion && x.Kind == holdfast.HistoryCodeChanged && x.Tickets.has(t.index()):
			t.record.Version++
		case lacksHolder && x.Kind == holdfast.HistoryErased && x.Tickets.isEmpty():
			t.record.IsErased = true
		}
	}
}

// findTicket returns the date's latest ticket with an id, which may have ended.
func (d *dateRun) findTicket(id string) (_ importedTicket, isKnown bool) {
	record, isKnown := d.findRecord(id)
	if !isKnown {
		return importedTicket{}, false
	}
	return d.m.state.importedTicketOf(d.e, record), true
}

// findRecord does not know a ticket whose import was undone.
func (d *dateRun) findRecord(id string) (record externalRecord, isKnown bool) {
	key, isKnown := d.e.external.byImportID[id]
	if isKnown {
		record = d.e.External.get(key)
	}
	return record, isKnown && !record.IsUndone
}

// ticketOn returns the ticket that has a unit, if that is an imported one.
func (d *dateRun) ticketOn(unit holdfast.SeatIndex) (_ importedTicket, isImported bool) {
	s := &d.m.state
	if d.e.units.State(unit) != holdfast.Sold || d.e.units.IsMarked(unit) {
		return importedTicket{}, false
	}
	o := s.orders.At(s.holds.At(d.e.units.Owner(unit)).Order)
	if o.Kind != holdfast.SoldElsewhere {
		return importedTicket{}, false
	}
	index, _ := s.ticketAt(o, unit, everyTicket.without(s.detailsOf(o).Returned))
	return s.importedTicketOf(d.e, s.externalOf(o, index)), true
}

// hasEnteredSince reports whether the ticket has a scan that counts, and that has arrived after a slot, apart from one.
func (t *importedTicket) hasEnteredSince(after scanSlot, except holdfast.ScanID) bool {
	for slot, x := range t.e.scansOf(&ticketRecord{LastScan: t.lastScan}) {
		if x.counts() && slot > after && x.ID != except {
			return true
		}
	}
	return false
}

// checkUnusedCode says whether a ticket may get a code that it has never had. It may take that of a cancelled ticket, unless the
// code has entered with that. pending counts the codes that are about to be added.
func (d *dateRun) checkUnusedCode(code string, pending int) query.ImportRefusal {
	s := &d.m.state
	key, isKnown := d.e.external.byCode[code]
	switch {
	case !d.e.mayImportCode(code):
		return query.ImportCodeInUse
	case code != "" && s.checkRoomForCodes(d.e, pending+1) != nil:
		return query.ImportAtLimit
	case !isKnown:
		return 0
	}
	if _, owner := s.ticketWithKey(d.e, key); d.e.wasUsed(s.tickets.At(owner)) {
		return query.ImportCodeInUse
	}
	return 0
}

// undoOf begins the step that takes a line back, by giving its ticket an earlier state.
func undoOf(d *dateRun, line *command.ImportLine, earlier holdfast.Import) importStep {
	back := command.ImportLine{Number: line.Number, Line: line.Line, Import: earlier, Cycle: line.Cycle}
	return importStep{Step: command.ImportStep{Date: d.e.id, Lines: []command.ImportLine{back}}}
}

// checkTicket says whether a line may change a ticket at all.
func (r *importRun) checkTicket(t *importedTicket, step *importStep, line *command.ImportLine) query.ImportRefusal {
	cancels := line.Import.State == holdfast.ImportCancelled
	switch {
	case t.IsRefundedHere() && !cancels:
		return query.ImportRefundedHere
	case t.Ended || !r.isUndoing():
		return 0
	case t.hasEnteredSince(r.dates[t.e.id].LastScan, step.Undo.Scan):
		return query.ImportEntered
	case t.IsChangedHere, cancels && r.state.hasBoughtHere(t.order):
		return query.ImportChangedHere
	}
	return 0
}

// hasBoughtHere reports whether the purchase of an order has open tickets or add-ons that are not imported.
func (s *state) hasBoughtHere(order orderSlot) bool {
	return slices.ContainsFunc(s.ordersOfPurchase(s.orders.At(order)), func(each orderSlot) bool {
		o := s.orders.At(each)
		return o.Kind != holdfast.SoldElsewhere && !s.openTickets(o).isEmpty()
	})
}

// follow executes the line of a ticket that the date has.
func (r *importRun) follow(d *dateRun, step *importStep, line *command.ImportLine) query.ImportRefusal {
	t, isKnown := d.findTicket(line.Import.ID)
	if !isKnown || t.Ended && step.Undo.IsPrelude {
		return query.ImportOutdated
	}
	if refusal := r.checkTicket(&t, step, line); refusal != 0 {
		return refusal
	}
	if line.Import.State == holdfast.ImportCancelled {
		t.record.IsUndone = step.Undo.MadeOrder && !t.IsRefundedHere()
		if t.Ended {
			d.e.putExternal(t.record)
		} else {
			r.takeBackCheckIn(d, step.Undo.Scan, &t)
			r.undo = append(r.undo, r.cancel(d, &t, line))
		}
		return 0
	}
	c := ticketChange{importRun: r, d: d, t: &t, step: step, line: line}
	refusal := c.plan()
	if refusal == 0 {
		c.apply()
	}
	return refusal
}

// cancel ends an open ticket, and returns the step that would reinstate it.
func (r *importRun) cancel(d *dateRun, t *importedTicket, line *command.ImportLine) importStep {
	undo := undoOf(d, line, t.Import)
	back := &undo.Step.Lines[0]
	back.Cycle = 0
	back.Seat = t.Seat
	back.AnyInSection = d.isGeneral(t.Seat)
	back.Code = t.Code()
	undo.Undo.SellersSeat = t.SellersSeat
	undo.Undo.RestoresHolder = true
	undo.Undo.Holder = t.Transfer

	t.record.Import.State = holdfast.ImportCancelled
	t.record.IsDisplaced = false
	d.e.putExternal(t.record)
	r.cancelImported(t.order, t.set())
	d.giveUp(t)
	d.counts().Cancelled++
	return undo
}

// importDoor is the door of the check-ins that a file has.
const importDoor = "Before the import"

// checkIn records that the ticket of a line has entered, if the line is the first to say so. It returns the scan's id, or zero.
func (r *importRun) checkIn(d *dateRun, line *command.ImportLine) (id holdfast.ScanID) {
	if !line.IsInside {
		return id
	}
	t, _ := d.findTicket(line.Import.ID)
	if t.WasInside {
		return id
	}
	binary.BigEndian.PutUint64(id[:], uint64(r.job.ID))
	binary.BigEndian.PutUint32(id[8:], t.record.Key.Position)
	id[12] = byte(t.Number)
	scan := &command.Scan{Header: command.Header{Event: d.e.id}, Scan: id, Ticket: r.state.ticketRef(d.e, t.record.Key, t.Version),
		Door: importDoor, OfflineMs: r.state.wallMs, AddOns: t.isAddOn}
	if r.scan(scan) != holdfast.OK { // it is not counted, and a later file tries again
		return holdfast.ScanID{}
	}
	t.record.WasInside = true
	d.e.putExternal(t.record)
	d.counts().CheckedIn++
	return id
}

// takeBackCheckIn undoes a scan of checkIn, unless the id is zero. The caller stores the ticket's record.
func (r *importRun) takeBackCheckIn(d *dateRun, id holdfast.ScanID, t *importedTicket) {
	if id == (holdfast.ScanID{}) || !t.record.WasInside {
		return
	}
	if r.undoScan(&command.UndoScan{Header: command.Header{Event: d.e.id}, Scan: id}) == holdfast.OK {
		t.record.WasInside = false
		d.counts().CheckedIn++
	}
}

// ticketChange is what a line does to a ticket that it does not cancel. plan sets the last fields, and changes no ticket.
type ticketChange struct {
	*importRun
	d    *dateRun
	t    *importedTicket
	step *importStep
	line *command.ImportLine

	former     *importedTicket // the same ticket on the date that it leaves; may be nil
	addOns     []addOnMove     // those that follow it from there
	needsSeat  bool
	unit       holdfast.SeatIndex // claimed, if needsSeat
	hasNewCode bool
	transfers  bool // it gets another holder
	renames    bool // the data of its holder is corrected
}

func (c *ticketChange) plan() (refusal query.ImportRefusal) {
	t := c.t
	line := c.line
	c.needsSeat = t.NeedsSeat(c.d.isSeatOf(line))
	switch {
	case !c.d.fits(line) || c.d.e.units.IsAddOn(line.Seat) != t.isAddOn:
		return query.ImportMisfit
	case c.needsSeat && !t.Ended && t.IsReseatedHere():
		return query.ImportReseatedHere
	case line.From != 0 && !t.Ended:
		return query.ImportOutdated
	case t.Ended && !c.state.mayReinstate(t.order):
		return query.ImportAtLimit
	}
	if c.former, refusal = c.findFormer(c.d, line, c.step.Undo.Scan); refusal != 0 {
		return refusal
	}
	if c.former != nil && c.former.IsErased && !t.IsErased { // the order on this date still has the person
		return query.ImportErasedElsewhere
	}
	if c.former != nil && c.former.Purchase == t.Purchase {
		if c.addOns, refusal = c.d.planAddOnMoves(c.former, noTickets, 0); refusal != 0 {
			return refusal
		}
	}
	switch refusal = cmp.Or(c.planHolder(), c.planCode()); {
	case refusal != 0:
		return refusal
	case line.Cycle != 0 && c.job.BrokenCycles.has(line.Cycle):
		return query.ImportCycleBroken
	case !c.needsSeat:
		return 0
	}
	var givenUp []holdfast.SeatIndex
	if !t.Ended {
		givenUp = append(givenUp, t.Seat)
	}
	c.unit, refusal = c.d.claim(line, nil, givenUp)
	return refusal
}

func (c *ticketChange) planCode() query.ImportRefusal {
	t := c.t
	code := c.line.Code
	c.hasNewCode = t.IsNewCode(code)
	switch {
	case !c.hasNewCode || t.HasHadCode(code):
		return 0
	case len(t.Codes) >= holdfast.ExternalCodesPerTicketMax:
		return query.ImportAtLimit
	}
	return c.d.checkUnusedCode(code, 0)
}

func (c *ticketChange) apply() {
	t := c.t
	d := c.d
	line := c.line
	undo := undoOf(d, line, t.Import)
	back := &undo.Step.Lines[0]
	back.Seat = t.SellersSeat
	back.AnyInSection = d.isGeneral(t.SellersSeat)
	undo.Undo.SellersSeat = t.SellersSeat
	if c.transfers {
		c.cancelTransfers(t.order, t.set())
	}
	if c.former != nil {
		c.former.record.IsUndone = c.step.Undo.MadeOrder
		if c.isUndoing() && c.renames { // it has the digest of the name that is taken back
			c.former.record.Holder = command.HolderDigest{}
		}
		c.takeBackCheckIn(c.dates[line.From], c.step.Undo.Scan, c.former)
	} else {
		c.takeBackCheckIn(d, c.step.Undo.Scan, t)
	}

	moves := !t.Ended && (c.needsSeat || t.IsDisplaced && t.Seat != t.SellersSeat)
	c.applySeat()
	reissue := c.applyCode(moves, &undo)
	c.applyHolder(&undo)
	t.record.Import = line.Import
	d.e.putExternal(t.record)
	c.announce(moves, reissue)

	isChanged := moves || reissue != 0 || c.hasNewCode || c.renames || t.Import != line.Import
	if t.Ended {
		c.finishReinstatement(undo, reissue != 0 || c.renames)
		return
	}
	undo.Undo.Scan = c.checkIn(d, line)
	if !isChanged && cmp.Or(undo.Undo.Scan, c.step.Undo.Scan) == (holdfast.ScanID{}) || c.step.Undo.IsPrelude {
		return
	}
	d.counts().Changed++
	c.undo = append(c.undo, undo)
}

// finishReinstatement is finishArrival for a ticket that was cancelled. If it has come back with another code or holder, the
// undoing takes that back with the step others, before it cancels the ticket again.
func (c *ticketChange) finishReinstatement(others importStep, hasOthers bool) {
	c.d.counts().Added++
	undo := c.finishArrival(c.d, c.line, c.former, undoOf(c.d, c.line, c.t.Import))
	if c.renames && c.former != nil && c.former.holderID() == c.t.holderID() {
		undo.restoresPerson(others.Step.Person, c.step.Step.Person)
	}
	c.undo = append(c.undo, undo)
	c.d.moveAddOns(c.addOns)
	if !hasOthers || c.former != nil {
		return
	}
	others.Undo.IsPrelude = true
	others.Undo.SellersSeat = c.unit
	others.Undo.Scan = undo.Undo.Scan
	back := &others.Step.Lines[0]
	back.Import = c.line.Import
	back.Seat = c.unit
	back.AnyInSection = c.line.AnyInSection
	c.undo = append(c.undo, others)
}

// applySeat moves or reinstates the ticket.
func (c *ticketChange) applySeat() {
	t := c.t
	d := c.d
	if !c.needsSeat {
		if d.isSeatOf(c.line)(t.Seat) && t.Seat != t.SellersSeat {
			if t.IsReseatedHere() { // the seller has followed our staff
				t.record.Origin = 0
			}
			t.record.Seat = t.Seat
		}
		t.record.IsDisplaced = false
		return
	}
	origin := d.take(c.unit)
	d.setSeat(t, c.unit)
	if t.Ended {
		c.reinstate(t)
		d.sellSeats(t.order)
	} else {
		d.vacate(t)
		d.sellSeats(t.order)
		d.giveUp(t)
	}
	t.record.Origin = origin
	t.record.IsDisplaced = false
	t.record.Seat = c.unit
	if t.Ended && c.isUndoing() && !c.line.AnyInSection && int(c.step.Undo.SellersSeat) < d.e.units.Len() {
		t.record.Seat = c.step.Undo.SellersSeat
	}
}

// mayReinstate reports whether an imported order's ledger has room for a ticket to come back, and for all to end again.
func (s *state) mayReinstate(order orderSlot) bool {
	o := s.orders.At(order)
	return int(s.detailsOf(o).EntryCount)+len(s.allTickets(o).numbers())+2 < s.limits.LedgerEntriesMax
}

// reinstate makes a ticket open again that its seller has cancelled. The caller gives it its seat.
func (m *Machine) reinstate(t *importedTicket) {
	s := &m.state
	before := s.valueOf(s.orders.At(t.order))
	details := m.editDetails(t.order)
	details.Refunded = details.Refunded.without(t.set())
	details.Returned = details.Returned.without(t.set())
	o := s.orders.Edit(t.order)
	o.State = holdfast.OrderPaid
	if !t.isAddOn {
		s.buyers.Edit(s.holds.At(o.Hold).Buyer).Tickets++
	}
	after := s.valueOf(o)
	m.setValue(t.order, &after)
	m.book(t.order, s.newEntry(t.order, holdfast.LedgerSale, 0, &before, &after))
}

// applyCode gives the ticket a new version if it needs one, and returns the kind of history entry that says why, or 0. A ticket
// that has an external code needs none for another seat, so the code enters at every moment.
func (c *ticketChange) applyCode(moves bool, undo *importStep) (reissue holdfast.HistoryKind) {
	t := c.t
	code := c.line.Code
	hasExternalCode := (code != "" || t.Code() != "") && !t.IsChangedHere
	switch {
	case c.transfers:
		reissue = holdfast.HistoryTransferred
	case c.hasNewCode && !t.IsHeldHere, c.step.Undo.DropsCode:
		reissue = holdfast.HistoryCodeChanged
	case moves && !hasExternalCode:
		reissue = holdfast.HistoryReseated
		code = ""
	}
	if c.hasNewCode && t.IsHeldHere { // the seller's buyer has given the ticket away, which has revoked version 0
		t.record = t.e.withSellersCode(t.record, c.line.Code, 0)
	}
	back := &undo.Step.Lines[0]
	back.Code = t.Code()
	undo.Undo.WasEmailed = code == ""
	if reissue == 0 {
		return 0
	}

	undo.Undo.DropsCode = back.Code == "" && code != ""
	version := t.Version + 1
	c.state.tickets.Edit(t.slot).Version = version
	if reissue != holdfast.HistoryReseated || !t.IsChangedHere {
		t.record.Version = version
	}
	if code != "" {
		t.record.Codes = slices.DeleteFunc(slices.Clone(t.record.Codes), func(old holdfast.ExternalCode) bool { return old.Code == code })
		t.record = t.e.withSellersCode(t.record, code, version)
	}
	return reissue
}

// announce records the change. The seller has told the holder, so holdfast emails only a ticket whose code it has issued.
func (c *ticketChange) announce(moves bool, reissue holdfast.HistoryKind) {
	t := c.t
	line := c.line
	isSuspended := line.Import.State == holdfast.ImportSuspended
	wasSuspended := t.Import.State == holdfast.ImportSuspended
	if t.Ended {
		c.record(t.order, changeReinstated.of(t.set(), 0))
	}
	if isSuspended && !wasSuspended {
		c.addHistory(t.order, historyRecord{Kind: holdfast.HistorySuspended, Tickets: t.set()})
	} else if wasSuspended && !isSuspended {
		c.addHistory(t.order, historyRecord{Kind: holdfast.HistoryResumed, Tickets: t.set()})
	}
	if moves {
		kind := changeMoved
		if reissue == holdfast.HistoryReseated {
			kind = changeReseated
		}
		moved := kind.of(t.set(), 0)
		moved.seats = []seatChange{{t.index(), t.SellersSeat, c.state.tickets.At(t.slot).Seat}}
		c.record(t.order, moved)
	}
	needsEmail := line.Code == "" || c.step.Undo.WasEmailed
	switch reissue {
	case holdfast.HistoryTransferred:
		c.announceHolder(needsEmail)
	case holdfast.HistoryCodeChanged:
		c.addHistory(t.order, historyRecord{Kind: holdfast.HistoryCodeChanged, Tickets: t.set()})
	}
	hasOtherCode := reissue == holdfast.HistoryCodeChanged || c.hasNewCode && t.IsHeldHere
	if hasOtherCode || c.renames || !t.Ended && t.Import != line.Import {
		c.record(t.order, changeDetails.of(noTickets, 0))
	}
	isOutdated := wasSuspended || reissue == holdfast.HistoryCodeChanged || moves && reissue == 0
	if needsEmail && isOutdated && !isSuspended {
		c.emailTicketsAgain(t.order, t.set())
	}
}
