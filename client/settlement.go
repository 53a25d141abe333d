package client

import (
	"context"
	"iter"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file contains the client methods for settlement workers and operators. With them, a caller can lease effects
// (background jobs such as captures and refunds), share the payment provider's rate limit with other workers, and read
// an event's payment records.

// Effect is a background task, such as a capture or refund, that a shard has recorded for a frontend to carry out.
type Effect struct {
	ID      holdfast.EffectID
	Event   EventRef // only ID and Shard are set
	Kind    holdfast.EffectKind
	Hold    holdfast.HoldID
	Attempt holdfast.Attempt
	Payment string         // the provider's payment id; empty if it is not known yet
	Amount  holdfast.Money // the amount to capture or refund
	// The next fields describe the payment attempt. They help to find the payment at the provider if its id was lost.
	Total         holdfast.Money
	CaptureMethod holdfast.CaptureMethod
	StartedAt     time.Time             // when the attempt started, by the shard's wall clock
	RestoreEpoch  holdfast.RestoreEpoch // the shard's restore epoch when the attempt started
	// RefundedMinor is how much of the payment had been refunded before this effect.
	RefundedMinor int64

	NotBefore    holdfast.Clock // earliest time of the next try, on the hold clock
	Deadline     time.Time      // deadline, by the shard's wall clock; zero if none
	BlocksSeats  bool           // true if seats stay unavailable until the effect is done
	DeadLettered bool           // true if workers have given up; RetryEffect resumes it
	Tries        int
	Code         string                      // the error code of the last try
	Reason       holdfast.NotificationReason // why the message is sent; set only for receipts and notifications
}

// ClusterIdentity identifies the cluster that a payment belongs to. Every idempotency key sent to the payment provider
// starts with it, so that the keys of different clusters cannot collide.
type ClusterIdentity struct {
	Cluster      string
	RestoreEpoch holdfast.RestoreEpoch
}

// A LeaseRequest is a settlement worker's request for effects (jobs such as captures and refunds) from one shard.
type LeaseRequest struct {
	Shard    holdfast.ShardID
	Worker   string                // unique name of the worker
	Sequence uint64                // sequence number; must increase with each request of a worker
	Kinds    []holdfast.EffectKind // the kinds that the worker can carry out
	// Account and Mode (test or live) name the payment provider account that the worker has credentials for. The worker
	// gets effects only for events that use this account.
	Account    string
	Mode       holdfast.PaymentMode
	Max        int                 // maximum number of new effects to lease; 0 only updates InProgress
	InProgress []holdfast.EffectID // effects that the worker is still running; its other leases are released
	Wait       time.Duration       // how long to wait for an effect if none is due
}

// Lease lists the background tasks (effects), such as captures and refunds, that are assigned to one worker. After
// ValidFor has passed, the shard may assign unfinished ones to another worker.
type Lease struct {
	ClusterIdentity
	Effects     []Effect
	ValidFor    time.Duration // duration of the lease, counted from when the request was sent
	LogPosition holdfast.LogPosition
}

// LeaseEffects assigns effects that are due, such as captures and refunds, to a settlement worker for a limited time.
// The most urgent come first. Call it again whenever the worker has room for more.
func (c *Client) LeaseEffects(ctx context.Context, req LeaseRequest) (Lease, error) {
	const op = "lease effects"
	if req.Shard == holdfast.Directory {
		return Lease{}, conn.WithOp(op, conn.Invalid("shard", "the directory shard has no effects"))
	}
	ask := &api.LeaseRequest{Shard: uint32(req.Shard), Worker: req.Worker, Number: req.Sequence, Account: req.Account, Mode: uint32(req.Mode), Max: uint32(max(req.Max, 0)), WaitMs: uint32(req.Wait.Milliseconds())}
	for _, kind := range req.Kinds {
		ask.Kinds |= 1 << kind
	}
	for _, id := range req.InProgress {
		ask.InProgress = append(ask.InProgress, uint64(id))
	}
	blocks := conn.Blocking(req.Wait)
	answer, err := conn.Read(ctx, c.conn(), op, req.Shard, []conn.ReadOption{blocks}, func(ctx context.Context, cc *grpc.ClientConn, _ api.Consistency) (*api.LeaseResponse, error) {
		return api.NewSettlementClient(cc).Lease(ctx, ask)
	})
	if err != nil {
		return Lease{}, err
	}
	given := Lease{ClusterIdentity: ClusterIdentity{answer.GetCluster(), holdfast.RestoreEpoch(answer.GetRestoreEpoch())},
		ValidFor: time.Duration(answer.GetLeaseMs()) * time.Millisecond, LogPosition: conn.LogPositionOf(answer.GetLogPosition())}
	for _, e := range answer.GetEffects() {
		given.Effects = append(given.Effects, effectOf(req.Shard, e))
	}
	return given, nil
}

func effectOf(shard holdfast.ShardID, e *api.Effect) Effect {
	effect := Effect{ID: holdfast.EffectID(e.GetId()), Event: EventRef{ID: holdfast.EventID(e.GetEvent()), Shard: shard},
		Kind: holdfast.EffectKind(e.GetKind()), Attempt: holdfast.Attempt(e.GetAttempt()), Payment: e.GetPayment(),
		Amount:        holdfast.Money{AmountMinor: e.GetAmountMinor(), Currency: holdfast.Currency(e.GetCurrency())},
		Total:         holdfast.Money{AmountMinor: e.GetTotalMinor(), Currency: holdfast.Currency(e.GetCurrency())},
		CaptureMethod: holdfast.CaptureMethod(e.GetMethod()), StartedAt: timeOf(e.GetStartedMs()), RestoreEpoch: holdfast.RestoreEpoch(e.GetRestoreEpoch()), RefundedMinor: e.GetRefundedMinor(),
		NotBefore: holdfast.Clock(e.GetNotBeforeUs()), Deadline: timeOf(e.GetDeadlineMs()), BlocksSeats: e.GetBlocksSeats(), DeadLettered: e.GetDeadLettered(),
		Tries: int(e.GetTries()), Code: e.GetCode(), Reason: holdfast.NotificationReason(e.GetReason())}
	copy(effect.Hold[:], e.GetHold())
	return effect
}

// timeOf converts Unix milliseconds to a time.Time. It returns the zero time for 0.
func timeOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// effectsPageSize is the number of items that Client.Effects fetches with each request.
const effectsPageSize = 1000

// Effects lists a shard's pending background tasks, including those that workers have given up on, ordered by id. It
// reads page by page, so it may miss concurrent changes. The iterator stops after yielding an error.
func (c *Client) Effects(ctx context.Context, shard holdfast.ShardID, opts ...ReadOption) iter.Seq2[Effect, error] {
	return func(yield func(Effect, error) bool) {
		for from := uint64(1); from != 0; {
			answer, err := conn.Read(ctx, c.conn(), "list effects", shard, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.EffectsResponse, error) {
				return api.NewSettlementClient(cc).Effects(ctx, &api.EffectsRequest{Shard: uint32(shard), From: from, Max: effectsPageSize, Consistency: consistency})
			})
			if err != nil {
				yield(Effect{}, err)
				return
			}
			for _, e := range answer.GetEffects() {
				if !yield(effectOf(shard, e), nil) {
					return
				}
			}
			from = answer.GetNext()
		}
	}
}

// Payment is the shard's record of one payment attempt.
type Payment struct {
	Hold          holdfast.HoldID
	Event         EventRef
	Attempt       holdfast.Attempt
	Ref           string // the provider's payment id; empty if it is not known yet
	State         holdfast.PaymentState
	CaptureMethod holdfast.CaptureMethod
	Amount        holdfast.Money // the amount to pay, fixed when the attempt started
	// The amounts captured, still to be refunded, refunded and charged back, in minor units of Amount.Currency.
	CapturedMinor, OwedMinor, RefundedMinor, ChargedBackMinor int64
	// ManuallyRefundedMinor is the part of RefundedMinor that the organizer paid back outside the provider.
	ManuallyRefundedMinor int64
	Dispute               holdfast.DisputeState // 0 if the payment is not disputed
	StartedAt             time.Time             // when the attempt started
	HasOrder              bool                  // the payment belongs to an order
	UnmatchedPayment      bool                  // the payment belongs to no known attempt
	RestoreEpoch          holdfast.RestoreEpoch // the shard's restore epoch when the attempt started
	// Effect identifies this payment's pending background task, such as a refund. It is 0 if there is none.
	Effect             holdfast.EffectID
	EffectDeadLettered bool
}

// Ledger holds the totals of an event's payments, in minor currency units. They always satisfy this equation:
//
//	Captured + Capturing + ChargebackLoss = NetSales + RetainedFees + Owed + Refunded + ChargedBack
type Ledger struct {
	Currency       holdfast.Currency
	Captured       int64
	Capturing      int64 // sold orders whose capture is not confirmed yet
	NetSales       int64 // line items of paid orders that were not refunded
	RetainedFees   int64 // fees retained when orders were refunded
	Owed           int64 // refunds that are not completed yet
	Refunded       int64
	ChargedBack    int64
	ChargebackLoss int64 // amount by which chargebacks and refunds exceed what was paid
	Unpaid         int64 // orders whose capture failed; not part of the equation above
	PaidElsewhere  int64 // orders not paid through the provider, such as sales by invoice
}

// EventPayments is a consistent snapshot of all payments of an event, with their totals.
type EventPayments struct {
	ClusterIdentity
	Event     EventRef
	WallClock time.Time // the shard's wall clock
	// Suspended is true after the cluster was restored from a backup, until its payments have been reconciled with the
	// provider. No payment can start meanwhile.
	Suspended   bool
	Ledger      Ledger
	Payments    []Payment
	LogPosition holdfast.LogPosition
}

// paymentsMax limits how many payments Client.Payments loads into memory: two for each seat of the largest possible
// event.
const paymentsMax = 2 * holdfast.UnitsPerEventMax

// Payments reads all payments of an event, from one consistent state.
func (c *Client) Payments(ctx context.Context, event EventRef, opts ...ReadOption) (EventPayments, error) {
	open := func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (grpc.ServerStreamingClient[api.PaymentPage], error) {
		return api.NewSettlementClient(cc).Payments(ctx, &api.PaymentsRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency})
	}
	const op = "list payments"
	var all EventPayments
	restart := func() { all = EventPayments{Event: event} }
	err := conn.ReadAllPages(ctx, c.conn(), op, &event, conn.ReadOptions(opts), restart, open, func(page *api.PaymentPage) bool {
		all.ClusterIdentity = ClusterIdentity{page.GetCluster(), holdfast.RestoreEpoch(page.GetRestoreEpoch())}
		all.WallClock, all.LogPosition = timeOf(page.GetWallMs()), conn.LogPositionOf(page.GetLogPosition())
		all.Suspended, all.Ledger = page.GetSuspended(), ledgerOf(page.GetLedger())
		for _, p := range page.GetPayments() {
			all.Payments = append(all.Payments, paymentOf(event, p))
		}
		return len(all.Payments) <= paymentsMax
	})
	if len(all.Payments) > paymentsMax {
		err = &holdfast.Error{Kind: holdfast.Internal, Op: op, Shard: event.Shard, Message: "more payments than an event can have"}
	}
	if err != nil {
		return EventPayments{}, err
	}
	return all, nil
}

func ledgerOf(l *api.Ledger) Ledger {
	return Ledger{Currency: holdfast.Currency(l.GetCurrency()), Captured: l.GetCapturedMinor(), Capturing: l.GetCapturingMinor(), NetSales: l.GetNetSalesMinor(),
		RetainedFees: l.GetRetainedFeesMinor(), Owed: l.GetOwedMinor(), Refunded: l.GetRefundedMinor(), ChargedBack: l.GetChargedBackMinor(),
		ChargebackLoss: l.GetChargebackLossMinor(), Unpaid: l.GetUnpaidMinor(), PaidElsewhere: l.GetPaidElsewhereMinor()}
}

func paymentOf(event EventRef, p *api.Payment) Payment {
	payment := Payment{Event: event, Attempt: holdfast.Attempt(p.GetAttempt()), Ref: p.GetPayment(), State: holdfast.PaymentState(p.GetState()),
		CaptureMethod: holdfast.CaptureMethod(p.GetMethod()),
		Amount:        holdfast.Money{AmountMinor: p.GetAmountMinor(), Currency: holdfast.Currency(p.GetCurrency())},
		CapturedMinor: p.GetCapturedMinor(), OwedMinor: p.GetOwedMinor(), RefundedMinor: p.GetRefundedMinor(), ChargedBackMinor: p.GetChargedBackMinor(),
		ManuallyRefundedMinor: p.GetManuallyRefundedMinor(),
		Dispute:               holdfast.DisputeState(p.GetDispute()), StartedAt: timeOf(p.GetStartedMs()), HasOrder: p.GetOrdered(), UnmatchedPayment: p.GetUnmatched(), RestoreEpoch: holdfast.RestoreEpoch(p.GetRestoreEpoch()),
		Effect: holdfast.EffectID(p.GetEffect()), EffectDeadLettered: p.GetDeadLettered()}
	copy(payment.Hold[:], p.GetHold())
	return payment
}

// Quote is the itemized price of a hold. The amount passed to BeginPayment must equal Total.
type Quote struct {
	ClusterIdentity
	LineItems     []holdfast.LineItem
	Total         holdfast.Money
	Refused       holdfast.Outcome       // why BeginPayment would be refused, or 0
	Attempt       holdfast.Attempt       // the hold's current payment attempt; 0 if none
	Mode          holdfast.PaymentMode   // test or live; 0 if the event uses no payment provider
	Account       string                 // the provider account that must receive the payment
	CaptureMethod holdfast.CaptureMethod // capture method of the current attempt, or 0
	LogPosition   holdfast.LogPosition
}

// Quote returns the price of a hold after applying a promotion code. Pass a zero promo for no code.
func (c *Client) Quote(ctx context.Context, event EventRef, hold holdfast.HoldID, promo holdfast.PromoCode, opts ...ReadOption) (Quote, error) {
	q, err := conn.ReadEvent(ctx, c.conn(), "quote", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.QuoteResponse, error) {
		return api.NewSettlementClient(cc).Quote(ctx, &api.QuoteRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Hold: hold[:], Promo: promo[:],
			Consistency: consistency})
	})
	if err != nil {
		return Quote{}, err
	}
	return quoteOf(q, q.GetLogPosition()), nil
}

// Progress returns how many refunds and emails are still pending for an event, for example after its cancellation.
func (c *Client) Progress(ctx context.Context, event EventRef, opts ...ReadOption) (holdfast.RefundProgress, error) {
	p, err := conn.ReadEvent(ctx, c.conn(), "get progress", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.EventProgress, error) {
		q := &api.PaymentsRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency}
		return api.NewSettlementClient(cc).Progress(ctx, q)
	})
	if err != nil {
		return holdfast.RefundProgress{}, err
	}
	return holdfast.RefundProgress{Orders: p.GetOrders(), Unprocessed: p.GetUnprocessed(), Refunded: p.GetRefunded(),
		RefundsPending: p.GetRefundsPending(), RefundsAtBank: p.GetRefundsAtBank(), RefundsFailed: p.GetRefundsFailed(),
		Disputed: p.GetDisputed(), PaidElsewhere: p.GetPaidElsewhere(), MailsPending: p.GetMailsPending(),
		MailsFailed: p.GetMailsFailed(), RefundedMinor: p.GetRefundedMinor()}, nil
}
