package frontend_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func TestAStatementPaysATransferFromTheCheckout(t *testing.T) {
	b := newTransferBuyer(t)
	b.Cluster.Shards.SetWall(time.Now())
	path, reference := b.choose("ann@example.org")
	b.confirm(path, reference)
	const payer = "DE89370400440532013000"
	table := "Date,Amount,Currency,Name,IBAN,Text\n"
	for i, amount := range []string{"20.00", "45.00", "7.00"} { // a part, too much, and more for the order
		table += fmt.Sprintf("%s,%s,EUR,Ann,%s,tickets %s\n", time.Now().Format(time.DateOnly), amount, payer, reference)
		result := webtest.StaffCall(b.FullShop, organizer.ImportBankStatement,
			organizer.BankImportRequest{Data: []byte(table), Account: "DE02120300000000202051"})
		if result.Booked != 1 || result.Known != i {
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
	b.Dashboard(order).WantText("Ann", payer)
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
	stateAfter := func(entry, closing string) string {
		statement := `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt><Id>1</Id>` +
			`<Acct><Id><IBAN>DE02120300000000202051</IBAN></Id><Ccy>EUR</Ccy></Acct>` +
			balance("OPBD", "100.00", day(33)) + balance("CLBD", closing, day(2)) +
			`<Ntry><Amt Ccy="EUR">90.00</Amt><Sts>BOOK</Sts><BookgDt><Dt>` + day(3) + `</Dt></BookgDt>` + entry +
			`</Ntry></Stmt></BkToCstmrStmt></Document>`
		webtest.StaffCall(b.FullShop, organizer.ImportBankStatement, organizer.BankImportRequest{Data: []byte(statement)})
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
}
