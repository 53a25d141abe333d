package frontend

import (
	"context"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// handoverShop is a shop that allows transfers and returns, in which Ann has paid for two tickets.
type handoverShop struct {
	*testing.T
	s     *testFrontend
	money *bank
	vault *person.Vault
	found *mailbox // the emails of /find
	order holdfast.OrderID
	link  string   // Ann's
	ann   *browser // in which she has bought

	mu     sync.Mutex
	emails []mail.Message
}

func newHandoverShop(t *testing.T) *handoverShop {
	return newHandoverShopOf(t, pricedSpec(), bestSeats(2))
}

func newHandoverShopOf(t *testing.T, spec eventspec.Spec, seats shop.CreateHoldRequest) *handoverShop {
	spec.Transfers.Enabled = true
	spec.Resale.Enabled = true
	spec.PaymentRules.KeepFees = true
	g := newTestCluster(t, spec)
	w := &handoverShop{T: t, money: newBank(g), found: &mailbox{},
		vault: person.NewVault(person.RandomMasterKeys(), person.StoreOf(g.client))}
	g.clock.advance(time.Since(g.clock.now()))
	signer, err := testSecrets.TicketSigner(t.Context(), g.client)
	must(t, err)
	receipts, err := mail.NewReceipts(mail.ReceiptsConfig{Orders: ordersummary.NewOrderReader(g.client), Signer: signer,
		PersonalData: person.StoreOf(g.client), Vault: w.vault, Sender: w, OrderLink: testSecrets.OrderPath,
		FriendLinks: testSecrets})
	must(t, err)
	w.money.handlers = map[holdfast.EffectKind]paymentworker.EffectHandler{holdfast.EffectReceipt: receipts.Handle}
	w.s = g.serve(w.money.payments, withEmail(w.found), func(c *Config) { c.Persons = w.vault })
	w.ann = newBrowser(t)
	w.order = w.buy(w.ann, seats, "ann@example.org")
	w.link = testSecrets.OrderPath(g.event.ID, w.order, 0)
	return w
}

func (w *handoverShop) buy(b *browser, seats shop.CreateHoldRequest, address string) holdfast.OrderID {
	h := b.hold(w.s, seats)
	w.money.pay(b.checkout(w.s, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ann Vogel"}).ClientSecret, "pm_card_visa")
	id := b.confirm(w.s, h).wantPayment("sold").Order
	b.awaitOrder(w.s, id, "paid")
	return mustOrder(w.T, id)
}

// Deliver receives an email.
func (w *handoverShop) Deliver(_ context.Context, m mail.Message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.emails = append(w.emails, m)
	return nil
}

// emailTo waits for an email, and returns it with the path of its link.
func (w *handoverShop) emailTo(address, subject string) (m mail.Message, link string) {
	w.Helper()
	until(w.T, address+" gets the email "+subject, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		at := slices.IndexFunc(w.emails, func(m mail.Message) bool {
			return m.To.Email.String() == address && strings.Contains(m.Subject, subject)
		})
		if at >= 0 {
			m = w.emails[at]
			w.emails = slices.Delete(w.emails, at, at+1)
		}
		return at >= 0
	})
	return m, regexp.MustCompile(`/o/\S+`).FindString(m.Text)
}

// below puts more into the path of a link.
func below(link, path string) string { return strings.Replace(link, "?", path+"?", 1) }

func apiOf(link, path string) string {
	return "/api/v1/orders/" + below(strings.TrimPrefix(link, "/o/"), path)
}

func (w *handoverShop) tickets(link string) []orders.TicketResponse {
	var out orders.TicketsResponse
	newBrowser(w.T).api(w.s, "GET", apiOf(link, "/tickets"), nil).want(200).into(&out)
	return out.Tickets
}

// press posts a form of the page on which a ticket is transferred or returned, and returns the page that follows.
func (w *handoverShop) press(link, ticket string, fields url.Values) answer {
	b := w.ann
	page := below(link, "/tickets/"+ticket)
	b.form(w.s, page, page, fields).wantRedirect(link)
	return b.get(w.s, link)
}

func TestAFriendGetsOneTicketAndNothingElse(t *testing.T) {
	w := newHandoverShop(t)
	s := w.s
	b := w.ann
	old := w.tickets(w.link)
	form := html.UnescapeString(b.get(s, w.link).wantText("Transfer or return").find(`href="([^"]*/tickets/2[^"]*)"`))
	b.form(s, form, form, url.Values{"action": {"transfer"}, "email": {"bob"}}).want(400).wantText("enter an email address")

	w.press(w.link, "2", url.Values{"action": {"transfer"}, "email": {"typo@example.org"}}).wantText("Transfer pending")
	_, withdrawn := w.emailTo("typo@example.org", "is being transferred to you")
	b.get(s, form).wantText("typo@example.org")
	w.press(w.link, "2", url.Values{"action": {"cancel-transfer"}}).wantText("The transfer was cancelled")
	b.get(s, withdrawn).want(410)

	w.press(w.link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	started, accept := w.emailTo("bob@example.org", "is being transferred to you")
	if !strings.Contains(started.Text, "Ann Vogel wants") || strings.Contains(started.Text+started.HTML, "Total") ||
		started.Tickets != nil {
		t.Errorf("the transfer's email has a PDF, or reads:\n%s", started.Text)
	}
	b.get(s, accept).want(200).wantNoText(old[1].Code)
	b.form(s, accept, accept, url.Values{"name": {" "}}).want(400)
	bobs := b.form(s, accept, accept, url.Values{"name": {"Bob Baum"}}).want(303).header.Get("Location")
	b.get(s, accept).wantRedirect(bobs)
	received, emailed := w.emailTo("bob@example.org", "Your ticket for")
	if emailed != bobs || !strings.Contains(string(received.Tickets), "/Count 1") {
		t.Errorf("Bob's email has the link %s, or no PDF of one page", emailed)
	}
	w.emailTo("ann@example.org", "was transferred")

	held := w.tickets(bobs)
	if len(held) != 1 || held[0].Code == "" || held[0].Code == old[1].Code || held[0].CanReturn ||
		held[0].Seat.PriceMinor != 0 {
		t.Fatalf("Bob has %+v", held)
	}
	b.get(s, bobs).want(200).wantText("Bob Baum", held[0].Code).wantNoText(old[0].Code, "Ann Vogel", "Order details")
	b.get(s, w.link).wantText("Transferred", old[0].Code).wantNoText(held[0].Code, old[1].Code, "Bob Baum")
	b.get(s, below(w.link, "/tickets.pdf")).wantText("/Count 1")
	b.get(s, below(bobs, "/receipts.pdf")).want(404)
	b.api(s, "POST", apiOf(w.link, "/tickets/2/return"), nil).wantError(409, "transferred")
	token := bobs[strings.Index(bobs, "?"):]
	friend := newBrowser(t)
	friend.get(s, bobs).want(200)
	for path, status := range map[string]int{"/o/" + w.order.String() + token: 404, "/o/" + w.order.String() + "-1" + token: 401,
		below(bobs, "/tickets/1"): 404, below(bobs, "/pay"): 404, apiOf(bobs, ""): 404} {
		friend.get(s, path).want(status)
	}

	// Bob finds the ticket again, is on the guest list, and transfers it.
	b.form(s, "/find", "/find", url.Values{"email": {"bob@example.org"}}).want(200)
	until(t, "the link is emailed", func() bool { return len(w.found.all()) > 0 })
	b.get(s, w.found.link(0)).wantText(held[0].Code).wantNoText(token[3:])
	e, err := s.g.client.Event(t.Context(), s.g.event)
	must(t, err)
	var guests []any
	for row, err := range report.GuestTable(&e, report.Orders(t.Context(), s.g.client, w.vault, s.g.event)).Rows {
		must(t, err)
		guests = append(guests, row[:2]...)
	}
	if want := []any{"Bob Baum", 1, "Ann Vogel", 1}; !slices.Equal(guests, want) {
		t.Errorf("guests: %v, want by surname %v", guests, want)
	}
	b.api(s, "POST", apiOf(bobs, "/tickets/2/transfer"), orders.TransferRequest{Email: "eve@example.org"}).
		wantError(403, "verification_required")
	b.api(s, "POST", apiOf(bobs, "/verification"), orders.VerificationRequest{Email: "ann@example.org"}).want(400)
	b.api(s, "POST", apiOf(bobs, "/verification"), orders.VerificationRequest{Email: "bob@example.org"}).want(204)
	transferOfBob := apiOf(bobs, "/tickets/2/transfer") + "&code=" + w.found.code()
	b.api(s, "POST", transferOfBob, orders.TransferRequest{Email: "eve@example.org"}).want(204)
	b.api(s, "POST", transferOfBob, orders.TransferRequest{Email: "eve@example.org"}).wantError(409, "transfer_pending")
	_, accept = w.emailTo("eve@example.org", "is being transferred to you")
	var eves orders.AcceptResponse
	b.api(s, "POST", apiOf(accept, ""), orders.AcceptRequest{Name: "Eve"}).want(200).into(&eves)
	b.get(s, bobs).want(410)
	w.emailTo("bob@example.org", "was transferred")

	// The cancelled transfer is swept, and a holder is erased by address.
	abandoned, err := person.AbandonedHolds(t.Context(), s.g.client, s.g.event, 100)
	must(t, err)
	eve, err := w.vault.FindByEmail(t.Context(), s.g.client, s.g.event, email.MustParse("eve@example.org"))
	must(t, err)
	order, err := s.g.client.GetOrder(t.Context(), s.g.event, w.order)
	must(t, err)
	if !slices.Equal(abandoned, []holdfast.HoldID{order.Transfers[0].ID.Hold()}) ||
		!slices.Contains(eve, order.Tickets[1].Holder.Hold()) {
		t.Errorf("abandoned: %v, Eve's: %v, of %+v", abandoned, eve, order.Transfers)
	}
	_, err = conn.Of(s.g.client).Submit(t.Context(), s.g.event, &command.Refund{Order: w.order, Reason: holdfast.RefundOrganizer})
	must(t, err)
	w.emailTo("eve@example.org", "no longer valid")
	_, err = person.StoreOf(s.g.client).ErasePersons(t.Context(), eve)
	must(t, err)
	b.get(s, strings.TrimPrefix(eves.URL, "http://shop.test")).wantText("Refunded").wantNoText("<bdi>Eve")
}

func TestAReturnedTicketIsRefundedWhenItsSeatIsSold(t *testing.T) {
	w := newHandoverShop(t)
	b := w.ann
	first := w.tickets(w.link)[0]
	b.get(w.s, below(w.link, "/tickets/1")).wantText("You get", "The organizer keeps €1.50 in fees")
	w.press(w.link, "1", url.Values{"action": {"return"}}).
		wantText("Returned for resale", "Take it back").
		wantNoText(first.Code)
	w.emailTo("ann@example.org", "You have returned")
	w.press(w.link, "1", url.Values{"action": {"withdraw-return"}}).wantText(first.Code)

	b.api(w.s, "POST", apiOf(w.link, "/tickets/1/return"), nil).want(204)
	other := newBrowser(t)
	held := other.hold(w.s, theSeats(first.Seat.Index))
	w.press(w.link, "1", url.Values{"action": {"withdraw-return"}}).wantText("Someone is buying this seat")
	other.api(w.s, "DELETE", "/api/v1/holds/"+held.ID, nil)
	w.buy(newBrowser(t), theSeats(first.Seat.Index), "bob@example.org")
	w.emailTo("ann@example.org", "Your refund")
	var order orders.OrderResponse
	b.api(w.s, "GET", apiOf(w.link, ""), nil).into(&order)
	if order.RefundedMinor+order.OwedMinor() != first.Seat.PriceMinor-150 {
		t.Errorf("refunded %d of a ticket for %d with a fee of 150", order.RefundedMinor+order.OwedMinor(), first.Seat.PriceMinor)
	}
	b.api(w.s, "DELETE", apiOf(w.link, "/tickets/1/return"), nil).wantError(409, "ticket_not_valid")
}

// code returns the confirmation code in the latest email.
func (m *mailbox) code() string {
	all := m.all()
	return regexp.MustCompile(`[A-Z2-7]{5}-[A-Z2-7]{5}`).FindString(all[len(all)-1])
}

// A buyer on another device has only the link, as anybody with a forwarded email has.
func TestAnotherDeviceConfirmsTheAddressBeforeItReturnsATicket(t *testing.T) {
	w := newHandoverShop(t)
	s := w.s
	phone := newBrowser(t)
	change := below(w.link, "/tickets/1")
	verify := phone.get(s, change).want(303).header.Get("Location")
	phone.form(s, verify, change, url.Values{"action": {"return"}}).wantRedirect(verify)
	phone.form(s, verify, verify, url.Values{"email": {"mallory@example.org"}}).want(400)
	if len(w.found.all()) > 0 || !w.tickets(w.link)[0].Valid {
		t.Fatalf("the link alone has returned the ticket, or sent %q", w.found.all())
	}
	phone.form(s, verify, verify, url.Values{"email": {"Ann@example.org"}}).want(200).wantText("We have sent a code")
	phone.form(s, verify, verify, url.Values{"action": {"code"}, "code": {"AAAAA-AAAAA"}}).want(400)
	typed := " " + strings.ToLower(w.found.code())
	phone.form(s, verify, verify, url.Values{"action": {"code"}, "code": {typed}}).wantRedirect(change)
	phone.form(s, change, change, url.Values{"action": {"return"}}).wantRedirect(w.link)
	phone.get(s, w.link).wantText("Returned for resale")
	phone.get(s, below(w.link, "/tickets/2")).want(200)
}

func TestUsableTicketsComeFirstAndUsedOnesStay(t *testing.T) {
	w := newHandoverShop(t)
	tickets := w.tickets(w.link)
	b := newBrowser(t)
	w.press(w.link, "1", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.emailTo("bob@example.org", "is being transferred to you")
	b.form(w.s, accept, accept, url.Values{"name": {"Bob Baum"}}).want(303)
	if first := b.get(w.s, w.link).find(`Ticket number</span> <strong>(.*?)<`); first != tickets[1].Name {
		t.Errorf("the page begins with %s, not with %s", first, tickets[1].Name)
	}

	ref, err := holdfast.ParseTicketName(tickets[1].Name)
	if err != nil {
		t.Fatal(err)
	}
	for _, out := range []bool{false, true} {
		scan := &command.Scan{Scan: organizer.NewScanID(), Ticket: ref, Door: "North", Out: out}
		if err := conn.Of(w.s.cfg.Client).Send(t.Context(), w.s.cachedEvent().Ref, scan); err != nil {
			t.Fatal(err)
		}
	}
	if left := w.tickets(w.link)[1]; left.CanTransfer || left.CanReturn {
		t.Error("the page offers to transfer or return a ticket that has entered and left")
	}
}

func TestTheOrganizersWordsReachBuyersAndFriends(t *testing.T) {
	w := newHandoverShop(t)
	w.press(w.link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.emailTo("bob@example.org", "is being transferred to you")
	bobs := newBrowser(t).form(w.s, accept, accept, url.Values{"name": {"Bob Baum"}}).want(303).header.Get("Location")
	send := func(c command.Command) { must(t, conn.Of(w.s.g.client).Send(t.Context(), w.s.g.event, c)) }

	const words = "Come by <b>tram</b> {title}.\n\nThank you!"
	send(&command.EmailHolders{Subject: "The <car> park {title}", Text: words, Confirm: true})
	for address, want := range map[string]string{"ann@example.org": w.link, "bob@example.org": bobs} {
		m, link := w.emailTo(address, "The <car> park {title}")
		if link != want || !strings.Contains(m.Text, words) || strings.Contains(m.Text, "Total") || m.Tickets != nil {
			t.Errorf("the email to %s has a PDF, or reads:\n%s", address, m.Text)
		}
		if !strings.Contains(m.HTML, "&lt;b&gt;tram") || strings.Contains(m.HTML, "<car>") {
			t.Errorf("the words are not escaped:\n%s", m.HTML)
		}
	}

	send(&command.CancelEvent{Text: "Our singer is ill.", Confirm: true})
	for _, address := range []string{"ann@example.org", "bob@example.org"} {
		if m, _ := w.emailTo(address, "is cancelled"); !strings.Contains(m.Text, "Our singer is ill.") {
			t.Errorf("the cancellation to %s:\n%s", address, m.Text)
		}
	}
}

func TestAFriendAnswersTheQuestionsForTheirTicket(t *testing.T) {
	w := newHandoverShop(t)
	s := w.s
	e, err := s.g.client.Event(t.Context(), s.g.event)
	must(t, err)
	e.Spec.Questions = []eventspec.Question{
		{Name: "guest", Label: "Guest", PerTicket: true, Required: true},
		{Name: "terms", Label: "House rules", Kind: eventspec.AskConsent},
	}
	must(t, conn.Of(s.g.client).Send(t.Context(), s.g.event, &command.PutEvent{ExpectedVersion: e.Version, Spec: e.Spec,
		Confirm: true}))
	w.press(w.link, "2", url.Values{"action": {"transfer"}, "email": {"bob@example.org"}})
	_, accept := w.emailTo("bob@example.org", "is being transferred to you")
	bob := newBrowser(t)
	until(t, "the page asks", func() bool { return strings.Contains(string(bob.get(s, accept).body), `name="answers.guest"`) })
	bob.get(s, accept).wantNoText("House rules")
	bob.form(s, accept, accept, url.Values{"name": {"Bob"}}).want(400).wantText("Please answer this question.")
	guest := strings.Repeat("山", 100)
	own := bob.form(s, accept, accept, url.Values{"name": {"Bob"}, "answers.guest": {guest}}).want(303).header.Get("Location")
	bob.get(s, own).want(200).wantText(guest)
	w.ann.get(s, w.link).want(200).wantNoText(guest)

	e, err = s.g.client.Event(t.Context(), s.g.event)
	must(t, err)
	table := report.TicketTable(&e, report.Orders(t.Context(), s.g.client, w.vault, s.g.event))
	var guests []any
	for row, err := range table.Rows {
		must(t, err)
		guests = append(guests, row[slices.Index(table.Columns, "answer_guest")])
	}
	if !slices.Equal(guests[:2], []any{"", guest}) {
		t.Errorf("the report has the guests %q", guests)
	}
}

func TestABuyerAsksForAnInvoice(t *testing.T) {
	w := newHandoverShop(t)
	if m, _ := w.emailTo("ann@example.org", "Your tickets"); m.Invoice != nil {
		t.Error("an invoice that was not asked for")
	}
	b := newBrowser(t)
	h := b.hold(w.s, bestSeats(1))
	page := "/e/" + w.s.g.event.Name + "/checkout"
	b.get(w.s, page).wantText("I need an invoice")
	b.form(w.s, page, page, url.Values{"email": {"cy@example.org"}, "name": {"Cy"}, "billing.name": {"Cy Ltd"}}).
		wantText("An invoice needs a name and an address", `value="Cy Ltd"`)
	request := checkouthttp.CheckoutRequest{Email: "cy@example.org", Name: "Cy",
		Billing: &organizer.Billing{Name: "Cy Ltd", Address: "1 Quay Street"}}
	w.money.pay(b.checkout(w.s, h, request).ClientSecret, "pm_card_visa")
	b.awaitOrder(w.s, b.confirm(w.s, h).wantPayment("sold").Order, "paid")
	m, link := w.emailTo("cy@example.org", "Your tickets")
	b.get(w.s, link).wantText("Invoice " + strings.TrimSuffix(m.InvoiceName, ".pdf"))
	if download := b.get(w.s, below(link, "/receipts.pdf")).want(200); !slices.Equal(download.body, m.Invoice) {
		t.Error("the email and the page have different invoices")
	}
}

func TestALateCopyOfAReturnOrATransferChangesNothing(t *testing.T) {
	w := newHandoverShop(t)
	send := func(method, change, key string, body any) {
		t.Helper()
		w.ann.api(w.s, method, apiOf(w.link, "/tickets/1/"+change), body, "Idempotency-Key", key).want(204)
	}
	state := func(what, want string) {
		t.Helper()
		o, err := w.s.g.client.GetOrder(t.Context(), w.s.g.event, w.order)
		must(t, err)
		_, isPending := o.PendingTransfer(1, w.s.g.clock.now())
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
