package main_test

import (
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
)

func init() { onSite["renewal link"] = renewalLink }

func renewalLink(s *site) credential {
	s.cluster.SetWall(time.Now())
	source := s.load(s.unique("season"), nil).Name
	target := s.load(s.unique("playoff"), nil)
	holder := s.newBrowser()
	p := holder.pay(source, holder.hold(source, 1))
	staff := s.operator("acme")
	do(s, staff, organizer.StartRenewal,
		organizer.RenewalRequest{EventRef: organizer.EventRef{Event: target.Name}, From: source, Deadline: "2091-05-01T12:00:00Z"})
	token := s.tokenOf(s.secrets.RenewalPath(target, s.vault.EmailHash("acme", email.MustParse(p.address))))
	path := "/e/" + target.Name + "/renew"
	open := func(b *browser, token string) string { return b.get(path + "?t=" + url.QueryEscape(token)).body }
	// reaches reports whether a browser that has followed the link gets at an order.
	reaches := func(p *purchase) bool {
		b := s.newBrowser()
		page := open(b, token)
		return strings.Contains(page, p.token) || strings.Contains(page, ticketCodeOf(p)) || strings.Contains(page, p.address) ||
			regexp.MustCompile(`\bAnn\b`).MatchString(page) || b.get(p.link(token).page("")).ok() || s.getsTickets(p.link(token))
	}
	return credential{
		secret: token,
		works:  func(secret string) bool { return strings.Contains(open(s.newBrowser(), secret), `name="ticket"`) },
		never: map[string]func() bool{
			"their tickets or name": func() bool { return reaches(p) },
			"the order that follows": func() bool {
				b := s.newBrowser()
				b.press("/find", path, "t", token, "do", "buy", "ticket", s.find(open(b, token), `name="ticket" value="([^"]+)"`))
				return reaches(b.pay(target.Name, s.find(b.get("/e/"+target.Name+"/checkout").body, `(hold_[0-9a-f]{32})`)))
			},
		},
		endings: map[string]func(){
			"a new address":            p.changeAddress,
			"an erasure":               func() { do(s, staff, organizer.EraseBuyer, organizer.OrderRef{Event: source, Order: p.id.String()}) },
			"a transfer of the ticket": func() { p.accept(p.startTransfer(holder, p.link(p.token), 1, s.newAddress())) },
			"a new secret":             s.replaceSecret,
		},
	}
}
