package sample

import "github.com/holdfast-db/holdfast/internal/web/page"

func voucherHead() page.EventHead {
	return page.EventHead{Name: "vouchers", Title: "Gift vouchers", NoSeats: true, Vouchers: true}
}

func voucher() *page.Voucher {
	return &page.Voucher{Title: "Gift voucher", Value: euros(5000), Balance: euros(3200), Reserved: euros(1200),
		Validity: "Valid until Friday, 12 March 2030."}
}

func vouchers() []State {
	shop := variants("voucher-shop-", (*page.Pages).VoucherShop, func() page.VoucherShopView {
		return page.VoucherShopView{Frame: frame(), Event: voucherHead(), IsOnSale: true, ValidMonths: 36}
	})
	order := Order()
	order.Event = voucherHead()
	order.Bill = page.Bill{Total: euros(10000)}
	order.Transactions[0].Amount = order.Total
	usedUp := &page.Voucher{Title: "Gift voucher", Value: euros(5000), Balance: euros(0), Validity: voucher().Validity}
	order.Dates[0].Event = order.Event
	order.Dates[0].Tickets = []page.Ticket{
		{Name: "K7M3QXA-1", Code: "K7M3-QXA4-9CDE-FHJW", Voucher: voucher()},
		{Name: "K7M3QXA-2", InvalidReason: "Used up", Voucher: usedUp},
	}
	return []State{
		shop("open", func(*page.VoucherShopView) {}),
		shop("balance", func(v *page.VoucherShopView) { v.Checked = voucher() }),
		shop("wrong-code", func(v *page.VoucherShopView) {
			v.IsOnSale = false
			v.Error = "This code cannot be used. It may be mistyped, used up or expired."
		}),
		state("order-vouchers", (*page.Pages).Order, order),
	}
}
