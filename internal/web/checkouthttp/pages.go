package checkouthttp

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// This file serves the checkout pages. With JavaScript, the page starts the payment through the API. Without it, the
// buyer submits a form, pays on the page of the test payment provider (the sandbox), and returns to see the result.

func (s *Service) checkoutPage(p *server.PageRequest) error {
	if hasLink(p.Request) {
		return s.withOpenLink(p, s.checkoutPageOf)
	}
	h, held := s.cfg.Shop.OpenHold(p)
	if !held {
		if order := s.lastOrder(p); order != "" {
			dropDraft(p.Request)
			return p.SeeOther(order)
		}
		return s.cfg.Shop.WriteExpired(p, s.cfg.Queue.SessionOrNone(p), true)
	}
	if s.cfg.Shop.JoinEarlierHold(p, h) {
		return p.Forward("/checkout")
	}
	return s.withCheckoutOf(p, h, s.checkoutPageOf)
}

// withCheckoutOf calls next if a hold has its checkout here. Otherwise it sends the browser to the first date of its basket.
func (s *Service) withCheckoutOf(p *server.PageRequest, h holdfast.Hold, next func(*server.PageRequest, holdfast.Hold) error) error {
	if len(h.Basket) == 0 || h.Basket[0].Hold == h.ID {
		return next(p, h)
	}
	dates, err := s.cfg.Checkout.DatesOf(p.Context(), p.Event, h)
	if err != nil {
		return err
	}
	return forwardToCheckoutOf(p, dates[0])
}

func (s *Service) checkoutPageOf(p *server.PageRequest, h holdfast.Hold) error {
	if h.HasBankTransfer && !paysByCard(p.Request) {
		return s.openTransferPage(p, h)
	}
	v := page.CheckoutView{State: page.CheckoutDetails}
	switch h.State {
	case holdfast.HoldPaying:
		v.State = page.CheckoutPaying
		var status checkout.PaymentStatus
		status, v.Failure = s.checkPayment(p, h)
		if status.State == checkout.PaymentSold {
			dropDraft(p.Request)
			return p.SeeOther(s.pathAfterSale(p.Request, h.ID.Order()))
		}
		if status.Refusal != 0 { // the hold is open again
			v.State = page.CheckoutDetails
		}
	case holdfast.HoldClosing, holdfast.HoldCancelling:
		v.State = page.CheckoutClosing
	case holdfast.HoldHeld:
		if h.PaymentRefusal != 0 {
			v.Failure = p.ErrorText(&holdfast.Refusal{Outcome: h.PaymentRefusal})
		}
	}
	draft := s.savedDraft(p.Request, h.Buyer)
	if promo := p.FormValue("promo"); promo != "" {
		draft.Set("promo", promo)
	}
	return s.writeCheckout(p, v, h, draft)
}

// checkPayment checks the payment when the buyer returns to the checkout page.
// If the payment has failed, it also returns what to tell the buyer.
func (s *Service) checkPayment(p *server.PageRequest, h holdfast.Hold) (_ checkout.PaymentStatus, failure string) {
	status, expires, err := s.cfg.Checkout.StatusOf(p.Context(), p.Event, h)
	if err != nil {
		return checkout.PaymentStatus{}, ""
	}
	s.paymentChecked(h.ID, status)
	out := s.newPaymentStatusResponse(p.Request, h.ID.Order(), "", status, expires)
	return status, out.Message
}

// lastOrder returns the path of the order created from the browser's last hold, or "" if that hold was not sold.
func (s *Service) lastOrder(p *server.PageRequest) string {
	id, ok := shop.LastHold(p)
	if !ok {
		return ""
	}
	order, err := s.cfg.Orders.OwnOrder(p.Request, id.Order())
	if err != nil {
		return ""
	}
	return s.cfg.Secret.OrderPath(p.Event.Ref.ID, order.ID, order.TicketVersion)
}

// isRefusedPromo reports whether the error of a quote with a promotion code is one that the quote without it may not have.
func isRefusedPromo(err error) bool {
	limit, ok := errors.AsType[*holdfast.Error](err)
	return checkout.IsPromoError(err) || errors.Is(err, holdfast.AmountTooSmall) || ok && limit.Subcode == "too_many_wrong_codes"
}

// writeCheckout completes the view v with the details of hold h and with what the buyer has typed, and renders the checkout page.
func (s *Service) writeCheckout(p *server.PageRequest, v page.CheckoutView, h holdfast.Hold, draft url.Values) error {
	ctx := p.Context()
	v.Email = draft.Get("email")
	v.Name = draft.Get("name")
	if c, ok := s.cfg.SignIn.CustomerOf(p.Request, p.Event.Spec().Organization); ok && v.Email == "" {
		v.Email = c.Email.Unicode()
		v.Name = cmp.Or(v.Name, c.Name)
	}
	if address, ok := s.cfg.SignIn.ConfirmedAddress(p.Request, p.Event.Spec().Organization); ok && v.Email == "" {
		v.Email = address.Unicode()
	}
	v.Promo = draft.Get("promo")
	var quote ordersummary.Bill
	err := s.cfg.Codes.UseCode(p.Request, v.Promo, checkout.IsPromoError, func() (err error) {
		quote, err = s.cfg.Checkout.Quote(ctx, p.Event, h, v.Promo)
		return err
	})
	if v.Promo != "" && isRefusedPromo(err) {
		v.Errors = map[string]string{"promo": server.ErrorText(p.Locale, err)}
		if v.State == page.CheckoutDetails { // or each reload would count as another wrong guess
			draft.Del("promo")
			s.saveDraft(p.Request, h.Buyer, draft)
		}
		quote, err = s.cfg.Checkout.Quote(ctx, p.Event, h, "")
	} else if err == nil && v.Promo != "" {
		v.PromoOK = true
	}
	if errors.Is(err, holdfast.AmountTooSmall) {
		// Show the checkout with a notice instead of an error page, so that the buyer can choose other seats.
		p.Frame.Notice = &page.Notice{Kind: page.NoticeRefusal, Text: server.ErrorText(p.Locale, err)}
		err = nil
	}
	if err != nil {
		return err
	}
	dates, err := s.cfg.Checkout.DatesOf(ctx, p.Event, h)
	if err != nil {
		return err
	}
	addOtherDates(p, &v, dates)
	v.Event = present.EventHeadOfHold(p, h)
	v.Hold = *present.Hold(p, h)
	v.Units = h.Seats
	v.Location = present.Location(p, h.Seats)
	v.Bill = billOfDates(p, quote, dates)
	if hasLink(p.Request) {
		if err := s.showLink(p, &v, h); err != nil {
			return err
		}
	}
	shown := quote
	if v.State != page.CheckoutDetails && quote.Total != h.Amount {
		// The amount of the payment in progress differs from the new quote, for example because of a promotion code.
		// Show the payment's amount.
		if shown, err = s.cfg.Checkout.AmountDueOf(ctx, p.Event, h); err != nil {
			return err
		}
		v.Bill = billOfDates(p, shown, dates)
	}
	if payments := s.cfg.Accounts.For(p.Event); v.Total.AmountMinor > 0 && payments != nil {
		capture := checkout.CaptureMethodOf(&shown, payments.ProviderInfo(), p.Event)
		if v.IsLinkOfChange {
			capture = holdfast.CaptureAutomatic
		}
		v.Pay = payViewFor(p, payments, h.Buyer, s.cfg.PublicURL+checkoutPath(p.Request), v.Total, capture)
		if v.State == page.CheckoutPaying {
			// A payment is already in progress at the provider, so GetOrCreate returns it instead of making a new one.
			form, err := payments.GetOrCreate(ctx, s.cfg.Checkout.CurrentAttempt(p.Event, h))
			v.Pay.ClientSecret = form.ClientSecret
			if errors.Is(err, checkout.ErrAttemptFailed) {
				// The payment has failed. Show the checkout form again, so that the buyer can start a new payment.
				v.State = page.CheckoutDetails
				shown = quote
				v.Bill = billOfDates(p, quote, dates)
			} else if err != nil {
				s.cfg.Log.WarnContext(p.Context(), "the checkout page cannot show the payment under way", "err", err)
			}
		}
	}
	s.addVoucherFields(p, &v, h, &shown)
	for i := range min(len(v.LineItems), len(v.Vouchers.Price.LineItems)) {
		v.Vouchers.Price.LineItems[i].Date = v.LineItems[i].Date
	}
	if v.State == page.CheckoutDetails && !v.IsLinkOfChange {
		v.Questions = s.questions(p, &v, dates, draft)
		if v.Vouchers.Price.Total.AmountMinor > 0 && s.cfg.Checkout.Vault != nil {
			v.Billing = billingFields(p, draft, v.Errors)
		}
		if v.Vouchers.Price.Total.AmountMinor == 0 && !hasPassedChallenge(p.Request, h.ID) {
			v.Challenge = s.cfg.Bots.View(p)
		}
	}
	if v.State == page.CheckoutDetails && !hasLink(p.Request) {
		addChoices(p, &v, dates)
		addDonationField(p, &v, h)
		v.MayAddDate = mayAddDate(p, h)
		v.LacksTransfer = len(dates) > 1 && p.Event.Spec().PaymentRules.BankTransfer && v.Total.AmountMinor > 0
	}
	v.OffersTransfer = h.OffersBankTransfer && s.cfg.Checkout.Vault != nil && v.Total.AmountMinor > 0
	v.NewTab = s.newTabForm(p, h, checkoutPath(p.Request))
	v.ByBallot = present.CurrentBallot(p.Event.Spec(), p.Now()) != nil
	if v.Hold.PayByMs == 0 {
		shop.ShowTimer(p, h, queue.Status{})
	}
	if p.Frame.Timer != nil && v.State == page.CheckoutDetails {
		p.Frame.Timer.Form = "pay"
	}
	p.Policy.Pay = v.Pay
	v.Frame = p.Frame
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Checkout(w, v) })
}

// checkoutForm handles a submitted checkout form. Normally it starts the payment. If the buyer applied a promotion code
// or changed the order, it shows the form again with the new total instead.
func (s *Service) checkoutForm(p *server.PageRequest) error {
	if hasLink(p.Request) {
		return s.withOpenLink(p, s.checkoutFormOf)
	}
	h, held := s.cfg.Shop.OpenHold(p)
	if !held {
		return p.Redirect("/checkout")
	}
	return s.withCheckoutOf(p, h, s.checkoutFormOf)
}

func (s *Service) checkoutFormOf(p *server.PageRequest, h holdfast.Hold) error {
	if h.HasBankTransfer && !paysByCard(p.Request) {
		return s.transferForm(p, h)
	}
	body := CheckoutRequest{
		Email:           p.PostFormValue("email"),
		Name:            p.PostFormValue("name"),
		Promo:           p.PostFormValue("promo"),
		ChallengeAnswer: *botcheck.FormAnswer(p.Request),
	}
	v := page.CheckoutView{State: page.CheckoutDetails}
	draft, hasDraft := draftOfForm(p.PostForm)
	isDraftSaved := true
	if hasDraft {
		isDraftSaved = s.saveDraft(p.Request, h.Buyer, draft)
	} else {
		draft = s.savedDraft(p.Request, h.Buyer)
	}
	dropUntouched(p.PostForm)
	dates, err := s.cfg.Checkout.DatesOf(p.Context(), p.Event, h)
	if err != nil {
		return err
	}
	if name, ok := strings.CutPrefix(p.PostFormValue("action"), removeDateAction); ok && !hasLink(p.Request) {
		return s.removeDate(p, dates, name, len(h.Vouchers) > 0)
	}
	body.Answers = checkout.FormAnswers(checkout.QuestionsOfDates(dates, checkout.Date.Settings), p.PostFormValue)
	body.Billing = &organizer.Billing{
		Name:    p.PostFormValue("billing.name"),
		Address: p.PostFormValue("billing.address"),
		TaxID:   p.PostFormValue("billing.tax_id"),
	}
	body.Seats, body.TotalMinor = shownInForm(p)
	changed, err := s.changeOtherDates(p, dates)
	if changed {
		h = s.readAgain(p, h)
	}
	if err == nil {
		var hasNewPrices bool
		h, hasNewPrices, err = s.changePriceTypes(p, h)
		changed = changed || hasNewPrices
	}
	if err == nil {
		var donates bool
		h, donates, err = s.changeDonation(p, h)
		changed = changed || donates
	}
	if addOns := present.ChangedAddOns(p, p.PostForm, h.Seats); err == nil && len(addOns) > 0 {
		h, err = s.cfg.Shop.SetAddOns(p, h, addOns)
		changed = true
	}
	if err == nil {
		var hasNewVouchers bool
		h, hasNewVouchers, err = s.changeVouchersByForm(p, h)
		changed = changed || hasNewVouchers
	}
	if checkout.IsVoucherUnusable(err) { // a redirect would lose the code, which may have one wrong letter
		v.Vouchers = page.VoucherPayment{Typed: p.PostFormValue("voucher"), Error: p.ErrorText(err)}
		return s.writeCheckout(p, v, h, draft)
	}
	action := p.PostFormValue("action")
	if action == byTransfer {
		body.Method = byTransfer
		action = "pay"
	}
	if err == nil && action == "time" {
		h, err = s.cfg.Shop.ExtendOpenHold(p, h)
	}
	if err == nil && (action == "edit" || action == "dates" && h.State != holdfast.HoldHeld) {
		h, err = s.reopen(p, h)
	}
	if err != nil {
		p.Frame.Notice = &page.Notice{Kind: page.NoticeRefusal, Text: p.ErrorText(err)}
	} else if action == "seats" {
		return p.Redirect("/seats")
	} else if action == "dates" {
		return p.Redirect("/checkout/dates")
	} else if at := slices.IndexFunc(dates, func(d checkout.Date) bool { return action == "seats:"+d.Event.Ref.Name }); at >= 0 {
		return p.OnDate(dates[at].Event).Redirect("/seats")
	} else if changed && (action == "pay" || hasTypedAmount(p, h)) {
		// A press of Pay leaves the field of an amount, and the script then sends the form as "prices".
		p.Frame.Notice = &page.Notice{Kind: page.NoticeInfo,
			Text: p.Locale.Text("We have updated your total. Nothing is paid yet: please check it, and then continue below.")}
	}
	// If the total may have changed or the hold cannot be paid, show the form again instead of starting the payment. Do
	// so even if the buyer pressed Pay: without JavaScript, they have not seen the new total yet.
	if action != "" && action != "pay" || changed || err != nil ||
		h.State != holdfast.HoldHeld && h.State != holdfast.HoldPaying {
		if isDraftSaved { // a browser cannot go back to the answer to a POST
			return p.Forward("/checkout" + linkQuery(p.Request))
		}
		return s.writeCheckout(p, v, h, draft)
	}
	payment, err := s.beginFormPayment(p, h, &body)
	var invalid *holdfast.Error
	switch {
	case checkout.IsPromoError(err), errors.Is(err, holdfast.AmountTooSmall):
		return s.writeCheckout(p, v, h, draft)
	case errors.Is(err, checkout.ErrHoldChanged) && h.State == holdfast.HoldHeld, botcheck.IsRefusal(err):
		p.Frame.Notice = &page.Notice{Kind: page.NoticeRefusal, Text: server.ErrorText(p.Locale, err)}
		return s.writeCheckout(p, v, h, draft)
	case errors.As(err, &invalid) && invalid.Kind == holdfast.Invalid && invalid.Field != "":
		v.Errors = map[string]string{invalid.Field: server.ErrorText(p.Locale, invalid)}
		return s.writeCheckout(p, v, h, draft)
	case err != nil:
		return p.RedirectError(err, "/checkout"+linkQuery(p.Request))
	case payment.Order != nil:
		p.DropCookie(server.CookieCheckout)
		return p.SeeOther(s.pathAfterSale(p.Request, payment.Order.ID))
	default:
		return p.Redirect("/checkout" + linkQuery(p.Request))
	}
}

// dropUntouched removes the choices that are as the page has shown them, so that an old tab does not undo a change made in another.
func dropUntouched(form url.Values) {
	for field := range form {
		if form.Has("before."+field) && form.Get("before."+field) == form.Get(field) {
			form.Del(field)
		}
	}
}

// leaveOutOrderFee makes the prices of the seats' price types those of the bill's lines.
func leaveOutOrderFee(p *server.PageRequest, seats []page.Seat) {
	event := p.View.Event
	for _, seat := range seats {
		for i := range seat.Choices {
			price := &seat.Choices[i].Price
			price.AmountMinor = event.Spec.LessOrderFee(event.Layout.Tier(seat.Index), price.AmountMinor)
		}
	}
}

// reopen cancels the payment that has begun, because its buyer's details are fixed. The next one takes new ones.
func (s *Service) reopen(p *server.PageRequest, h holdfast.Hold) (holdfast.Hold, error) {
	ref := client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}
	if _, err := s.cfg.Checkout.Client.CancelPayment(p.Context(), ref); err != nil {
		return h, err
	}
	reopened, err := s.cfg.Checkout.HoldOfBuyer(p.Context(), ref.Event, ref.Buyer, ref.Hold)
	if err != nil {
		return h, err
	}
	return reopened, nil
}

// shownInForm returns the seats and the total that the checkout form has shown, or nil for what it does not say.
func shownInForm(p *server.PageRequest) (seats []holdfast.SeatIndex, totalMinor *int64) {
	for text := range strings.FieldsSeq(p.PostFormValue("seats")) {
		seat, _ := strconv.ParseUint(text, 10, 32) // a wrong one counts as a change
		seats = append(seats, holdfast.SeatIndex(seat))
	}
	if total, err := strconv.ParseInt(p.PostFormValue("total"), 10, 64); err == nil {
		totalMinor = &total
	}
	return seats, totalMinor
}

// questions returns the fields for the event's questions, with what the buyer has entered so far.
func (s *Service) questions(p *server.PageRequest, v *page.CheckoutView, dates []checkout.Date, draft url.Values) (groups []page.QuestionGroup) {
	shown := slices.Clone(dates) // with the seats in the order of the page
	seats := slices.Clone(v.Hold.Seats)
	for _, other := range v.OtherDates {
		seats = append(seats, other.Seats...)
	}
	var names []string // of each seat's date
	for i, date := range shown {
		shown[i].Hold.Seats = nil
		for _, seat := range seats[len(names):][:len(date.Hold.Tickets)] {
			shown[i].Hold.Seats = append(shown[i].Hold.Seats, seat.Index)
			names = append(names, present.DateName(p, date.Event.Spec()))
		}
	}
	for q, about := range checkout.QuestionsOfDates(shown, func(d checkout.Date) *view.Event { return settingsOf(p, d) }) {
		if q.ID == eventspec.AttendeeQuestionID && !s.cfg.Mailer.CanSend() {
			continue
		}
		if len(groups) == 0 || groups[len(groups)-1].Ticket != int(about.Ticket) {
			group := page.QuestionGroup{Ticket: int(about.Ticket)}
			if about.Seat != nil {
				group.Seat = seats[about.Ticket-1]
			}
			if about.Seat != nil && len(dates) > 1 {
				group.Date = names[about.Ticket-1]
			}
			groups = append(groups, group)
		}
		group := &groups[len(groups)-1]
		question := present.Question(p, q, about, v.Errors)
		question.Value = draft.Get(question.Field)
		if q.Name != q.ID {
			question.Key = checkout.AnswerFieldPrefix + checkout.AnswerKey(q.Name, about)
		}
		group.Questions = append(group.Questions, question)
	}
	return groups
}

// billingFields returns the fields for the addressee of an invoice, with what the buyer has entered so far.
func billingFields(p *server.PageRequest, draft url.Values, wrong map[string]string) []page.Question {
	field := func(name, label string, required bool) page.Question {
		return page.Question{Field: name, Label: label, Required: required, Value: draft.Get(name), Error: wrong[name]}
	}
	return []page.Question{
		field("billing.name", p.Locale.Text("Company or name"), true),
		field("billing.address", p.Locale.Text("Postal address"), true),
		field("billing.tax_id", p.Locale.Text("VAT or tax number"), false),
	}
}

func (s *Service) beginFormPayment(
	p *server.PageRequest, h holdfast.Hold, body *CheckoutRequest,
) (checkout.BeginResult, error) {
	if err := s.limitPayments(p.Request); err != nil {
		return checkout.BeginResult{}, err
	}
	if hasLink(p.Request) {
		return s.beginLinkPayment(p.Request, client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}, body)
	}
	ref, err := s.cfg.Shop.HoldRef(p.Request, h.ID)
	if err != nil {
		return checkout.BeginResult{}, err
	}
	return s.beginPayment(p.Request, ref, body)
}

// payView returns what a page needs to know about the payment provider.
func payView(p *server.PageRequest, payments checkout.Payments, buyer holdfast.BuyerID, returnURL string, amount holdfast.Money) page.Pay {
	return payViewFor(p, payments, buyer, returnURL, amount, payments.ProviderInfo().MethodsFor(p.Event).CaptureMethod(amount))
}

func payViewFor(p *server.PageRequest, payments checkout.Payments, buyer holdfast.BuyerID, returnURL string, amount holdfast.Money,
	capture holdfast.CaptureMethod) page.Pay {
	provider := payments.ProviderInfo()
	pay := page.Pay{
		FormMethods:    provider.MethodsFor(p.Event).Usable(amount, capture),
		AtOnce:         capture == holdfast.CaptureAutomatic,
		Provider:       provider.Name,
		PublishableKey: provider.PublishableKey,
		TestMode:       provider.TestMode,
		SandboxURL:     provider.SandboxURL,
		ReturnURL:      returnURL,
	}
	pay.Slow = payment.Methods(pay.FormMethods).FirstSlow() != ""
	pay.Methods = slices.Grow(pay.Methods, len(provider.TestCards))
	for _, card := range provider.TestCards {
		pay.Methods = append(pay.Methods, testCard(p.Locale, card, buyer))
	}
	return pay
}

// priceTypeField returns the name of the form field in which the buyer picks a seat's price type, such as "child".
func priceTypeField(seat holdfast.SeatIndex) string {
	return "type-" + strconv.FormatUint(uint64(seat), 10)
}

// changePriceTypes applies the price types and prices chosen in the checkout form to the hold, if they have changed.
func (s *Service) changePriceTypes(p *server.PageRequest, h holdfast.Hold) (_ holdfast.Hold, changed bool, err error) {
	var seats []client.SeatPriceType
	for _, t := range h.Tickets {
		kind, err := strconv.ParseUint(p.PostFormValue(priceTypeField(t.Seat)), 10, 8)
		if err == nil && holdfast.PriceTypeIndex(kind) != t.Type {
			seats = append(seats, client.SeatPriceType{Seat: t.Seat, Type: holdfast.PriceTypeIndex(kind)})
			continue
		}
		price, err := typedPrice(p, t)
		if err != nil {
			return h, false, err
		}
		if price.IsSet {
			seats = append(seats, client.SeatPriceType{Seat: t.Seat, Type: t.Type, Price: price})
		}
	}
	if len(seats) == 0 {
		return h, false, nil
	}
	next, err := s.cfg.Checkout.SetPriceTypes(p.Context(),
		client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}, seats)
	if err != nil {
		return h, false, err
	}
	return next, true, nil
}
