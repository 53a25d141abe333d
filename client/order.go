package client

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// GetOrder reads an order. It returns an error of kind holdfast.NotFound if the order does not exist.
func (c *Client) GetOrder(
	ctx context.Context,
	event holdfast.EventRef,
	id holdfast.OrderID,
	opts ...ReadOption,
) (holdfast.Order, error) {
	return conn.Ask(ctx, c, event, query.Order, query.OrderRequest{Order: id}, conn.ReadOptions(opts)...)
}

// OrderByCode reads the order that has this short code. It returns an error of kind holdfast.NotFound if the event has
// none. A code proves nothing, so show the order only to someone who may see all of the event's orders.
func (c *Client) OrderByCode(
	ctx context.Context,
	event holdfast.EventRef,
	code holdfast.OrderCode,
	opts ...ReadOption,
) (holdfast.Order, error) {
	return conn.Ask(ctx, c, event, query.OrderByCode, query.OrderCodeRequest{Code: code}, conn.ReadOptions(opts)...)
}

// OrderHistory returns what has happened to an order, oldest first: see holdfast.HistoryMax. It returns an error of kind
// holdfast.NotFound if the order does not exist.
func (c *Client) OrderHistory(ctx context.Context, event holdfast.EventRef, id holdfast.OrderID,
	opts ...ReadOption) ([]holdfast.HistoryEntry, error) {
	return conn.Ask(ctx, c, event, query.OrderHistory, query.OrderRequest{Order: id}, conn.ReadOptions(opts)...)
}

// Orders returns a consistent listing of all orders of an event. If the iterator yields an error, it stops, and the
// listing is incomplete.
func (c *Client) Orders(
	ctx context.Context,
	event holdfast.EventRef,
	opts ...ReadOption,
) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c, event, query.Orders, query.OrdersRequest{}, conn.ReadOptions(opts)...)
}

// OrdersOf is like Orders, but returns only the orders placed with the email address that mailHash identifies.
func (c *Client) OrdersOf(
	ctx context.Context,
	event holdfast.EventRef,
	mailHash holdfast.MailHash,
	opts ...ReadOption,
) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c, event, query.OrdersOf, query.OrdersOfRequest{MailHash: mailHash}, conn.ReadOptions(opts)...)
}

// OrdersWithCode is like Orders, but returns only the orders placed with the given access code.
func (c *Client) OrdersWithCode(
	ctx context.Context,
	event holdfast.EventRef,
	code holdfast.AccessCode,
) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c, event, query.Orders, query.OrdersRequest{Code: &code})
}

// MailOrder emails the buyer the current state of the order and a link to the tickets. It is refused with
// holdfast.OrderWithoutMail if the order has no email address.
//
// Pass a zero mailHash to use the order's current address. Another value is for holdfast's own programs, which store the
// new address first. It invalidates the links in earlier emails: see holdfast.Order.TicketVersion.
func (c *Client) MailOrder(
	ctx context.Context,
	event holdfast.EventRef,
	id holdfast.OrderID,
	mailHash holdfast.MailHash,
) error {
	_, err := c.conn().Submit(ctx, event, &command.MailOrder{Order: id, MailHash: mailHash})
	return err
}

// ReseatRequest asks to move tickets of an order to different seats.
type ReseatRequest struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event     holdfast.EventRef
	Order     holdfast.OrderID
	From, To  []holdfast.SeatIndex // the ticket for seat From[i] moves to seat To[i]
	Block     bool                 // take the old seats off sale
}

// ReseatOrder atomically moves tickets of an order to other seats, and emails the buyer. Tickets keep their prices,
// even in a different tier. If one of the new seats is not free, it returns a refusal with holdfast.SeatTaken that
// lists the seat.
func (c *Client) ReseatOrder(ctx context.Context, req ReseatRequest) error {
	const op = "move order"
	if len(req.From) == 0 || len(req.From) != len(req.To) || len(req.From) > holdfast.UnitsPerHoldMax {
		return conn.WithOp(
			op,
			conn.Invalid(
				"seats",
				"%d old and %d new seats; give one new seat for each old one",
				len(req.From),
				len(req.To),
			),
		)
	}
	_, err := c.conn().Submit(ctx, req.Event, &command.ReseatOrder{
		Header: command.Header{ID: req.CommandID},
		Order:  req.Order,
		From:   req.From,
		To:     req.To,
		Block:  req.Block,
	})
	return err
}

// MoveTicketsRequest asks to move tickets of an order to another date of its show.
type MoveTicketsRequest struct {
	Event holdfast.EventRef // the order's
	Order holdfast.OrderID
	// Tickets[i] is replaced by the i-th of the Seats of the hold To, which comes from StaffHold for the other date.
	Tickets []holdfast.TicketNumber
	To      holdfast.HoldID
	// MailHash is for holdfast's own programs, which first store the buyer's address with the hold.
	MailHash holdfast.MailHash
}

// MoveTickets atomically voids tickets and turns a staff hold for another date into their buyer's order, whose id is
// req.To.Order(). Nothing is charged or refunded; a later refund of the new order comes from the payment of the old one.
// The tickets must be paid, valid and unused. After an error of kind holdfast.Unknown, look for the new order.
func (c *Client) MoveTickets(ctx context.Context, req MoveTicketsRequest) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.MoveTickets{Order: req.Order, Tickets: req.Tickets, To: req.To, MailHash: req.MailHash})
	return err
}
