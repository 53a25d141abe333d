package frontend

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file lets other sites show the shop in a frame.
//
// In a frame on another site, a browser keeps only cookies that are Partitioned (CHIPS): it has a separate set for each
// embedding site. All other cookies stay SameSite=Lax. So a frame never acts as the buyer of another site's frame, or of
// the shop's own tab, and framing cannot trick a buyer into giving away tickets that were bought elsewhere.

// ancestors returns the origins that may show a page in a frame.
func (s *Server) ancestors(r *request) []string {
	if r.event == nil {
		return s.cfg.Origins
	}
	sites := r.event.Spec().Embed
	if slices.Contains(sites, eventspec.EmbedAnywhere) {
		return []string{"*"}
	}
	return slices.Concat(s.cfg.Origins, sites)
}

// errorAncestors is ancestors for an error page. A busy frontend refuses a request before it knows the event, and a
// buyer's frame must still show that page, which tries again. It has nothing to press but links.
func (s *Server) errorAncestors(r *request) []string {
	switch path := r.URL.Path; {
	case !strings.HasPrefix(path, "/e/") && !strings.HasPrefix(path, "/o/"):
		return nil
	case r.event == nil && isFramed(r.Request):
		return []string{"*"}
	}
	return s.ancestors(r)
}

// isFramed reports whether a request loads a page into a frame. Browsers say so over HTTPS and on localhost, which is
// also where they accept partitioned cookies.
func isFramed(r *http.Request) bool { return r.Header.Get("Sec-Fetch-Dest") == "iframe" }

// cookieFramed marks a partitioned set of cookies, because the requests of scripts do not say that they come from a
// frame. framed.js sets it too, since a shared page sets no cookies. Its name lacks "hf_", which would bypass caches.
const cookieFramed = "framed"

// partitionedWriter is the response to a browser whose cookies must be partitioned.
type partitionedWriter struct {
	http.ResponseWriter
	marked bool // the browser has cookieFramed, or gets it with this response
}

func (w *partitionedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// partitioned returns w as a *partitionedWriter if the request comes from a frame on another site. A frame within the
// shop's own site shares the cookies of the shop's tabs; partitioned ones of the same names would compete with them.
func partitioned(w http.ResponseWriter, r *http.Request) http.ResponseWriter {
	if _, err := r.Cookie(cookieFramed); err == nil {
		return &partitionedWriter{ResponseWriter: w, marked: true}
	}
	if isFramed(r) && r.Header.Get("Sec-Fetch-Site") != "same-site" && len(r.CookiesNamed(cookieVisitor)) == 0 {
		return &partitionedWriter{ResponseWriter: w}
	}
	return w
}

// partition makes a cookie fit for the frame.
func (w *partitionedWriter) partition(c *http.Cookie) {
	c.SameSite, c.Secure, c.Partitioned = http.SameSiteNoneMode, true, true
	if !w.marked {
		const life = 400 * 24 * time.Hour // the most that browsers allow; it must outlive the other cookies
		mark := *c
		mark.Name, mark.Value, mark.MaxAge, mark.HttpOnly = cookieFramed, "1", int(life/time.Second), false
		http.SetCookie(w, &mark)
		w.marked = true
	}
}

// The rest of this file continues a purchase in a new tab, for payments that leave the page: banks refuse to be framed.
//
// The tab has other cookies than the frame, so the checkout page posts a signed tabPass to it. The pass is in no
// address, and checkOrigin accepts it only from the shop's own pages. So no other site can make a visitor pay for
// someone else's hold. It is good for one event, and leaves the tab's own identity for all other events as it is.

const (
	cookieTab = "hf_tab" // the tab's pass, reduced to the buyer's key
	tabLife   = 2 * time.Hour
)

// tabPass is what a new tab needs to act as the buyer of a frame.
type tabPass struct {
	Event holdfast.EventID
	Until int64  // Unix seconds
	Key   []byte // the buyer's holdfast.QueueKey; nil for a visitor who has only the link to an unpaid order

	To      string            `json:",omitempty"` // the page to continue on
	Cookies map[string]string `json:",omitempty"`
}

func (s *Server) signTabPass(purpose string, pass tabPass) string {
	body, _ := json.Marshal(pass) // numbers and strings cannot fail
	return s.signCookie(purpose, body)
}

func (s *Server) openTabPass(r *request, purpose, text string) (pass tabPass, ok bool) {
	ok = text != "" && json.Unmarshal(s.openCookie(purpose, text), &pass) == nil
	return pass, ok && pass.Event == r.event.Ref.ID && s.now().Unix() <= pass.Until
}

// newTabForm returns the form that continues the payment of a hold in a new tab, or nil outside a frame.
func (p *pageRequest) newTabForm(h holdfast.Hold, to string) *page.NewTab {
	if !isFramed(p.Request) {
		return nil
	}
	event := p.event.Ref.ID
	pass := tabPass{Event: event, Until: p.s.now().Add(tabLife).Unix(), To: to,
		Cookies: map[string]string{cookieLanguage: p.locale.Tag}}
	if key, err := p.s.queueKey(p.request); err == nil && key.Buyer() == h.Buyer {
		pass.Key, pass.Cookies[cookieHold] = key[:], h.ID.String()
		for _, name := range []string{tokenCookie(event), codeCookie(event)} {
			pass.Cookies[name] = p.cookie(name)
		}
	}
	return &page.NewTab{Action: "/e/" + p.event.Ref.Name + "/tab", Pass: p.s.signTabPass("new tab", pass)}
}

var errTabPass = apierror.New(http.StatusForbidden, "csrf",
	"this tab cannot continue your purchase; nothing was charged: close it, and load the other page again")

// continueInTab receives the form of newTabForm. With the field bank, it leads on to the sandbox's page of a bank.
func (s *Server) continueInTab(r *request) error {
	pass, ok := s.openTabPass(r, "new tab", r.PostFormValue("pass"))
	// The form has no CSRF token, so a browser must say where it comes from.
	if !ok || r.Header.Get("Sec-Fetch-Site") != "same-origin" {
		return errTabPass
	}
	for name, value := range pass.Cookies {
		if value != "" {
			s.setCookie(r.w, name, value, tabLife)
		}
	}
	if pass.Key != nil {
		s.setCookie(
			r.w,
			cookieTab,
			s.signTabPass("tab", tabPass{Event: pass.Event, Until: pass.Until, Key: pass.Key}),
			tabLife,
		)
	}
	if bank := r.PostFormValue("bank"); bank != "" && s.cfg.Payments != nil {
		if provider := s.cfg.Payments.ProviderInfo(); provider.Name == "sandbox" &&
			strings.HasPrefix(bank, cmp.Or(provider.SandboxURL, s.cfg.PublicURL)+"/sandbox/") {
			return r.seeOther(bank)
		}
	}
	return r.seeOther(pass.To)
}

// tabKey returns the key of the buyer whose purchase this tab continues, if there is one for the request's event.
func (s *Server) tabKey(r *request) (key holdfast.QueueKey, ok bool) {
	pass, ok := s.openTabPass(r, "tab", r.cookie(cookieTab))
	copy(key[:], pass.Key)
	return key, ok
}
