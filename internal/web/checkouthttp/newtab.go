package checkouthttp

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file continues a purchase in a new tab, for payments that leave the page: banks refuse to be framed.
//
// The tab has other cookies than the frame, so the checkout page posts a signed signin.TabPass to it. The pass is in no
// address, and CheckOrigin accepts it only from the shop's own pages. So no other site can make a visitor pay for
// someone else's hold. It is good for one event, and leaves the tab's own identity for all other events as it is.

// newTabForm returns the form that continues the payment of a hold in a new tab, or nil outside a frame.
func (s *Service) newTabForm(p *server.PageRequest, h holdfast.Hold, to string) *page.NewTab {
	if !server.IsFramed(p.Request.Request) {
		return nil
	}
	event := p.Event.Ref.ID
	pass := signin.TabPass{Event: event, Until: s.cfg.Now().Add(signin.TabLife).Unix(), To: to,
		Cookies: map[string]string{server.CookieLanguage: p.Locale.Tag}}
	key, keyErr := s.cfg.SignIn.QueueKey(p.Request)
	signedIn, addressErr := s.cfg.Queue.SignedInAs(p.Request)
	if keyErr == nil && addressErr == nil && key.Buyer() == h.Buyer {
		pass.Key = key[:]
		pass.SignedIn = signedIn
		pass.Cookies[shop.CookieHold] = h.ID.String()
		for _, name := range []string{queuehttp.TokenCookie(p.Event.Room().Ref.ID), codecheck.CodeCookie(p.Event.FirstDate())} {
			pass.Cookies[name] = p.CookieValue(name)
		}
	}
	return &page.NewTab{Action: "/e/" + p.Event.Ref.Name + "/tab",
		Pass: s.cfg.SignIn.SignTabPass(hashdomain.NewTabPass, pass)}
}

var errTabPass = apierror.New(http.StatusForbidden, "csrf",
	"this tab cannot continue your purchase; nothing was charged: close it, and reload the original page").
	WithSubcode("tab_expired")

// continueInTab receives the form of newTabForm. With the field bank, it leads on to the sandbox's page of a bank.
func (s *Service) continueInTab(r *server.Request) error {
	pass, ok := s.cfg.SignIn.OpenTabPass(r, hashdomain.NewTabPass, r.PostFormValue("pass"))
	// The form has no CSRF token, so a browser must say where it comes from.
	if !ok || r.Header.Get("Sec-Fetch-Site") != "same-origin" {
		return errTabPass
	}
	for name, value := range pass.Cookies {
		if value != "" {
			r.SetCookie(name, value, signin.TabLife)
		}
	}
	if pass.Key != nil {
		r.SetCookie(
			server.CookieTab,
			s.cfg.SignIn.SignTabPass(hashdomain.TabCookie,
				signin.TabPass{Event: pass.Event, Until: pass.Until, Key: pass.Key, SignedIn: pass.SignedIn}),
			signin.TabLife,
		)
	}
	if bank, payments := r.PostFormValue("bank"), s.cfg.Accounts.For(r.Event); bank != "" && payments != nil {
		if provider := payments.ProviderInfo(); provider.Name == "sandbox" &&
			strings.HasPrefix(bank, cmp.Or(provider.SandboxURL, s.cfg.PublicURL)+"/sandbox/") {
			return r.SeeOther(bank)
		}
	}
	return r.SeeOther(pass.To)
}
