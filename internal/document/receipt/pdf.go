package receipt

import (
	"image/color"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// PDF returns a file with the documents of an order, each from a new A4 page, and a name for it that has only letters,
// digits, hyphens and a dot. If number is not empty, the file has only that document. The same documents give the same
// bytes. Without any, the error is of the code not_found.
func PDF(all []holdfast.Receipt, number string, l *locale.Locale) (file []byte, name string, err error) {
	all = slices.DeleteFunc(slices.Clone(all), func(r holdfast.Receipt) bool {
		return number != "" && r.Number != number
	})
	if len(all) == 0 {
		return nil, "", apierror.NotFound("receipt")
	}
	d := pdf.New()
	for i := range all {
		(&sheet{Document: d, r: &all[i], l: l}).draw()
	}
	title := all[0].Title + " · " + all[0].Code.String()
	name = "receipts-" + all[0].Code.String()
	if len(all) == 1 {
		title = Heading(all[0].Kind, all[0].Number, l)
		name = all[0].Number
	}
	file, _ = d.Finish(title, l.Tag)
	return file, name + ".pdf", nil
}

// The layout, in points. It also fits on Letter paper.
const (
	margin      = 56
	width       = pdf.PageWidth - 2*margin
	bottom      = 720 // no row begins below it
	gap         = 6
	rateWidth   = 56
	amountWidth = 78
	textWidth   = width - rateWidth - 3*amountWidth
)

var (
	ink   = color.RGBA{R: 0x1a, G: 0x1c, B: 0x22}
	muted = color.RGBA{R: 0x4d, G: 0x51, B: 0x5b}
	rule  = color.RGBA{R: 0xc4, G: 0xc7, B: 0xcd}

	plain = pdf.Style{Size: 10, Colour: ink, Lines: 3}
	bold  = pdf.Style{Size: 10, Colour: ink, Lines: 3, Bold: true}
	label = pdf.Style{Size: 9, Colour: muted, Lines: 2}
)

// A sheet draws one document from top to bottom.
type sheet struct {
	*pdf.Document
	r *holdfast.Receipt
	l *locale.Locale
	y float64
}

func (s *sheet) draw() {
	r := s.r
	l := s.l
	s.y = s.Text(margin, margin, width, pdf.Style{Size: 13, Colour: ink, Bold: true, Lines: 3}, r.SellerName)
	s.y = s.Text(margin, s.y+2, width, plain, r.SellerAddress)
	if r.SellerTaxID != "" {
		s.y = s.Text(margin, s.y+2, width, plain, l.Text("Tax ID: {value}", "value", r.SellerTaxID))
	}
	s.y = s.Text(margin, s.y+36, width, pdf.Style{Size: 20, Colour: ink, Bold: true},
		Heading(r.Kind, r.Number, l)) + gap
	if r.Test {
		s.y = s.Text(margin, s.y, width, bold, l.Text("From a shop in test mode. Not valid for tax.")) + gap
	}
	s.y += gap
	s.fact(l.Text("Issued"), l.Time(IssuedAt(r)))
	if r.IsCreditNote() {
		s.fact(l.Text("Corrects"), Heading(holdfast.LedgerSale, r.Corrects, l))
		s.fact(l.Text("Reason"), l.Text(reasons[r.Kind]))
	}
	s.fact(l.Text("Event"), r.Title)
	if !r.Starts.IsZero() {
		s.fact(l.Text("Date of the event"), l.Date(timezone.In(r.Starts.UnixMilli(), r.TimeZone)))
	}
	s.fact(l.Text("Order code"), r.Code.String())
	s.fact(l.Text("Way of payment"), l.Text(waysOfPayment[r.SaleKind]))

	s.y += 4 * gap
	s.header(l.Text("Item"))
	for _, line := range r.Lines {
		text := LineText(line, l)
		if line.Count > 0 {
			text = strconv.Itoa(line.Count) + " × " + text
		}
		s.amounts(plain, text, l.Percent(line.TaxBps), line.Taxed)
	}
	taxes := r.Taxes()
	s.amounts(bold, l.Text("Total"), "", taxes.Sum())
	if len(taxes) > 1 {
		s.y += 4 * gap
		s.header(l.Text("By tax rate"))
		for _, t := range taxes {
			s.amounts(plain, "", l.Percent(t.TaxBps), t)
		}
	}
	s.EndPage()
}

func (s *sheet) fact(name, value string) {
	const nameWidth = 130
	s.y = max(s.Text(margin, s.y+1, nameWidth-gap, label, name),
		s.Text(margin+nameWidth, s.y, width-nameWidth, plain, value)) + gap/2
}

func (s *sheet) header(text string) {
	s.row(label, text, s.l.Text("Tax rate"), s.l.Text("Net"), s.l.Text("Tax"), s.l.Text("Gross"))
}

func (s *sheet) amounts(style pdf.Style, text, rate string, t holdfast.Taxed) {
	money := func(minor int64) string { return s.l.Money(holdfast.Money{AmountMinor: minor, Currency: s.r.Currency}) }
	s.row(style, text, rate, money(t.NetMinor()), money(t.TaxMinor), money(t.GrossMinor))
}

// row draws a row of the table and a line below it, on a new page if this one is full.
func (s *sheet) row(style pdf.Style, text, rate string, amounts ...string) {
	if s.y > bottom {
		s.EndPage()
		s.y = s.Text(margin, margin, width, bold, Heading(s.r.Kind, s.r.Number, s.l)) + 2*gap
		s.header(s.l.Text("Item"))
	}
	end := s.Text(margin, s.y, textWidth, style, text)
	style.Right = true
	style.Lines = 1
	s.Text(margin+textWidth+gap, s.y, rateWidth-gap, style, rate)
	for i, amount := range amounts {
		x := margin + textWidth + rateWidth + float64(i)*amountWidth
		end = max(end, s.Text(x+gap, s.y, amountWidth-gap, style, amount))
	}
	s.Fill(margin, end+gap-1, width, 0.5, rule)
	s.y = end + 2*gap - 1
}
