package ticket

import (
	"cmp"
	"image/color"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// PDFType is the media type of a PDF.
const PDFType = "application/pdf"

// ErrNoneValid is the error for printing tickets of which none can be used.
var ErrNoneValid = apierror.New(http.StatusConflict, "no_valid_ticket",
	"there is no valid ticket to print or save; the order's page says why")

// Printer makes PDFs, and reports characters that it cannot print. The zero value is ready, and it is safe for
// concurrent use.
type Printer struct {
	Log *slog.Logger // nil means no logs

	incomplete  atomic.Uint64
	limitImages sync.Once
	images      cache.Cache[string, *pdf.Image] // by organization and hash; nil if it cannot be decoded
}

// Incomplete returns the number of PDFs so far in which a character is left out.
func (p *Printer) Incomplete() uint64 { return p.incomplete.Load() }

// FileName returns the name of the PDF, which has only letters, digits, a hyphen and a dot.
func (s Set) FileName() string {
	if s.Spec != nil && s.Spec.Vouchers.Enabled {
		return "voucher-" + s.Code.String() + ".pdf"
	}
	return "tickets-" + s.Code.String() + ".pdf"
}

// Paper is what tickets are printed on.
type Paper string

// The kinds of paper.
const (
	A4    Paper = "a4"    // in the organizer's look; it also fits on Letter paper
	Stock Paper = "stock" // 5.5 by 2 inches in pure black, for a thermal printer
)

// ParsePaper returns A4 for an empty name, and an error about the field "paper" for an unknown one.
func ParsePaper(name string) (Paper, error) {
	paper := cmp.Or(Paper(name), A4)
	if paper != A4 && paper != Stock {
		return "", apierror.Invalid("paper", "give %s or %s", A4, Stock)
	}
	return paper, nil
}

// PDF returns a file with one page for each usable ticket, or Set.ErrUnusable. The same tickets give the same bytes.
func (p *Printer) PDF(set Set, paper Paper, l *locale.Locale) ([]byte, error) {
	return p.CombinedPDF([]Set{set}, paper, l)
}

// CombinedPDF is PDF for one or more orders of a purchase, which may be for different dates.
func (p *Printer) CombinedPDF(sets []Set, paper Paper, l *locale.Locale) ([]byte, error) {
	if !slices.ContainsFunc(sets, func(set Set) bool { return len(set.Usable()) > 0 }) {
		withheld := slices.IndexFunc(sets, func(set Set) bool { return set.CodesAtMs != 0 })
		return nil, sets[max(withheld, 0)].ErrUnusable()
	}
	var document *pdf.Document
	if paper == Stock {
		document = pdf.New(stockWidth, stockHeight)
	} else {
		document = pdf.New(pdf.PageWidth, pdf.PageHeight)
	}
	for _, set := range sets {
		if err := p.addPages(sheet{Document: document, Set: set, l: l}, paper); err != nil {
			return nil, err
		}
	}
	file, missing := document.Finish(sets[0].Spec.FullTitle()+" · "+sets[0].Code.String(), l.Tag)
	p.report(sets[0].Order, missing)
	return file, nil
}

func (p *Printer) addPages(s sheet, paper Paper) error {
	tickets := s.Usable()
	draw := s.drawStock
	if paper != Stock && len(tickets) > 0 {
		s.logo = p.logo(s.Brand)
		needsRoom := slices.ContainsFunc(tickets, func(t Printable) bool { return len(t.Answers) > 1 })
		if !needsRoom {
			s.banner = p.banner(s.Set)
		}
		draw = s.drawA4
	}
	switch {
	case len(tickets) == 0 || tickets[0].Voucher == nil:
	case paper == Stock:
		draw = s.drawVoucherStock
	default:
		draw = s.drawVoucherA4
	}
	for _, t := range tickets {
		if err := draw(s.withPrintableTexts(t)); err != nil {
			return err
		}
		s.EndPage()
	}
	return nil
}

// withPrintableTexts leaves out a name or an answer that the font cannot print in full: a part of a name would be another name.
func (s *sheet) withPrintableTexts(t Printable) Printable {
	if s.Omits(t.Holder) {
		t.Holder = ""
		if t.NeedsID {
			t.Holder = s.l.Text("As on the order page")
		}
	}
	t.Answers = slices.DeleteFunc(slices.Clone(t.Answers), func(answer Field) bool { return s.Omits(answer.Value) })
	return t
}

// Receipts is receipt.PDF, with a report of the characters that cannot be printed.
func (p *Printer) Receipts(
	all []holdfast.Receipt, number string, buyer person.Person, l *locale.Locale,
) (receipt.File, error) {
	file, err := receipt.PDF(all, number, buyer, l)
	if err == nil {
		p.report(all[0].Order, file.Missing)
	}
	return file, err
}

func (p *Printer) report(order holdfast.OrderID, missing []rune) {
	if len(missing) == 0 {
		return
	}
	p.incomplete.Add(1)
	if p.Log != nil { // the characters themselves may spell a name
		p.Log.Warn("the font lacks characters of a ticket or a receipt, so its PDF leaves them out; it is valid",
			"order", order.String(), "characters", len(missing))
	}
}

// A sheet draws the tickets of a set.
type sheet struct {
	*pdf.Document
	Set
	l            *locale.Locale
	logo, banner *pdf.Image // each may be nil
}

// The layout on A4, in points.
const (
	margin    = 48
	padding   = 24
	cardWidth = pdf.PageWidth - 2*margin
	left      = margin + padding
	width     = cardWidth - 2*padding
	codeSide  = 142 // 50 mm
	codeLeft  = left + width - codeSide
	// factsWidth leaves the quiet zone of the code empty.
	factsWidth = width - codeSide - padding
	gap        = 12
	// answersEnd is the height below which no further answer is printed.
	answersEnd = 690

	headHeight   = 56
	logoHeight   = 32
	logoWidthMax = 180
	bannerHeight = 110
)

var (
	ink    = color.RGBA{R: 0x1a, G: 0x1c, B: 0x22}
	muted  = color.RGBA{R: 0x4d, G: 0x51, B: 0x5b}
	border = color.RGBA{R: 0x82, G: 0x86, B: 0x8f}

	testGround = color.RGBA{R: 0xff, G: 0xd8, B: 0x66}

	noteStyle = pdf.Style{Size: 9, Colour: muted, Lines: 2}
)

func rgba(c brand.Colour) color.RGBA { return color.RGBA{R: c[0], G: c[1], B: c[2], A: 0xff} }

// drawHead draws the organizer's logo and name and the event's image, and returns the y below them.
func (s *sheet) drawHead() (y float64) {
	const top = margin + 8 // below the bar in the organizer's colour
	name := pdf.Style{Size: 13, Bold: true, Colour: ink}
	x := float64(left)
	if s.logo != nil {
		shape := float64(s.logo.Size.X) / float64(s.logo.Size.Y)
		height := min(logoHeight, logoWidthMax/shape)
		s.Document.Image(x, top+(headHeight-height)/2, height*shape, height, s.logo)
		x += height*shape + gap
		name.Right = true
	}
	s.Text(x, top+headHeight/2-9, left+width-x, name, s.Organizer(s.l))
	y = top + headHeight
	if s.banner != nil {
		s.Document.Image(margin, y, cardWidth, bannerHeight, s.banner)
		y += bannerHeight + padding - 4
	}
	if s.IsTest() {
		s.Fill(left, y, width, 24, testGround)
		s.Text(left, y+4.5, width, pdf.Style{Size: 11, Bold: true, Colour: ink, Centred: true}, testText(s.l))
		y += 24 + gap
	}
	return y
}

func testText(l *locale.Locale) string { return l.Text("TEST: from a shop in test mode") }

func (s *sheet) drawA4(t Printable) error {
	d := s.Document
	spec := eventinfo.OnDays(s.Spec, t.Days)
	l := s.l
	palette := s.Brand.Look(l).Palette(false)
	code, err := encode(t.Code)
	if err != nil {
		return err
	}
	details := &spec.Details
	plain := pdf.Style{Size: 11, Colour: muted, Lines: 2}
	y := d.Text(left, s.drawHead(), width, pdf.Style{Size: 22, Bold: true, Colour: ink, Lines: 3},
		eventinfo.Title(spec))
	y = d.Text(left, y, width, plain, joinParts([]string{details.ShowTitle, strings.Join(details.Performers, ", ")}))
	y = d.Text(left, y+gap, width, pdf.Style{Size: 14, Bold: true, Colour: rgba(palette.Accent), Lines: 2},
		eventinfo.When(spec, l))
	if days := t.ValidOn(l); days != "" {
		y = d.Text(left, y+2, width, pdf.Style{Size: 12, Bold: true, Colour: ink, Lines: 2}, days)
	}
	if doors := eventinfo.TimeOfDay(details.Doors, spec, l); doors != "" {
		y = d.Text(left, y+2, width, plain, l.Text("Doors open at {value}", "value", doors))
	}
	y = d.Text(left, y+gap/2, width, pdf.Style{Size: 11, Bold: true, Colour: ink, Lines: 2}, details.Venue.Name)
	y = d.Text(left, y, width, plain, eventinfo.PostalAddress(details.Venue)) + padding - 4
	d.Dashes(margin, y, cardWidth, border)
	y += padding

	d.Grid(codeLeft, y, codeSide, code.Size, code.Black)
	below := d.Text(codeLeft, y+codeSide+gap+2, codeSide,
		pdf.Style{Size: 12, Bold: true, Colour: ink, Centred: true}, t.Name)
	below = d.Text(codeLeft, below, codeSide, pdf.Style{Size: 10, Colour: muted, Centred: true}, t.OneOf(l))

	seat := t.SeatFields(l)
	y = drawFields(d, y-2, pdf.Style{Size: 18, Lines: 2}, seat[:min(1, len(seat))])
	y = drawFields(d, y, pdf.Style{Size: 28}, seat[min(1, len(seat)):])
	category := t.CategoryFields(l)
	if t.Category != "" {
		y = drawFields(d, y, pdf.Style{Size: 15}, category[:1])
		category = category[1:]
	}
	holder := t.HolderFields(l)
	if t.Holder != "" {
		y = drawFields(d, y, pdf.Style{Size: 13, Lines: 3}, holder[:1])
		holder = holder[1:]
	}
	y = drawFields(d, y, pdf.Style{Size: 11, Lines: 2}, holder)
	for _, a := range slices.Concat(category, t.Answers) {
		if y < answersEnd {
			y = drawFields(d, y, pdf.Style{Size: 11, Lines: 2}, []Field{a})
		}
	}

	y = max(y-gap, below) + padding - 4
	d.Frame(margin, margin, cardWidth, y-margin, border)
	d.Fill(margin-0.5, margin-0.5, cardWidth+1, 8, rgba(palette.Brand))
	note := l.Text("Show this code on paper or on your phone. It can be used only once, so do not share it or post it online.")
	if t.Days.Len() > 1 {
		note = l.Text("Show this code on paper or on your phone. It is valid for one entry per day, so do not share it or post it online.")
	}
	y = d.Text(left, y+gap, width, noteStyle, note)
	if contact := strings.Trim(details.Contact.Name+", "+details.Contact.Email, ", "); contact != "" {
		d.Text(left, y+4, width, noteStyle, l.Text("Organizer: {value}", "value", contact))
	}
	return nil
}

// drawFields draws fields side by side, and returns where the next ones begin.
func drawFields(d *pdf.Document, y float64, value pdf.Style, fields []Field) (next float64) {
	value.Bold = true
	value.Colour = ink
	next = y
	for i, f := range fields {
		column := float64(factsWidth+gap) / float64(len(fields))
		x := left + float64(i)*column
		next = max(next, d.Text(x, d.Text(x, y, column-gap, noteStyle, f.Label), column-gap, value, f.Value)+gap)
	}
	return next
}
