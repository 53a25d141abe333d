package dashboard

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// The box office's page. Its basket is a staff hold, whose id is in the form and in the URL, so the seats are safe
// while the customer pays, and a repeated form sells the same hold. The page is one form; sell.js posts it after each
// change, and gets back only the basket.

// sellPage is the data of sell.html.
type sellPage struct {
	States  string        // see seatStates
	Hold    holdfast.Hold // zero while the basket is empty
	Key     string        // makes a repeated form the same request
	Problem string

	Sold   *orderView // the sale before this one
	Change *holdfast.Money
	// SoldTotal is what that sale cost. SoldDates counts its dates, and is 0 unless it was of several.
	SoldTotal holdfast.Money
	SoldDates int

	// See sellbasket.go.
	Basket                 string // another hold of the sale
	OtherDates, DatesToAdd []saleDate
	BackURL, PaymentURL    string
}

// basket returns the open hold that the request names. It is zero if there is none, or if that has ended or is sold.
func (req *request) basket() (holdfast.Hold, error) {
	return req.basketWith(organizer.Discount{WithoutFees: req.WithoutFees()})
}

// discountedBasket is basket with the form's discount.
func (req *request) discountedBasket() (holdfast.Hold, error) {
	discount, err := req.formDiscount()
	if err != nil {
		return holdfast.Hold{}, err
	}
	return req.basketWith(discount)
}

func (req *request) basketWith(discount organizer.Discount) (holdfast.Hold, error) {
	if req.FormValue("hold") == "" {
		return holdfast.Hold{}, nil
	}
	return pagedata.Basket.Call(req.Context(), req.caller(), pagedata.BasketRequest{
		HoldRef:  organizer.HoldRef{EventRef: req.eventRef(), Hold: req.FormValue("hold")},
		Discount: discount,
	})
}

// WithoutFees reports whether the cashier leaves out the fees of the online shop.
func (req *request) WithoutFees() bool { return req.FormValue("without_fees") != "" }

// HeldUntil returns the venue's time at which a basket expires.
func (req *request) HeldUntil(h holdfast.Hold) string { return req.Clock(time.Now().Add(h.Remaining)) }

// HasFees reports whether the event charges any.
func (req *request) HasFees() bool {
	rules := &req.Event.Spec.PaymentRules
	return rules.FeePerUnitMinor+rules.FeePerOrderMinor > 0 || rules.FeeBps > 0
}

// sellQuery returns what the page keeps from one request to the next.
func (req *request) sellQuery() url.Values {
	query := url.Values{}
	if req.WithoutFees() {
		query.Set("without_fees", "on")
	}
	return query
}

// seatingPlanDocument serves what the shop's map draws. The shop does not serve it for every event that staff can sell.
func (d *Dashboard) seatingPlanDocument(req *request) error {
	var g *eventcache.Geometry
	if err := req.draw(&req.Event.Spec, func() { g = eventcache.NewGeometry(*req.Event, time.Now().UnixMilli()) }); err != nil {
		return err
	}
	req.w.Header().Set("Content-Type", "application/json")
	_, _ = req.w.Write(g.Document.Encode(req.w.Header(), req.Request)) // fails only if the browser has disconnected
	return nil
}

func (d *Dashboard) sellPage(req *request) error { return req.renderSell(nil) }

// renderSell shows the basket that the request names, and why the form was refused, unless that is nil.
func (req *request) renderSell(refused error) (err error) {
	page := &sellPage{Key: rand.Text()}
	status := http.StatusOK
	if page.Hold, err = req.discountedBasket(); err != nil { // a wrong discount must not hide the basket
		refused = cmp.Or(refused, err)
		page.Hold, err = req.basket()
	}
	if err != nil {
		return err
	}
	if refused != nil {
		status = req.explain(refused).Status
		page.Problem = req.translate(req.saleProblem(refused))
	}
	if err := req.addDatesOfSale(page); err != nil {
		return err
	}
	seats, err := pagedata.Seats.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	page.States = req.seatStates(seats, page.Hold.Seats)
	if id, err := holdfast.ParseOrderID(req.URL.Query().Get("sold")); err == nil {
		o, err := req.orderOf(id)
		if err != nil {
			return err
		}
		page.Sold = new(req.orderView(o))
		if err := req.addBasketToLastSale(page); err != nil {
			return err
		}
		due := page.SoldTotal.AmountMinor - o.VouchersMinor()
		if given, _ := strconv.ParseInt(req.FormValue("given"), 10, 64); given >= max(due, 1) {
			page.Change = &holdfast.Money{AmountMinor: given - due, Currency: o.Amount.Currency}
		}
	}
	return req.renderStatus(status, "sell", page)
}

// saleProblem says in the cashier's terms why a change of the basket or a sale was refused.
func (req *request) saleProblem(err error) string {
	if r, ok := errors.AsType[*holdfast.Refusal](err); ok && len(r.Unavailable) > 0 && r.Reason == "" {
		return "No longer available: " + req.Event.Layout.Labels(r.Unavailable) + "."
	}
	switch {
	case errors.Is(err, holdfast.HoldExpired):
		return "The basket has expired, and nothing was sold. " +
			"If you have taken money for it, give it back, or choose the seats again and press the same button."
	case errors.Is(err, holdfast.HoldAlreadySold):
		return "This basket has already been sold, perhaps by a colleague: look under Orders. If you have taken money for it, give it back."
	}
	e := *req.explain(err)
	e.Field = map[string]string{"name": "name", "email": "email address"}[e.Field]
	return sentence(&e)
}

// seatLooks returns how a map shows each seat to staff who may take any available one.
func (req *request) seatLooks(states []holdfast.SeatState) func(holdfast.SeatIndex) seatLook {
	e := req.Event
	allocations := e.Layout.Allocations(&e.Spec)
	soldAs := e.Spec.AllocationsAt(time.Now().UnixMilli())
	return func(seat holdfast.SeatIndex) seatLook {
		look := seatLook{Class: "open", Note: e.Spec.Tiers[e.Layout.Tier(seat)].Name}
		if a := allocations[seat]; a != holdfast.Public && (soldAs == nil || soldAs[a] != holdfast.Public) {
			look.Class = "kept"
			look.Note = look.Note + ", " + e.Spec.Allocations[a-1].Name
		}
		look.Disabled = int(seat) < len(states) && states[seat] != holdfast.Available
		return look
	}
}

// seatStates returns one letter for each unit, for countermap.js: in the basket (x), available (.), available in an allocation (a),
// in another hold (h) or taken (-). own has the seats in the basket.
func (req *request) seatStates(states []holdfast.SeatState, own []holdfast.SeatIndex) string {
	look := req.seatLooks(states)
	letters := bytes.Repeat([]byte{'-'}, min(len(states), req.Event.Spec.Units()))
	for seat := range holdfast.SeatIndex(len(letters)) {
		switch state := states[seat]; {
		case slices.Contains(own, seat):
			letters[seat] = 'x'
		case state == holdfast.Held, state == holdfast.Paying:
			letters[seat] = 'h'
		case state != holdfast.Available:
		case look(seat).Class == "kept":
			letters[seat] = 'a'
		default:
			letters[seat] = '.'
		}
	}
	return string(letters)
}

// A pricedTier is an entry of the map's legend.
type pricedTier struct {
	Index int
	Name  string
	Price holdfast.Money
}

// PricedTiers lists the tiers of tickets.
func (req *request) PricedTiers() (all []pricedTier) {
	for i, t := range req.Event.Spec.Tiers {
		if !t.AddOn && !t.Removed {
			all = append(all, pricedTier{i, t.Name, req.Event.FullPrice(holdfast.TierIndex(i), 0)})
		}
	}
	return all
}

// Decimals returns how many digits the event's amounts have after the point.
func (req *request) Decimals() int { return holdfast.CurrencyDecimals(req.Event.Spec.Currency) }

// Hue returns the number of the tier's colour on the map.
func (t pricedTier) Hue() int { return t.Index % 8 }

// HasRows reports whether the event has numbered seats.
func (req *request) HasRows() bool {
	return slices.ContainsFunc(req.Event.Spec.Sections, func(s eventspec.Section) bool { return !s.General() })
}

// OnlyBasket reports whether sell.js has sent the request, which keeps its map.
func (req *request) OnlyBasket() bool { return req.Header.Get("Holdfast-Part") == "basket" }

// An addOn is an add-on with its count in the basket.
type addOn struct {
	Name, Field string
	Count, Max  int
	Price       holdfast.Money // of one, as the shop offers it
	TotalMinor  int64
}

// AddOns lists the event's add-ons for a basket.
func (req *request) AddOns(h holdfast.Hold) (all []addOn) {
	e := req.Event
	for _, section := range e.Spec.AddOns() {
		tier := e.Spec.Sections[section].Tier.Index()
		x := addOn{Name: e.Spec.Sections[section].Name, Field: fmt.Sprint("add-on.", section),
			Max: int(e.Spec.Tiers[tier].PerOrderMax), Price: e.FullPrice(tier, 0)}
		for _, t := range h.Tickets {
			if t.AddOn && t.Tier == tier {
				x.Count++
				x.TotalMinor += t.Amounts.Total()
			}
		}
		if x.Count > 0 || e.AvailableIn(section) > 0 {
			all = append(all, x)
		}
	}
	return all
}

// A question is one of the event's questions, for the order or for a ticket.
type question struct {
	eventspec.Question
	Field, Seat string
	Consent     bool
}

// Questions lists what the event asks the customer of a basket. One of several dates needs loadDates.
func (req *request) Questions(h holdfast.Hold) (all []question) {
	var dates []*view.Event
	for _, date := range req.Dates {
		dates = append(dates, date.Event)
	}
	for q, about := range checkout.StaffQuestionsOf(&h, req.Event, dates) {
		asked := question{Question: q, Field: checkout.AnswerInput(&q, about), Consent: q.Kind.IsCheckbox()}
		if about.Seat != nil {
			asked.Seat = req.SeatLabel(*about.Seat)
		}
		if at := slices.IndexFunc(req.Dates, func(date *request) bool { return date.Event.Name == about.Date }); at >= 0 {
			asked.Seat = req.Dates[at].SeatLabel(*about.Seat) + " · " + req.Dates[at].nameInSale()
		}
		all = append(all, asked)
	}
	return all
}

// changeBasket makes the hold what the form shows.
func (d *Dashboard) changeBasket(req *request) error {
	h, err := req.basket()
	if err != nil {
		return err
	}
	change, err := req.basketRequest(&h)
	var basket organizer.Hold
	switch {
	case err != nil:
	case len(change.SeatIndexes)+change.Best+change.General+change.Wheelchair > 0:
		basket, err = organizer.HoldAtBoxOffice.Call(req.Context(), req.caller(), change)
	case !h.ID.IsZero():
		var release organizer.ReleaseRequest
		release.Event = req.Event.Name
		release.Hold = h.ID.String()
		err = call(req, organizer.ReleaseHold, release)
	}
	if err != nil {
		return req.renderSell(err)
	}
	query := req.sellQuery()
	if joins := req.PostFormValue("basket"); joins != "" && basket.Hold == "" {
		query.Set("basket", joins)
	}
	if basket.Hold != "" {
		query.Set("hold", basket.Hold)
		for _, name := range []string{"discount", "promo", "access_code"} { // they end with the basket
			if value := req.PostFormValue(name); value != "" {
				query.Set(name, value)
			}
		}
	}
	if req.OnlyBasket() {
		req.Form["hold"] = query["hold"]
		return req.renderSell(nil)
	}
	http.Redirect(req.w, req.Request, req.Base()+"/sell?"+query.Encode(), http.StatusSeeOther)
	return nil
}

// basketRequest returns the change of h that the form asks for. It has no tickets if none is left.
func (req *request) basketRequest(h *holdfast.Hold) (change organizer.BoxOfficeHoldRequest, err error) {
	e := req.Event
	marked, err := req.markedSeats(e.Layout)
	if err != nil || req.PostFormValue("do") == "clear" {
		return change, err
	}
	change.EventAction = organizer.EventAction{Event: e.Name, IdempotencyKey: req.formHash()}
	if !h.ID.IsZero() {
		change.Hold = h.ID.String()
	} else {
		change.Basket = req.PostFormValue("basket")
	}
	var seats []holdfast.SeatIndex
	removed := req.removedSeats(h)
	for _, seat := range append(e.Layout.Tickets(h.Seats), marked...) {
		name := fmt.Sprint(uint32(seat))
		if !slices.Contains(seats, seat) && !slices.Contains(removed, seat) {
			seats = append(seats, seat)
			change.PriceTypes = append(change.PriceTypes, req.chosenPriceType(req.PostFormValue("type."+name)))
		}
		if len(seats) > holdfast.UnitsPerOrderMax {
			return change, apierror.Invalid("seat", "an order has at most %d tickets", holdfast.UnitsPerOrderMax)
		}
	}
	if err := req.addTickets(&change, h); err != nil {
		return change, err
	}
	change.SeatIndexes = seats
	change.AccessCode = req.PostFormValue("access_code")
	req.addVoucherChanges(&change)
	change.AddOns = map[string]int{}
	for _, x := range req.AddOns(*h) {
		if count, err := strconv.Atoi(req.PostFormValue(x.Field)); err == nil && count != x.Count {
			change.AddOns[x.Name] = count
		}
	}
	if change.PriceMinor, err = req.typedAmount("price"); err != nil {
		return change, err
	}
	change.DonationMinor, err = req.typedDonation(h)
	return change, err
}

// chosenPriceType returns the price type that the cashier wants for a ticket, or "" to leave it to the access code. shown is the
// ticket's type in the basket, and empty for a new ticket.
func (req *request) chosenPriceType(shown string) string {
	name := cmp.Or(shown, req.PostFormValue("type"))
	t, err := req.Event.Spec.FindPriceType(name)
	isNewCode := req.PostFormValue("access_code") != req.PostFormValue("shown_access_code")
	switch {
	case err != nil:
	case t == 0 && (shown == "" || isNewCode):
		return ""
	case isNewCode && req.Event.Spec.Prices.Types[t].NeedsCode: // it ends with the old code
		return ""
	}
	return name
}

// completeSale sells the basket for the total that the cashier has seen, and leads to an empty one.
func (d *Dashboard) completeSale(req *request) error {
	if req.PostFormValue("hold") == "" {
		return req.redirectWithError("/sell", apierror.Invalid("", "the basket is empty; nothing was sold"))
	}
	if req.typedVoucher() != "" { // the cashier must see what it leaves to pay
		return d.changeBasket(req)
	}
	h, err := req.basket()
	if err != nil {
		return err
	}
	if len(h.Basket) > 0 {
		if err := req.loadDates(); err != nil {
			return err
		}
	}
	total, _ := strconv.ParseInt(req.PostFormValue("total"), 10, 64)
	sale := organizer.SellRequest{
		EventAction:   organizer.EventAction{Event: req.Event.Name},
		Hold:          req.PostFormValue("hold"),
		By:            req.PostFormValue("by"),
		TotalMinor:    &total,
		DueMinor:      req.shownMinor("due"),
		Reference:     req.PostFormValue("reference"),
		Name:          req.PostFormValue("name"),
		Email:         req.PostFormValue("email"),
		SkipQuestions: req.PostFormValue("skip") != "",
		Billing: &organizer.Billing{
			Name:    req.PostFormValue("billing.name"),
			Address: req.PostFormValue("billing.address"),
			TaxID:   req.PostFormValue("billing.tax_id"),
		},
	}
	if sale.Discount, err = req.formDiscount(); err != nil {
		return req.renderSell(err)
	}
	if sale.By == byPaymentLink {
		return req.sendLinkOfBasket(&sale)
	}
	if sale.By == holdfast.SoldByInvoice.String() && strings.TrimSpace(sale.Name+sale.Billing.Name) == "" {
		return req.renderSell(apierror.Invalid("name", "an invoice needs a name, or billing details; nothing was sold"))
	}
	if !sale.SkipQuestions {
		sale.Answers = map[string][]string{}
		for _, q := range req.Questions(h) {
			sale.Answers[q.Name] = append(sale.Answers[q.Name], req.PostFormValue(q.Field))
		}
	}
	next := req.sellQuery()
	if text := strings.TrimSpace(req.PostFormValue("cash")); text != "" && sale.By == holdfast.SoldForCash.String() {
		givenMinor, ok := locale.ParseAmount(text, req.Event.Spec.Currency)
		if !ok || givenMinor < *cmp.Or(sale.DueMinor, &total) {
			return req.renderSell(
				apierror.Invalid("cash", "the cash must be an amount, and not less than the total; nothing was sold"))
		}
		next.Set("given", strconv.FormatInt(givenMinor, 10))
	}
	o, err := organizer.Sell.Call(req.Context(), req.caller(), sale)
	if err != nil {
		return req.renderSell(err)
	}
	next.Set("sold", o.Order)
	http.Redirect(req.w, req.Request, req.Base()+"/sell?"+next.Encode(), http.StatusSeeOther)
	return nil
}

// printTickets opens an order's PDF in the browser, where a cashier prints it faster than a download.
func (d *Dashboard) printTickets(req *request) error {
	request := organizer.TicketsPrintRequest{Paper: req.FormValue("paper"), Purchase: req.FormValue("purchase") != ""}
	request.OrderRef = organizer.OrderRef{Event: req.Event.Name, Order: req.PathValue("order")}
	file, err := organizer.PrintTickets.Call(req.Context(), req.caller(), request)
	if err != nil {
		return err
	}
	var pdf bytes.Buffer
	if err := file.Write(&pdf); err != nil {
		return err
	}
	req.w.Header().Set("Content-Type", file.ContentType)
	_, _ = pdf.WriteTo(req.w) // fails only if the browser has disconnected
	return nil
}

// showTickets shows the codes of an order's tickets on the screen, for the customer's camera.
func (d *Dashboard) showTickets(req *request) error {
	given, err := organizer.GetTickets.Call(req.Context(), req.caller(),
		organizer.OrderRef{Event: req.Event.Name, Order: req.PathValue("order")})
	if err != nil {
		return err
	}
	type shownTicket struct {
		organizer.Ticket
		QR template.HTML
	}
	var shown []shownTicket
	for _, t := range given.Tickets {
		var svg strings.Builder
		if err := ticket.WriteSVG(&svg, t.Code, t.Name); err != nil {
			return err
		}
		shown = append(shown, shownTicket{t.Ticket, template.HTML(svg.String())})
	}
	return req.render("tickets", shown)
}

var saleKindTexts = map[string]string{"payment": "Online", "card": "Card terminal", "free": "Free of charge",
	"transfer": "Bank transfer", "import": "Imported", "refund_due": "Refunds to pay out"}

// PaidBy returns the label of a payment method, given the name of its holdfast.Tender or SaleKind.
func (req *request) PaidBy(name string) string {
	return req.translate(cmp.Or(saleKindTexts[name], eventinfo.Capitalize(name)))
}

// Sells reports whether the user may sell tickets, and settle invoices.
func (req *request) Sells() bool { return slices.Contains(organizer.SeatManagers, req.User.Role) }
