package plumbing

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
)

// JoinWaitlistRequest puts a buyer on the waitlist for Count adjacent seats.
type JoinWaitlistRequest struct {
	QueueEntryRef
	Count   int
	Section holdfast.SectionIndex // the wanted section, or holdfast.AnySection
	Tier    holdfast.TierIndex    // the wanted tier, or holdfast.AnyTier

	// WithoutEntry lets a buyer join the waitlist without having been in the waiting room. In that case the Key field
	// identifies the buyer, and the Offer field must be set.
	WithoutEntry bool
	// Set Offer and Person to have the buyer emailed when seats become available. Offer is the id for the hold that
	// will reserve those seats; create it with holdfast.NewOfferID. Person is the buyer's email address. Encrypt it
	// with that hold's key, in the same way as the data passed to PutPerson.
	Offer  holdfast.HoldID
	Person []byte
}

// BuyerRef identifies a buyer of an event.
type BuyerRef struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          holdfast.EventRef
	Buyer          holdfast.BuyerID
}

// JoinWaitlist puts a visitor on the waitlist or, if they are already on it, updates which seats they want. When
// matching seats become free, the shard holds them for the visitor.
func (c Client) JoinWaitlist(ctx context.Context, req JoinWaitlistRequest) (holdfast.EntryStatus, error) {
	const op = "join waitlist"
	if req.Count < 1 || req.Count > holdfast.UnitsPerHoldMax {
		return holdfast.EntryStatus{}, conn.WithOp(op, conn.Invalid("count", "%d units; a request has 1 to %d", req.Count, holdfast.UnitsPerHoldMax))
	}
	result, err := c.conn().Submit(ctx, op, req.Event, &command.JoinWaitlist{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindFor[command.JoinWaitlist](), req.Key.Buyer(), holdfast.HoldID{}), Proof: req.proof(), Section: req.Section, Tier: req.Tier, Count: uint8(req.Count),
		WithoutEntry: req.WithoutEntry, Offer: req.Offer, Person: req.Person})
	return result.EntryStatus(), err
}

// ClaimOffer transfers a waitlist offer (a hold on seats that became free) to the buyer who opened the link in the
// offer's email. The caller must verify that link. The buyer's ticket limits apply. If payment for the hold has already
// started, ClaimOffer fails with holdfast.HoldInPayment.
func (c Client) ClaimOffer(ctx context.Context, event holdfast.EventRef, offer holdfast.HoldID, buyer holdfast.BuyerID) error {
	_, err := c.conn().Submit(ctx, "claim offer", event, &command.ClaimOffer{Hold: offer, Buyer: buyer})
	return err
}

// LeaveWaitlist removes a buyer from the waitlist.
func (c Client) LeaveWaitlist(ctx context.Context, req BuyerRef) error {
	_, err := c.conn().Submit(ctx, "leave waitlist", req.Event,
		&command.LeaveWaitlist{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindFor[command.LeaveWaitlist](), req.Buyer, holdfast.HoldID{}), Buyer: req.Buyer})
	return err
}
