package receipt

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestEachStateOfAnInvoiceNamesItsOwnDay(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, time.January, n, 12, 0, 0, 0, time.UTC) }
	for paidMinor, want := range map[int64]string{0: "€10.00 by 30 January", 4_00: "€6.00 by 30 January", 10_00: "€10.00 by 20 January"} {
		r := holdfast.Receipt{Currency: "eur", At: day(10), PaidAt: day(20), Due: day(30), PaidMinor: paidMinor, DueMinor: 10_00 - paidMinor}
		if got := strings.Join(paymentTexts(&r, true, locale.English), " "); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestEachPaymentMethodIsNamedOnce(t *testing.T) {
	r := holdfast.Receipt{Kind: holdfast.LedgerSale, Shares: []holdfast.TenderShare{
		{Tender: holdfast.TenderOnline}, {Tender: holdfast.TenderVoucher}, {Tender: holdfast.TenderOnline, IsDonation: true}}}
	if got := methodText(&r, locale.English); got != "Online, Gift voucher" {
		t.Errorf("the methods are %q", got)
	}
}

func TestCreditIsIssuedAndNotPaid(t *testing.T) {
	amount := holdfast.Taxed{GrossMinor: 6_50}
	r := holdfast.Receipt{Kind: holdfast.LedgerSale, SaleKind: holdfast.SoldAsCredit, ForVouchers: true, Currency: "eur",
		Lines:  []holdfast.ReceiptLine{{Kind: holdfast.PartTicket, Name: holdfast.CreditName, Count: 1, Taxed: amount}},
		Shares: []holdfast.TenderShare{{Tender: holdfast.TenderVoucher, Taxed: amount}}}
	en := locale.English
	got := strings.Join(append(paymentTexts(&r, false, en), methodText(&r, en), itemText(&r, r.Lines[0], en)), "|")
	if want := "Issued as credit for a refund: €6.50.|Refund as credit|1 × Store credit"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAVoucherIsNamedInTheReadersLanguage(t *testing.T) {
	r := holdfast.Receipt{Kind: holdfast.LedgerSale, ForVouchers: true, Currency: "eur"}
	for name, want := range map[string]string{"Voucher for €25.00": "2 × Gutschein über 25,00", "Birthday voucher": "2 × Birthday voucher"} {
		line := holdfast.ReceiptLine{Kind: holdfast.PartTicket, Name: name, Count: 2, Taxed: holdfast.Taxed{GrossMinor: 50_00}}
		if got := itemText(&r, line, locale.Find("de")); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
