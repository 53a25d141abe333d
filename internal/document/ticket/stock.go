package ticket

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
)

// This file draws a ticket for ticket stock. A thermal printer has no grey: its driver dithers, which makes small text
// unreadable. So everything is pure black, and the page has the size of the stock, so that nothing is scaled.

// The layout on stock, in points.
const (
	stockWidth    = 396 // 5.5 inches
	stockHeight   = 144 // 2 inches
	stockMargin   = 11
	stockCodeSide = 100
	stockCodeLeft = stockWidth - stockMargin - 4 - stockCodeSide
	// stockTextWidth leaves the quiet zone of the code empty.
	stockTextWidth = stockCodeLeft - 12 - stockMargin
)

func (s *sheet) drawStock(t Printable) error {
	code, err := encode(t.Code)
	if err != nil {
		return err
	}
	s.Grid(stockCodeLeft, stockMargin+2, stockCodeSide, code.Size, code.Black)
	s.Text(stockCodeLeft, stockMargin+stockCodeSide+11, stockCodeSide, pdf.Style{Size: 9, Bold: true, Centred: true}, t.Name)

	small := pdf.Style{Size: 8}
	line := func(y float64, style pdf.Style, parts ...string) float64 {
		return s.Text(stockMargin, y, stockTextWidth, style, joinParts(parts))
	}
	test := ""
	if s.IsTest() {
		test = testText(s.l)
	}
	line(stockMargin-3, pdf.Style{Size: 8, Bold: test != ""}, test, s.Organizer(s.l))
	title := s.Spec.FullTitle()
	titleStyle := pdf.Style{Size: 15, Bold: true}
	if len([]rune(title)) > 32 {
		titleStyle = pdf.Style{Size: 10, Bold: true, Lines: 2}
	}
	y := line(stockMargin+8, titleStyle, title)
	spec := eventinfo.OnDays(s.Spec, t.Days)
	y = line(y+1, pdf.Style{Size: 10, Bold: true}, eventinfo.When(spec, s.l))
	doors := eventinfo.TimeOfDay(spec.Details.Doors, spec, s.l)
	if doors != "" {
		doors = s.l.Text("Doors open at {value}", "value", doors)
	}
	line(y, small, t.ValidOn(s.l), spec.Details.Venue.Name, doors)

	// The section has the room that the row and the seat leave.
	const (
		seatTop     = 80
		numberWidth = 52
	)
	fields := t.SeatFields(s.l)
	x := float64(stockMargin)
	for i, f := range fields {
		width := float64(numberWidth)
		if i == 0 {
			width = float64(stockTextWidth - (len(fields)-1)*numberWidth)
		}
		s.Text(x, s.Text(x, seatTop, width-4, small, f.Label), width-4, pdf.Style{Size: 18, Bold: true}, f.Value)
		x += width
	}
	// The name comes last, because a long line is cut off, and the door must see the category and the price type.
	last := []string{t.OneOf(s.l), t.Category}
	for _, f := range slices.Backward(t.HolderFields(s.l)) {
		last = append(last, f.Value)
	}
	line(stockMargin+stockCodeSide+11, pdf.Style{Size: 9}, last...)
	return nil
}

// joinParts joins the texts that are not empty.
func joinParts(parts []string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " · ")
}
