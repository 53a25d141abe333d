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

// ScanRequest reports a ticket that is shown at a door.
type ScanRequest struct {
	Event holdfast.EventRef
	// ID makes the scan count once, however often and however late it is sent. If it is zero, Scan chooses one.
	ID holdfast.ScanID
	// Ticket comes from ticket.Verifier.Verify, because a shard checks no signature. To admit a guest without a code, use
	// holdfast.ParseTicketName.
	Ticket   holdfast.TicketRef
	Door     string // 1 to holdfast.DoorBytesMax bytes
	Out      bool   // the guest leaves, and may enter again
	Vouchers bool   // the door takes vouchers for extras, such as parking, instead of tickets
	// OfflineAt, unless zero, says that the door has let the guest pass at this time without an answer from the cluster.
	// If an earlier try went unanswered, keep its ID.
	OfflineAt time.Time
}

// NewScanID returns a random id.
func NewScanID() (id holdfast.ScanID) {
	rand.Read(id[:])
	return id
}

// Scan checks a ticket in or out. Of all doors that scan one ticket, one gets holdfast.ScanWelcome. A ticket that may
// not enter is no error: see the Verdict of the result. With an error, the result has only its ID.
func (c *Client) Scan(ctx context.Context, req ScanRequest) (holdfast.Scan, error) {
	if req.ID == (holdfast.ScanID{}) {
		req.ID = NewScanID()
	}
	return c.submitScan(ctx, "scan ticket", req.Event, req.ID, &command.Scan{Scan: req.ID, Ticket: req.Ticket,
		Door: req.Door, Out: req.Out, Vouchers: req.Vouchers, OfflineMs: holdfast.WallMs(req.OfflineAt)})
}

// UndoScan takes back a scan that was made by mistake, and returns its record. It is refused with
// holdfast.ScanNotFound if the event has no such scan.
func (c *Client) UndoScan(ctx context.Context, event holdfast.EventRef, id holdfast.ScanID) (holdfast.Scan, error) {
	return c.submitScan(ctx, "undo scan", event, id, &command.UndoScan{Scan: id})
}

func (c *Client) submitScan(ctx context.Context, op string, event holdfast.EventRef, id holdfast.ScanID,
	cmd command.Command) (holdfast.Scan, error) {
	r, err := c.conn().Submit(ctx, event, cmd)
	if err != nil || r.Scan == nil {
		return holdfast.Scan{ID: id}, err
	}
	return *r.Scan, nil
}

// Scans returns all scans of an event, also the refused ones, the last to arrive first. If the iterator yields an error,
// it stops.
func (c *Client) Scans(
	ctx context.Context,
	event holdfast.EventRef,
	opts ...ReadOption,
) iter.Seq2[holdfast.Scan, error] {
	return conn.Items(ctx, c, event, query.Scans, query.ScansRequest{}, conn.ReadOptions(opts)...)
}

// Conflicts is like Scans, but returns only the entries too many: the later of two entries of one ticket, and offline
// entries of tickets that are not valid.
func (c *Client) Conflicts(ctx context.Context, event holdfast.EventRef,
	opts ...ReadOption) iter.Seq2[holdfast.Scan, error] {
	return conn.Items(ctx, c, event, query.Scans, query.ScansRequest{OnlyConflicts: true}, conn.ReadOptions(opts)...)
}

// Attendance counts who is in, and the scans of each door. It takes time in proportion to the shard's orders.
func (c *Client) Attendance(ctx context.Context, event holdfast.EventRef,
	opts ...ReadOption) (holdfast.Attendance, error) {
	return conn.Ask(ctx, c, event, query.Attendance, query.None{}, conn.ReadOptions(opts)...)
}

// DoorList returns all tickets of an event, also those that are no longer valid, for a scanner that must work without a
// network: see ticket.List. If the iterator yields an error, it stops, and the list is incomplete.
func (c *Client) DoorList(ctx context.Context, event holdfast.EventRef,
	opts ...ReadOption) iter.Seq2[holdfast.DoorTicket, error] {
	return conn.Items(ctx, c, event, query.DoorList, query.None{}, conn.ReadOptions(opts)...)
}
