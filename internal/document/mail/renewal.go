package mail

import (
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/firstright"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has the emails that tell holders of their first rights.

// readFirstRights is readMessageData for whoever now holds the ticket of a right. It returns nil if they have no address, or no open right.
func (r *Receipts) readFirstRights(ctx context.Context, n ordersummary.Notification) (*messageData, error) {
	c := r.cfg.Orders.Client()
	renewal, err := conn.Ask(ctx, c, n.Event, query.Renewal, query.None{})
	if err != nil || renewal.State != holdfast.RenewalOpen || r.cfg.RenewalPath == nil {
		return nil, err
	}
	named, err := conn.Ask(ctx, c, n.Event, query.AllRights, query.Range{From: n.Hold.RightPosition(), Limit: 1})
	if err != nil || len(named) == 0 {
		return nil, err
	}
	ticket := named[0].Ticket
	order, err := c.GetOrder(ctx, holdfast.EventRef{ID: ticket.Order.Event()}, ticket.Order)
	if err != nil || ticket.Number == 0 || int(ticket.Number) > len(order.Tickets) {
		return nil, err
	}
	address, holder := firstright.HolderOf(&order, order.Tickets[ticket.Number-1])
	rights, err := firstright.OfAddress(ctx, c, &renewal, address)
	rights = slices.DeleteFunc(rights, func(right holdfast.Right) bool { return !right.CanBeAnswered() })
	if err != nil || len(rights) == 0 {
		return nil, err
	}
	summary, err := r.cfg.Orders.Reserved(ctx, n.Event, rights)
	if err != nil {
		return nil, err
	}
	link := r.cfg.PublicURL + r.cfg.RenewalPath(holdfast.EventRef{ID: n.Event.ID, Name: summary.EventName}, address)
	return &messageData{Summary: summary, link: link, rightsEnd: holdfast.WallTime(renewal.DeadlineMs),
		recipient: person.Record{Event: order.Event.ID, Hold: holder}}, nil
}

func aboutFirstRights(data *messageData, reason holdfast.NotificationReason, name string, tr *locale.Locale) (Message, error) {
	v := newMessageView(data, name, tr)
	v.Paragraphs = []string{
		tr.Text("Your seats are reserved for you until {time}. Buy all or some of them by then, without waiting in a queue.",
			"time", eventinfo.Deadline(data.rightsEnd, data.Spec, tr)),
		tr.Text("Nothing is charged unless you order. Seats that you do not buy will go to other fans."),
	}
	v.Buttons = []brand.Link{{Text: tr.Text("Buy or decline my seats"), URL: data.link}}
	v.Footnote = tr.Text("You are receiving this email because you hold tickets with a first right to these seats. " +
		"Anyone with the link can buy or decline them, so please do not share it.")
	date := v.Dates[0]
	date.tickets = data.Tickets
	for _, t := range data.Tickets {
		date.Seats = append(date.Seats, seatView{Label: t.LabelIn(tr)})
	}
	if reason == holdfast.NotificationFirstRightReminder {
		return finish(v, data, reason, locale.Message("Reminder: your seats for {title} are still reserved"))
	}
	return finish(v, data, reason, locale.Message("Your seats for {title} are reserved"))
}
