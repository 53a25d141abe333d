package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the pages and parts of a voucher shop.

// VoucherShopView is the page of a voucher shop, /e/EVENT, and the answer to its form that checks a balance.
type VoucherShopView struct {
	Frame
	Event       EventHead
	IsOnSale    bool
	ValidMonths int // 0: its vouchers do not expire
	// At most one of these is set, after the form was sent. The code is never sent back.
	Checked *Voucher
	Error   string
}

// Voucher is a gift voucher, or credit.
type Voucher struct {
	Title          string // such as "Gift voucher"
	Value, Balance holdfast.Money
	Reserved       holdfast.Money
	Validity       string // a sentence
}

// VoucherShop writes the page of a voucher shop.
func (p *Pages) VoucherShop(w io.Writer, v VoucherShopView) error {
	return p.write(w, "voucher-shop", &v.Frame, v)
}
