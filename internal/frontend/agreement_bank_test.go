package frontend_test

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testbank"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// This file has the part of the test of agreement in which the purchase is paid by a transfer from the checkout. Money reaches
// the shop only through the statements of the test's bank account, and SEPA files take it from there.

const (
	buyersIBAN    = "DE89370400440532013000"
	strangersIBAN = "NL91ABNA0417164300" // of other buyers, whose money buys nothing
)

var bankSteps = []historyStep{
	{"the buyer transfers the money again", (*history).payAgain, "refunded", "refund_granted"},
	{"another buyer's money buys nothing", (*history).payForNothing, "", "?"},
	{"pay the refunds with a SEPA file", (*history).payWithFile, "refunded", "refunded"},
}

func TestEverythingAgreesWithTheBank(t *testing.T) {
	others := []string{"refund a ticket", "refund a ticket", "goodwill", "staff exchange", "staff exchange", "the buyer exchanges",
		"staff sell an add-on", "the buyer adds an add-on", "correct the payment method", "pay out"}
	for _, seed := range soak.Seeds(3, 30) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			fees := []string{webtest.WithFees, webtest.WithoutFees}[seed%2]
			file := webtest.TwoDatesFile + strings.Replace(fees, "invoices: true", "invoices: true, bank_transfer: true", 1) +
				"seller: {name: Hall Ltd, pay_to: IBAN " + testbank.IBAN + "}\n"
			h := newHistory(t, int(seed), file, "transfer", "")
			for _, bankStep := range slices.Repeat(bankSteps, 2) {
				if !h.try(bankStep, h.orders[0]) && h.steps < len(bankSteps) {
					t.Errorf("%s was refused", bankStep.name)
				}
				h.try(stepNamed(oneOf(h.random, others...)), oneOf(h.random, h.orders...))
			}
			for _, step := range []historyStep{stepNamed("cancel the date"), bankSteps[2]} {
				h.try(step, h.orders[0])
			}
			if h.unsoldMinor != 0 {
				t.Errorf("the other buyers have not got %d back", h.unsoldMinor)
			}
		})
	}
}

// chooseTransfer holds tickets, chooses a transfer and follows the emailed link.
func (h *history) chooseTransfer(buyer *webtest.Browser, address string, count int) organizer.BankTransfer {
	section := slices.IndexFunc(h.CachedEvent().Spec().Sections, func(s eventspec.Section) bool { return s.Name == "Good" })
	hold := buyer.API(h.Frontend, "POST", "/api/v1/events/first/holds",
		shop.CreateHoldRequest{General: &shop.GeneralRequest{Section: section, Count: count}}).Want(201).Hold()
	buyer.RequestCheckout(h.Frontend, hold, checkouthttp.CheckoutRequest{Name: "Ann", Email: address, Method: "transfer"}).Want(200)
	emails, _ := h.Settle()
	link := transferLink.FindStringSubmatch(webtest.WantEmail(h.T, emails, holdfast.NotificationPaymentLink).Message.Text)
	buyer.Form(h.Frontend, link[0], link[1], url.Values{"action": {"confirm"}, "r": {link[2]}}).WantRedirect(link[1])
	h.Settle()
	return h.findTransfer(link[2])
}

func (h *history) findTransfer(reference string) organizer.BankTransfer {
	search := organizer.BankTransferSearch{EventRef: organizer.EventRef{Event: "first"}, Reference: reference}
	return webtest.StaffCall(h.FullShop, organizer.ListBankTransfers, search).Items[0]
}

// receive puts money on the account, and imports it.
func (h *history) receive(iban, reference string, minor int64) {
	h.account.Receive(testbank.Entry{AmountMinor: minor, IBAN: iban, Text: reference})
	h.till.add("transfer", minor)
	h.importStatement()
}

// importStatement imports all entries so far, and again after the leader has changed.
func (h *history) importStatement() {
	statement, err := h.account.Statement(len(h.account.Entries()))
	must(h.T, err)
	if first := webtest.StaffCall(h.FullShop, organizer.ImportBankStatement, statement); first.Booked+first.Known != len(first.Items) {
		h.T.Errorf("the statement gives %+v", first)
	}
	h.AwaitEmptyOutbox() // a new leader would have an email sent again, and that could arrive in the next step
	h.Cluster.Shards.StepDown()
	if again := webtest.StaffCall(h.FullShop, organizer.ImportBankStatement, statement); again.Known != len(again.Items) {
		h.T.Errorf("the same statement again gives %+v", again)
	}
}

// buyByTransfer pays in two parts, of which the second may be too much. The books must agree before there is an order.
func (h *history) buyByTransfer() {
	h.Cluster.Shards.SetWall(time.Now())
	_, err := conn.Of(h.Cluster.Client).SubmitToShard(h.T.Context(), h.Cluster.Event.Shard, &command.Subscribe{Emails: true})
	must(h.T, err)
	h.buyer = webtest.NewBrowser(h.T)
	transfer := h.chooseTransfer(h.buyer, "ann@example.org", 3)
	h.unsoldMinor = oneOf(h.random, 1, 20_00, transfer.Amount.AmountMinor-1)
	h.receive(buyersIBAN, transfer.Reference, h.unsoldMinor)
	emails, _ := h.Settle()
	rest := transfer.Amount.AmountMinor - h.unsoldMinor
	webtest.WantEmail(h.T, emails, holdfast.NotificationPaymentLink, webtest.Euros(rest))
	h.compareBooks(0)
	if reported := h.cashReports(); !maps.Equal(reported, h.till) {
		h.T.Errorf("the bank has %v, and the cash reports %v", h.till, reported)
	}

	h.unsoldMinor = 0
	h.receive(buyersIBAN, transfer.Reference, rest+oneOf[int64](h.random, 0, 7_50))
	h.orders = []string{h.findTransfer(transfer.Reference).Order}
}

func (h *history) payAgain(o *holdfast.Order) error {
	h.receive(buyersIBAN, h.account.Entries()[0].Text, o.Amount.AmountMinor)
	return nil
}

// payForNothing has another buyer send a part before staff cancel their transfer, and perhaps the rest afterwards.
func (h *history) payForNothing(*holdfast.Order) error {
	if h.isOver {
		return errSkipped
	}
	transfer := h.chooseTransfer(webtest.NewBrowser(h.T), "bob@example.org", 1)
	send := func(minor int64) {
		h.unsoldMinor += minor
		h.receive(strangersIBAN, transfer.Reference, minor)
		h.Settle()
	}
	send(10_00)
	h.compareAll()
	hold, err := holdfast.ParseHoldID(transfer.Hold)
	must(h.T, err)
	must(h.T, conn.Of(h.Cluster.Client).Send(h.T.Context(), h.Dates[0], &command.CancelPaymentLink{Hold: hold}))
	if h.random.IntN(2) == 0 {
		send(transfer.Amount.AmountMinor - 10_00)
	}
	h.Settle()
	return nil
}

// payWithFile has the bank execute a file. Staff confirm that, or leave it to the statement.
func (h *history) payWithFile(*holdfast.Order) error {
	due := webtest.StaffCall(h.FullShop, organizer.ListBankRefunds, organizer.None{}).Items
	if !slices.ContainsFunc(due, func(r organizer.BankRefund) bool { return r.Obstacle == "" }) {
		return errSkipped
	}
	file := organizer.RefundFileRef{File: webtest.StaffCall(h.FullShop, organizer.CreateRefundFile, organizer.RefundFileRequest{}).ID}
	debits, err := h.account.Execute(webtest.StaffCall(h.FullShop, organizer.DownloadRefundFile, file))
	must(h.T, err)
	for _, debit := range debits {
		h.till.add("transfer", debit.AmountMinor)
		if debit.IBAN == strangersIBAN {
			h.unsoldMinor += debit.AmountMinor
		}
	}
	if h.random.IntN(2) == 0 {
		webtest.StaffCall(h.FullShop, organizer.ConfirmRefundFile, file)
	}
	h.importStatement()
	return nil
}
