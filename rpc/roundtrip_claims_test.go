package rpc_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

func head(id holdfast.CommandID, event holdfast.EventRef) command.Header {
	return command.Header{ID: id, Event: event.ID}
}

// keyed returns the command header that the client should send for a buyer's request with the given idempotency key.
func keyed(
	id holdfast.CommandID, event holdfast.EventRef, key string, kind command.Kind, buyer holdfast.BuyerID,
	hold holdfast.HoldID,
) command.Header {
	return command.Header{ID: id, Event: event.ID, IdempotencyKey: command.NewIdempotencyKey(key, kind, buyer, hold)}
}

// heldBy returns the holdfast.Hold that the client should build from the shard's answer d.
func heldBy(event holdfast.EventRef, buyer holdfast.BuyerID, state holdfast.HoldState, d decided) holdfast.Hold {
	r := d.Result
	return holdfast.Hold{ID: r.Hold, Event: event, Buyer: buyer, State: state, Seats: r.Seats, Amount: r.Amount,
		Tickets: r.Tickets, OrderFee: r.OrderFee, TypePrices: r.TypePrices, DonationMinor: r.DonationMinor,
		Deadline: r.Deadline, Remaining: d.LogPosition.Clock.Until(r.Deadline), Attempt: r.Attempt,
		RemainingLimit: int(r.RemainingLimit), Repeated: r.Repeated, LogPosition: d.LogPosition}
}

func entryStatusOf(d decided) holdfast.QueueEntryStatus {
	return holdfast.QueueEntryStatus{
		Number:      d.Result.QueueNumber,
		Position:    d.Result.Position,
		CalledUpTo:  d.Result.CalledUpTo,
		Until:       d.Result.SessionDeadline,
		Remaining:   d.LogPosition.Clock.Until(d.Result.SessionDeadline),
		LogPosition: d.LogPosition,
	}
}

// plain adapts a client method that returns only an error to the (result, error) signature that the test helper
// `claims` expects.
func plain[Q any](ask func(*client.Client, context.Context, Q) error) func(*client.Client, context.Context,
	Q) (struct{}, error) {
	return func(c *client.Client, ctx context.Context, q Q) (struct{}, error) { return struct{}{}, ask(c, ctx, q) }
}

func nothing[Q any](Q, decided) struct{} { return struct{}{} }

// byIndex returns the command's form of selections that are all client.SeatIndexes. Package client tests names.
func byIndex(selections []client.Selection) (all []command.SeatSelection) {
	for _, s := range selections {
		all = append(all, command.SeatSelection{Kind: command.SelectSeats, Seats: s.(client.SeatIndexes)})
	}
	return all
}

// testHolds covers the commands of buyers.
func testHolds(t *testing.T, w *wire) {
	claims(t, w, func(c *client.Client, ctx context.Context, q client.HoldRequest) (holdfast.Hold, error) {
		q.Allocation = ""
		return c.Hold(ctx, q)
	}, func(q client.HoldRequest) command.Command {
		return &command.Hold{
			Header:     keyed(q.CommandID, q.Event, q.IdempotencyKey, command.KindHold, q.Buyer, holdfast.HoldID{}),
			Buyer:      q.Buyer,
			Selections: byIndex(q.Selections),
			Code:       q.Code,
			Network:    q.Network,
		}
	}, func(q client.HoldRequest, d decided) holdfast.Hold {
		return heldBy(q.Event, q.Buyer, holdfast.HoldHeld, d)
	})
	claims(t, w, func(c *client.Client, ctx context.Context, q client.SwapRequest) (holdfast.Hold, error) {
		q.Allocation = ""
		return c.Swap(ctx, q)
	}, func(q client.SwapRequest) command.Command {
		return &command.Swap{
			Header:     keyed(q.CommandID, q.Event, q.IdempotencyKey, command.KindSwap, q.Buyer, q.Hold),
			Buyer:      q.Buyer,
			Hold:       q.Hold,
			Selections: byIndex(q.Selections),
			Code:       q.Code,
			Network:    q.Network,
		}
	}, func(q client.SwapRequest, d decided) holdfast.Hold {
		return heldBy(q.Event, q.Buyer, holdfast.HoldHeld, d)
	})
	claims(t, w, (*client.Client).Extend, func(q client.HoldRef) command.Command {
		return &command.Extend{
			Header: keyed(q.CommandID, q.Event, q.IdempotencyKey, command.KindExtend, q.Buyer, q.Hold),
			Buyer:  q.Buyer,
			Hold:   q.Hold,
		}
	}, func(q client.HoldRef, d decided) holdfast.Hold { return heldBy(q.Event, q.Buyer, holdfast.HoldHeld, d) })
	claims(t, w, plain((*client.Client).Release), func(q client.HoldRef) command.Command {
		return &command.Release{
			Header:   keyed(q.CommandID, q.Event, q.IdempotencyKey, command.KindRelease, q.Buyer, q.Hold),
			Buyer:    q.Buyer,
			Hold:     q.Hold,
			CoolDown: q.CoolDown,
		}
	}, nothing)
	claims(t, w, func(c *client.Client, ctx context.Context, q client.PaymentRequest) (holdfast.Hold, error) {
		q.Person = nil
		return c.BeginPayment(ctx, q)
	}, func(q client.PaymentRequest) command.Command {
		return &command.BeginPayment{
			Header:    keyed(q.CommandID, q.Event, q.IdempotencyKey, command.KindBeginPayment, q.Buyer, q.Hold),
			Buyer:     q.Buyer,
			Hold:      q.Hold,
			Attempt:   q.Attempt,
			Amount:    q.Amount,
			Capture:   q.CaptureMethod,
			Promo:     q.Promo,
			EmailHash: q.EmailHash,
			Traits:    q.Traits,
		}
	}, func(q client.PaymentRequest, d decided) holdfast.Hold {
		if d.Result.Repeated {
			return heldBy(q.Event, q.Buyer, holdfast.HoldHeld, d)
		}
		return heldBy(q.Event, q.Buyer, holdfast.HoldPaying, d)
	})
	// fit makes a generated request valid by clearing the fields that its SaleKind does not allow. For example,
	// SoldByPayment allows Attempt, but not Promo or EmailHash.
	fit := func(q client.SellRequest) client.SellRequest {
		q.Person = nil
		q.Metadata = nil
		if q.WithoutFees {
			q.SaleKind = holdfast.SoldByInvoice
		}
		if q.SaleKind == holdfast.SoldByPayment {
			q.Promo = holdfast.PromoCode{}
			q.EmailHash = holdfast.EmailHash{}
		} else {
			q.Attempt = 0
			q.CaptureBefore = time.Time{}
		}
		if q.SaleKind == holdfast.SoldWithoutCharge {
			q.Payment = ""
		} else {
			q.RefundMinor = 0
		}
		q.InvoiceOpen = q.InvoiceOpen && q.SaleKind == holdfast.SoldByInvoice
		switch {
		case q.SaleKind != holdfast.SoldByInvoice:
			q.DiscountBps = 0
			q.DiscountMinor = 0
		case q.WithoutFees:
			q.Promo = holdfast.PromoCode{}
			q.DiscountMinor = 0
		default:
			q.Promo = holdfast.PromoCode{}
			q.DiscountBps = 0
		}
		return q
	}
	claims(t, w, func(c *client.Client, ctx context.Context, q client.SellRequest) (holdfast.Order, error) {
		return c.Sell(ctx, fit(q))
	}, func(q client.SellRequest) command.Command {
		q = fit(q)
		kind := command.KindSell
		owner := holdfast.BuyerID(q.Hold)
		if q.IdempotencyScope != (holdfast.BuyerID{}) {
			kind = command.KindBeginPayment
			owner = q.IdempotencyScope
		}
		captureBefore := int64(0)
		if q.SaleKind == holdfast.SoldByPayment {
			captureBefore = q.CaptureBefore.UnixMilli()
		}
		return &command.Sell{
			Header:          keyed(q.CommandID, q.Event, q.IdempotencyKey, kind, owner, q.Hold),
			Hold:            q.Hold,
			SaleKind:        q.SaleKind,
			Attempt:         q.Attempt,
			Amount:          q.Amount,
			Payment:         q.Payment,
			InvoiceOpen:     q.InvoiceOpen,
			WithoutFees:     q.WithoutFees,
			RefundMinor:     q.RefundMinor,
			DiscountBps:     q.DiscountBps,
			DiscountMinor:   q.DiscountMinor,
			Mode:            q.Mode,
			Account:         q.Account,
			CaptureBeforeMs: captureBefore,
			Promo:           q.Promo,
			EmailHash:       q.EmailHash,
			Traits:          q.Traits,
		}
	}, func(q client.SellRequest, d decided) holdfast.Order {
		q = fit(q)
		return holdfast.Order{
			ID:          q.Hold.Order(),
			Event:       q.Event,
			Seats:       d.Result.Seats,
			Amount:      q.Amount,
			SaleKind:    q.SaleKind,
			Payment:     q.Payment,
			Attempt:     q.Attempt,
			State:       d.Result.OrderState,
			LogPosition: d.LogPosition,
		}
	})
}

// testPayments covers the payment commands that background workers, webhook handlers and operators send.
func testPayments(t *testing.T, w *wire) {
	claims(t, w, plain((*client.Client).AttachPayment), func(q client.AttemptRef) command.Command {
		return &command.AttachPayment{
			Header:  head(q.CommandID, q.Event),
			Hold:    q.Hold,
			Attempt: q.Attempt,
			Payment: q.Payment,
		}
	}, nothing)
	claims(t, w, plain((*client.Client).ReportPaymentFailure), func(q client.AttemptRef) command.Command {
		return &command.FailPayment{
			Header:  head(q.CommandID, q.Event),
			Hold:    q.Hold,
			Attempt: q.Attempt,
			Payment: q.Payment,
		}
	}, nothing)
	claims(t, w, plain((*client.Client).ReportUnmatchedPayment), func(q client.UnmatchedPayment) command.Command {
		return &command.ReportUnmatchedPayment{
			Header:   head(q.CommandID, q.Event),
			Hold:     q.Hold,
			Attempt:  q.Attempt,
			Amount:   q.Amount,
			Captured: q.Captured,
			Purchase: q.Purchase,
			Card:     q.Card,
			Mode:     q.Mode,
			Account:  q.Account,
			Payment:  q.Payment,
		}
	}, nothing)
	resultOf := func(q client.EffectReport) holdfast.EffectResult {
		if q.Sending { // no other result is valid
			return holdfast.EffectRetry
		}
		return q.Result
	}
	report := func(c *client.Client, ctx context.Context, q client.EffectReport) error {
		q.Result = resultOf(q)
		return c.ReportEffect(ctx, q)
	}
	claims(t, w, plain(report), func(q client.EffectReport) command.Command {
		return &command.AckEffect{
			Header:    head(q.CommandID, q.Event),
			Effect:    q.Effect,
			Result:    resultOf(q),
			Sending:   q.Sending,
			Payment:   q.Payment,
			Amount:    q.Amount,
			ErrorCode: q.Code,
			Card:      q.Card,
		}
	}, nothing)
	long := filled[client.EffectReport](&filler{})
	long.Sending = false
	long.Code = "x" + strings.Repeat("é", command.ErrorCodeBytesMax)
	w.decide(t, decided{command.Result{Outcome: holdfast.OK}, holdfast.LogPosition{Shard: long.Event.Shard}},
		&command.AckEffect{
			Header:    head(long.CommandID, long.Event),
			Effect:    long.Effect,
			Result:    long.Result,
			Card:      long.Card,
			Payment:   long.Payment,
			Amount:    long.Amount,
			ErrorCode: "x" + strings.Repeat("é", (command.ErrorCodeBytesMax-1)/2),
		})
	if err := w.client.ReportEffect(t.Context(), long); err != nil {
		t.Errorf("a code cut within a character was sent as %v", err)
	}
	type refund struct {
		ID                      holdfast.CommandID
		Event                   holdfast.EventRef
		Key                     holdfast.IdempotencyKey
		Order                   holdfast.OrderID
		Reason                  holdfast.RefundReason
		Seats                   []holdfast.SeatIndex
		Reference               string
		Amount                  holdfast.Money
		ReturnSeats, NoTickets  bool
		EvenIfUsed              bool
		OnlyFees, WholePurchase bool
		LinkedTickets           []holdfast.TicketID
		Method, ExpectedMethod  holdfast.PaymentMethod
		ExpectedMinor           int64
	}
	refundOf := func(q refund) *command.Refund {
		cmd := &command.Refund{Header: command.Header{ID: q.ID, Event: q.Event.ID, IdempotencyKey: q.Key},
			Order: q.Order, Reason: q.Reason, ManualReference: q.Reference, Amount: q.Amount, NoTickets: q.NoTickets,
			EvenIfUsed: q.EvenIfUsed, Method: q.Method, ExpectedMinor: q.ExpectedMinor, ExpectedMethod: q.ExpectedMethod}
		cmd.WholePurchase = q.WholePurchase
		if q.OnlyFees { // it excludes tickets and an amount
			cmd.OnlyFees = true
			cmd.NoTickets = false
			cmd.Amount = holdfast.Money{}
		} else if !q.NoTickets { // it excludes these
			cmd.Seats = q.Seats
			cmd.LinkedTickets = q.LinkedTickets
			cmd.ReturnSeats = q.ReturnSeats
		}
		return cmd
	}
	type refunded struct {
		State       holdfast.OrderState
		Effect      holdfast.EffectID
		LogPosition holdfast.LogPosition
	}
	claims(t, w, func(c *client.Client, ctx context.Context, q refund) (refunded, error) {
		result, err := conn.Of(c).Submit(ctx, q.Event, refundOf(q))
		return refunded{result.OrderState, result.Effect, result.LogPosition}, err
	}, func(q refund) command.Command { return refundOf(q) }, func(_ refund, d decided) refunded {
		return refunded{d.Result.OrderState, d.Result.Effect, d.LogPosition}
	})
	claims(t, w, plain((*client.Client).ReportDispute), func(q client.DisputeRequest) command.Command {
		return &command.Dispute{
			Header:     head(q.CommandID, q.Event),
			State:      q.State,
			Dispute:    q.Dispute,
			Refundable: q.Refundable,
			Amount:     q.Amount,
			Payment:    q.Payment,
		}
	}, nothing)
	claims(t, w, plain((*client.Client).ReportRefunds), func(q client.RefundReport) command.Command {
		return &command.ReportRefunds{
			Header:        head(q.CommandID, q.Event),
			Payment:       q.Payment,
			Refunded:      q.Refunded,
			RecordedMinor: q.RecordedMinor,
			ErrorCode:     q.Code,
			Accepted:      q.Accepted,
		}
	}, nothing)
	type reseat struct {
		Event    holdfast.EventRef
		Order    holdfast.OrderID
		From, To []holdfast.SeatIndex
		Block    bool
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q reseat) error {
		return conn.Of(c).Send(ctx, q.Event, &command.ReseatOrder{Order: q.Order, From: q.From, To: q.To, Block: q.Block})
	}), func(q reseat) command.Command {
		return &command.ReseatOrder{Header: head(holdfast.CommandID{}, q.Event), Order: q.Order, From: q.From, To: q.To,
			Block: q.Block}
	}, nothing)
	type manual struct {
		Method    holdfast.PaymentMethod
		Event     holdfast.EventRef
		Effect    holdfast.EffectID
		Order     holdfast.OrderID
		Refund    uint16
		Reference string
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q manual) error {
		return conn.Of(c).Send(ctx, q.Event, &command.MarkRefunded{Effect: q.Effect, Order: q.Order, Refund: q.Refund,
			Reference: q.Reference, Method: q.Method})
	}), func(q manual) command.Command {
		return &command.MarkRefunded{
			Header:    head(holdfast.CommandID{}, q.Event),
			Effect:    q.Effect,
			Order:     q.Order,
			Refund:    q.Refund,
			Reference: q.Reference,
			Method:    q.Method,
		}
	}, nothing)
	type effect struct {
		Event holdfast.EventRef
		ID    holdfast.EffectID
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q effect) error {
		return conn.Of(c).Send(ctx, q.Event, &command.RetryEffect{Effect: q.ID})
	}), func(q effect) command.Command {
		return &command.RetryEffect{Header: head(holdfast.CommandID{}, q.Event), Effect: q.ID}
	}, nothing)
	type life struct {
		Shard        holdfast.ShardID
		RestoreEpoch holdfast.RestoreEpoch
		Reconciled   bool
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q life) error {
		return admin.Of(c).SetRestoreEpoch(ctx, q.Shard, q.RestoreEpoch, q.Reconciled)
	}), func(q life) command.Command {
		return &command.SetRestoreEpoch{RestoreEpoch: q.RestoreEpoch, Reconciled: q.Reconciled}
	}, nothing)
	type personOfHold struct {
		Event holdfast.EventRef
		Hold  holdfast.HoldID
		Blob  []byte
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q personOfHold) error {
		return person.StoreOf(c).PutPerson(ctx, q.Event, q.Hold, q.Blob)
	}), func(q personOfHold) command.Command {
		return &command.PutPerson{Header: head(holdfast.CommandID{}, q.Event), Hold: q.Hold, Ciphertext: q.Blob}
	}, nothing)
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q personOfHold) error {
		return person.StoreOf(c).ErasePerson(ctx, q.Event, q.Hold)
	}), func(q personOfHold) command.Command {
		return &command.ErasePerson{Header: head(holdfast.CommandID{}, q.Event), Hold: q.Hold}
	}, nothing)
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q personOfHold) error {
		return conn.Of(c).Send(ctx, q.Event, &command.ErasePerson{Hold: q.Hold, UnlessNeeded: true})
	}), func(q personOfHold) command.Command {
		return &command.ErasePerson{Header: head(holdfast.CommandID{}, q.Event), Hold: q.Hold, UnlessNeeded: true}
	}, nothing)
}

// testOrganizers covers the commands that change an event.
func testOrganizers(t *testing.T, w *wire) {
	for _, state := range []holdfast.SaleState{holdfast.SaleOpen, holdfast.SalePaused, holdfast.SaleClosed} {
		type sale struct{ Event holdfast.EventRef }
		claims(t, w, plain(func(c *client.Client, ctx context.Context, q sale) error {
			return conn.Of(c).Send(ctx, q.Event, &command.SetSale{State: state})
		}),
			func(q sale) command.Command {
				return &command.SetSale{Header: head(holdfast.CommandID{}, q.Event), State: state}
			}, nothing)
	}
	type block struct {
		Event   holdfast.EventRef
		Unblock bool
		Seats   []holdfast.SeatIndex
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q block) error {
		if q.Unblock {
			return conn.Of(c).Send(ctx, q.Event, &command.Block{Unblock: true, Seats: q.Seats})
		}
		return conn.Of(c).Send(ctx, q.Event, &command.Block{Seats: q.Seats})
	}), func(q block) command.Command {
		return &command.Block{Header: head(holdfast.CommandID{}, q.Event), Unblock: q.Unblock, Seats: q.Seats}
	}, nothing)
	claims(t, w, plain(via(admin.Of, (*admin.Client).PutKey)), func(q holdfast.FrontendKey) command.Command {
		return &command.PutKey{Key: q}
	}, nothing)
	claims(t, w, viaResult(admin.Of, (*admin.Client).HashState),
		func(holdfast.ShardID) command.Command { return &command.HashState{} },
		func(_ holdfast.ShardID, d decided) holdfast.LogPosition { return d.LogPosition })
}

// testQueues covers the commands about queues.
func testQueues(t *testing.T, w *wire) {
	proof := func(p queue.EntryRef) command.Proof {
		return command.Proof{QueueNumber: p.Number, Key: p.Key, Path: p.Path, Network: p.Network}
	}
	type entered struct {
		First       holdfast.QueueNumber
		LogPosition holdfast.LogPosition
	}
	type enter struct {
		ID    holdfast.CommandID
		Event holdfast.EventRef
		Count uint8
		Root  draw.Hash
	}
	claims(t, w, func(c *client.Client, ctx context.Context, q enter) (a entered, err error) {
		join := &command.JoinBatch{Header: command.Header{ID: q.ID}, Count: uint16(q.Count), Root: q.Root}
		result, err := conn.Of(c).Submit(ctx, q.Event, join)
		return entered{result.QueueNumber, result.LogPosition}, err
	}, func(q enter) command.Command {
		return &command.JoinBatch{Header: head(q.ID, q.Event), Count: uint16(q.Count), Root: q.Root}
	}, func(_ enter, d decided) entered {
		return entered{d.Result.QueueNumber, d.LogPosition}
	})
	type once struct {
		Event    holdfast.EventRef
		Keys     [2]holdfast.QueueKey
		Codes    [2]holdfast.AccessCode
		Networks [2]holdfast.Trait
	}
	claims(t, w, func(c *client.Client, ctx context.Context, q once) ([]command.JoinedQueueEntry, error) {
		return queue.JoinOnce(ctx, c, q.Event, queue.Joiner{Key: q.Keys[0], Network: q.Networks[0], Code: q.Codes[0]},
			queue.Joiner{Key: q.Keys[1], Network: q.Networks[1], Code: q.Codes[1]})
	}, func(q once) command.Command {
		return &command.JoinBatch{Header: head(holdfast.CommandID{}, q.Event), Codes: q.Codes[:], Networks: q.Networks[:],
			Leaves: []draw.Hash{draw.Leaf(q.Event.ID, q.Keys[0]), draw.Leaf(q.Event.ID, q.Keys[1])}}
	}, func(_ once, d decided) []command.JoinedQueueEntry { return d.Result.Entries })
	type round struct {
		Event holdfast.EventRef
		Round holdfast.BeaconRound
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q round) error {
		return conn.Of(c).Send(ctx, q.Event, &command.Draw{Beacon: q.Round})
	}), func(q round) command.Command {
		return &command.Draw{Header: head(holdfast.CommandID{}, q.Event), Beacon: q.Round}
	}, nothing)
	start := func(c *client.Client, ctx context.Context, q queue.EntryRef) (holdfast.QueueEntryStatus, error) {
		return queue.StartSession(ctx, c, q)
	}
	leave := func(c *client.Client, ctx context.Context, q queue.EntryRef) error { return queue.Leave(ctx, c, q) }
	claims(t, w, start, func(q queue.EntryRef) command.Command {
		return &command.StartSession{Header: head(q.CommandID, q.Event), Proof: proof(q)}
	}, func(_ queue.EntryRef, d decided) holdfast.QueueEntryStatus { return entryStatusOf(d) })
	claims(t, w, plain(leave), func(q queue.EntryRef) command.Command {
		return &command.LeaveQueue{
			Header: keyed(q.CommandID, q.Event, q.IdempotencyKey, command.KindFor[command.LeaveQueue](), q.Key.Buyer(),
				holdfast.HoldID{}),
			Proof: proof(q),
		}
	}, nothing)
	type change struct {
		Event  holdfast.EventRef
		Change holdfast.QueueChange
		Value  uint32
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q change) error {
		return conn.Of(c).Send(ctx, q.Event, &command.SetQueue{Change: q.Change, Value: q.Value})
	}), func(q change) command.Command {
		return &command.SetQueue{Header: head(holdfast.CommandID{}, q.Event), Change: q.Change, Value: q.Value}
	}, nothing)
	type message struct {
		Event   holdfast.EventRef
		Message string
	}
	claims(t, w, plain(func(c *client.Client, ctx context.Context, q message) error {
		return conn.Of(c).Send(ctx, q.Event, &command.SetQueue{Change: holdfast.QueueMessage, Message: q.Message})
	}), func(q message) command.Command {
		return &command.SetQueue{
			Header:  head(holdfast.CommandID{}, q.Event),
			Change:  holdfast.QueueMessage,
			Message: q.Message,
		}
	}, nothing)
}

// via turns a method of the admin client into a function of the public client.
func via[C, Q any](
	of func(*client.Client) C, method func(C, context.Context, Q) error,
) func(*client.Client, context.Context, Q) error {
	return func(c *client.Client, ctx context.Context, q Q) error { return method(of(c), ctx, q) }
}

// viaResult is like via, for methods that return a result.
func viaResult[C, Q, A any](of func(*client.Client) C,
	method func(C, context.Context, Q) (A, error)) func(*client.Client, context.Context, Q) (A, error) {
	return func(c *client.Client, ctx context.Context, q Q) (A, error) { return method(of(c), ctx, q) }
}
