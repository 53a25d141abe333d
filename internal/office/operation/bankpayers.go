package operation

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// readPayers returns the known payers of an order. They are erased with its buyer, and deleted with their bank entries.
func readPayers(c *Call, in *organizer.OrderRef) (known []pagedata.Payer, _ error) {
	o, err := c.Order(in.Order)
	if err != nil || c.Vault == nil {
		return nil, err
	}
	var ids []holdfast.BankEntryID
	for _, p := range o.Payments {
		if p.BankEntry != (holdfast.BankEntryID{}) {
			ids = append(ids, p.BankEntry)
		}
	}
	entries, err := c.storedBankEntries(ids)
	if err != nil {
		return nil, err
	}
	buyers := make([]holdfast.HoldID, len(ids))
	blobs := make([][]byte, len(ids))
	for i, id := range ids {
		buyers[i] = person.BuyerOf(&o.Order).Hold
		for _, part := range entries[id].Parts {
			if part.Order == o.ID {
				blobs[i] = part.Payer
			}
		}
	}
	payers, err := c.Vault.DecryptPayers(c, c.DataClient, buyers, blobs)
	for i, payer := range payers {
		if payer.IBAN != "" {
			known = append(known, pagedata.Payer{Entry: ids[i], Name: payer.Name, IBAN: payer.IBAN})
		}
	}
	return known, err
}
