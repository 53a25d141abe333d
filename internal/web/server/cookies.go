package server

import (
	"encoding/base64"
	"net/http"
	"time"
)

// The names of the cookies that identify a visitor. Scripts cannot read these cookies. Do not change the names:
// browsers would lose their queue entries and orders.
const (
	CookieVisitor = "hf_visitor" // a random secret that identifies the browser
	CookieAccount = "hf_account" // the identity of the signed-in visitor
	CookieEmail   = "hf_email"   // their confirmed email address, encrypted
	CookieRejoins = "hf_again_"  // name prefix of the per-event cookie that counts how often the browser left the queue
	CookieTab     = "hf_tab"     // lets a new tab continue the purchase of a frame: see signin.TabPass
)

// CookieCustomer has the session that opens My tickets, encrypted: see signin.Customer.
const CookieCustomer = "hf_customer"

// CookieCheckout has what a buyer has typed at the checkout, encrypted.
const CookieCheckout = "hf_checkout"

// CookiePrefix begins the name of every cookie that can change a page. Caches look for it: see deploy/proxies.
const CookiePrefix = "hf_"

// VisitorLife is the lifetime of the visitor cookie. It must cover the time from the opening of a queue to the end
// of the sale.
const VisitorLife = 30 * 24 * time.Hour

// Cookies returns the request's cookies without parsing them again. Callers must not change them.
func (r *Request) Cookies() []*http.Cookie {
	if r.cookies == nil {
		return r.Request.Cookies()
	}
	return r.cookies
}

// CookieValue returns the value of a cookie, or "" if the request has none of that name.
func (r *Request) CookieValue(name string) string {
	for _, c := range r.Cookies() {
		if c.Name == name {
			return c.Value
		}
	}
	return ""
}

// SetCookie sets a cookie, or deletes it if life is negative.
func (r *Request) SetCookie(name, value string, life time.Duration) {
	c := &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(life / time.Second), HttpOnly: true,
		Secure: r.server.cfg.UsesHTTPS, SameSite: http.SameSiteLaxMode}
	if frame, ok := r.Writer.(*partitionedWriter); ok {
		frame.partition(c)
	}
	http.SetCookie(r.Writer, c)
}

// DropCookie deletes a cookie.
func (r *Request) DropCookie(name string) {
	r.SetCookie(name, "", -time.Second)
}

var b64 = base64.RawURLEncoding
