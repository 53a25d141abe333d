package orders

import (
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

var pageOrderStates = map[holdfast.OrderState]page.OrderState{
	holdfast.OrderCapturing: page.OrderPaid, // tickets do not wait for the capture
	holdfast.OrderPaid:      page.OrderPaid,
	holdfast.OrderUnpaid:    page.OrderUnpaid,
	holdfast.OrderRefunded:  page.OrderRefunded,
	holdfast.OrderExchanged: page.OrderExchanged,
	holdfast.OrderCancelled: page.OrderCancelled,
}

func (s *Service) orderPage(r *server.Request, link ticketLink) error {
	order := link.order
	p := r.NewPage()
	summary := ordersummary.New(order, p.View.Event.Spec, p.View.Event.Layout)
	v := page.OrderView{
		Frame:      p.Frame,
		Order:      order.ID,
		Code:       order.Code,
		State:      pageOrderStates[order.State],
		Linked:     s.linkedOrders(p, link),
		WasCharged: order.Balance.PaidMinor+order.Balance.CreditMinor > 0,
		BoughtMs:   order.SoldAt.UnixMilli(),
		Bill:       present.Bill(p, summary.Bill),
	}
	for _, note := range ordersummary.RefundNotes(order.Refunds, order.Amount.Currency, p.Locale) {
		v.Refunds = append(v.Refunds, page.RefundNote{Text: note.Text, IsStuck: note.State.CanBePaidOut()})
	}
	if order.State != holdfast.OrderUnpaid { // a new total of 0 would suggest that nothing is due
		changes, newTotal := summary.Changes(p.Locale)
		v.NewTotal = newTotal
		for _, c := range changes {
			v.Changes = append(v.Changes, page.Change{AtMs: c.At.UnixMilli(), Text: c.Text, Amount: c.Amount})
		}
	}
	if order.State == holdfast.OrderCapturing && order.Status == holdfast.StatusRefundPending && !summary.TicketsValid() {
		v.State = page.OrderRefunded // the refund follows the capture
	}
	if v.State == page.OrderRefunded && (!v.WasCharged || order.Balance.RefundedMinor == 0) {
		v.State = page.OrderCancelled // nothing has been refunded so far
	}
	if order.Disputed {
		v.State = page.OrderDisputed
	}
	if order.InvoiceOpen {
		documents, err := s.cfg.Client.OrderReceipts(r.Context(), r.Event.Ref, order.ID)
		if err != nil {
			return err
		}
		v.Reminder = receipt.Reminder(&order, documents, p.Locale)
	}
	v.ForStaff = link.ofStaff
	buyer := s.holderOf(p.Request, link)
	if !link.ofStaff {
		s.addBuyersActions(p, link, &v)
		v.Receipts = receiptLinks(link.order, buyer, link.token, p.Locale)
	}
	var err error
	if v.TicketList, err = s.ticketList(p, link, buyer); err != nil {
		return err
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Order(w, v) })
}

// addBuyersActions adds the forms of an order's page.
func (s *Service) addBuyersActions(p *server.PageRequest, link ticketLink, v *page.OrderView) {
	order := link.order
	if h, _, err := s.cfg.Checkout.HoldOfUnpaidOrder(p.Context(), p.Event, order); err == nil {
		v.PayAgain = &page.Link{
			Text: p.Locale.Text("Pay again"),
			URL:  PayAgainPath(order.ID, link.token),
		}
		v.PayAgainRemainingMs = h.Remaining.Milliseconds()
	}
	v.Return, v.ReturnUntil = s.returnForm(p, link)
	v.ReturnRefunds = ordersummary.HasPaidForTickets(order.Balance)
	if v.Return != "" && !s.mayChange(p.Request, link) {
		v.CannotVerify = !s.canEmailTickets()
		if !v.CannotVerify {
			v.Verify = link.verifyPath(0)
		}
	}
	mayExchange := order.AllowsAny(holdfast.MayExchange, s.cfg.Now())
	if (mayExchange || order.MayBuyAddOns) && s.mayProveBuyer(p.Request, link) {
		v.Change = &page.Link{Text: p.Locale.Text("Buy add-ons"), URL: ChangePath(order.ID, "", link.token)}
		if mayExchange && order.MayBuyAddOns {
			v.Change.Text = p.Locale.Text("Exchange tickets or buy add-ons")
		} else if mayExchange {
			v.Change.Text = p.Locale.Text("Exchange or upgrade tickets")
		}
	}
	if s.canEmailTickets() {
		v.EmailAgain = emailOrderPath(order.ID, link.token)
		v.MayChangeEmail = s.isBuyerOf(p.Request, &order)
	}
}
