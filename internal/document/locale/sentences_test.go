package locale

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestSentences(t *testing.T) {
	const message = "the sale is paused; no seats were taken: try again when it continues"
	if got, want := English.Sentences(message), "The sale is paused. Try again when it continues."; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	want := "Das Ticket ist nicht gültig. Es wurde nichts geändert."
	if got := Find("de").Sentences("the ticket is not valid; nothing was changed"); got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if !IsKnown(message) || IsKnown("17, 1 to 8") {
		t.Error("IsKnown is wrong")
	}
	for _, row := range plainEnglish {
		if !IsKnown(row[0]) {
			t.Errorf("plainEnglish has %q, which is no message any more", row[0])
		}
	}
}

// No error that a buyer can meet uses the words of the code.
func TestErrorsHaveNoJargon(t *testing.T) {
	jargon := regexp.MustCompile(`\b([Tt]he hold|this hold|shard|cluster|token|frontend|Idempotency|bytes|challenge)\b`)
	for m, files := range sources(t) {
		forPrograms := slices.Contains([]string{"web/officehttp/operations.go", "web/server/organizererrors.go"}, files[0]) ||
			strings.HasPrefix(m.text, "only frontends")
		if text := English.Sentences(m.text); !forPrograms && jargon.MatchString(text) {
			t.Errorf("a buyer would read %q (%s): add a row to plainEnglish", text, files[0])
		}
	}
}
