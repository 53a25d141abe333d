package frontend

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// bounceText is cut off in the email that it quotes.
const bounceText = `From MAILER-DAEMON  Fri Jan  1 00:00:00 2027
Content-Type: multipart/report; report-type=delivery-status;
	boundary="b"

--b

Your message could not be delivered.
--b
Content-Type: message/delivery-status

Reporting-MTA: dns; mail.example.org

Final-Recipient: rfc822; forwarded@example.net
Action: %s
Status: 5.1.1

--b
Content-Type: message/rfc822

X-Holdfast-Ref:
 %s

Hel`

func TestStaffSeeTheAddressThatBounced(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	order := s.buy(newBrowser(t), 1, "typo@example.org")
	emails, _ := s.settle()
	token := emails[0].BounceToken
	s.buy(newBrowser(t), 1, "bob@example.org")
	post := func(what, action, token string, wantFailed bool) {
		t.Helper()
		status := s.send("POST /webhooks/bounces", strings.NewReader(fmt.Sprintf(bounceText, action, token)))
		if failed := s.show(order).EmailFailed; status != 204 || failed != wantFailed {
			t.Fatalf("%s: status %d, email_failed %v", what, status, failed)
		}
	}
	origin := mail.Origin{Order: mustOrder(t, order), SentUnix: uint32(time.Now().Unix())}
	post("forged", "failed", origin.Token(mac.Keys{{1}}), false)
	origin.SentUnix -= 15 * 86400
	post("expired", "failed", origin.Token(testSecrets.BounceKeys()), false)
	post("without a token", "failed", "", false)
	post("a delay", "delayed", token, false)
	post("a bounce", "failed", token, true)
	post("its repeat", "failed", token, true)
	s.dashboard(order).wantText("An email to typo@example.org was not delivered", "Email to typo@example.org bounced: tickets")
	const list = "/dashboard/events/first/orders?state=email_failed"
	s.owner.get(s.testFrontend, "/dashboard/").wantText("1 failed email address", list)
	s.owner.get(s.testFrontend, list).wantText("typo@example.org").wantNoText("bob@example.org")

	s.settle()
	staffCall(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: s.action(order), Email: "ann@example.org"})
	post("stale", "failed", token, false)
	s.owner.get(s.testFrontend, "/dashboard/").want(200).wantNoText("Needs attention")
	emails, _ = s.settle()
	tokens := map[string]string{}
	for _, email := range emails {
		tokens[email.To.Email.String()] = email.BounceToken
	}
	post("the notice to the old address", "failed", tokens["typo@example.org"], false)
	post("the new address", "failed", tokens["ann@example.org"], true)
	var bounced []string
	for _, entry := range staffCall(s, organizer.GetOrderHistory, organizer.OrderRef{Event: "first", Order: order}).Items {
		if entry.Kind == "email_bounced" {
			bounced = append(bounced, entry.Address)
		}
	}
	if fmt.Sprint(bounced) != "[typo@example.org ann@example.org]" {
		t.Errorf("the history has bounces of %v", bounced)
	}
	staffCall(s, organizer.EraseBuyer, organizer.OrderRef{Event: "first", Order: order})
	post("erased", "failed", tokens["ann@example.org"], false)
	s.dashboard(order).wantNoText("typo@", "ann@")
}

func TestAnOwnerGetsAFewTestEmails(t *testing.T) {
	t.Parallel()
	s := newFullShop(t, twoDatesFile+withoutFees)
	const page = "/dashboard/organization"
	for _, want := range []string{"was sent", "was sent", "was sent", "was not sent: too many"} {
		s.owner.form(s.testFrontend, page, page+"/email", url.Values{"email": {"other@example.org"}}).want(303)
		s.owner.get(s.testFrontend, page).wantText("The test email " + want)
	}
	emails, _ := s.settle()
	if len(emails) != 3 || emails[0].To.Email.String() != "owner@example.org" {
		t.Errorf("%d emails were sent, or not to the owner", len(emails))
	}
}
