package server

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file lets other sites show the shop in a frame.
//
// In a frame on another site, a browser keeps only cookies that are Partitioned (CHIPS): it has a separate set for each
// embedding site. All other cookies stay SameSite=Lax. So a frame never acts as the buyer of another site's frame, or
// of the shop's own tab, and framing cannot trick a buyer into giving away tickets that were bought elsewhere.

// ancestors returns the origins that may show a page in a frame.
func (r *Request) ancestors() []string {
	if r.Event == nil {
		return r.server.cfg.Origins
	}
	sites := r.Event.Spec().Embed
	if slices.Contains(sites, eventspec.EmbedAnywhere) {
		return []string{"*"}
	}
	return slices.Concat(r.server.cfg.Origins, sites)
}

// errorAncestors is ancestors for an error page. A busy frontend refuses a request before it knows the event, and a
// buyer's frame must still show that page, which tries again. It has nothing to press but links.
func (r *Request) errorAncestors() []string {
	switch path := r.URL.Path; {
	case !strings.HasPrefix(path, "/e/") && !strings.HasPrefix(path, "/o/"):
		return nil
	case r.Event == nil && IsFramed(r.Request):
		return []string{"*"}
	}
	return r.ancestors()
}

// IsFramed reports whether a request loads a page into a frame. Browsers say so over HTTPS and on localhost, which is
// also where they accept partitioned cookies.
func IsFramed(r *http.Request) bool { return r.Header.Get("Sec-Fetch-Dest") == "iframe" }

// CookieFramed marks a partitioned set of cookies, because the requests of scripts do not say that they come from a
// frame. framed.js sets it too, since a shared page sets no cookies. Its name lacks "hf_", which would bypass caches.
const CookieFramed = "framed"

// partitionedWriter is the response to a browser whose cookies must be partitioned.
type partitionedWriter struct {
	http.ResponseWriter
	marked bool // the browser has CookieFramed, or gets it with this response
}

func (w *partitionedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// partitioned returns w as a *partitionedWriter if the request comes from a frame on another site. A frame within the
// shop's own site shares the cookies of the shop's tabs; partitioned ones of the same names would compete with them.
func partitioned(w http.ResponseWriter, r *http.Request) http.ResponseWriter {
	if _, err := r.Cookie(CookieFramed); err == nil {
		return &partitionedWriter{ResponseWriter: w, marked: true}
	}
	if IsFramed(r) && r.Header.Get("Sec-Fetch-Site") != "same-site" && len(r.CookiesNamed(CookieVisitor)) == 0 {
		return &partitionedWriter{ResponseWriter: w}
	}
	return w
}

// partition makes a cookie fit for the frame.
func (w *partitionedWriter) partition(c *http.Cookie) {
	c.SameSite = http.SameSiteNoneMode
	c.Secure = true
	c.Partitioned = true
	if !w.marked {
		const life = 400 * 24 * time.Hour // the most that browsers allow; it must outlive the other cookies
		mark := *c
		mark.Name = CookieFramed
		mark.Value = "1"
		mark.MaxAge = int(life / time.Second)
		mark.HttpOnly = false
		http.SetCookie(w, &mark)
		w.marked = true
	}
}
