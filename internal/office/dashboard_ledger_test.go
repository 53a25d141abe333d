package office_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// sellAtCounter sells the best seat of an event as staff.
func (s *site) sellAtCounter(event holdfast.EventRef, by holdfast.SaleKind) holdfast.OrderID {
	s.Helper()
	h, err := s.client.StaffHold(s.Context(),
		client.StaffHoldRequest{Event: event, Selections: []client.Selection{client.Best{Count: 1}}})
	s.must(err)
	_, err = s.client.Sell(s.Context(), client.SellRequest{Event: event, Hold: h.ID, SaleKind: by, Amount: h.Total()})
	s.must(err)
	return h.ID.Order()
}

func TestAClosedMonthNeverChanges(t *testing.T) {
	t.Parallel()
	var spec eventspec.Spec
	// A ticket costs 25.00 with 1.64 tax, and its fee 2.00 with 0.32.
	s := newSite(t, func(gala *eventspec.Spec) {
		r := &gala.PaymentRules
		r.Mode = holdfast.ModeLive
		r.FeePerUnitMinor = 200
		r.TaxBps = 700
		r.TaxIncluded = true
		r.FeeTax = eventspec.OwnRate{Set: true, Bps: 1900}
		gala.TimeZone.Name = "Europe/Berlin"
		gala.Seller = eventspec.Seller{Name: "Acme Ltd", TaxID: "DE1"}
		gala.Details.Show = "winter"
		spec = *gala
	})
	spec.Name = "rivals"
	spec.Organization = "rival"
	spec.Details.Show = ""
	rivals := s.cluster.LoadEvent(spec)
	spec.Name = "tour"
	spec.Organization = "acme"
	spec.Details.Show = "abroad"
	spec.Currency = "usd"
	spec.TimeZone.Name = "America/Los_Angeles"
	spec.PaymentRules = eventspec.PaymentRules{}
	tour := s.cluster.LoadEvent(spec)
	auditor := s.as(holdfast.RoleAuditor)
	at := func(text string) {
		wall, err := time.Parse(time.DateTime, text)
		s.must(err)
		s.cluster.SetWall(wall)
	}
	totals := func(query string, want ...string) {
		t.Helper()
		got := strings.Split(strings.TrimSpace(auditor.get("/dashboard/ledger/totals.csv?"+query).want(200).text),
			"\r\n")
		if strings.Join(got[1:], "\n") != strings.Join(want, "\n") {
			t.Errorf("%s:\n%s\nwant\n%s", query, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}

	at("2051-01-31 22:59:59")
	cash := s.sellAtCounter(s.event, holdfast.SoldForCash)
	card := s.sellAtCounter(s.event, holdfast.SoldByCard)
	s.sellAtCounter(rivals, holdfast.SoldForCash)
	at("2051-01-31 23:00:00") // February in Berlin, but not in Los Angeles
	s.sellAtCounter(s.event, holdfast.SoldForCash)
	s.sellAtCounter(tour, holdfast.SoldForCash)
	totals("period=2051-01&show=abroad", "2051,1,open,live,usd,cash,0,25.00,0.00,25.00,0.00,25.00,0.00,25.00,0.00")

	at("2051-02-02 00:00:00")
	january := []string{
		"2051,1,closed,live,eur,card,7,25.00,0.00,23.36,1.64,25.00,0.00,25.00,0.00",
		"2051,1,closed,live,eur,card,19,2.00,0.00,1.68,0.32,2.00,0.00,2.00,0.00",
		"2051,1,closed,live,eur,cash,7,25.00,0.00,23.36,1.64,25.00,0.00,25.00,0.00",
		"2051,1,closed,live,eur,cash,19,2.00,0.00,1.68,0.32,2.00,0.00,2.00,0.00",
		"2051,1,closed,live,usd,cash,0,25.00,0.00,25.00,0.00,25.00,0.00,25.00,0.00",
	}
	totals("period=2051-01", january...)
	documents := auditor.get("/dashboard/ledger/receipts.csv?period=2051-01").
		want(200, "E1-000001,receipt,sale,,2051-01-31 23:59:59,Winter Gala", "Acme Ltd,DE1", "E3-000001").
		lacks("E1-000003", "E2-").text
	pdf := "/dashboard/api/events/gala/orders/" + cash.String() + "/receipts.pdf?number=E1-000001"
	auditor.get(gala+"/orders/"+cash.String()).want(200, pdf, "Receipt E1-000001")
	printed := auditor.get(pdf).want(200, "%PDF").text

	// The time zone moves west, the seller is renamed, a January order is refunded, and an event leaves memory.
	changed := s.current().Spec
	changed.TimeZone.Name = "Pacific/Honolulu"
	changed.Seller.Name = "Acme Inc"
	_, err := eventplan.Put(t.Context(), s.client, changed, eventplan.Confirm())
	s.must(err)
	_, err = conn.Of(s.client).Submit(t.Context(), s.event, &command.Refund{Order: cash, Reason: holdfast.RefundOrganizer})
	s.must(err)
	s.must(conn.Of(s.client).Send(t.Context(), tour, &command.SetSale{State: holdfast.SaleClosed}))
	s.must(admin.Of(s.client).OffloadEvent(t.Context(), tour))
	totals("period=2051", append(january,
		"2051,2,open,live,eur,cash,7,25.00,-25.00,0.00,0.00,0.00,0.00,0.00,0.00",
		"2051,2,open,live,eur,cash,19,2.00,-2.00,0.00,0.00,0.00,0.00,0.00,0.00")...)
	if auditor.get("/dashboard/ledger/receipts.csv?period=2051-01").text != documents ||
		auditor.get(pdf).text != printed {
		t.Error("a document of January has changed")
	}
	auditor.get("/dashboard/ledger/receipts.csv?period=2051-02").want(200, "E1-000004,credit_note,refund,E1-000001")
	auditor.get("/dashboard/api/events/gala/orders/"+cash.String()+"/receipts").want(200, `"seller_name":"Acme Inc"`,
		`{"tax_bps":700,"net_minor":-2336,"tax_minor":-164,"gross_minor":-2500}`)
	auditor.get("/dashboard/ledger?year=2051").want(200, "January 2051", "Closed", "Open", `<option value="abroad">Winter Gala (abroad)`,
		"<td>All<td>7%<td>€46.72<td>€3.28<td>€50.00", "<td>Total<td><td>€50.08<td>€3.92<td>€54.00", "$25.00")
	year := auditor.get("/dashboard/ledger?year=2051").want(200, "<td>January 2051<td>€50.08<td>€3.92<td>€54.00")
	year.matches(`<dt>Gross</dt><dd><b>([^<]+)`, "€54.00 | $25.00")
	year.matches(`on sales of ([^<]+)`, "€81.00 | $25.00")

	auditor.get("/dashboard/ledger/receipts.csv?period=March").want(400, "2027-03")
	auditor.get("/dashboard/ledger?year=2051&organization=rival").want(403)
	s.as(holdfast.RoleSupport).get("/dashboard/ledger").want(403)
	s.signIn(holdfast.User{Organization: "rival", Email: "eve@example.org", Role: holdfast.RoleOwner}).
		get("/dashboard/ledger?year=2051").want(200, "<td>Total<td><td>€25.04").lacks("abroad", "February")

	// A correction counts in its own month.
	at("2051-03-10 12:00:00")
	s.must(conn.Of(s.client).Send(t.Context(), s.event, &command.CorrectPayment{Order: card, Payment: 1, Method: holdfast.InCash}))
	totals("period=2051-01", january...)
	totals("period=2051-03",
		"2051,3,open,live,eur,card,7,0.00,0.00,0.00,0.00,0.00,-27.00,-27.00,0.00",
		"2051,3,open,live,eur,cash,7,0.00,0.00,0.00,0.00,0.00,27.00,27.00,0.00")
}
