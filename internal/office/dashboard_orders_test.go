package office_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
)

func TestSupportHelpsABuyer(t *testing.T) {
	s := newSite(t)
	order := gala + "/orders/" + s.sell(0, 1).String()
	b := s.as(holdfast.RoleSupport)
	s.sell(5)
	b.post(order+"/buyer", "email", "quux").want(200, "Email: not an email address", "juergen@")
	b.post(order+"/buyer", "name", "Ida Quux", "email", "quux@example.org").want(200, "on its way", "Ida Quux", "?t=")
	b.post(gala+"/orders", "query", "quux").want(200, order).lacks("Großmann")
	b.post(gala+"/orders", "query", "Stalls/A/6", "format", "csv").want(200, "Großmann").lacks("Quux")
	b.get(gala+"/orders?state=refunded").want(200, "No order was found")
	b.get(order+"/reseat").want(200, `value="1" class="own"`, `name="ticket" value="2">`)
	b.post(order+"/reseat", "ticket", "2", "seat", "10").want(200, "seat 2<td>Stalls, row B, seat 1", "go back on sale")
	b.get(order).want(200).lacks("row B")
	b.post(order+"/reseat", "reviewed", "1", "ticket", "2", "seat", "5").want(200, "seat 6 is sold")
	b.post(order+"/reseat", "reviewed", "1", "ticket", "1", "ticket", "2", "seat", "10").want(200,
		"one seat for each chosen ticket (2), not 1", `row B, seat 1: stalls" checked`)
	for range 2 { // a double click
		b.post(order+"/reseat", "reviewed", "1", "key", "k", "ticket", "2", "seat", "10", "block", "on").want(200, "were reseated",
			"Reseated from Stalls, row A, seat 2 to Stalls, row B, seat 1")
	}
	b.post(order+"/refund", "resell", "on").want(200, "choose at least one")
	b.post(order+"/refund", "ticket", "1").want(200, "is recorded")
	b.post(order+"/refund", "ticket", "1").want(200, "already refunded")
	b.post(order+"/refund", "ticket", "2", "resell", "on").want(200, "is recorded")
	if got := s.current().Total; got != (holdfast.Counts{Available: 17, Sold: 1, Blocked: 2}) {
		t.Errorf("%+v", got)
	}
	audited := s.as(holdfast.RoleAuditor).get(order).want(200, "Ida Quux").lacks("?t=", "/refund", "/reseat")
	metrics, err := s.server.Metrics().Gather()
	s.must(err)
	audited.text = s.log.String() + fmt.Sprint(metrics)
	audited.lacks("uux")
}

func TestTicketsAreReseatedToAStandingSection(t *testing.T) {
	s := newSite(t, withChildrenAndPress)
	order := gala + "/orders/" + s.sell(0, 1, 2).String()
	b := s.as(holdfast.RoleSupport)
	b.get(order+"/reseat").want(200, "<option>Floor")
	b.post(order+"/reseat", "reviewed", "1", "ticket", "1", "ticket", "2", "ticket", "3", "seat", "7", "standing", "Floor").
		want(200, "seat 1 to Stalls, row A, seat 8", "seat 2 to Floor", "seat 3 to Floor")
}

func TestSearchCoversTheEventsOfOneOrganization(t *testing.T) {
	s := newSite(t)
	first := gala + "/orders/" + s.sell(0).String()
	sellIn := func(name, organization string) string {
		spec := s.current().Spec
		spec.Name = name
		spec.Title = "The " + name
		spec.Organization = organization
		s.event = s.cluster.LoadEvent(spec)
		return "/dashboard/events/" + name + "/orders/" + s.sell(12).String()
	}
	second := sellIn("ball", "acme")
	ofRival := sellIn("rave", "rival")
	b := s.as(holdfast.RoleSupport)
	b.get("/dashboard/orders").want(200, "Search all events").lacks("No order was found")
	for _, query := range []string{"GROSSMANN", "juergen@example.org", "Jurgen Grosman"} {
		b.post("/dashboard/orders", "query", query, "organization", "rival").want(200, first, second,
			"Winter Gala", "The ball").lacks(ofRival, "rave")
	}
	b.post("/dashboard/orders", "query", "Grosman").want(200, ">Similar<")
	b.post("/dashboard/orders", "query", "b3").want(200, second).lacks(first, ">Similar<")
	b.post(gala+"/orders", "query", "grosman").want(200, first).lacks(second)
	s.as(holdfast.RoleViewer).post("/dashboard/orders", "query", "grossmann").want(403)

	both := s.signIn(holdfast.User{Organization: "rival", Email: "support@example.org", Role: holdfast.RoleAuditor})
	both.post("/dashboard/orders", "query", "grossmann", "organization", "rival").want(200, ofRival).lacks(first)
}

func TestEmailsToAllBuyersAreShownFirst(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) {
		spec.TimeZone.Name = "UTC"
		spec.Details.Venue.Name = "Hall"
		spec.Details.Starts.UnixMs = time.Date(2097, 5, 2, 20, 0, 0, 0, time.UTC).UnixMilli()
	})
	s.sell(0, 1)
	b := s.as(holdfast.RoleOwner)
	before := s.cluster.Commands(1)
	date := []string{"starts", "2098-09-18T20:00", "returns", "on"}
	key := b.post(gala+"/date/postpone", date...).
		want(200, "New date for Winter Gala", "September 2098", "May 2097", "get an email<td>1").lacks("Großmann", "?t=").
		find(`name="key" value="([^"]+)"`)
	b.post(gala+"/date/venue", "name", "Old Barn").want(200, "New venue for Winter Gala", "Old Barn")
	b.post(gala+"/date/cancel").want(200, " is cancelled", "refund manually<td><strong>€50.00")
	b.post(gala+"/date/postpone", "starts", "2098-09-18T20:00", "doors", "soon").want(200, "Doors: ",
		`value="2098-09-18T20:00"`)
	if s.cluster.Commands(1) != before {
		t.Error("a preview has sent a command")
	}
	for range 2 { // a double click
		b.post(gala+"/date/postpone", append(date, "key", key)...).want(200, "its new date", "Emails being sent<td>2")
	}
}

func TestNameIsCorrectedWithoutAnAddress(t *testing.T) {
	s := newSite(t)
	ctx := t.Context()
	h, err := s.client.Hold(ctx, client.HoldRequest{Event: s.event, Buyer: holdfast.BuyerID{1},
		Selections: []client.Selection{client.SeatIndexes{0}}})
	s.must(err)
	_, err = s.client.Sell(ctx, client.SellRequest{Event: s.event, Hold: h.ID, SaleKind: holdfast.SoldByInvoice,
		Amount: h.Amount})
	s.must(err)
	order := gala + "/orders/" + h.ID.Order().String()
	b := s.as(holdfast.RoleSupport)
	b.post(order+"/buyer", "name", " ").want(200, "nothing was sent").lacks(`autocomplete="off" required></label>
    <button>Save and send`)
	b.post(order+"/buyer", "name", "Ida\nQuux").want(200, "one printable line")
	b.post(order+"/buyer", "name", "Ida Quux").want(200, "no email was sent", "<h2>Ida Quux")
}

func TestStaffDownloadTickets(t *testing.T) {
	s := newSite(t)
	id := s.sell(0, 1).String()
	b := s.as(holdfast.RoleBoxOffice)
	file := "/dashboard/api/events/gala/orders/" + id + "/tickets.pdf"
	b.get(gala+"/orders/"+id).want(200, file)
	english := b.get(file).want(200, "%PDF-", "/Count 2")
	if b.get(file+"?language=de").want(200).text == english.text {
		t.Error("the language changes nothing")
	}
	b.get(file+"?language=xx").want(400, "language")
	s.as(holdfast.RoleAuditor).get(file).want(403)
	s.as(holdfast.RoleCheckIn).get(strings.TrimSuffix(file, ".pdf")).want(403)

	b.post(gala+"/orders/"+id+"/refund", "ticket", "1", "ticket", "2", "reference", "till 2").want(200).lacks(file)
	b.get(file).want(409, "no_valid_ticket")
}

func TestSearchSaysThatItStopped(t *testing.T) {
	before := operation.SearchTimeMax
	t.Cleanup(func() { operation.SearchTimeMax = before })
	operation.SearchTimeMax = 0
	s := newSite(t)
	s.sell(0)
	b := s.as(holdfast.RoleSupport)
	b.post(gala+"/orders", "query", "grossmann").want(200, "Results may be incomplete").lacks("No order was found")
	b.post(gala+"/orders", "query", "grossmann", "format", "csv").want(200, "Großmann")
}

func TestInvoiceIsRefundedManually(t *testing.T) {
	s := newSite(t)
	order := gala + "/orders/" + s.sell(0, 1).String()
	b := s.as(holdfast.RoleOwner)
	b.post(order+"/refund", "ticket", "1", "reference", "till 2").want(200, "Refund 1: Bank transfer", "· till 2")
	b.post(gala+"/orders", "query", "till 2").want(200, order)
	b.get(gala+"/reports/orders.json").want(200, `"refunded_minor":2500`, `"refunded_manually_minor":2500`)
	b.post(gala+"/date/cancel", "confirm", "gala").want(200, "refund these manually</a><td>1")
	b.get(b.get(gala+"/date").find(`href="([^"]+)">[^<]*refund these manually`)).want(200, order)
	b.get("/dashboard/").want(200, "1 refund to pay out")
	b.post(order+"/refund", "ticket", "2", "by", "cash").want(200, "You owe the buyer €25.00")
	b.post(order+"/pay-out", "refund", "2", "reference", "SEPA 7").want(200, "· SEPA 7").lacks("You owe")
	b.get(gala+"/date").want(200, "Orders refunded<td>1", "Amount refunded<td>€50.00").lacks("refund these manually")
}

// sellByCard sells a seat through the provider. It returns the order's page, and a function with which the provider answers
// the order's first refund.
func (s *site) sellByCard() (order string, answerRefund func(holdfast.EffectResult)) {
	ctx := s.Context()
	h, err := s.client.Hold(ctx, client.HoldRequest{Event: s.event, Buyer: holdfast.BuyerID{1},
		Selections: []client.Selection{client.SeatIndexes{0}}})
	s.must(err)
	_, err = s.client.BeginPayment(ctx, client.PaymentRequest{
		Event:   s.event,
		Buyer:   h.Buyer,
		Hold:    h.ID,
		Attempt: 1,
		Amount:  h.Amount,
	})
	s.must(err)
	_, err = s.client.Sell(ctx,
		client.SellRequest{Event: s.event, Hold: h.ID, SaleKind: holdfast.SoldByPayment, Attempt: 1,
			Amount: h.Amount, Payment: "pi_1", Mode: holdfast.ModeTest, Account: "acct_test"})
	s.must(err)
	answer := func(effect holdfast.EffectID, result holdfast.EffectResult) {
		s.must(s.client.ReportEffect(ctx, client.EffectReport{
			Event:  s.event,
			Effect: effect,
			Result: result,
			Amount: h.Amount,
		}))
	}
	answer(1, holdfast.EffectDone)
	return gala + "/orders/" + h.ID.Order().String(), func(result holdfast.EffectResult) { answer(2, result) }
}

func TestFailedRefundIsPaidManually(t *testing.T) {
	s := newSite(t)
	order, answer := s.sellByCard()
	b := s.as(holdfast.RoleOwner)
	b.post(gala+"/date/cancel", "confirm", "yes").want(200, "nothing was cancelled")
	b.post(gala+"/date/cancel", "confirm", "gala").want(200, "In progress", "Refunds being sent<td>1")
	b.get(b.get(order).find(`(/o/[^"]+)">View as the buyer`)).want(200, "We are refunding €25.00").lacks("have refunded")
	answer(holdfast.EffectFailed)
	b.get(gala+"/date").want(200, "Needs your attention")
	b.get(gala+"/orders?state=refund_failed").want(200, order)
	b.get(gala+"/reports/orders.csv").want(200, ",refund_failed,0,")
	b.post(order+"/retry-refund", "refund", "1").want(200, "Refund pending")
	answer(holdfast.EffectFailed)
	b.get(order).want(200, "The refund of €25.00 failed")
	b.post(order+"/pay-out", "refund", "1", "reference", "transfer 7").want(200, "Refund 1: Bank transfer", "· transfer 7")
	b.get(gala+"/date").want(200, ">Done<", "Orders refunded<td>1")
}

func TestRefundIsReviewedFirst(t *testing.T) {
	s := newSite(t)
	order := gala + "/orders/" + s.sell(0, 1).String()
	b := s.as(holdfast.RoleSupport)
	for amount, why := range map[string]string{"4.5": "2 decimals", "0": "more than 0", "50.01": "exceeds the refundable balance"} {
		b.post(order+"/refund/preview", "amount", amount).want(200, why).lacks("confirm-refund", "Partial refund")
	}
	b.post(order+"/refund/preview", "ticket", "2", "amount", "20.00", "resell", "on").want(200, "seat 2<td>€25.00",
		"Amount that you keep<td>−€5.00", "The buyer gets<td>€20.00", `name="ticket" value="2"`)
	review := b.post(order+"/refund/preview", "amount", "5", "resell", "on").want(200, "Refund €5.00",
		"does not change")
	b.get(order).want(200).lacks("Partial refund")
	for range 2 { // a double click
		b.post(order+"/refund", "amount", "5", "resell", "on", "key", review.find(`name="key" value="([^"]+)"`)).
			want(200, "is recorded", "Partial refund<td>−€5.00", "Total<td>€45.00")
	}
	b.get(gala + "/stream").streamUntil("−€5.00") // the figures are cached for a second
}
