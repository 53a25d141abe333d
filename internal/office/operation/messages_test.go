package operation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func holderEmail(event, text string) organizer.HolderEmail {
	return organizer.HolderEmail{EventAction: organizer.EventAction{Event: event}, Subject: "News", Text: text, Confirm: true}
}

func TestAnEmailGoesToTheHoldersOfOneDate(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, fileOf("gala", "starts: 2091-05-02 21:00",
		"dates: [{name: may, starts: 2091-05-02 21:00}, {name: june, starts: 2091-06-02 21:00}]"))
	for date, buyers := range map[string][]string{"may": {"ada", "ben", "ADA"}, "june": {"cem"}} {
		action := organizer.EventAction{Event: date}
		do(s, organizer.OpenSale, action)
		for _, buyer := range buyers {
			do(s, organizer.Sell, organizer.SellRequest{EventAction: action, Selection: organizer.Selection{Best: 2},
				By: "cash", Name: buyer, Email: buyer + "@example.org"})
		}
	}
	mail := holderEmail("may", "Come by tram.\r\n\r\nThe car park is closed.")
	preview := do(s, organizer.PreviewHolderEmail, mail)
	s.equal("the preview", []any{preview.Subject, preview.Orders, preview.Emails}, "[News 3 2]")
	if want := "Hello,\n\nCome by tram.\n\nThe car park is closed.\n\nView my tickets"; !strings.Contains(preview.Text, want) {
		t.Errorf("the preview, want it to contain %q:\n%s", want, preview.Text)
	}
	s.refuses(s.frontend("rival"), stepOf(organizer.EmailHolders, mail), holdfast.NotFound, "no such event")
	s.refuses(s.colleague(holdfast.RoleBoxOffice), stepOf(organizer.EmailHolders, mail), holdfast.Denied, "role")
	s.refuses(s.owner, stepOf(organizer.EmailHolders, holderEmail("may", " ")), holdfast.Invalid, "text: fill this in")
	s.refuses(s.owner, stepOf(organizer.EmailHolders, holderEmail("may", strings.Repeat("x", 4001))), holdfast.Invalid,
		"shorten it by 1")

	may := organizer.EventRef{Event: "may"}
	before := do(s, organizer.GetProgress, may).EmailsPending
	do(s, organizer.EmailHolders, mail)
	sent := do(s, organizer.EmailHolders, mail).Items
	s.equal("emails, recipients and new effects", []any{len(sent), sent[0].Recipients,
		do(s, organizer.GetProgress, may).EmailsPending - before}, "[1 2 2]")
	s.equal("the other date", len(do(s, organizer.ListHolderEmails, organizer.EventRef{Event: "june"}).Items), "0")
	audit := do(s, organizer.ListEventAudit, organizer.EventListRequest{EventRef: may, Limit: 200})
	if text := fmt.Sprint(audit.Items); !strings.Contains(text, "email_holders") || !strings.Contains(text, "by tram") {
		t.Errorf("the audit log: %s; want text to contain %q, text to contain %q", text, "email_holders", "by tram")
	}

	cancellation := organizer.Cancellation{EventAction: mail.EventAction, Text: "Our singer is ill.", Confirm: true}
	if text := do(s, organizer.PreviewCancellation, cancellation).Text; !strings.Contains(text, "Our singer is ill.") {
		t.Errorf("the preview of the cancellation, want it to contain %q:\n%s", "Our singer is ill.", text)
	}
	do(s, organizer.CancelEvent, cancellation)
	s.refuses(s.owner, stepOf(organizer.EmailHolders, holderEmail("may", "Sorry.")), holdfast.EventConflict, "cancelled")
}

func TestAnOffloadedDateKeepsItsEmailsAndTakesMore(t *testing.T) {
	s := newShop(t)
	action := organizer.EventAction{Event: "gala"}
	undated, err := eventfile.Parse("gala", []byte(fileOf("gala", "starts: 2091-05-02 21:00", "organization: acme").File))
	s.must(err)
	s.cluster.LoadEvent(undated.Spec) // it is over once its sale is closed
	do(s, organizer.Sell, organizer.SellRequest{EventAction: action, Selection: organizer.Selection{Best: 1}, By: "cash"})
	do(s, organizer.EmailHolders, holderEmail("gala", "Welcome."))
	do(s, organizer.CloseSale, action)
	s.must(admin.Of(s.client).OffloadEvent(t.Context(), client.Named("gala")))
	s.equal("while offloaded", do(s, organizer.ListHolderEmails, organizer.EventRef{Event: "gala"}).Items[0].Text, "Welcome.")
	s.equal("afterwards", len(do(s, organizer.EmailHolders, holderEmail("gala", "We found a coat.")).Items), "2")
}
