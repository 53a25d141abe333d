package workload

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Shop gives workloads access to the frontends and the payment provider of a run.
type Shop struct {
	Frontends []string          // base URLs
	Provider  string            // base URL
	Account   string            // id of the merchant's account at the provider
	Transport http.RoundTripper // if nil, the workload creates its own
	// Beacon supplies public randomness for the waiting room's lottery, which is then drawn at a set time. So that
	// draws without a beacon are tested too, only runs with an even seed use Beacon. In other runs, or if Beacon is
	// nil, the workload requests the draw itself.
	Beacon *Beacon
	// Act makes the simulated payment provider perform an action on a payment as a bank would, such as "dispute".
	Act func(payment, act string) error
	// Payments returns the provider's payments.
	Payments func() ([]history.Charge, error)
	// Reconcile runs holdfast's reconciliation, and returns the mismatches between the provider's payments and an
	// event's orders.
	Reconcile func(ctx context.Context, event string) ([]string, error)
	// MasterKeys are those with which the frontends encrypt personal data.
	MasterKeys *person.MasterKeys
	// Repairs is true if the frontends reconcile so often that they make up for lost webhooks within a run.
	Repairs bool
	// ImmediateCapture is true if the provider takes the money when the buyer pays, before there is an order.
	ImmediateCapture bool
}

// Beacon is a source of public randomness for the waiting room's lottery. It publishes one signature per round.
type Beacon struct {
	holdfast.Beacon
	Signature func(round uint64) string // returns the round's signature in hex
}

// queueWorkload is a workload in which visitors join the waiting room, poll until they are admitted, and leave without buying.
var queueWorkload = Workload{
	Name: "queue", NeedsShop: true,
	Start: func(ctx context.Context, e *Env) (Job, error) {
		return startVisits(ctx, e, "queue", rows(4+int(e.Length.Seconds())/3), func(v *visit) { v.leave("admitted") })
	},
}

const (
	holdTTL   = 5 * time.Second
	payWindow = 5 * time.Second
	// settleTimeout is how long to wait, after the last visit, for all holds to end and all payments to settle. It
	// allows for a test card that takes 20 s to authorise.
	settleTimeout = payWindow + holdfast.PaymentGracePeriod + 40*time.Second
	// admitTimeout is how long a visitor who joins after all faults were healed may have to wait for admission.
	admitTimeout = 2 * time.Minute
	// visitorsMax is the number of concurrent visitors at normal load (Env.Intensity 1).
	visitorsMax = 40
)

// visitLoad is a running workload in which simulated visitors pass through an event's waiting room.
type visitLoad struct {
	*eventLoad
	http       *http.Client
	commitment string // hash of the lottery's secret, read before the first visitor joined
	beacon     *Beacon
	checkouts  atomic.Int64 // checkouts that have begun

	mu           sync.Mutex // guards the fields below
	visits       []history.Visit
	polls        []history.Poll
	entries      []queue.EntryRef
	refunds      []history.Refund
	disputed     map[holdfast.OrderID]bool // orders with a dispute; the workload does not refund these
	openDisputes []*disputeScript
}

// startVisits opens the sale of an event that has a waiting room, and starts the simulated visitors. It calls
// onAdmitted for each visitor who is admitted to the shop.
func startVisits(
	ctx context.Context, e *Env, name string, seatRows []eventspec.Row, onAdmitted func(*visit),
) (*visitLoad, error) {
	ms := func(d time.Duration) uint32 { return uint32(d / time.Millisecond) }
	rules := eventspec.QueueRules{
		Enabled:   true,
		Ceiling:   40,
		SessionMs: 20_000,
		IdleMs:    5000,
		CallMs:    4000,
		OfferMs:   3000,
	}
	load := &visitLoad{
		http:     &http.Client{Transport: e.Shop.Transport, Timeout: 10 * time.Second},
		disputed: map[holdfast.OrderID]bool{},
	}
	if load.http.Transport == nil {
		load.http.Transport = &http.Transport{MaxIdleConnsPerHost: 2 * visitorsMax}
	}
	if e.Shop.Beacon != nil && e.Seed%2 == 0 {
		load.beacon = e.Shop.Beacon
		rules.Beacon = load.beacon.Beacon
		rules.DrawMs = time.Now().
			Add(3 * time.Second).
			UnixMilli()
		rules.FallbackMs = 30_000
	}
	var err error
	load.eventLoad, err = openEvent(ctx, e, name, eventspec.Spec{
		HoldRules: eventspec.HoldRules{HoldTTLMs: ms(holdTTL), PayWindowMs: ms(payWindow), SkipCoolDown: true},
		Queue:     rules,
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: e.Shop.Account,
			PayAgainMs: ms(payWindow), AutoCaptureWindowMs: ms(payWindow),
			Promos: []eventspec.Promo{{Code: eventspec.PromoOf(promoCode), Bps: 1000}}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Rows: seatRows}},
		Prices: eventspec.Prices{
			Types: []eventspec.PriceType{{Name: "adult"}, {Name: "child", TierMinor: []int64{price / 2}}},
		},
	})
	if err != nil {
		return nil, err
	}
	// QueueConflict is not a failure here: the shard's leader also opens the queue, and may have done so first.
	if err := queue.Open(ctx, e.Client, load.event); err != nil && !errors.Is(err, holdfast.QueueConflict) {
		return nil, err
	}
	before, err := e.Client.DrawRecord(ctx, load.event)
	if err != nil {
		return nil, err
	}
	load.commitment = hex.EncodeToString(before.Commitment[:])
	if load.beacon == nil {
		load.clients.Go(load.requestDraw)
	}
	visitors := min(max(int(visitorsMax*e.Intensity), 4), visitorsMax)
	for i := range visitors {
		load.clients.Go(func() {
			for n := 0; !load.shouldStop(); n++ {
				load.visit(i+n*visitors, onAdmitted)
			}
		})
	}
	return load, nil
}

// requestDraw starts the waiting room's lottery one second after the first visitor has joined. It retries, because the
// cluster may be unavailable.
func (load *visitLoad) requestDraw() {
	for !load.shouldStop() && !load.anyJoined() {
		time.Sleep(50 * time.Millisecond)
	}
	time.Sleep(time.Second)
	for !load.shouldStop() {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		err := conn.Of(load.Client).Send(ctx, load.event, &command.Draw{})
		cancel()
		if err == nil || errors.Is(err, holdfast.QueueConflict) {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (load *visitLoad) anyJoined() bool {
	load.mu.Lock()
	defer load.mu.Unlock()
	return len(load.polls) > 0
}

// visit is the state of one simulated visitor, from joining the queue until leaving.
type visit struct {
	*visitLoad
	*visitor.Visitor
	record history.Visit
	random *rand.Rand
	ctx    context.Context
}

func (load *visitLoad) visit(number int, onAdmitted func(*visit)) {
	ctx, cancel := context.WithTimeout(context.Background(), 40*time.Second)
	defer cancel()
	v := &visit{
		visitLoad: load,
		ctx:       ctx,
		random:    rand.New(rand.NewPCG(load.Seed, uint64(load.Round)<<40|uint64(number)<<8|7)),
		record:    history.Visit{Number: number, QueueNumber: -1, Began: load.now()},
	}
	v.Visitor = load.newVisitor(load.http, number, visitor.NumberedAddress(number))
	if v.joinAndWait() {
		onAdmitted(v)
	}
	v.record.Ended = load.now()
	load.mu.Lock()
	defer load.mu.Unlock()
	load.visits = append(load.visits, v.record)
}

// newVisitor returns a visitor of the event. Visitors with even and odd numbers prefer different frontends.
func (c *eventLoad) newVisitor(browser *http.Client, number int, address string) *visitor.Visitor {
	frontends := []string{c.Shop.Frontends[number%2], c.Shop.Frontends[1-number%2]}
	return visitor.New(visitor.Config{Frontends: frontends, Event: c.event.Name, HTTP: browser, Address: address})
}

// retry calls f until it succeeds, fails permanently, or the workload ends. Temporary errors are expected, because
// faults make the frontends and the cluster unavailable.
func (v *visit) retry(f func(context.Context) error) error {
	for {
		ctx, cancel := context.WithTimeout(v.ctx, 8*time.Second)
		err := f(ctx)
		cancel()
		var refused *visitor.APIError
		temporary := !errors.As(err, &refused) || refused.Status >= 500 ||
			refused.Status == http.StatusTooManyRequests ||
			refused.Status == http.StatusNotFound && v.record.QueueNumber < 0 // the frontend may not know the event yet
		if err == nil || !temporary || v.ctx.Err() != nil || v.shouldStop() {
			if err != nil {
				v.record.LastAnswer = err.Error()
			}
			return err
		}
		time.Sleep(50*time.Millisecond + time.Duration(v.random.IntN(100))*time.Millisecond)
	}
}

// joinAndWait joins the queue and polls. It reports whether the visitor was admitted.
func (v *visit) joinAndWait() bool {
	poll := func(request func(context.Context) (visitor.QueueEntry, error)) (p visitor.QueueEntry, err error) {
		err = v.retry(func(ctx context.Context) (err error) {
			call := v.now()
			if p, err = request(ctx); err == nil {
				v.recordPoll(call, p)
			}
			return err
		})
		return p, err
	}
	entry, err := poll(v.Join)
	for err == nil && visitor.IsWaiting(entry.State) {
		if v.shouldStop() {
			return false
		}
		switch v.random.IntN(200) {
		case 0:
			v.record.LastAnswer = "left the queue without notice"
			return false
		case 1:
			v.holdTooEarly()
		}
		time.Sleep(
			min(max(time.Duration(entry.NextPollMs)*time.Millisecond, 50*time.Millisecond), 500*time.Millisecond))
		entry, err = poll(v.Visitor.QueueEntry)
	}
	return err == nil && entry.State == holdfast.QueueEntryAdmitted.String()
}

func (v *visit) recordPoll(call time.Duration, p visitor.QueueEntry) {
	one := history.Poll{
		Visit:       v.record.Number,
		Call:        call,
		Return:      v.now(),
		QueueNumber: int64(p.Number),
		Position:    -1,
		State:       p.State,
	}
	if p.Position != nil {
		one.Position = int64(*p.Position)
	}
	v.record.QueueNumber = one.QueueNumber
	v.mu.Lock()
	defer v.mu.Unlock()
	v.polls = append(v.polls, one)
	// Only the response to joining has the visitor's queue key. Save it to look the entry up later.
	if p.Key != "" {
		v.record.Key = p.Key
		v.entries = append(v.entries, entryRef(v.event, p, v.record.Key))
	}
}

// entryRef builds the reference needed to read a visitor's queue entry from the cluster: its number, its key and its
// Merkle path.
func entryRef(event holdfast.EventRef, p visitor.QueueEntry, key string) queue.EntryRef {
	ref := queue.EntryRef{Event: event, Number: holdfast.QueueNumber(p.Number)}
	_, _ = hex.Decode(ref.Key[:], []byte(key)) // a malformed key causes an error later, when the entry is read
	for _, text := range p.Proof {
		var hash draw.Hash
		_, _ = hex.Decode(hash[:], []byte(text))
		ref.Path = append(ref.Path, hash)
	}
	return ref
}

// holdTooEarly requests seats for a visitor who has not been admitted yet, and records an error if that succeeds.
func (v *visit) holdTooEarly() {
	ref := entryRef(v.event, visitor.QueueEntry{}, v.record.Key)
	ctx, cancel := context.WithTimeout(v.ctx, time.Second)
	defer cancel()
	_, err := v.Client.Hold(ctx, client.HoldRequest{
		Event:      v.event,
		Buyer:      ref.Key.Buyer(),
		Selections: []client.Selection{client.Best{Count: 1, AllowSplit: true}},
	})
	if err == nil {
		v.addError(fmt.Errorf("visitor %d holds seats without having been admitted", v.record.Number))
	}
}

// leave ends the visit and records the reason. It tells the frontend, so that the next visitor can be admitted at once.
func (v *visit) leave(why string) {
	_ = v.retry(func(ctx context.Context) error { return v.Leave(ctx) })
	v.record.LastAnswer = why
}

// Finish waits until all payments are settled, and then reads the queue, the orders and the provider's payment records.
func (load *visitLoad) Finish(ctx context.Context) (*history.History, error) {
	defer load.http.CloseIdleConnections()
	for _, script := range load.openDisputes {
		if err := load.runDispute(ctx, script); err != nil {
			return &history.History{Head: load.head}, err
		}
	}
	if err := errors.Join(load.checkEntries(ctx), load.checkLateAdmission(ctx)); err != nil {
		load.addError(err)
	}
	settled := load.awaitSettled(ctx)
	if load.Shop.Repairs {
		load.awaitReconciled(ctx)
	}
	h, err := load.eventLoad.Finish(ctx)
	h.Visits = load.visits
	h.Polls = load.polls
	h.Refunds = load.refunds
	h.Final.Settled = settled
	h.AwaitedPayments = true
	h.ImmediateCapture = load.Shop.ImmediateCapture
	if err != nil {
		return h, err
	}
	if h.Differences, err = load.Shop.Reconcile(ctx, load.event.Name); err != nil {
		return h, err
	}
	if h.Draw, err = load.drawRecord(ctx); err != nil {
		return h, err
	}
	charges, err := load.Shop.Payments()
	for _, one := range charges {
		if one.Event == load.event.ID {
			h.Charges = append(h.Charges, one)
		}
	}
	return h, err
}

// checkEntries verifies that the cluster still has every queue entry that was issued to a visitor.
func (load *visitLoad) checkEntries(ctx context.Context) error {
	for _, ref := range load.entries {
		if _, err := queue.ReadEntry(ctx, load.Client, ref); err != nil {
			return fmt.Errorf("queue entry %d, which a visitor was given: %w", ref.Number, err)
		}
	}
	return nil
}

// checkLateAdmission checks that the waiting room still works after all faults are healed. It adds one more visitor,
// who must be admitted unless the event is sold out or the sale is over.
func (load *visitLoad) checkLateAdmission(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, admitTimeout)
	defer cancel()
	// The queue may still be paused, if a fault kept the simulated organizer from resuming it.
	var refusal *holdfast.Refusal
	if err := conn.Of(load.Client).Send(ctx, load.event, &command.SetQueue{Change: holdfast.QueueResume}); err != nil && !errors.As(err, &refusal) {
		return fmt.Errorf("resume the queue after all faults were healed: %w", err)
	}
	key := draw.Leaf(load.event.ID, holdfast.QueueKey{1})
	joined, err := conn.Of(load.Client).Submit(ctx, load.event, &command.JoinBatch{Count: 1, Root: draw.Leaf(load.event.ID, key)})
	if errors.Is(err, holdfast.QueueEnded) {
		return nil
	} else if err != nil {
		return fmt.Errorf("join after all faults were healed: %w", err)
	}
	ref := queue.EntryRef{Event: load.event, Number: joined.QueueNumber, Key: key}
	for {
		turn, err := queue.StartSession(ctx, load.Client, ref)
		if err == nil {
			return queue.Leave(ctx, load.Client, ref)
		}
		q, failed := load.Client.Queue(ctx, load.event)
		if failed == nil && (q.Units.Available == 0 || q.State < holdfast.QueueDrawn) {
			return nil // no admission is expected if the event is sold out or the draw never took place
		}
		if ctx.Err() != nil {
			return fmt.Errorf(
				"a visitor who joined after all faults were healed is not admitted: %w: position %d, served %d: %+v",
				err, turn.Position, turn.CalledUpTo, q.QueueSummary)
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// drawRecord reads the public record of the queue lottery. It returns nil if no draw took place.
func (load *visitLoad) drawRecord(ctx context.Context) (*history.Draw, error) {
	r, err := load.Client.DrawRecord(ctx, load.event)
	if err != nil || !r.Drawn {
		return nil, err
	}
	hash := func(b [32]byte) string { return hex.EncodeToString(b[:]) }
	d := &history.Draw{
		Event:               r.Event,
		PublishedCommitment: load.commitment,
		Commitment:          hash(r.Commitment),
		Secret:              hash(r.Secret),
		Chain:               hash(r.Chain),
		Seed:                hash(r.Seed),
		Cohort:              r.Participants,
	}
	if r.Round != nil {
		d.Beacon = load.beacon.Signature(r.Round.Round)
	}
	return d, draw.Verify(r)
}

// awaitSettled waits until no seat is held, no order is unpaid and no payment work is pending. It reports false after
// settleTimeout.
func (load *eventLoad) awaitSettled(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for ctx.Err() == nil {
		e, err := load.Client.Event(ctx, load.event)
		// The total has no add-ons, so it does not show the hold of a change that only adds one.
		if err == nil && e.Holds+e.Total.Held+e.Total.Paying == 0 && !load.hasPendingEffects(ctx) &&
			!load.hasUnpaidOrders(ctx) {
			return true
		}
		time.Sleep(200 * time.Millisecond)
	}
	return false
}

// awaitReconciled gives the frontends up to settleTimeout to learn of disputes whose webhooks are late or lost.
func (load *eventLoad) awaitReconciled(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		if differences, err := load.Shop.Reconcile(ctx, load.event.Name); err == nil && len(differences) == 0 {
			return
		}
	}
}

func (load *eventLoad) hasUnpaidOrders(ctx context.Context) bool {
	for o, err := range load.Client.Orders(ctx, load.event) {
		if err != nil || o.State == holdfast.OrderUnpaid || o.State == holdfast.OrderCapturing {
			return true
		}
	}
	return false
}

func (load *eventLoad) hasPendingEffects(ctx context.Context) bool {
	for e, err := range conn.Of(load.Client).Effects(ctx, load.event.Shard) {
		isEmail := e.Kind == holdfast.EffectReceipt || e.Kind == holdfast.EffectNotify
		if err != nil || e.Event.ID == load.event.ID && !isEmail {
			return true
		}
	}
	return false
}

// Charges converts the payments of the simulated payment provider to the form that the history checkers read.
func Charges(entries []sandbox.PaymentSummary) (all []history.Charge, err error) {
	for _, e := range entries {
		key, err := payment.ParseKey(e.Key)
		if err != nil {
			return nil, err
		}
		all = append(all, history.Charge{
			Payment:  e.Payment,
			Event:    key.Event,
			Hold:     key.Hold,
			Attempt:  int(key.Attempt),
			Status:   e.Status,
			Captured: e.CapturedMinor,
			Refunded: e.RefundedMinor,
			Disputed: e.DisputedMinor,
		})
	}
	return all, nil
}
