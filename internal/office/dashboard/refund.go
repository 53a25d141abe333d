package dashboard

import (
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// A refund takes two steps. The form on the order's page leads to a page with the amount that the shard would refund,
// and that page posts the same fields again to make the refund.

// refundRequest parses the refund form.
func (req *request) refundRequest(id holdfast.OrderID) (refund organizer.RefundRequest, err error) {
	refund = organizer.RefundRequest{
		OrderAction:     req.orderAction(id),
		Purchase:        true,
		Tickets:         req.PostForm["ticket"],
		OnlyFees:        req.PostFormValue("only_fees") != "",
		OnlyDonation:    req.PostFormValue("only_donation") != "",
		KeepSeats:       req.PostFormValue("resell") == "",
		ManualReference: strings.TrimSpace(req.PostFormValue("reference")),
		EvenIfUsed:      req.PostFormValue("used") != "",
		ExpectedMinor:   req.shownMinor("expected"),
		ExpectedMethod:  req.PostFormValue("paid_out"),
	}
	refund.By, refund.AsCredit = req.payoutChoice()
	if req.PostFormValue("fees") != "" {
		refund.Reason = holdfast.RefundOrganizer.String()
	}
	refund.AmountMinor, err = req.formAmount()
	hasChoice := refund.AmountMinor != nil || len(refund.Tickets) > 0
	switch {
	case err != nil:
	case refund.OnlyFees && hasChoice:
		err = apierror.Invalid("ticket", "to refund only the booking fees, choose no ticket and no amount; nothing was changed")
	case !refund.OnlyFees && !refund.OnlyDonation && !hasChoice:
		err = apierror.Invalid("ticket", "choose at least one ticket; nothing was changed")
	}
	return refund, err
}

// shownMinor returns the amount that a form's page has shown, from a hidden field, or nil.
func (req *request) shownMinor(field string) *int64 {
	minor, err := strconv.ParseInt(req.PostFormValue(field), 10, 64)
	if err != nil {
		return nil
	}
	return &minor
}

// refundPage is the data of refund.html.
type refundPage struct {
	purchaseView
	Preview organizer.RefundPreview
	Form    url.Values
	Back    string // the path of the form, filled in
	// What is true of any of the orders that are refunded.
	LowersInvoice, HasWaitlist bool
}

func (d *Dashboard) previewRefund(req *request) error {
	purchase, err := req.purchase()
	if err != nil {
		return err
	}
	back := req.pathToForm(purchase.ID)
	page := refundPage{purchaseView: purchase, Back: req.Base() + back}
	err = page.resolvePercentage(req)
	if err == nil {
		err = page.loadPreview(req)
	}
	if err != nil {
		return req.redirectWithError(back, err)
	}
	return req.render("refund", page)
}

// resolvePercentage replaces a percentage in the form with its amount: of what the chosen tickets would refund, or without
// tickets of what the purchase is worth without its donation. So staff confirm an amount.
func (p *refundPage) resolvePercentage(req *request) error {
	typed := strings.TrimSpace(req.PostFormValue("amount"))
	if !strings.HasSuffix(typed, "%") {
		return nil
	}
	percent, err := strconv.ParseFloat(locale.Percentage(typed), 64)
	if isShare := err == nil && percent > 0 && percent <= 100; !isShare {
		return apierror.Invalid("amount", "a percentage must be above 0 and at most 100; nothing was changed")
	}
	wholeMinor := p.Purchase.Balance.TotalMinor - p.Purchase.Balance.DonationMinor
	if len(req.PostForm["ticket"]) > 0 {
		req.PostForm.Del("amount")
		if err := p.loadPreview(req); err != nil {
			return err
		}
		wholeMinor = p.Preview.Amount.AmountMinor
	}
	share := holdfast.Money{AmountMinor: int64(math.Round(float64(wholeMinor) * percent / 100)), Currency: req.Event.Spec.Currency}
	req.PostForm.Set("amount", share.Decimal())
	return nil
}

func (p *refundPage) loadPreview(req *request) error {
	p.Form = req.fields("ticket", "amount", "resell", "fees", "only_fees", "only_donation", "reference", "by", "form")
	form, err := req.refundRequest(p.ID)
	if err != nil {
		return err
	}
	if p.Preview, err = organizer.PreviewRefund.Call(req.Context(), req.caller(), form); err != nil {
		return err
	}
	p.Form.Set("expected", strconv.FormatInt(p.Preview.Amount.AmountMinor, 10))
	p.Form.Set("paid_out", req.PayoutMethod(p.Preview.Payouts))
	for _, part := range p.Parts {
		if slices.Contains(p.Preview.Orders, part.ID.String()) {
			p.LowersInvoice = p.LowersInvoice || part.InvoiceOpen
			p.HasWaitlist = p.HasWaitlist || part.Date.Event.Waitlisted > 0
		}
	}
	return nil
}

// A refundLine is a line of a refund's preview.
type refundLine struct {
	Text        string
	Count       int // of tickets; 0 for other amounts
	AmountMinor int64
}

// refundPartTexts has the words for each holdfast.LedgerPartKind but that of a ticket.
var refundPartTexts = map[string]string{
	holdfast.PartOrderFee.String():     locale.Message("Order fee"),
	holdfast.PartKeptFees.String():     locale.Message("Fees that you keep"),
	holdfast.PartCredit.String():       locale.Message("Goodwill"),
	holdfast.PartKeptPrice.String():    locale.Message("Amount that you keep"),
	holdfast.PartChargeback.String():   locale.Message("Charged back"),
	holdfast.PartRefundedFees.String(): locale.Message("Refunded fees"),
	holdfast.PartDonation.String():     locale.Message("Donation"),
	holdfast.PartGameShare.String():    locale.Message("Cancelled or separate games"),
}

// RefundLines adds up the parts of a preview that read the same. The ledger has them apart for each tax rate.
func (req *request) RefundLines(parts []organizer.RefundPart) (lines []refundLine) {
	for _, part := range parts {
		line := refundLine{Text: part.Seat}
		switch {
		case part.Kind == holdfast.PartRounding.String(): // these add up to 0
			continue
		case part.Kind == holdfast.PartTicket.String():
			line.Count = 1
		case part.Kind == holdfast.PartCredit.String() && part.AmountMinor < 0:
			line.Text = req.Locale().Text("Already refunded")
		default:
			line.Text = req.Locale().Text(refundPartTexts[part.Kind])
		}
		at := slices.IndexFunc(lines, func(other refundLine) bool { return other.Text == line.Text })
		if at < 0 {
			at = len(lines)
			lines = append(lines, refundLine{Text: line.Text})
		}
		lines[at].Count += line.Count
		lines[at].AmountMinor += part.AmountMinor
	}
	return lines
}

func refundOrder(req *request, id holdfast.OrderID) (message string, _ error) {
	form, err := req.refundRequest(id)
	if err != nil {
		return "", err
	}
	return "The refund is recorded.", call(req, organizer.Refund, form)
}
