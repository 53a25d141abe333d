package dashboard

import (
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// request is an HTTP request with its signed-in user and its event. Templates get it as their data.
type request struct {
	*http.Request
	User   holdfast.User // the user and their role in the event's organization
	Event  *view.Event   // nil if the URL names no event
	Data   any           // what the handler passed to render
	Notice notice
	// InSettings is set on the pages of an organization's settings.
	InSettings bool
	Dates      []*request // one for each date of the event's show, after loadDates

	d        *Dashboard
	frame    *frame // see Frame
	w        http.ResponseWriter
	session  string          // session token, from the cookie
	users    []holdfast.User // one record for each organization that the person works for
	admitted atomic.Bool     // an operation of this request has passed the rate limit
}

// notice is a flash message that shows a form's result on the next page.
type notice struct {
	Text   string
	Failed bool
}

// IsSuccess reports whether the notice tells of a form that has done its work.
func (n notice) IsSuccess() bool { return n.Text != "" && !n.Failed }

const (
	// SessionCookie has the session of the signed-in person.
	SessionCookie = "hf_staff"
	cookieNotice  = "hf_staff_notice"
)

var (
	errNoRole = apierror.New(http.StatusUnauthorized, "no_role", "you are no longer a member of any organization on this site")
	errRole   = apierror.New(http.StatusForbidden, "denied", "your role does not allow this; ask an owner")
	errCSRF   = apierror.New(http.StatusForbidden, "denied", "the form has expired; nothing was changed: reload the page")
)

func (d *Dashboard) handler(route route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", httpcache.Never)
		w.Header().Set("Content-Security-Policy",
			"default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'")
		if r.Method == http.MethodGet && !strings.HasSuffix(route.pattern, "/stream") {
			ctx, end := readscope.Begin(r.Context())
			defer end()
			r = r.WithContext(ctx)
		}
		req := &request{Request: withLanguage(r), d: d, w: w}
		if err := req.serve(route); err != nil {
			req.fail(err)
		}
	}
}

func (req *request) serve(route route) error {
	if route.roles == nil {
		return route.handler(req)
	}
	if err := req.authorize(route.roles); err != nil {
		return err
	}
	if route.isUpload() {
		free, err := req.receive()
		if err != nil {
			return err
		}
		defer free()
	} else if req.Method == http.MethodPost && req.isFormTooLarge() {
		return errFormSize
	}
	if req.Method == http.MethodPost && !req.hasCSRF() {
		return errCSRF
	}
	return route.handler(req)
}

// authorize looks up the signed-in user and the event named in the URL, and checks that the user has an allowed role.
func (req *request) authorize(allowed roles) (err error) {
	req.session = req.cookie(SessionCookie)
	if name := req.PathValue("event"); name != "" && req.d.Staff.IsSigned(req.session) {
		req.d.ReadEventAhead(req.Context(), name)
	}
	if req.users, err = req.d.Staff.Roles(req.Context(), req.session); err != nil {
		return err
	}
	if len(req.users) == 0 {
		return errNoRole
	}
	// Without an event, a person who works for several organizations acts for the one in which they have had a
	// sufficient role longest. So another organization cannot make itself the default.
	first := slices.IndexFunc(req.users, func(u holdfast.User) bool { return slices.Contains(allowed, u.Role) })
	req.User = req.users[max(first, 0)]
	if name := req.PathValue("event"); name != "" {
		if err := req.loadEvent(name); err != nil {
			return err
		}
	}
	if !req.hasRole(allowed) {
		return errRole
	}
	return nil
}

// loadEvent sets req.Event, and req.User to the person's role in the organization of that event.
func (req *request) loadEvent(name string) error {
	own, err := pagedata.Event.Call(req.Context(), req.caller(), organizer.EventRef{Event: name})
	if err != nil {
		return err
	}
	req.Event = &own.Event
	req.User = own.User
	if req.IsShow() {
		readAhead(req, pagedata.DateSummaries, req.showFilter())
	}
	return nil
}

func (req *request) hasRole(r roles) bool { return slices.Contains(r, req.User.Role) }

// CSRF returns the anti-forgery token for this session's forms. Other sites cannot compute it, because they cannot read
// the session cookie.
func (req *request) CSRF() string {
	sum := hashdomain.DashboardCSRF.Sum([]byte(req.session))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func (req *request) hasCSRF() bool {
	return subtle.ConstantTimeCompare([]byte(req.PostFormValue("csrf")), []byte(req.CSRF())) == 1
}

// Base returns the path prefix of the event's dashboard pages.
func (req *request) Base() string { return Path + "/events/" + url.PathEscape(req.Event.Name) }

// redirectWithSuccess redirects to path, relative to Base, and shows text there as a one-time success message.
func (req *request) redirectWithSuccess(path, text string) error {
	return req.redirect(path, notice{Text: text})
}

// redirectWithError handles a failed form submission. It redirects to path, relative to Base, where err is shown once.
func (req *request) redirectWithError(path string, err error) error {
	return req.redirect(path, req.refusal(err))
}

// refusal returns the notice for a failed form submission.
func (req *request) refusal(err error) notice {
	if mistakes := eventfile.Errors(err); len(mistakes) > 0 {
		err = apierror.Invalid(mistakes[0].Field, "%s; nothing was changed", mistakes[0].Message)
	}
	return notice{Text: sentence(req.explain(err)), Failed: true}
}

func (req *request) redirect(path string, n notice) error { return req.redirectTo(req.Base()+path, n) }

func (req *request) redirectTo(address string, n notice) error {
	req.setNotice(n)
	http.Redirect(req.w, req.Request, address, http.StatusSeeOther)
	return nil
}

// setNotice lets the next page show a notice.
func (req *request) setNotice(n notice) {
	// An error may quote long user input, and the notice must fit in a 4 KiB cookie. Its end says what was changed.
	const textBytesMax = 400
	n.Text = req.translate(n.Text)
	if len(n.Text) > textBytesMax {
		n.Text = strings.ToValidUTF8(n.Text[:textBytesMax/2]+"…"+n.Text[len(n.Text)-textBytesMax/2:], "")
	}
	body, _ := json.Marshal(n) // marshalling a string and a bool cannot fail
	req.setCookie(cookieNotice, req.d.sign(hashdomain.DashboardNotice, body), time.Minute)
}

// explain returns the user-facing form of an error, and logs the error if it indicates a bug.
func (req *request) explain(err error) *apierror.Error {
	e := req.d.Explain(err)
	if e.Status == http.StatusInternalServerError && req.Context().Err() == nil {
		req.d.Log.ErrorContext(req.Context(), "a request of the dashboard failed", "route", req.Pattern, "err", err)
	}
	return e
}

// sentence formats an error message for display, with a capital first letter and a full stop.
func sentence(e *apierror.Error) string {
	text := strings.TrimSuffix(e.Message, ".") + "."
	if e.Field != "" && e.Status == http.StatusBadRequest {
		text = e.Field + ": " + text
	}
	return eventinfo.Capitalize(text)
}

// errorPage is the data of error.html.
type errorPage struct {
	Text        string
	IsTemporary bool // the same request may succeed later
}

func (req *request) fail(err error) {
	e := req.explain(err)
	if e.RetryAfter > 0 {
		req.w.Header().Set("Retry-After", strconv.Itoa(int((e.RetryAfter+time.Second-1)/time.Second)))
	}
	if e.Status == http.StatusUnauthorized {
		err = req.signInPage(e.Status, signInForm{})
	} else {
		err = req.renderStatus(e.Status, "error", errorPage{Text: req.translate(sentence(e)),
			IsTemporary: e.Status == http.StatusTooManyRequests || e.Status >= http.StatusInternalServerError})
	}
	if err != nil {
		http.Error(req.w, sentence(req.explain(err)), http.StatusInternalServerError)
	}
}

func (req *request) cookie(name string) string {
	c, err := req.Cookie(name)
	if err != nil {
		return ""
	}
	return c.Value
}

// setCookie sets a cookie, or deletes it if lifetime is negative.
func (req *request) setCookie(name, value string, lifetime time.Duration) {
	http.SetCookie(req.w, &http.Cookie{Name: name, Value: value, Path: Path, MaxAge: int(lifetime / time.Second),
		HttpOnly: true, Secure: req.d.Secure, SameSite: http.SameSiteLaxMode})
}

// sign adds a MAC to body and encodes the result for a URL or a cookie. Any frontend can check it by calling verify
// with the same purpose and further parts.
func (d *Dashboard) sign(purpose hashdomain.Domain, body []byte, more ...[]byte) string {
	return base64.RawURLEncoding.EncodeToString(d.Staff.AddMAC(purpose, body, more...))
}

func (d *Dashboard) verify(purpose hashdomain.Domain, text string, more ...[]byte) (body []byte, ok bool) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	body, ok = d.Staff.CheckMAC(purpose, raw, more...)
	return body, ok && err == nil
}
