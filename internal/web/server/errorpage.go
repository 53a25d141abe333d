package server

import (
	"cmp"
	"io"
	"net/http"
	"net/url"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

var errorTitles = map[int]string{
	http.StatusNotFound:        locale.Message("We can't find this page"),
	http.StatusTooManyRequests: locale.Message("One moment, please"),
	http.StatusServiceUnavailable: locale.Message(
		"One moment, please",
	),
	http.StatusForbidden:    locale.Message("This is not possible"),
	http.StatusUnauthorized: locale.Message("Please sign in"),
}

func (r *Request) errorPage(status int, body errorBody) error {
	p := r.NewPage()
	p.Frame.Languages = nil // error pages have no language switcher
	p.Policy.Ancestors = r.errorAncestors()
	p.Frame.Embeddable = len(p.Policy.Ancestors) > 0
	title := cmp.Or(errorTitles[status], locale.Message("Something went wrong"))
	v := page.ErrorView{
		Frame:        p.Frame,
		Status:       status,
		Title:        p.Locale.Text(title),
		Message:      errorSentence(p.Locale, status, body.Message),
		Code:         body.Code,
		RetryAfterMs: body.RetryAfterMs,
	}
	if r.PathValue("order") != "" && (status == http.StatusUnauthorized || status == http.StatusGone) {
		v.Title, v.Next = p.Locale.Text(
			"This link does not open the order",
		), &page.Link{
			Text: p.Locale.Text("Find my order"),
			URL:  "/find",
		}
	} else if status == http.StatusNotFound {
		v.Next = &page.Link{Text: p.Locale.Text("All events"), URL: "/"}
	} else if event := r.PathValue("event"); event != "" {
		v.Next = &page.Link{Text: p.Locale.Text("To the event"), URL: "/e/" + url.PathEscape(event)}
	}
	if r.Method == http.MethodGet && body.RetryAfterMs > 0 {
		v.Refresh = int((body.RetryAfterMs + 999) / 1000)
	}
	return p.Render(status, func(w io.Writer) error { return r.server.cfg.Pages.Error(w, v) })
}

// ErrorText returns err's message in the visitor's language.
func ErrorText(l *locale.Locale, err error) string {
	status, body := HTTPError(err)
	return errorSentence(l, status, body.Message)
}

// errorSentence translates an error message. A message without a translation is replaced with a general one.
func errorSentence(l *locale.Locale, status int, message string) string {
	switch {
	case message == "":
		return ""
	case locale.IsKnown(message):
		return l.Sentences(message)
	case status == http.StatusNotFound:
		return l.Text("The address may be mistyped, or the event is no longer offered.")
	case status == http.StatusTooManyRequests:
		return l.Text("The shop is very busy. Please try again in a moment.")
	case status < http.StatusInternalServerError:
		return l.Text("That did not work. Please check what you entered, and try again.")
	}
	return l.Text("Something went wrong. Please try again.")
}
