package frontend

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/checkout"
	"github.com/holdfast-db/holdfast/frontend/eventcache"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// createHoldRequest is the request body for holding seats. It may combine Best (best available), Seats (specific seats)
// and General (general admission). Either all requested seats are held, or none.
//
// Extras gives the quantity of each add-on, such as parking, by name. A request that changes an existing hold may set
// only Extras.
type createHoldRequest struct {
	Best       *bestRequest         `json:"best"`
	Seats      []holdfast.SeatIndex `json:"seats"`
	General    *generalRequest      `json:"general"`
	Extras     map[string]int       `json:"extras,omitempty"`
	Accessible bool                 `json:"accessible"` // makes Best pick a wheelchair space and adjacent seats
	Code       string               `json:"code"`       // access code
}

type bestRequest struct {
	Count      int  `json:"count"`
	Tier       *int `json:"tier"`
	Section    *int `json:"section"`
	AllowSplit bool `json:"allow_split"` // accept seats that are not adjacent
}

type generalRequest struct {
	Section int `json:"section"`
	Count   int `json:"count"`
}

// holdResponse is a hold as its buyer sees it.
type holdResponse struct {
	ID             string         `json:"id"`
	Event          string         `json:"event"`
	State          string         `json:"state"`
	Seats          []seatResponse `json:"seats"`
	Amount         holdfast.Money `json:"amount"` // with fees and tax
	DeadlineMs     int64          `json:"deadline_ms"`
	RemainingMs    int64          `json:"remaining_ms"`
	Attempt        uint32         `json:"attempt,omitempty"`
	RemainingLimit *int           `json:"remaining_limit,omitempty"` // how many more seats the buyer may take
	// LogIndex is the position in the shard's Raft log at which the hold had this state.
	LogIndex uint64 `json:"log_index"`
}

type seatResponse struct {
	Index      holdfast.SeatIndex `json:"index"`
	Label      string             `json:"label"`
	Section    string             `json:"section"`
	Row        string             `json:"row,omitempty"`
	Number     string             `json:"number,omitempty"`
	Tier       string             `json:"tier"`
	PriceType  string             `json:"price_type,omitempty"`
	Extra      bool               `json:"extra,omitempty"`
	PriceMinor int64              `json:"price_minor"` // includes fees and tax
}

// cookieHold names the cookie that stores the id of the browser's last hold. Pages use it to find the hold, and the API
// uses it to find the hold's event. Do not rename it: browsers would lose their holds.
const cookieHold = "hf_hold"

// parseHoldOrOrderName parses a hold or order name, such as "hold_<hex id>.<event number>". If the event number is
// missing, the event is taken from the request, or else from the browser's last hold.
func parseHoldOrOrderName(r *request, prefix, text string) (id [16]byte, event string, err error) {
	name, number, numbered := strings.Cut(text, ".")
	digits, ok := strings.CutPrefix(name, prefix)
	raw, parseErr := hex.DecodeString(digits)
	if !ok || parseErr != nil || len(raw) != len(id) {
		return id, "", apierror.NotFound(strings.TrimSuffix(prefix, "_"))
	}
	copy(id[:], raw)
	switch {
	case numbered:
		event = "evt_" + number
	case r.FormValue("event") != "":
		event = r.FormValue("event")
	default:
		if _, number, ok := strings.Cut(r.cookie(cookieHold), "."); ok {
			event = "evt_" + number
		}
	}
	if event == "" {
		return id, "", apierror.Invalid("event", "name the event as ?event=NAME")
	}
	return id, event, nil
}

// withBuyer adapts a handler that makes a new hold. It identifies the buyer. Without a queue, a browser's very first
// request may be for seats, so it first sets the visitor cookie if that is missing.
func (s *Server) withBuyer(next func(*request, client.HoldRef) error) handler {
	return func(r *request) error {
		if r.visitor.token == "" && r.event.Spec().Queue.Who == command.Anonymous {
			s.ensureSecret(r)
		}
		ref, err := s.holdRef(r, holdfast.HoldID{})
		if err != nil {
			return err
		}
		return next(r, ref)
	}
}

func (s *Server) createHold(r *request, ref client.HoldRef) error {
	var in createHoldRequest
	if err := r.readJSON(&in); err != nil {
		return err
	}
	hold, err := s.holdSeats(r, ref, &in)
	if err != nil {
		return err
	}
	s.setCookie(r.w, cookieHold, holdName(ref.Event.ID, hold.ID), visitorLife)
	return s.writeNewSeats(r, http.StatusCreated, hold)
}

// holdSeats makes a new hold.
func (s *Server) holdSeats(r *request, ref client.HoldRef, in *createHoldRequest) (client.Hold, error) {
	return s.withinLimits(r, ref, in, func(q client.HoldRequest) (client.Hold, error) {
		return s.cfg.Client.Hold(r.Context(), q)
	})
}

// swapSeats replaces the seats of a hold.
func (s *Server) swapSeats(r *request, ref client.HoldRef, in *createHoldRequest) (client.Hold, error) {
	// If the event has a waiting room, only admitted visitors may try access codes. The shard ensures that for a new
	// hold. For a swap, it checks the code before it looks for the hold.
	if cmp.Or(in.Code, storedCode(r)) != "" && r.event.Spec().Queue.Enabled {
		if err := s.requireSession(r.Context(), ref); err != nil {
			return client.Hold{}, err
		}
	}
	return s.withinLimits(r, ref, in, func(q client.HoldRequest) (client.Hold, error) {
		return s.checkout.Swap(r.Context(), swapRequest(ref.Hold, q))
	})
}

func swapRequest(id holdfast.HoldID, q client.HoldRequest) client.SwapRequest {
	return client.SwapRequest{IdempotencyKey: q.IdempotencyKey, Event: q.Event, Buyer: q.Buyer, Hold: id,
		Allocation: q.Allocation, Selections: q.Selections, Code: q.Code}
}

// withinLimits validates a request for seats and passes it to send, with two protections against abuse. Wrong access
// codes are limited. And without a waiting room, each IP network may hold only a share of the free seats, because one
// person could pose as many visitors.
func (s *Server) withinLimits(r *request, ref client.HoldRef, in *createHoldRequest,
	send func(client.HoldRequest) (client.Hold, error)) (hold client.Hold, err error) {
	q, err := in.request(r.event, ref)
	if err != nil {
		return hold, err
	}
	code := cmp.Or(in.Code, storedCode(r))
	q.Code = s.accessCode(r, code)
	perHold := int(r.event.Spec().Rules.WithDefaults().SeatsPerHold)
	// Count at most perHold seats against the network's limit, since the shard refuses larger requests anyway.
	seats, now := min(in.seatCount(), perHold), s.now()
	limited, taken := !r.event.Spec().Queue.Enabled && (in.Best != nil || in.General != nil || len(in.Seats) > 0), 0
	if limited {
		var ok bool
		free := r.event.Summary(now).Stock.Free / s.cfg.Limits.Frontends
		if taken, ok = s.holds.Take(ref.Event.ID, r.address, ref.Hold, seats, free, max(seatsPerNetworkMin, perHold), now); !ok {
			return hold, s.limitExceeded(holdsRetry, "people on your network are choosing many seats at the moment; no seats were held: try again in a few seconds")
		}
	}
	err = s.useCode(r, code, wrongCode, func() error {
		began := time.Now()
		if hold, err = send(q); !errors.Is(err, holdfast.Invalid) {
			r.event.HoldLatencies.Record(began)
		}
		if err == nil {
			r.event.HoldLatencies.RecordSuccess(began)
		}
		return err
	})
	if limited && err != nil {
		s.holds.Release(ref.Event.ID, r.address, taken)
	} else if limited {
		held := slices.DeleteFunc(slices.Clone(hold.Seats), r.event.Settings().Layout.IsExtra)
		s.holds.Confirm(ref.Event.ID, r.address, hold.ID, len(held), taken, now.Add(hold.Remaining))
	}
	return hold, err
}

const (
	// seatsPerNetworkMin is how many seats the visitors from one IP network may always hold, even if few seats are
	// free.
	seatsPerNetworkMin = 20
	// holdsRetry is how long visitors are told to wait when their IP network holds too many seats. By then, some of
	// those seats have probably been paid for and no longer count.
	holdsRetry = 5 * time.Second
)

// requireSession returns an error unless the buyer has been admitted from the waiting room or has a waitlist offer.
func (s *Server) requireSession(ctx context.Context, ref client.HoldRef) error {
	v, err := s.cfg.Client.Visitor(ctx, ref.Event, ref.Buyer)
	if errors.Is(err, holdfast.NotFound) || err == nil && v.State != holdfast.EntryAdmitted && v.State != holdfast.EntryOffered {
		return &client.Refusal{Op: "hold", Outcome: holdfast.SessionRequired}
	}
	return err
}

// seatCount returns how many seats the request asks for, without validating the counts.
func (in *createHoldRequest) seatCount() int {
	n := len(in.Seats)
	if in.Best != nil {
		n += in.Best.Count
	}
	if in.General != nil {
		n += in.General.Count
	}
	return max(n, 1)
}

// request validates the request, and converts it for the shard. It leaves the access code to the caller.
func (in *createHoldRequest) request(event *eventcache.Event, ref client.HoldRef) (q client.HoldRequest, err error) {
	q = client.HoldRequest{IdempotencyKey: ref.IdempotencyKey, Event: ref.Event, Buyer: ref.Buyer}
	if q.Selections, err = in.selections(); err != nil {
		return q, err
	}
	// Sort the extras, so that a retried request produces an identical command.
	for _, name := range slices.Sorted(maps.Keys(in.Extras)) {
		extra, err := event.Settings().SelectExtra(name, in.Extras[name])
		if err != nil {
			return q, err
		}
		q.Selections = append(q.Selections, extra)
	}
	if len(q.Selections) == 0 || ref.Hold.IsZero() && len(q.Selections) == len(in.Extras) {
		return q, apierror.Invalid("seats", "give seats, or a count of best seats, or a count in a section")
	}
	q.Allocation, err = in.allocation(event)
	return q, err
}

// selections converts the request to seat selections and validates them. The shard validates them too, but its errors
// do not name the JSON field.
func (in *createHoldRequest) selections() (list []command.SeatSelection, err error) {
	if in.Best != nil {
		selection, err := in.Best.selection()
		if err != nil {
			return nil, err
		}
		if in.Accessible {
			selection.Kind, selection.Adjacent = command.SelectWheelchair, false
		}
		list = append(list, selection)
	}
	if len(in.Seats) > holdfast.UnitsPerHoldMax {
		return nil, apierror.Invalid("seats", "%d, at most %d", len(in.Seats), holdfast.UnitsPerHoldMax)
	}
	if len(in.Seats) > 0 {
		list = append(list, command.SeatSelection{Kind: command.SelectSeats, Seats: in.Seats})
	}
	if g := in.General; g != nil {
		if g.Count < 1 || g.Count > holdfast.UnitsPerHoldMax {
			return nil, apierror.Invalid("general.count", "%d, 1 to %d", g.Count, holdfast.UnitsPerHoldMax)
		}
		if g.Section < 0 || g.Section >= int(holdfast.AnySection) {
			return nil, apierror.Invalid("general.section", "there is no section %d", g.Section)
		}
		list = append(list, command.SeatSelection{Kind: command.SelectGeneral, Count: uint8(g.Count), Section: holdfast.SectionIndex(g.Section)})
	}
	return list, nil
}

func (b *bestRequest) selection() (command.SeatSelection, error) {
	out := command.SeatSelection{Kind: command.SelectBest, Count: uint8(b.Count), Section: holdfast.AnySection, Tier: holdfast.AnyTier, Adjacent: !b.AllowSplit}
	if b.Count < 1 || b.Count > holdfast.UnitsPerHoldMax {
		return out, apierror.Invalid("best.count", "%d, 1 to %d", b.Count, holdfast.UnitsPerHoldMax)
	}
	if b.Section != nil {
		if *b.Section < 0 || *b.Section >= int(holdfast.AnySection) {
			return out, apierror.Invalid("best.section", "there is no section %d", *b.Section)
		}
		out.Section = holdfast.SectionIndex(*b.Section)
	}
	if b.Tier != nil {
		if *b.Tier < 0 || *b.Tier >= int(holdfast.AnyTier) {
			return out, apierror.Invalid("best.tier", "there is no tier %d", *b.Tier)
		}
		out.Tier = holdfast.TierIndex(*b.Tier)
	}
	return out, nil
}

// allocation returns the pool of seats to pick from: the wheelchair seats if in.Accessible is set, otherwise the public
// seats. A request cannot name any other pool; those are unlocked by access codes.
func (in *createHoldRequest) allocation(event *eventcache.Event) (holdfast.AllocationIndex, error) {
	if !in.Accessible {
		return holdfast.Public, nil
	}
	if a := event.Spec().Accessible.Allocation; a != holdfast.Public {
		return a, nil
	}
	return 0, apierror.Invalid("accessible", "the event has no wheelchair spaces")
}

// writeNewSeats answers a request that made a hold or changed its seats.
func (s *Server) writeNewSeats(r *request, status int, hold client.Hold) error {
	// Seats of one tier can differ in price if the event has price types (such as "child") or prices that change during
	// the sale. In that case, read the hold's actual prices from the cluster.
	spec := r.event.Spec()
	if len(spec.Prices.Types)+len(spec.Prices.Steps) > 0 {
		if current, err := s.cfg.Client.GetHold(r.Context(), r.event.Ref, hold.ID); err == nil {
			hold.Prices = current.Prices
		}
	}
	out := s.holdResponse(r.event, hold)
	if spec.Rules.SeatsPerBuyer > 0 {
		out.RemainingLimit = &hold.RemainingLimit
	}
	return r.json(status, out)
}

func (s *Server) holdResponse(event *eventcache.Event, hold client.Hold) holdResponse {
	v := event.Summary(s.now())
	remaining := checkout.TimeLeft(hold)
	return holdResponse{ID: holdName(event.Ref.ID, hold.ID), Event: event.Ref.Name, State: hold.State.String(), Seats: seatResponses(&v, hold.Seats, v.Event.SeatPrices(&hold)),
		Amount:      checkout.Total(v.Event, &hold),
		RemainingMs: remaining.Milliseconds(), DeadlineMs: s.now().Add(remaining).UnixMilli(), Attempt: uint32(hold.Attempt), LogIndex: hold.LogPosition.Index}
}

func seatResponses(v *eventcache.View, seats []holdfast.SeatIndex, prices []command.SeatPrice) []seatResponse {
	out := make([]seatResponse, len(seats))
	for i, seat := range seats {
		out[i] = describeSeat(v, seat, prices[i])
	}
	return out
}

func describeSeat(v *eventcache.View, seat holdfast.SeatIndex, price command.SeatPrice) seatResponse {
	out := seatResponse{Index: seat, Label: v.Event.Layout.Label(seat), PriceType: v.Event.Layout.PriceType(price.Type),
		PriceMinor: v.Event.Spec.FullPrice(v.Event.Layout.Tier(seat), price.AmountMinor)}
	location, ok := v.Event.Layout.SeatLocation(seat)
	_, tier, known := v.Geometry.SectionAndTier(seat)
	if !ok || !known {
		return out
	}
	sec := &v.Event.Spec.Sections[location.Section]
	out.Section, out.Tier = sec.Name, v.Event.Spec.Tiers[tier].Name
	if out.Extra = v.Event.Spec.Tiers[tier].Extra; out.Extra {
		out.PriceType = ""
	}
	if !sec.General() {
		row := &sec.Rows[location.Row]
		out.Row, out.Number = row.Label, row.SeatLabel(location.Seat)
	}
	return out
}

// withHold adapts a handler for the hold in the path. It looks up the hold's event and identifies the buyer.
func (s *Server) withHold(next func(*request, client.HoldRef) error) handler {
	return func(r *request) error {
		id, event, err := parseHoldOrOrderName(r, "hold_", r.PathValue("hold"))
		if err != nil {
			return err
		}
		if r.event, err = s.events.Get(r.Context(), event); err != nil {
			return err
		}
		ref, err := s.holdRef(r, id)
		if err != nil {
			return err
		}
		return next(r, ref)
	}
}

func (s *Server) getHold(r *request, ref client.HoldRef) error {
	hold, err := s.checkout.HoldOfBuyer(r.Context(), ref.Event, ref.Buyer, ref.Hold)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, s.holdResponse(r.event, hold))
}

// changeHold exchanges the seats of a hold. If the new seats cannot be held, the buyer keeps the old ones.
func (s *Server) changeHold(r *request, ref client.HoldRef) error {
	var in createHoldRequest
	if err := r.readJSON(&in); err != nil {
		return err
	}
	hold, err := s.swapSeats(r, ref, &in)
	if err != nil {
		return err
	}
	return s.writeNewSeats(r, http.StatusOK, hold)
}

func (s *Server) releaseHold(r *request, ref client.HoldRef) error {
	if err := s.release(r.Context(), ref); err != nil {
		return err
	}
	return r.noContent()
}

// release releases the seats of a hold. It succeeds if the hold has already ended.
func (s *Server) release(ctx context.Context, ref client.HoldRef) error {
	ref.CoolDown = true
	err := s.checkout.Release(ctx, ref)
	if errors.Is(err, holdfast.HoldReleased) || errors.Is(err, holdfast.HoldExpired) {
		err = nil
	}
	if err == nil {
		s.holds.End(ref.Hold)
	}
	return err
}

// priceTypesRequest assigns a price type, such as "child", to seats of a hold.
type priceTypesRequest struct {
	Seats []seatPriceTypeRequest `json:"seats"`
}

type seatPriceTypeRequest struct {
	Index     holdfast.SeatIndex `json:"index"`
	PriceType string             `json:"price_type"`
}

func (s *Server) setPriceTypes(r *request, ref client.HoldRef) error {
	var in priceTypesRequest
	if err := r.readJSON(&in); err != nil {
		return err
	}
	seats, err := in.seats(r.event.Spec().Prices.Types)
	if err != nil {
		return err
	}
	q := client.PriceTypesRequest{IdempotencyKey: ref.IdempotencyKey, Event: ref.Event, Buyer: ref.Buyer, Hold: ref.Hold, Seats: seats}
	hold, err := s.checkout.SetPriceTypes(r.Context(), q)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, s.holdResponse(r.event, hold))
}

// seats validates the request and looks up each seat's price type by name in types.
func (in *priceTypesRequest) seats(types []command.PriceType) (seats []command.SeatPriceType, err error) {
	if len(in.Seats) == 0 || len(in.Seats) > holdfast.UnitsPerHoldMax {
		return nil, apierror.Invalid("seats", "%d, 1 to %d", len(in.Seats), holdfast.UnitsPerHoldMax)
	}
	for i, seat := range in.Seats {
		at := slices.IndexFunc(types, func(t command.PriceType) bool { return t.Name == seat.PriceType })
		if at < 0 {
			return nil, apierror.Invalid(fmt.Sprintf("seats[%d].price_type", i), "there is no price type %q", seat.PriceType)
		}
		seats = append(seats, command.SeatPriceType{Seat: seat.Index, Type: holdfast.PriceTypeIndex(at)})
	}
	return seats, nil
}
