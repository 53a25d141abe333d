package frontend_test

import (
	"fmt"
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
)

func TestAFriendGetsOneTicketAndNothingElse(t *testing.T) {
	soak.Parallel(t)
	w := webtest.NewTransferShop(t)
	s := w.Frontend
	b := w.Ann
	old := w.Tickets(w.Link)
	form := html.UnescapeString(b.Get(s, w.Link).WantText("Transfer or return").Find(`href="([^"]*/tickets/2[^"]*)"`))
	b.Form(s, form, form, url.Values{"action": {"transfer"}, "email": {"bob"}}).Want(400).WantText("enter an email address")

	w.Press(w.Link, "2", url.Values{"action": {"transfer"}, "email": {"typo@example.org"}}).WantText("Transfer pending")
	_, withdrawn := w.EmailTo("typo@example.org", "is being transferred to you")
	b.Get(s, form).WantText("typo@example.org")
	w.Press(w.Link, "2", url.Values{"action": {"cancel-transfer"}}).WantText("The transfer was cancelled")
	b.Get(s, withdrawn).Want(410)

	w.Press(w.Link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	started, accept := w.EmailTo("bob@example.org", "is being transferred to you")
	if !strings.Contains(started.Text, "Ann Vogel wants") || strings.Contains(started.Text+started.HTML, "Total") ||
		started.Tickets != nil {
		t.Errorf("the transfer's email has a PDF, or reads:\n%s", started.Text)
	}
	b.Get(s, accept).Want(200).WantNoText(old[1].Code)
	b.Form(s, accept, accept, url.Values{"name": {" "}}).Want(400)
	bobs := b.Form(s, accept, accept, url.Values{"name": {"Bob Baum"}}).Want(303).Header.Get("Location")
	b.Get(s, accept).WantRedirect(bobs)
	received, emailed := w.EmailTo("bob@example.org", "Your ticket for")
	if emailed != bobs || !strings.Contains(string(received.Tickets), "/Count 1") {
		t.Errorf("Bob's email has the link %s, or no PDF of one page", emailed)
	}
	w.EmailTo("ann@example.org", "was transferred")

	held := w.Tickets(bobs)
	if len(held) != 1 || held[0].Code == "" || held[0].Code == old[1].Code || held[0].CanReturn ||
		held[0].Seat.PriceMinor != 0 {
		t.Fatalf("Bob has %+v", held)
	}
	b.Get(s, bobs).Want(200).WantText("Bob Baum", held[0].Code).WantNoText(old[0].Code, "Ann Vogel", "Order details")
	b.Get(s, w.Link).WantText("Transferred", old[0].Code).WantNoText(held[0].Code, old[1].Code, "Bob Baum")
	b.Get(s, webtest.Below(w.Link, "/tickets.pdf")).WantText("/Count 1")
	b.Get(s, webtest.Below(bobs, "/receipts.pdf")).Want(404)
	b.API(s, "POST", webtest.APIOf(w.Link, "/tickets/2/return"), nil).WantError(409, "transferred")
	token := bobs[strings.Index(bobs, "?"):]
	friend := webtest.NewBrowser(t)
	friend.Get(s, bobs).Want(200)
	for path, status := range map[string]int{"/o/" + w.Order.String() + token: 404, "/o/" + w.Order.String() + "-1" + token: 401,
		webtest.Below(bobs, "/tickets/1"): 404, webtest.Below(bobs, "/pay"): 404, webtest.APIOf(bobs, ""): 404} {
		friend.Get(s, path).Want(status)
	}

	// Bob finds the ticket again, is on the guest list, and transfers it.
	friend.SignInToMyTickets(s, w.Found, "/find", "bob@example.org").WantText(held[0].Code).WantNoText(token[3:])
	e, err := s.Cluster.Client.Event(t.Context(), s.Cluster.Event)
	must(t, err)
	var guests []any
	for row, err := range report.GuestTable(&e, report.Orders(t.Context(), s.Cluster.Client, w.Vault, s.Cluster.Event)).Rows {
		must(t, err)
		guests = append(guests, row[:2]...)
	}
	if want := []any{"Bob Baum", 1, "Ann Vogel", 1}; !slices.Equal(guests, want) {
		t.Errorf("guests: %v, want %+v", guests, want)
	}
	b.API(s, "POST", webtest.APIOf(bobs, "/tickets/2/transfer"), orders.TransferRequest{Email: "eve@example.org"}).
		WantError(403, "verification_required")
	b.API(s, "POST", webtest.APIOf(bobs, "/verification"), orders.VerificationRequest{Email: "ann@example.org"}).Want(400)
	b.API(s, "POST", webtest.APIOf(bobs, "/verification"), orders.VerificationRequest{Email: "bob@example.org"}).Want(204)
	transferOfBob := webtest.APIOf(bobs, "/tickets/2/transfer") + "&code=" + w.Found.Code()
	b.API(s, "POST", transferOfBob, orders.TransferRequest{Email: "eve@example.org"}).Want(204)
	b.API(s, "POST", transferOfBob, orders.TransferRequest{Email: "eve@example.org"}).WantError(409, "transfer_pending")
	_, accept = w.EmailTo("eve@example.org", "is being transferred to you")
	var eves orders.AcceptResponse
	b.API(s, "POST", webtest.APIOf(accept, ""), orders.AcceptRequest{Name: "Eve"}).Want(200).Into(&eves)
	b.Get(s, bobs).Want(410)
	w.EmailTo("bob@example.org", "was transferred")

	// The cancelled transfer is swept, and a holder is erased by address.
	abandoned, err := person.AbandonedHolds(t.Context(), s.Cluster.Client, s.Cluster.Event, 100)
	must(t, err)
	eve, err := w.Vault.FindByEmail(t.Context(), s.Cluster.Client, s.Cluster.Event, email.MustParse("eve@example.org"))
	must(t, err)
	order, err := s.Cluster.Client.GetOrder(t.Context(), s.Cluster.Event, w.Order)
	must(t, err)
	if !slices.Equal(abandoned, []holdfast.HoldID{order.Transfers[0].ID.Hold()}) ||
		!slices.Contains(eve.Holds(), order.Tickets[1].Holder.Hold()) {
		t.Errorf("abandoned: %v, Eve's: %v, of %+v", abandoned, eve, order.Transfers)
	}
	_, err = conn.Of(s.Cluster.Client).Submit(t.Context(), s.Cluster.Event, &command.Refund{Order: w.Order, Reason: holdfast.RefundOrganizer})
	must(t, err)
	w.EmailTo("eve@example.org", "no longer valid")
	_, err = person.StoreOf(s.Cluster.Client).ErasePersons(t.Context(), eve.Holds())
	must(t, err)
	b.Get(s, strings.TrimPrefix(eves.URL, "http://shop.test")).WantText("Refunded").WantNoText("<bdi>Eve")
}

func TestAReturnedTicketIsRefundedWhenItsSeatIsSold(t *testing.T) {
	w := webtest.NewTransferShop(t)
	b := w.Ann
	first := w.Tickets(w.Link)[0]
	b.Get(w.Frontend, webtest.Below(w.Link, "/tickets/1")).WantText("You get", "The organizer keeps €1.50 in fees")
	w.Press(w.Link, "1", url.Values{"action": {"return"}}).
		WantText("Returned for resale", "Take it back").
		WantNoText(first.Code)
	w.EmailTo("ann@example.org", "You have returned")
	w.Press(w.Link, "1", url.Values{"action": {"withdraw-return"}}).WantText(first.Code)

	b.API(w.Frontend, "POST", webtest.APIOf(w.Link, "/tickets/1/return"), nil).Want(204)
	other := webtest.NewBrowser(t)
	held := other.Hold(w.Frontend, webtest.TheSeats(first.Seat.Index))
	w.Press(w.Link, "1", url.Values{"action": {"withdraw-return"}}).WantText("Someone is buying this seat")
	other.API(w.Frontend, "DELETE", "/api/v1/holds/"+held.ID, nil)
	w.Buy(webtest.NewBrowser(t), webtest.TheSeats(first.Seat.Index), "bob@example.org")
	w.EmailTo("ann@example.org", "Your refund")
	var order orders.OrderResponse
	b.API(w.Frontend, "GET", webtest.APIOf(w.Link, ""), nil).Into(&order)
	if order.RefundedMinor+order.OwedMinor() != first.Seat.PriceMinor-150 {
		t.Errorf("refunded %d of a ticket for %d with a fee of 150, want order.RefundedMinor+order.OwedMinor() = %v",
			order.RefundedMinor+order.OwedMinor(), first.Seat.PriceMinor, first.Seat.PriceMinor-150)
	}
	b.API(w.Frontend, "DELETE", webtest.APIOf(w.Link, "/tickets/1/return"), nil).WantError(409, "ticket_not_valid")
}

// A buyer on another device has only the link, as anybody with a forwarded email has.
func TestAnotherDeviceConfirmsTheAddressBeforeItReturnsATicket(t *testing.T) {
	w := webtest.NewTransferShop(t)
	s := w.Frontend
	phone := webtest.NewBrowser(t)
	change := webtest.Below(w.Link, "/tickets/1")
	verify := phone.Get(s, change).Want(303).Header.Get("Location")
	phone.Form(s, verify, change, url.Values{"action": {"return"}}).WantRedirect(verify)
	phone.Form(s, verify, verify, url.Values{"email": {"mallory@example.org"}}).Want(400)
	if len(w.Found.All()) > 0 || !w.Tickets(w.Link)[0].Valid {
		t.Fatalf("the link alone has returned the ticket, or sent %q", w.Found.All())
	}
	phone.Form(s, verify, verify, url.Values{"email": {"Ann@example.org"}}).Want(200).WantText("We have sent a code")
	phone.Form(s, verify, verify, url.Values{"action": {"code"}, "code": {"AAAAA-AAAAA"}}).Want(400)
	typed := " " + strings.ToLower(w.Found.Code())
	phone.Form(s, verify, verify, url.Values{"action": {"code"}, "code": {typed}}).WantRedirect(change)
	phone.Form(s, change, change, url.Values{"action": {"return"}}).WantRedirect(w.Link)
	phone.Get(s, w.Link).WantText("Returned for resale")
	phone.Get(s, webtest.Below(w.Link, "/tickets/2")).Want(200)
}

func TestUsableTicketsComeFirstAndUsedOnesStay(t *testing.T) {
	w := webtest.NewTransferShop(t)
	tickets := w.Tickets(w.Link)
	b := webtest.NewBrowser(t)
	w.Press(w.Link, "1", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.EmailTo("bob@example.org", "is being transferred to you")
	b.Form(w.Frontend, accept, accept, url.Values{"name": {"Bob Baum"}}).Want(303)
	if first := b.Get(w.Frontend, w.Link).Find(`Ticket number</span> <strong>(.*?)<`); first != tickets[1].Name {
		t.Errorf("the page begins with %s, not with %s", first, tickets[1].Name)
	}

	ref, err := holdfast.ParseTicketName(tickets[1].Name)
	if err != nil {
		t.Fatal(err)
	}
	for _, out := range []bool{false, true} {
		scan := &command.Scan{Scan: organizer.NewScanID(), Ticket: ref, Door: "North", Out: out}
		if err := conn.Of(w.Frontend.Config.Client).Send(t.Context(), w.Frontend.CachedEvent().Ref, scan); err != nil {
			t.Fatal(err)
		}
	}
	if left := w.Tickets(w.Link)[1]; left.CanTransfer || left.CanReturn {
		t.Error("the page offers to transfer or return a ticket that has entered and left")
	}
}

func TestTheOrganizersWordsReachBuyersAndFriends(t *testing.T) {
	w := webtest.NewTransferShop(t)
	w.Press(w.Link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.EmailTo("bob@example.org", "is being transferred to you")
	bobs := webtest.NewBrowser(t).Form(w.Frontend, accept, accept, url.Values{"name": {"Bob Baum"}}).Want(303).Header.Get("Location")
	send := func(c command.Command) {
		must(t, conn.Of(w.Frontend.Cluster.Client).Send(t.Context(), w.Frontend.Cluster.Event, c))
	}

	const words = "Come by <b>tram</b> {title}.\n\nThank you!"
	send(&command.EmailHolders{Subject: "The <car> park {title}", Text: words, Confirm: true})
	for address, want := range map[string]string{"ann@example.org": w.Link, "bob@example.org": bobs} {
		m, link := w.EmailTo(address, "The <car> park {title}")
		if link != want || !strings.Contains(m.Text, words) || strings.Contains(m.Text, "Total") || m.Tickets != nil {
			t.Errorf("the email to %s has a PDF, or reads:\n%s", address, m.Text)
		}
		if !strings.Contains(m.HTML, "&lt;b&gt;tram") || strings.Contains(m.HTML, "<car>") {
			t.Errorf("the words are not escaped; want m.HTML to contain %q, m.HTML not to contain %q:\n%s",
				"&lt;b&gt;tram", "<car>", m.HTML)
		}
	}

	send(&command.CancelEvent{Text: "Our singer is ill.", Confirm: true})
	for _, address := range []string{"ann@example.org", "bob@example.org"} {
		if m, _ := w.EmailTo(address, "is cancelled"); !strings.Contains(m.Text, "Our singer is ill.") {
			t.Errorf("the cancellation to %s, want it to contain %q:\n%s", address, "Our singer is ill.", m.Text)
		}
	}
}

func TestAFriendAnswersTheQuestionsForTheirTicket(t *testing.T) {
	soak.Parallel(t)
	w := webtest.NewTransferShop(t)
	s := w.Frontend
	e, err := s.Cluster.Client.Event(t.Context(), s.Cluster.Event)
	must(t, err)
	e.Spec.Questions = []eventspec.Question{
		{Name: "guest", Label: "Guest", PerTicket: true, Required: true},
		{Name: "terms", Label: "House rules", Kind: eventspec.AskConsent},
	}
	must(t, conn.Of(s.Cluster.Client).Send(t.Context(), s.Cluster.Event, &command.PutEvent{ExpectedVersion: e.Version, Spec: e.Spec,
		Confirm: true}))
	w.Press(w.Link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.EmailTo("bob@example.org", "is being transferred to you")
	bob := webtest.NewBrowser(t)
	webtest.Until(t, "the page asks", func() bool { return strings.Contains(string(bob.Get(s, accept).Body), `name="answers.guest"`) })
	bob.Get(s, accept).WantNoText("House rules")
	bob.Form(s, accept, accept, url.Values{"name": {"Bob"}}).Want(400).WantText("Please answer this question.")
	guest := strings.Repeat("山", 100)
	own := bob.Form(s, accept, accept, url.Values{"name": {"Bob"}, "answers.guest": {guest}}).Want(303).Header.Get("Location")
	bob.Get(s, own).Want(200).WantText(guest)
	w.Ann.Get(s, w.Link).Want(200).WantNoText(guest)

	e, err = s.Cluster.Client.Event(t.Context(), s.Cluster.Event)
	must(t, err)
	table := report.TicketTable(&e, report.Orders(t.Context(), s.Cluster.Client, w.Vault, s.Cluster.Event))
	var guests []any
	for row, err := range table.Rows {
		must(t, err)
		guests = append(guests, row[slices.Index(table.Columns, "answer_guest")])
	}
	if !slices.Equal(guests[:2], []any{"", guest}) {
		t.Errorf("the report has the guests %q, want guests[:2] = %+v", guests, []any{"", guest})
	}
}

func TestABuyerAsksForAnInvoice(t *testing.T) {
	w := webtest.NewTransferShop(t)
	if m, _ := w.EmailTo("ann@example.org", "Your tickets"); m.Invoice != nil {
		t.Error("an invoice that was not asked for")
	}
	b := webtest.NewBrowser(t)
	h := b.Hold(w.Frontend, webtest.BestSeats(1))
	page := "/e/" + w.Frontend.Cluster.Event.Name + "/checkout"
	b.Get(w.Frontend, page).WantText("I need an invoice")
	b.Form(w.Frontend, page, page, url.Values{"email": {"cy@example.org"}, "name": {"Cy"}, "billing.name": {"Cy Ltd"}}).
		WantText("An invoice needs a name and an address", `value="Cy Ltd"`)
	request := checkouthttp.CheckoutRequest{Email: "cy@example.org", Name: "Cy",
		Billing: &organizer.Billing{Name: "Cy Ltd", Address: "1 Quay Street"}}
	w.Bank.Pay(b.Checkout(w.Frontend, h, request).ClientSecret, "pm_card_visa")
	b.AwaitOrder(w.Frontend, b.Confirm(w.Frontend, h).WantPayment("sold").Order, "paid")
	m, link := w.EmailTo("cy@example.org", "Your tickets")
	b.Get(w.Frontend, link).WantText("Invoice " + strings.TrimSuffix(m.InvoiceName, ".pdf"))
	if download := b.Get(w.Frontend, webtest.Below(link, "/receipts.pdf")).Want(200); !slices.Equal(download.Body, m.Invoice) {
		t.Error("the email and the page have different invoices")
	}
}

func TestALateCopyOfAReturnOrATransferChangesNothing(t *testing.T) {
	w := webtest.NewTransferShop(t)
	send := func(method, change, key string, body any) {
		t.Helper()
		w.Ann.API(w.Frontend, method, webtest.APIOf(w.Link, "/tickets/1/"+change), body, "Idempotency-Key", key).Want(204)
	}
	state := func(what, want string) {
		t.Helper()
		o, err := w.Frontend.Cluster.Client.GetOrder(t.Context(), w.Frontend.Cluster.Event, w.Order)
		must(t, err)
		_, isPending := o.PendingTransfer(1, w.Frontend.Cluster.Clock.Now())
		if got := fmt.Sprint(o.Tickets[0].Status, " ", isPending); got != want {
			t.Errorf("after %s, the ticket's status and whether a transfer is pending: %s, want %s", what, got, want)
		}
	}
	send("POST", "return", "a", nil)
	send("DELETE", "return", "b", nil)
	send("POST", "return", "a", nil)
	state("a late return", "valid false")
	send("POST", "return", "c", nil)
	send("DELETE", "return", "b", nil)
	state("a late withdrawal of a return", "returned false")
	send("DELETE", "return", "d", nil)

	friend := orders.TransferRequest{Email: "bob@example.org"}
	send("POST", "transfer", "e", friend)
	send("DELETE", "transfer", "f", nil)
	send("POST", "transfer", "e", friend)
	state("a late transfer", "valid false")
	send("POST", "transfer", "g", orders.TransferRequest{Email: "eve@example.org"})
	send("DELETE", "transfer", "f", nil)
	state("a late cancellation of a transfer", "valid true")
}
