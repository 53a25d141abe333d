package frontend

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// The following methods write a response. A handler calls one of them as its last step, and returns the result.

func (r *request) json(status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return r.bytes(status, "application/json", append(body, '\n'))
}

// bytes writes a response. Caches may not keep it unless the handler called httpcache.Share.
func (r *request) bytes(status int, contentType string, body []byte) error {
	h := r.w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	r.w.WriteHeader(status)
	_, _ = r.w.Write(body) // fails only if the visitor has disconnected
	return nil
}

// html writes a page with its Content-Security-Policy.
func (r *request) html(status int, page httpcache.Response) error {
	r.w.Header().Set("Content-Security-Policy", page.Policy)
	return r.bytes(status, "text/html; charset=utf-8", page.Body)
}

func (r *request) noContent() error {
	r.w.WriteHeader(http.StatusNoContent)
	return nil
}

func (r *request) seeOther(to string) error {
	http.Redirect(r.w, r.Request, to, http.StatusSeeOther)
	return nil
}

// The rest of this file handles HTML responses: the common page layout, flash messages and error pages.

// pageRequest is a request for an HTML page, with the state needed to render it.
type pageRequest struct {
	*request
	s            *Server
	locale       *locale.Locale
	brand        *brand.Brand
	view         eventcache.View // zero if the page does not belong to an event
	frame        page.Frame
	policy       page.PolicyOptions
	isFirstVisit bool // the browser sent no identifying cookie, so it has no hold
}

// pageRequest collects the state needed to render a page. It gives a new browser a cookie with a random secret, from
// which the CSRF tokens of its forms are derived.
func (s *Server) pageRequest(r *request) *pageRequest {
	p := &pageRequest{request: r, s: s, locale: s.locale(r)}
	if r.event != nil {
		p.view = r.event.View(s.now())
	}
	p.isFirstVisit = !r.visitor.hasSecret && r.visitor.account.kind == eventspec.Anonymous && r.cookie(cookieTab) == ""
	s.ensureSecret(r)
	nonce := rand.Text()
	p.frame = page.Frame{
		Locale:    p.locale,
		Languages: s.languages(r),
		Nonce:     nonce,
		CSRF:      s.csrf(&p.visitor),
		Notice:    s.takeNotice(r),
	}
	p.applyBrand()
	if r.URL.Query().Has(languageField) {
		s.setCookie(r.w, cookieLanguage, p.locale.Tag, visitorLife)
	}
	if back, err := s.redirectTarget(r.FormValue("back")); err == nil && strings.HasPrefix(back, "http") {
		p.frame.Back = &page.Link{Text: p.locale.Text("Back to the shop"), URL: back}
	}
	p.policy = page.PolicyOptions{Nonce: nonce, Ancestors: s.ancestors(r)}
	p.frame.Embeddable = len(p.policy.Ancestors) > 0
	return p
}

// languages returns links to this page in each language. It returns nil unless the request is a GET, because a link
// cannot repeat a form submission.
func (s *Server) languages(r *request) []page.LanguageLink {
	if r.Method != http.MethodGet {
		return nil
	}
	links := make([]page.LanguageLink, len(locale.All))
	query := r.URL.Query()
	for i, l := range locale.All {
		query.Set(languageField, l.Tag)
		links[i] = page.LanguageLink{Locale: l, URL: s.cfg.PublicURL + r.URL.EscapedPath() + "?" + query.Encode()}
	}
	return links
}

func (p *pageRequest) write(status int, render func(io.Writer) error) error {
	var b bytes.Buffer
	if err := render(&b); err != nil {
		return err
	}
	if p.policy.Pay.Provider != "" {
		// A wallet opens a pop-up, which reports back through its opener.
		p.w.Header().Set("Cross-Origin-Opener-Policy", "same-origin-allow-popups")
	}
	return p.html(status, httpcache.Response{Body: b.Bytes(), Policy: p.s.pages.Policy(p.policy)})
}

// These stand for a visitor's CSRF token and nonce in a page that is rendered for many. They are random, so that no
// text of an organizer can contain them.
var csrfPlaceholder, noncePlaceholder = rand.Text(), rand.Text()

// writeVariant writes a page of the event that many visitors see alike, and renders it only a few times a second
// while they do. variant must name everything that render takes from the visitor, apart from the frame.
func (p *pageRequest) writeVariant(variant string, render func(io.Writer, page.Frame) error) error {
	if p.frame.Notice != nil || p.URL.RawQuery != "" {
		return p.write(http.StatusOK, func(w io.Writer) error { return render(w, p.frame) })
	}
	key := p.Method + p.URL.EscapedPath() + " " + p.locale.Tag + " " + variant + p.timerVariant()
	body, err := p.event.PersonalPages.Get(p.s.now(), key, func() ([]byte, error) {
		var b bytes.Buffer
		frame := p.frame
		frame.CSRF, frame.Nonce = csrfPlaceholder, noncePlaceholder
		err := render(&b, frame)
		return b.Bytes(), err
	})
	if err != nil {
		return err
	}
	body = bytes.ReplaceAll(body, []byte(csrfPlaceholder), []byte(p.frame.CSRF))
	body = bytes.ReplaceAll(body, []byte(noncePlaceholder), []byte(p.frame.Nonce))
	return p.html(http.StatusOK, httpcache.Response{Body: body, Policy: p.s.pages.Policy(p.policy)})
}

// redirect sends the browser to another page of the event.
func (p *pageRequest) redirect(path string) error {
	return p.seeOther("/e/" + url.PathEscape(p.event.Ref.Name) + path)
}

// redirectError sends the browser to another page of the event, which shows the error.
func (p *pageRequest) redirectError(err error, path string) error {
	p.s.setErrorNotice(p.request, err)
	return p.redirect(path)
}

func (s *Server) setErrorNotice(r *request, err error) {
	status, body := httpError(err)
	s.metrics.refusals.WithLabelValues(body.Code).Inc()
	kind := page.NoticeRefusal
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
		kind = page.NoticeFailure
	}
	s.setNotice(r.w, kind, errorText(s.locale(r), err))
}

// errorText returns err's message in the visitor's language.
func errorText(l *locale.Locale, err error) string {
	status, body := httpError(err)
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

// A notice is a flash message that shows a form's result on the next page. It travels in a short-lived cookie,
// protected by a MAC.
const (
	cookieNotice = "hf_notice"
	noticeLife   = time.Minute
	noticeMax    = 512 // maximum length of the text, in bytes
)

func (s *Server) setNotice(w http.ResponseWriter, kind page.NoticeKind, text string) {
	b := append([]byte{byte(kind)}, text[:min(len(text), noticeMax)]...)
	s.setCookie(w, cookieNotice, s.signCookie("notice", b), noticeLife)
}

func (s *Server) takeNotice(r *request) *page.Notice {
	c, err := r.Cookie(cookieNotice)
	if err != nil || r.Method != http.MethodGet {
		return nil
	}
	s.dropCookie(r.w, cookieNotice)
	b := s.openCookie("notice", c.Value)
	if len(b) == 0 {
		return nil
	}
	return &page.Notice{Kind: page.NoticeKind(b[0]), Text: string(b[1:])}
}

func capitalize(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + text[size:]
}

var errorTitles = map[int]string{
	http.StatusNotFound:        locale.Message("We can't find this page"),
	http.StatusTooManyRequests: locale.Message("One moment, please"),
	http.StatusServiceUnavailable: locale.Message(
		"One moment, please",
	),
	http.StatusForbidden:    locale.Message("This is not possible"),
	http.StatusUnauthorized: locale.Message("Please sign in"),
}

func (s *Server) errorPage(r *request, status int, body errorBody) error {
	p := s.pageRequest(r)
	p.frame.Languages = nil // error pages have no language switcher
	p.policy.Ancestors = s.errorAncestors(r)
	p.frame.Embeddable = len(p.policy.Ancestors) > 0
	title := cmp.Or(errorTitles[status], locale.Message("Something went wrong"))
	v := page.ErrorView{
		Frame:        p.frame,
		Status:       status,
		Title:        p.locale.Text(title),
		Message:      errorSentence(p.locale, status, body.Message),
		Code:         body.Code,
		RetryAfterMs: body.RetryAfterMs,
	}
	if r.PathValue("order") != "" && (status == http.StatusUnauthorized || status == http.StatusGone) {
		v.Title, v.Next = p.locale.Text(
			"This link does not open the order",
		), &page.Link{
			Text: p.locale.Text("Find my order"),
			URL:  "/find",
		}
	} else if status == http.StatusNotFound {
		v.Next = &page.Link{Text: p.locale.Text("All events"), URL: "/"}
	} else if event := r.PathValue("event"); event != "" {
		v.Next = &page.Link{Text: p.locale.Text("To the event"), URL: "/e/" + url.PathEscape(event)}
	}
	if r.Method == http.MethodGet && body.RetryAfterMs > 0 {
		v.Refresh = int((body.RetryAfterMs + 999) / 1000)
	}
	return p.write(status, func(w io.Writer) error { return s.pages.Error(w, v) })
}

// redirectTarget validates a redirect target, to prevent open redirects. It accepts only a path on this site or a URL
// of a configured origin.
func (s *Server) redirectTarget(to string) (string, error) {
	if to == "" {
		return "/", nil
	}
	u, err := url.Parse(to)
	if err != nil || len(to) > 2048 || strings.ContainsAny(to, "\\\r\n\t") {
		return "", apierror.Invalid("to", "this is not an address")
	}
	if u.Scheme == "" && u.Host == "" && strings.HasPrefix(to, "/") && !strings.HasPrefix(to, "//") {
		return to, nil
	}
	origin := u.Scheme + "://" + u.Host
	if slices.Contains(s.cfg.ReturnTo, origin) && u.User == nil {
		return to, nil
	}
	return "", apierror.Invalid("to", "%s is not one of the configured return addresses", origin)
}
