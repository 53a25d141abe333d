package operation

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestRefusalsAndChecksOfAShowSayWhatToDo(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: strings.Replace(galaFile, "starts: 2091-05-02 21:00",
		"dates: [{name: may, starts: 2091-05-02 21:00}, {name: june, starts: 2091-06-02 21:00}]", 1)})
	show := stepOf(organizer.OpenSale, organizer.EventAction{Event: "gala"})
	says := func(err, kind error, text string) {
		t.Helper()
		if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
			t.Errorf("%v, want %q", err, text)
		}
	}
	says(s.send(s.owner, show), holdfast.NotFound, "name one of its dates, such as may")
	says(s.send(s.frontend("rival"), show), holdfast.NotFound, "no such event")

	do(s, organizer.OpenSale, organizer.EventAction{Event: "may"})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "june"})
	unpaid := do(s, organizer.Sell,
		organizer.SellRequest{
			EventAction: organizer.EventAction{Event: "may"},
			Selection:   organizer.Selection{Best: 1},
			By:          "invoice",
		})
	move := stepOf(organizer.MoveTickets, organizer.MoveRequest{
		OrderAction: organizer.OrderAction{Event: "may", Order: unpaid.Code},
		Date:        "june",
	})
	says(s.send(s.owner, move), holdfast.OrderNotPaid, "only when their order is paid")

	advised := func() bool {
		return slices.ContainsFunc(do(s, organizer.CheckEvent, organizer.EventRef{Event: "may"}).Checks,
			func(c organizer.Check) bool { return strings.Contains(c.Advice, "notify: true") })
	}
	before := advised()
	do(s, organizer.CreateWebhook, organizer.WebhookSettings{URL: "https://shop.example.org"})
	if before || !advised() {
		t.Errorf("advice on webhooks: %t without one, %t with one", before, advised())
	}
}
