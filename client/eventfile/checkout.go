package eventfile

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads and writes the checkout block: payment account, fees, tax and promotion codes.

// Checkout says how buyers pay.
type Checkout struct {
	// Whether payments are real. It cannot be changed after the sale has opened.
	Mode string `yaml:"mode,omitempty" jsonschema:"required" enum:"test live" example:"live"`
	// Account of the payment keys that the frontends have. `acct_sandbox` is the account of the test provider.
	Account string `yaml:"account,omitempty" jsonschema:"required" example:"acct_1PqrStUvWxYz"`
	// The payment methods that buyers are offered, by Stripe's names. Only those of the account count.
	Methods []string `yaml:"methods,omitempty" default:"all of the account" example:"[card, paypal]"`
	// Fees that buyers pay in addition to the prices.
	Fees Fees `yaml:"fees,omitempty"`
	// Tax on prices and fees.
	Tax Tax `yaml:"tax,omitempty"`
	// Smallest total that the provider charges.
	Least Price `yaml:"least,omitempty" example:"0.50"`
	// How long the buyer of an unpaid order can pay again.
	PayAgain time.Duration `yaml:"pay_again,omitempty" default:"PayAgainMsDefault"`
	// How long a payment may take with payment methods that charge at once.
	AtOnce time.Duration `yaml:"at_once,omitempty" default:"AutoCaptureWindowMsDefault"`
	// The organizer can sell by invoice.
	Invoices bool `yaml:"invoices,omitempty"`
	// Buyers can pay by bank transfer. It needs an IBAN in `seller.pay_to`, and the account's holder as `seller.name`.
	BankTransfer bool `yaml:"bank_transfer,omitempty"`
	// How many working days the money of a bank transfer has to arrive, at most 15.
	BankTransferDays uint8 `yaml:"bank_transfer_days,omitempty" default:"5" example:"3"`
	// Lets buyers add a donation to their order.
	Donations Donations `yaml:"donations,omitempty"`
	// List of promotion codes.
	Promos []Promo `yaml:"promos,omitempty"`
}

func (f *Checkout) links(spec any) []link {
	s := spec.(*eventspec.PaymentRules)
	return []link{
		{&f.Account, &s.Account},
		{&f.Methods, &s.Methods},
		{&f.Fees, s},
		{&f.Tax, s},
		{&f.Least, &s.MinimumTotalMinor},
		{&f.PayAgain, &s.PayAgainMs},
		{&f.AtOnce, &s.AutoCaptureWindowMs},
		{&f.Invoices, &s.AllowInvoices},
		{&f.BankTransfer, &s.BankTransfer},
		{&f.BankTransferDays, &s.BankTransferDays},
		{&f.Donations, &s.Donations},
		{&f.Promos, &s.Promos},
	}
}

// Fees are what buyers pay in addition to the prices.
type Fees struct {
	// What the fees are for, as buyers read it.
	Name string `yaml:"name,omitempty" default:"Fees" example:"Booking fee"`
	// For each seat that is not free.
	PerSeat Price `yaml:"per_seat,omitempty" example:"1.50"`
	// For each order.
	PerOrder Price `yaml:"per_order,omitempty" example:"2.00"`
	// Of the price of the seats after the discount.
	Percent Percent `yaml:"percent,omitempty" example:"2.5"`
	// Refunds at the buyer's request do not include the fees.
	Keep bool `yaml:"keep,omitempty"`
}

func (f *Fees) links(spec any) []link {
	s := spec.(*eventspec.PaymentRules)
	return []link{
		{&f.Name, &s.FeeName},
		{&f.PerSeat, &s.FeePerUnitMinor},
		{&f.PerOrder, &s.FeePerOrderMinor},
		{&f.Percent, &s.FeeBps},
		{&f.Keep, &s.KeepFees},
	}
}

// Tax is the tax on prices and fees.
type Tax struct {
	// Rate of the tax on tickets. Write 0 if you charge none: a live sale needs a rate.
	Percent Percent `yaml:"percent,omitempty" jsonschema:"required" example:"19"`
	// Rate of the tax on fees.
	Fees Percent `yaml:"fees,omitempty" default:"that of tickets" example:"19"`
	// Rate of the tax on add-ons.
	AddOns Percent `yaml:"add_ons,omitempty" default:"that of tickets" example:"19"`
	// Prices and fees include the tax.
	Included bool `yaml:"included,omitempty"`
}

func (f *Tax) links(spec any) []link {
	s := spec.(*eventspec.PaymentRules)
	return []link{
		{&f.Percent, &s.TaxBps},
		{&f.Fees, &s.FeeTax},
		{&f.AddOns, &s.AddOnTax},
		{&f.Included, &s.TaxIncluded},
	}
}

// Seller is the business that receipts and credit notes name.
type Seller struct {
	// Its legal name.
	Name string `yaml:"name,omitempty" default:"that of the contact" example:"Stadttheater GmbH"`
	// Its postal address, in one line.
	Address string `yaml:"address,omitempty" example:"Theaterplatz 1, 12345 Neustadt"`
	// Its VAT number or tax number.
	TaxID string `yaml:"tax_id,omitempty" example:"DE123456789"`
	// Where invoices are paid, in one line. An IBAN must match its check digits.
	PayTo string `yaml:"pay_to,omitempty" example:"IBAN DE02 1203 0000 0000 2020 51"`
	// How many days after its sale an invoice is due.
	InvoiceDays uint8 `yaml:"invoice_days,omitempty" default:"InvoiceDaysDefault" example:"30"`
	// For how many years the law makes you keep invoices, counted from the end of the year of their issue. For so long, they
	// keep their addressee when the buyer is erased.
	InvoiceYears uint8 `yaml:"invoice_years,omitempty" default:"InvoiceYearsDefault" example:"8"`
}

func (f *Seller) links(spec any) []link {
	s := spec.(*eventspec.Seller)
	return []link{
		{&f.Name, &s.Name},
		{&f.Address, &s.Address},
		{&f.TaxID, &s.TaxID},
		{&f.PayTo, &s.PayTo},
		{&f.InvoiceDays, &s.InvoiceDays},
		{&f.InvoiceYears, &s.InvoiceYears},
	}
}

// Promo is a promotion code.
type Promo struct {
	// What buyers type. Upper and lower case, spaces and dashes do not matter.
	Code string `yaml:"code,omitempty" or:"hash" example:"EARLY"`
	// Hash of a code, instead of `code`. The cluster stores only the hash.
	Hash string `yaml:"hash,omitempty" example:"promo_26405f6304ffa249e35dbd5069691c79"`
	// Discount on the seats.
	Percent Percent `yaml:"percent,omitempty" or:"amount" example:"10"`
	// Discount on the order, instead of `percent`.
	Amount Price `yaml:"amount,omitempty" example:"5.00"`
	// How many orders can use it.
	Uses uint32 `yaml:"uses,omitempty" default:"no limit" example:"100"`
}

func (f *Promo) links(spec any) []link {
	s := spec.(*eventspec.Promo)
	return []link{{&f.Percent, &s.Bps}, {&f.Amount, &s.AmountMinor}, {&f.Uses, &s.UsesMax}}
}

func (f *reader) readCheckout(in *Checkout) {
	if in == nil {
		return
	}
	c := &f.spec.PaymentRules
	c.Mode = holdfast.ModeTest
	if in.Mode == holdfast.ModeLive.String() {
		c.Mode = holdfast.ModeLive
	}
	c.TaxFree = in.Tax.Percent != "" && !c.HasTaxRate()
	seen := map[holdfast.PromoCode]bool{}
	for i := range in.Promos {
		field := fmt.Sprintf("checkout.promos[%d]", i)
		code := f.promoCode(&in.Promos[i], field)
		if seen[code] {
			f.addError(field, "this promotion code is already in the list")
		}
		c.Promos[i].Code = code
		seen[code] = true
	}
	// The spec requires promotions sorted by code. Sorting loses each promotion's position in the file, so validation
	// errors point to the list as a whole.
	slices.SortFunc(c.Promos, func(a, b eventspec.Promo) int { return bytes.Compare(a.Code[:], b.Code[:]) })
	f.fileFields["checkout.promos"] = "checkout.promos"
}

func (f *reader) promoCode(in *Promo, field string) holdfast.PromoCode {
	if in.Hash == "" {
		if eventspec.PlainCode(in.Code) == "" {
			f.addError(field+".code", "a promotion code needs letters or digits")
		}
		return eventspec.PromoOf(in.Code)
	}
	code, err := holdfast.ParsePromoCode(in.Hash)
	if err != nil {
		f.addError(field+".hash", "%q is not a hash: promo_ and 32 hex digits", in.Hash)
	}
	return code
}

func formatCheckout(out *Checkout, c *eventspec.PaymentRules) {
	if !c.Enabled() {
		return
	}
	out.Mode = c.Mode.String()
	if c.HasTaxRate() {
		out.Tax.Percent = formatPercent(uint64(c.TaxBps)) // required, even if it is 0
	}
	for i, p := range c.Promos {
		out.Promos[i].Hash = p.Code.String()
	}
}
