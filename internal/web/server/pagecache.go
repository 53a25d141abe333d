package server

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// SharedPage serves an event page that is the same for everyone, so a CDN may cache it. subpath is the part of the path
// after the event's name. The render callback gets a blank request without headers or cookies, so that no visitor's
// data can leak to others.
func (r *Request) SharedPage(subpath string, l *locale.Locale, render func(*PageRequest, io.Writer) error) error {
	return r.sharedPage(subpath, l, httpcache.ForOneSecond, render)
}

// SharedPageForOne is SharedPage for a response whose headers are personal, and which no cache may therefore keep.
func (r *Request) SharedPageForOne(subpath string, l *locale.Locale, render func(*PageRequest, io.Writer) error) error {
	return r.sharedPage(subpath, l, "", render)
}

// EventPageVary is the header Vary of a shared event page.
const EventPageVary = "Cookie, Accept-Language"

// SharedEventPage is SharedPage for the event's own page, whose URL also serves personal pages and all languages.
func (r *Request) SharedEventPage(render func(*PageRequest, io.Writer) error) error {
	// Any cookie gives a browser its own copy, so a cache should remove those of other programs: see deploy/proxies.
	r.Writer.Header().Set("Vary", EventPageVary)
	control := httpcache.ForOneSecond
	if strings.Contains(r.Header.Get("Cookie"), CookiePrefix) {
		// A cookie may have chosen the language. A cache that ignores Vary must not give this page to others.
		control = httpcache.Never
	}
	return r.sharedPage("", r.Language(), control, render)
}

func (r *Request) sharedPage(
	subpath string, l *locale.Locale, control string, render func(*PageRequest, io.Writer) error,
) error {
	isLean := r.Conn().IsLean()
	shared, err := r.Event.Pages.Get(leanVariant(isLean)+l.Tag+subpath, func(text *httpcache.Text) (policy string, err error) {
		get := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: "/e/" + r.Event.Ref.Name + subpath}}
		blank := &Request{Request: get.WithContext(r.Context()), server: r.server, Event: r.Event, Date: r.Date}
		p := &PageRequest{
			Request:      blank,
			Locale:       l,
			View:         r.eventView(),
			IsFirstVisit: true,
			IsLean:       isLean,
			Frame: page.Frame{
				Locale:    l,
				Languages: blank.languages(),
				CSRF:      page.SharedCSRF,
			},
			Policy: page.PolicyOptions{Ancestors: r.ancestors()},
		}
		p.Frame.Embeddable = len(p.Policy.Ancestors) > 0
		p.applyBrand()
		err = render(p, text)
		return p.policy(), err
	})
	if err != nil {
		return err
	}
	body := shared.Encode(r.Writer.Header(), r.Request)
	if control != "" {
		httpcache.Share(r.Writer.Header(), control)
	}
	return r.html(http.StatusOK, httpcache.Response{Body: body, Policy: shared.Policy})
}

// These stand for a visitor's CSRF token and nonce in a page that is rendered for many. They are random, so that no
// text of an organizer can contain them.
var (
	CSRFPlaceholder  = rand.Text()
	NoncePlaceholder = rand.Text()
)

// RenderVariant writes a page of the event that many visitors see alike, and renders it only a few times a second
// while they do. variant must name everything that render takes from the visitor, apart from the frame.
func (p *PageRequest) RenderVariant(variant string, render func(io.Writer, page.Frame) error) error {
	if p.Frame.Notice != nil || p.URL.RawQuery != "" {
		return p.Render(http.StatusOK, func(w io.Writer) error { return render(w, p.Frame) })
	}
	key := leanVariant(p.IsLean) + p.Method + p.URL.EscapedPath() + " " + p.Locale.Tag + " " + variant + p.frameVariant()
	text, err := p.Event.PersonalPages.Get(p.server.cfg.Now(), key, func() (httpcache.Text, error) {
		var text httpcache.Text
		frame := p.Frame
		frame.CSRF = CSRFPlaceholder
		frame.Nonce = NoncePlaceholder
		err := render(&text, frame)
		return text.Isolate(CSRFPlaceholder).Isolate(NoncePlaceholder), err
	})
	if err != nil {
		return err
	}
	text = text.Replace(CSRFPlaceholder, p.Frame.CSRF)
	text = text.Replace(NoncePlaceholder, p.Frame.Nonce)
	return p.send(http.StatusOK, text)
}

func leanVariant(isLean bool) string {
	if isLean {
		return "lean "
	}
	return ""
}

// frameVariant names what the frame adds to a page: its timer, or the inline files, which must match the policy.
func (p *PageRequest) frameVariant() string {
	switch f := &p.Frame; {
	case f.Timer != nil:
		return fmt.Sprint(*f.Timer)
	case f.SelfContained:
		return fmt.Sprint(" inline ", f.Theme.StyleURL, f.Embeddable)
	}
	return ""
}
