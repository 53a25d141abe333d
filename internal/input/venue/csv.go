package venue

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
)

// columns lists the columns of a CSV seating plan. The file has one line per seat. A general admission section has empty
// row and seat columns, and either its capacity or one line per ticket.
var columns = []string{"section", "row", "seat", "tier", "x", "y", "aisle", "access", "view", "capacity", "blocked"}

const restrictedView = "restricted"

var accessNames = []string{
	eventspec.OrdinarySeat:    "",
	eventspec.WheelchairSpace: "wheelchair",
	eventspec.CompanionSeat:   "companion",
}

// ImportTable converts a seating plan in a text file or a workbook, and writes it to out. It keeps only one section in memory
// at a time. spreadsheet.Options describes the encoding.
func ImportTable(data []byte, encoding string, out *eventfile.PlanWriter) error {
	table, err := spreadsheet.Open(data, spreadsheet.Options{Encoding: encoding, Headings: columns})
	if err != nil {
		return err
	}
	c := csvImport{out: out, columnIndex: map[string]int{}, sections: map[string]bool{}}
	if err := c.readColumns(table.Headings); err != nil {
		return fmt.Errorf("line %d: %w", table.HeadingsLine, err)
	}
	c.countSpellings(table)
	for record, err := range table.Rows() {
		if err != nil {
			return joinErrors(append(c.errs, err))
		}
		if err := c.seat(record); err != nil {
			c.errs = append(c.errs, fmt.Errorf("line %d: %w", record.Line, err))
		}
		if len(c.errs) >= errorsMax {
			break
		}
	}
	if err := c.endSection(); err != nil {
		c.errs = append(c.errs, err)
	}
	if len(c.errs) > 0 {
		return joinErrors(c.errs)
	}
	if c.seatedSections > 1 {
		out.Warn("the file has no stage, so the order of its lines decides which seats are best, beginning with %q: "+
			"sort it, or place the stage on the seat map in the dashboard", c.firstSeated)
	}
	if len(table.LeftOut) > 0 {
		out.Warn("lines of totals or repeated headings were left out (%d), such as line %d", len(table.LeftOut), table.LeftOut[0])
	}
	return out.Close(&eventfile.Plan{Spec: eventspec.Spec{Shapes: c.standingShapes()}})
}

type csvImport struct {
	out         *eventfile.PlanWriter
	columnIndex map[string]int // maps column names to their indexes
	used        []int          // the values of columnIndex
	errs        []error

	sectionNames, tierNames spellings
	rowNames                spellings // of the current row

	sections map[string]bool   // section names seen so far
	section  eventspec.Section // the section being read; its name is empty at the start
	complete []csvRow          // the section's rows so far
	rows     map[string]bool   // row labels seen in the current section
	row      string
	labels   map[string]bool // seat labels seen in the current row
	seats    []eventspec.Seat
	points   []position
	units    int
	rowCount int

	scale          float64 // of all positions; 0 until a row has shown how far apart neighbours are
	seatedSections int
	firstSeated    string
	standing       []standingArea // those with a position
}

type csvRow struct {
	label  string
	seats  []eventspec.Seat
	points []position // in the file's unit
}

// readColumns reads the line with the names of the columns.
func (c *csvImport) readColumns(head []string) error {
	var ignored []string
	for i, written := range head {
		name := spreadsheet.Key(written)
		if name == "quantity" {
			name = "capacity"
		}
		if _, twice := c.columnIndex[name]; twice {
			return fmt.Errorf("the column %q appears twice", name)
		} else if slices.Contains(columns, name) {
			c.columnIndex[name] = i
			c.used = append(c.used, i)
		} else if name != "" {
			ignored = append(ignored, strconv.Quote(written))
		}
	}
	known := strings.Join(columns, ", ")
	for _, name := range columns[:3] {
		if _, ok := c.columnIndex[name]; !ok {
			return fmt.Errorf("the column %q is missing; the columns are %s", name, known)
		}
	}
	if len(ignored) > 0 {
		c.out.Warn("ignored columns: %s; those that are read are %s", strings.Join(ignored, ", "), known)
	}
	return nil
}

// column returns -1 for one that the file lacks.
func (c *csvImport) column(name string) int {
	if i, ok := c.columnIndex[name]; ok {
		return i
	}
	return -1
}

func (c *csvImport) text(record spreadsheet.Row, column string) string {
	return record.Label(c.column(column))
}

// countSpellings reads the names of sections and tiers beforehand, because a section is written before the next is read.
func (c *csvImport) countSpellings(table *spreadsheet.Table) {
	for record, err := range table.Rows() {
		if err != nil { // the next pass reports it, after the errors of earlier lines
			break
		}
		c.sectionNames.count(c.text(record, "section"))
		c.tierNames.count(c.text(record, "tier"))
	}
	c.sectionNames.warn(c.out)
	c.tierNames.warn(c.out)
}

func (c *csvImport) seat(record spreadsheet.Row) error {
	if err := record.Check(c.used...); err != nil {
		return err
	}
	if record.IsShort() {
		return errors.New("it has fewer cells than there are headings")
	}
	section := c.sectionNames.usual(c.text(record, "section"))
	row := c.text(record, "row")
	label := c.text(record, "seat")
	for _, text := range []string{section, row, label, c.text(record, "tier")} {
		if len(text) > holdfast.NameBytesMax {
			return fmt.Errorf("%.100q is longer than %d bytes", text, holdfast.NameBytesMax)
		}
	}
	if section == "" || (row == "") != (label == "") {
		return errors.New("a seat needs a section, a row and a label; a standing ticket only a section")
	}
	tier, err := c.out.Tier(cmp.Or(c.tierNames.usual(c.text(record, "tier")), standardTier))
	if err != nil {
		return err
	}
	tickets, err := c.tickets(record, row != "")
	if err != nil {
		return err
	}
	c.units += tickets
	if c.units > holdfast.UnitsPerEventMax {
		return fmt.Errorf("more than %d seats", holdfast.UnitsPerEventMax)
	}
	if section != c.section.Name {
		if err := c.endSection(); err != nil {
			return err
		}
		if c.sections[section] {
			return fmt.Errorf("section %q has other lines before: sort the lines by section and row", section)
		}
		c.sections[section] = true
		c.rows = map[string]bool{}
		c.section = eventspec.Section{Name: section, Tier: eventspec.TierOf(tier)}
	}
	if row == "" {
		if tier != c.section.Tier.Index() || c.text(record, "access") != "" {
			return fmt.Errorf(
				"all standing tickets of section %q need the same tier and an empty access: put this one in another section",
				section)
		}
		c.section.Capacity += uint32(tickets)
		return c.placeStandingArea(record)
	}
	// A plan may have both a row A and a row a. Their seats then have the same labels.
	if row != c.row && (spellingKey(row) != spellingKey(c.row) || c.labels[label]) {
		c.endRow()
		if c.rows[row] {
			return fmt.Errorf("row %q of section %q has other lines before: sort the lines by section and row",
				row, section)
		}
		c.row = row
		c.rows[c.row] = true
		c.rowCount++
		if c.rowCount > eventspec.RowsMax {
			return fmt.Errorf("more than %d rows", eventspec.RowsMax)
		}
	}
	if c.labels[label] {
		return fmt.Errorf("seat %q appears twice in row %q of section %q", label, row, section)
	}
	if len(c.seats) == eventspec.RowSeatsMax {
		return fmt.Errorf("row %q has more than %d seats", row, eventspec.RowSeatsMax)
	}
	c.labels[label] = true
	c.rowNames.count(row)
	return c.describeSeat(record, eventspec.Seat{Label: label, Tier: eventspec.TierOf(tier)})
}

// tickets returns how many a line stands for.
func (c *csvImport) tickets(record spreadsheet.Row, isSeat bool) (int, error) {
	text := record.Cell(c.column("capacity"))
	if text == "" {
		return 1, nil
	}
	tickets, err := spreadsheet.ParseWhole(text)
	if err != nil {
		return 0, fmt.Errorf("capacity: %w", err)
	}
	if tickets < 1 || tickets > holdfast.UnitsPerEventMax || tickets > 1 && isSeat {
		return 0, fmt.Errorf("capacity is %q: give a whole number for a standing section, and none for a seat", text)
	}
	return int(tickets), nil
}

// describeSeat fills in a seat from the record's optional columns, and adds it to the current row.
func (c *csvImport) describeSeat(record spreadsheet.Row, seat eventspec.Seat) error {
	access := slices.Index(accessNames, spreadsheet.Key(c.text(record, "access")))
	if access < 0 {
		return fmt.Errorf("access is %.40q, not wheelchair, companion or empty", c.text(record, "access"))
	}
	seat.Access = eventspec.SeatAccess(access)
	switch view := spreadsheet.Key(c.text(record, "view")); view {
	case "":
	case restrictedView:
		seat.RestrictedView = true
	default:
		return fmt.Errorf("view is %.40q, not %s or empty", view, restrictedView)
	}
	hasAisle, err := spreadsheet.ParseYesNo(c.text(record, "aisle"))
	if err != nil {
		return fmt.Errorf("aisle: %w", err)
	}
	seat.Aisle = hasAisle && len(c.seats) > 0
	if seat.Blocked, err = spreadsheet.ParseYesNo(c.text(record, "blocked")); err != nil {
		return fmt.Errorf("blocked: %w", err)
	}
	at, hasPosition, err := c.position(record)
	if err != nil {
		return err
	}
	if hasPosition {
		c.points = append(c.points, at)
	}
	c.seats = append(c.seats, seat)
	if len(c.points) != 0 && len(c.points) != len(c.seats) {
		return fmt.Errorf("some seats of row %q have a position and some have none", c.row)
	}
	return nil
}

func (c *csvImport) position(record spreadsheet.Row) (_ position, isGiven bool, _ error) {
	x := record.Cell(c.column("x"))
	y := record.Cell(c.column("y"))
	if x == "" && y == "" {
		return position{}, false, nil
	}
	a, errX := record.Number(c.column("x"))
	b, errY := record.Number(c.column("y"))
	if err := cmp.Or(errX, errY); err != nil {
		return position{}, false, fmt.Errorf("%.20q, %.20q is not a position: %w", x, y, err)
	}
	if max(math.Abs(a), math.Abs(b)) > eventspec.CoordinateMax/10 {
		return position{}, false, fmt.Errorf("%q, %q is not a position of two numbers up to %d", x, y, eventspec.CoordinateMax/10)
	}
	return position{a, b}, true, nil
}

// standingArea has the corners of the box around the positions of a section's lines, in the file's unit.
type standingArea struct {
	name     string
	from, to position
}

func (c *csvImport) placeStandingArea(record spreadsheet.Row) error {
	at, hasPosition, err := c.position(record)
	if !hasPosition {
		return err
	}
	if len(c.standing) == 0 || c.standing[len(c.standing)-1].name != c.section.Name {
		c.standing = append(c.standing, standingArea{c.section.Name, at, at})
	}
	area := &c.standing[len(c.standing)-1]
	area.from = position{min(area.from.X, at.X), min(area.from.Y, at.Y)}
	area.to = position{max(area.to.X, at.X), max(area.to.Y, at.Y)}
	return nil
}

// standingShapes marks the standing areas on the seat map. A single position gets a box with room for the name.
func (c *csvImport) standingShapes() (shapes []eventspec.Shape) {
	const widthMin, heightMin = 8 * seatDistance, 4 * seatDistance
	c.scale = cmp.Or(c.scale, 1)
	for _, area := range c.standing {
		corners := c.scaled([]position{area.from, area.to})
		marginX := max(widthMin-(corners[1].X-corners[0].X), 0) / 2
		marginY := max(heightMin-(corners[1].Y-corners[0].Y), 0) / 2
		left := corners[0].X - marginX
		right := corners[1].X + marginX
		top := corners[0].Y - marginY
		bottom := corners[1].Y + marginY
		shapes = append(shapes, eventspec.Shape{Text: area.name,
			Points: eventspec.Points{{X: left, Y: top}, {X: right, Y: top}, {X: right, Y: bottom}, {X: left, Y: bottom}}})
	}
	return shapes
}

func pointOf(x, y float64) eventspec.Point {
	return eventspec.Point{X: int32(math.Round(x * 10)), Y: int32(math.Round(y * 10))}
}

func (c *csvImport) endRow() {
	if len(c.seats) > 0 {
		label := c.rowNames.usual(c.row)
		delete(c.rows, c.row)
		if c.rows[label] {
			label = c.row
		}
		c.rows[label] = true
		c.rowNames.warn(c.out)
		c.complete = append(c.complete, csvRow{label, c.seats, c.points})
	}
	c.rowNames = spellings{}
	c.row = ""
	c.seats = nil
	c.points = nil
	c.labels = map[string]bool{}
}

// findScale sets the scale of all positions from the first section that has any.
func (c *csvImport) findScale(rows []csvRow) {
	var distances []float64
	for _, row := range rows {
		for i := 1; i < len(row.points); i++ {
			distances = append(distances, 10*math.Hypot(row.points[i].X-row.points[i-1].X, row.points[i].Y-row.points[i-1].Y))
		}
	}
	if c.scale == 0 && len(rows) > 0 && len(rows[0].points) > 0 {
		c.scale = 1
		apart := median(distances)
		const samplesMin = 3 // fewer long distances may all be aisles
		isSparse := apart > farDistance && len(distances) >= samplesMin
		if isSparse || apart > 0 && apart < overlapDistance {
			c.scale = seatDistance / apart
			c.out.Warn("neighbouring seats were %.4g apart, so all positions were scaled by %.3g", apart/10, c.scale)
		}
	}
}

// scaled returns positions in the unit of event files. One that is too far out stays so, for the validation to report.
func (c *csvImport) scaled(positions []position) (points []eventspec.Point) {
	const beyond = eventspec.CoordinateMax/10 + 1
	for _, p := range positions {
		points = append(points, pointOf(max(min(p.X*c.scale, beyond), -beyond), max(min(p.Y*c.scale, beyond), -beyond)))
	}
	return points
}

func (c *csvImport) endSection() error {
	c.endRow()
	s := c.section
	rows := c.complete
	c.section = eventspec.Section{}
	c.complete = nil
	c.findScale(rows)
	if len(rows) > 0 {
		c.seatedSections++
		c.firstSeated = cmp.Or(c.firstSeated, s.Name)
	}
	var usual numbering
	for _, row := range rows {
		usual.count(row.seats)
	}
	_, hasAisles := c.columnIndex["aisle"]
	for _, row := range rows {
		if !hasAisles && len(c.errs) == 0 {
			findAisles(c.out, s.Name, row.label, row.seats, c.scaled(row.points), usual)
		}
		s.Rows = append(s.Rows, newRow(row.label, s.Tier.Index(), row.seats, c.scaled(row.points)))
	}
	if s.Name == "" || len(c.errs) > 0 {
		return nil
	}
	if s.Capacity > 0 && len(s.Rows) > 0 {
		return fmt.Errorf("section %q has both seats and standing tickets", s.Name)
	}
	if s.Capacity == 1 || len(rows) == 1 && len(rows[0].seats) == 1 {
		c.out.Warn("section %q has a single place: for a standing area, leave row and seat empty and add the column capacity", s.Name)
	}
	return c.out.WriteSection(s)
}

// ExportCSV writes a plan as CSV.
func ExportCSV(plan *eventfile.Plan, out io.Writer) error {
	lines := csv.NewWriter(out)
	spec := &plan.Spec
	width := len(columns) - 1 // the last column is only for a plan with blocked seats
	for range spec.BlockedSeats() {
		width = len(columns)
		break
	}
	write := func(record ...string) { _ = lines.Write(record[:width]) } // checked later through lines.Error
	write(columns...)
	number := func(tenths int32) string { return strconv.FormatFloat(float64(tenths)/10, 'f', -1, 64) }
	for i := range spec.Sections {
		sec := &spec.Sections[i]
		if sec.General() {
			write(sec.Name, "", "", spec.Tiers[sec.Tier.Index()].Name, "", "", "", "", "", fmt.Sprint(sec.Capacity), "")
		}
		for j := range sec.Rows {
			row := &sec.Rows[j]
			for k, seat := range row.SeatList() {
				x := ""
				y := ""
				aisle := ""
				if len(row.Points) > 0 {
					x = number(row.Points[k].X)
					y = number(row.Points[k].Y)
				}
				if seat.Aisle {
					aisle = "yes"
				}
				view := ""
				if seat.RestrictedView {
					view = restrictedView
				}
				blocked := ""
				if seat.Blocked {
					blocked = "yes"
				}
				write(sec.Name, row.Label, seat.Label, spec.Tiers[tierOf(sec, row, &seat)].Name, x, y, aisle,
					accessNames[seat.Access], view, "", blocked)
			}
		}
	}
	lines.Flush()
	return lines.Error()
}

func tierOf(sec *eventspec.Section, row *eventspec.Row, seat *eventspec.Seat) holdfast.TierIndex {
	return seat.Tier.Or(row.Tier.Or(sec.Tier.Index()))
}
