package organize

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() {
	screen(drawBankImport)
	screen(drawBankEntries)
}

func drawBankImport(w io.Writer, result organizer.BankImport) {
	console.Row(w, "DAY", "AMOUNT", "NAME", "RESULT", "EXPLANATION")
	for _, e := range result.Items {
		console.Row(w, e.BookedOn, console.Money(e.Amount), e.Name, e.Result, e.Explanation)
	}
	_, _ = fmt.Fprintf(w, "\n%d booked, %d open, %d known, %d waiting, %d ignored\n",
		result.Booked, result.Open, result.Known, result.Waiting, result.Ignored)
	if result.FutureDay != "" {
		_, _ = fmt.Fprintf(w, "the file ends in the future, on %s, so it makes no day complete\n", result.FutureDay)
	}
	for _, a := range result.Accounts {
		for _, gap := range a.Gaps {
			_, _ = fmt.Fprintf(w, "a statement of %s is missing: %s\n", a.Account, gap)
		}
	}
}

func drawBankEntries(w io.Writer, list organizer.BankEntryList) {
	console.Row(w, "ID", "DAY", "AMOUNT", "NAME", "TEXT", "REASON", "SUGGESTIONS")
	for _, e := range list.Items {
		var suggestions []string
		for _, s := range e.Suggestions {
			suggestions = append(suggestions, cmp.Or(s.Invoice, s.Order)+" ("+strings.Join(s.FitsBy, ", ")+")")
		}
		console.Row(w, e.ID, e.BookedOn, console.Money(e.Amount), e.Name, e.Text, e.Reason, strings.Join(suggestions, " "))
	}
}
