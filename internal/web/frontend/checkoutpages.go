package frontend

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file serves the checkout pages. With JavaScript, the page starts the payment through the API. Without it, the
// buyer submits a form, pays on the page of the test payment provider (the sandbox), and returns to see the result.

func (s *Server) checkoutPage(p *pageRequest) error {
	h, held := p.openHold()
	if !held {
		if order := p.lastOrder(); order != "" {
			return p.seeOther(order)
		}
		return p.writeExpired(p.sessionOrNone(), true)
	}
	v := page.CheckoutView{State: page.CheckoutDetails, Promo: p.FormValue("promo")}
	switch h.State {
	case holdfast.HoldPaying:
		v.State = page.CheckoutPaying
		var sold bool
		if sold, v.Failure = p.checkPayment(h); sold {
			return p.seeOther(s.cfg.Secret.OrderPath(p.event.Ref.ID, h.ID.Order(), 0))
		}
	case holdfast.HoldClosing, holdfast.HoldCancelling:
		v.State = page.CheckoutClosing
	}
	return p.writeCheckout(v, h)
}

// checkPayment checks the payment when the buyer returns to the checkout page, and reports whether the seats are sold.
// If the payment has failed, it also returns what to tell the buyer.
func (p *pageRequest) checkPayment(h holdfast.Hold) (sold bool, failure string) {
	status, expires, err := p.s.checkout.Status(p.Context(), p.event, h.Buyer, h.ID)
	if err != nil {
		return false, ""
	}
	p.s.paymentChecked(h.ID, status)
	out := p.s.paymentStatusResponse(p.request, h.ID.Order(), "", status, expires)
	return status.State == checkout.PaymentSold, out.Message
}

// lastOrder returns the path of the order created from the browser's last hold, or "" if that hold was not sold.
func (p *pageRequest) lastOrder() string {
	id, ok := p.lastHold()
	if !ok {
		return ""
	}
	order, err := p.s.ownOrder(p.request, id.Order())
	if err != nil {
		return ""
	}
	return p.s.cfg.Secret.OrderPath(p.event.Ref.ID, order.ID, order.TicketVersion)
}

// writeCheckout completes the view v with the details of hold h, and renders the checkout page.
func (p *pageRequest) writeCheckout(v page.CheckoutView, h holdfast.Hold) error {
	s, ctx := p.s, p.Context()
	var quote ordersummary.Bill
	err := s.useCode(p.request, v.Promo, checkout.IsPromoError, func() (err error) {
		quote, err = s.checkout.Quote(ctx, p.event, h, v.Promo)
		return err
	})
	if checkout.IsPromoError(err) || v.Promo != "" && errors.Is(err, holdfast.AmountTooSmall) {
		v.Errors = map[string]string{"promo": errorText(p.locale, err)}
		quote, err = s.checkout.Quote(ctx, p.event, h, "")
	} else if err == nil && v.Promo != "" {
		v.PromoOK = true
	}
	if errors.Is(err, holdfast.AmountTooSmall) {
		// Show the checkout with a notice instead of an error page, so that the buyer can choose other seats.
		p.frame.Notice, err = &page.Notice{Kind: page.NoticeRefusal, Text: errorText(p.locale, err)}, nil
	}
	if err != nil {
		return err
	}
	v.Event, v.Hold, v.Bill = p.eventHead(), *p.holdView(h), p.bill(quote)
	if v.State == page.CheckoutDetails {
		v.Extras, v.Questions = p.extras(h.Seats), p.questions(&v)
		v.Hold.Seats = p.withPriceTypeChoices(
			h,
			slices.DeleteFunc(v.Hold.Seats, func(s page.Seat) bool { return s.Extra }),
		)
	}
	if v.State != page.CheckoutDetails && quote.Total != h.Amount {
		// The amount of the payment in progress differs from the new quote, for example because of a promotion code.
		// Show the payment's amount.
		v.Bill = p.bill(checkout.AmountDue(p.event, h))
	}
	if v.Total.AmountMinor > 0 && s.cfg.Payments != nil {
		v.Pay = p.payView(s.cfg.PublicURL+"/e/"+p.event.Ref.Name+"/checkout", v.Total.Currency)
		if v.State == page.CheckoutPaying {
			// A payment is already in progress at the provider, so GetOrCreate returns it instead of making a new one.
			v.Pay.ClientSecret, err = s.cfg.Payments.GetOrCreate(ctx, s.checkout.CurrentAttempt(p.event, h))
			if errors.Is(err, checkout.ErrAttemptFailed) {
				// The payment has failed. Show the checkout form again, so that the buyer can start a new payment.
				v.State, v.Bill = page.CheckoutDetails, p.bill(quote)
			} else if err != nil {
				s.log.Warn("the checkout page cannot show the payment under way", "err", err)
			}
		}
	}
	v.NewTab = p.newTabForm(h, "/e/"+p.event.Ref.Name+"/checkout")
	p.showTimer(h, queue.Status{})
	if v.State == page.CheckoutDetails {
		p.frame.Timer.Form = "pay"
	}
	p.policy.Pay, v.Frame = v.Pay, p.frame
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Checkout(w, v) })
}

// checkoutForm handles a submitted checkout form. Normally it starts the payment. If the buyer applied a promotion code
// or changed the order, it shows the form again with the new total instead.
func (s *Server) checkoutForm(p *pageRequest) error {
	h, held := p.openHold()
	if !held {
		return p.redirect("/checkout")
	}
	body := checkoutRequest{
		Mail:  p.PostFormValue("mail"),
		Name:  p.PostFormValue("name"),
		Promo: p.PostFormValue("promo"),
	}
	v := page.CheckoutView{State: page.CheckoutDetails, Mail: body.Mail, Name: body.Name, Promo: body.Promo}
	body.Answers = p.answers(h.Seats)
	h, changed, err := p.changePriceTypes(h)
	if extras := p.changedExtras(h.Seats); err == nil && len(extras) > 0 {
		h, err = p.setExtras(h, extras)
		changed = true
	}
	action := p.PostFormValue("action")
	if err == nil && action == "time" {
		h, err = p.extendOpenHold(h)
	}
	if err != nil {
		p.frame.Notice = &page.Notice{Kind: page.NoticeRefusal, Text: errorText(p.locale, err)}
	}
	// If the total may have changed or the hold cannot be paid, show the form again instead of starting the payment. Do
	// so even if the buyer pressed Pay: without JavaScript, they have not seen the new total yet.
	if action == "promo" || action == "prices" || action == "time" || changed || err != nil ||
		h.State != holdfast.HoldHeld && h.State != holdfast.HoldPaying {
		return p.writeCheckout(v, h)
	}
	payment, err := s.beginFormPayment(p, h, &body)
	var invalid *holdfast.Error
	switch {
	case checkout.IsPromoError(err), errors.Is(err, holdfast.AmountTooSmall):
		return p.writeCheckout(v, h)
	case errors.As(err, &invalid) && invalid.Kind == holdfast.Invalid && invalid.Field != "":
		v.Errors = map[string]string{invalid.Field: errorText(p.locale, invalid)}
		return p.writeCheckout(v, h)
	case err != nil:
		return p.redirectError(err, "/checkout")
	case payment.Order != nil:
		return p.seeOther(s.cfg.Secret.OrderPath(p.event.Ref.ID, payment.Order.ID, 0))
	default:
		return p.redirect("/checkout")
	}
}

// extras returns the event's extras, such as parking, each with the quantity that the buyer holds. units lists the
// seats and extras in the buyer's hold.
func (p *pageRequest) extras(units []holdfast.SeatIndex) (all []page.Extra) {
	e := p.view.Event
	for _, section := range e.Spec.Extras() {
		tier := e.Spec.Sections[section].Tier.Index()
		extra := page.Extra{
			Field: fmt.Sprint("extra-", section),
			Name:  e.Spec.Tiers[tier].Name,
			Price: e.FullPrice(tier, 0),
		}
		for _, unit := range units {
			if e.Layout.Tier(unit) == tier {
				extra.Count++
			}
		}
		stock := p.view.Tiers[tier]
		extra.Max = max(extra.Count, min(int(e.Spec.Tiers[tier].PerOrderMax), extra.Count+stock.Free))
		// Omit an extra whose entire stock is blocked, which means that the organizer has removed it from the event.
		if stock.Blocked < totalSeats(stock) {
			all = append(all, extra)
		}
	}
	return all
}

// changedExtras returns the new quantity of each extra, such as parking, that the buyer changed in the checkout form.
func (p *pageRequest) changedExtras(units []holdfast.SeatIndex) map[string]int {
	changed := map[string]int{}
	for _, extra := range p.extras(units) {
		if count, err := strconv.Atoi(p.PostFormValue(extra.Field)); err == nil && count != extra.Count {
			changed[extra.Name] = count
		}
	}
	return changed
}

// setExtras sets the quantities of extras, such as parking, in a hold. On error it returns h unchanged.
func (p *pageRequest) setExtras(h holdfast.Hold, extras map[string]int) (holdfast.Hold, error) {
	body := createHoldRequest{Extras: extras}
	ref := client.HoldRef{Event: p.event.Ref, Buyer: h.Buyer, Hold: h.ID}
	claim, err := body.claim(p.event, ref)
	if err == nil {
		_, err = p.s.checkout.Swap(p.Context(), ref, swapOf(h.ID, claim))
	}
	if err != nil {
		return h, err
	}
	next, err := p.s.cfg.Client.GetHold(p.Context(), p.event.Ref, h.ID)
	if err != nil {
		return h, err
	}
	return next, nil
}

// answers reads the buyer's answers to the organizer's questions from the submitted checkout form.
func (p *pageRequest) answers(units []holdfast.SeatIndex) map[string]string {
	values := map[string]string{}
	for q, seat := range checkout.Questions(p.view.Event, units) {
		key := checkout.AnswerKey(q.Name, seat)
		values[key] = p.PostFormValue(checkout.AnswerFieldPrefix + key)
	}
	return values
}

// questions returns the fields for the event's questions, with what the buyer has entered so far.
func (p *pageRequest) questions(v *page.CheckoutView) (groups []page.QuestionGroup) {
	var units []holdfast.SeatIndex
	for _, seat := range v.Hold.Seats {
		units = append(units, seat.Index)
	}
	for q, seat := range checkout.Questions(p.view.Event, units) {
		if len(groups) == 0 || groups[len(groups)-1].Seat.Index != seat {
			group := page.QuestionGroup{Seat: page.Seat{Index: seat}}
			if at := slices.Index(units, seat); at >= 0 {
				group.Seat, group.Ticket = v.Hold.Seats[at], len(groups)+1
			}
			groups = append(groups, group)
		}
		field, group := checkout.AnswerFieldPrefix+checkout.AnswerKey(q.Name, seat), &groups[len(groups)-1]
		group.Questions = append(
			group.Questions,
			page.Question{
				Field:     field,
				Label:     q.Label,
				URL:       q.URL,
				Choices:   q.Choices,
				Translate: func(choice string) string { return p.brand.Text(p.locale, choice) },
				Consent:   q.Kind == eventspec.AskConsent,
				Required:  q.Required,
				Value:     p.PostFormValue(field),
				Error:     v.Errors[field],
			},
		)
	}
	return groups
}

func (s *Server) beginFormPayment(
	p *pageRequest,
	h holdfast.Hold,
	body *checkoutRequest,
) (checkout.BeginResult, error) {
	if err := s.limitPayments(p.request); err != nil {
		return checkout.BeginResult{}, err
	}
	ref, err := s.holdRef(p.request, h.ID)
	if err != nil {
		return checkout.BeginResult{}, err
	}
	return s.beginPayment(p.request, ref, body)
}

// payAgainForm begins a new payment for an unpaid order, and redirects to payAgainPage, which asks for the card.
func (s *Server) payAgainForm(r *request, order holdfast.Order) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	if err := s.limitPayments(r); err != nil {
		return err
	}
	token := s.linkToken(r, order)
	next := payAgainPath(order.ID, token)
	if p, err := s.checkout.PayAgain(r.Context(), r.event, order, ""); err != nil {
		s.setErrorNotice(r, err)
		next = orderPath(order.ID, token)
	} else {
		s.paymentBegun(r, &p, true)
	}
	return r.seeOther(next)
}

// payAgainPage shows the payment form for an unpaid order, or redirects to the order if there is nothing to pay. It
// never starts a new payment attempt, because link scanners may fetch this page automatically.
func (s *Server) payAgainPage(r *request, order holdfast.Order) error {
	token := s.linkToken(r, order)
	orderPath := orderPath(order.ID, token)
	h, err := s.checkout.HoldOfUnpaidOrder(r.Context(), r.event, order)
	if err != nil {
		return r.seeOther(orderPath)
	}
	status, expires, statusErr := s.checkout.PayAgainStatus(r.Context(), r.event, order)
	s.paymentChecked(h.ID, status)
	if statusErr == nil && status.State != checkout.PaymentPending {
		return r.seeOther(orderPath)
	}
	secret, err := s.cfg.Payments.GetOrCreate(r.Context(), s.checkout.PayAgainAttempt(r.event, h))
	if err != nil {
		s.setErrorNotice(r, err)
		return r.seeOther(orderPath)
	}
	p := s.pageRequest(r)
	pay := p.payView(s.cfg.PublicURL+payAgainPath(order.ID, token), h.Amount.Currency)
	pay.ClientSecret = secret
	p.policy.Pay = pay
	v := page.CheckoutView{
		Frame: p.frame,
		Event: p.eventHead(),
		State: page.CheckoutPaying,
		Hold:  *p.holdView(h),
		Pay:   pay,
		Bill: p.bill(
			checkout.AmountDue(r.event, h),
		),
		Confirm: "/api/v1/orders/" + order.ID.String() + "/confirm?t=" + token,
	}
	v.NewTab = p.newTabForm(h, payAgainPath(order.ID, token))
	v.Timer = &page.Timer{RemainingMs: h.TimeLeft().Milliseconds()}
	if statusErr == nil {
		v.Failure = s.paymentStatusResponse(r, order.ID, token, status, expires).Message
	}
	return p.write(http.StatusOK, func(w io.Writer) error { return s.pages.Checkout(w, v) })
}

// payView returns what a page needs to know about the payment provider.
func (p *pageRequest) payView(returnURL string, currency holdfast.Currency) page.Pay {
	provider := p.s.cfg.Payments.ProviderInfo()
	capture := provider.Methods.CaptureMethod(currency)
	pay := page.Pay{
		FormMethods:    provider.Methods.Usable(currency, capture),
		AtOnce:         capture == holdfast.CaptureAutomatic,
		Provider:       provider.Name,
		PublishableKey: provider.PublishableKey,
		TestMode:       provider.TestMode,
		SandboxURL:     provider.SandboxURL,
		ReturnURL:      returnURL,
	}
	pay.Slow = payment.Methods(pay.FormMethods).FirstSlow() != ""
	for _, card := range provider.TestCards {
		pay.Methods = append(pay.Methods, testCard(p.locale, card))
	}
	return pay
}
