package eventfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file finds what is valid in a seating plan, but probably not meant.

const (
	// Few venues have a section with more rows, or a row with more seats, than this.
	usualRowsMax     = 100
	usualRowSeatsMax = 200
	// surprisesMax limits the list of surprises, because one mistake can repeat in every row.
	surprisesMax = 10
)

// Surprises returns a sentence for each thing in an event's seats that is valid but probably not meant, such as the 271
// rows of "AA-KK". After the first ten, it only says how many more there are.
func Surprises(spec *eventspec.Spec) []string {
	var s surprises
	for i := range spec.Sections {
		s.checkSection(&spec.Sections[i])
	}
	s.checkTiers(spec.Tiers)
	return s.list()
}

type surprises struct {
	texts    []string
	more     int
	sections lookalikes
	overlaps overlaps
}

func (s *surprises) add(format string, args ...any) {
	if len(s.texts) == surprisesMax {
		s.more++
		return
	}
	s.texts = append(s.texts, fmt.Sprintf(format, args...))
}

func (s *surprises) list() []string {
	texts := slices.Clip(s.texts)
	if overlap := s.overlaps.String(); overlap != "" {
		texts = slices.Insert(texts, 0, overlap)
	}
	if s.more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", s.more))
	}
	return texts
}

// lookalikes maps folded names to their first spelling.
type lookalikes map[string]string

func (s *surprises) checkName(seen *lookalikes, what, name string) {
	if *seen == nil {
		*seen = lookalikes{}
	}
	if other, ok := (*seen)[eventspec.FoldName(name)]; !ok {
		(*seen)[eventspec.FoldName(name)] = name
	} else if other != name {
		s.add("%q and %q look alike, but are two %s", other, name, what)
	}
}

func (s *surprises) checkTiers(tiers []eventspec.Tier) {
	var seen lookalikes
	for _, t := range tiers {
		s.checkName(&seen, "tiers", t.Name)
	}
}

func (s *surprises) checkSection(sec *eventspec.Section) {
	s.checkName(&s.sections, "sections", sec.Name)
	s.overlaps.add(sec)
	seats := 0
	var rows lookalikes
	for i := range sec.Rows {
		seats += int(sec.Rows[i].Seats)
		s.checkName(&rows, "rows of section "+strconv.Quote(sec.Name), sec.Rows[i].Label)
	}
	if doubled := rows["ab"] != "" && rows["bb"] != ""; doubled || len(sec.Rows) > usualRowsMax {
		hint := ""
		if doubled {
			hint = ": after AA come AB, AC and so on; if the rows are AA, BB, CC, list them with commas"
		}
		s.add("section %q has %d rows, %s to %s, with %d seats%s", sec.Name, len(sec.Rows), sec.Rows[0].Label,
			sec.Rows[len(sec.Rows)-1].Label, seats, hint)
	}
	for i := range sec.Rows {
		s.checkRow(sec.Name, &sec.Rows[i])
	}
}

func (s *surprises) checkRow(section string, row *eventspec.Row) {
	if row.Seats > usualRowSeatsMax {
		s.add("row %s of section %q has %d seats", row.Label, section, row.Seats)
	}
	if len(row.Runs) < 2 || len(row.Points) > 0 {
		return
	}
	seats := row.SeatList()
	for i := 1; i < len(seats); i++ {
		// Rows that were written by hand may change between counting in ones and in twos.
		if a, b := seats[i-1].Label, seats[i].Label; !seats[i].Aisle && SeatsBetween(a, b, 2) {
			s.add(
				"row %s of section %q: seats %s and %s are sold as neighbours; if they are not, put an aisle (|) between them",
				row.Label, section, a, b)
			return
		}
	}
}

// SeatsBetween reports whether two seats' labels say that other seats lie between them, in a row that counts in the
// given step. A row may leave out number 13.
func SeatsBetween(a, b string, step int) bool {
	low, high, ok := SeatNumbers(a, b)
	return ok && high-low > step && (low != 13-step || high != 13+step)
}

// SeatNumbers returns the numbers in two seats' labels, the lower one first: 12 and 14 for "14" and "12A". Single
// letters count as their place in the alphabet. It returns false if the labels cannot be compared.
func SeatNumbers(a, b string) (low, high int, ok bool) {
	x, okA := numberIn(a)
	y, okB := numberIn(b)
	if !okA && !okB && len(a) == 1 && len(b) == 1 {
		x = int(a[0])
		y = int(b[0])
		okA = true
		okB = true
	}
	return min(x, y), max(x, y), okA && okB
}

// numberIn returns the last number in a label.
func numberIn(label string) (int, bool) {
	other := func(r rune) bool { return r < '0' || r > '9' }
	label = strings.TrimRightFunc(label, other)
	n, err := strconv.Atoi(label[len(strings.TrimRight(label, "0123456789")):])
	return n, err == nil
}
