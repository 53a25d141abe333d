package eventfile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads and writes the checkout block: payment account, fees, tax and promotion codes.

type checkoutFile struct {
	Mode     string      `yaml:"mode"`
	Account  string      `yaml:"account"`
	Fees     feesFile    `yaml:"fees,omitempty"`
	Tax      *taxFile    `yaml:"tax,omitempty"`
	Least    string      `yaml:"least,omitempty"`
	PayAgain duration    `yaml:"pay_again,omitempty"`
	AtOnce   duration    `yaml:"at_once,omitempty"`
	Invoices bool        `yaml:"invoices,omitempty"`
	Notify   bool        `yaml:"notify,omitempty"`
	Promos   []promoFile `yaml:"promos,omitempty"`
}

type feesFile struct {
	Name     string  `yaml:"name,omitempty"`
	PerSeat  string  `yaml:"per_seat,omitempty"`
	PerOrder string  `yaml:"per_order,omitempty"`
	Percent  percent `yaml:"percent,omitempty"`
	Keep     bool    `yaml:"keep,omitempty"`
}

type taxFile struct {
	Percent  percent `yaml:"percent"`
	Included bool    `yaml:"included,omitempty"`
}

type promoFile struct {
	Code    string  `yaml:"code,omitempty"`
	Hash    string  `yaml:"hash,omitempty"` // replaces Code in exported files, as the cluster stores only hashes
	Percent percent `yaml:"percent,omitempty"`
	Amount  string  `yaml:"amount,omitempty"`
	Uses    uint32  `yaml:"uses,omitempty"`
}

func (f *reader) readCheckout(in *checkoutFile) {
	if in == nil {
		return
	}
	c := &f.spec.PaymentRules
	*c = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: in.Account, FeeName: in.Fees.Name, FeeBps: uint16(in.Fees.Percent), KeepFees: in.Fees.Keep,
		PayAgainMs: uint32(in.PayAgain), AutoCaptureWindowMs: uint32(in.AtOnce), AllowInvoices: in.Invoices, Notify: in.Notify}
	if in.Mode == holdfast.ModeLive.String() {
		c.Mode = holdfast.ModeLive
	}
	c.FeePerUnitMinor = f.optionalPrice(in.Fees.PerSeat, "checkout.fees.per_seat")
	c.FeePerOrderMinor = f.optionalPrice(in.Fees.PerOrder, "checkout.fees.per_order")
	c.MinimumTotalMinor = f.optionalPrice(in.Least, "checkout.least")
	if in.Tax != nil {
		c.TaxBps, c.TaxIncluded = uint16(in.Tax.Percent), in.Tax.Included
	}
	for i := range in.Promos {
		f.readPromo(&in.Promos[i], fmt.Sprintf("checkout.promos[%d]", i))
	}
	// EventSpec requires promotions sorted by code. Sorting loses each promotion's position in the file, so validation
	// errors point to the list as a whole.
	slices.SortFunc(c.Promos, func(a, b eventspec.Promo) int { return bytes.Compare(a.Code[:], b.Code[:]) })
	f.fileFields["checkout.promos"] = "checkout.promos"
}

func (f *reader) readPromo(in *promoFile, field string) {
	p := eventspec.Promo{Bps: uint16(in.Percent), AmountMinor: f.optionalPrice(in.Amount, field+".amount"), UsesMax: in.Uses}
	if in.Hash != "" {
		var err error
		if p.Code, err = holdfast.ParsePromoCode(in.Hash); err != nil {
			f.addError(field+".hash", "%q is not a hash: promo_ and 32 hex digits", in.Hash)
		}
	} else if p.Code = eventspec.PromoOf(in.Code); strings.TrimSpace(in.Code) == "" {
		f.addError(field+".code", "a promotion code needs letters or digits")
	}
	if f.spec.PaymentRules.Promo(p.Code) != nil {
		f.addError(field, "this promotion code is already in the list")
	}
	f.spec.PaymentRules.Promos = append(f.spec.PaymentRules.Promos, p)
}

func formatCheckout(s *eventspec.Spec) *checkoutFile {
	c := &s.PaymentRules
	if !c.Enabled() {
		return nil
	}
	price := func(minor int64) string { return formatOptionalPrice(minor, s.Currency) }
	out := &checkoutFile{Mode: c.Mode.String(), Account: c.Account, Least: price(c.MinimumTotalMinor), PayAgain: duration(c.PayAgainMs), AtOnce: duration(c.AutoCaptureWindowMs),
		Invoices: c.AllowInvoices, Notify: c.Notify, Fees: feesFile{Name: c.FeeName, PerSeat: price(c.FeePerUnitMinor), PerOrder: price(c.FeePerOrderMinor), Percent: percent(c.FeeBps), Keep: c.KeepFees}}
	if c.TaxBps != 0 || c.TaxIncluded {
		out.Tax = &taxFile{Percent: percent(c.TaxBps), Included: c.TaxIncluded}
	}
	for _, p := range c.Promos {
		out.Promos = append(out.Promos, promoFile{Hash: p.Code.String(), Percent: percent(p.Bps), Amount: price(p.AmountMinor), Uses: p.UsesMax})
	}
	return out
}
