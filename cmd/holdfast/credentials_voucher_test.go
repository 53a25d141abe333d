package main_test

import (
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func init() { onSite["voucher code"] = voucherCode }

func voucherCode(s *site) credential {
	newShop := func(organization, currency string) string {
		must(s, admin.Of(s.client).PutOrganization(s.Context(),
			holdfast.Organization{Name: organization, PaymentAccounts: []string{"acct_sandbox"}}))
		return do(s, s.operator(organization), organizer.SetUpVouchers,
			organizer.VoucherShopRequest{Currency: currency, TimeZone: "Europe/Berlin", Amounts: []string{"25"}}).Event
	}
	organization := s.unique("club")
	shop := newShop(organization, "eur")
	staff := s.operator(organization)
	till := s.as(s.newKey(staff, holdfast.RoleBoxOffice))
	sold := do(s, till, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: shop},
		Selection: organizer.Selection{General: 1}, By: "complimentary", Email: s.newAddress()})
	order := organizer.OrderAction{Event: shop, Order: sold.Order}
	code := do(s, till, organizer.GetTickets, organizer.OrderRef{Event: shop, Order: sold.Order}).Tickets[0].Code
	isKnownAt := func(shop, code string) bool {
		return s.newBrowser().press("/e/"+shop, "/e/"+shop+"/balance", "voucher", code).ok()
	}
	return credential{
		secret: code,
		works:  func(secret string) bool { return isKnownAt(shop, secret) },
		never: map[string]func() bool{
			"another organization": func() bool { return isKnownAt(newShop(s.unique("club"), "eur"), code) },
			"another currency":     func() bool { return isKnownAt(newShop(organization, "chf"), code) },
		},
		endings: map[string]func(){
			"a refund": func() { do(s, staff, organizer.Refund, organizer.RefundRequest{OrderAction: order, All: true}) },
			"a new address from staff": func() {
				do(s, staff, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: order, Email: s.newAddress()})
			},
			"a new code from staff": func() {
				do(s, staff, organizer.ChangeVoucher, organizer.VoucherChange{OrderAction: order, Number: "1", ReplaceCode: true})
			},
			"a new secret": func() {
				s.replaceSecret()
				s.start(nil)
			},
		},
	}
}
