package dashboard

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the pages on which staff exchange tickets or sell add-ons. They tick tickets, choose another date, seats or
// price types, see a review with the difference, and say how that is settled.

// changePage is the data of change.html.
type changePage struct {
	reseatPage
	Date       *request // of the new seats
	AddOns     []addOnField
	PriceTypes []string       // those of the date
	Others     []purchasePart // the purchase's other orders with tickets to exchange
}

// PriceTypeField returns the name of the field for a ticket's new price type.
func (changePage) PriceTypeField(number holdfast.TicketNumber) string {
	return fmt.Sprintf("price-type-%d", number)
}

type addOnField struct {
	Field, Name string
	Price       holdfast.Money
}

// changeReview is the data of changereview.html.
type changeReview struct {
	orderView
	Date    *request
	Preview organizer.ChangePreview
	Ending  []string   // the labels of the tickets that end
	Form    url.Values // the change, with the seats of the preview
}

// Amount returns the difference without its sign.
func (r changeReview) Amount() int64 {
	return max(r.Preview.DifferenceMinor, -r.Preview.DifferenceMinor)
}

// DatesToCome returns those of req.Dates for which tickets can be exchanged, always with the request's own.
func (req *request) DatesToCome() []*request {
	return slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool {
		involvesSeason := date.Event.Spec.IsSeason() || req.Event.Spec.IsSeason()
		return date.Event.ID != req.Event.ID && (date.Event.IsPast() || date.IsDraft() || involvesSeason)
	})
}

// changeOrder shows and handles the form, and its review. If it is refused, the form says why, and keeps what was chosen.
func (d *Dashboard) changeOrder(req *request) error {
	readAhead(req, pagedata.Seats, organizer.EventRef{Event: cmp.Or(req.FormValue("date"), req.Event.Name)})
	readAhead(req, pagedata.Dates, req.eventRef())
	o, err := req.purchase()
	if err == nil {
		err = req.loadDates()
	}
	if err != nil {
		return err
	}
	page := changePage{reseatPage: reseatPage{orderView: o.orderView}}
	for _, part := range o.Parts {
		if part.ID != o.ID && part.AllowsAny(holdfast.StaffMayExchange, time.Time{}) {
			page.Others = append(page.Others, part)
		}
	}
	for _, date := range req.DatesToCome() {
		if date.Event.Name == cmp.Or(req.FormValue("date"), req.Event.Name) {
			page.Date = date
		}
	}
	if page.Date == nil {
		return req.redirect("/orders/"+o.ID.String(), notice{Failed: true, Text: "The show has no such upcoming date."})
	}
	date := page.Date.Event
	page.Eligible = req.ticketsThatAllow(page.orderView, holdfast.StaffMayExchange)
	for _, section := range date.Spec.AddOns() {
		tier := date.Spec.Sections[section].Tier.Index()
		if !date.Spec.Tiers[tier].Removed && req.Sells() {
			page.AddOns = append(page.AddOns,
				addOnField{fmt.Sprint("add-on-", section), date.Spec.Tiers[tier].Name, date.FullPrice(tier, 0)})
		}
	}
	for _, t := range date.Spec.Prices.Types {
		if !t.Removed {
			page.PriceTypes = append(page.PriceTypes, t.Name)
		}
	}
	marked, err := req.markedSeats(date.Layout)
	if req.Method != http.MethodPost {
		return page.render(req, nil)
	}
	var change organizer.ChangeRequest
	if err == nil {
		change, err = page.request(req, marked)
	}
	switch {
	case err != nil:
	case req.PostFormValue("difference") == "":
		var preview organizer.ChangePreview
		if preview, err = organizer.PreviewChange.Call(req.Context(), req.caller(), change); err == nil {
			return page.renderReview(req, preview)
		}
	case req.PostFormValue("by") == byPaymentLink:
		var link organizer.PaymentLink
		request := organizer.ChangeLinkRequest{ChangeRequest: change, LinkValidity: req.formValidity()}
		if link, err = organizer.SendChangeLink.Call(req.Context(), req.caller(), request); err == nil {
			req.Event = date
			return req.redirectWithSuccess(paymentLinksPath, sentText(&link))
		}
	default:
		var made organizer.Order
		if made, err = organizer.ChangeOrder.Call(req.Context(), req.caller(), change); err == nil {
			req.Event = date
			return req.redirectWithSuccess("/orders/"+made.Order, withPrintAdvice("The order was changed.", &made))
		}
	}
	page.Problem = page.Date.saleProblem(err)
	return page.render(req, marked)
}

// request parses the form.
func (p *changePage) request(req *request, marked []holdfast.SeatIndex) (organizer.ChangeRequest, error) {
	change := organizer.ChangeRequest{OrderAction: req.orderAction(p.ID), Date: p.Date.Event.Name,
		DifferenceMinor: req.shownMinor("difference"), AccessCode: req.PostFormValue("access_code")}
	var seated, others []holdfast.Ticket
	for _, t := range p.Summary.Tickets { // not only the valid ones, so that a repeated form makes the same request
		switch {
		case !slices.Contains(req.PostForm["ticket"], strconv.Itoa(int(t.Number))):
		case t.SeatName.Row == "":
			others = append(others, t.Ticket)
		default:
			seated = append(seated, t.Ticket)
		}
	}
	for _, t := range slices.Concat(seated, others) { // those with a seat get the marked ones first
		change.Tickets = append(change.Tickets, strconv.Itoa(int(t.Number)))
		if !t.AddOn {
			change.PriceTypes = append(change.PriceTypes, req.PostFormValue(p.PriceTypeField(t.Number)))
		}
	}
	wanted := len(change.PriceTypes)
	for _, seat := range marked {
		change.Seats = append(change.Seats, p.Date.Event.Layout.Label(seat))
	}
	for section := req.PostFormValue("standing"); section != "" && len(change.Seats) < wanted; {
		change.Seats = append(change.Seats, section)
	}
	for _, addOn := range p.AddOns {
		if count, _ := strconv.Atoi(req.PostFormValue(addOn.Field)); count > 0 {
			if change.AddOns == nil {
				change.AddOns = map[string]int{}
			}
			change.AddOns[addOn.Name] = count
		}
	}
	if by := req.PostFormValue("by"); by == "waive" {
		change.Waive = true
		change.DifferenceMinor = new(int64(0))
	} else if by != "original" && by != byPaymentLink {
		change.By = by
	}
	if len(change.Seats) != wanted && len(change.Seats) > 0 {
		return change, apierror.Invalid("seat", "select one seat for each chosen ticket (%d), not %d; nothing was changed",
			wanted, len(change.Seats))
	}
	var err error
	change.Discount, err = req.formDiscount()
	return change, err
}

func (p *changePage) renderReview(req *request, preview organizer.ChangePreview) error {
	fields := []string{"date", "ticket", "seat", "standing", "discount", "promo", "access_code"}
	for _, addOn := range p.AddOns {
		fields = append(fields, addOn.Field)
	}
	for _, t := range p.Summary.Tickets {
		fields = append(fields, p.PriceTypeField(t.Number))
	}
	review := changeReview{orderView: p.orderView, Date: p.Date, Preview: preview, Form: req.fields(fields...)}
	for _, t := range p.Summary.Tickets {
		if slices.Contains(preview.Tickets, t.Name) {
			review.Ending = append(review.Ending, t.LabelIn(req.Locale()))
		}
	}
	return req.render("changereview", review)
}

func (p *changePage) render(req *request, marked []holdfast.SeatIndex) error {
	date := p.Date.Event
	seats, err := pagedata.Seats.Call(req.Context(), req.caller(), p.Date.eventRef())
	if err != nil {
		return err
	}
	p.Standing = standingSections(date, seats)
	look := p.Date.seatLooks(seats)
	p.Map, err = req.newSeatMap(&date.Spec, date.Layout, func(seat holdfast.SeatIndex) seatLook {
		l := look(seat)
		l.Marked = !l.Disabled && slices.Contains(marked, seat)
		if date.ID == req.Event.ID && slices.Contains(p.Seats, seat) {
			l.Class = "own"
			l.Note = req.translate("in this order")
		}
		return l
	})
	if err != nil {
		return err
	}
	p.Map.Date = date.Name
	return req.render("change", p)
}
