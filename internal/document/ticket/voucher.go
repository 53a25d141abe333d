package ticket

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
)

// This file draws a voucher. It is made to be given away, so it does not name its buyer.

// VoucherName returns what the vouchers of an order are called.
func VoucherName(kind holdfast.SaleKind, l *locale.Locale) string {
	if kind == holdfast.SoldAsCredit {
		return l.Text("Store credit")
	}
	return l.Text("Gift voucher")
}

// VoucherValidity returns a sentence that says until when a voucher can be spent.
func VoucherValidity(v *holdfast.VoucherBalance, l *locale.Locale) string {
	if v.ValidUntil.IsZero() {
		return l.Text("It does not expire.")
	}
	return l.Text("Valid until {day}.", "day", l.Day(v.ValidUntil.UTC()))
}

func voucherInstructions(l *locale.Locale) string {
	return l.Text("Enter the code at the checkout or show it at the box office. What you do not spend stays on the voucher.")
}

// worth returns the amount that is printed. A copy of a voucher that is partly spent must not promise more than is left.
func (s *sheet) worth(t Printable) string {
	return s.l.Money(holdfast.Money{AmountMinor: t.Voucher.BalanceMinor, Currency: s.Spec.Currency})
}

func (s *sheet) drawVoucherA4(t Printable) error {
	l := s.l
	palette := s.Brand.Look(l).Palette(false)
	plain := pdf.Style{Size: 11, Colour: muted, Lines: 3, Centred: true}
	y := s.Text(left, s.drawHead()+gap, width, pdf.Style{Size: 22, Bold: true, Colour: ink, Centred: true}, VoucherName(s.SaleKind, l))
	y = s.Text(left, y+gap/2, width, pdf.Style{Size: 54, Bold: true, Colour: rgba(palette.Accent), Centred: true}, s.worth(t))
	y = s.Text(left, y+gap/2, width, plain, VoucherValidity(t.Voucher, l)) + padding
	s.Dashes(margin, y, cardWidth, border)

	y = s.Text(left, y+padding, width, pdf.Style{Size: 9, Colour: muted, Centred: true}, l.Text("Voucher code"))
	y = s.Text(left, y+2, width, pdf.Style{Size: 26, Bold: true, Colour: ink, Centred: true}, t.Code)
	y = s.Text(left, y+gap, width, plain, voucherInstructions(l))
	y = s.Text(left, y+4, width, pdf.Style{Size: 11, Bold: true, Colour: ink, Lines: 2, Centred: true}, s.ShopURL) + padding
	s.Frame(margin, margin, cardWidth, y-margin, border)
	s.Fill(margin-0.5, margin-0.5, cardWidth+1, 8, rgba(palette.Brand))

	y = s.Text(left, y+gap, width, noteStyle, l.Text("This is not a ticket. Anyone who knows the code can spend the voucher, so keep it safe."))
	y = s.Text(left, y+4, width, noteStyle, l.Text("Voucher number: {value}", "value", t.Name))
	details := &s.Spec.Details
	if contact := strings.Trim(details.Contact.Name+", "+details.Contact.Email, ", "); contact != "" {
		s.Text(left, y+4, width, noteStyle, l.Text("Organizer: {value}", "value", contact))
	}
	return nil
}

func (s *sheet) drawVoucherStock(t Printable) error {
	const textWidth = stockWidth - 2*stockMargin
	test := ""
	if s.IsTest() {
		test = testText(s.l)
	}
	line := func(y float64, style pdf.Style, parts ...string) float64 {
		return s.Text(stockMargin, y, textWidth, style, joinParts(parts))
	}
	y := line(stockMargin-3, pdf.Style{Size: 8, Bold: test != ""}, test, s.Organizer(s.l))
	y = line(y+2, pdf.Style{Size: 18, Bold: true}, VoucherName(s.SaleKind, s.l), s.worth(t))
	y = line(y+2, pdf.Style{Size: 22, Bold: true}, t.Code)
	y = line(y+2, pdf.Style{Size: 8, Lines: 2}, voucherInstructions(s.l))
	line(y+2, pdf.Style{Size: 8, Lines: 2}, VoucherValidity(t.Voucher, s.l), s.ShopURL, t.Name)
	return nil
}
