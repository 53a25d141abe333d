package operation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/soldtickets"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file finds the date, the seat and the price type that a line of a file names.

// startsAt reports whether the date begins at a time of the file, or on its day if it has no time of day.
func (d *importDate) startsAt(t spreadsheet.Time) bool {
	starts := d.localStart()
	switch {
	case !d.Spec.Details.Starts.IsSet():
		return false
	case t.HasClock && !d.Spec.Details.Starts.DayOnly:
		return t.At(starts.Location()).Equal(starts)
	}
	return t.Year() == starts.Year() && t.YearDay() == starts.YearDay()
}

func (d *importDate) localStart() time.Time {
	if d.starts.IsZero() {
		d.starts = timezone.In(d.Spec.Details.Starts.UnixMs, d.Spec.TimeZone.Name)
	}
	return d.starts
}

func (p *importPlan) dateOf(row *soldtickets.Ticket) (*importDate, error) {
	if p.Event.Spec.IsSeason() { // a date in the file can only be that of the sale, or of one of the games
		return p.dates[0], nil
	}
	namesShow, _ := p.asksForShow("")
	var found []*importDate
	for _, date := range p.dates {
		isOpened := date.ID == p.Event.ID && (!namesShow || len(p.dates) == 1)
		if len(row.Starts) == 0 && isOpened || slices.ContainsFunc(row.Starts, date.startsAt) {
			found = append(found, date)
		}
	}
	// Dates that begin at once, as in two halls, are told apart by the one that was opened.
	opened := slices.IndexFunc(found, func(date *importDate) bool { return date.ID == p.Event.ID })
	isOtherTime := func(date *importDate) bool { return !date.localStart().Equal(found[0].localStart()) }
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) == 0 && len(row.Starts) > 0:
		return nil, fmt.Errorf("no date of this show starts on %s", p.describeStart(row.Starts))
	case len(row.Starts) > 1 && slices.ContainsFunc(found, isOtherTime):
		return nil, fmt.Errorf("its date can mean %s: write it as year-month-day, such as 2031-03-14", p.describeStart(row.Starts))
	case slices.ContainsFunc(found, isOtherTime):
		return nil, fmt.Errorf("several dates start on %s: name the column with the time of day", p.describeStart(row.Starts))
	case opened >= 0 && !namesShow:
		return found[opened], nil
	}
	return nil, errors.New("the file does not say which date it is for: import it into that date")
}

func (p *importPlan) describeStart(readings []spreadsheet.Time) string {
	var texts []string
	for _, t := range readings {
		local := t.Time
		if t.HasZone {
			local = timezone.In(t.UnixMilli(), p.Event.Spec.TimeZone.Name)
		}
		layout := "2 Jan 2006"
		if t.HasClock {
			layout += " at 15:04"
		}
		texts = append(texts, local.Format(layout))
	}
	return strings.Join(texts, " or ")
}

func (d *importDate) checkOpen() error {
	switch {
	case d.Spec.Status == eventspec.StatusDraft:
		return fmt.Errorf("%s is a draft: publish it, and open its sale after the import", d.Name)
	case d.IsPast():
		return fmt.Errorf("%s is over or cancelled", d.Name)
	}
	return nil
}

// applyValidity suspends a ticket that its seller would not admit at any time of its date. Doors here know no other limit in time.
func (p *importPlan) applyValidity(t *importLine) {
	from := t.row.ValidFrom
	until := t.row.ValidUntil
	if from.IsZero() && until.IsZero() {
		return
	}
	place := t.date.localStart().Location()
	spec := &t.date.Spec
	opensMs := cmp.Or(spec.Details.Doors.UnixMs, spec.Details.Starts.UnixMs)
	hasExpired := !until.IsZero() && until.At(place).UnixMilli() < max(opensMs, p.now().UnixMilli())
	if hasExpired || !from.IsZero() && spec.IsOver(from.At(place).UnixMilli()) {
		t.Import.State = holdfast.ImportSuspended
		p.outOfTime++
	} else {
		p.limitedInTime++
	}
}

// indexSeats lists the seats of a date by their names, unless that was done.
func (p *importPlan) indexSeats(date *importDate) (err error) {
	if date.seats != nil {
		return nil
	}
	if date.allocation, err = p.shareOn(date); err != nil {
		return err
	}
	date.seats = map[eventspec.SeatName][]holdfast.SeatIndex{}
	date.paddedSeats = map[eventspec.SeatName][]holdfast.SeatIndex{}
	date.firstUnit = map[holdfast.SectionIndex]holdfast.SeatIndex{}
	date.lineOfSeat = map[holdfast.SeatIndex]int{}
	for r := range date.Layout.Ranges() {
		if date.Spec.Sections[r.At.Section].General() {
			if _, isListed := date.firstUnit[r.At.Section]; !isListed && r.Count > 0 {
				date.firstUnit[r.At.Section] = r.First
			}
			continue
		}
		for unit := r.First; unit < r.First+holdfast.SeatIndex(r.Count); unit++ {
			name, _ := date.Layout.SeatName(unit)
			date.indexSeat(name, unit)
		}
	}
	return nil
}

func (d *importDate) sectionOf(unit holdfast.SeatIndex) holdfast.SectionIndex {
	at, _ := d.Layout.SeatLocation(unit)
	return at.Section
}

// isSeat reports whether a unit of the line's date is its seat or, if it has none, in its section.
func (t *importLine) isSeat(unit holdfast.SeatIndex) bool {
	return t.Seat == unit || t.AnyInSection && t.date.sectionOf(unit) == t.date.sectionOf(t.Seat)
}

// indexSeat also lists a seat without its section, and "Table 7" as the row 7, because other systems export them so.
func (d *importDate) indexSeat(name eventspec.SeatName, unit holdfast.SeatIndex) {
	rows := []string{name.Row}
	if name.RowNamesItself() {
		_, number, _ := strings.Cut(name.Row, " ")
		rows = append(rows, number)
	}
	for _, row := range rows {
		for _, section := range []string{name.Section, ""} {
			key := lowerName(eventspec.SeatName{Section: section, Row: row, Number: name.Number})
			d.seats[key] = append(d.seats[key], unit)
			if plain := withoutLeadingZeros(key); plain != key {
				d.paddedSeats[plain] = append(d.paddedSeats[plain], unit)
			}
		}
	}
}

// hasSeatsIn reports whether a name is that of a section with numbered seats.
func (d *importDate) hasSeatsIn(name string) bool {
	for index := range d.Spec.Sections {
		if _, hasNone := d.firstUnit[holdfast.SectionIndex(index)]; !hasNone && strings.EqualFold(name, d.Spec.Sections[index].Name) {
			return true
		}
	}
	return false
}

func lowerName(n eventspec.SeatName) eventspec.SeatName {
	return eventspec.SeatName{Section: strings.ToLower(n.Section), Row: strings.ToLower(n.Row), Number: strings.ToLower(n.Number)}
}

var leadingZeros = regexp.MustCompile(`(^|[/ ])0+(\d)`)

func withoutLeadingZeros(n eventspec.SeatName) eventspec.SeatName {
	plain := func(label string) string {
		if !strings.Contains(label, "0") {
			return label
		}
		return leadingZeros.ReplaceAllString(label, "$1$2")
	}
	return eventspec.SeatName{Section: plain(n.Section), Row: plain(n.Row), Number: plain(n.Number)}
}

// seatApartFromZeros returns the only seat whose name differs from a given one in leading zeros, as 5 does from 05.
func (d *importDate) seatApartFromZeros(name eventspec.SeatName) (_ holdfast.SeatIndex, found bool) {
	name = withoutLeadingZeros(lowerName(name))
	whole := strings.TrimPrefix(name.Section+"/"+name.Number, "/")
	if parts := strings.Split(whole, "/"); name.Row == "" && len(parts) == 3 {
		name = eventspec.SeatName{Section: parts[0], Row: parts[1], Number: parts[2]}
	}
	seats := slices.Concat(d.seats[name], d.paddedSeats[name])
	if len(seats) == 0 && name.Row == "" {
		seat, err := d.Layout.FindSeat(whole)
		return seat, err == nil
	}
	if len(seats) != 1 {
		return 0, false
	}
	return seats[0], true
}

// findSeat sets the seat or the section of a ticket, and its price type if one has the product's name.
func (p *importPlan) findSeat(t *importLine) error {
	name := t.row.Seat
	if t.row.SeatID != "" && (p.seatNames != nil || name.Number == "") {
		var ok bool
		if name, ok = p.seatNames[t.row.SeatID]; !ok {
			return fmt.Errorf("the seat has the id %.60q: give the seating plan from pretix that has it", t.row.SeatID)
		}
	}
	if name.Number == "" {
		return p.findSection(t)
	}
	t.Type = priceTypeOf(&t.date.Spec, t.row.Product)
	var err error
	switch seats := t.date.seats[lowerName(name)]; {
	case len(seats) == 1:
		t.Seat = seats[0]
	case name.Row == "":
		t.Seat, err = t.date.Layout.FindSeat(strings.TrimPrefix(name.Section+"/"+name.Number, "/"))
	case len(seats) == 0:
		err = fmt.Errorf("the seating plan has no seat %.100q", strings.TrimPrefix(name.String(), "/"))
	default:
		t.Seat, err = t.date.Layout.FindSeat(strings.TrimPrefix(name.String(), "/"))
	}
	if err == nil {
		return nil
	}
	if seat, found := t.date.seatApartFromZeros(name); found {
		t.Seat = seat
		return nil
	}
	return err
}

// priceTypeOf returns the price type that a product, or its variation, is named after, or the first.
func priceTypeOf(spec *eventspec.Spec, product string) holdfast.PriceTypeIndex {
	for i, t := range spec.Prices.Types {
		if !t.Removed && (strings.EqualFold(product, t.Name) || strings.HasSuffix(strings.ToLower(product), " - "+strings.ToLower(t.Name))) {
			return holdfast.PriceTypeIndex(i)
		}
	}
	return 0
}

// formerSection returns the section without seats that the ticket already has, in case its product has another name now.
func (t *importLine) formerSection() []holdfast.SectionIndex {
	if t.known.isLive() && t.date.Spec.Sections[t.date.sectionOf(t.known.Seat)].General() {
		return []holdfast.SectionIndex{t.date.sectionOf(t.known.Seat)}
	}
	return nil
}

// findSection places a ticket without a seat by the name of its product or section. Where nothing else is on sale, it need not match.
func (p *importPlan) findSection(t *importLine) error {
	spec := &t.date.Spec
	mapped, isMapped := p.products[t.row.Product]
	names := []string{t.row.Seat.Section, t.row.Product}
	if isMapped {
		names = []string{mapped}
	}
	var named, admissions []holdfast.SectionIndex
	for _, index := range slices.Sorted(maps.Keys(t.date.firstUnit)) {
		section := &spec.Sections[index]
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, section.Name) }) {
			named = []holdfast.SectionIndex{index}
			break
		}
		if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, spec.Tiers[section.Tier.Index()].Name) }) {
			named = append(named, index)
		}
		if !spec.IsAddOn(index) {
			admissions = append(admissions, index)
		}
	}
	if len(named) == 0 && !isMapped && !t.row.IsAddOn && len(t.date.seats) == 0 && t.row.Product == "" {
		named = admissions
	}
	if len(named) == 0 && !isMapped {
		named = t.formerSection()
	}
	mayBeAddOn := len(named) == 1 && spec.IsAddOn(named[0]) || len(named) != 1 && t.row.Product != ""
	if !mayBeAddOn && t.date.hasSeatsIn(t.row.Seat.Section) {
		return fmt.Errorf("the section %.60q has numbered seats: name the columns of the row and the seat", t.row.Seat.Section)
	}
	if len(named) != 1 || t.row.IsAddOn && !isMapped && !spec.IsAddOn(named[0]) {
		if unknown := &p.result.UnknownProducts; len(*unknown) < soldtickets.UnknownNamesMax && !slices.Contains(*unknown, t.row.Product) {
			*unknown = append(*unknown, t.row.Product)
		}
		return fmt.Errorf("it has no seat: say which standing area, ticket type or add-on the product %.60q is", t.row.Product)
	}
	t.Seat = t.date.firstUnit[named[0]]
	t.AnyInSection = true
	if t.isAddOn = spec.IsAddOn(named[0]); !t.isAddOn {
		t.Type = priceTypeOf(spec, t.row.Product)
	}
	return nil
}
