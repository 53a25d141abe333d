package companytest

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
)

// sellVoucher gives the theatre a voucher shop, and sells one voucher at the box office.
func (f *Frontend) sellVoucher() organizer.Voucher {
	ctx := f.site.tb.Context()
	owner := f.APIKey(company.Theatre, "vouchers", holdfast.RoleOwner)
	shop, err := organizer.SetUpVouchers.Call(ctx, owner,
		organizer.VoucherShopRequest{Currency: "eur", TimeZone: "Europe/Berlin", Amounts: []string{"50"}})
	f.site.must(err)
	sold, err := organizer.Sell.Call(ctx, owner, organizer.SellRequest{EventAction: organizer.EventAction{Event: shop.Event}, By: "cash",
		Selection: organizer.Selection{General: 1, Section: "Voucher for €50.00"}, Name: "Emil Brandt", Email: "emil@example.org"})
	f.site.must(err)
	voucher, err := organizer.FindVoucher.Call(ctx, owner, organizer.VoucherSearch{Voucher: sold.Code + "-1"})
	f.site.must(err)
	return voucher
}
