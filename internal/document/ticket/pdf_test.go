package ticket_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

var (
	readers = flag.Bool("readers", false, "also read the PDFs with Debian's poppler-utils and zbar-tools")
	keep    = flag.String("keep", "", "with -readers: write the PDF and its pictures into this folder")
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
		Contact:    eventspec.Contact{Name: "Harbour Concerts", Mail: "help@example.org"},
		Doors:      eventspec.LocalTime{UnixMs: 1_804_873_500_000, Local: "2027-03-12 18:45"},
		Starts:     eventspec.LocalTime{UnixMs: 1_804_876_200_000, Local: "2027-03-12 19:30"},
	}, Questions: []eventspec.Question{{Name: "meal", Label: "Meal", PerTicket: true}}}
	spec.TimeZone.Name = "Europe/Berlin"
	o := ordersummary.Summary{Event: 7, Spec: spec, Order: holdfast.OrderID{9}, Code: 1_234_567_890,
		Total: holdfast.Money{Currency: "eur"}}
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
	o.Tickets[3].Extra = true
	answers, _ := person.NewAnswers([]person.Answer{{Question: "meal", Seat: 2, Value: "Fish"},
		{Question: "meal", Seat: person.WholeOrder, Value: "For all"}})
	for holder, want := range map[*ticket.Holder]string{
		{Person: person.Person{Name: "Ann", Answers: answers}}: "Ann|1 of 3|4950|true||[] Ann|2 of 3|4950|false|refunded|[] " +
			"Ann|3 of 3|4950|true||[{answer-meal Meal Fish}] Ann||4950|true||[] ",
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

func TestAMovedTicketDoesNotLookFree(t *testing.T) {
	o := order(1)
	o.PaidBy = &holdfast.DateMove{}
	o.Tickets[0].Amounts = holdfast.Amounts{}
	if price := setOf(t, o, ticket.Holder{}).Tickets[0].Price; price != (holdfast.Money{}) {
		t.Errorf("the ticket shows the price %v", price)
	}
}

func TestPDFHasAPageForEachValidTicketAndIsAlwaysTheSame(t *testing.T) {
	o := order(3)
	o.Tickets[1].Status = holdfast.TicketRefunded
	var printer ticket.Printer
	first, err := printer.PDF(setOf(t, o, ticket.Holder{}), locale.English)
	if err != nil || !bytes.Contains(first, []byte("/Count 2")) {
		t.Fatalf("%v: %d bytes", err, len(first))
	}
	for _, name := range names { // these fill the caches
		_, err := printer.PDF(setOf(t, o, ticket.Holder{Person: person.Person{Name: name}}), locale.English)
		if err != nil {
			t.Fatal(err)
		}
	}
	if again, _ := printer.PDF(setOf(t, o, ticket.Holder{}), locale.English); !bytes.Equal(first, again) {
		t.Error("the same tickets gave other bytes")
	}
	if printer.Incomplete() != 0 {
		t.Errorf("%d of the names lack glyphs", printer.Incomplete())
	}
	if _, err := printer.PDF(setOf(t, o, ticket.Holder{Only: 2}), locale.English); !errors.Is(err,
		ticket.ErrNoneValid) {
		t.Errorf("a refunded ticket: %v", err)
	}
	largest, _ := printer.PDF(setOf(t, order(holdfast.UnitsPerHoldMax), ticket.Holder{}), locale.English)
	if len(first) > 50_000 || len(largest) > 400_000 {
		t.Errorf("too large for a mail: %d bytes for two tickets, %d for the largest order", len(first), len(largest))
	}
}

func TestMissingGlyphsAreReportedWithoutTheName(t *testing.T) {
	var log bytes.Buffer
	printer := ticket.Printer{Log: slog.New(slog.NewTextHandler(&log, nil))}
	o := order(2)
	_, err := printer.PDF(setOf(t, o, ticket.Holder{Person: person.Person{Name: "Taro 山田"}}), locale.English)
	if err != nil {
		t.Fatal(err)
	}
	if text := log.String(); printer.Incomplete() != 1 || !strings.Contains(text, o.Order.String()+" characters=2") ||
		strings.Contains(text, "Taro") || strings.Contains(text, "山") {
		t.Errorf("%d: %s", printer.Incomplete(), text)
	}
	if missing := ticket.Unprintable(o.Spec); missing != nil {
		t.Errorf("%q", missing)
	}
	o.Spec.Title = "Noh 能"
	o.Spec.Sections = []eventspec.Section{{Name: "能楽"}}
	if missing := string(ticket.Unprintable(o.Spec)); missing != "能楽" {
		t.Errorf("%q", missing)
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
	file, err := new(ticket.Printer).PDF(set, locale.English)
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "tickets.pdf"), file, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	// 203 dpi in black and white is a thermal printer, and 96 dpi a screen.
	for name, options := range map[string]string{"thermal": "-r 203 -mono -H 1400", "screen": "-r 96 -gray", "laser": "-r 300 -gray -l 1 -H 1800"} {
		run(strings.Fields("pdftoppm " + options + " tickets.pdf " + name)...)
		pages, _ := filepath.Glob(filepath.Join(folder, name+"-*"))
		if len(pages) != len(names) && name != "laser" || len(pages) == 0 {
			t.Errorf("%s: %d pages", name, len(pages))
		}
		for i, page := range pages {
			got := run("zbarimg", "-q", "--nodbus", "--raw", "-Sdisable", "-Sqrcode.enable", page)
			if got != set.Tickets[i].Code+"\n" {
				t.Errorf("%s has the codes %q", page, got)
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
		file, _ := printer.PDF(set, locale.English)
		b.ReportMetric(float64(len(file)), "bytes")
	}
}
