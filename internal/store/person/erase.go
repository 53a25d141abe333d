package person

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// FindByEmail returns the holds and purchases of an event whose buyer gave this email address, and the transfers of
// tickets to it (see holdfast.TransferID.Hold). Most orders are found by their EmailHash, a hash of the address.
// Open holds and the entries of waitlists and ballots lack that hash, so their addresses are decrypted and compared.
// The record of a purchase may be of another date: see BuyerOf.
func (v *Vault) FindByEmail(
	ctx context.Context, c *client.Client, event holdfast.EventRef, mail email.Address,
) (found Records, err error) {
	want, err := v.emailHashIn(ctx, c, event, mail)
	if err != nil {
		return nil, err
	}
	return v.findByHash(ctx, c, event, mail, want)
}

// findByHash is FindByEmail for a caller that knows the address's hash in the event's organization.
func (v *Vault) findByHash(
	ctx context.Context, c *client.Client, event holdfast.EventRef, mail email.Address, want holdfast.EmailHash,
) (found Records, _ error) {
	if want == (holdfast.EmailHash{}) {
		return nil, errNoAddress
	}
	seen := map[holdfast.HoldID]bool{}
	for match, err := range conn.Items(ctx, c, event, query.PersonsOf, query.PersonsOfRequest{EmailHash: want}) {
		if err != nil {
			return nil, err
		}
		if seen[match.Hold] {
			continue
		}
		seen[match.Hold] = true
		r, stored, err := readRecord(ctx, StoreOf(c), event, match.Hold)
		if err != nil {
			return nil, err
		}
		if !match.Certain {
			p, _, err := v.decryptIfKept(ctx, r, stored.Ciphertext)
			if err == nil && p.Email != mail {
				p, _, err = v.decryptIfKept(ctx, r, stored.LinkRecipient)
			}
			if err != nil {
				return nil, err
			}
			if p.Email != mail {
				continue
			}
			found.Include(Record{event.ID, match.Hold}) // the payments of a change that has ended have traits of their own
		}
		found.Include(r)
	}
	return found, nil
}

// Record names the personal data of a purchase, a hold, a transfer, or an entry of a waitlist or a ballot.
type Record struct {
	Event holdfast.EventID
	Hold  holdfast.HoldID
}

// BuyerOf returns the record of an order's buyer: that of the first order of its purchase. The order must have its links.
func BuyerOf(o *holdfast.Order) Record {
	if o.LinkTo(holdfast.Origin) == nil {
		return Record{o.Event.ID, o.ID.Hold()}
	}
	return Record{o.Links[0].Event, o.Links[0].Order.Hold()}
}

// Records is a list of personal data, such as what is to be erased.
type Records []Record

// ErasuresPerCallMax is how many holds Store.ErasePersons takes.
const ErasuresPerCallMax = 1000

// Add appends holds of one event. It does not look for repeats.
func (all *Records) Add(event holdfast.EventID, holds ...holdfast.HoldID) {
	for _, hold := range holds {
		*all = append(*all, Record{event, hold})
	}
}

// Include appends those records that are not listed yet.
func (all *Records) Include(records ...Record) {
	for _, r := range records {
		if !slices.Contains(*all, r) {
			*all = append(*all, r)
		}
	}
}

// Holds returns the holds of the records.
func (all Records) Holds() (holds []holdfast.HoldID) {
	for _, r := range all {
		holds = append(holds, r.Hold)
	}
	return holds
}

// Events returns the events of the records, each once.
func (all Records) Events() (events []holdfast.EventID) {
	for _, r := range all {
		if !slices.Contains(events, r.Event) {
			events = append(events, r.Event)
		}
	}
	return events
}

// FindEverywhere is FindByEmail for all events of an organization, or of the site if that is empty.
func (v *Vault) FindEverywhere(ctx context.Context, c *client.Client, mail email.Address, organization string) (
	found Records, _ error,
) {
	events, err := v.EventsToErase(ctx, c, mail, organization)
	if err != nil {
		return nil, err
	}
	const eventsAtOnce = 16
	for some := range slices.Chunk(events, eventsAtOnce) {
		byEvent := make([]Records, len(some))
		err := parallel.Each(len(some), func(i int) (err error) {
			if organization == "" {
				byEvent[i], err = v.FindByEmail(ctx, c, some[i], mail)
			} else { // it saves reading each event with its seating plan
				byEvent[i], err = v.findByHash(ctx, c, some[i], mail, v.EmailHash(organization, mail))
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		found.Include(slices.Concat(byEvent...)...)
	}
	return found, nil
}

// AbandonedHolds returns the holds whose buyer entered personal data but never bought: the hold has ended without an
// order, and the shard keeps its data for no payment. Transfers of tickets that have ended without being accepted count
// too. It examines at most max holds. Beyond those, it returns all entries of ballots that were withdrawn, refused or have ended.
func AbandonedHolds(
	ctx context.Context, c *client.Client, event holdfast.EventRef, max int,
) (abandoned []holdfast.HoldID, err error) {
	sold := map[holdfast.HoldID]bool{}
	orderOfTransfer := map[holdfast.HoldID]holdfast.OrderID{}
	holds, _, err := StoreOf(c).PersonHolds(ctx, event.ID)
	if err != nil || len(holds) == 0 {
		return nil, err
	}
	for o, err := range c.Orders(ctx, event, client.AllowStale()) {
		if err != nil {
			return nil, err
		}
		sold[o.ID.Hold()] = true
		for _, t := range o.Transfers {
			sold[t.ID.Hold()] = needsFriend(t)
			orderOfTransfer[t.ID.Hold()] = o.ID
		}
	}
	holds, err = withoutWaiting(ctx, c, event, slices.DeleteFunc(holds, func(hold holdfast.HoldID) bool { return sold[hold] }))
	if err != nil {
		return nil, err
	}
	var endedHolds []holdfast.HoldID
	for _, hold := range holds {
		if hold.IsBallotEntry() {
			abandoned = append(abandoned, hold)
			continue
		}
		max--
		if max < 0 {
			continue
		}
		if at, isImported := hold.Order().ImportedAt(); isImported && time.Since(at) < sweepEvery {
			continue // its key is stored before its order
		}
		if hold.IsTransfer() {
			ended, err := transferHasEnded(ctx, c, event, holdfast.TransferID(hold), orderOfTransfer[hold])
			if err != nil {
				return nil, err
			} else if ended {
				abandoned = append(abandoned, hold)
			}
			continue
		}
		// Look for the hold first and then for its order. Both reads are linearizable, so if the hold is sold at this
		// moment, one of the two reads finds it.
		_, err := c.GetHold(ctx, event, hold)
		if errors.Is(err, holdfast.NotFound) {
			_, err = c.GetOrder(ctx, event, hold.Order())
		}
		if errors.Is(err, holdfast.NotFound) || errors.Is(err, holdfast.HoldExpired) ||
			errors.Is(err, holdfast.HoldReleased) {
			endedHolds = append(endedHolds, hold)
		} else if err != nil {
			return nil, err
		}
	}
	endedHolds, err = withoutStored(ctx, c, event, endedHolds)
	if err != nil {
		return nil, err
	}
	return append(abandoned, endedHolds...), nil
}

// needsFriend reports whether a transfer's personal data must be kept. The margin allows for clocks that differ.
func needsFriend(t holdfast.Transfer) bool {
	return !t.AcceptedAt.IsZero() || t.IsOpen(time.Now().Add(-sweepEvery))
}

// transferHasEnded reports, from linearizable reads, whether the transfer of a ticket was refused or has ended without being
// accepted. order is zero if a stale read did not show the transfer.
func transferHasEnded(ctx context.Context, c *client.Client, event holdfast.EventRef, id holdfast.TransferID,
	order holdfast.OrderID) (bool, error) {
	if order == (holdfast.OrderID{}) {
		gone, err := withoutStored(ctx, c, event, []holdfast.HoldID{id.Hold()})
		return len(gone) > 0 && time.Since(id.CreatedAt()) > sweepEvery, err
	}
	o, err := c.GetOrder(ctx, event, order)
	t, _ := o.Transfer(id)
	return !needsFriend(t), err
}

// withoutWaiting returns the given ids, except those of people who are still on the waitlist or in a ballot. A visitor who has
// only just joined always counts, because their entry may not be stored yet.
func withoutWaiting(ctx context.Context, c *client.Client, event holdfast.EventRef, ids []holdfast.HoldID) (
	rest []holdfast.HoldID, _ error,
) {
	var mayWait []holdfast.HoldID
	for _, id := range ids {
		if !id.IsEmailedOffer() && !id.IsBallotEntry() {
			rest = append(rest, id)
		} else if time.Since(id.WaitlistJoinTime()) >= sweepEvery {
			mayWait = append(mayWait, id)
		}
	}
	gone, err := withoutStored(ctx, c, event, mayWait)
	return append(rest, gone...), err
}

// withoutStored returns the given ids, except those whose personal data the shard still keeps.
func withoutStored(ctx context.Context, c *client.Client, event holdfast.EventRef, ids []holdfast.HoldID) (
	rest []holdfast.HoldID, _ error,
) {
	for some := range slices.Chunk(ids, query.StoredPersonsMax) {
		stored, err := conn.Ask(ctx, c, event, query.StoredPersons, query.StoredPersonsRequest{IDs: some})
		if err != nil {
			return nil, err
		}
		for i, isStored := range stored[:min(len(stored), len(some))] {
			if !isStored {
				rest = append(rest, some[i])
			}
		}
	}
	return rest, nil
}

const (
	sweepEvery       = 10 * time.Minute
	holdsPerSweepMax = 1000 // holds checked per event in one sweep
	// An offloaded event gets no more holds, so the sweeps of its first hour are enough. A sweeper that has just started,
	// or has failed since, looks back further.
	sweepOffloadedFor = time.Hour
	sweepLookBackMax  = 24 * time.Hour
)

// Sweeper erases the personal data of buyers who did not complete their purchase, some minutes after their hold has
// ended, and the addressees of invoices that need no longer be kept. Several sweepers in a cluster do no harm.
type Sweeper struct {
	Client *client.Client
	Logger *slog.Logger // required by Run

	sweptAtMs atomic.Int64 // when the last sweep without an error began
}

// Run periodically erases the personal data of abandoned holds (see Sweep), until ctx ends.
func (s *Sweeper) Run(ctx context.Context) {
	for range timing.Ticks(ctx, sweepEvery) {
		if n, err := s.Sweep(ctx); err != nil && ctx.Err() == nil {
			s.Logger.Warn("personal data of some abandoned holds is not erased yet", "holds", n, "error", err)
		} else if n > 0 {
			s.Logger.Info("personal data of abandoned holds erased", "holds", n)
		}
	}
}

// Sweep erases the personal data of abandoned holds in all events, and the addressees that are due. It returns their number. A
// cluster node that is unreachable learns of the erasure from the other nodes later.
func (s *Sweeper) Sweep(ctx context.Context) (erased int, err error) {
	began := time.Now()
	events, err := s.Client.FindEvents(ctx, holdfast.EventFilter{InMemory: true}, client.AllowStale())
	if err != nil {
		return 0, err
	}
	fromMs := max(s.sweptAtMs.Load()-sweepOffloadedFor.Milliseconds(), began.Add(-sweepLookBackMax).UnixMilli())
	offloaded, err := s.Client.FindEvents(ctx, holdfast.EventFilter{OffloadedFromMs: fromMs}, client.AllowStale())
	failures := []error{err}
	for _, event := range slices.Concat(events, offloaded) {
		abandoned, err := AbandonedHolds(ctx, s.Client, event.EventRef, holdsPerSweepMax)
		failures = append(failures, err)
		for some := range slices.Chunk(abandoned, ErasuresPerCallMax) {
			if err := s.erase(ctx, some); err != nil {
				failures = append(failures, err)
				break
			}
			erased += len(some)
		}
	}
	if err = errors.Join(failures...); err == nil {
		s.sweptAtMs.Store(began.UnixMilli())
	}
	addressees, addresseeErr := s.sweepAddressees(ctx)
	return erased + addressees, errors.Join(err, addresseeErr)
}

// erase fails unless at least one node has confirmed the erasure. The others learn of it from that node.
func (s *Sweeper) erase(ctx context.Context, holds []holdfast.HoldID) error {
	erasure, err := StoreOf(s.Client).ErasePersons(ctx, holds)
	for _, member := range erasure.Members {
		if member.Err == nil {
			return nil
		}
		err = errors.Join(err, member.Err)
	}
	return err
}
