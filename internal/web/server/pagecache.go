package server

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// SharedPage serves an event page that is the same for everyone, so a CDN may cache it. subpath is the part of the path
// after the event's name. The render callback gets a blank request without headers or cookies, so that no visitor's
// data can leak to others.
func (r *Request) SharedPage(subpath string, l *locale.Locale, render func(*PageRequest, io.Writer) error) error {
	response, err := r.Event.Pages.Get(l.Tag+subpath, func() (httpcache.Response, error) {
		get := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: "/e/" + r.Event.Ref.Name + subpath}}
		blank := &Request{Request: get.WithContext(r.Context()), server: r.server, Event: r.Event, Date: r.Date}
		p := &PageRequest{
			Request:      blank,
			Locale:       l,
			View:         r.eventView(),
			IsFirstVisit: true,
			Frame: page.Frame{
				Locale:    l,
				Languages: blank.languages(),
				CSRF:      page.SharedCSRF,
			},
			Policy: page.PolicyOptions{Ancestors: r.ancestors()},
		}
		p.Frame.Embeddable = len(p.Policy.Ancestors) > 0
		p.applyBrand()
		var b bytes.Buffer
		err := render(p, &b)
		return httpcache.Response{Body: b.Bytes(), Policy: r.server.cfg.Pages.Policy(p.Policy)}, err
	})
	if err != nil {
		return err
	}
	httpcache.Share(r.Writer.Header(), httpcache.ForOneSecond)
	return r.html(http.StatusOK, response)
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
	key := p.Method + p.URL.EscapedPath() + " " + p.Locale.Tag + " " + variant + p.timerVariant()
	body, err := p.Event.PersonalPages.Get(p.server.cfg.Now(), key, func() ([]byte, error) {
		var b bytes.Buffer
		frame := p.Frame
		frame.CSRF = CSRFPlaceholder
		frame.Nonce = NoncePlaceholder
		err := render(&b, frame)
		return b.Bytes(), err
	})
	if err != nil {
		return err
	}
	body = bytes.ReplaceAll(body, []byte(CSRFPlaceholder), []byte(p.Frame.CSRF))
	body = bytes.ReplaceAll(body, []byte(NoncePlaceholder), []byte(p.Frame.Nonce))
	return p.html(http.StatusOK, httpcache.Response{Body: body, Policy: p.server.cfg.Pages.Policy(p.Policy)})
}

// timerVariant names what the timer adds to a page: see RenderVariant.
func (p *PageRequest) timerVariant() string {
	if t := p.Frame.Timer; t != nil {
		return fmt.Sprint(*t)
	}
	return ""
}
