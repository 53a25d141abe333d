package report

import (
	"bytes"
	"flag"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

var readers = flag.Bool("readers", false, "also read the PDFs with Debian's poppler-utils")

// longStatement has so many allocations that their table goes on to a second page.
func longStatement(capacity int) *organizer.Statement {
	figures := view.Statement{Capacity: capacity, Paid: 310, Comps: 12, Tickets: 322, Valid: 321, Attended: 298, RevenueMinor: 9300_00}
	figures.NetMinor = 8691_59
	for i := range 60 {
		figures.Holds = append(figures.Holds, view.HoldLine{Name: fmt.Sprint("Sponsor ", i), Held: i})
	}
	return &organizer.Statement{Title: "Hamlet", Currency: "eur", Statement: figures,
		Dates: []organizer.StatementDate{{Event: "hamlet", City: "Kiel", Statement: figures}}}
}

func TestThePDFHasEveryLineOfAStatement(t *testing.T) {
	s := longStatement(2400)
	file := StatementPDF(s, locale.English)
	if !bytes.Equal(file, StatementPDF(s, locale.English)) || bytes.Equal(file, StatementPDF(longStatement(4200), locale.English)) {
		t.Error("the PDF must change with a figure, and only then")
	}
	if !*readers {
		return
	}
	reader := exec.Command("pdftotext", "-layout", "-", "-")
	reader.Stdin = bytes.NewReader(file)
	out, err := reader.Output()
	if err != nil {
		t.Fatal(err)
	}
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	rest := words(string(out))
	for _, part := range StatementParts(s) {
		for _, line := range part.Lines {
			want := words(line.Text + " " + strings.Join(line.Texts(len(part.Columns), locale.English), " "))
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				t.Fatalf("%q is not at its place in:\n%s", want, out)
			}
		}
	}
}
