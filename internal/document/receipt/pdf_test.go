package receipt

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

var (
	keep    = flag.String("keep", "", "write the PDFs into this folder, to look at them")
	readers = flag.Bool("readers", false, "also read the PDFs with Debian's poppler-utils")
)

func TestPDFHasThePagesOfTheDocumentsAskedFor(t *testing.T) {
	line := func(kind holdfast.LedgerPartKind, name string, count int, bps uint16, gross, tax int64) holdfast.ReceiptLine {
		return holdfast.ReceiptLine{Kind: kind, Name: name, Count: count,
			Taxed: holdfast.Taxed{TaxBps: bps, GrossMinor: gross, TaxMinor: tax}}
	}
	sale := holdfast.Receipt{Number: "E7-000012", Kind: holdfast.LedgerSale, At: time.UnixMilli(1_800_000_000_000),
		TimeZone: "Europe/Berlin", SellerName: "Stadttheater GmbH", SellerAddress: "Theaterplatz 1, 12345 Neustadt",
		SellerTaxID: "DE123456789", Title: "Hamlet", Starts: time.UnixMilli(1_804_876_200_000), Code: 123456789,
		Shares:   []holdfast.TenderShare{{Tender: holdfast.TenderOnline}},
		SaleKind: holdfast.SoldByPayment, Currency: "eur", Lines: []holdfast.ReceiptLine{
			line(holdfast.PartTicket, "Stalls, Adult", 2, 700, 9800, 641),
			line(holdfast.PartTicket, "Parking", 1, 1900, 800, 128), line(holdfast.PartOrderFee, "", 0, 1900, 400, 64)}}
	refund := sale
	long := sale
	refund.Kind = holdfast.LedgerRefund
	refund.Corrects = sale.Number
	refund.Number = "E7-000031"
	refund.Test = true
	refund.Lines = []holdfast.ReceiptLine{line(holdfast.PartTicket, "Stalls, Adult", 1, 700, -4900, -321),
		line(holdfast.PartOrderFee, "", 0, 1900, -200, -32), line(holdfast.PartKeptFees, "", 0, 1900, 200, 32)}
	long.Number = "E7-000032"
	long.Lines = nil
	for i := range holdfast.UnitsPerOrderMax {
		long.Lines = append(long.Lines,
			line(holdfast.PartTicket, fmt.Sprint("Tier ", i), 1, 550, 1_000_000_00, 5_213_270))
	}
	all := []holdfast.Receipt{sale, refund, long}
	for _, c := range []struct {
		number, language, name string
		pages                  int
	}{{sale.Number, "en", "E7-000012.pdf", 1}, {"", "de", "receipts-" + sale.Code.String() + ".pdf", 12}} {
		made, err := PDF(all, c.number, person.Person{}, locale.Find(c.language))
		missingvalue.Check(t, "the receipt in "+c.language, "application/pdf", made.Content)
		file := made.Content
		name := made.Name
		if err != nil || name != c.name || !bytes.Contains(file, fmt.Appendf(nil, "/Count %d/", c.pages)) {
			t.Errorf("%+v: %s with %d pages, %v", c, name, bytes.Count(file, []byte("/Type/Page/")), err)
		}
		if *keep != "" {
			if err := os.WriteFile(filepath.Join(*keep, c.language+".pdf"), file, 0o600); err != nil {
				t.Error(err)
			}
		}
	}
	if _, err := PDF(all, "E7-000013", person.Person{}, locale.English); err == nil {
		t.Error("the number of another order's document was accepted")
	}
}

// invoice is that of a school, which has yet to pay.
func invoice() (holdfast.Receipt, person.Person) {
	r := holdfast.Receipt{Number: "E7-000012", Kind: holdfast.LedgerSale, At: time.UnixMilli(1_800_000_000_000),
		TimeZone: "Europe/Berlin", SellerName: "Stadttheater GmbH", SellerAddress: "Theaterplatz 1, 12345 Neustadt",
		SellerTaxID: "DE123456789", Due: time.UnixMilli(1_801_263_600_000), PayTo: "IBAN DE02 1203 0000 0000 2020 51",
		Title: "Hamlet", Starts: time.UnixMilli(1_804_876_200_000), Code: 123456789, SaleKind: holdfast.SoldByInvoice,
		Shares:   []holdfast.TenderShare{{Tender: holdfast.TenderInvoice}},
		Currency: "eur", Lines: []holdfast.ReceiptLine{
			{Kind: holdfast.PartTicket, Name: "Stalls, Pupil", Count: 28,
				Taxed: holdfast.Taxed{TaxBps: 700, GrossMinor: 33600, TaxMinor: 2198}},
			{Kind: holdfast.PartOrderFee, Taxed: holdfast.Taxed{TaxBps: 1900, GrossMinor: 400, TaxMinor: 64}},
		}}
	school := person.Billing{Name: "Hill School", Address: "1 Hill Road, Portside", TaxID: "GB987654321"}
	return r, person.Person{Name: "Steffi Meier", Billing: school}
}

func TestTheWordsOfDocuments(t *testing.T) {
	r, buyer := invoice()
	en := locale.English
	credit := func(minor int64) holdfast.ReceiptLine {
		return holdfast.ReceiptLine{Kind: holdfast.PartCredit, Taxed: holdfast.Taxed{GrossMinor: minor}}
	}
	withoutBank := r
	withoutBank.PayTo = ""
	for want, got := range map[string]any{
		"Invoice 1":        Heading(holdfast.LedgerSale, "1", person.IsInvoice(holdfast.SoldByInvoice, person.Person{}), en),
		"Invoice 2":        Heading(holdfast.LedgerSale, "2", person.IsInvoice(holdfast.SoldByPayment, buyer), en),
		"Receipt 3":        Heading(holdfast.LedgerSale, "3", person.IsInvoice(holdfast.SoldForCash, person.Person{Name: "Ann"}), en),
		"Credit note 4":    Heading(holdfast.LedgerRefund, "4", true, en),
		"Already refunded": LineText(&holdfast.Receipt{Kind: holdfast.LedgerRefund}, credit(1), en),
		"Price reduction":  LineText(&holdfast.Receipt{Kind: holdfast.LedgerRefund}, credit(-1), en),
		"receipt":          Kind(&r),
		// The day is the venue's: in UTC it is still the 29th.
		"[Please pay €1.00 by 30 January 2027, quoting the reference E7-000012.]": demand(&withoutBank,
			holdfast.Money{AmountMinor: 100, Currency: "eur"}, en),
		"[Pay to: IBAN DE02 1203 0000 0000 2020 51 Account holder: Stadttheater GmbH]": demand(&r, holdfast.Money{}, en)[1:],
		"[Kontoinhaber: Stadttheater GmbH]":                                            demand(&r, holdfast.Money{}, locale.Find("de"))[2:],
		"[Account holder: New Ltd]": demand(&holdfast.Receipt{SellerName: "Old Ltd", AccountHolder: "New Ltd", Due: r.Due,
			PayTo: r.PayTo}, holdfast.Money{}, en)[2:],
	} {
		if fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
	r.SellerName = "みどり劇場"
	if file, err := PDF([]holdfast.Receipt{r}, "", buyer, en); err != nil || len(file.Missing) != 5 {
		t.Errorf("missing: %q, %v, want len(file.Missing) = 5", file.Missing, err)
	}
}

func TestOtherProgramsReadAnInvoice(t *testing.T) {
	if !*readers {
		t.Skip("needs -readers")
	}
	open, school := invoice()
	open.DueMinor = 340_00
	partly := open
	partly.PaidMinor = 100_00
	partly.DueMinor = 240_00
	settled := open
	settled.PaidMinor = 340_00
	settled.PaidAt = open.Due
	settled.DueMinor = 0
	online := open
	online.DueMinor = 0
	online.SaleKind = holdfast.SoldByPayment
	online.Shares = []holdfast.TenderShare{{Tender: holdfast.TenderOnline}}
	online.Due = time.Time{}
	online.PayTo = ""
	credit := online
	credit.Kind = holdfast.LedgerRefund
	credit.Corrects = "E7-000003"
	credit.Test = true
	credit.Lines = credit.Lines[:1]
	for name, c := range map[string]struct {
		document   holdfast.Receipt
		buyer      person.Person
		has, lacks []string
	}{
		"open": {open, school, []string{"Stadttheater GmbH Theaterplatz 1, 12345 Neustadt Tax ID: DE123456789 Billed to " +
			"Hill School 1 Hill Road, Portside Tax ID: GB987654321 Invoice E7-000012", "Due on 30 January 2027",
			"Event date Friday, 12 March 2027, 19:30", "Please pay €340.00 by 30 January 2027", "Pay to: IBAN DE02",
			"Account holder: Stadttheater GmbH",
			"28 × Stalls, Pupil 7% €314.02 €21.98 €336.00 Fees 19% €3.36 €0.64 €4.00 Total €317.38 €22.62 €340.00 By tax rate"},
			[]string{"Steffi", "is paid", "test mode", "Corrects"}},
		"partly":  {partly, school, []string{"We have received €100.00 so far.", "Please pay €240.00"}, []string{"is paid"}},
		"settled": {settled, school, []string{"This invoice is paid."}, []string{"Please pay"}},
		"named":   {open, person.Person{Name: school.Name}, []string{"Billed to Steffi Meier Invoice"}, nil},
		"paid":    {online, school, []string{"Invoice E7", "This invoice is paid."}, []string{"Please pay", "Due on"}},
		"receipt": {online, person.Person{Name: school.Name}, []string{"Receipt E7"}, []string{"Billed", "Steffi", "is paid"}},
		"credit": {credit, school, []string{"Hill School", "Credit note E7-000012", "test mode", "Corrects Invoice E7-000003",
			"Reason Refund"}, []string{"is paid", "By tax rate"}},
	} {
		file, err := PDF([]holdfast.Receipt{c.document}, "", c.buyer, locale.English)
		path := filepath.Join(cmp.Or(*keep, t.TempDir()), name+".pdf")
		if err = cmp.Or(err, os.WriteFile(path, file.Content, 0o600)); err != nil {
			t.Fatal(err)
		}
		missingvalue.Check(t, name, "application/pdf", file.Content)
		out, err := exec.Command("pdftotext", "-layout", path, "-").Output()
		text := strings.Join(strings.Fields(string(out)), " ")
		for _, part := range slices.Concat(c.has, c.lacks) {
			if want := slices.Contains(c.has, part); err != nil || strings.Contains(text, part) != want {
				t.Errorf("%s: %q should be there: %t; %v\n%s", name, part, want, err, text)
			}
		}
	}
}

func TestADocumentNamesHowItsOwnMoneyMoved(t *testing.T) {
	r := holdfast.Receipt{SaleKind: holdfast.SoldByCard, Kind: holdfast.LedgerRefund, Shares: []holdfast.TenderShare{
		{Tender: holdfast.TenderOnline}, {Tender: holdfast.TenderCash}, {Tender: holdfast.TenderCash}, {Tender: holdfast.TenderRefundDue}}}
	if got := methodText(&r, locale.English); got != "Online, Cash" {
		t.Errorf("the credit note says %q, want %q", got, "Online, Cash")
	}
}
