package receipt

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file draws the confirmation of a donation. It has a page of its own, because an invoice lists only what was sold.

// isOnlyDonation reports whether a document has no other money than a donation.
func isOnlyDonation(r *holdfast.Receipt) bool {
	return r.DonationMinor != 0 && !slices.ContainsFunc(r.Lines, func(line holdfast.ReceiptLine) bool { return !line.IsZero() })
}

// drawDonation draws the page for a document's donation, or for its return. donor may be empty.
func (s *sheet) drawDonation(donor string) {
	r := s.r
	l := s.l
	heading := l.Text("Confirmation of a donation")
	sentence := l.Text("Thank you. You gave this amount freely, and received nothing in return. This page is not a tax certificate.")
	switch {
	case r.DonationMinor < 0:
		heading = l.Text("Return of a donation")
		sentence = l.Text("This amount no longer counts as a donation.")
	case r.DueMinor > 0: // the bank has reversed a transfer
		sentence = l.Text("The payment for this donation has not arrived in full.")
	}
	s.y = margin
	s.party(pdf.Style{Size: 13, Colour: ink, Bold: true, Lines: 3},
		person.Billing{Name: r.SellerName, Address: r.SellerAddress, TaxID: r.SellerTaxID})
	s.y = s.Text(margin, s.y+36, width, pdf.Style{Size: 20, Colour: ink, Bold: true}, heading) + gap
	if r.Test {
		s.y = s.Text(margin, s.y, width, bold, l.Text("Issued in test mode. Not valid for tax purposes.")) + gap
	}
	s.y += gap
	s.fact(l.Text("Amount"), l.Money(holdfast.Money{AmountMinor: max(r.DonationMinor, -r.DonationMinor), Currency: r.Currency}))
	if donor != "" {
		s.fact(l.Text("Name"), donor)
	}
	s.fact(l.Text("Issued"), l.Time(IssuedAt(r)))
	s.fact(l.Text("Reference"), r.Number)
	s.fact(l.Text("Event"), r.Title)
	s.fact(l.Text("Order code"), r.Code.String())
	s.Text(margin, s.y+2*gap, width, plain, sentence)
	s.EndPage()
}
