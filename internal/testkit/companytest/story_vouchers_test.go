package companytest

import (
	"github.com/holdfast-db/holdfast/client/organizer"
)

// sellVouchers sets up the theatre's voucher shop, and follows one voucher from its sale to its refund.
func (t *transcript) sellVouchers() {
	shop := call(t.owner, organizer.SetUpVouchers, organizer.VoucherShopRequest{Currency: "eur", TimeZone: "Europe/Berlin",
		Amounts: []string{"25", "50"}, AnyAmount: true, ValidMonths: 36})
	call(t.cashier, organizer.ListVoucherShops, organizer.None{})
	sold := call(t.cashier, organizer.Sell, organizer.SellRequest{EventAction: on(shop.Event), By: "cash",
		Selection: organizer.Selection{General: 2, Section: "Voucher for €50.00"}, Name: "Emil Brandt", Email: "emil@example.org"})
	order := actionOn(sold)
	call(t.support, organizer.FindVoucher, organizer.VoucherSearch{Voucher: sold.Code + "-2"})
	call(t.support, organizer.ChangeVoucher, organizer.VoucherChange{OrderAction: order, Number: "2", ReplaceCode: true})
	refused(t.owner, organizer.Refund, organizer.RefundRequest{OrderAction: order, AmountMinor: new(int64(1000))})
	call(t.owner, organizer.Refund, organizer.RefundRequest{OrderAction: order, Tickets: []string{"2"}})
	call(t.auditor, organizer.GetVoucherReport, organizer.VoucherReportRequest{Period: "2027"})
}
