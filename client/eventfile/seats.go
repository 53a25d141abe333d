package eventfile

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// This file reads and writes sections and their rows.

// Section is a part of the venue, or several equal ones.
type Section struct {
	// Name of the section.
	Name string `yaml:"name,omitempty" or:"names" example:"Stalls"`
	// Keeps its tickets with it when `name` changes. By default it is the section's first name.
	ID string `yaml:"id,omitempty" example:"Stalls"`
	// Several equal sections, instead of `name`.
	Names string `yaml:"names,omitempty" example:"101-103, 115-117"`
	// Price category of its seats.
	Tier string `yaml:"tier,omitempty" jsonschema:"required" example:"Stalls"`
	// Rows, the best first: a short form, or a list of short forms and of fields. `A-C x 18, D-F x 5-22` has 18 seats
	// in each of the rows A to C, and the seats 5 to 22 in each of the rows D to F.
	Rows Rows `yaml:"rows,omitempty" example:"A-Z x 24"`
	// Where the section is in the drawing of the venue: x and y of the middle of its first row. The other rows follow
	// behind it. The stage is at the top, and neighbouring seats are 25 apart. With `names`, each further section is on
	// the audience's right of the one before. Without positions, holdfast draws a schematic seating plan.
	At *Point `yaml:"at,omitempty,flow" example:"[400, 100]"`
	// Turns the section around this point, in degrees clockwise.
	Turn float64 `yaml:"turn,omitempty" example:"-15"`
	// Bends the rows around a point that is this far in front of the first row.
	Radius float64 `yaml:"radius,omitempty" jsonschema:"minimum=0,maximum=1000000" example:"900"`
	// Number of tickets for general admission, instead of `rows`.
	Capacity uint32 `yaml:"capacity,omitempty" max:"UnitsPerEventMax" example:"3600"`
	// Sells its seats only all together, as for a box or a table.
	Whole bool `yaml:"whole,omitempty" example:"true"`
}

// Rows is the list of a section's rows in an event file. In YAML, a single string may stand for a one-element list.
type Rows []Row

// Row is a row of seats, or several equal ones.
type Row struct {
	shorthand string // set if the entry is a shorthand string, such as "A-C x 18, D-F x 5-22"
	// Label of one row, as it is written. With the label and tier of the row before, it continues that row after an
	// aisle. A label with a word of its own, such as `Table 7` or `Box A`, is printed without "row".
	Row string `yaml:"row,omitempty" or:"rows" example:"A"`
	// Several equal rows, instead of `row`.
	Rows string `yaml:"rows,omitempty" example:"A-C, AA"`
	// Number of seats, or their labels in order: `5-22`, or `19-1 odd, 12A | 2-20 even`, where `|` is an aisle. A list
	// has every label as it is written: `[P1, 1-a]`.
	Seats Labels `yaml:"seats,omitempty" jsonschema:"required" example:"1-11, 13-19 odd"`
	// Price category, if it is not that of the section.
	Tier string `yaml:"tier,omitempty" example:"Back rows"`
	// Price categories of single seats, each with the labels of its seats.
	SeatTiers map[string]Labels `yaml:"seat_tiers,omitempty" example:"{Restricted view: '1, 24'}"`
	// Labels of the wheelchair spaces.
	Wheelchair Labels `yaml:"wheelchair,omitempty" example:"1, 5"`
	// Labels of the seats beside them for the people who come along. Each space should have three.
	Companion Labels `yaml:"companion,omitempty" example:"2-4, 6-8"`
	// Labels of the seats from which a part of the stage cannot be seen. Buyers are told before they pay.
	RestrictedView Labels `yaml:"restricted_view,omitempty" example:"1, 24"`
	// Labels of the seats that are blocked on every date with this plan, also on later ones. A date can still unblock them.
	Blocked Labels `yaml:"blocked,omitempty" example:"11-12"`
	// Position of each seat in the drawing of the venue, or of the first and the last seat of a straight row. A list
	// of points, or a text such as `0,100 25,102 50,103`.
	Positions Positions `yaml:"positions,omitempty" example:"[[0, 100], [575, 100]]"`
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *Rows) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*l = Rows{{shorthand: n.Value}}
		return nil
	}
	return n.Decode((*[]Row)(l))
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *Row) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		r.shorthand = n.Value
		return nil
	}
	type fields Row // a type without methods, so that Decode does not call UnmarshalYAML again
	return n.Decode((*fields)(r))
}

// MarshalYAML implements yaml.Marshaler. It writes each row on one line.
func (r Row) MarshalYAML() (any, error) {
	type fields Row // a type without methods, so that Encode does not call MarshalYAML again
	var n yaml.Node
	err := n.Encode(fields(r))
	n.Style = yaml.FlowStyle
	return &n, err
}

func (f *reader) readSections(in []Section) {
	// A short range can expand to a huge number of rows and seats, so the limits are checked before they are copied.
	rows := 0
	seats := 0
	tooLarge := func(field string, sections, rows, seats int) bool {
		switch {
		case len(f.spec.Sections)+sections > eventspec.SectionsMax || rows > eventspec.RowsMax:
			f.addError(field, "more than %d sections, or %d rows in total", eventspec.SectionsMax, eventspec.RowsMax)
		case seats > holdfast.UnitsPerEventMax:
			f.addError(field, "more than %d seats in total", holdfast.UnitsPerEventMax)
		default:
			return false
		}
		return true
	}
	for i := range in {
		field := fmt.Sprintf("sections[%d]", i)
		sec := eventspec.Section{
			Tier:     eventspec.TierOf(f.tierNamed(in[i].Tier, field+".tier")),
			Capacity: in[i].Capacity,
			ID:       in[i].ID,
			Whole:    in[i].Whole,
		}
		if in[i].Names != "" && in[i].ID != "" {
			f.addError(field+".id", "several sections cannot share an id: give the renamed one an entry of its own")
		}
		names := []string{in[i].Name}
		if in[i].Names != "" {
			names = f.labels(in[i].Names, field+".names")
		}
		own := 0 // seats of this entry
		for j := range in[i].Rows {
			more := f.readRows(&in[i].Rows[j], fmt.Sprintf("%s.rows[%d]", field, j))
			if len(more) != 1 || len(sec.Rows) == 0 || !mergeRows(&sec.Rows[len(sec.Rows)-1], &more[0]) {
				sec.Rows = append(sec.Rows, more...)
			}
			for _, row := range more {
				own += int(row.Seats)
			}
			if tooLarge(field, len(names), rows+len(names)*len(sec.Rows), seats+len(names)*own) {
				return
			}
		}
		rows = rows + len(names)*len(sec.Rows)
		seats = seats + len(names)*own
		if tooLarge(field, len(names), rows, seats) {
			return
		}
		block := floorplan.Block{Turn: in[i].Turn, Radius: in[i].Radius}
		if at := in[i].At; at != nil {
			block.X = at[0]
			block.Y = at[1]
		}
		rowsOfEntry := sec.Rows
		for _, name := range names {
			f.fileFields[fmt.Sprintf("sections[%d]", len(f.spec.Sections))] = field
			sec.Name = name
			sec.Rows = slices.Clone(rowsOfEntry)
			if in[i].At != nil {
				block.Place(sec.Rows)
				block = block.Next(sec.Rows)
			}
			f.spec.Sections = append(f.spec.Sections, sec)
		}
	}
}

// mergeRows appends the seats of `next` to `row`, after an aisle, if both rows have the same label and tier. It reports
// whether it did.
func mergeRows(row, next *eventspec.Row) bool {
	if next.Label != row.Label || next.Tier != row.Tier || next.Seats == 0 ||
		int(row.Seats)+int(next.Seats) > eventspec.RowSeatsMax {
		return false
	}
	seats := append(row.SeatList(), next.SeatList()...)
	points := slices.Concat(row.Points, next.Points)
	seats[row.Seats].Aisle = true
	*row = eventspec.NewRow(row.Label, row.Tier, seats)
	row.Points = points
	return true
}

func (f *reader) readRows(in *Row, field string) []eventspec.Row {
	if in.shorthand != "" {
		return f.shorthandRows(in.shorthand, field)
	}
	tier := holdfast.AnyTier
	labels := []string{in.Row}
	if in.Tier != "" {
		tier = f.tierNamed(in.Tier, field+".tier")
	}
	if in.Rows != "" {
		labels = f.labels(in.Rows, field+".rows")
	}
	return makeRows(labels, f.planRow(in, field), tier)
}

// shorthandRows parses the shorthand for rows, such as "A-Z x 24" for rows A to Z with 24 seats each. The text may
// contain several such groups, separated by commas.
func (f *reader) shorthandRows(text, field string) (rows []eventspec.Row) {
	for part := range strings.SplitSeq(text, ",") {
		if len(rows) > eventspec.RowsMax {
			break // readSections reports it
		}
		run, seats, ok := strings.Cut(part, " x ")
		if !ok {
			f.addError(field, "%q is not rows and seats like A-Z x 24", strings.TrimSpace(part))
			continue
		}
		rows = append(
			rows,
			makeRows(f.labels(run, field), f.rowSeats(strings.TrimSpace(seats), field), holdfast.AnyTier)...)
	}
	return rows
}

// plainRow parses a simple row, given as a seat count or as one ascending range. It returns false for any other form.
func (f *reader) plainRow(in Labels, field string) (row eventspec.Row, ok bool) {
	leadingZero := len(in) > 1 && in[0] == '0'
	if _, err := parseRange(string(in)); in.isList() || leadingZero || err != nil && isSeatList(string(in)) {
		return row, false
	}
	return f.rowSeats(string(in), field), true
}

// rowSeats parses a seat count such as "24", or a range of seat numbers such as "5-28".
func (f *reader) rowSeats(text, field string) (row eventspec.Row) {
	r, err := parseRange(text)
	if err != nil {
		f.addError(field, "%v", err)
		return row
	}
	if !strings.Contains(text, "-") {
		r.From = 1
	}
	if r.To < r.From || r.To-r.From >= eventspec.RowSeatsMax || r.To >= math.MaxUint16 {
		f.addError(field, "%q: a row has 1 to %d seats with numbers below %d",
			text, eventspec.RowSeatsMax, math.MaxUint16)
		return row
	}
	return eventspec.Row{First: uint16(r.From), Seats: uint16(r.To - r.From + 1)}
}

func makeRows(labels []string, like eventspec.Row, tier holdfast.TierIndex) []eventspec.Row {
	rows := make([]eventspec.Row, len(labels))
	for i, label := range labels {
		rows[i] = like
		rows[i].Label = label
		rows[i].Tier = eventspec.TierOf(tier)
	}
	return rows
}

func (f *reader) labels(text, field string) []string {
	labels, err := expandLabels(text)
	if err != nil {
		f.addError(field, "%v", err)
	}
	return labels
}

func formatSections(s *eventspec.Spec) (out []Section) {
	for i := range s.Sections {
		sec := &s.Sections[i]
		if s.Tiers[sec.Tier.Index()].AddOn {
			continue
		}
		out = append(out, Section{
			Name:     sec.Name,
			ID:       sec.ID,
			Tier:     s.Tiers[sec.Tier.Index()].Name,
			Rows:     formatRows(s, sec),
			Capacity: sec.Capacity,
			Whole:    sec.Whole,
		})
	}
	return out
}

func formatRows(s *eventspec.Spec, sec *eventspec.Section) (rows Rows) {
	var labels []string // of the rows from here on that are the same apart from their labels
	for from := 0; from < len(sec.Rows); {
		first := &sec.Rows[from]
		if len(labels) == 0 {
			labels = []string{first.Label}
			for i := from + 1; i < len(sec.Rows) && sameExceptLabel(first, &sec.Rows[i]); i++ {
				labels = append(labels, sec.Rows[i].Label)
			}
		}
		out := formatRow(s, first)
		n, text := leadingLabelRange(labels)
		if n > 1 {
			out.Rows = text
		} else {
			out.Row = first.Label
		}
		rows = append(rows, out)
		from += n
		labels = labels[n:]
	}
	return rows
}

// sameExceptLabel reports whether two rows differ in their labels only.
func sameExceptLabel(a, b *eventspec.Row) bool {
	return a.First == b.First && a.Seats == b.Seats && a.Tier == b.Tier && slices.Equal(a.Runs, b.Runs) &&
		len(a.Points) == 0 &&
		len(b.Points) == 0
}

// formatRow converts a row to its form in the event file. The caller sets the row's label.
func formatRow(s *eventspec.Spec, row *eventspec.Row) Row {
	out := Row{Positions: formatPoints(row.Points)}
	if row.Tier.IsSet() {
		out.Tier = s.Tiers[row.Tier.Index()].Name
	}
	if len(row.Runs) == 0 {
		// Always write a range, even for one seat: "5-5" means seat number 5, but "5" would mean five seats.
		out.Seats = Labels(fmt.Sprintf("%d-%d", row.First, uint32(row.First)+uint32(row.Seats)-1))
		return out
	}
	seats := row.SeatList()
	out.Seats = formatSeats(seats)
	only := func(include func(*eventspec.Seat) bool) (list Labels) {
		var some []eventspec.Seat
		for i := range seats {
			if include(&seats[i]) {
				some = append(some, eventspec.Seat{Label: seats[i].Label})
			}
		}
		if len(some) > 0 {
			list = formatSeats(some)
		}
		return list
	}
	out.Wheelchair = only(func(s *eventspec.Seat) bool { return s.Access == eventspec.WheelchairSpace })
	out.Companion = only(func(s *eventspec.Seat) bool { return s.Access == eventspec.CompanionSeat })
	out.RestrictedView = only(func(s *eventspec.Seat) bool { return s.RestrictedView })
	out.Blocked = only(func(s *eventspec.Seat) bool { return s.Blocked })
	for i := range s.Tiers {
		if list := only(func(s *eventspec.Seat) bool { return int(s.Tier.Index()) == i }); list != "" {
			if out.SeatTiers == nil {
				out.SeatTiers = map[string]Labels{}
			}
			out.SeatTiers[s.Tiers[i].Name] = list
		}
	}
	return out
}
