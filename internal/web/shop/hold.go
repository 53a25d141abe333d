package shop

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
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// CreateHoldRequest is the request body for holding seats. It may combine Best (best available), Seats (specific seats)
// and General (general admission). Either all requested seats are held, or none.
//
// AddOns gives the quantity of each add-on, such as parking, by name. A request that changes an existing hold may
// consist of AddOns alone; a new hold needs seats.
type CreateHoldRequest struct {
	Best    *BestRequest         `json:"best,omitempty"`
	Seats   []holdfast.SeatIndex `json:"seats,omitempty"`
	General *GeneralRequest      `json:"general,omitempty"`
	// The best tickets that fit. Only add-ons can go with it. It also starts the session of a visitor whose turn has
	// come.
	Wish *seatwish.Wish `json:"wish,omitempty"`
	// How many of each add-on, by name. A change keeps the add-ons that it does not name, and the seats if it names only
	// add-ons.
	AddOns map[string]int `json:"add_ons,omitempty"`
	// The buyers need wheelchair spaces: best then takes one, and seats beside it for companions.
	Accessible bool `json:"accessible,omitempty"`
	// Access code: some phases of a sale need one, and it can unlock seats.
	Code string `json:"code,omitempty"`

	moreGeneral []GeneralRequest // a form can name several sections
}

// general returns all requests for tickets without numbers.
func (body *CreateHoldRequest) general() []GeneralRequest {
	if body.General == nil {
		return body.moreGeneral
	}
	return append([]GeneralRequest{*body.General}, body.moreGeneral...)
}

type BestRequest struct {
	Count      int  `json:"count"`
	Tier       *int `json:"tier,omitempty"`
	Section    *int `json:"section,omitempty"`
	AllowSplit bool `json:"allow_split,omitempty"` // accept seats that are not adjacent
}

type GeneralRequest struct {
	Section int `json:"section"`
	Count   int `json:"count"`
}

// HoldResponse is a hold as its buyer sees it.
type HoldResponse struct {
	ID    string                 `json:"id"`
	Event string                 `json:"event"`
	State string                 `json:"state" jsonschema_extras:"enumOf=HoldState"`
	Seats []present.SeatResponse `json:"seats"`
	// The fee for the whole order, with its tax. It, the donation and the prices of the seats add up to the amount.
	OrderFeeMinor int64          `json:"order_fee_minor,omitempty"`
	DonationMinor int64          `json:"donation_minor,omitempty"`
	Amount        holdfast.Money `json:"amount"` // with fees and tax
	DeadlineMs    int64          `json:"deadline_ms"`
	RemainingMs   int64          `json:"remaining_ms"`
	// The buyer can ask for more time. Set only when the hold is read or extended.
	Extendable     bool   `json:"extendable,omitempty"`
	Attempt        uint32 `json:"attempt,omitempty"`
	RemainingLimit *int   `json:"remaining_limit,omitempty"` // how many more seats the buyer may take
	// The first hold of its basket, if it is in one. Set only when the hold is read.
	Basket string `json:"basket,omitempty"`
	// LogIndex is the position in the shard's Raft log at which the hold had this state.
	LogIndex uint64 `json:"log_index"`
}

// CookieHold names the cookie that stores the id of the browser's last hold. Pages use it to find the hold. Do not
// rename it: browsers would lose their holds.
const CookieHold = "hf_hold"

// withBuyer wraps a handler that creates a hold, and identifies the buyer for it. If the visitor cookie is missing, it
// sets one first: without a waiting room, a request for seats can be a browser's very first request.
func (s *Service) withBuyer(next func(*server.Request, client.HoldRef) error) server.Handler {
	return func(r *server.Request) error {
		ensureAnonymousBuyer(r)
		ref, err := s.HoldRef(r, holdfast.HoldID{})
		if err != nil {
			return err
		}
		return next(r, ref)
	}
}

// ensureAnonymousBuyer gives a new visitor a secret, unless the event needs a sign-in.
func ensureAnonymousBuyer(r *server.Request) {
	if r.Visitor.Token == "" && r.Event.Spec().Queue.Identity == eventspec.Anonymous {
		r.EnsureSecret()
	}
}

func (s *Service) createHold(r *server.Request, ref client.HoldRef) error {
	var body CreateHoldRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	var shopFull bool
	if body.Wish != nil {
		var err error
		if shopFull, err = s.cfg.Queue.TakeTurn(r); err != nil {
			return err
		}
	}
	hold, err := s.holdOnDates(r, ref, &body)
	if shopFull && errors.Is(err, holdfast.SessionRequired) {
		return errShopFull
	}
	if err != nil {
		return err
	}
	rememberNewHold(r, hold.ID)
	return s.writeNewSeats(r, http.StatusCreated, hold)
}

// holdSeats reserves the seats that body asks for. If ref names an existing hold, it replaces that hold's seats;
// otherwise it creates a new hold. The API and the pages both call it, so that the same limits apply.
func (s *Service) holdSeats(r *server.Request, ref client.HoldRef,
	body *CreateHoldRequest) (hold holdfast.Hold, err error) {
	code := cmp.Or(body.Code, codecheck.StoredCode(r))
	claim, err := body.claim(r.Event, ref)
	if err != nil {
		return hold, err
	}
	accessCode, err := s.cfg.Codes.AccessCode(r, code)
	if err != nil {
		return hold, err
	}
	err = s.cfg.Codes.UseCode(r, code, codecheck.WrongCode, func() error {
		hold, err = s.sendClaim(r, ref, claim, accessCode)
		return err
	})
	if errors.Is(err, holdfast.SoldOut) && !r.Event.Settings().MoreTicketsAt.IsZero() {
		err = errMoreTicketsLater
	}
	if err == nil {
		r.RememberHolder()
	}
	return hold, err
}

// sendClaim asks the shard for a new hold or, if ref names one, to change that hold's seats. It records the latency,
// from which the waiting room decides how fast to admit visitors.
func (s *Service) sendClaim(r *server.Request, ref client.HoldRef, claim client.IndexSelections,
	code holdfast.AccessCode) (hold holdfast.Hold, err error) {
	network := s.cfg.Traits.Network(r.Event.FirstDate(), r.Address)
	began := time.Now()
	if ref.Hold.IsZero() {
		hold, err = s.cfg.Client.Hold(r.Context(), client.HoldRequest{IdempotencyKey: ref.IdempotencyKey, Event: ref.Event,
			Buyer: ref.Buyer, ByIndex: claim, Code: code, Network: network})
		if err == nil {
			s.cfg.Checkout.ExpectCheckout(&hold)
		}
	} else {
		hold, err = s.cfg.Checkout.Swap(r.Context(), ref, claim, code, network)
	}
	if !errors.Is(err, holdfast.Invalid) {
		r.Event.Room().HoldLatencies.Record(began)
	}
	if err == nil {
		r.Event.Room().HoldLatencies.RecordSuccess(began)
	}
	return hold, err
}

// seatCount returns how many seats a valid request asks for, not counting add-ons such as parking.
func (body *CreateHoldRequest) seatCount() int {
	n := len(body.Seats)
	if body.Best != nil {
		n += body.Best.Count
	}
	for _, g := range body.general() {
		n += g.Count
	}
	if body.Wish != nil {
		n += body.Wish.TicketCount()
	}
	return n
}

// claim validates the HTTP request and converts it for the client.
func (body *CreateHoldRequest) claim(event *eventcache.Event,
	ref client.HoldRef) (claim client.IndexSelections, err error) {
	if claim, err = body.selections(); err != nil {
		return claim, err
	}
	// Sort the add-ons by name, so that a retried request produces an identical command.
	for _, name := range slices.Sorted(maps.Keys(body.AddOns)) {
		section, err := event.Spec().FindAddOn(name, body.AddOns[name])
		if err != nil {
			return claim, err
		}
		claim.AddAddOn(uint8(body.AddOns[name]), section)
	}
	if claim.Len() == 0 || ref.Hold.IsZero() && claim.Len() == len(body.AddOns) {
		return claim, apierror.Invalid("seats", "give seats, or a count of best seats, or a count in a section")
	}
	allocation, err := body.allocation(event)
	claim.SetAllocation(allocation)
	return claim, err
}

// selections converts the request to seat selections and validates them. The shard validates them too, but its errors
// do not name the JSON field.
func (body *CreateHoldRequest) selections() (list client.IndexSelections, err error) {
	if body.Wish != nil {
		if body.Best != nil || len(body.Seats) > 0 || body.General != nil || body.Accessible {
			return list, apierror.Invalid("wish", "only add-ons and a code can go with it")
		}
		return body.Wish.Selections()
	}
	if body.Best != nil {
		best, err := body.Best.validate()
		if err != nil {
			return list, err
		}
		if body.Accessible {
			list.AddWheelchair(best.Count, best.Section, best.Tier)
		} else {
			list.AddBest(best.Count, best.Section, best.Tier, body.Best.AllowSplit)
		}
	}
	if len(body.Seats) > holdfast.UnitsPerHoldMax {
		return list, apierror.Invalid("seats", "%d seats were given; give at most %d",
			len(body.Seats), holdfast.UnitsPerHoldMax)
	}
	if len(body.Seats) > 0 {
		list.AddSeats(body.Seats)
	}
	for _, g := range body.general() {
		if g.Count < 1 || g.Count > holdfast.UnitsPerHoldMax {
			return list, apierror.Invalid("general.count", "the count is %d, but must be 1 to %d",
				g.Count, holdfast.UnitsPerHoldMax)
		}
		if g.Section < 0 || g.Section >= int(holdfast.AnySection) {
			return list, apierror.Invalid("general.section", "there is no section %d", g.Section)
		}
		list.AddGeneral(uint8(g.Count), holdfast.SectionIndex(g.Section))
	}
	return list, nil
}

// bestSeats is a valid BestRequest.
type bestSeats struct {
	Count   uint8
	Section holdfast.SectionIndex
	Tier    holdfast.TierIndex
}

func (b *BestRequest) validate() (bestSeats, error) {
	out := bestSeats{Count: uint8(b.Count), Section: holdfast.AnySection, Tier: holdfast.AnyTier}
	if b.Count < 1 || b.Count > holdfast.UnitsPerHoldMax {
		return out, apierror.Invalid("best.count", "the count is %d, but must be 1 to %d", b.Count, holdfast.UnitsPerHoldMax)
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
func (body *CreateHoldRequest) allocation(event *eventcache.Event) (holdfast.AllocationIndex, error) {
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
func (s *Service) writeNewSeats(r *server.Request, status int, hold holdfast.Hold) error {
	event := r.Event.Settings()
	spec := r.Event.Spec()
	out := s.newHoldResponse(event, hold)
	if len(hold.Tickets) == 0 { // each seat costs just the price of its tier
		for _, seat := range hold.Seats {
			tier := event.Layout.Tier(seat)
			out.Seats = append(out.Seats, present.DescribeSeat(event, holdfast.Ticket{Seat: seat, Tier: tier,
				AddOn: event.Layout.IsAddOn(seat), Amounts: holdfast.Amounts{PriceMinor: event.Price(tier, 0)}}))
		}
	}
	if spec.HoldRules.SeatsPerBuyer > 0 {
		out.RemainingLimit = &hold.RemainingLimit
	}
	return r.JSON(status, out)
}

func (s *Service) newHoldResponse(event *view.Event, hold holdfast.Hold) HoldResponse {
	var basket string
	if len(hold.Basket) > 0 {
		basket = hold.Basket[0].Hold.String()
		hold = hold.Alone()
	}
	remaining := hold.TimeLeft()
	seats := present.SeatResponses(event, hold.Tickets)
	for i, t := range hold.Tickets {
		seats[i].PriceTypes = priceTypeResponses(event, hold, t)
		if int(t.Tier) < len(event.Spec.Tiers) && event.Spec.RangeOf(t.Tier, t.Type).IsSet() {
			seats[i].ChosenPriceMinor = &t.Amounts.PriceMinor
		}
	}
	return HoldResponse{ID: hold.ID.String(), Event: event.Name, State: hold.State.String(), Basket: basket,
		Seats: seats, OrderFeeMinor: hold.OrderFee.Total(), DonationMinor: hold.DonationMinor, Amount: hold.Total(),
		RemainingMs: remaining.Milliseconds(), DeadlineMs: s.cfg.Now().Add(remaining).UnixMilli(),
		Attempt: uint32(hold.Attempt), LogIndex: hold.LogPosition.Index}
}

// WithHold wraps a handler whose URL path names a hold. It looks up the hold's event and identifies the buyer.
func (s *Service) WithHold(next func(*server.Request, client.HoldRef) error) server.Handler {
	return func(r *server.Request) error {
		id, err := holdfast.ParseHoldID(r.PathValue("hold"))
		if err != nil || id.Event() == 0 { // handlers take the zero id to mean "no hold yet"
			return apierror.NotFound("hold")
		}
		if err = r.LoadEvent(id.Event().String()); err != nil {
			return err
		}
		ref, err := s.HoldRef(r, id)
		if err != nil {
			return err
		}
		return next(r, ref)
	}
}

func (s *Service) getHold(r *server.Request, ref client.HoldRef) error {
	hold, err := s.cfg.Checkout.HoldOfBuyer(r.Context(), ref.Event, ref.Buyer, ref.Hold)
	if err != nil {
		return err
	}
	r.RememberHolder()
	out := s.newHoldResponse(r.Event.Settings(), hold)
	out.Extendable = hold.Extendable
	return r.JSON(http.StatusOK, out)
}

// changeHold exchanges the seats of a hold. If the new seats cannot be held, the buyer keeps the old ones.
func (s *Service) changeHold(r *server.Request, ref client.HoldRef) error {
	var body CreateHoldRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	hold, err := s.holdSeats(r, ref, &body)
	if err != nil {
		return err
	}
	return s.writeNewSeats(r, http.StatusOK, hold)
}

func (s *Service) releaseHold(r *server.Request, ref client.HoldRef) error {
	if err := s.release(r.Context(), ref); err != nil {
		return err
	}
	return r.NoContent()
}

// release gives back the seats of a hold. It also succeeds if the hold has already ended.
func (s *Service) release(ctx context.Context, ref client.HoldRef) error {
	return s.releaseWith(ctx, ref, s.cfg.Checkout.Release)
}

func (s *Service) releaseWith(ctx context.Context, ref client.HoldRef, release func(context.Context, client.HoldRef) error) error {
	ref.CoolDown = true
	err := release(ctx, ref)
	if errors.Is(err, holdfast.HoldReleased) || errors.Is(err, holdfast.HoldExpired) {
		err = nil
	}
	if err == nil {
		s.cfg.Payments.End(ref.Hold)
	}
	return err
}

// errMoreTicketsLater replaces holdfast.SoldOut while the event has tickets that go on sale later.
var errMoreTicketsLater = apierror.New(http.StatusConflict, "more_tickets_later",
	"no matching seats are on sale now, and no seats were reserved; more tickets go on sale later")

var errShopFull = apierror.New(http.StatusForbidden, holdfast.SessionRequired.String(),
	"the shop is full, and no seats were reserved; poll the queue entry to keep your turn").
	WithSubcode("shop_full")

// HoldRef identifies the buyer who sent a request, applies the per-buyer rate limit, and returns a reference to that
// buyer's hold. Pass a zero id for a hold that is yet to be created.
func (s *Service) HoldRef(r *server.Request, id holdfast.HoldID) (client.HoldRef, error) {
	buyer, err := s.cfg.Queue.IdentifyBuyer(r)
	if err != nil {
		return client.HoldRef{}, err
	}
	return client.HoldRef{IdempotencyKey: r.IdempotencyKey, Event: r.Event.Ref, Buyer: buyer, Hold: id}, nil
}

// OpenHold returns the visitor's current, unsold hold for this event. It first tries the hold id in the browser's
// cookie. Then it asks the shard, which also knows holds that the browser has not seen, such as a waitlist offer.
func (s *Service) OpenHold(p *server.PageRequest) (holdfast.Hold, bool) {
	key, err := s.cfg.SignIn.QueueKey(p.Request)
	if err != nil || p.IsFirstVisit {
		return holdfast.Hold{}, false
	}
	ifOpen := func(id holdfast.HoldID) (holdfast.Hold, bool) {
		h, err := s.cfg.Checkout.HoldOfBuyer(p.Context(), p.Event.Ref, key.Buyer(), id)
		isOpen := err == nil && h.State != holdfast.HoldSold
		if isOpen {
			p.RememberHolder()
		}
		return h, isOpen
	}
	if id, ok := LastHold(p); ok {
		if h, ok := ifOpen(id); ok {
			return h, true
		}
	}
	var record holdfast.Visitor
	if p.SessionRecord != nil && p.SessionRecord.Buyer == key.Buyer() {
		record = *p.SessionRecord
	} else {
		record, err = queue.ReadVisitor(p.Context(), s.cfg.Client, p.Event.Ref, key.Buyer(), client.AllowStale())
	}
	if err != nil || len(record.Holds) == 0 {
		return holdfast.Hold{}, false
	}
	h, ok := ifOpen(record.Holds[0])
	if !ok {
		return holdfast.Hold{}, false
	}
	p.SetCookie(CookieHold, h.ID.String(), server.VisitorLife)
	return h, true
}

// LastHold returns the hold id from the browser's cookie, if that hold belongs to this event.
func LastHold(p *server.PageRequest) (holdfast.HoldID, bool) {
	id, err := holdfast.ParseHoldID(p.CookieValue(CookieHold))
	return id, err == nil && id.Event() == p.Event.Ref.ID
}

// SetAddOns sets the quantities of add-ons, such as parking, in a hold. On error it returns h unchanged.
func (s *Service) SetAddOns(p *server.PageRequest, h holdfast.Hold, addOns map[string]int) (holdfast.Hold, error) {
	body := CreateHoldRequest{AddOns: addOns}
	ref := client.HoldRef{Event: p.Event.Ref, Buyer: h.Buyer, Hold: h.ID}
	claim, err := body.claim(p.Event, ref)
	if err == nil {
		_, err = s.cfg.Checkout.Swap(p.Context(), ref, claim, holdfast.AccessCode{}, holdfast.Trait{})
	}
	if err != nil {
		return h, err
	}
	next, err := s.cfg.Client.GetHold(p.Context(), p.Event.Ref, h.ID)
	if err != nil {
		return h, err
	}
	return next, nil
}
