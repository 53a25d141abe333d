package server

import (
	"cmp"
	"io"
	"net/http"
	"net/url"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/errortext"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

var errorTitles = map[int]string{
	http.StatusNotFound:           locale.Message("We can't find this page"),
	http.StatusTooManyRequests:    locale.Message("One moment, please"),
	http.StatusServiceUnavailable: locale.Message("One moment, please"),
	http.StatusForbidden:          locale.Message("This is not possible"),
	http.StatusUnauthorized:       locale.Message("Please sign in"),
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
		Message:      r.errorText(status, body),
		Code:         body.Code,
		RetryAfterMs: body.RetryAfterMs,
	}
	if r.PathValue("order") != "" && (status == http.StatusUnauthorized || status == http.StatusGone) {
		v.Title = p.Locale.Text("This link does not open the order")
		v.Next = &page.Link{
			Text: p.Locale.Text("My tickets"),
			URL:  "/find",
		}
	} else if status == http.StatusNotFound {
		v.Next = &page.Link{Text: p.Locale.Text("All events"), URL: "/"}
	} else if event := r.PathValue("event"); event != "" {
		v.Next = &page.Link{Text: p.Locale.Text("Go to the event"), URL: "/e/" + url.PathEscape(event)}
	}
	if r.Method == http.MethodGet && body.RetryAfterMs > 0 {
		v.Refresh = int((body.RetryAfterMs + 999) / 1000)
	}
	return p.Render(status, func(w io.Writer) error { return r.server.cfg.Pages.Error(w, v) })
}

// ErrorText returns err's message in the visitor's language.
func ErrorText(l *locale.Locale, err error) string {
	status, body := HTTPError(err)
	return errortext.Of(l, status, body.Code, body.Subcode)
}
