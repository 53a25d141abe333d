package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file makes the new orders of an import. Such an order costs nothing here, so it has no receipt and books no money.

// newLine is a line that has claimed its unit.
type newLine struct {
	*command.ImportLine
	number holdfast.TicketNumber // in its step, by which the buyer's data has the ticket's name
	former *importedTicket       // the same ticket on the date that it leaves; may be nil
	addOns []addOnMove           // those that follow it from there
}

// addOrder makes an order of those lines of a step that have no conflict.
func (r *importRun) addOrder(d *dateRun, step *command.ImportStep) {
	id := step.Order.Hold()
	_, isImported := step.Order.ImportedAt()
	isIDFree := isImported && id.Event() == d.e.id && r.findHold(id) == 0 && r.findPerson(id) == 0
	var lines []newLine
	var sale fixedSale
	for i := range step.Lines {
		line := newLine{ImportLine: &step.Lines[i], number: holdfast.TicketNumber(i + 1)}
		refusal := query.ImportOutdated
		if isIDFree {
			refusal = r.checkNewLine(d, line.ImportLine, lines)
		}
		if refusal == 0 {
			line.former, refusal = r.findFormer(d, line.ImportLine, holdfast.ScanID{})
		}
		if refusal == 0 && step.Joins {
			line.addOns, refusal = d.planJoin(step, &line, lines)
		}
		var unit holdfast.SeatIndex
		if refusal == 0 {
			unit, refusal = d.claim(line.ImportLine, sale.units, nil)
		}
		r.report(d.e.id, line.ImportLine, refusal)
		if refusal == 0 {
			lines = append(lines, line)
			sale.units = append(sale.units, unit)
			sale.types = append(sale.types, line.Type)
		}
	}
	if len(lines) > 0 {
		r.sellOrder(d, step, lines, &sale)
	}
}

// checkNewLine checks all but the seat. earlier has the order's lines so far.
func (r *importRun) checkNewLine(d *dateRun, line *command.ImportLine, earlier []newLine) query.ImportRefusal {
	e := d.e
	if !d.fits(line) || line.Import.State == holdfast.ImportCancelled {
		return query.ImportMisfit
	}
	isAddOn := e.units.IsAddOn(line.Seat)
	followsAddOn := len(earlier) > 0 && e.units.IsAddOn(earlier[len(earlier)-1].Seat)
	_, isKnown := d.findRecord(line.Import.ID)
	switch {
	case line.Type == command.KeepPriceType, e.lacksPriceType(line.Type), isAddOn && line.Type != 0, followsAddOn && !isAddOn:
		return query.ImportMisfit
	case isKnown, slices.ContainsFunc(earlier, func(other newLine) bool { return other.Import.ID == line.Import.ID }):
		return query.ImportOutdated
	case line.Code != "" && slices.ContainsFunc(earlier, func(other newLine) bool { return other.Code == line.Code }):
		return query.ImportCodeInUse
	case e.external.importedCount+len(earlier) >= r.state.limits.ImportedTicketsMax:
		return query.ImportAtLimit
	}
	return d.checkUnusedCode(line.Code, len(earlier))
}

func (r *importRun) sellOrder(d *dateRun, step *command.ImportStep, lines []newLine, sale *fixedSale) {
	s := &r.state
	e := d.e
	origins := make([]seatOrigin, len(lines))
	for i, unit := range sale.units {
		origins[i] = d.take(unit)
	}
	person := step.Person
	address := step.EmailHash
	isErased := slices.ContainsFunc(lines, func(line newLine) bool { return line.IsErased || line.former != nil && line.former.IsErased })
	if isErased {
		person = nil
		address = holdfast.EmailHash{}
	}
	var order orderSlot
	var formerBuyer []byte
	renames := step.Joins && len(person) > 0
	if step.Joins {
		order = r.addToPurchase(e, step, lines[0].former.order, sale)
	} else {
		order = r.makeImportedOrder(e, step.Order, sale, person, address, step.Reference)
	}
	if renames {
		formerBuyer = s.sellersHolder(lines[0].former)
		r.correctHolder(lines[0].former, person)
	}

	for i, line := range lines {
		record := s.externalOf(s.orders.At(order), i)
		record.Import = line.Import
		record.Seat = sale.units[i]
		record.Origin = origins[i]
		record.IsErased = isErased
		nameNumber := line.number
		if step.Joins {
			nameNumber = cmp.Or(line.former.Original, line.former.Number)
			record.Holder = line.former.Holder
		}
		if !isErased {
			record.Holder = record.Holder.Updated(line.Holder)
		}
		e.external.addImport(&record)
		e.putExternal(e.withSellersCode(record, line.Code, 0))
		if int(nameNumber) != i+1 {
			s.tickets.Edit(s.ticketSlot(s.orders.At(order), i)).Original = nameNumber
		}
		if line.Import.State == holdfast.ImportSuspended {
			r.addHistory(order, historyRecord{Kind: holdfast.HistorySuspended, Tickets: ticketAt(i)})
		}
	}
	r.deliverImportedOrder(order, r.job.Email)

	for i, line := range lines {
		undo := undoOf(d, line.ImportLine, holdfast.Import{ID: line.Import.ID, State: holdfast.ImportCancelled})
		undo.Step.Lines[0].Seat = sale.units[i]
		d.counts().Added++
		undo = r.finishArrival(d, line.ImportLine, line.former, undo)
		undo.Undo.MadeOrder = true
		if renames {
			undo.restoresPerson(formerBuyer, person)
		}
		r.undo = append(r.undo, undo)
		d.moveAddOns(line.addOns)
	}
}

// findFormer returns the ticket that a line takes from another date, or nil if it names none. ownScan does not count as an entry.
func (r *importRun) findFormer(d *dateRun, line *command.ImportLine, ownScan holdfast.ScanID) (*importedTicket, query.ImportRefusal) {
	if line.From == 0 {
		return nil, 0
	}
	from := r.dates[line.From]
	if from == nil || from == d {
		return nil, query.ImportMisfit
	}
	t, isKnown := from.findTicket(line.Import.ID)
	switch {
	case isKnown && t.IsRefundedHere():
		return nil, query.ImportRefundedHere
	case !isKnown || t.Ended:
		return nil, query.ImportOutdated
	case t.hasEnteredSince(0, ownScan):
		return nil, query.ImportEntered
	case t.IsChangedHere:
		return nil, query.ImportChangedHere
	}
	return &t, 0
}

// finishArrival checks in a ticket that has just come to a date, and ends it on its former date, if it has one. It returns the
// step that takes this back, which for a ticket without a former date is its cancellation.
func (r *importRun) finishArrival(d *dateRun, line *command.ImportLine, former *importedTicket, cancellation importStep) importStep {
	undo := cancellation
	scan := r.checkIn(d, line)
	if former != nil {
		undo = r.cancel(r.dates[line.From], former, line)
		undo.Step.Lines[0].From = d.e.id
	}
	undo.Undo.Scan = scan
	return undo
}
