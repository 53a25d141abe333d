package receipt

import (
	"cmp"
	"image/color"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// File is a PDF of documents.
type File struct {
	Name    string // has only letters, digits, hyphens and a dot
	Content []byte
	Missing []rune // the characters that it leaves out, because the font lacks them
}

// PDF returns the documents of an order, each from a new A4 page. If number is not empty, the file has only that
// document. buyer is from person.Invoices.Addressee. The same arguments give the same bytes. Without any
// document, the error is of the code not_found.
func PDF(all []holdfast.Receipt, number string, buyer person.Person, l *locale.Locale) (File, error) {
	all = slices.DeleteFunc(slices.Clone(all), func(r holdfast.Receipt) bool {
		return number != "" && r.Number != number
	})
	if len(all) == 0 {
		return File{}, apierror.NotFound("receipt")
	}
	s := sheet{Document: pdf.New(pdf.PageWidth, pdf.PageHeight), l: l, isInvoice: person.IsInvoice(all[0].SaleKind, buyer)}
	if s.isInvoice {
		s.to = cmp.Or(buyer.Billing, person.Billing{Name: buyer.Name})
	}
	for i := range all {
		s.r = &all[i]
		if !isOnlyDonation(s.r) {
			s.draw()
		}
		if s.r.DonationMinor != 0 {
			s.drawDonation(cmp.Or(buyer.Billing.Name, buyer.Name))
		}
	}
	title := all[0].Title + " · " + all[0].Code.String()
	file := File{Name: "receipts-" + all[0].Code.String() + ".pdf"}
	if len(all) == 1 {
		title = s.heading()
		file.Name = all[0].Number + ".pdf"
	}
	file.Content, file.Missing = s.Finish(title, l.Tag)
	return file, nil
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

	isInvoice bool
	to        person.Billing
}

func (s *sheet) heading() string { return Heading(s.r.Kind, s.r.Number, s.isInvoice, s.l) }

// party draws the seller or the addressee.
func (s *sheet) party(name pdf.Style, p person.Billing) {
	s.y = s.Text(margin, s.y, width, name, p.Name)
	s.y = s.Text(margin, s.y+2, width, plain, p.Address)
	if p.TaxID != "" {
		s.y = s.Text(margin, s.y+2, width, plain, s.l.Text("Tax ID: {value}", "value", p.TaxID))
	}
}

func (s *sheet) draw() {
	r := s.r
	l := s.l
	s.y = margin
	s.party(pdf.Style{Size: 13, Colour: ink, Bold: true, Lines: 3},
		person.Billing{Name: r.SellerName, Address: r.SellerAddress, TaxID: r.SellerTaxID})
	if s.to.Name != "" {
		s.y = s.Text(margin, s.y+28, width, label, l.Text("Billed to")) + 2
		s.party(bold, s.to)
	}
	s.y = s.Text(margin, s.y+36, width, pdf.Style{Size: 20, Colour: ink, Bold: true}, s.heading()) + gap
	if r.Test {
		s.y = s.Text(margin, s.y, width, bold, l.Text("Issued in test mode. Not valid for tax purposes.")) + gap
	}
	s.y += gap
	s.fact(l.Text("Issued"), l.Time(IssuedAt(r)))
	if !r.Due.IsZero() {
		s.fact(l.Text("Due on"), l.Day(DueAt(r)))
	}
	if r.IsCreditNote() {
		s.fact(l.Text("Corrects"), Heading(holdfast.LedgerSale, r.Corrects, s.isInvoice, l))
		s.fact(l.Text("Reason"), l.Text(reasons[r.Kind]))
	}
	if r.ForVouchers {
		s.fact(l.Text("Multi-purpose voucher"), l.Text("Any tax is due when it is spent."))
	} else {
		s.fact(l.Text("Event"), r.Title)
	}
	if !r.Starts.IsZero() {
		s.fact(l.Text("Event date"), l.Start(timezone.In(r.Starts.UnixMilli(), r.TimeZone), r.DayOnly))
	}
	s.fact(l.Text("Order code"), r.Code.String())
	s.fact(l.Text("Payment method"), methodText(r, l))

	taxes := r.Taxes()
	if sentences := paymentTexts(r, s.isInvoice, l); len(sentences) > 0 && !r.IsCreditNote() {
		s.y += 2 * gap
		for _, sentence := range sentences {
			s.y = s.Text(margin, s.y, width, bold, sentence) + gap/2
		}
	}

	s.y += 4 * gap
	s.header(l.Text("Item"))
	for _, line := range r.Lines {
		s.amounts(plain, itemText(r, line, l), l.Percent(line.TaxBps), line.Taxed)
	}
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
	s.row(label, text, s.l.Text("Tax rate"), s.l.Text("Net"), eventinfo.Capitalize(eventinfo.TaxName(s.r.TimeZone, s.l)), s.l.Text("Gross"))
}

func (s *sheet) amounts(style pdf.Style, text, rate string, t holdfast.Taxed) {
	money := func(minor int64) string { return s.l.Money(holdfast.Money{AmountMinor: minor, Currency: s.r.Currency}) }
	s.row(style, text, rate, money(t.NetMinor()), money(t.TaxMinor), money(t.GrossMinor))
}

// row draws a row of the table and a line below it, on a new page if this one is full.
func (s *sheet) row(style pdf.Style, text, rate string, amounts ...string) {
	if s.y > bottom {
		s.EndPage()
		s.y = s.Text(margin, margin, width, bold, s.heading()) + 2*gap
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
