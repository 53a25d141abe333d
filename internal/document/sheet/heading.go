package sheet

import "strings"

// headings has the columns whose name does not make a clear heading.
var headings = map[string]string{
	"by":            "Grouped by",
	"captured":      "Charged online",
	"code":          "Order code",
	"corrects":      "Corrects receipt",
	"count":         "Quantity",
	"issued_at":     "Issue date",
	"kind":          "Type",
	"order":         "Order ID",
	"payment":       "Payment ID",
	"revenue_fees":  "Fees in revenue",
	"revenue_tax":   "Tax in revenue",
	"seller_tax_id": "Seller tax ID",
	"sold_at":       "Order date",
	"sold_by":       "Payment method",
	"state":         "Status",
	"tax_percent":   "Tax rate (%)",
	"tier":          "Price category",
	"tiers":         "Price categories",
}

// Heading returns a column's heading in a spreadsheet: "Order code" for code, "Price type" for price_type.
// The name must begin with an ASCII letter.
func Heading(column string) string {
	if heading, ok := headings[column]; ok {
		return heading
	}
	if question, ok := strings.CutPrefix(column, "answer_"); ok {
		column = "answer: " + question
	}
	return strings.ToUpper(column[:1]) + strings.ReplaceAll(column[1:], "_", " ")
}

func (t Table) headings() []string {
	all := make([]string, len(t.Columns))
	for i, column := range t.Columns {
		all[i] = Heading(column)
	}
	return all
}
