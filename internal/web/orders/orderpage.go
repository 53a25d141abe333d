package orders

import (
	"cmp"
	"io"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/receipt"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file shows a purchase to its buyer, on one page for all its orders.

// purchasePage builds that page for one request.
type purchasePage struct {
	*Service
	request  *server.PageRequest
	link     ticketLink     // with which the page was opened
	parts    []purchasePart // parts[i] is that of purchase.Orders[i]
	purchase ordersummary.Purchase
	buyer    person.Person
	view     page.OrderView
}

func (s *Service) orderPage(r *server.Request, link ticketLink) error {
	if s.sendToAttendees(r, link) {
		return r.SeeOther(r.URL.RequestURI())
	}
	parts, err := s.partsOf(r, link)
	if err != nil {
		return err
	}
	ctx := r.Context()
	for _, part := range parts {
		date := part.request.Event
		if part.order.InvoiceOpen {
			readscope.Ahead(ctx, func() { _, _ = s.cfg.Client.OrderReceipts(ctx, date.Ref, part.order.ID) })
		}
		if part.order.State == holdfast.OrderUnpaid {
			readscope.Ahead(ctx, func() { _, _, _ = s.cfg.Checkout.HoldOfUnpaidOrder(ctx, date, part.order) })
		}
	}
	p := purchasePage{Service: s, request: r.NewPage(), link: link, parts: parts, buyer: s.holderOf(r, link)}
	p.purchase.Purchase = *link.purchase
	for _, part := range parts {
		date := p.onDateOf(&part).View.Event
		p.purchase.Summaries = append(p.purchase.Summaries, ordersummary.New(part.order, date.Spec, date.Layout))
	}
	p.view = page.OrderView{
		Frame:           p.request.Frame,
		ForStaff:        link.ofStaff,
		IsPaidElsewhere: p.purchase.IsPaidElsewhere() || link.order.SaleKind == holdfast.SoldAsCredit,
		Order:           p.purchase.ID,
		Code:            p.purchase.Code,
		State:           pageState(link.purchase),
		BoughtMs:        p.purchase.Orders[0].SoldAt.UnixMilli(),
		HasValidTickets: slices.ContainsFunc(p.purchase.Summaries, ordersummary.Summary.TicketsValid),
		IsChargedBack:   p.purchase.Balance.ChargedBackMinor > 0,
	}
	if err := p.addPaymentLink(); err != nil {
		return err
	}
	if err := p.addTickets(); err != nil {
		return err
	}
	if err := p.addMoney(); err != nil {
		return err
	}
	if !link.ofStaff {
		p.addBuyersActions()
	}
	return p.request.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Order(w, p.view) })
}

func (p *purchasePage) onDateOf(part *purchasePart) *server.PageRequest {
	if part.request.Event == p.request.Event {
		return p.request
	}
	return p.request.OnDate(part.request.Event)
}

// pageState chooses the page's heading. Refunds that are not finished have notices of their own.
func pageState(p *holdfast.Purchase) page.OrderState {
	switch {
	case slices.ContainsFunc(p.Orders, func(o holdfast.Order) bool { return o.State == holdfast.OrderUnpaid }):
		return page.OrderUnpaid
	case slices.ContainsFunc(p.Orders, func(o holdfast.Order) bool { return o.Disputed }):
		return page.OrderDisputed
	case len(p.Breakdown.Items) > 0:
		return page.OrderPaid
	case p.Balance.RefundedMinor > 0:
		return page.OrderRefunded
	}
	return page.OrderCancelled
}

// addPaymentLink gives the link itself only to the buyer, because its payment can end tickets.
func (p *purchasePage) addPaymentLink() error {
	if !p.purchase.HasPayableLink() {
		return nil
	}
	link := p.purchase.PaymentLink
	p.view.PaymentLinkAmount = link.Amount
	if p.link.ofStaff || !p.mayChange(p.request.Request, p.link) {
		return nil
	}
	date, err := p.cfg.Events.DateOfOrder(p.request.Context(), link.Hold.Event())
	if err == nil {
		p.view.PaymentLinkPath = p.cfg.Secret.PaymentLinkPath(date.Ref, link.Hold)
	}
	return err
}

func (p *purchasePage) addTickets() error {
	v := &p.view
	for _, date := range p.purchase.Dates() {
		if err := p.addDate(date); err != nil {
			return err
		}
	}
	// A date whose tickets were all given away must not stand in front of one that the buyer can use.
	isUsable := func(date page.OrderDate) bool { return slices.ContainsFunc(date.Tickets, page.Ticket.IsUsable) }
	others := slices.DeleteFunc(slices.Clone(v.Dates), isUsable)
	v.Dates = append(slices.DeleteFunc(v.Dates, func(date page.OrderDate) bool { return !isUsable(date) }), others...)
	for _, t := range p.purchase.EndedTickets(p.request.Locale) {
		v.Ended = append(v.Ended, page.EndedTicket(t))
	}
	if len(v.Dates) == 0 {
		v.Event = present.EventHead(p.onDateOf(&p.parts[len(p.parts)-1]))
		return nil
	}
	v.Event = v.Dates[0].Event
	return nil
}

func (p *purchasePage) addDate(date ordersummary.Date) error {
	var parts []purchasePart
	for _, part := range p.parts {
		if slices.ContainsFunc(date.Tickets, func(t ordersummary.PurchaseTicket) bool { return t.Order.ID == part.order.ID }) {
			parts = append(parts, part)
		}
	}
	request := p.onDateOf(&parts[0])
	list, err := p.ticketList(request, p.link, parts, p.buyer)
	if err != nil {
		return err
	}
	shown := page.OrderDate{TicketList: list}
	if !p.link.ofStaff {
		p.addAttendees(shown.Tickets, parts)
		shown.Changes = p.changeLinks(parts)
		shown.Return = p.returnForm(date, parts)
	}
	p.view.Dates = append(p.view.Dates, shown)
	return nil
}

// changeLinks returns the links that exchange the tickets of a date, or buy add-ons for it. One change takes the tickets of
// one order, so the links name their tickets if there are several.
func (p *purchasePage) changeLinks(parts []purchasePart) (links []page.Link) {
	if !p.mayProveBuyer(p.request.Request, p.link) {
		return nil
	}
	l := p.request.Locale
	pathOf := func(part *purchasePart) string {
		if part.isLocked {
			return p.link.verifyPath(0)
		}
		return ChangePath(part.order.ID, "", part.token)
	}
	addOns := "" // the path that sells them
	for i := range parts {
		part := &parts[i]
		if part.order.MayBuyAddOns {
			addOns = cmp.Or(addOns, pathOf(part))
		}
		if text := p.exchangeText(part); text != "" {
			links = append(links, page.Link{Text: text, URL: pathOf(part)})
		}
	}
	switch {
	case len(links) == 1 && links[0].URL == addOns:
		links[0].Text = l.Text("Exchange tickets or buy add-ons")
		return links
	case len(links) == 1:
		links[0].Text = l.Text("Exchange or upgrade tickets")
	}
	if addOns != "" {
		links = append(links, page.Link{Text: l.Text("Buy add-ons"), URL: addOns})
	}
	return links
}

// returnForm returns the form that returns the tickets of a postponed date, or nil if they cannot be returned.
func (p *purchasePage) returnForm(date ordersummary.Date, parts []purchasePart) (form *page.ReturnForm) {
	for _, part := range parts {
		if !part.order.AllowsAny(holdfast.MayReturn, p.cfg.Now()) {
			continue
		}
		if form == nil {
			form = &page.ReturnForm{Action: part.path("/return"),
				Until: eventinfo.Date(part.order.ReturnUntil.UnixMilli(), date.Spec, p.request.Locale)}
		}
		form.Refunds = form.Refunds || ordersummary.HasPaidForTickets(part.order.Balance)
		form.OffersCredit = form.Refunds && p.offersCredit(part.request, &part.order)
	}
	return form
}

func (p *purchasePage) addMoney() error {
	v := &p.view
	l := p.request.Locale
	v.Bill = present.Bill(p.request, p.purchase.Bill(l))
	v.WasCharged = p.purchase.Balance.PaidMinor > 0
	v.Transactions = p.transactions()
	var refunds []holdfast.Refund
	for _, part := range p.parts {
		refunds = append(refunds, part.order.Refunds...)
		if !part.order.InvoiceOpen {
			continue
		}
		documents, err := p.cfg.Client.OrderReceipts(p.request.Context(), part.request.Event.Ref, part.order.ID)
		if err != nil {
			return err
		}
		v.Reminder = append(v.Reminder, receipt.Reminder(&part.order, documents, l)...)
	}
	for _, note := range ordersummary.RefundNotes(refunds, v.Total.Currency, l) {
		v.Refunds = append(v.Refunds, page.RefundNote{Text: note.Text, IsStuck: note.State.CanBePaidOut()})
	}
	return nil
}

var paymentTexts = map[holdfast.PaymentMethod]string{
	holdfast.Online:         locale.Message("Online payment"),
	holdfast.InCash:         locale.Message("Cash payment"),
	holdfast.ByCard:         locale.Message("Card payment"),
	holdfast.ByBankTransfer: locale.Message("Bank transfer"),
	holdfast.ByVoucher:      locale.Message("Gift voucher"),
	holdfast.External:       locale.Message("Payment"),
}

// transactions lists the money that has moved or has yet to. It leaves out the payments that staff have corrected.
func (p *purchasePage) transactions() (all []page.Transaction) {
	add := func(atMs int64, text string, minor int64) {
		if minor != 0 {
			all = append(all, page.Transaction{AtMs: atMs, Text: p.request.Locale.Text(text), Amount: present.Money(p.request, minor)})
		}
	}
	for _, paid := range p.purchase.Payments() {
		if paid.AmountMinor > 0 && !paid.Reversed && p.link.order.SaleKind != holdfast.SoldAsCredit {
			add(paid.At.UnixMilli(), paymentTexts[paid.Method], paid.AmountMinor)
		}
	}
	for _, r := range p.purchase.Refunds() {
		switch r.State {
		case holdfast.RefundIsOffset, holdfast.RefundIsVoid:
		case holdfast.RefundIsPaid:
			text := locale.Message("Refund")
			if r.Method == holdfast.ByVoucher {
				text = locale.Message("Refund as credit")
			}
			add(r.GrantedAt.UnixMilli(), text, -r.AmountMinor)
		default:
			add(r.GrantedAt.UnixMilli(), locale.Message("Refund outstanding"), -r.AmountMinor)
		}
	}
	slices.SortStableFunc(all, func(a, b page.Transaction) int { return cmp.Compare(a.AtMs, b.AtMs) })
	add(0, locale.Message("Charged back"), -p.purchase.Balance.ChargedBackMinor)
	add(0, locale.Message("Balance due"), p.purchase.Balance.DueMinor)
	return all
}

// addBuyersActions adds the forms and downloads that are about no single date.
func (p *purchasePage) addBuyersActions() {
	v := &p.view
	r := p.request
	v.Receipts = p.receiptLinks()
	p.addBounces()
	for _, part := range p.parts {
		if part.isLocked {
			hasTickets := slices.ContainsFunc(part.order.Tickets, func(t holdfast.Ticket) bool { return !t.Ended })
			v.IsPartlyHidden = v.IsPartlyHidden || hasTickets
			continue
		}
		if h, _, err := p.cfg.Checkout.HoldOfUnpaidOrder(r.Context(), part.request.Event, part.order); err == nil {
			v.PayAgain = &page.Link{Text: r.Locale.Text("Pay again"), URL: PayAgainPath(part.order.ID, part.token)}
			v.PayAgainRemainingMs = h.Remaining.Milliseconds()
		}
	}
	mayReturn := slices.ContainsFunc(v.Dates, func(date page.OrderDate) bool { return date.Return != nil })
	v.Credit = p.creditChoice()
	if v.IsPartlyHidden || (mayReturn || v.Credit != nil) && !p.mayChange(r.Request, p.link) {
		v.CannotVerify = !p.canEmailTickets()
		if !v.CannotVerify {
			v.Verify = p.link.verifyPath(0)
		}
	}
	// An edge frontend cannot read whether the buyer has ticked the box. Neither reads their record, for which no buyer should wait.
	if p.buyer.OwnConsent().AtMs != 0 || p.isEdge() && r.Event.Spec().MarketingQuestion() != nil {
		v.Unsubscribe = p.cfg.Secret.UnsubscribePath(r.Event.Ref, p.link.order.ID)
	}
	if p.canEmailTickets() {
		if !p.buyer.Email.IsZero() && p.mayChange(r.Request, p.link) { // the link may have been forwarded
			v.Email = p.buyer.Email.Unicode()
		}
		v.EmailAgain = emailOrderPath(p.link.order.ID, p.link.token)
		v.MayChangeEmail = p.isBuyerOf(r.Request, &p.link.order)
	}
}
