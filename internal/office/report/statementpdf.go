package report

import (
	"fmt"
	"image/color"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
)

// Lengths are in points.
const (
	pageMargin  = 44
	pageBottom  = pdf.PageHeight - 52
	textWidth   = pdf.PageWidth - 2*pageMargin
	columnWidth = 76
	narrowWidth = 58 // of the columns of a part that has many
	rowPadding  = 1.5
)

var (
	ink   = color.RGBA{R: 0x17, G: 0x1a, B: 0x2b, A: 0xff}
	muted = color.RGBA{R: 0x5b, G: 0x61, B: 0x78, A: 0xff}
	rule  = color.RGBA{R: 0xc9, G: 0xcd, B: 0xd9, A: 0xff}
)

// StatementPDF returns a statement on A4 pages. That of several dates has the sum first, and then each date on a new page.
func StatementPDF(s *organizer.Statement, l *locale.Locale) []byte {
	l = l.ForStaff()
	p := statementPrinter{Document: pdf.New(pdf.PageWidth, pdf.PageHeight), statement: s, language: l}
	if len(s.Dates) > 1 {
		p.print(s, fmt.Sprintf("All %d dates", len(s.Dates)))
	}
	for i := range s.Dates {
		p.print(ofDate(s, i), DateLabel(&s.Dates[i]))
	}
	file, _ := p.Finish(l.Translate("Settlement statement")+": "+s.Title, l.Tag)
	return file
}

type statementPrinter struct {
	*pdf.Document
	statement *organizer.Statement
	language  *locale.Locale
	subject   string // the dates that the current pages are about
	y         float64
	page      int
}

func (p *statementPrinter) print(s *organizer.Statement, subject string) {
	p.subject = p.language.Translate(subject)
	p.beginPage()
	for _, part := range StatementParts(s) {
		p.printPart(part.In(p.language))
	}
	p.makeRoom(40)
	notes := p.language.Translate(strings.Join(StatementNotes(s), " "))
	p.Text(pageMargin, p.y+8, textWidth, pdf.Style{Size: 8, Colour: muted, Lines: 3}, notes)
	p.EndPage()
}

func (p *statementPrinter) beginPage() {
	s := p.statement
	p.page++
	footer := []string{"As of " + locale.English.Time(s.At), fmt.Sprint("page ", p.page)}
	if s.Test {
		footer = append(footer, "test mode: no real payments")
	}
	p.Text(pageMargin, pageBottom+14, textWidth, pdf.Style{Size: 8, Colour: muted}, p.language.Translate(strings.Join(footer, " · ")))
	heading := strings.TrimSuffix(p.language.Translate("Settlement statement")+" · "+s.Seller, " · ")
	p.y = p.Text(pageMargin, pageMargin-8, textWidth, pdf.Style{Size: 9, Colour: muted}, heading)
	p.y = p.Text(pageMargin, p.y+1, textWidth, pdf.Style{Size: 16, Bold: true, Colour: ink, Lines: 2}, s.Title)
	p.y = p.Text(pageMargin, p.y+1, textWidth, pdf.Style{Size: 11, Colour: ink, Lines: 2}, p.subject)
}

// makeRoom begins a new page unless this one has so much room left, and reports whether it has done so.
func (p *statementPrinter) makeRoom(height float64) bool {
	if p.y+height <= pageBottom {
		return false
	}
	p.EndPage()
	p.beginPage()
	return true
}

func (p *statementPrinter) printPart(part StatementPart) {
	const (
		rowHeight    = 13.5
		togetherRows = 12 // a part of up to so many rows stays on one page
	)
	heading := func() {
		p.y += 9
		p.row(part.Title, part.Columns, pdf.Style{Size: 8.5, Bold: true, Colour: muted})
		p.Fill(pageMargin, p.y, textWidth, 0.8, ink)
	}
	p.makeRoom(9 + rowHeight*float64(1+min(len(part.Lines), togetherRows)))
	heading()
	for _, line := range part.Lines {
		if p.makeRoom(rowHeight) {
			heading()
		}
		if line.IsSubtotal {
			p.Fill(pageMargin, p.y, textWidth, 0.5, rule)
		}
		p.row(line.Text, line.Texts(len(part.Columns), p.language), pdf.Style{Size: 8.5, Bold: line.IsSubtotal, Colour: ink})
	}
}

func (p *statementPrinter) row(text string, cells []string, style pdf.Style) {
	width := float64(columnWidth)
	if len(cells) > 3 {
		width = narrowWidth
	}
	top := p.y + rowPadding
	left := pageMargin + textWidth - width*float64(len(cells))
	wrapped := style
	wrapped.Lines = 2
	p.y = p.Text(pageMargin, top, left-pageMargin, wrapped, text) + rowPadding
	style.Right = true
	for i, cell := range cells {
		p.Text(left+width*float64(i)+3, top, width-3, style, cell)
	}
}
