package ticket

import (
	"image/color"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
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

	incomplete atomic.Uint64
}

// Incomplete returns the number of PDFs so far in which a character is drawn as a box.
func (p *Printer) Incomplete() uint64 { return p.incomplete.Load() }

// FileName returns the name of the PDF, which has only letters, digits, a hyphen and a dot.
func (s Set) FileName() string { return "tickets-" + s.Code.String() + ".pdf" }

// PDF returns a file with one A4 page for each usable ticket, or ErrNoneValid. The same tickets give the same bytes.
func (p *Printer) PDF(set Set, l *locale.Locale) ([]byte, error) {
	tickets := set.Usable()
	if len(tickets) == 0 {
		return nil, ErrNoneValid
	}
	d := pdf.New()
	for _, t := range tickets {
		if err := drawPage(d, set.Spec, t, l); err != nil {
			return nil, err
		}
		d.EndPage()
	}
	file, missing := d.Finish(eventinfo.Title(set.Spec)+" · "+set.Code.String(), l.Tag)
	if len(missing) > 0 {
		p.incomplete.Add(1)
		if p.Log != nil { // the characters themselves may spell a name
			p.Log.Warn("the font lacks characters of a ticket, so its PDF shows boxes for them; the ticket is valid",
				"order", set.Order.String(), "characters", len(missing))
		}
	}
	return file, nil
}

// The layout, in points. The ticket also fits on Letter paper.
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
	answersEnd = 640
)

var (
	ink    = color.RGBA{R: 0x1a, G: 0x1c, B: 0x22}
	muted  = color.RGBA{R: 0x4d, G: 0x51, B: 0x5b}
	border = color.RGBA{R: 0x82, G: 0x86, B: 0x8f}

	noteStyle = pdf.Style{Size: 9, Colour: muted, Lines: 2}
)

func drawPage(d *pdf.Document, spec *eventspec.Spec, t Printable, l *locale.Locale) error {
	code, err := encode(t.Code)
	if err != nil {
		return err
	}
	details := &spec.Details
	plain := pdf.Style{Size: 11, Colour: muted, Lines: 2}
	y := d.Text(left, margin+padding+4, width, pdf.Style{Size: 22, Bold: true, Colour: ink, Lines: 2},
		eventinfo.Title(spec))
	y = d.Text(left, y, width, plain, strings.Join(details.Performers, ", "))
	y = d.Text(left, y+gap, width, pdf.Style{Size: 14, Bold: true, Colour: ink, Lines: 2}, eventinfo.When(spec, l))
	if doors := eventinfo.TimeOfDay(details.Doors, spec, l); doors != "" {
		y = d.Text(left, y+2, width, plain, l.Text("Doors open at {value}", "value", doors))
	}
	y = d.Text(left, y+gap/2, width, pdf.Style{Size: 11, Bold: true, Colour: ink, Lines: 2}, details.Venue.Name)
	y = d.Text(left, y, width, plain, details.Venue.Address) + padding - 4
	d.Dashes(margin, y, cardWidth, border)
	y += padding

	d.Grid(codeLeft, y, codeSide, code.Size, code.Black)
	below := d.Text(codeLeft, y+codeSide+gap+2, codeSide,
		pdf.Style{Size: 12, Bold: true, Colour: ink, Centred: true}, t.Name)
	below = d.Text(codeLeft, below, codeSide, pdf.Style{Size: 10, Colour: muted, Centred: true}, t.OneOf(l))

	seat := t.SeatFields(l)
	y = drawFields(d, y-2, pdf.Style{Size: 18, Lines: 2}, seat[:min(1, len(seat))])
	y = drawFields(d, y, pdf.Style{Size: 28}, seat[min(1, len(seat)):])
	holder := t.HolderFields(l)
	if t.Holder != "" {
		y = drawFields(d, y, pdf.Style{Size: 13, Lines: 3}, holder[:1])
		holder = holder[1:]
	}
	y = drawFields(d, y, pdf.Style{Size: 11, Lines: 2}, holder)
	for _, a := range t.Answers {
		if y < answersEnd {
			y = drawFields(d, y, pdf.Style{Size: 11, Lines: 2}, []Field{a})
		}
	}

	y = max(y-gap, below) + padding - 4
	d.Frame(margin, margin, cardWidth, y-margin, border)
	d.Fill(margin-0.5, margin-0.5, cardWidth+1, 8, ink)
	y = d.Text(left, y+gap, width, noteStyle,
		l.Text("Show this code on paper or on your phone. It works once, so do not share it or post it online."))
	if contact := strings.Trim(details.Contact.Name+", "+details.Contact.Mail, ", "); contact != "" {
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

// Unprintable returns the characters in an event's own texts that a PDF shows as boxes, each once.
func Unprintable(spec *eventspec.Spec) []rune {
	d := &spec.Details
	texts := append(
		[]string{eventinfo.Title(spec), eventinfo.Where(spec), d.Contact.Name, d.Contact.Mail},
		d.Performers...)
	for _, section := range spec.Sections {
		texts = append(texts, section.Name)
		for _, row := range section.Rows {
			texts = append(texts, row.Label)
			for _, seat := range row.SeatList() {
				texts = append(texts, seat.Label)
			}
		}
	}
	for _, t := range spec.Prices.Types {
		texts = append(texts, t.Name)
	}
	for _, q := range spec.Questions {
		if q.PerTicket && q.Kind != eventspec.AskConsent {
			texts = append(append(texts, q.Label), q.Choices...)
		}
	}
	return pdf.Missing(strings.Join(texts, ""))
}
