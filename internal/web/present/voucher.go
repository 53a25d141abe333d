package present

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// VoucherShop returns the page of the voucher shop p.Event.
func VoucherShop(p *server.PageRequest) page.VoucherShopView {
	return page.VoucherShopView{Frame: p.Frame, Event: EventHead(p), IsOnSale: p.View.Sale == holdfast.SaleOpen,
		ValidMonths: int(p.View.Event.Spec.Vouchers.ValidMonths)}
}

// Voucher describes a ticket of an order. It returns nil unless that is a voucher.
func Voucher(o *holdfast.Order, t holdfast.Ticket, l *locale.Locale) *page.Voucher {
	if t.Voucher == nil {
		return nil
	}
	money := func(minor int64) holdfast.Money {
		return holdfast.Money{AmountMinor: minor, Currency: o.Amount.Currency}
	}
	return &page.Voucher{Title: ticket.VoucherName(o.SaleKind, l), Value: money(t.Amounts.PriceMinor),
		Balance: money(t.Voucher.BalanceMinor), Reserved: money(t.Voucher.ReservedMinor), Validity: ticket.VoucherValidity(t.Voucher, l)}
}
