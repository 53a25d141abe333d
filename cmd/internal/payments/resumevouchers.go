package payments

import (
	"context"
	"io"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
)

// This file has the part of "payments resume" that makes gift vouchers agree with the orders.

type voucherRepairOutput struct {
	Voucher string                `json:"voucher,omitempty"` // its order
	Order   string                `json:"order,omitempty"`
	Amount  holdfast.Money        `json:"amount"`
	Result  voucherworker.Finding `json:"result"`
}

func reconcileVouchers(ctx context.Context, c *client.Client) (out []voucherRepairOutput, _ error) {
	events, err := readEvents(ctx, c)
	if err != nil {
		return nil, err
	}
	name := func(id holdfast.OrderID) string {
		if id == (holdfast.OrderID{}) {
			return ""
		}
		return id.String()
	}
	repairs, err := voucherworker.Worker{Client: c}.Reconcile(ctx, events)
	for _, r := range repairs {
		out = append(out, voucherRepairOutput{name(r.Voucher), name(r.Order), r.Amount, r.Finding})
	}
	return out, err
}

var voucherRepairTexts = map[voucherworker.Finding]string{
	voucherworker.SpendBooked:     "the voucher is charged for the order",
	voucherworker.AmountReturned:  "the order is lost: the voucher has the amount again",
	voucherworker.CreditIssued:    "the credit is issued again, without an email",
	voucherworker.RefundRepeated:  "the refund as credit is booked again, but its tickets are still valid",
	voucherworker.CreditWithdrawn: "the refunded order is lost: the credit is withdrawn",
	voucherworker.Overdrawn:       "orders have spent this much more than the voucher was worth: tell the organizer",
	voucherworker.VoucherLost:     "the voucher that has paid is lost: tell the organizer",
	voucherworker.CreditMissing:   "the credit cannot be issued: have the organizer give the buyer a voucher",
	voucherworker.RefundMissing:   "the refund is lost, so its credit is withdrawn: have the organizer repeat it",
}

func printVoucherRepairs(w io.Writer, repairs []voucherRepairOutput) {
	if len(repairs) == 0 {
		return
	}
	console.Row(w, "VOUCHER", "ORDER", "AMOUNT", "RESULT")
	for _, r := range repairs {
		console.Row(w, r.Voucher, r.Order, console.Money(r.Amount), voucherRepairTexts[r.Result])
	}
	console.Row(w)
}
