package report

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/view"
)

// StatementLine is a line of a settlement statement below its prices.
type StatementLine struct {
	Text       string
	Minor      int64
	IsSubtotal bool // it is the sum of the previous subtotal and the lines since
}

// StatementLines returns the lines from the face value to the net box office, without those that most events never have.
func StatementLines(s *view.Statement) []StatementLine {
	const (
		taxAdded    = "VAT added to prices and fees"
		exchanges   = "Tickets given in exchange"
		chargebacks = "Chargebacks"
	)
	return slices.DeleteFunc([]StatementLine{
		{"Face value", s.FaceValueMinor, true},
		{"Discounts", s.DiscountsMinor, false},
		{"Booking fees charged", s.FeesAddedMinor, false},
		{taxAdded, s.TaxAddedMinor, false},
		{"Gross sales", s.GrossSalesMinor, true},
		{"Refunds", s.RefundsMinor, false},
		{exchanges, s.ExchangesMinor, false},
		{chargebacks, s.ChargebacksMinor, false},
		{"Gross box office", s.GrossMinor, true},
		{"Booking fees, without VAT", s.BookingFeesMinor, false},
		{"VAT, on tickets and fees", s.TaxMinor, false},
		{"Net box office", s.NetMinor, true},
	}, func(line StatementLine) bool {
		return line.Minor == 0 && (line.Text == taxAdded || line.Text == exchanges || line.Text == chargebacks)
	})
}
