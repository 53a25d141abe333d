package ticket_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

var (
	readers = flag.Bool("readers", false, "also read the PDFs with Debian's poppler-utils and zbar-tools")
	keep    = flag.String("keep", "", "with -readers: write the PDF and its images into this folder")
)

// names are in Latin, Greek, Cyrillic, Hebrew and Arabic.
var names = []string{
	"Łucja Nguyễn-Ångström",
	"Αλέξανδρος Παπαδόπουλος",
	"Фёдор Достоевский",
	"דוד בן־גוריון",
	"محمد عبد السلام",
}

// order returns an order of n tickets for row 12, from seat 34.
func order(n int) ordersummary.Summary {
	spec := &eventspec.Spec{Title: "The Last Night of the Harbour Season", Details: eventspec.Details{
		Performers: []string{"City Philharmonic", "Maria Ruiz"},
		Venue:      eventspec.Venue{Name: "Harbour Arena", Address: "1 Quay Street, Hamburg"},
		Contact:    eventspec.Contact{Name: "Harbour Concerts", Email: "help@example.org"},
		Doors:      eventspec.LocalTime{UnixMs: 1_804_873_500_000, Local: "2027-03-12 18:45"},
		Starts:     eventspec.LocalTime{UnixMs: 1_804_876_200_000, Local: "2027-03-12 19:30"},
	}, Questions: []eventspec.Question{{ID: "meal", Name: "meal", Label: "Meal", PerTicket: true}}}
	spec.TimeZone.Name = "Europe/Berlin"
	o := ordersummary.Summary{Spec: spec, Order: holdfast.Order{ID: holdfast.OrderID{9}, Event: holdfast.EventRef{ID: 7},
		Code: 1_234_567_890, Amount: holdfast.Money{Currency: "eur"}}}
	for i := range n {
		t := holdfast.Ticket{
			Number:  holdfast.TicketNumber(i + 1),
			Seat:    holdfast.SeatIndex(i),
			Status:  holdfast.TicketValid,
			Amounts: holdfast.Amounts{PriceMinor: 4950},
		}
		o.Tickets = append(o.Tickets, ordersummary.Ticket{Ticket: t, Name: ordersummary.TicketName(o.Code, t.Number),
			PriceType: "Adult", SeatName: eventspec.SeatName{Section: "Stalls", Row: "12", Number: fmt.Sprint(34 + i)}})
	}
	return o
}

func setOf(t testing.TB, o ordersummary.Summary, holder ticket.Holder) ticket.Set {
	return ticket.For(o, holder, ticket.Codes(signer(t, 1), o))
}

func TestHoldersSeeTheirTickets(t *testing.T) {
	o := order(4)
	o.Tickets[1].Status = holdfast.TicketRefunded
	o.Tickets[1].Ended = true
	o.Tickets[3].AddOn = true
	answers, _ := person.NewAnswers([]person.Answer{{Question: "meal", Ticket: 3, Value: "Fish"},
		{Question: "meal", Ticket: person.WholeOrder, Value: "For all"}})
	for holder, want := range map[*ticket.Holder]string{
		{Person: person.Person{Name: "Ann", Answers: answers}}: "Ann|1 of 2|4950|true||[] Ann||4950|false|refunded|[] " +
			"Ann|2 of 2|4950|true||[{answer-meal Meal Fish}] Ann||4950|true||[] ",
		{Person: person.Person{Name: "Bob"}, Only: 3}: "Bob||0|true||[] ",
	} {
		got := ""
		for _, p := range setOf(t, o, *holder).Tickets {
			got += fmt.Sprintf("%s|%s|%d|%t|%s|%v ",
				p.Holder, p.OneOf(locale.English), p.Price.AmountMinor, p.Code != "", p.Reason, p.Answers)
		}
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestPDFHasAPageForEachValidTicketAndIsAlwaysTheSame(t *testing.T) {
	o := order(3)
	o.Tickets[1].Status = holdfast.TicketRefunded
	var printer ticket.Printer
	first, err := printer.PDF(setOf(t, o, ticket.Holder{}), ticket.A4, locale.English)
	if err != nil || !bytes.Contains(first, []byte("/Count 2")) {
		t.Fatalf("%v: %d bytes; got first = %.300q, want it to contain %q", err, len(first), first, "/Count 2")
	}
	for _, name := range names { // these fill the caches
		_, err := printer.PDF(setOf(t, o, ticket.Holder{Person: person.Person{Name: name}}), ticket.A4, locale.English)
		if err != nil {
			t.Fatal(err)
		}
	}
	if again, _ := printer.PDF(setOf(t, o, ticket.Holder{}), ticket.A4, locale.English); !bytes.Equal(first, again) {
		t.Error("the same tickets gave other bytes")
	}
	if printer.Incomplete() != 0 {
		t.Errorf("%d of the names lack glyphs, want 0", printer.Incomplete())
	}
	if _, err := printer.PDF(setOf(t, o, ticket.Holder{Only: 2}), ticket.A4, locale.English); !errors.Is(err,
		ticket.ErrNoneValid) {
		t.Errorf("a refunded ticket: %v, want %v", err, ticket.ErrNoneValid)
	}
	largest, _ := printer.PDF(setOf(t, order(holdfast.UnitsPerHoldMax), ticket.Holder{}), ticket.A4, locale.English)
	if len(first) > 50_000 || len(largest) > 400_000 {
		t.Errorf("too large for an email: %d bytes for two tickets, %d for the largest order; want len(first) <= 50000, len(largest) <= 400000",
			len(first), len(largest))
	}
}

func TestPDFHasAllItsValues(t *testing.T) {
	set := setOf(t, order(2), ticket.Holder{Person: person.Person{Name: "Ada"}})
	for _, l := range locale.All {
		for _, paper := range []ticket.Paper{ticket.A4, ticket.Stock} {
			file, err := new(ticket.Printer).PDF(set, paper, l)
			if text := missingvalue.Text("application/pdf", file); err != nil || !strings.Contains(text, "Stalls") {
				t.Errorf("got the text %q and the error %v, want a ticket for the Stalls", text, err)
			}
			missingvalue.Check(t, "tickets in "+l.Name, "application/pdf", file)
		}
	}
}

func TestMissingGlyphsAreReportedWithoutTheName(t *testing.T) {
	var log bytes.Buffer
	printer := ticket.Printer{Log: slog.New(slog.NewTextHandler(&log, nil))}
	o := order(2)
	_, err := printer.PDF(setOf(t, o, ticket.Holder{Person: person.Person{Name: "Taro 山田"}}), ticket.A4, locale.English)
	if err != nil {
		t.Fatal(err)
	}
	if text := log.String(); printer.Incomplete() != 1 || !strings.Contains(text, o.ID.String()+" characters=2") ||
		strings.Contains(text, "Taro") || strings.Contains(text, "山") {
		t.Errorf("%d: %s", printer.Incomplete(), text)
	}
}

func TestCharactersThatTheFontLacksAreLeftOut(t *testing.T) {
	for _, paper := range []ticket.Paper{ticket.A4, ticket.Stock} {
		o := order(1)
		o.Spec.Title = "Noh 能楽 Night"
		o.Spec.Personalized = paper == ticket.Stock
		set := setOf(t, o, ticket.Holder{})
		set.Tickets[0].Holder = "Taro 山田"
		file, err := new(ticket.Printer).PDF(set, paper, locale.English)
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(strings.Fields(missingvalue.Text("application/pdf", file)), "")
		if strings.ContainsAny(text, "能楽山田") || strings.Contains(text, "Taro") || !strings.Contains(text, "Noh…Night") ||
			strings.Contains(text, "Asontheorderpage") != o.Spec.Personalized {
			t.Errorf("%s has the text %q", paper, text)
		}
	}
}

// inOwnLook gives a set an organizer with a colour and a logo, and an image. reads counts the reads of the image.
func inOwnLook(t *testing.T, set *ticket.Set) (reads *int) {
	encode := func(width, height int, at func(x, y int) color.Color) []byte {
		img := image.NewNRGBA(image.Rect(0, 0, width, height))
		for i := range width * height {
			img.Set(i%width, i/width, at(i%width, i/width))
		}
		var file bytes.Buffer
		if err := png.Encode(&file, img); err != nil {
			t.Fatal(err)
		}
		return file.Bytes()
	}
	logo := encode(180, 90, func(x, y int) color.Color {
		if (x%90-45)*(x%90-45)+(y-45)*(y-45) < 40*40 {
			return color.NRGBA{R: 0xb0, G: 0x20, B: 0x30, A: 0xff}
		}
		return color.Transparent
	})
	img := encode(800, 450, func(x, y int) color.Color { return color.NRGBA{R: uint8(x / 4), G: uint8(y / 3), B: 140, A: 0xff} })
	profile := organization.Profile{Name: "Harbour Live", Colour: "#b02030",
		Logo: organization.Logo{Hash: "1", Width: 180, Height: 90}}
	set.Brand = brand.New(brand.Theme{}, organization.Public{Organization: "harbour", Profile: profile, Logo: logo})
	set.Spec.Details.Image = eventspec.Image{Hash: sha256.Sum256(img), Width: 800, Height: 450}
	set.Spec.PaymentRules.Mode = holdfast.ModeTest
	reads = new(int)
	set.Image = func() ([]byte, error) {
		*reads++
		return img, nil
	}
	return reads
}

func TestLogoAndImageArePreparedOnceAndAreNotNeeded(t *testing.T) {
	set := setOf(t, order(3), ticket.Holder{})
	reads := inOwnLook(t, &set)
	images := func(printer *ticket.Printer, paper ticket.Paper) int {
		file, err := printer.PDF(set, paper, locale.English)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Count(file, []byte("/Subtype/Image"))
	}
	var printer ticket.Printer
	got := fmt.Sprint(images(&printer, ticket.A4), images(&printer, ticket.A4), images(&printer, ticket.Stock), *reads)
	if got != "2 2 0 1" {
		t.Errorf("images on A4, again, on stock, and reads of the image: %s, want %q", got, "2 2 0 1")
	}
	answered := set
	answered.Tickets = slices.Clone(set.Tickets)
	answered.Tickets[1].Answers = make([]ticket.Field, 2)
	if file, _ := printer.PDF(answered, ticket.A4, locale.English); bytes.Contains(file, []byte("DCTDecode")) {
		t.Error("the image takes the room of the answers")
	}
	set.Image = func() ([]byte, error) { return nil, holdfast.Unavailable }
	if got := images(new(ticket.Printer), ticket.A4); got != 1 {
		t.Errorf("%d images without the image, want 1", got)
	}
	set.Spec.Organization = "rival"
	if got := images(&printer, ticket.A4); got != 1 {
		t.Errorf("%d images for another organization that names the image's hash, want only the logo", got)
	}
}

func TestOtherProgramsReadThePDF(t *testing.T) {
	if !*readers {
		t.Skip("needs -readers")
	}
	folder := *keep
	if folder == "" {
		folder = t.TempDir()
	}
	run := func(args ...string) string {
		var complaints bytes.Buffer
		c := exec.Command(args[0], args[1:]...)
		c.Dir = folder
		c.Stderr = &complaints
		out, err := c.Output()
		if err != nil || complaints.Len() > 0 {
			t.Fatalf("%v: %v\n%s", args, err, &complaints)
		}
		return string(out)
	}
	set := setOf(t, order(len(names)), ticket.Holder{})
	for i, section := range []string{"Stalls", "Πλατεία", "Партер", "יציע 2 צפון", "الشرفة 2 العليا"} {
		p := &set.Tickets[i]
		p.Holder = names[i]
		p.SeatName = eventspec.SeatName{Section: section, Row: "12", Number: "34"}
	}
	// These need a second Type 3 font.
	for from := '\u0100'; from < '\u01c0'; from += 48 {
		var letters []rune
		for r := range rune(48) {
			letters = append(letters, from+r)
		}
		set.Tickets[0].Answers = append(set.Tickets[0].Answers, ticket.Field{Label: "Letters", Value: string(letters)})
	}
	inOwnLook(t, &set)
	for name, paper := range map[string]ticket.Paper{"tickets.pdf": ticket.A4, "stock.pdf": ticket.Stock} {
		file, err := new(ticket.Printer).PDF(set, paper, locale.English)
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, name), file, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		text := run("pdftotext", "-l", "1", name, "-")
		for _, want := range []string{"TEST", "Harbour Live", "Harbour Arena", "Stalls"} {
			if !strings.Contains(text, want) {
				t.Errorf("%s lacks %s:\n%s", name, want, text)
			}
		}
	}
	// Stock has the size of 5.5 by 2 inches, and nothing that a driver would dither.
	grey := run("pdftoppm", "-r", "203", "-gray", "-aa", "no", "-aaVector", "no", "-l", "1", "stock.pdf")
	pixels, ok := strings.CutPrefix(grey, "P5\n1117 406\n255\n")
	if others := len(pixels) - strings.Count(pixels, "\x00") - strings.Count(pixels, "\xff"); !ok || others > 0 {
		t.Errorf("stock begins with %q, and has %d grey pixels", grey[:16], others)
	}
	// 203 dpi in black and white is a thermal printer, and 96 dpi a screen.
	for name, options := range map[string]string{
		"thermal": "-r 203 -mono stock.pdf",
		"screen":  "-r 96 -gray tickets.pdf",
		"laser":   "-r 300 -gray -l 1 tickets.pdf",
	} {
		run(strings.Fields("pdftoppm " + options + " " + name)...)
		pages, _ := filepath.Glob(filepath.Join(folder, name+"-*"))
		if len(pages) != len(names) && name != "laser" || len(pages) == 0 {
			t.Errorf("%s: %d pages", name, len(pages))
		}
		for i, page := range pages {
			got := run("zbarimg", "-q", "--nodbus", "--raw", "-Sdisable", "-Sqrcode.enable", page)
			if got != set.Tickets[i].Code+"\n" {
				t.Errorf("%s has the codes %q, want %q", page, got, set.Tickets[i].Code+"\n")
			}
		}
	}
	for i, page := range strings.Split(run("pdftotext", "-layout", "tickets.pdf", "-"), "\f")[:len(names)] {
		// poppler reverses the two letters of the Arabic ligature in the last word.
		name := strings.TrimSuffix(names[i], " السلام")
		for _, want := range []string{name, `(?m)^ *12 +34\b`, fmt.Sprint(i+1, " of 5"), set.Tickets[i].Name, "12 March 2027, 19:30"} {
			if !regexp.MustCompile(want).MatchString(page) {
				t.Errorf("page %d lacks %s:\n%s", i+1, want, page)
			}
		}
	}
}

func BenchmarkPDFOfTwoTickets(b *testing.B) {
	set := setOf(b, order(2), ticket.Holder{Person: person.Person{Name: names[0]}})
	var printer ticket.Printer
	for b.Loop() {
		file, _ := printer.PDF(set, ticket.A4, locale.English)
		b.ReportMetric(float64(len(file)), "bytes")
	}
}
