package eventspec

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file prints the names of seats, and reads them back. The forms are:
//
//	Stalls/C/12                          one seat, short
//	Stalls, row C, seat 12               one seat, as tickets print it, in any language of the pages
//	Stalls, row C, seat 12 (child)       with its price type
//	Stalls/C  or  Stalls, row C          a whole row
//	Floor  or  2 × Floor                 standing tickets or add-ons
//	Stalls, row C, seat 11, 12; Floor    a list, as reports print it
//
// Labels may contain any of the separators, so a text is not split. It is compared with the event's labels, in every
// way that it can be read. As for other names, an exact spelling wins, and a text with two meanings is refused.

// seatWords are the texts that stand before the row and before the number in a seat's name.
type seatWords struct{ row, seat string }

var (
	shortWords   = seatWords{"/", "/"}
	englishWords = seatWords{", row ", ", seat "}
	// allSeatWords has the words of every language that tickets are printed in.
	allSeatWords = []seatWords{shortWords, englishWords, {", Reihe ", ", Platz "}}
)

// SeatName holds the labels that a ticket shows for a seat. Row and Number are empty for general admission.
type SeatName struct{ Section, Row, Number string }

// String returns the short form of the name, such as "104/A/10". For general admission it is the section's name.
func (n SeatName) String() string { return n.join(shortWords) }

// RowNamesItself reports whether the row's label has a word of its own, as "Table 7" and "Box A" do. Tickets then print it
// without "row".
func (n SeatName) RowNamesItself() bool {
	const lettersMin = 3
	word, _, hasMore := strings.Cut(n.Row, " ")
	return hasMore && len(word) >= lettersMin && !strings.ContainsAny(word, "0123456789")
}

func (n SeatName) join(w seatWords) string {
	if w != shortWords && n.RowNamesItself() {
		w.row = ", "
	}
	switch {
	case n.Row == "":
		return n.Section
	case n.Number == "":
		return n.Section + w.row + n.Row
	}
	return n.Section + w.row + n.Row + w.seat + n.Number
}

// SeatName returns the name of a seat, or false if there is no such seat.
func (l *Layout) SeatName(seat holdfast.SeatIndex) (SeatName, bool) {
	location, ok := l.SeatLocation(seat)
	if !ok {
		return SeatName{}, false
	}
	section := &l.spec.Sections[location.Section]
	if section.General() {
		return SeatName{Section: section.Name}, true
	}
	row := &section.Rows[location.Row]
	return SeatName{section.Name, row.Label, row.SeatLabel(location.Seat)}, true
}

// IsWheelchairSpace reports whether a seat is a space for a wheelchair.
func (l *Layout) IsWheelchairSpace(seat holdfast.SeatIndex) bool {
	at, ok := l.SeatLocation(seat)
	return ok && l.spec.AccessAt(at) == WheelchairSpace
}

// AccessAt returns the kind of the seat at a location, which must exist.
func (s *Spec) AccessAt(at SeatLocation) SeatAccess { return s.runAt(at).Access }

// HasRestrictedView reports whether a seat exists, and has a restricted view.
func (l *Layout) HasRestrictedView(seat holdfast.SeatIndex) bool {
	at, ok := l.SeatLocation(seat)
	return ok && l.spec.RestrictedViewAt(at)
}

// RestrictedViewAt reports whether the seat at a location, which must exist, has a restricted view.
func (s *Spec) RestrictedViewAt(at SeatLocation) bool { return s.runAt(at).RestrictedView }

// runAt returns the run of a seat. It is zero in a plain row, and for general admission.
func (s *Spec) runAt(at SeatLocation) SeatRun {
	if section := &s.Sections[at.Section]; !section.General() {
		for _, run := range section.Rows[at.Row].Runs {
			if at.Seat < uint32(run.Seats) {
				return run
			}
			at.Seat -= uint32(run.Seats)
		}
	}
	return SeatRun{}
}

// Label returns the name of a seat as one text, like "Lower 101, row C, seat 12", or "Floor" for general admission.
func (l *Layout) Label(seat holdfast.SeatIndex) string {
	name, ok := l.SeatName(seat)
	if !ok {
		return "unit " + strconv.FormatUint(uint64(seat), 10)
	}
	return name.join(englishWords)
}

// Labels lists seats grouped by row: "Stalls, row C, seat 11, 12; 2 × Parking".
func (l *Layout) Labels(seats []holdfast.SeatIndex) string {
	var groups []string
	last := SeatName{}
	count := 0
	for _, seat := range slices.Sorted(slices.Values(seats)) {
		name, _ := l.SeatName(seat)
		switch {
		case count == 0 || name.Section != last.Section || name.Row != last.Row:
			groups = append(groups, l.Label(seat))
			count = 0
		case name.Row == "":
			groups[len(groups)-1] = fmt.Sprint(count+1, " × ", name.Section)
		default:
			groups[len(groups)-1] += ", " + name.Number
		}
		last = name
		count = count + 1
	}
	return strings.Join(groups, "; ")
}

// FindSeat returns the numbered seat with this name, in any form that holdfast prints and in any letter case. The error
// for a name that fits several seats wraps ErrAmbiguous.
func (l *Layout) FindSeat(name string) (holdfast.SeatIndex, error) {
	parts, err := seatParser{Layout: l}.parse(name)
	if err != nil {
		return 0, err
	}
	return parts[0].seats[0], nil
}

// FindSeats is FindSeat for several names, each of which may also be a list of seats, or a whole row such as "104/A".
func (l *Layout) FindSeats(names ...string) (seats []holdfast.SeatIndex, err error) {
	for _, name := range names {
		parts, err := seatParser{Layout: l, lists: true, rows: true}.parse(name)
		if err != nil {
			return nil, err
		}
		for _, part := range parts {
			seats = append(seats, part.seats...)
		}
	}
	return seats, nil
}

// PickSeats is FindSeat for several names, each of which may also be a list, a ticket type or an add-on. These have
// no numbers, so it takes their first units for which fits returns true; priceType is empty unless the name has one.
// If fits is nil, only numbered seats can be named.
func (l *Layout) PickSeats(names []string, fits func(place holdfast.SeatIndex, priceType string) bool) (
	seats []holdfast.SeatIndex, err error) {
	for _, name := range names {
		parts, err := seatParser{Layout: l, lists: true, places: fits != nil}.parse(name)
		if err != nil {
			return nil, err
		}
		for _, part := range parts {
			seats = append(seats, part.seats...)
			for place := range l.places(part.section) {
				if part.places == 0 {
					break
				} else if !slices.Contains(seats, place) && fits(place, part.priceType) {
					seats = append(seats, place)
					part.places = part.places - 1
				}
			}
			if part.places > 0 {
				return nil, fmt.Errorf("%q: there are not enough such tickets in %s", name, part.name.Section)
			}
		}
	}
	return seats, nil
}

// places returns the indexes of a section's seats or units.
func (l *Layout) places(section holdfast.SectionIndex) iter.Seq[holdfast.SeatIndex] {
	return func(yield func(holdfast.SeatIndex) bool) {
		for _, r := range l.ranges {
			for i := uint32(0); r.section == section && i < r.count; i++ {
				if !yield(r.first + holdfast.SeatIndex(i)) {
					return
				}
			}
		}
	}
}

// A namePart is what a part of a text stands for: one seat, a whole row, or some units of a section without numbers.
type namePart struct {
	name      SeatName
	section   holdfast.SectionIndex
	seats     []holdfast.SeatIndex
	places    int
	priceType string
}

// seatParserStepsMax limits the work for one text. A list of the largest order needs a few hundred steps.
const seatParserStepsMax = 2000

// A seatParser finds the meanings of a text by backtracking. Each of its methods gets the rest of the text, and the
// parts that the text before it stands for.
type seatParser struct {
	*Layout
	lists, rows, places bool // what the text may name besides one seat

	folded   bool // the text is folded, and is compared with folded labels
	steps    int
	meanings [][]namePart
}

func (p seatParser) parse(text string) ([]namePart, error) {
	p.group(text, nil)
	if len(p.meanings) == 0 {
		p.folded = true
		p.group(FoldName(text), nil)
	}
	switch {
	case len(p.meanings) > 1:
		words := englishWords
		if describe(p.meanings[0], words) == describe(p.meanings[1], words) {
			words = shortWords
		}
		return nil, ambiguous(text, describe(p.meanings[0], words), describe(p.meanings[1], words))
	case p.steps > seatParserStepsMax:
		return nil, fmt.Errorf("%.100q is too long a list; name its seats one by one", text)
	case len(p.meanings) == 1:
		return p.meanings[0], nil
	case strings.Count(text, "/")+strings.Count(text, ",") >= 2 || p.rows && strings.ContainsAny(text, "/,"):
		return nil, fmt.Errorf("%.300q: there is no such seat", text)
	case p.places:
		return nil, fmt.Errorf("%.300q is neither a seat like 101/A/12, nor a ticket type or an add-on", text)
	}
	return nil, fmt.Errorf("%.300q is not a seat like 101/A/12", text)
}

func describe(parts []namePart, w seatWords) string {
	names := make([]string, len(parts))
	for i, part := range parts {
		names[i] = part.name.join(w)
		if part.places > 1 {
			names[i] = fmt.Sprint(part.places, " × ", names[i])
		}
		if part.priceType != "" {
			names[i] += " (" + part.priceType + ")"
		}
	}
	return strings.Join(names, "; ")
}

// label returns the text after a label at its start.
func (p *seatParser) label(text, label string) (rest string, ok bool) {
	if p.folded {
		text = strings.TrimLeft(text, " ")
		label = FoldName(label)
	}
	return strings.CutPrefix(text, label)
}

// separator returns the text after a separator at its start. In a folded text, the separator's spaces are optional.
func (p *seatParser) separator(text, separator string) (rest string, ok bool) {
	if !p.folded {
		return strings.CutPrefix(text, separator)
	}
	for word := range strings.FieldsSeq(separator) {
		if text, ok = p.label(text, word); !ok {
			break
		}
	}
	return text, ok
}

// step counts one step of the search, and reports whether the search goes on.
func (p *seatParser) step() bool {
	p.steps++
	return p.steps <= seatParserStepsMax && len(p.meanings) < 2
}

// group reads a section and what follows it.
func (p *seatParser) group(text string, before []namePart) {
	if !p.step() {
		return
	}
	count, counted := p.count(text)
	for i := range p.spec.Sections {
		sec := &p.spec.Sections[i]
		part := namePart{name: SeatName{Section: sec.Name}, section: holdfast.SectionIndex(i)}
		rest, named := p.label(text, sec.Name)
		switch {
		case !sec.General() && named:
			for _, words := range allSeatWords {
				if rest, ok := p.separator(rest, words.row); ok {
					p.row(rest, before, part, []seatWords{words}, false)
				}
			}
			if rest, ok := p.separator(rest, ", "); ok {
				p.row(rest, before, part, allSeatWords[1:], true)
			}
		case sec.General() && p.places:
			part.places = 1
			if named {
				p.priceType(rest, before, part)
			}
			if rest, ok := p.label(counted, sec.Name); ok && count > 0 {
				part.places = count
				p.priceType(rest, before, part)
			}
		}
	}
}

// count reads the "2 × " before a section without numbers. The count is 0 if the text does not start like that.
func (p *seatParser) count(text string) (count int, rest string) {
	digits, _, _ := strings.Cut(strings.TrimLeft(text, " "), " ")
	count, err := strconv.Atoi(digits)
	for _, times := range []string{" × ", " x "} {
		if rest, ok := p.separator(strings.TrimLeft(text, " ")[len(digits):], times); ok && err == nil {
			return count, rest
		}
	}
	return 0, ""
}

// row reads a row of part's section, and what follows it in one of the given forms. With bare, no word stood before it.
func (p *seatParser) row(text string, before []namePart, part namePart, forms []seatWords, bare bool) {
	rows := p.spec.Sections[part.section].Rows
	for i := range rows {
		rest, ok := p.label(text, rows[i].Label)
		// A row that grew during the sale is stored in parts with the same label.
		if !ok || indexOf(rows, rows[i].Label) != i {
			continue
		}
		part.name.Row = rows[i].Label
		if bare && !part.name.RowNamesItself() {
			continue
		}
		for _, words := range forms {
			if rest, ok := p.separator(rest, words.seat); ok {
				p.seat(rest, before, part)
			}
		}
		whole := part
		if p.rows {
			for seat := range p.rowSeats(part) {
				whole.seats = append(whole.seats, seat)
			}
			if len(whole.seats) > 0 {
				p.end(rest, before, whole)
			}
		}
	}
}

// rowSeats returns the seats of part's row that were not removed, with their labels.
func (p *seatParser) rowSeats(part namePart) iter.Seq2[holdfast.SeatIndex, string] {
	return func(yield func(holdfast.SeatIndex, string) bool) {
		rows := p.spec.Sections[part.section].Rows
		for _, r := range p.ranges {
			if r.section != part.section || rows[r.row].Label != part.name.Row {
				continue
			}
			for at := range r.count {
				_, kept := rows[r.row].Position(at)
				if kept && !yield(r.first+holdfast.SeatIndex(at), rows[r.row].SeatLabel(at)) {
					return
				}
			}
		}
	}
}

// seat reads a seat of part's row, and what follows it.
func (p *seatParser) seat(text string, before []namePart, part namePart) {
	if !p.step() {
		return
	}
	for seat, label := range p.rowSeats(part) {
		rest, ok := p.label(text, label)
		if !ok {
			continue
		}
		part.name.Number = label
		part.seats = []holdfast.SeatIndex{seat}
		p.priceType(rest, before, part)
		if rest, ok := p.separator(rest, ", "); ok && p.lists {
			p.seat(rest, append(slices.Clip(before), part), part)
		}
	}
}

// priceType reads the price type that may follow part, and what follows that.
func (p *seatParser) priceType(text string, before []namePart, part namePart) {
	p.end(text, before, part)
	inside, ok := p.separator(text, " (")
	for i := 0; ok && i < len(p.spec.Prices.Types); i++ {
		part.priceType = p.spec.Prices.Types[i].Name
		if rest, ok := p.label(inside, part.priceType); ok {
			if rest, ok := p.separator(rest, ")"); ok {
				p.end(rest, before, part)
			}
		}
	}
}

// end reads what follows a complete part: nothing, or the next group of a list.
func (p *seatParser) end(text string, before []namePart, part namePart) {
	parts := append(slices.Clip(before), part)
	same := func(other []namePart) bool {
		return slices.EqualFunc(parts, other, func(a, b namePart) bool {
			return a.name == b.name && a.places == b.places && a.priceType == b.priceType
		})
	}
	if text == "" && !slices.ContainsFunc(p.meanings, same) {
		p.meanings = append(p.meanings, parts)
	} else if rest, ok := p.separator(text, "; "); ok && p.lists {
		p.group(rest, parts)
	}
}

// Category returns the name of the tier in which a ticket was sold, if the name of its seat's section does not say it already.
// It is empty otherwise, and for an add-on.
func (l *Layout) Category(seat holdfast.SeatIndex, tier holdfast.TierIndex) string {
	name, _ := l.SeatName(seat)
	if int(tier) >= len(l.spec.Tiers) || len(l.spec.Tiers) == 1 {
		return ""
	}
	if t := &l.spec.Tiers[tier]; !t.AddOn && !strings.EqualFold(t.Name, name.Section) {
		return t.Name
	}
	return ""
}
