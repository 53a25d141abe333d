package frontend_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/client/ticket"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// groupFile has room for two groups of the largest size on each date. A ticket costs 11.50 with its fee.
const groupFile = `name: gala
title: Gala
organization: acme
venue: {name: Hall, time_zone: UTC}
currency: eur
dates: [{starts: 2091-05-02 20:00, name: first}, {starts: 2091-05-03 20:00, name: second}]
tiers: [{name: Stalls, price: "10.00"}]
sections: [{name: Stalls, tier: Stalls, rows: "A-T x 30"}]
exchanges: {enabled: true}
transfers: {enabled: true}
checkout: {mode: test, account: acct_sandbox, invoices: true, tax: {percent: 7, included: true}, fees: {per_seat: "1.50"}}
`

// A school has bought size tickets in one order.
type school struct {
	*webtest.FullShop
	size  int
	order organizer.Order
}

func newSchool(t *testing.T, size int) *school {
	s := &school{FullShop: webtest.NewFullShop(t, groupFile), size: size}
	service := operation.New(operation.Config{DataClient: s.Cluster.Client, Vault: s.Vault, NoRateLimit: true,
		PaymentLinkPath: webtest.Secrets.PaymentLinkPath, OrderPath: webtest.Secrets.StaffOrderPath,
		Signer: func(ctx context.Context) (*ticketcode.Signer, error) {
			return webtest.Secrets.TicketSigner(ctx, s.Cluster.Client)
		}})
	t.Cleanup(service.Close)
	s.Staff = service.AsOperator("acme")
	return s
}

// step runs a part of the test, and logs how long it took.
func (s *school) step(name string, run func()) {
	start := time.Now()
	run()
	s.T.Logf("%s: %v", name, time.Since(start).Round(time.Millisecond))
}

func (s *school) ref() organizer.OrderRef {
	return organizer.OrderRef{Event: s.order.Event, Order: s.order.Order}
}

func (s *school) action() organizer.OrderAction { return s.Action(s.order.Order) }

func (s *school) lastTicket() string { return fmt.Sprint(s.order.Code, "-", s.size) }

func (s *school) download(file organizer.File) []byte {
	var b bytes.Buffer
	must(s.T, file.Write(&b))
	return b.Bytes()
}

func (s *school) wantValid(count int) {
	s.T.Helper()
	valid := 0
	for _, t := range s.Show(s.order.Order).Tickets {
		if t.Status == "valid" {
			valid++
		}
	}
	if valid != count {
		s.T.Errorf("%d valid tickets, want %d", valid, count)
	}
}

func ticketNumbers(from, to int) (numbers []string) {
	for n := from; n <= to; n++ {
		numbers = append(numbers, fmt.Sprint(n))
	}
	return numbers
}

func TestTheLifeOfALargeOrder(t *testing.T) {
	for _, size := range []int{90, holdfast.UnitsPerOrderMax} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			s := newSchool(t, size)
			s.step("sale", s.buyByInvoice)
			s.step("email and webhook", s.getEmail)
			s.step("invoice and payment", s.payInvoice)
			s.step("PDF", s.printTickets)
			s.step("pages", s.openPages)
			s.step("door", s.passTheDoor)
			s.step("export", s.export)
			s.step("reseat", s.reseatAll)
			s.step("exchange", s.exchangeAll)
			s.step("transfer", s.transferLast)
			s.step("refund", s.refundMost)
			s.step("cancellation", s.loseTheEvent)
		})
	}
}

func (s *school) buyByInvoice() {
	s.order = webtest.StaffCall(s.FullShop, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{Best: s.size}, By: "invoice", Name: "Ann", Email: "ann@example.org",
		Billing: &organizer.Billing{Name: "Hill School", Address: "1 Hill Road"}, TotalMinor: new(int64(s.size) * 11_50)})
	rows := map[string]bool{}
	for _, t := range s.order.Tickets {
		rows[t.Seat.Row] = true
	}
	if len(s.order.Tickets) != s.size || len(rows) != (s.size+29)/30 {
		s.T.Fatalf("%d tickets in the rows %v", len(s.order.Tickets), rows)
	}
}

func (s *school) getEmail() {
	emails, hooks := s.Settle()
	m := webtest.WantEmail(s.T, emails, holdfast.NotificationInvoiced, s.order.Code).Message
	// Email programs cut long messages, so what the reader must do comes early.
	if button := strings.Index(m.HTML, `class="button"`); button < 0 || button > 50_000 || strings.Count(m.Text, "Stalls, row") != s.size {
		s.T.Errorf("the email has its button at %d, and reads\n%s", button, m.Text)
	}
	if len(m.Invoice) == 0 || len(hooks) != 1 {
		s.T.Errorf("the invoice has %d bytes, and there are %d webhooks", len(m.Invoice), len(hooks))
	}
}

func (s *school) payInvoice() {
	receipts := webtest.StaffCall(s.FullShop, organizer.GetReceipts, s.ref()).Receipts
	if len(receipts) != 1 || int(receipts[0].Lines[0].Count) != s.size {
		s.T.Errorf("the invoices are %+v", receipts)
	}
	if paid := webtest.StaffCall(s.FullShop, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: s.action()}); paid.Status != "paid" {
		s.T.Errorf("the order is %s", paid.Status)
	}
	s.Settle()
}

func (s *school) printTickets() {
	request := organizer.TicketsPrintRequest{PrintRequest: organizer.PrintRequest{OrderRef: s.ref()}, Paper: "stock"}
	pdf := s.download(webtest.StaffCall(s.FullShop, organizer.PrintTickets, request))
	s.T.Logf("the PDF has %d bytes", len(pdf))
	if !bytes.Contains(pdf, fmt.Appendf(nil, "/Count %d", s.size)) {
		s.T.Errorf("the PDF of %d bytes does not have %d pages", len(pdf), s.size)
	}
}

func (s *school) openPages() {
	s.Dashboard(s.order.Order).WantText(s.order.Code)
	page := webtest.NewBrowser(s.T).Get(s.Frontend, s.Link(s.order.Order)).Want(200).WantText(s.lastTicket())
	s.T.Logf("the buyer's page has %d bytes", len(page.Body))
}

func (s *school) passTheDoor() {
	first := organizer.EventRef{Event: "first"}
	code := webtest.StaffCall(s.FullShop, organizer.GetTickets, s.ref()).Tickets[s.size-1].Code
	var doorList organizer.DoorList
	unpacked, err := gzip.NewReader(bytes.NewReader(s.download(webtest.StaffCall(s.FullShop, organizer.GetDoorList, first))))
	must(s.T, err)
	must(s.T, json.NewDecoder(unpacked).Decode(&doorList))
	list, err := ticket.NewList(doorList)
	must(s.T, err)
	verifier, err := ticket.NewVerifier(doorList.Keys[0])
	must(s.T, err)
	read, err := verifier.Verify(code)
	must(s.T, err)
	if verdict := list.Scan(read, ticket.Door{}); read.String() != s.lastTicket() || !verdict.Passes() {
		s.T.Errorf("offline, %s is %s", read, verdict)
	}
	request := organizer.ScanRequest{EventAction: organizer.EventAction{Event: "first"}, Code: code, Door: "North"}
	scan := webtest.StaffCall(s.FullShop, organizer.ScanTicket, request)
	if !scan.Passes || scan.Ticket != s.lastTicket() {
		s.T.Errorf("the scan is %+v", scan)
	}
	request.Code = ""
	request.Ticket = s.lastTicket()
	if again := webtest.StaffCall(s.FullShop, organizer.ScanTicket, request); again.Passes {
		s.T.Errorf("the second scan is %+v", again)
	}
	var undo organizer.ScanRef
	undo.Event = "first"
	undo.Scan = scan.ID
	webtest.StaffCall(s.FullShop, organizer.UndoScan, undo)
	found := webtest.StaffCall(s.FullShop, organizer.FindGuests, organizer.GuestSearch{EventRef: first, Text: s.order.Code})
	if len(found.Guests) != s.size || found.More {
		s.T.Errorf("the door finds %d tickets", len(found.Guests))
	}
}

func (s *school) export() {
	request := organizer.OrderExport{EventRef: organizer.EventRef{Event: "first"}, Format: "csv"}
	csv := string(s.download(webtest.StaffCall(s.FullShop, organizer.ExportOrders, request)))
	if rows := strings.Count(csv, ",ticket,valid,"); rows != s.size || !strings.Contains(csv, s.lastTicket()) {
		s.T.Errorf("the export has %d tickets, or lacks the last", rows)
	}
}

func (s *school) reseatAll() {
	request := organizer.ReseatRequest{OrderAction: s.action(), Tickets: ticketNumbers(1, s.size)}
	for i := range s.size {
		request.To = append(request.To, fmt.Sprintf("Stalls/%c/%d", 'K'+i/30, 1+i%30))
	}
	if last := webtest.StaffCall(s.FullShop, organizer.Reseat, request).Tickets[s.size-1]; last.Seat.Row < "K" || last.Version == 0 {
		s.T.Errorf("the last ticket is %+v", last)
	}
	s.Settle()
}

func (s *school) exchangeAll() {
	changed := webtest.StaffCall(s.FullShop, organizer.ChangeOrder, organizer.ChangeRequest{OrderAction: s.action(), All: true,
		Date: "second", Selection: organizer.Selection{Best: s.size}})
	s.wantValid(0)
	s.order = changed
	s.wantValid(s.size)
	s.Settle()
}

func (s *school) transferLast() {
	link := s.Link(s.order.Order)
	page := webtest.Below(link, fmt.Sprint("/tickets/", s.size))
	b := webtest.NewBrowser(s.T)
	verify := b.Get(s.Frontend, page).Want(303).Header.Get("Location")
	b.Form(s.Frontend, verify, verify, url.Values{"email": {"ann@example.org"}})
	code := s.awaitInEmail(`\b[A-Z2-7]{5}-[A-Z2-7]{5}\b`)
	b.Form(s.Frontend, verify, verify, url.Values{"action": {"code"}, "code": {code}}).WantRedirect(page)
	b.Form(s.Frontend, page, page, url.Values{"action": {"transfer"}, "email": {"bob@example.org"}}).Want(303)
	accept := s.awaitInEmail(`(?m)/\S+\?t=\S+$`)
	webtest.NewBrowser(s.T).Form(s.Frontend, accept, accept, url.Values{"name": {"Bob"}}).Want(303)
	if last := s.Show(s.order.Order).Tickets[s.size-1]; !last.Transferred {
		s.T.Errorf("the last ticket is %+v", last)
	}
	s.Settle()
}

// awaitInEmail returns the first match of a pattern in the next emails.
func (s *school) awaitInEmail(pattern string) (match string) {
	webtest.Until(s.T, "an email has "+pattern, func() bool {
		emails, _ := s.Settle()
		for _, email := range emails {
			match = cmp.Or(match, regexp.MustCompile(pattern).FindString(email.Message.Text))
		}
		return match != ""
	})
	return match
}

func (s *school) refundMost() {
	const kept = 10
	refunded := webtest.StaffCall(s.FullShop, organizer.Refund,
		organizer.RefundRequest{OrderAction: s.action(), Tickets: ticketNumbers(kept+1, s.size)})
	if want := int64(s.size-kept) * 11_50; len(refunded.Refunds) != 1 || refunded.Refunds[0].AmountMinor != want {
		s.T.Errorf("the refunds are %+v, want one of %d", refunded.Refunds, want)
	}
	s.wantValid(kept)
	s.Settle()
}

func (s *school) loseTheEvent() {
	var cancel organizer.Cancellation
	cancel.Event = "second"
	cancel.Confirm = true
	webtest.StaffCall(s.FullShop, organizer.CancelEvent, cancel)
	s.wantValid(0)
}

func TestALargeOrderIsPaidThroughALink(t *testing.T) {
	s := newSchool(t, holdfast.UnitsPerOrderMax)
	link := webtest.StaffCall(s.FullShop, organizer.SendPaymentLink, organizer.PaymentLinkRequest{
		EventAction: organizer.EventAction{Event: "first"}, Selection: organizer.Selection{Best: s.size}, Email: "ann@example.org"})
	emails, _ := s.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationPaymentLink, "€2,875.00")
	b := webtest.NewBrowser(t)
	b.Get(s.Frontend, pathOfLink(link)).WantText("€2,875.00")
	s.order = s.Show(payLink(s.FullShop, link, checkouthttp.CheckoutRequest{Name: "Ann", Email: "ann@example.org"}))
	s.wantValid(s.size)
	webtest.StaffCall(s.FullShop, organizer.Refund, organizer.RefundRequest{OrderAction: s.action(), All: true})
	s.Settle()
	s.wantValid(0)
}

// payLink pays for a link's sale by card, and returns the order.
func payLink(s *webtest.FullShop, link organizer.PaymentLink, details checkouthttp.CheckoutRequest) string {
	s.T.Helper()
	_, token, _ := strings.Cut(link.URL, "?")
	hold := "/api/v1/holds/" + link.Hold
	b := webtest.NewBrowser(s.T)
	var begun checkouthttp.CheckoutResponse
	b.API(s.Frontend, "POST", hold+"/checkout?"+token, details).Want(200).Into(&begun)
	s.Bank.Pay(begun.ClientSecret, "pm_card_visa")
	order := b.API(s.Frontend, "POST", hold+"/confirm?"+token, nil).WantPayment("sold").Order
	s.Settle()
	return order
}

func TestTheTillSellsALargeGroupAndCancelsItsInvoice(t *testing.T) {
	s := newSchool(t, holdfast.UnitsPerOrderMax)
	const till = "/dashboard/events/first/sell"
	add := url.Values{"do": {"add"}, "option": {"Best seats"}, "count": {"251"}}
	s.Owner.Form(s.Frontend, till, till, add).WantText("1 to 250 tickets")
	add.Set("count", "250")
	basket, err := url.Parse(s.Owner.Form(s.Frontend, till, till, add).Want(303).Header.Get("Location"))
	must(t, err)
	hold := basket.Query().Get("hold")
	add.Set("hold", hold)
	add.Set("count", "1")
	s.Owner.Form(s.Frontend, basket.String(), till, add).WantText("250")
	s.Owner.Form(s.Frontend, basket.String(), till+"/complete", url.Values{"hold": {hold}, "by": {"invoice"}, "name": {"Hill School"},
		"total": {"287500"}}).Want(303)
	s.order = s.Show(strings.Replace(hold, "hold_", "ord_", 1))
	s.wantValid(s.size)
	webtest.StaffCall(s.FullShop, organizer.CancelInvoice, organizer.InvoiceCancellation{OrderAction: s.action()})
	s.wantValid(0)
}
