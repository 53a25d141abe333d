package frontend

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// createHoldRequest is the request body for holding seats. It may combine Best (best available), Seats (specific seats)
// and General (general admission). Either all requested seats are held, or none.
//
// Extras gives the quantity of each add-on, such as parking, by name. A request that changes an existing hold may
// consist of Extras alone; a new hold needs seats.
type createHoldRequest struct {
	Best    *bestRequest         `json:"best,omitempty"`
	Seats   []holdfast.SeatIndex `json:"seats,omitempty"`
	General *generalRequest      `json:"general,omitempty"`
	// The best tickets that fit. Only extras can go with it. It also starts the session of a visitor whose turn has come.
	Wish *wishRequest `json:"wish,omitempty"`
	// How many of each extra, by name. A change keeps the extras that it does not name, and the seats if it names only
	// extras.
	Extras map[string]int `json:"extras,omitempty"`
	// The buyers need wheelchair spaces: best then takes one, and seats beside it for companions.
	Accessible bool `json:"accessible,omitempty"`
	// Access code: some phases of a sale need one, and it can unlock seats.
	Code string `json:"code,omitempty"`
}

type bestRequest struct {
	Count      int  `json:"count"`
	Tier       *int `json:"tier,omitempty"`
	Section    *int `json:"section,omitempty"`
	AllowSplit bool `json:"allow_split,omitempty"` // accept seats that are not adjacent
}

type generalRequest struct {
	Section int `json:"section"`
	Count   int `json:"count"`
}

// holdResponse is a hold as its buyer sees it.
type holdResponse struct {
	ID    string         `json:"id"`
	Event string         `json:"event"`
	State string         `json:"state" jsonschema_extras:"enumOf=HoldState"`
	Seats []seatResponse `json:"seats"`
	// The fee for the whole order, with its tax. It and the prices of the seats add up to the amount.
	OrderFeeMinor int64          `json:"order_fee_minor,omitempty"`
	Amount        holdfast.Money `json:"amount"` // with fees and tax
	DeadlineMs    int64          `json:"deadline_ms"`
	RemainingMs   int64          `json:"remaining_ms"`
	// The buyer can ask for more time. Set only when the hold is read or extended.
	Extendable     bool   `json:"extendable,omitempty"`
	Attempt        uint32 `json:"attempt,omitempty"`
	RemainingLimit *int   `json:"remaining_limit,omitempty"` // how many more seats the buyer may take
	// LogIndex is the position in the shard's Raft log at which the hold had this state.
	LogIndex uint64 `json:"log_index"`
}

type seatResponse struct {
	Index     holdfast.SeatIndex `json:"index"`
	Label     string             `json:"label"`
	Section   string             `json:"section"`
	Row       string             `json:"row,omitempty"`
	Number    string             `json:"number,omitempty"`
	Tier      string             `json:"tier"`
	PriceType string             `json:"price_type,omitempty"` // such as child, if the event has price types
	Extra     bool               `json:"extra,omitempty"`      // an extra, such as parking, and no ticket
	// What this ticket costs, with its discount, fees and tax. In an order it never changes.
	PriceMinor int64 `json:"price_minor"`
	// Only in a hold: the full price of this ticket with each price type. If absent, the tier's price types apply.
	PriceTypes []eventcache.PriceType `json:"price_types,omitempty"`
	// Only in an order. A refunded ticket stays in its order, even if its seat was sold again.
	Status string `json:"status,omitempty" jsonschema_extras:"enumOf=TicketStatus"`
}

// cookieHold names the cookie that stores the id of the browser's last hold. Pages use it to find the hold. Do not
// rename it: browsers would lose their holds.
const cookieHold = "hf_hold"

// withBuyer wraps a handler that creates a hold, and identifies the buyer for it. If the visitor cookie is missing, it
// sets one first: without a waiting room, a request for seats can be a browser's very first request.
func (s *Server) withBuyer(next func(*request, client.HoldRef) error) handler {
	return func(r *request) error {
		if r.visitor.token == "" && r.event.Spec().Queue.Identity == eventspec.Anonymous {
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
	var body createHoldRequest
	if err := r.readJSON(&body); err != nil {
		return err
	}
	if body.Wish != nil {
		if err := s.takeTurn(r); err != nil {
			return err
		}
	}
	hold, err := s.holdSeats(r, ref, &body)
	if err != nil {
		return err
	}
	s.setCookie(r.w, cookieHold, hold.ID.String(), visitorLife)
	return s.writeNewSeats(r, http.StatusCreated, hold)
}

// holdSeats reserves the seats that body asks for. If ref names an existing hold, it replaces that hold's seats;
// otherwise it creates a new hold. The API and the pages both call it, so that the same limits apply.
func (s *Server) holdSeats(r *request, ref client.HoldRef, body *createHoldRequest) (hold holdfast.Hold, err error) {
	code := cmp.Or(body.Code, storedCode(r))
	claim, err := body.claim(r.event, ref)
	if err != nil {
		return hold, err
	}
	claim.Code = s.accessCode(r, code)
	done, err := s.limitSeats(r, ref.Hold, body.seatCount())
	if err != nil {
		return hold, err
	}
	err = s.useCode(r, code, wrongCode, func() error {
		hold, err = s.sendClaim(r, ref, claim)
		return err
	})
	if errors.Is(err, holdfast.SoldOut) && !r.event.Settings().MoreTicketsAt.IsZero() {
		err = errMoreTicketsLater
	}
	done(hold, err)
	return hold, err
}

// sendClaim asks the shard for a new hold or, if ref names one, to change that hold's seats. It records the latency,
// from which the waiting room decides how fast to admit visitors.
func (s *Server) sendClaim(r *request, ref client.HoldRef, claim command.Hold) (hold holdfast.Hold, err error) {
	began := time.Now()
	if ref.Hold.IsZero() {
		hold, err = s.checkout.Claim(r.Context(), ref, &claim)
	} else {
		hold, err = s.checkout.Swap(r.Context(), ref, swapOf(ref.Hold, claim))
	}
	if !errors.Is(err, holdfast.Invalid) {
		r.event.HoldLatencies.Record(began)
	}
	if err == nil {
		r.event.HoldLatencies.RecordSuccess(began)
	}
	return hold, err
}

func swapOf(id holdfast.HoldID, claim command.Hold) *command.Swap {
	return &command.Swap{Buyer: claim.Buyer, Hold: id, Allocation: claim.Allocation, Selections: claim.Selections,
		Code: claim.Code}
}

// seatCount returns how many seats a valid request asks for, not counting add-ons such as parking.
func (body *createHoldRequest) seatCount() int {
	n := len(body.Seats)
	if body.Best != nil {
		n += body.Best.Count
	}
	if body.General != nil {
		n += body.General.Count
	}
	if body.Wish != nil {
		n += body.Wish.Count
	}
	return n
}

// claim validates the HTTP request and converts it to a command for the cluster. The caller must add the access
// code.
func (body *createHoldRequest) claim(event *eventcache.Event, ref client.HoldRef) (claim command.Hold, err error) {
	claim.Buyer = ref.Buyer
	if claim.Selections, err = body.selections(); err != nil {
		return claim, err
	}
	// Sort the add-ons by name, so that a retried request produces an identical command.
	for _, name := range slices.Sorted(maps.Keys(body.Extras)) {
		section, err := event.Spec().FindExtra(name, body.Extras[name])
		if err != nil {
			return claim, err
		}
		claim.Selections = append(claim.Selections,
			command.SeatSelection{Kind: command.SelectExtra, Section: section, Count: uint8(body.Extras[name])})
	}
	if len(claim.Selections) == 0 || ref.Hold.IsZero() && len(claim.Selections) == len(body.Extras) {
		return claim, apierror.Invalid("seats", "give seats, or a count of best seats, or a count in a section")
	}
	claim.Allocation, err = body.allocation(event)
	return claim, err
}

// selections converts the request to seat selections and validates them. The shard validates them too, but its errors
// do not name the JSON field.
func (body *createHoldRequest) selections() (list []command.SeatSelection, err error) {
	if body.Wish != nil {
		if body.Best != nil || len(body.Seats) > 0 || body.General != nil || body.Accessible {
			return nil, apierror.Invalid("wish", "only extras and a code can go with it")
		}
		selection, err := body.Wish.selection()
		return []command.SeatSelection{selection}, err
	}
	if body.Best != nil {
		selection, err := body.Best.selection()
		if err != nil {
			return nil, err
		}
		if body.Accessible {
			selection.Kind, selection.Adjacent = command.SelectWheelchair, false
		}
		list = append(list, selection)
	}
	if len(body.Seats) > holdfast.UnitsPerHoldMax {
		return nil, apierror.Invalid(
			"seats",
			"%d seats were given; give at most %d",
			len(body.Seats),
			holdfast.UnitsPerHoldMax,
		)
	}
	if len(body.Seats) > 0 {
		list = append(list, command.SeatSelection{Kind: command.SelectSeats, Seats: body.Seats})
	}
	if g := body.General; g != nil {
		if g.Count < 1 || g.Count > holdfast.UnitsPerHoldMax {
			return nil, apierror.Invalid(
				"general.count",
				"the count is %d, but must be 1 to %d",
				g.Count,
				holdfast.UnitsPerHoldMax,
			)
		}
		if g.Section < 0 || g.Section >= int(holdfast.AnySection) {
			return nil, apierror.Invalid("general.section", "there is no section %d", g.Section)
		}
		list = append(
			list,
			command.SeatSelection{
				Kind:    command.SelectGeneral,
				Count:   uint8(g.Count),
				Section: holdfast.SectionIndex(g.Section),
			},
		)
	}
	return list, nil
}

func (b *bestRequest) selection() (command.SeatSelection, error) {
	out := command.SeatSelection{
		Kind:     command.SelectBest,
		Count:    uint8(b.Count),
		Section:  holdfast.AnySection,
		Tier:     holdfast.AnyTier,
		Adjacent: !b.AllowSplit,
	}
	if b.Count < 1 || b.Count > holdfast.UnitsPerHoldMax {
		return out, apierror.Invalid(
			"best.count",
			"the count is %d, but must be 1 to %d",
			b.Count,
			holdfast.UnitsPerHoldMax,
		)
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

// allocation returns the pool of seats to pick from: the wheelchair seats if the request needs one, otherwise the
// public seats. A request cannot name any other pool; those are unlocked by access codes.
func (body *createHoldRequest) allocation(event *eventcache.Event) (holdfast.AllocationIndex, error) {
	field := "accessible"
	if body.Wish != nil && body.Wish.Wheelchairs > 0 {
		field = "wish.wheelchairs"
	} else if !body.Accessible {
		return holdfast.Public, nil
	}
	if a := event.Spec().Accessible.Allocation; a != holdfast.Public {
		return a, nil
	}
	return 0, apierror.Invalid(field, "the event has no wheelchair spaces")
}

// writeNewSeats sends the response to a request that created a hold or changed its seats.
func (s *Server) writeNewSeats(r *request, status int, hold holdfast.Hold) error {
	event, spec := r.event.Settings(), r.event.Spec()
	if len(spec.Prices.Steps) > 0 && spec.PriceTypes() > 1 { // the tier's prices may not be those of these tickets
		if read, err := s.cfg.Client.GetHold(r.Context(), r.event.Ref, hold.ID); err == nil &&
			slices.Equal(read.Seats, hold.Seats) {
			hold.TypePrices = read.TypePrices
		}
	}
	out := s.holdResponse(event, hold)
	if len(hold.Tickets) == 0 { // each seat costs just the price of its tier
		for _, seat := range hold.Seats {
			tier := event.Layout.Tier(seat)
			out.Seats = append(out.Seats, describeSeat(event, holdfast.Ticket{Seat: seat, Tier: tier,
				Extra: event.Layout.IsExtra(seat), Amounts: holdfast.Amounts{PriceMinor: event.Price(tier, 0)}}))
		}
	}
	if spec.HoldRules.SeatsPerBuyer > 0 {
		out.RemainingLimit = &hold.RemainingLimit
	}
	return r.json(status, out)
}

func (s *Server) holdResponse(event *view.Event, hold holdfast.Hold) holdResponse {
	remaining, seats := hold.TimeLeft(), seatResponses(event, hold.Tickets)
	for i, t := range hold.Tickets {
		seats[i].PriceTypes = priceTypeResponses(event, hold, t)
	}
	return holdResponse{ID: hold.ID.String(), Event: event.Name, State: hold.State.String(),
		Seats: seats, OrderFeeMinor: hold.OrderFee.Total(), Amount: hold.Total(),
		RemainingMs: remaining.Milliseconds(), DeadlineMs: s.now().Add(remaining).UnixMilli(),
		Attempt: uint32(hold.Attempt), LogIndex: hold.LogPosition.Index}
}

func seatResponses(event *view.Event, tickets []holdfast.Ticket) []seatResponse {
	out := make([]seatResponse, len(tickets))
	for i, t := range tickets {
		out[i] = describeSeat(event, t)
	}
	return out
}

func describeSeat(event *view.Event, t holdfast.Ticket) seatResponse {
	out := seatResponse{Index: t.Seat, Label: event.Layout.Label(t.Seat), Extra: t.Extra, PriceMinor: t.Amounts.Total()}
	if t.Status != 0 {
		out.Status = t.Status.String()
	}
	if !t.Extra {
		out.PriceType = event.Layout.PriceType(t.Type)
	}
	// The seat or the tier may have been added so recently that this frontend has not heard of it.
	if name, ok := event.Layout.SeatName(t.Seat); ok && int(t.Tier) < len(event.Spec.Tiers) {
		out.Section, out.Row, out.Number, out.Tier = name.Section, name.Row, name.Number, event.Spec.Tiers[t.Tier].Name
	}
	return out
}

// withHold wraps a handler whose URL path names a hold. It looks up the hold's event and identifies the buyer.
func (s *Server) withHold(next func(*request, client.HoldRef) error) handler {
	return func(r *request) error {
		id, err := holdfast.ParseHoldID(r.PathValue("hold"))
		if err != nil || id.Event() == 0 { // handlers take the zero id to mean "no hold yet"
			return apierror.NotFound("hold")
		}
		if r.event, err = s.events.Get(r.Context(), id.Event().String()); err != nil {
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
	out := s.holdResponse(r.event.Settings(), hold)
	out.Extendable = mayExtend(r, hold)
	return r.json(http.StatusOK, out)
}

// changeHold exchanges the seats of a hold. If the new seats cannot be held, the buyer keeps the old ones.
func (s *Server) changeHold(r *request, ref client.HoldRef) error {
	var body createHoldRequest
	if err := r.readJSON(&body); err != nil {
		return err
	}
	hold, err := s.holdSeats(r, ref, &body)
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

// release frees the seats of a hold. It also succeeds if the hold has already ended.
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

// errMoreTicketsLater replaces holdfast.SoldOut while the event has tickets that go on sale later.
var errMoreTicketsLater = apierror.New(http.StatusConflict, "more_tickets_later",
	"no matching seats are on sale now, and no seats were taken; more tickets go on sale later")
