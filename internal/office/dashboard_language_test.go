package office_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// accepting adds an Accept-Language header to each request.
type accepting struct {
	languages string
	next      http.RoundTripper
}

func (a accepting) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Accept-Language", a.languages)
	return a.next.RoundTrip(r)
}

// accept sets the browser's languages.
func (b *browser) accept(languages string) *browser {
	next := b.http.Transport
	if next == nil {
		next = http.DefaultTransport
	}
	b.http.Transport = accepting{languages, next}
	return b
}

func TestTheReadersChoiceOutranksTheirBrowser(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.as(holdfast.RoleViewer).accept("fr").get(gala).want(200, `<html lang="en"`, "Sign out")
	s.stranger().accept("de-AT,en;q=0.5").get(gala).want(401, `<html lang="de"`, "Anmelden")

	b := s.as(holdfast.RoleOwner).accept("de")
	b.get("/dashboard/static/live.js").want(200).lacks("figures may be out of date")
	b.post("/dashboard/language", "language", "en", "back", gala+"/holds").want(200, "No tickets are on hold")
	b.get("/dashboard/static/live.js").want(200, "figures may be out of date")
	b.post("/dashboard/language", "language", "xx", "back", gala).want(200, `<html lang="en"`)
	for _, elsewhere := range []string{"", "/e/gala", "/dashboard/../e/gala", `/dashboard/%2e%2e/e/gala`} {
		p := b.post("/dashboard/language", "language", "de", "back", elsewhere).want(200, `<html lang="de"`)
		if got := p.Request.URL.Path; got != "/dashboard/" {
			t.Errorf("the switch with %q leads to %s, want the dashboard's home", elsewhere, got)
		}
	}
}

func TestNoticesAndRefusalsAreInTheReadersLanguage(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.sell(0)
	b := s.as(holdfast.RoleOwner).accept("de")
	b.post(gala+"/block", "seats", "Stalls, Reihe A, Platz 2").want(200, "Gesperrte Plätze: 1.")
	b.post(gala+"/block", "seats", "Stalls, Reihe A, Platz 1").
		want(200, "Stalls, Reihe A, Platz 1 ist reserviert oder verkauft; es wurde nichts geändert.")
	s.as(holdfast.RoleViewer).accept("de").get(gala+"/edit").want(403, "Ihre Rolle erlaubt das nicht")

	b.post(gala+"/reports/statement", "name", "Valid tickets", "amount", "1400,50").
		want(200, "<td>Valid tickets<td>−1.400,50\u00a0€", "Gültige Tickets")
	b.post("/dashboard/translate", "text", "no name", "text", "Hamlet").want(200, `["kein Name","Hamlet"]`)
	b.post("/dashboard/translate", strings.Fields(strings.Repeat("text x ", 101))...).want(400, "höchstens 100")
}

func TestAnOrganizationChoosesTheLanguageOfItsDocuments(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(spec *eventspec.Spec) { spec.Seller = eventspec.Seller{Name: "Acme GmbH"} })
	owner := s.as(holdfast.RoleOwner)
	hold := owner.post(gala+"/sell", "seat", "0").find(holdField)
	order := owner.post(gala+"/sell/complete", "hold", hold, "by", "invoice", "total", "2500", "name", "Ida").
		find(`/orders/(ord_\w+)/tickets.pdf`)
	const api = "/dashboard/api/events/gala"
	has := func(path, want string) {
		t.Helper()
		if got := missingvalue.Text("application/pdf", owner.body(path).Bytes()); !strings.Contains(got, want) {
			t.Errorf("%s: got %.400q, want %q", path, got, want)
		}
	}
	invoice := api + "/orders/" + order + "/receipts.pdf"
	has(invoice, "Invoice")
	has(api+"/statement/export", "Net box office")

	owner.saveProfile(nil, "language", "fr").want(422, "The shop speaks en, de")
	owner.saveProfile(nil, "language", "de").want(200, "Saved", `<option value="de" selected>`)
	has(invoice, "Rechnung")
	has(invoice+"?language=en", "Invoice")
	has(api+"/orders/"+order+"/tickets.pdf", "Reihe")
	has(api+"/statement/export", "Karteneinnahmen netto")
	owner.get(settings+"/email").want(200, "Vielen Dank für Ihre Bestellung.")

	owner.post(settings+"/people", "action", "invite", "email", "kim@example.org", "role", "support").want(200)
	if got := s.emails.String(); !strings.Contains(got, "Ihre Rolle ist Support") {
		t.Errorf("got the emails %q, want a German invitation", got)
	}
}
