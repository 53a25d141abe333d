package organizer

// GetDefaults reads what the organization's new events get.
var GetDefaults = define[None, Defaults](Row{Name: "getDefaults", Route: "GET /defaults",
	Roles: FigureReaders, Command: "defaults show",
	Summary: "Read the seller, tax rates, fees and terms that new events get",
	Args:    "ORGANIZATION",
})

// Defaults are what a new event gets unless its file says otherwise. Amounts and percentages are written as in an event
// file, such as 1.50 and 19. An empty text means that there is no default.
type Defaults struct {
	SellerName    string `json:"seller_name"`
	SellerAddress string `json:"seller_address"`
	SellerTaxID   string `json:"seller_tax_id"`
	SellerPayTo   string `json:"seller_pay_to"`

	TaxPercent       string `json:"tax_percent"` // on tickets; 0 is a rate
	TaxPercentFees   string `json:"tax_percent_fees"`
	TaxPercentAddOns string `json:"tax_percent_add_ons"`
	TaxIncluded      bool   `json:"tax_included"`

	Currency    string `json:"currency"` // of the fees; the dashboard offers it for new events
	FeeName     string `json:"fee_name"`
	FeePerSeat  string `json:"fee_per_seat"`
	FeePerOrder string `json:"fee_per_order"`
	FeePercent  string `json:"fee_percent"`
	KeepFees    bool   `json:"keep_fees"`

	Terms    string `json:"terms"` // the sentence that buyers must tick at the checkout
	TermsURL string `json:"terms_url"`
}

// UpdateDefaults changes the fields that the request has. Events that exist stay as they are. It is safe to repeat.
var UpdateDefaults = define[DefaultsUpdate, Defaults](Row{Name: "updateDefaults", Route: "PATCH /defaults",
	Roles: Owners, Command: "defaults set",
	Summary: "Change the seller, tax rates, fees or terms that new events get",
	Args:    "ORGANIZATION",
	Help:    "Only the fields given as flags change. An empty value clears a field. Events that exist stay as they are.",
	Example: `holdfast defaults set acme --seller-name "City Theatre Ltd" --tax-percent 7 --tax-included
holdfast defaults set acme --currency eur --fee-per-seat 1.50`,
})

// DefaultsUpdate has the fields to change. An empty text removes the value.
type DefaultsUpdate struct {
	SellerName    *string `json:"seller_name,omitempty" help:"the legal name on receipts"`
	SellerAddress *string `json:"seller_address,omitempty" help:"the seller's postal address, in one line"`
	SellerTaxID   *string `json:"seller_tax_id,omitempty" help:"the seller's VAT number or tax number"`
	SellerPayTo   *string `json:"seller_pay_to,omitempty" help:"where invoices are paid, such as an IBAN"`

	TaxPercent       *string `json:"tax_percent,omitempty" help:"the tax rate of tickets, such as 19, or 0 for no tax"`
	TaxPercentFees   *string `json:"tax_percent_fees,omitempty" help:"the tax rate of fees, if different"`
	TaxPercentAddOns *string `json:"tax_percent_add_ons,omitempty" help:"the tax rate of add-ons, if different"`
	TaxIncluded      *bool   `json:"tax_included,omitempty" help:"prices and fees include the tax"`

	Currency    *string `json:"currency,omitempty" help:"the currency of the fees, such as eur"`
	FeeName     *string `json:"fee_name,omitempty" help:"what the fees are for, as buyers read it"`
	FeePerSeat  *string `json:"fee_per_seat,omitempty" help:"the fee for each seat that is not free, such as 1.50"`
	FeePerOrder *string `json:"fee_per_order,omitempty" help:"the fee for each order"`
	FeePercent  *string `json:"fee_percent,omitempty" help:"the fee as a percentage of the price"`
	KeepFees    *bool   `json:"keep_fees,omitempty" help:"refunds at the buyer's request do not include the fees"`

	Terms    *string `json:"terms,omitempty" help:"the sentence that buyers must tick, such as: I accept the terms"`
	TermsURL *string `json:"terms_url,omitempty" help:"the URL of the terms, which that sentence links to"`
}
