package frontend

import (
	"archive/zip"
	"bytes"
	"html"
	"io/fs"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/document/wallet/wallettest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/orders"
)

func TestLinkOpensTicketsAsPagePDFAndPasses(t *testing.T) {
	settings, _ := wallettest.Settings(t, "")
	keys, err := wallet.Read([]wallet.Settings{settings})
	must(t, err)
	s, money := newPaidShop(t, pricedSpec(), withEmail(&mailbox{}), withPersons, func(c *Config) { c.Wallets = keys })
	g := s.g
	buyer := newBrowser(t)
	b := newBrowser(t)
	h := buyer.hold(s, bestSeats(2))
	money.pay(buyer.checkout(s, h, annsDetails).ClientSecret, "pm_card_visa")
	id := mustOrder(t, buyer.confirm(s, h).wantPayment("sold").Order)
	link := testSecrets.OrderPath(g.event.ID, id, 0)

	page := b.get(s, link).want(200).wantText(annsDetails.Name, "1 of 2", "2 of 2", "data-until")
	href := func(pattern string) string {
		return html.UnescapeString(page.find(`href="([^"]*` + pattern + `[^"]*)"`))
	}
	pdf := href("tickets.pdf")
	apple := href("ticket=2&amp;wallet=apple")
	google := href("ticket=2&amp;wallet=google")
	file := b.get(s, pdf).want(200).wantText("%PDF-", "/Count 2")
	if got := file.header.Get("Content-Disposition"); !strings.HasPrefix(got, `attachment; filename="tickets-`) {
		t.Error(got)
	}
	if !bytes.Equal(b.api(s, "GET", "/api/v1/orders/"+strings.TrimPrefix(pdf, "/o/"), nil).want(200).body, file.body) {
		t.Error("the API has another PDF")
	}
	receipt := href("receipts.pdf")
	if got := b.get(s, receipt).want(200).wantText("%PDF-", "/Count 1").header.Get("Content-Disposition"); got !=
		`attachment; filename="E1-000001.pdf"` {
		t.Error(got)
	}
	b.get(s, strings.Replace(receipt, "E1-000001", "E1-000002", 1)).want(404)
	var listed orders.TicketsResponse
	buyer.api(s, "GET", "/api/v1/orders/"+id.String()+"/tickets", nil).want(200).into(&listed)
	if got := listed.Tickets[1].ApplePass; !strings.HasSuffix(got, apple) {
		t.Errorf("%s, want %s", got, apple)
	}

	// An edge frontend offers the same, without the keys and without the name.
	edge := g.serveEdge(checkout.ProviderInfo{}, s.base)
	b.get(edge, link).want(200).wantText("Add to Apple Wallet").wantNoText(annsDetails.Name)
	for _, site := range []*testFrontend{s, edge} {
		body := b.get(site, apple).want(200).body
		archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
		must(t, err)
		pass, err := fs.ReadFile(archive, "pass.json")
		must(t, err)
		if !bytes.Contains(pass, []byte(listed.Tickets[1].Code)) ||
			bytes.Contains(pass, []byte(annsDetails.Name)) != (site == s) {
			t.Errorf("%s", pass)
		}
		to := b.get(site, google).
			want(303).
			header.Get("Location")
		if !strings.HasPrefix(to, "https://pay.google.com/") {
			t.Error(to)
		}
		b.get(site, pdf).want(200)
		b.get(site, receipt).want(200)
		b.get(site, strings.Replace(apple, "ticket=2", "ticket=3", 1)).want(404)
		b.get(site, apple+"x").want(404)
	}
	withKeys := edge.cfg
	withKeys.Wallets = keys
	if withKeys.validate() == nil {
		t.Error("an edge frontend may have the keys")
	}
	plain := g.serve()
	b.get(plain, link).want(200).wantNoText("Wallet")
	b.get(plain, apple).want(404)

	// Only a lasting link leaves a copy in the browser.
	buyer.get(s, "/o/"+id.String()).want(200).wantNoText("data-until")
	temporary := testSecrets.OrderTokenUntil(g.event.ID, id, 0, g.clock.now().Add(time.Hour))
	b.get(s, clustersecret.OrderPagePath(id, temporary)).want(200).wantNoText("data-until")

	buyer.form(s, link, "/o/"+id.String()+"/email", url.Values{"email": {"anna@example.org"}}).want(303)
	for _, revoked := range []string{pdf, apple, google} {
		b.get(s, revoked).want(410)
	}
}
