package frontend_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func TestAStatementPaysATransferFromTheCheckout(t *testing.T) {
	b := newTransferBuyer(t)
	b.Cluster.Shards.SetWall(time.Now())
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference)
	const payer = "DE89370400440532013000"
	table := "Date,Amount,Currency,Name,IBAN,Text\n"
	explanations := []string{"Pays a part of " + reference + ": €40.00 is still due.", "Pays " + reference + ". A refund of €5.00 is due.",
		"is paid or cancelled. A refund of €7.00 is due."}
	for i, amount := range []string{"20.00", "45.00", "7.00"} { // a part, too much, and more for the order
		table += fmt.Sprintf("%s,%s,EUR,Ann,%s,tickets %s\n", time.Now().Format(time.DateOnly), amount, payer, reference)
		result := webtest.StaffCall(b.FullShop, organizer.ImportBankStatement,
			organizer.BankImportRequest{Data: []byte(table), Account: "DE02120300000000202051"})
		if result.Booked != 1 || result.Known != i || !strings.HasSuffix(result.Items[i].Explanation, explanations[i]) {
			t.Fatalf("statement %d gives %+v", i+1, result)
		}
	}
	var due []string
	for _, r := range webtest.StaffCall(b.FullShop, organizer.ListBankRefunds, organizer.None{}).Items {
		due = append(due, fmt.Sprint(r.Amount.AmountMinor, " ", r.IBAN))
	}
	if got, want := fmt.Sprint(due), "[500 "+payer+" 700 "+payer+"]"; got != want {
		t.Errorf("the refunds are %s, want %s", got, want)
	}
	order := strings.Replace(b.hold.ID, "hold_", "ord_", 1)
	b.Dashboard(order).WantText("Ann", payer, reference, "Bank transfer received").WantNoText("for the invoice")
	typed := strings.ToLower(reference[:4] + " " + reference[4:])
	found := webtest.StaffCall(b.FullShop, organizer.FindOrders, organizer.FindRequest{Query: typed}).Items
	if len(found) != 1 || found[0].Order.Order != order {
		t.Errorf("the reference finds %+v", found)
	}
	const promise = "back to the account that you paid from"
	b.browser.Get(b.Frontend, b.Link(order)).WantText(promise).WantNoText("contact them")
	emails, _ := b.Settle()
	if last := emails[len(emails)-1].Message.Text; !strings.Contains(last, promise) || strings.Contains(last, "contact them") {
		t.Errorf("the last email reads\n%s", last)
	}
}

func TestAStatementReleasesUnpaidSeatsOnceAllItsMoneyIsKnown(t *testing.T) {
	b := newTransferBuyer(t)
	later := b.Cluster.Shards.Wall().AddDate(0, 0, 30)
	day := func(ago int) string { return later.AddDate(0, 0, -ago).Format(time.DateOnly) }
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference)
	b.Cluster.Shards.SetWall(later)
	balance := func(kind, amount, date string) string {
		return `<Bal><Tp><CdOrPrtry><Cd>` + kind + `</Cd></CdOrPrtry></Tp><Amt Ccy="EUR">` + amount +
			`</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>` + date + `</Dt></Dt></Bal>`
	}
	staff := b.operatorAt(later, "acme")
	stateAfter := func(entry, closing string) string {
		statement := `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt><Id>1</Id>` +
			`<Acct><Id><IBAN>DE02120300000000202051</IBAN></Id><Ccy>EUR</Ccy></Acct>` +
			balance("OPBD", "100.00", day(33)) + balance("CLBD", closing, day(2)) +
			`<Ntry><Amt Ccy="EUR">90.00</Amt><Sts>BOOK</Sts><BookgDt><Dt>` + day(3) + `</Dt></BookgDt>` + entry +
			`</Ntry></Stmt></BkToCstmrStmt></Document>`
		_, err := organizer.ImportBankStatement.Call(t.Context(), staff, organizer.BankImportRequest{Data: []byte(statement)})
		must(t, err)
		b.Cluster.Shards.Advance(time.Second)
		search := organizer.BankTransferSearch{EventRef: organizer.EventRef{Event: "first"}, Reference: reference}
		return webtest.StaffCall(b.FullShop, organizer.ListBankTransfers, search).Items[0].State
	}
	const batch = `<CdtDbtInd>CRDT</CdtDbtInd><NtryDtls><Btch><NbOfTxs>2</NbOfTxs></Btch></NtryDtls>`
	if got := stateAfter(batch, "190.00"); got != "open" {
		t.Errorf("while a batch lacks its parts, the transfer is %s", got)
	}
	if got := stateAfter(`<CdtDbtInd>DBIT</CdtDbtInd>`, "10.00"); got != "expired" {
		t.Errorf("after a statement without its money, the transfer is %s", got)
	}
}

func TestAnOpenEntrySuggestsOnlyTheTransferThatFits(t *testing.T) {
	b := newTransferBuyer(t)
	b.Cluster.Shards.SetWall(time.Now())
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference)
	table := fmt.Sprintf("Date,Amount,Currency,Name,Text\n%[1]s,55.00,EUR,Ann,tickets\n%[1]s,500.00,EUR,Stripe,payout\n",
		time.Now().Format(time.DateOnly))
	webtest.StaffCall(b.FullShop, organizer.ImportBankStatement,
		organizer.BankImportRequest{Data: []byte(table), Account: "DE02120300000000202051"})
	var got []string
	for _, e := range webtest.StaffCall(b.FullShop, organizer.ListBankEntries, organizer.ListRequest{}).Items {
		for _, s := range e.Suggestions {
			got = append(got, fmt.Sprint(e.Name, " ", s.Invoice, " ", s.FitsBy))
		}
	}
	if want := "[Ann " + reference + " [name]]"; fmt.Sprint(got) != want {
		t.Errorf("the suggestions are %s, want %s", got, want)
	}

	const bank = "/dashboard/bank"
	page := b.Owner.Get(b.Frontend, bank)
	b.Owner.Get(b.Frontend, page.Find(`href="([^"]+)">`+reference)).Want(200).WantText("ann@example.org")
	form := url.Values{"entry": {page.Find(`name="entry" value="(\w+)"><input type="hidden" name="orders"`)},
		"orders": {page.Find(`name="orders" value="(\w+)"`)}}
	next := b.Owner.Form(b.Frontend, bank, bank, form).Want(303).Header.Get("Location")
	b.Owner.Get(b.Frontend, next).WantText("Pays a part of " + reference)
	b.nextEmail(holdfast.NotificationPaymentLink, "Please transfer the rest", "€5.00")
}

// operatorAt returns an operator whose clock stands still. organization may be empty.
func (b transferBuyer) operatorAt(now time.Time, organization string) organizer.Caller {
	office := operation.New(operation.Config{DataClient: b.Cluster.Client, Vault: b.Vault, Now: func() time.Time { return now }})
	b.T.Cleanup(office.Close)
	return office.AsOperator(organization)
}

// importEntry books a camt entry of Ann's account, and returns its explanation. A negative amount is a reversal.
func (b transferBuyer) importEntry(euros int, reference string) string {
	b.T.Helper()
	direction := map[bool]string{true: "DBIT", false: "CRDT"}[euros < 0]
	statement := fmt.Sprintf(`<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt>`+
		`<Acct><Id><IBAN>DE02120300000000202051</IBAN></Id><Ccy>EUR</Ccy></Acct><Ntry><Amt Ccy="EUR">%d.00</Amt><CdtDbtInd>%s</CdtDbtInd>`+
		`<RvslInd>%t</RvslInd><Sts>BOOK</Sts><BookgDt><Dt>%s</Dt></BookgDt><NtryDtls><TxDtls><RltdPties><Dbtr><Nm>Ann Payer</Nm></Dbtr>`+
		`<DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct></RltdPties><RmtInf><Ustrd>%s</Ustrd></RmtInf></TxDtls></NtryDtls>`+
		`</Ntry></Stmt></BkToCstmrStmt></Document>`, max(euros, -euros), direction, euros < 0, time.Now().Format(time.DateOnly), reference)
	return webtest.StaffCall(b.FullShop, organizer.ImportBankStatement, organizer.BankImportRequest{Data: []byte(statement)}).Items[0].Explanation
}

func TestAPartPaidTransferShowsWhereverItMatters(t *testing.T) {
	b := newTransferBuyer(t)
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference)
	b.importEntry(40, reference)
	b.Settle()

	ann := organizer.OrderRef{Event: "first", Order: b.hold.ID}
	effects := fmt.Sprint(webtest.StaffCall(b.FullShop, organizer.PreviewErasure, ann).Records[0].Effects)
	if !strings.Contains(effects, "You still owe them €40.00") {
		t.Errorf("an erasure has the effects %s", effects)
	}
	for _, organization := range []string{"acme", ""} {
		data, err := organizer.ExportBuyer.Call(t.Context(), b.operatorAt(time.Now(), organization), ann)
		must(t, err)
		if payers := fmt.Sprint(data.Items[0].Payers); !strings.Contains(payers, "Ann Payer DE89370400440532013000") {
			t.Errorf("for an operator of %q, the export has the payers %s", organization, payers)
		}
	}
	b.Owner.Get(b.Frontend, "/dashboard/events/first/reports/sales.csv").Want(200).
		WantText("part payments of open bank transfers").WantNoText("for you to pay out")

	mine := signInTo(b.FullShop, "ann@example.org")
	for _, site := range []*webtest.Frontend{b.Frontend, serveEdgeOf(b.Frontend)} {
		mine.Get(site, "/find").WantText(reference, "€20.00 arrives by", path).WantNoText("There are no tickets")
	}
	signInTo(b.FullShop, "bob@example.org").Get(b.Frontend, "/find").WantText("There are no tickets").WantNoText(reference)

	webtest.StaffCall(b.FullShop, organizer.CancelEvent, organizer.Cancellation{EventAction: organizer.EventAction{Event: "first"}, Confirm: true})
	if text := b.nextEmail(holdfast.NotificationCancelled, "the event has been cancelled", "€40.00").Text; strings.Contains(text, "too little") {
		t.Errorf("the email says %s", text)
	}
	mine.Get(b.Frontend, "/find").WantNoText("arrives by")
	if got := b.importEntry(20, reference); !strings.HasPrefix(got, "Buys nothing") {
		t.Errorf("the rest is explained as %q", got)
	}
}

func TestABuyerLearnsThatTheirTransferWasReversed(t *testing.T) {
	b := newTransferBuyer(t)
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference)
	b.importEntry(60, reference)
	b.nextEmail(holdfast.NotificationPaid)
	b.importEntry(-60, reference)
	sent := b.nextEmail(holdfast.NotificationPaymentReversed, "Your bank transfer of €60.00 was reversed")
	if strings.Contains(sent.Text, "by mistake") || strings.Contains(sent.Subject, "invoice") {
		t.Errorf("the email says %s\n%s", sent.Subject, sent.Text)
	}
}
