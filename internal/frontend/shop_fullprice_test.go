package frontend_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// TestNoPriceIsBelowTheTotal visits every page and API answer that shows prices before the checkout, for events with
// random fees and taxes. None may show less than the final total for one ticket.
func TestNoPriceIsBelowTheTotal(t *testing.T) {
	soak.Parallel(t)
	const events = 12
	random := rand.New(rand.NewPCG(16, 1))
	g := webtest.NewCluster(t, webtest.QueuedSpec("first"))
	s := g.Serve()
	for i := range events {
		spec := eventspec.Spec{
			Name:     fmt.Sprintf("event-%d", i),
			Currency: "eur",
			Tiers:    []eventspec.Tier{{Name: "A", PriceMinor: 100 + random.Int64N(20_000)}},
			Sections: []eventspec.Section{
				{Name: "Floor", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 20}}},
			},
			Queue: eventspec.QueueRules{Enabled: true},
			PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "main", AllowInvoices: true,
				FeePerUnitMinor: random.Int64N(500), FeePerOrderMinor: random.Int64N(500),
				FeeBps: uint16(random.IntN(1500)), TaxBps: uint16(random.IntN(2500)), TaxIncluded: random.IntN(2) == 0},
		}
		event := g.Load(spec)
		must(t, conn.Of(g.Client).Send(t.Context(), event, &command.Draw{}))
		b := webtest.NewBrowser(t)
		var shown []string
		look := func(path string) {
			page := b.Get(s, path).Want(200)
			shown = append(shown, prices(path, page.Body)...)
		}
		base := "/e/" + spec.Name
		api := "/api/v1/events/" + spec.Name
		look(base)
		look(base + "/queue")
		b.Form(s, base+"/queue", base+"/queue", nil).Want(http.StatusSeeOther)
		look(base + "/queue")
		look(base + "/waitlist")
		look(api)
		look(api + "/map")
		look(api + "/queue/entry")
		g.Shards.AdvanceQueue(event, 10)
		webtest.Until(t, "the visitor may choose seats", func() bool {
			return b.API(s, "GET", api+"/queue/entry", nil).Entry().State == "admitted"
		})
		b.Form(s, base+"/seats", base+"/hold", url.Values{"count": {"1"}}).Want(http.StatusSeeOther)
		look(base)
		look(base + "/seats")
		look(base + "/queue")

		hold, amount := totalOfHold(t, g, event, b, s)
		total := amount.Decimal()
		sale := client.SellRequest{Event: event, Hold: hold, SaleKind: holdfast.SoldByInvoice, Amount: amount}
		if _, err := g.Client.Sell(t.Context(), sale); err != nil {
			t.Fatal(err)
		}
		order := b.Get(s, s.Config.Secret.OrderPath(event.ID, hold.Order(), 0)).Want(200)
		order.WantText(`Total</th><td class="num">€` + total + "<")
		if len(shown) < 12 {
			t.Errorf("%s: only %d prices were found: %v, want len(shown) >= 12", spec.Name, len(shown), shown)
		}
		for _, price := range shown {
			if !strings.HasSuffix(price, " "+total) {
				t.Errorf("%s with %+v: %s, but one ticket costs %s, want price to end with %q",
					spec.Name, spec.PaymentRules, price, total, " "+total)
			}
		}
	}
	list := webtest.NewBrowser(t).Get(s, "/").Want(200)
	if n := len(prices("/", list.Body)); n != events+1 {
		t.Errorf("the list of events shows %d prices, want %d", n, events+1)
	}
}

// totalOfHold returns the id of the browser's hold, and the total that the shard would charge for it.
func totalOfHold(t *testing.T, g *webtest.Cluster, event holdfast.EventRef, b *webtest.Browser, s *webtest.Frontend) (
	holdfast.HoldID, holdfast.Money) {
	t.Helper()
	checkout := b.Get(s, "/e/"+event.Name+"/checkout").Want(200)
	hold, err := holdfast.ParseHoldID(checkout.Find(`data-hold="(hold_[^".]+)`))
	must(t, err)
	quote, err := g.Client.Quote(t.Context(), event, hold, holdfast.PromoCode{})
	must(t, err)
	return hold, quote.Total
}

var (
	priceOnPage = regexp.MustCompile(`€([\d,]+\.\d\d)`)
	priceInAPI  = regexp.MustCompile(`"(?:price|amount)_minor":(\d+)`)
)

// prices extracts every amount of money from a response body. Each result is prefixed with the request's path.
func prices(path string, body []byte) (found []string) {
	for _, m := range priceOnPage.FindAllSubmatch(body, -1) {
		found = append(found, path+" "+strings.ReplaceAll(string(m[1]), ",", ""))
	}
	for _, m := range priceInAPI.FindAllSubmatch(body, -1) {
		var minor int64
		fmt.Sscan(string(m[1]), &minor)
		found = append(found, path+" "+holdfast.Money{AmountMinor: minor, Currency: "eur"}.Decimal())
	}
	return found
}

// When a tier sells out, waiting visitors see it in their next poll response.
func TestWaitingVisitorsSeeThatATierIsSoldOut(t *testing.T) {
	g := webtest.NewCluster(t, webtest.QueuedSpec("evening"))
	g.Draw()
	s := g.Serve()
	b := webtest.NewBrowser(t)
	b.Form(s, "/e/evening/queue", "/e/evening/queue", nil).Want(http.StatusSeeOther)
	available := func() []queue.TierStock { return b.Poll(s).Tiers }
	// Tier A has 18 public seats: 2 of its 20 are reserved. Tier B has 6 seats plus 20 standing tickets.
	webtest.Until(t, "the seats are known", func() bool {
		f := available()
		return f[0] == queue.TierStock{PriceMinor: 5000, Available: 18} && f[1] == queue.TierStock{PriceMinor: 0, Available: 29}
	})
	var all []holdfast.SeatIndex
	for seat := range holdfast.SeatIndex(18) {
		all = append(all, seat)
	}
	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.Block{Seats: all}))
	webtest.Until(t, "tier A is sold out", func() bool { return available()[0].Available == 0 })
	b.Get(s, "/e/evening/queue").Want(200).WantText(`data-tier-available="0">None available<`)
}
