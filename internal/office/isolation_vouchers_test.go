package office_test

import (
	"errors"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// sellVoucher gives an organization a voucher shop, and returns its first voucher.
func (w *world) sellVoucher(organization string) holdfast.TicketID {
	shop, err := eventplan.Put(w.Context(), w.client, eventspec.Spec{Name: "vouchers-" + organization, Title: "Vouchers", Currency: "eur",
		Organization: organization, Vouchers: eventspec.Vouchers{Enabled: true},
		Tiers:    []eventspec.Tier{{Name: "Ten", PriceMinor: 10_00}},
		Sections: []eventspec.Section{{Name: "Ten", Tier: eventspec.TierOf(0), Capacity: 10}}})
	w.must(err)
	do := func(cmd command.Command) command.Result {
		result, err := w.operator.submit(shop.ID, cmd)
		if err != nil || result.Outcome != holdfast.OK {
			w.Fatalf("%s: %s, %v", cmd.Head().Kind, result.Outcome.String(), err)
		}
		return result
	}
	do(&command.SetSale{State: holdfast.SaleOpen})
	hold := do(&command.StaffHold{Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}}}).Hold
	do(&command.Sell{Hold: hold, SaleKind: holdfast.SoldForCash, Amount: holdfast.Money{AmountMinor: 10_00, Currency: "eur"}})
	return holdfast.TicketID{Order: hold.Order(), Number: 1}
}

// tryVouchers has the command and the read that find something only in a voucher shop, which a tenant's event is not.
func (tr *trial) tryVouchers() {
	victims := tr.sellVoucher("acme")
	own := tr.sellVoucher("rival")
	shop := own.Order.Event()
	for voucher, want := range map[holdfast.TicketID]holdfast.Outcome{own: holdfast.OK, victims: holdfast.VoucherUnusable} {
		charge := &command.ChargeVoucher{Order: voucher.Order, Ticket: 1, Use: holdfast.VoucherUseID{1}, AmountMinor: 1}
		if result, err := tr.maxAtRival.submit(shop, charge); err != nil || result.Outcome != want {
			tr.Errorf("charging %s in rival's shop: %s, %v, want %s", voucher, result.Outcome.String(), err, want.String())
		}
		_, err := tr.maxAtRival.read(query.Voucher.Row, shop, &query.VoucherRequest{Voucher: voucher})
		if voucher == own && err != nil || voucher == victims && !errors.Is(err, holdfast.NotFound) {
			tr.Errorf("reading %s in rival's shop: %v", voucher, err)
		}
	}
}
