package page

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
)

// PolicyOptions lists what a page's Content-Security-Policy must allow.
type PolicyOptions struct {
	// Nonce is the page's Content-Security-Policy nonce, and must equal Frame.Nonce. It is empty on pages cached for
	// all visitors, where it would not be secret.
	Nonce   string
	Pay     Pay      // the payment provider to allow; set only on checkout pages
	Captcha []string // origins of the captcha provider, for scripts, frames and requests
	// Ancestors are the origins that may embed the page in a frame; empty means none.
	Ancestors []string
	// Frame is that of the page, with its Locale and Theme. Only a page that is self-contained needs it.
	Frame *Frame
}

// Policy returns the Content-Security-Policy of a page. It forbids inline scripts and styles, except those of a
// self-contained page, which it names by their hashes. Resources may come only from this server, the payment provider
// and the captcha provider. Forms may be sent only to this server and the payment sandbox.
func (p *Pages) Policy(opts PolicyOptions) string {
	script := []string{"'self'"}
	frame := opts.Captcha
	if opts.Nonce != "" {
		script = append(script, "'nonce-"+opts.Nonce+"'")
	}
	style := []string{"'self'"}
	for _, file := range p.inlineFiles(opts.Frame) {
		if file.isScript {
			script = append(script, file.source)
		} else {
			style = append(style, file.source)
		}
	}
	connect := []string{"'self'"}
	image := []string{"'self'", "data:"}
	form := []string{"'self'"}
	script = append(script, opts.Captcha...)
	connect = append(connect, opts.Captcha...)
	switch opts.Pay.Provider {
	case "stripe":
		// From Stripe's integration security guide: Stripe.js, 3-D Secure, and Link, which is part of the payment form.
		js := []string{
			"https://js.stripe.com",
			"https://*.js.stripe.com",
		}
		link := []string{
			"https://link.com",
			"https://*.link.com",
		}
		script = append(script, js...)
		connect = slices.Concat(connect, []string{"https://api.stripe.com"}, link)
		frame = slices.Concat(frame, js, []string{"https://hooks.stripe.com"}, link)
		image = append(image, "https://*.link.com")
	case "sandbox":
		if u, err := url.Parse(opts.Pay.SandboxURL); err == nil && u.Host != "" {
			connect = append(connect, u.Scheme+"://"+u.Host)
			form = append(form, u.Scheme+"://"+u.Host)
		}
	}
	var b strings.Builder
	b.Grow(1024) // enough for nearly every policy
	b.WriteString("default-src 'none'; style-src " + strings.Join(style, " ") + "; base-uri 'none'")
	for _, d := range []struct {
		name    string
		sources []string
	}{{"script-src", script}, {"connect-src", connect}, {"img-src", image}, {"form-action", form}, {"frame-src", frame}, {"frame-ancestors", opts.Ancestors}} {
		b.WriteString("; " + d.name + " ")
		b.WriteString(cmp.Or(strings.Join(d.sources, " "), "'none'"))
	}
	return b.String()
}
