package receipt

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestADonationHasAPageOfItsOwn(t *testing.T) {
	sale, buyer := invoice()
	sale.DueMinor = 0
	sale.DonationMinor = 500
	returned := holdfast.Receipt{Number: "E7-000013", Kind: holdfast.LedgerRefund, Currency: "eur", DonationMinor: -500}
	file, err := PDF([]holdfast.Receipt{sale, returned}, "", buyer, locale.Find("de"))
	if err != nil || !bytes.Contains(file.Content, fmt.Appendf(nil, "/Count %d/", 3)) {
		t.Errorf("want an invoice, a confirmation and its return: %d pages, %v", bytes.Count(file.Content, []byte("/Type/Page/")), err)
	}
	if *keep != "" {
		if err := os.WriteFile(filepath.Join(*keep, "donation.pdf"), file.Content, 0o600); err != nil {
			t.Error(err)
		}
	}
}
