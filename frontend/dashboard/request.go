package dashboard

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
)

// request is an HTTP request with its signed-in user and its event. Templates get it as their data.
type request struct {
	*http.Request
	User   holdfast.User  // the user and their role in the event's organization
	Event  *client.Event  // nil if the URL names no event
	Client *client.Client // acts as User; nil without Event
	Data   any            // what the handler passed to render
	Notice notice

	d       *Dashboard
	w       http.ResponseWriter
	session string
	users   []holdfast.User // the person's roles in all organizations
}

// notice is a flash message that shows a form's result on the next page.
type notice struct {
	Text   string
	Failed bool
}

const (
	cookieSession = "hf_staff"
	cookieNotice  = "hf_staff_notice"
)

var (
	errNoRole = apierror.New(http.StatusUnauthorized, "no_role", "you no longer work for an organization here")
	errRole   = apierror.New(http.StatusForbidden, "denied", "your role does not allow this; ask an owner")
	errForged = apierror.New(http.StatusForbidden, "denied", "the form is too old; nothing was changed: load it again")
	errEvent  = apierror.NotFound("event in your organization")
)

func (d *Dashboard) handler(route route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Content-Security-Policy",
			"default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'")
		q := &request{Request: r, d: d, w: w}
		if err := q.serve(route); err != nil {
			q.fail(err)
		}
	}
}

func (q *request) serve(route route) error {
	if route.roles == nil {
		return route.handler(q)
	}
	if err := q.authorize(route.roles); err != nil {
		return err
	}
	_, program := q.bearer() // other sites cannot make a browser send this header
	if q.Method == http.MethodPost && !program &&
		subtle.ConstantTimeCompare([]byte(q.PostFormValue("csrf")), []byte(q.CSRF())) != 1 {
		return errForged
	}
	if q.Event == nil {
		return route.handler(q)
	}
	return q.d.as(q.User, func(c *client.Client) error {
		q.Client = c
		return route.handler(q)
	})
}

// as runs the callback with a client that acts as the given user. The client connects lazily.
func (d *Dashboard) as(user holdfast.User, use func(*client.Client) error) error {
	if d.Staff.Identity == nil { // members without certificates cannot verify tokens
		return use(d.Client)
	}
	token, _, err := d.Staff.Identity.SignUser(user)
	if err != nil {
		return err
	}
	c, err := d.Client.As(token)
	if err != nil {
		return err
	}
	defer c.Close()
	return use(c)
}

// authorize finds the person and the event, and checks the person's current role.
func (q *request) authorize(allowed roles) (err error) {
	q.session = q.cookie(cookieSession)
	if session, ok := q.bearer(); ok {
		q.session = session
	}
	if q.users, err = q.d.Staff.Roles(q.Context(), q.session); err != nil {
		return err
	}
	if len(q.users) == 0 {
		return errNoRole
	}
	q.User = q.users[0]
	if name := q.PathValue("event"); name != "" {
		e, err := q.d.Client.Event(q.Context(), client.Named(name))
		if err != nil && !errors.Is(err, holdfast.NotFound) {
			return err
		}
		user, ok := q.userFor(&e)
		if !ok {
			return errEvent
		}
		q.User, q.Event = user, &e
	}
	if !q.is(allowed) {
		return errRole
	}
	return nil
}

// bearer returns the session token from the Authorization header, which API clients use instead of a cookie.
func (q *request) bearer() (session string, ok bool) {
	return strings.CutPrefix(q.Header.Get("Authorization"), "Bearer ")
}

// userFor returns the signed-in person's user record in the organization that owns the event.
func (q *request) userFor(e *client.Event) (holdfast.User, bool) {
	for _, u := range q.users {
		if u.Organization == e.Spec.Organization {
			return u, true
		}
	}
	return holdfast.User{}, false
}

func (q *request) is(r roles) bool { return slices.Contains(r, q.User.Role) }

// CSRF returns the token of the session's forms. Other sites cannot compute it, because they cannot read the cookie.
func (q *request) CSRF() string {
	sum := sha256.Sum256([]byte("csrf " + q.session))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Base returns the path prefix of the event's dashboard pages.
func (q *request) Base() string { return Path + "/events/" + url.PathEscape(q.Event.Name) }

// Tabs returns the pages of the event that the person may open.
func (q *request) Tabs() []tab {
	return slices.DeleteFunc(slices.Clone(tabs), func(t tab) bool { return !q.is(t.roles) })
}

// Home returns the path of the first tab.
func (q *request) Home() string { return q.Base() + q.Tabs()[0].Path }

// In reports whether the requested page belongs to tab t.
func (q *request) In(t tab) bool {
	rest := strings.TrimPrefix(q.URL.Path, "/events/"+q.Event.Name)
	return rest == t.Path || t.Path != "" && strings.HasPrefix(rest, t.Path+"/")
}

// done redirects to path, relative to Base, after a successful form. That page shows text once.
func (q *request) done(path, text string) error { return q.redirect(path, notice{Text: text}) }

// refused redirects to path, relative to Base, after a failed form. That page shows the error once.
func (q *request) refused(path string, err error) error {
	return q.redirect(path, notice{Text: sentence(q.explain(err)), Failed: true})
}

func (q *request) redirect(path string, n notice) error {
	const textBytesMax = 400 // errors quote input, and a cookie holds 4 KiB
	n.Text = n.Text[:min(len(n.Text), textBytesMax)]
	body, _ := json.Marshal(n) // cannot fail
	q.setCookie(cookieNotice, q.d.seal(cookieNotice, body), time.Minute)
	http.Redirect(q.w, q.Request, q.Base()+path, http.StatusSeeOther)
	return nil
}

// explain returns the user-facing form of an error, and logs the error if it indicates a bug.
func (q *request) explain(err error) *apierror.Error {
	e := q.d.Explain(err)
	if e.Status == http.StatusInternalServerError && q.Context().Err() == nil {
		q.d.Log.Error("a request of the dashboard failed", "route", q.Pattern, "err", err)
	}
	return e
}

// sentence returns the message of an error as a sentence.
func sentence(e *apierror.Error) string {
	text := strings.TrimSuffix(e.Message, ".") + "."
	if e.Field != "" && e.Status == http.StatusBadRequest {
		text = e.Field + ": " + text
	}
	return capital(text)
}

func (q *request) fail(err error) {
	e := q.explain(err)
	if _, program := q.bearer(); program {
		q.w.Header().Set("Content-Type", "application/json")
		q.w.WriteHeader(e.Status)
		_ = json.NewEncoder(q.w).Encode(map[string]any{"error": map[string]string{"code": e.Code, "message": e.Message}})
		return
	}
	if e.Status == http.StatusUnauthorized {
		err = q.signInPage(e.Status, signInForm{})
	} else {
		err = q.renderStatus(e.Status, "error", sentence(e))
	}
	if err != nil {
		http.Error(q.w, sentence(q.explain(err)), http.StatusInternalServerError)
	}
}

func (q *request) cookie(name string) string {
	c, err := q.Cookie(name)
	if err != nil {
		return ""
	}
	return c.Value
}

// setCookie sets a cookie, or deletes it if life is negative.
func (q *request) setCookie(name, value string, life time.Duration) {
	http.SetCookie(q.w, &http.Cookie{Name: name, Value: value, Path: Path, MaxAge: int(life / time.Second),
		HttpOnly: true, Secure: q.d.Secure, SameSite: http.SameSiteLaxMode})
}

// seal signs body with a MAC and encodes it for a URL or a cookie. Any frontend can verify it with open.
func (d *Dashboard) seal(purpose string, body []byte) string {
	return base64.RawURLEncoding.EncodeToString(d.Staff.Seal(purpose, body))
}

func (d *Dashboard) open(purpose, text string) (body []byte, ok bool) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	body, ok = d.Staff.Open(purpose, raw)
	return body, ok && err == nil
}
