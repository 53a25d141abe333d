package operation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/slug"
	"github.com/holdfast-db/holdfast/internal/input/soldtickets"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file compares a file of sold tickets with the tickets that its seller's earlier files have made. It changes nothing, and
// does not know which seats are available.

// The answers to organizer.ImportRequest.OtherDates.
const (
	moveFromOtherDates = "move"
	keepOtherDates     = "keep"
)

// importPlan is what one call of an import is to do.
type importPlan struct {
	*Call
	request    *organizer.ImportRequest
	file       *soldtickets.File
	source     string
	otherDates string
	products   map[string]string
	allocation string
	seatNames  map[string]eventspec.SeatName // by pretix's seat_guid; nil without a plan
	dates      []*importDate
	lines      []*importLine // by their Number
	result     organizer.ImportResult
	conflicts  *conflictWriter

	outOfTime, limitedInTime int // see applyValidity
}

// importDate is the part of a plan that is for one date.
type importDate struct {
	view.Event
	known map[string]*knownTicket // the source's, by holdfast.Import.ID
	// undoneErased has those whose import was undone, if their holders are erased. A line with their id is a new ticket.
	undoneErased map[string]*knownTicket
	hasSteps     bool
	starts       time.Time // see localStart

	byPlainID map[string]*knownTicket // see indexSpellings

	// The rest is set by indexSeats, if the file has a ticket for the date.
	allocation  holdfast.AllocationIndex
	seats       map[eventspec.SeatName][]holdfast.SeatIndex // numbered ones, by their names in lower case
	paddedSeats map[eventspec.SeatName][]holdfast.SeatIndex // those with leading zeros, by their names without them
	firstUnit   map[holdfast.SectionIndex]holdfast.SeatIndex
	lineOfSeat  map[holdfast.SeatIndex]int
}

type knownTicket struct {
	query.ImportedTicket
	date     *importDate
	isListed bool // the file has it
}

// importLine is a ticket of the file, or one that the file cancels by leaving it out.
type importLine struct {
	command.ImportLine
	row     *soldtickets.Ticket
	date    *importDate
	isAddOn bool
	known   *knownTicket // the same ticket on its date, which may have ended; nil if there is none
	former  *knownTicket // the same ticket on the date that it leaves; may be nil

	changes    importChanges
	needsSeat  bool
	needsStep  bool // it may, although it has no changes, so that the shard remembers what the seller says
	isConflict bool
	joins      bool // see command.ImportStep.Joins

	transfer     holdfast.TransferID // zero unless it gets another holder
	holder       *importHolder       // for changesHolder and changesName
	formerHolder string              // their name
}

// importChanges is a set of things that a line does.
type importChanges uint16

const (
	addsTicket importChanges = 1 << iota
	cancelsTicket
	changesDate
	changesSeat
	changesCode
	changesHolder
	changesName
	changesState
	changesPrice
	checksIn
)

func (c *Call) planImport(in *organizer.ImportRequest) (*importPlan, error) {
	p := &importPlan{Call: c, request: in}
	dates, err := c.datesOfShow()
	if err != nil {
		return nil, err
	}
	p.conflicts = c.newConflictWriter(dates)
	for _, e := range dates {
		if isImportedWith(c.Event, &e) {
			p.dates = append(p.dates, &importDate{Event: e, known: map[string]*knownTicket{}, undoneErased: map[string]*knownTicket{}})
		}
	}
	if err := p.readFile(); err != nil {
		return nil, err
	}
	if err := p.loadTickets(); err != nil {
		return nil, err
	}
	p.indexSpellings()

	lines := make([]*importLine, len(p.file.Tickets))
	for i := range lines {
		lines[i] = p.identify(&p.file.Tickets[i])
	}
	for _, t := range lines { // now that it is known which tickets the file lists for each date
		if t == nil {
			continue
		}
		if err := p.indexSeats(t.date); err != nil {
			return nil, err
		}
		if problem := p.compare(t); problem != nil {
			p.problem(t.row, "%v", problem)
		}
	}
	p.compareMissing()
	for _, date := range p.dates { // as large as the venue, and not needed any more
		date.seats = nil
		date.paddedSeats = nil
		date.lineOfSeat = nil
	}
	if err := p.compareHolders(); err != nil {
		return nil, err
	}
	for _, date := range p.dates {
		for _, known := range date.known {
			known.Person = nil // most of its memory
		}
	}
	return p, nil
}

func (p *importPlan) readFile() (err error) {
	in := p.request
	organization := p.Event.Spec.Organization
	options := soldtickets.Options{Currency: p.Event.Spec.Currency, Encoding: in.Encoding, Quantities: in.Quantities,
		HasSeveralDates: len(p.dates) > 1, Hash: func(text string) []byte {
			hash := p.Vault.ImportHash(organization, p.Event.Spec.ShowName(), text)
			return hash[:]
		}}
	var m mistakes
	options.Columns = m.pairs("columns", in.Columns)
	options.Statuses = m.pairs("statuses", in.Statuses)
	options.CheckIns = m.pairs("check_ins", in.CheckIns)
	p.products = m.pairs("products", in.Products)
	source := slug.Make(in.Source, len(in.Source))
	if len(source) > soldtickets.SourceBytesMax || source == "" && in.Source != "" {
		m.add("source", "use up to %d Latin letters, digits and dashes", soldtickets.SourceBytesMax)
	}
	if in.Quantities != "" && !slices.Contains(soldtickets.QuantityMeanings, in.Quantities) {
		m.add("quantities", "use one of: %s", strings.Join(soldtickets.QuantityMeanings, ", "))
	}
	if !slices.Contains([]string{"", moveFromOtherDates, keepOtherDates}, in.OtherDates) {
		m.add("other_dates", "use %s or %s", moveFromOtherDates, keepOtherDates)
	}
	if len(in.Plan) > venue.UploadBytesMax {
		m.add("plan", "the file has more than %d MB", venue.UploadBytesMax>>20)
	}
	if err := m.err(); err != nil {
		return err
	}
	earlier, err := p.earlierAnswers()
	if err != nil {
		return err
	}
	options.Earlier = []soldtickets.Answers{earlier[cmp.Or(source, soldtickets.UnnamedSource)].Table,
		earlier[cmp.Or(source, soldtickets.Pretix)].Table}
	data, err := p.unpackUpload(in.Data, venue.ConvertBytes(in.Plan))
	if err != nil {
		return err
	}
	if p.file, err = soldtickets.Read(data, options); err != nil {
		return apierror.Invalid("data", "%v; nothing was changed", err)
	}
	if len(in.Plan) > 0 {
		if p.seatNames, err = venue.PretixSeatNames(in.Plan); err != nil {
			return apierror.Invalid("plan", "%v; nothing was changed", err)
		}
	}
	p.source = cmp.Or(source, strings.Replace(p.file.Format, soldtickets.Table, soldtickets.UnnamedSource, 1))
	p.otherDates = in.OtherDates
	if p.file.Format == soldtickets.Pretix { // its ids count for the whole show
		p.otherDates = cmp.Or(p.otherDates, moveFromOtherDates)
	}
	p.beginResult()
	p.recall(earlier[p.source])
	return nil
}

// pairs reads a list of NAME=VALUE.
func (m *mistakes) pairs(field string, list []string) map[string]string {
	all := map[string]string{}
	for _, pair := range list {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			m.add(field, "%.60q has no =", pair)
		}
		all[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return all
}

// idOf returns the holdfast.Import.ID for an id in the file.
func (p *importPlan) idOf(id string) string { return p.source + ":" + id }

func (p *importPlan) loadTickets() error {
	for _, date := range p.dates {
		if date.Orders == 0 || len(p.file.Tickets) == 0 {
			continue
		}
		for t, err := range conn.Items(p, p.DataClient, date.EventRef, query.ImportedTickets, query.ImportedTicketsRequest{Prefix: p.idOf("")}) {
			if err != nil {
				return err
			}
			date.add(&knownTicket{ImportedTicket: t, date: date})
		}
		for _, problem := range p.file.Problems {
			if known := date.known[p.idOf(problem.ID)]; known != nil {
				known.isListed = true
			}
		}
	}
	return nil
}

// add lists a ticket in place of an earlier one with its id.
func (d *importDate) add(t *knownTicket) {
	id := t.Import.ID
	delete(d.known, id)
	delete(d.undoneErased, id)
	if !t.IsUndone {
		d.known[id] = t
	} else if t.IsErased {
		d.undoneErased[id] = t
	}
}

// identify finds the date of a row, and its ticket there. It returns nil if the row is skipped, or is a problem.
func (p *importPlan) identify(row *soldtickets.Ticket) *importLine {
	t := &importLine{row: row}
	t.Import = holdfast.Import{ID: p.idOf(row.ID), PriceMinor: row.PriceMinor, State: row.State}
	var problem error
	t.date, problem = p.dateOf(row)
	if t.date != nil {
		t.known = t.date.ticketWithID(t.Import.ID)
		if t.known == nil && row.Code != "" { // an earlier file may have had no ids
			t.known = t.date.ticketWithID(p.idOf(soldtickets.IDOfCode(row.Code)))
		}
	}
	isRepeated := t.known != nil && t.known.isListed
	if t.known != nil {
		t.Import.ID = t.known.Import.ID
		t.known.isListed = true
	}
	target, isMapped := p.products[row.Product]
	switch {
	case isMapped && target == "", row.State == holdfast.ImportCancelled && !t.known.isLive() && len(p.liveElsewhere(t)) == 0:
		p.result.Skipped++
	case problem != nil:
		p.problem(row, "%v", problem)
		for _, known := range p.liveElsewhere(t) {
			known.isListed = true
		}
	case isRepeated:
		p.problem(row, "another line has the same ticket")
	default:
		return t
	}
	return nil
}

// isLive reports whether there is a ticket that its seller has not cancelled.
func (k *knownTicket) isLive() bool { return k != nil && k.Import.State != holdfast.ImportCancelled }

// liveElsewhere returns the tickets with a line's id on other dates, as far as the file does not list them there.
func (p *importPlan) liveElsewhere(t *importLine) (all []*knownTicket) {
	for _, date := range p.dates {
		if known := date.ticketWithID(t.Import.ID); date != t.date && known.isLive() && !known.isListed && p.otherDates != keepOtherDates {
			all = append(all, known)
		}
	}
	return all
}

// findFormer returns the ticket on another date that a line is about, or nil. Sellers who number each date's tickets from 1 have
// the same ids on all dates, and so has a season ticket, so only a person can tell.
func (p *importPlan) findFormer(t *importLine) (*knownTicket, error) {
	if t.known.isLive() {
		return nil, nil
	}
	switch others := p.liveElsewhere(t); {
	case len(others) == 0:
		return nil, nil
	case p.otherDates == "":
		p.result.AsksOtherDates = true
		return nil, fmt.Errorf("%s has a ticket with its id: say whether such tickets move to this date, or whether to keep both",
			others[0].date.Name)
	case len(others) > 1:
		return nil, errors.New("several other dates have a ticket with its id, so it cannot move")
	default:
		others[0].isListed = true
		return others[0], nil
	}
}

// compare adds a line to the plan, with all its changes but those of the holder.
func (p *importPlan) compare(t *importLine) (problem error) {
	if t.former, problem = p.findFormer(t); problem != nil {
		return problem
	}
	if t.Import.State == holdfast.ImportCancelled {
		if t.former != nil {
			p.cancel(t.former, t.row)
		} else if t.known.isLive() {
			p.cancel(t.known, t.row)
		} else {
			p.result.Skipped++
		}
		return nil
	}
	if problem = cmp.Or(t.date.checkOpen(), p.findSeat(t), t.findCode()); problem != nil {
		return problem
	}
	if t.former != nil && t.known == nil {
		t.Import.ID = t.former.Import.ID // it may be spelled otherwise
	}
	p.applyValidity(t)
	t.IsInside = t.row.IsInside && t.Import.State != holdfast.ImportSuspended
	t.needsSeat = t.known == nil || t.known.NeedsSeat(t.isSeat) && !t.known.IsRefundedHere()
	if t.needsSeat && !t.AnyInSection {
		if other := t.date.lineOfSeat[t.Seat]; other != 0 {
			return fmt.Errorf("line %d has the same seat, %s", other, t.date.Layout.Label(t.Seat))
		}
		t.date.lineOfSeat[t.Seat] = t.row.Line
	}

	p.addLine(t)
	switch {
	case t.known != nil && t.known.IsRefundedHere():
		p.refuse(t, query.ImportRefundedHere)
	case t.former != nil:
		t.From = t.former.date.ID
		t.changes = changesDate
	case t.known.isLive():
		t.compareWithKnown()
	default:
		t.changes = addsTicket
	}
	if t.IsInside && !t.isConflict && (t.known == nil || !t.known.WasInside) {
		t.changes |= checksIn
	}
	return nil
}

func (p *importPlan) addLine(t *importLine) {
	t.Number = uint32(len(p.lines))
	t.Line = uint32(t.row.Line)
	p.lines = append(p.lines, t)
}

func (t *importLine) compareWithKnown() {
	known := t.known
	if t.row.MayBeDue && known.Import.State == holdfast.ImportDue {
		t.Import.State = holdfast.ImportDue
	}
	if t.needsSeat || known.IsDisplaced && known.Seat != known.SellersSeat {
		t.changes |= changesSeat
	}
	if known.IsNewCode(t.Code) {
		t.changes |= changesCode
	}
	if t.Import.State != known.Import.State {
		t.changes |= changesState
	}
	if t.Import.PriceMinor != known.Import.PriceMinor {
		t.changes |= changesPrice
	}
	t.needsStep = known.IsDisplaced || known.IsReseatedHere() && t.isSeat(known.Seat)
}

// cancel adds a line that ends a ticket, unless staff have refunded that here.
func (p *importPlan) cancel(known *knownTicket, row *soldtickets.Ticket) {
	if known.Ended {
		return
	}
	t := &importLine{row: row, date: known.date, known: known, changes: cancelsTicket}
	t.Import = holdfast.Import{ID: known.Import.ID, State: holdfast.ImportCancelled}
	t.Seat = known.Seat
	p.addLine(t)
}

// compareMissing looks at the tickets of the same source that the file does not have.
func (p *importPlan) compareMissing() {
	type group struct {
		date *importDate // nil in pretix's JSON, which lists an order with all its dates
		name string
	}
	groupOf := func(date *importDate, name string) group {
		if p.file.Format == soldtickets.Pretix {
			date = nil
		}
		return group{date, name}
	}
	groups := map[group]*soldtickets.Ticket{}
	for i := range p.file.Tickets {
		if row := &p.file.Tickets[i]; row.Group != "" {
			date, _ := p.dateOf(row)
			groups[groupOf(date, row.Group)] = row
		}
	}
	missing := 0
	for _, date := range p.dates {
		lacking := map[string]*knownTicket{}
		for id, known := range date.known {
			if !known.isListed && !known.Ended {
				lacking[id] = known
			}
		}
		for _, id := range slices.Sorted(maps.Keys(lacking)) {
			switch row := groups[groupOf(date, p.file.GroupOf(strings.TrimPrefix(id, p.idOf(""))))]; {
			case row != nil:
				p.cancel(lacking[id], row)
			case date.seats != nil: // the file has tickets for the date
				missing++
			}
		}
	}
	if missing > 0 {
		p.warn("Tickets of earlier files that this one lacks: %d. They stay valid. To cancel tickets, export the cancelled ones too.", missing)
	}
}
