package shop

import (
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// seatsPerNetworkMin is how many seats the visitors from one IP network may always hold, even if few seats are
// available.
const seatsPerNetworkMin = 20

// usualSeatsMax is the largest hold that a turn from the draw always allows.
const usualSeatsMax = 4

// holdsRetry is how long visitors are told to wait when their IP network holds too many seats. By then, some of
// those seats have probably been paid for and no longer count.
const holdsRetry = 5 * time.Second

// LimitSeats returns an error if holding count more seats would give the visitor's IP network too large a share of the
// available seats. Otherwise the caller must request the seats from the shard, and pass the result to done. ref names the hold
// whose seats are being replaced, or none for a new hold. A waiting room does not replace this limit, because
// one person can pose as many visitors there too.
func (s *Service) LimitSeats(r *server.Request, ref client.HoldRef,
	count int) (done func(holdfast.Hold, error), err error) {
	if count == 0 {
		return func(holdfast.Hold, error) {}, nil
	}
	now := s.cfg.Now()
	perHold := int(r.Event.Spec().HoldRules.WithDefaults().SeatsPerHold)
	v := r.Event.Summary(now)
	available := v.AvailableTickets() / s.cfg.Frontends
	count = min(count, perHold) // the shard refuses larger requests anyway
	taken, ok := s.cfg.Holds.Take(r.Event.Ref.ID, r.Address, ref.Hold, count, available, max(seatsPerNetworkMin, perHold), now)
	if !ok && count <= usualSeatsMax && s.hasWeightedTurn(r, ref.Buyer) {
		taken, ok = s.cfg.Holds.Take(r.Event.Ref.ID, r.Address, ref.Hold, count, available, math.MaxInt, now)
	}
	if !ok {
		return nil, r.LimitExceeded(holdsRetry, "too_many_holds_from_network",
			"people on your network are choosing many seats at the moment; no seats were held: try again in a few seconds")
	}
	return func(hold holdfast.Hold, err error) {
		if err != nil {
			s.cfg.Holds.Release(r.Event.Ref.ID, r.Address, taken)
			return
		}
		seats := slices.DeleteFunc(slices.Clone(hold.Seats), r.Event.Settings().Layout.IsAddOn)
		r.RememberHolder()
		s.cfg.Holds.Confirm(r.Event.Ref.ID, r.Address, hold.ID, len(seats), taken, now.Add(hold.Remaining))
	}, nil
}

// hasWeightedTurn reports whether a buyer's position is among those that the draw has shared out by weight. A network has few of
// those, and a campus needs all of them at once. It asks the shard, because an old token would still show such a position.
func (s *Service) hasWeightedTurn(r *server.Request, buyer holdfast.BuyerID) bool {
	room := r.Event.Room()
	summary := room.Queue()
	if rules := &room.Spec().Queue; !rules.Enabled || rules.Unweighted || summary == nil {
		return false
	}
	visitor, err := queue.ReadVisitor(r.Context(), s.cfg.Client, room.Ref, buyer)
	return err == nil && uint32(visitor.Position) < summary.DrawnEntries-summary.DeferredEntries
}
