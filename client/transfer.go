package client

import (
	"context"
	"crypto/rand"
	"iter"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file transfers tickets, and returns them for resale. docs/concepts/money.md has the rules. The caller checks that
// the person who asks holds the ticket: see holdfast.Ticket.Holder.

// TicketRequest names a ticket as its holder has seen it.
type TicketRequest struct {
	Event  holdfast.EventRef
	Ticket holdfast.TicketID
	// Version is the ticket's version at that time. If it has another now, the request is refused with
	// holdfast.TicketChanged, because the ticket may have changed hands.
	Version        uint32
	IdempotencyKey string // optional, for retries: see HoldRequest.IdempotencyKey
}

// header gives each ticket and each kind of command keys of their own.
func (r *TicketRequest) header(kind command.Kind) command.Header {
	return conn.BuyerHeader(holdfast.CommandID{}, r.IdempotencyKey, kind, holdfast.BuyerID{byte(r.Ticket.Number)}, r.Ticket.Order.Hold())
}

// TransferRequest starts the transfer of a ticket to a friend.
type TransferRequest struct {
	TicketRequest
	Transfer holdfast.TransferID // optional; see NewTransferID
	// EmailHash and Person are optional: the hash of the friend's address, and the address encrypted for Transfer. With
	// them, holdfast emails the transfer. Without them, the caller tells the friend.
	EmailHash holdfast.EmailHash
	Person    []byte
}

// NewTransferID returns an unused id for a transfer of a ticket of this event.
func NewTransferID(event holdfast.EventID) holdfast.TransferID {
	var random [6]byte
	rand.Read(random[:])
	return holdfast.NewTransferID(event, time.Now(), random)
}

// StartTransfer starts the transfer of a ticket to a friend, and returns the id that AcceptTransfer needs. The ticket stays valid for its
// holder until then. It is refused with holdfast.TransferNotAllowed unless the event allows transfers now, and with
// holdfast.TransferAlreadyPending while the ticket has another transfer.
func (c *Client) StartTransfer(ctx context.Context, req TransferRequest) (holdfast.TransferID, error) {
	if req.Transfer.IsZero() {
		req.Transfer = NewTransferID(req.Ticket.Order.Event())
	}
	_, err := c.conn().Submit(ctx, req.Event, &command.StartTransfer{Header: req.header(command.KindFor[command.StartTransfer]()),
		Order:  req.Ticket.Order,
		Ticket: req.Ticket.Number, Version: req.Version, Transfer: req.Transfer, EmailHash: req.EmailHash,
		Person: req.Person})
	return req.Transfer, err
}

// CancelTransfer ends a transfer. It is refused with holdfast.TransferEnded if the friend has accepted it.
func (c *Client) CancelTransfer(ctx context.Context, req TicketRequest, transfer holdfast.TransferID) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.CancelTransfer{Header: req.header(command.KindFor[command.CancelTransfer]()),
		Order: req.Ticket.Order, Transfer: transfer})
	return err
}

// AcceptRequest accepts the ticket of a pending transfer.
type AcceptRequest struct {
	Event    holdfast.EventRef
	Order    holdfast.OrderID
	Transfer holdfast.TransferID
	Person   []byte // optional: the friend's name and address, encrypted for Transfer
}

// AcceptTransfer makes the friend the ticket's holder, and raises its version, so that only a new code is valid. Repeating
// it changes nothing. It is refused with holdfast.TransferEnded if the transfer was cancelled or has expired.
func (c *Client) AcceptTransfer(ctx context.Context, req AcceptRequest) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.AcceptTransfer{Order: req.Order, Transfer: req.Transfer, Person: req.Person})
	return err
}

// OrdersHeldBy returns the orders with a ticket that was transferred to the address that emailHash identifies. Their
// Transfers are only those by which this address holds a ticket. The holder may see nothing else of the order.
func (c *Client) OrdersHeldBy(ctx context.Context, event holdfast.EventRef, emailHash holdfast.EmailHash,
	opts ...ReadOption) iter.Seq2[holdfast.Order, error] {
	return conn.Items(ctx, c, event, query.OrdersOf, query.OrdersOfRequest{EmailHash: emailHash, AsHolder: true}, conn.ReadOptions(opts)...)
}

// ReturnTicket offers a ticket's seat to the waitlist, or else to all buyers. The ticket is no longer valid, and is
// refunded when the seat is sold again. Repeating it changes nothing. It is refused with holdfast.ReturnNotAllowed unless
// the event allows resale now, the buyer has the ticket, and it was free or paid through the provider.
func (c *Client) ReturnTicket(ctx context.Context, req TicketRequest) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.ReturnTicket{Header: req.header(command.KindFor[command.ReturnTicket]()),
		Order: req.Ticket.Order, Ticket: req.Ticket.Number, Version: req.Version})
	return err
}

// PreviewReturn returns what the buyer would get for the ticket of this seat, and changes nothing. If the shard would
// refuse the refund, that refusal is in the result's field Refused.
func (c *Client) PreviewReturn(ctx context.Context, event holdfast.EventRef, order holdfast.OrderID,
	seat holdfast.SeatIndex) (holdfast.RefundPreview, error) {
	refund := command.Refund{Order: order, Seats: []holdfast.SeatIndex{seat}, Reason: holdfast.RefundBuyer}
	return conn.Ask(ctx, c, event, query.RefundPreview, refund)
}

// WithdrawReturn makes a returned ticket valid again, with its old code. It is refused with holdfast.SeatTaken while
// another buyer holds or has the seat, and with holdfast.TicketNotValid once the ticket is refunded.
func (c *Client) WithdrawReturn(ctx context.Context, req TicketRequest) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.WithdrawReturn{Header: req.header(command.KindFor[command.WithdrawReturn]()),
		Order: req.Ticket.Order, Ticket: req.Ticket.Number})
	return err
}
