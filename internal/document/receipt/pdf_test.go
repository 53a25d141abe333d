package receipt

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

var keep = flag.String("keep", "", "write the PDFs into this folder, to look at them")

func TestPDFHasThePagesOfTheDocumentsAskedFor(t *testing.T) {
	line := func(kind holdfast.LedgerPartKind, name string, count int, bps uint16, gross, tax int64) holdfast.ReceiptLine {
		return holdfast.ReceiptLine{Kind: kind, Name: name, Count: count,
			Taxed: holdfast.Taxed{TaxBps: bps, GrossMinor: gross, TaxMinor: tax}}
	}
	sale := holdfast.Receipt{Number: "E7-000012", Kind: holdfast.LedgerSale, At: time.UnixMilli(1_800_000_000_000),
		TimeZone: "Europe/Berlin", SellerName: "Stadttheater GmbH", SellerAddress: "Theaterplatz 1, 12345 Neustadt",
		SellerTaxID: "DE123456789", Title: "Hamlet", Starts: time.UnixMilli(1_804_876_200_000), Code: 123456789,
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
	for i := range holdfast.UnitsPerHoldMax {
		long.Lines = append(long.Lines,
			line(holdfast.PartTicket, fmt.Sprint("Tier ", i), 1, 550, 1_000_000_00, 5_213_270))
	}
	all := []holdfast.Receipt{sale, refund, long}
	for _, c := range []struct {
		number, language, name string
		pages                  int
	}{{sale.Number, "en", "E7-000012.pdf", 1}, {"", "de", "receipts-" + sale.Code.String() + ".pdf", 5}} {
		file, name, err := PDF(all, c.number, locale.Find(c.language))
		if err != nil || name != c.name || !bytes.Contains(file, fmt.Appendf(nil, "/Count %d/", c.pages)) {
			t.Errorf("%+v: %s with %d pages, %v", c, name, bytes.Count(file, []byte("/Type/Page/")), err)
		}
		if *keep != "" {
			if err := os.WriteFile(filepath.Join(*keep, c.language+".pdf"), file, 0o600); err != nil {
				t.Error(err)
			}
		}
	}
	if _, _, err := PDF(all, "E7-000013", locale.English); err == nil {
		t.Error("the number of another order's document was accepted")
	}
}
