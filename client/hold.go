package client

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// HoldRequest asks for seats or general-admission tickets. The shard holds all of them or none.
type HoldRequest struct {
	// CommandID is zero for a new request. To retry after an error of kind holdfast.Unknown, copy the error's Command
	// field here: the shard then executes the request at most once. An id is valid for about 30 seconds. A later retry
	// is refused with holdfast.CommandExpired, whether or not the first request was executed.
	CommandID holdfast.CommandID
	// IdempotencyKey is an optional string that identifies this request. Within holdfast.IdempotencyKeyLife, a request
	// from the same buyer with the same key changes nothing and gets the first outcome, even if that was a refusal. The
	// retry may come from another program and needs no CommandID. Reusing the key for a different request is refused
	// with holdfast.CommandReused.
	IdempotencyKey string

	Event      holdfast.EventRef
	Buyer      holdfast.BuyerID // required; the event's limits apply to each buyer
	Selections []Selection      // 1 to 8
	// Allocation names the pool of seats to take from, such as "press". Empty means the seats that are on sale now.
	Allocation string
	Code       holdfast.AccessCode // optional; create it with eventspec.AccessCodeOf or email.Address.AccessCode
	// Network is optional. If staff have banned it in the fraud review, the refusal is holdfast.BuyerBanned.
	Network holdfast.Trait
	// ByIndex can take the place of Selections and Allocation.
	ByIndex IndexSelections
}

// SwapRequest asks to replace a hold's seats or tickets with others. The hold keeps its deadline.
type SwapRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          holdfast.EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	Selections     []Selection         // add-ons that are not selected stay; if only add-ons are selected, the seats stay
	Allocation     string              // see HoldRequest.Allocation
	Code           holdfast.AccessCode // new access code for the hold; zero keeps the current one
	Network        holdfast.Trait      // see HoldRequest.Network
	ByIndex        IndexSelections     // see HoldRequest.ByIndex
}

// HoldRef identifies a buyer's hold.
type HoldRef struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          holdfast.EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	// CoolDown is used only by Release. If it is true, the buyer must wait before holding seats again. The longer the
	// seats were held, the longer the wait.
	CoolDown bool
}

// Hold reserves seats for a buyer until the hold's Deadline. If it cannot reserve all of them, it reserves none and
// returns a refusal that suggests alternatives.
func (c *Client) Hold(ctx context.Context, req HoldRequest) (holdfast.Hold, error) {
	const op = "hold"
	if req.Buyer == (holdfast.BuyerID{}) {
		return holdfast.Hold{}, conn.WithOp(op, conn.Invalid("buyer", "it is missing: see holdfast.BuyerOf"))
	}
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindHold, req.Buyer, holdfast.HoldID{})
	var sent *command.Hold
	result, err := c.submitSelections(ctx, op, req.Event, req.Allocation, req.Selections, req.ByIndex,
		func(s selected) command.Command {
			sent = &command.Hold{Header: head, Buyer: req.Buyer, Allocation: s.allocation, Selections: s.selections,
				Code: req.Code, Network: req.Network, SpecVersion: s.specVersion}
			return sent
		})
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && sent != nil && refusal.Outcome.HasChoices() {
		if wish := query.WishChoicesOf(sent); wish != nil {
			// Ignore the error: the refusal is true without choices.
			refusal.Choices, _ = conn.Ask(ctx, c, req.Event, query.WishChoices, *wish)
		}
	}
	return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// Swap replaces the seats of an open hold. If it fails, the hold keeps its old seats.
func (c *Client) Swap(ctx context.Context, req SwapRequest) (holdfast.Hold, error) {
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindSwap, req.Buyer, req.Hold)
	result, err := c.submitSelections(ctx, "swap", req.Event, req.Allocation, req.Selections, req.ByIndex,
		func(s selected) command.Command {
			return &command.Swap{Header: head, Buyer: req.Buyer, Hold: req.Hold, Allocation: s.allocation,
				Selections: s.selections, Code: req.Code, Network: req.Network, SpecVersion: s.specVersion}
		})
	return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// PriceTypesRequest chooses price types, such as "child", for some seats of an open hold.
type PriceTypesRequest struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          holdfast.EventRef
	Buyer          holdfast.BuyerID
	Hold           holdfast.HoldID
	Types          map[holdfast.SeatIndex]string // the name of the price type for each seat that changes
	// Prices has what the buyer has chosen to pay for seats whose tier has a range, in minor units without fees and tax. Those
	// seats get the first price type. A price outside the range is refused with holdfast.PriceOutOfRange.
	Prices  map[holdfast.SeatIndex]int64
	ByIndex []SeatPriceType // instead of Types and Prices; it needs no read of the event
	// Donation, if set, is what the buyer gives on top; 0 removes it. It needs no seats. One that the event does not take is
	// refused with holdfast.DonationNotAllowed.
	Donation holdfast.ChosenPrice
}

// SetPriceTypes chooses price types, such as "child", for seats of an open hold. By default, a held seat has the
// event's first price type.
func (c *Client) SetPriceTypes(ctx context.Context, req PriceTypesRequest) (holdfast.Hold, error) {
	kind := command.KindFor[command.SetPriceTypes]()
	head := conn.BuyerHeader(req.CommandID, req.IdempotencyKey, kind, req.Buyer, req.Hold)
	if len(req.ByIndex) > 0 || req.Donation.IsSet && len(req.Types)+len(req.Prices) == 0 {
		if len(req.Types)+len(req.Prices) > 0 {
			return holdfast.Hold{}, conn.WithOp("set price types", conn.Invalid("types", "give them by name or by index, not both"))
		}
		cmd := &command.SetPriceTypes{Header: head, Buyer: req.Buyer, Hold: req.Hold, Donation: req.Donation}
		cmd.Seats = make([]command.SeatPriceType, len(req.ByIndex))
		for i, seat := range req.ByIndex {
			cmd.Seats[i] = command.SeatPriceType(seat)
		}
		result, err := c.conn().Submit(ctx, req.Event, cmd)
		return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
	}
	result, err := c.conn().SubmitNamed(ctx, "set price types", req.Event, func(e *view.Event) (command.Command, error) {
		cmd := &command.SetPriceTypes{Header: head, Buyer: req.Buyer, Hold: req.Hold, Donation: req.Donation, SpecVersion: e.Version}
		for _, seat := range slices.Sorted(maps.Keys(req.Types)) { // sorted, so that a repeat is the same command
			priceType, err := e.Spec.FindPriceType(req.Types[seat])
			if err != nil {
				return nil, err
			}
			minor, isChosen := req.Prices[seat]
			cmd.Seats = append(cmd.Seats, command.SeatPriceType{Seat: seat, Type: priceType,
				Price: holdfast.ChosenPrice{IsSet: isChosen, AmountMinor: minor}})
		}
		for _, seat := range slices.Sorted(maps.Keys(req.Prices)) {
			if _, hasType := req.Types[seat]; !hasType {
				cmd.Seats = append(cmd.Seats, command.SeatPriceType{Seat: seat, Price: holdfast.ChoosePrice(new(req.Prices[seat]))})
			}
		}
		return cmd, nil
	})
	return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// Extend postpones the deadline of an open hold by the time set in the event's rules. A hold can be extended only once,
// and not at all if the rules say so.
func (c *Client) Extend(ctx context.Context, req HoldRef) (holdfast.Hold, error) {
	result, err := c.conn().Submit(ctx, req.Event, &command.Extend{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindExtend, req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold})
	return c.conn().HoldFromResult(ctx, &result, err, req.Buyer, holdfast.HoldHeld)
}

// Release ends an open hold and makes its units available again.
func (c *Client) Release(ctx context.Context, req HoldRef) error {
	_, err := c.conn().Submit(ctx, req.Event, &command.Release{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindRelease, req.Buyer, req.Hold), Buyer: req.Buyer, Hold: req.Hold, CoolDown: req.CoolDown})
	return err
}

// GetHold reads a hold. If the hold has expired or was released, it returns a refusal with holdfast.HoldExpired or
// holdfast.HoldReleased. If the shard no longer has a record of the hold, the error is of kind holdfast.NotFound.
func (c *Client) GetHold(
	ctx context.Context, event holdfast.EventRef, id holdfast.HoldID, opts ...ReadOption,
) (holdfast.Hold, error) {
	return c.conn().GetHold(ctx, event, id, conn.ReadOptions(opts))
}

// CheckCode reads one access code. It returns an error of kind holdfast.NotFound if the code does not exist.
func (c *Client) CheckCode(
	ctx context.Context, event holdfast.EventRef, code holdfast.AccessCode, opts ...ReadOption,
) (holdfast.Code, error) {
	return conn.Ask(ctx, c, event, query.Code, query.CodeRequest{Code: code}, conn.ReadOptions(opts)...)
}
