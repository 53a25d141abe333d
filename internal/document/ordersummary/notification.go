package ordersummary

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file says what an email or a webhook is about, and reads what only an email needs.

// Notification says about what, and why, a buyer or an organizer is notified. It is about Order if that is set, and
// otherwise about Hold or BallotEntry.
type Notification struct {
	Effect      holdfast.EffectID
	Event       holdfast.EventRef // Event.ID and Event.Shard must be set
	Order       holdfast.OrderID
	Hold        holdfast.HoldID // offered by a waitlist, or one whose payment is returned
	BallotEntry holdfast.BallotEntryID
	Reason      holdfast.NotificationReason
	// Tickets are those that were refunded, reseated, exchanged, transferred or returned. Amount is that of the refund or the
	// payment. A refund may have no tickets. Both are zero if the notification is about the whole order.
	Tickets []holdfast.TicketNumber
	Amount  holdfast.Money
	Refund  uint16                // the number of the refund that it is about, or 0
	Game    holdfast.GameVersion  // see holdfast.Effect
	Also    []holdfast.EmailTopic // see holdfast.Effect
	// Transfer is set if the notification is an email to the friend of that transfer.
	Transfer holdfast.TransferID
	// Subject and Text are the organizer's own words: see holdfast.Effect.
	Subject, Text string
	OfferMs       uint32 // see holdfast.Effect
}

// NotificationFor returns the notification that an effect (a task in the shard's outbox) asks for. The effect must be
// of kind EffectReceipt or EffectNotify.
func NotificationFor(e holdfast.Effect) Notification {
	return Notification{Effect: e.ID, Event: e.Event, Order: e.Order, Hold: e.Hold, BallotEntry: e.BallotEntry,
		Reason: e.Reason, Tickets: e.Tickets, Amount: e.Amount, Refund: e.Refund, Also: e.Also, Transfer: e.Transfer,
		Subject: e.Subject, Text: e.Text, OfferMs: e.OfferMs, Game: e.Game}
}

// Topics returns all that an email about an order tells, the main topic first.
func (n Notification) Topics() []holdfast.EmailTopic {
	main := holdfast.EmailTopic{Reason: n.Reason, Order: n.Order, Tickets: n.Tickets, AmountMinor: n.Amount.AmountMinor,
		Refund: n.Refund, Game: n.Game}
	return append([]holdfast.EmailTopic{main}, n.Also...)
}

// Recipient returns the id under which the personal data of an email's recipient is stored.
func (n Notification) Recipient() holdfast.HoldID {
	return cmp.Or(n.Transfer.Hold(), n.Order.Hold(), n.Hold, n.BallotEntry.Hold())
}

// Hash returns an id for the notification: a hash truncated to size bytes, in hex. It is the same for every delivery
// attempt, but differs between orders and between clusters. Do not change the computation: receivers use the id to
// detect duplicates, even after an upgrade.
func (n Notification) Hash(domain hashdomain.Domain, size int) string {
	about := cmp.Or[[16]byte](n.Order, n.Hold, n.BallotEntry)
	sum := domain.Sum(binary.LittleEndian.AppendUint64(nil, uint64(n.Effect)), about[:], []byte{byte(n.Reason)})
	return hex.EncodeToString(sum[:size])
}

// BallotEntry returns the state of a ballot's entry, and the event on which it was made. ref may be any date of the show. The
// status has no entry if that was deleted.
func (reader *OrderReader) BallotEntry(
	ctx context.Context, ref holdfast.EventRef, id holdfast.BallotEntryID,
) (status holdfast.BallotStatus, event view.Event, err error) {
	ref = holdfast.EventRef{ID: id.Hold().Event(), Shard: ref.Shard}
	status, err = conn.Ask(ctx, reader.client, ref, query.BallotEntry, query.BallotEntryRequest{Entry: id.Hold()})
	if err == nil {
		event, err = reader.event(ctx, ref, false)
	}
	return status, event, err
}

// HasComplained reports whether an address has reported an email of an organization as spam.
func (reader *OrderReader) HasComplained(ctx context.Context, name string, address holdfast.EmailHash) (bool, error) {
	problems, err := conn.AskDirectory(ctx, reader.client, query.EmailProblems,
		query.EmailProblemsRequest{Organization: name, Address: address})
	return len(problems) > 0 && problems[0].Complaint, err
}
