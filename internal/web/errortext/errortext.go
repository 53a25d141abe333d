// Package errortext has the texts that buyers read when a request fails. It finds them by the error's code, so the
// error's message, which is for programmers, can change freely. The table is in texts.go.
//
// A new error that buyers can meet needs a row there. If its code is also that of another error, it needs a subcode
// too. The tests of this package say when one of them is missing.
package errortext

import (
	"cmp"
	"net/http"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// Of returns the text for an error in the language l. subcode may be empty. An error that has no text of its own, such
// as a mistake that only programs make, gets a general one for its HTTP status.
func Of(l *locale.Locale, status int, code, subcode string) string {
	if text := cmp.Or(texts[subcode], texts[code]); text != "" {
		return l.Text(text)
	}
	switch {
	case status == http.StatusNotFound:
		return l.Text("The URL may be mistyped, or the event is no longer available.")
	case status == http.StatusTooManyRequests:
		return l.Text("The shop is very busy. Please try again in a moment.")
	case status < http.StatusInternalServerError:
		return l.Text("That did not work. Please check what you entered, and try again.")
	}
	return l.Text("Something went wrong. Please try again.")
}
