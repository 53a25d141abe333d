package frontend

import (
	"io"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

var pageOrderStates = map[holdfast.OrderState]page.OrderState{
	holdfast.OrderCapturing: page.OrderPaid, // tickets do not wait for the capture
	holdfast.OrderPaid:      page.OrderPaid,
	holdfast.OrderUnpaid:    page.OrderUnpaid,
	holdfast.OrderRefunded:  page.OrderRefunded,
	holdfast.OrderCancelled: page.OrderCancelled,
}

func (s *Server) orderPage(r *request, order holdfast.Order) error {
	p := s.pageRequest(r)
	summary := ordersummary.New(order, p.view.Event.Spec, p.view.Event.Layout)
	v := page.OrderView{
		Frame: p.frame,
		Order: order.ID,
		Code:  order.Code,
		State: pageOrderStates[order.State],
		Refunded: p.money(
			promisedRefunds(order, &p.view.Event.Spec),
		),
		FailedRefund: p.money(failedRefunds(order)),
		BoughtMs:     order.SoldAt.UnixMilli(),
		Bill:         p.bill(summary.Bill),
	}
	if v.HasMoved = len(order.MovedTo) > 0; order.PaidBy != nil {
		v.MovedFrom = order.PaidBy.Code
	}
	if order.State != holdfast.OrderUnpaid { // a new total of 0 would suggest that nothing is due
		changes, newTotal := summary.Changes(p.locale)
		v.NewTotal = newTotal
		for _, c := range changes {
			v.Changes = append(v.Changes, page.Change{AtMs: c.At.UnixMilli(), Text: c.Text, Amount: c.Amount})
		}
	}
	if order.State == holdfast.OrderCapturing &&
		!slices.ContainsFunc(order.Tickets, func(t holdfast.Ticket) bool { return !t.Refunded }) {
		v.State = page.OrderRefunded // the refund follows the capture
	}
	if v.State == page.OrderRefunded && order.Amount.AmountMinor == 0 { // a free order has no money to refund
		v.State = page.OrderCancelled
	}
	if order.Disputed {
		v.State = page.OrderDisputed
	}
	if h, err := s.checkout.HoldOfUnpaidOrder(r.Context(), r.event, order); err == nil {
		v.PayAgain, v.PayAgainRemainingMs = &page.Link{
			Text: p.locale.Text("Pay again"),
			URL:  payAgainPath(order.ID, s.linkToken(r, order)),
		}, h.Remaining.Milliseconds()
	}
	v.Receipts = receiptLinks(order, s.linkToken(r, order), p.locale)
	v.Return, v.ReturnUntil = p.returnForm(order)
	if s.canMailTickets() {
		v.MailAgain, v.MayChangeMail = mailOrderPath(order.ID, s.linkToken(r, order)), s.isBuyerOf(r, &order)
	}
	var err error
	if v.TicketList, err = s.ticketList(p, s.buyersLink(r, order)); err != nil {
		return err
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Order(w, v) })
}
