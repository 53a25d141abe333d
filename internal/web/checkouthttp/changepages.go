package checkouthttp

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the pages of a buyer's change: the choice, its review, and the payment of the difference.

func (s *Service) changePage(r *server.Request, order holdfast.Order, others []page.Option) error {
	token := s.cfg.Orders.LinkToken(r, order)
	own := r.Event.Settings()
	date, err := s.dateOfShow(r, r.FormValue("date"))
	if err != nil {
		return err
	}
	isOtherDate := date.Ref.ID != own.ID
	v := page.ChangeView{Action: orders.ChangePath(order.ID, "", token), Date: date.Ref.Name, Others: others,
		Order: clustersecret.OrderPagePath(order.ID, token)}
	v.IsPaymentPending = s.cfg.Orders.ExchangeWaits(r, &order)
	chosen := r.URL.Query() // after an error: see choiceQuery
	for _, t := range order.Tickets {
		if order.Allows(t, holdfast.MayExchange, s.cfg.Now()) && (isOtherDate || !t.AddOn) {
			option := ticketOption(r, own, order, t)
			option.IsChosen = slices.Contains(chosen["ticket"], option.Value)
			v.Tickets = append(v.Tickets, option)
		}
	}
	if order.AllowsAny(holdfast.MayExchange, s.cfg.Now()) && len(own.Dates) > 0 {
		if v.Dates, err = s.datesToExchangeFor(r); err != nil {
			return err
		}
	}
	if len(order.Links) > 0 { // a pending change is among the links of one order
		purchase, err := s.cfg.Checkout.Client.GetPurchase(r.Context(), r.Event.Ref, order.ID)
		if err != nil {
			return err
		}
		if purchase.HasPayableLink() {
			v.PaymentLinkAmount = purchase.PaymentLink.Amount
		}
	}
	r.Event = date
	p := r.NewPage()
	v.Frame = p.Frame
	v.Event = present.EventHead(p)
	v.Targets = exchangeTargets(p)
	for i := range v.Targets {
		v.Targets[i].IsChosen = v.Targets[i].Value == chosen.Get("target")
	}
	if order.MayBuyAddOns || isOtherDate {
		v.AddOns = present.AddOns(p, nil)
	}
	for i := range v.AddOns {
		v.AddOns[i].Count, _ = strconv.Atoi(chosen.Get(v.AddOns[i].Field)) // anything else chooses none
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Change(w, v) })
}

// ticketOption describes a ticket of an order for the event e, so that it can be told from the others.
func ticketOption(r *server.Request, e *view.Event, order holdfast.Order, t holdfast.Ticket) page.Option {
	ticket := ordersummary.NewTicket(e.Layout, order.Code, t)
	option := page.Option{Value: strconv.Itoa(int(t.Number)), Text: ticket.LabelIn(r.Language()),
		Price: money(order, present.DescribeSeat(e, t).PriceMinor)}
	days := eventinfo.Days(&e.Spec, present.DaysOfTickets(&e.Spec, []holdfast.Ticket{t}))
	option.Note = joinNotes(ticket.SeatName.Section, ticket.Category, days, ticket.Name)
	return option
}

// joinNotes joins the notes about something, without those that repeat its name or each other.
func joinNotes(name string, notes ...string) string {
	isFiller := func(note string) bool { return note == "" || note == name }
	return strings.Join(slices.Compact(slices.DeleteFunc(notes, isFiller)), " · ")
}

// choiceQuery returns the query with which the page of a change shows the choices of its submitted form again.
func choiceQuery(r *server.Request, date *eventcache.Event) string {
	tickets := r.PostForm["ticket"]
	query := url.Values{"date": {date.Ref.Name}, "ticket": tickets[:min(len(tickets), holdfast.UnitsPerOrderMax)]}
	fields := []string{"target"}
	for _, section := range date.Spec().AddOns() {
		fields = append(fields, present.AddOnField(section))
	}
	for _, field := range fields {
		if value := r.PostFormValue(field); value != "" && value != "0" {
			query.Set(field, value)
		}
	}
	return query.Encode()
}

func money(order holdfast.Order, minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: order.Amount.Currency}
}

// datesToExchangeFor returns the dates of r's show that are on sale and take exchanges, if there are several.
func (s *Service) datesToExchangeFor(r *server.Request) (options []page.Option, _ error) {
	dates, err := s.cfg.Checkout.Client.Dates(r.Context(), r.Event.Settings(), client.AllowStale())
	for _, date := range dates {
		if date.ID == r.Event.Ref.ID || date.Sale == holdfast.SaleOpen && date.Spec.Exchanges.Enabled {
			l := r.Language()
			from, _ := present.PriceRange(date.WithoutOrderFee(), eventcache.TiersOnSale(&date.Spec))
			text := eventinfo.DateLabel(r.LookUpBrand().Spec(l, &date.Spec), l) + " · " + l.Text("from {price}", "price", l.Money(from))
			options = append(options, page.Option{Value: date.Name, Text: strings.Trim(text, " ·")})
		}
	}
	if len(options) < 2 {
		return nil, err
	}
	return options, err
}

// The prefixes of the values of exchangeTargets.
const (
	targetTier    = "tier:"
	targetSection = "section:"
)

// exchangeTargets returns what tickets can be exchanged for: each price category that has seats, and each
// general-admission section. Their prices are the regular ones: what a buyer pays depends on the tickets that they choose.
func exchangeTargets(p *server.PageRequest) (options []page.Option) {
	spec := &p.View.Event.Spec
	sections := present.Sections(p)
	regular := p.View.Event.WithoutOrderFee()
	for _, tier := range present.Tiers(p) {
		price := regular.FullPrice(tier.Index, 0)
		standing := 0
		for _, section := range sections {
			if section.General && section.Tier == tier.Index {
				standing += section.Total
				note := joinNotes(section.Name, tier.Name, eventinfo.Days(spec, spec.Tiers[tier.Index].Days))
				options = append(options, page.Option{Value: targetSection + p.Event.Spec().Sections[section.Index].Name,
					Text: section.Name, Note: note, Price: price})
			}
		}
		if tier.Total > standing {
			options = append(options, page.Option{Value: targetTier + p.Event.Spec().Tiers[tier.Index].Name, Text: tier.Name,
				Note: p.Locale.Text("Best available seats"), Price: price})
		}
	}
	return options
}

func (s *Service) changeForm(r *server.Request, order holdfast.Order) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	c := change{order: order, token: s.cfg.Orders.LinkToken(r, order)}
	in := ChangeRequest{Date: r.PostFormValue("date"), AddOns: map[string]int{}}
	in.CancelPaymentLink = r.PostFormValue("cancel_payment_link") != ""
	date, err := s.dateOfShow(r, in.Date)
	if err != nil {
		return err
	}
	for _, text := range r.PostForm["ticket"] {
		number, _ := strconv.Atoi(text) // 0 is refused
		in.Tickets = append(in.Tickets, number)
	}
	if tier, isTier := strings.CutPrefix(r.PostFormValue("target"), targetTier); isTier {
		in.Tier = tier
	} else {
		in.Section = strings.TrimPrefix(r.PostFormValue("target"), targetSection)
	}
	spec := date.Spec()
	for _, section := range spec.AddOns() {
		count, _ := strconv.Atoi(r.PostFormValue(present.AddOnField(section)))
		in.AddOns[spec.Tiers[spec.Sections[section].Tier.Index()].Name] += max(count, 0)
	}
	if c.Hold, err = s.holdChange(r, order, &in); err != nil {
		r.SetErrorNotice(err)
		return r.SeeOther(orders.ChangePath(order.ID, "", c.token) + "&" + choiceQuery(r, date))
	}
	return r.SeeOther(c.path())
}

// withChangePage is withChange for a page. If the change has ended, the order's page says so.
func (s *Service) withChangePage(next func(*server.Request, change) error) func(*server.Request, holdfast.Order) error {
	return func(r *server.Request, order holdfast.Order) error {
		c, err := s.readChange(r, order)
		switch {
		case err != nil:
			r.SetErrorNotice(err)
			return r.SeeOther(clustersecret.OrderPagePath(order.ID, c.token))
		case c.Change == nil:
			return r.SeeOther(clustersecret.OrderPagePath(c.ID.Order(), s.newToken(c)))
		}
		return next(r, c)
	}
}

// changeReviewPage shows the review or, once the payment has begun, its form. It never begins one.
func (s *Service) changeReviewPage(r *server.Request, c change) error {
	var status PaymentStatusResponse
	if c.State != holdfast.HoldHeld || c.PaymentRefusal != 0 {
		status, _ = s.changeStatus(r, c) // the page's script asks again
	}
	if status.State == "sold" {
		return r.SeeOther(clustersecret.OrderPagePath(c.ID.Order(), s.newToken(c)))
	}
	if payments := s.cfg.Accounts.For(r.Event); c.State != holdfast.HoldHeld && status.State != "failed" && payments != nil {
		return s.writeChangePayment(r.NewPage(), c, payments, status.Message)
	}
	from, err := s.cfg.Events.Get(r.Context(), c.order.Event.ID.String())
	if err != nil {
		return err
	}
	p := r.NewPage()
	quote := c.Change
	v := page.ChangeReviewView{Frame: p.Frame, Event: present.EventHeadOfHold(p, c.Hold), Action: c.path(), Problem: status.Message,
		Seats: present.Hold(p, c.Hold).Seats,
		New:   money(c.order, quote.NewMinor), Old: money(c.order, -quote.OldMinor), DifferenceMinor: quote.DifferenceMinor,
		Amount: money(c.order, max(quote.DifferenceMinor, -quote.DifferenceMinor))}
	v.IsRefused = quote.Refused != 0
	if v.IsRefused && status.Reason == "" { // the text of a refused payment also tells of its refund
		v.Problem = p.ErrorText(&holdfast.Refusal{Outcome: quote.Refused})
	}
	var ending []holdfast.Ticket
	for _, number := range quote.Tickets {
		ending = append(ending, c.order.Tickets[number-1])
		v.Ending = append(v.Ending, ticketOption(r, from.Settings(), c.order, c.order.Tickets[number-1]))
	}
	v.OldWhen = present.EventHeadOf(p, eventinfo.OnDays(from.Spec(), present.DaysOfTickets(from.Spec(), ending))).Label()
	for _, notice := range quote.Notices {
		v.Notices = append(v.Notices, ordersummary.ChangeNotice(notice, from.Settings().Layout, p.Locale))
	}
	v.Discount = money(c.order, quote.DiscountMinor)
	v.IsRefundStuck = slices.ContainsFunc(quote.Payouts, func(p holdfast.Payout) bool { return p.State != holdfast.RefundIsPending })
	v.RemainingMs = c.TimeLeft().Milliseconds()
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.ChangeReview(w, v) })
}

func (s *Service) writeChangePayment(p *server.PageRequest, c change, payments checkout.Payments, failure string) error {
	form, err := payments.GetOrCreate(p.Context(), s.cfg.Checkout.CurrentAttempt(p.Event, c.Hold))
	if err != nil && !errors.Is(err, checkout.ErrAttemptFailed) {
		return err
	}
	pay := payViewFor(p, payments, c.order.Buyer, s.cfg.PublicURL+c.path(), c.Amount, holdfast.CaptureAutomatic)
	pay.ClientSecret = form.ClientSecret
	p.Policy.Pay = pay
	v := page.CheckoutView{
		Frame:   p.Frame,
		Event:   present.EventHeadOfHold(p, c.Hold),
		State:   page.CheckoutPaying,
		Hold:    *present.Hold(p, c.Hold),
		Pay:     pay,
		Bill:    present.Bill(p, checkout.AmountDue(p.Event, c.Hold)),
		Confirm: "/api/v1/orders/" + c.order.ID.String() + "/changes/" + c.ID.String() + "/confirm?t=" + c.token,
		Failure: failure,
		GiveUp:  c.path(),
	}
	v.NewTab = s.newTabForm(p, holdfast.Hold{ID: c.order.ID.Hold(), Buyer: c.order.Buyer}, c.path())
	v.Timer = &page.Timer{RemainingMs: c.TimeLeft().Milliseconds()}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Checkout(w, v) })
}

func (s *Service) changeReviewForm(r *server.Request, c change) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	next := c.path()
	shown, err := strconv.ParseInt(r.PostFormValue("difference"), 10, 64)
	if r.PostFormValue("action") == "cancel" || err != nil {
		err = s.releaseChange(r, c)
		next = clustersecret.OrderPagePath(c.order.ID, c.token)
	} else {
		_, err = s.confirmChange(r, c, shown)
	}
	if err != nil {
		r.SetErrorNotice(err)
	}
	return r.SeeOther(next)
}
