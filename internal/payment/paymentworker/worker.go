package paymentworker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/traits"
)

// Config configures a Worker. Client and Name are required. Without a payment Provider, the worker only sends emails and
// webhooks, which is enough for a shop that takes no payments.
type Config struct {
	Client     *client.Client
	Provider   payment.Provider
	Name       string             // process name, for logs; New appends a random suffix
	RateLimits payment.RateLimits // the provider's limits for our account; default: an ordinary account at Stripe

	// Organization and Account are set for an organization's own account. The worker then does not ask the provider for
	// the account's id, and looks only at that organization's events when it reconciles.
	Organization, Account string
	Stats                 *Stats // counts for several workers; nil means the worker's own

	// Traits hashes the fingerprints of cards, with the frontends' key. If it is nil, the limit per person does not count cards.
	Traits traits.Hasher

	// ConcurrentEffectsMax limits how many effects run at once. The payment provider and each of the Handlers get this
	// limit separately. Zero means ConcurrentEffectsMaxDefault.
	ConcurrentEffectsMax int
	// Handlers send emails to buyers and webhooks to organizers, and change voucher shops. If a kind has no handler here, this
	// worker leaves it to other workers.
	Handlers map[holdfast.EffectKind]EffectHandler
	// PrepareShard, unless it is nil, is called for each shard that Run finds, until it succeeds.
	PrepareShard func(context.Context, *client.Client, holdfast.ShardID) error
	// ReconcileEvery is how often Run compares the provider's payments with the shards' records. Zero means
	// ReconcileEveryDefault, negative means never.
	ReconcileEvery time.Duration
	Logger         *slog.Logger // nil means no logs
	// Dependencies, unless it is nil, learns of outages of the provider and of missing webhooks.
	Dependencies *dependency.Monitor

	// CrashPoint lets tests simulate a crash. It is called before and after each call to the provider or the cluster,
	// with a step name such as "before capture". If it returns an error, the work on the effect stops there.
	CrashPoint func(ctx context.Context, step string) error
}

// EffectHandler executes an effect that does not need the payment provider, such as sending a receipt. It may be called
// more than once for the same effect. After an error, the effect is retried if payment.KindOf(err).Retryable() is true.
type EffectHandler func(ctx context.Context, e holdfast.Effect) error

// Defaults and limits.
const (
	ConcurrentEffectsMaxDefault = 64
	ProviderCallTimeout         = 10 * time.Second // timeout per request to the provider
	// ReconcileEveryDefault is the default for Config.ReconcileEvery.
	ReconcileEveryDefault = 10 * time.Minute

	longPollWait        = 5 * time.Second  // how long a lease request waits at the leader if no effect is due
	leaseRequestTimeout = 10 * time.Second // timeout of a whole lease request
	// The worker pauses between lease requests to let effects accumulate, so that it can lease them in batches. Under
	// light load they accumulate more slowly, so it uses batchingPauseLong.
	batchingPause     = 50 * time.Millisecond
	batchingPauseLong = 250 * time.Millisecond

	shardsInterval  = 2 * time.Second  // how often to check for new shards
	commandTimeout  = 10 * time.Second // timeout of one command to the shard
	nameBytesMax    = 128              // length limit of Config.Name
	accountInterval = 2 * time.Second  // retry interval for looking up the provider's account
	startTimeout    = 2 * time.Second  // how long New waits for the first account lookup
	errorPause      = time.Second      // backoff after a cluster error
)

// Worker leases effects, such as captures, refunds and emails, from the shards and executes them. It is safe for
// concurrent use.
type Worker struct {
	cfg      Config
	log      *slog.Logger
	limiter  *RateLimiter
	executor *Executor
	name     string               // Config.Name plus a random suffix
	mode     holdfast.PaymentMode // test or live
	services []externalService    // the payment provider, if there is one, and one for each handler
	stats    *Stats
	books    books // the Client

	configErrorLoggedAtUnix atomic.Int64 // when logConfigurationError last logged

	ownEvents cache.Cache[holdfast.EventID, struct{}] // see owns
	awaited   awaitedWebhooks

	webhookTopics  atomic.Uint32 // see noteWebhook
	webhookArrived chan struct{} // capacity 1
	reconciles     atomic.Bool   // this worker is the one that reconciles the account
	reconcileReads atomic.Int64  // calls to the provider for reconciliation

	country       atomic.Value  // a string: see Country
	countryWanted chan struct{} // capacity 1

	accountLock chan struct{}          // lets one goroutine at a time look up the account
	accountID   atomic.Pointer[string] // id of the provider account; nil until it has been looked up

	// identityByShard caches the holdfast.ClusterIdentity that each shard has reported. The identity is the prefix of our
	// idempotency keys at the provider. It distinguishes our payments from those of other clusters that use the same
	// account.
	identityByShard shardIdentities
}

// shardIdentities is safe for concurrent use, and its zero value is empty.
type shardIdentities struct {
	mu  sync.Mutex
	all map[holdfast.ShardID]holdfast.ClusterIdentity
}

func (s *shardIdentities) get(shard holdfast.ShardID) (holdfast.ClusterIdentity, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id, ok := s.all[shard]
	return id, ok
}

func (s *shardIdentities) set(shard holdfast.ShardID, id holdfast.ClusterIdentity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[holdfast.ShardID]holdfast.ClusterIdentity{}
	}
	s.all[shard] = id
}

// New returns a worker. It asks the provider which account the API keys belong to, so that payments of other accounts
// are never touched. If the provider does not respond in time, New still succeeds, so that the rest of the shop can
// start. Run repeats the lookup later.
func New(ctx context.Context, cfg Config) (*Worker, error) {
	invalid := func(field, message string) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "payment worker", Field: field, Message: message}
	}
	switch {
	case cfg.Client == nil:
		return nil, invalid("client", "the client is missing")
	case cfg.Provider == nil && len(cfg.Handlers) == 0:
		return nil, invalid("provider", "the payment provider is missing")
	case cfg.Name == "":
		return nil, invalid("name", "the worker's name is missing")
	}
	cfg.ConcurrentEffectsMax = cmp.Or(cfg.ConcurrentEffectsMax, ConcurrentEffectsMaxDefault)
	cfg.ReconcileEvery = cmp.Or(cfg.ReconcileEvery, ReconcileEveryDefault)
	cfg.RateLimits = cfg.RateLimits.WithDefaults()
	if cfg.CrashPoint == nil {
		cfg.CrashPoint = func(ctx context.Context, _ string) error { return ctx.Err() }
	}
	w := &Worker{cfg: cfg, log: cfg.Logger, accountLock: make(chan struct{}, 1),
		name: strings.ToValidUTF8(cfg.Name[:min(len(cfg.Name), nameBytesMax)], "") + "/" + rand.Text()}
	w.log = cmp.Or(w.log, slog.New(slog.DiscardHandler))
	w.stats = cmp.Or(cfg.Stats, &Stats{})
	w.books = cfg.Client
	w.ownEvents.Max = ownEventsMax
	w.webhookArrived = make(chan struct{}, 1)
	w.countryWanted = make(chan struct{}, 1)
	if cfg.Account != "" {
		w.accountID.Store(&cfg.Account)
	}
	w.services = w.splitByService()
	w.limiter = newRateLimiter(cfg.Client, w.cachedAccountID, cfg.RateLimits)
	w.executor = &Executor{
		Cluster:           cfg.Client,
		Provider:          cfg.Provider,
		Handlers:          cfg.Handlers,
		CallProvider:      w.CallProvider,
		SendCommand:       w.sendCommand,
		ProviderAccountID: w.providerAccountID,
		ClusterIdentity:   w.ClusterIdentity,
		Owns:              w.owns,
		Traits:            cfg.Traits,
		FindPaidOrder:     w.findPaidOrder,
		OnSale:            w.awaited.noteSale,
		Checks:            &SharedChecks{},
		ReadsAreScarce:    w.limiter.readsAreScarce,
		Now:               time.Now,
		Stats:             w.stats,
		Log:               w.log,
	}
	if cfg.Provider == nil {
		w.cfg.ReconcileEvery = -1 // never
		return w, nil
	}
	w.mode = cfg.Provider.Mode()
	startCtx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	switch _, err := w.providerAccountID(startCtx); {
	case err != nil && (ctx.Err() != nil || !payment.KindOf(err).Retryable()):
		w.limiter.Close()
		return nil, err
	case err != nil:
		w.log.Error("the payment provider does not respond; payments do not work until it does", "error", err)
	}
	return w, nil
}

// Account returns the id of the provider account ("" if not known yet) and its mode, live or test.
func (w *Worker) Account() (string, holdfast.PaymentMode) { return w.cachedAccountID(), w.mode }

// cachedAccountID returns the id of the provider account, or "" if it has not been looked up yet.
func (w *Worker) cachedAccountID() string {
	if account := w.accountID.Load(); account != nil {
		return *account
	}
	return ""
}

// providerAccountID returns the id of the provider account. It asks the provider once and caches the answer.
func (w *Worker) providerAccountID(ctx context.Context) (string, error) {
	if account := w.cachedAccountID(); account != "" {
		return account, nil
	}
	select {
	case w.accountLock <- struct{}{}:
		defer func() { <-w.accountLock }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	if account := w.cachedAccountID(); account != "" {
		return account, nil
	}
	ctx, cancel := context.WithTimeout(ctx, ProviderCallTimeout)
	defer cancel()
	account, err := w.cfg.Provider.Account(ctx)
	w.cfg.Dependencies.Observe(dependency.PaymentProvider, outage(err))
	if err != nil && !payment.KindOf(err).Retryable() {
		return "", &holdfast.Error{
			Kind:    holdfast.Denied,
			Op:      "payment worker",
			Message: "the payment provider refuses the API key; check the key",
			Err:     err,
		}
	} else if err != nil {
		return "", &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Op:      "payment worker",
			Message: "the payment provider does not respond; its account is not known yet",
			Err:     err,
		}
	}
	w.accountID.Store(&account)
	return account, nil
}

// awaitAccount keeps asking the payment provider for our account's id until it gets an answer or ctx ends.
func (w *Worker) awaitAccount(ctx context.Context) {
	for ctx.Err() == nil {
		_, err := w.providerAccountID(ctx)
		if err == nil {
			return
		}
		w.log.Warn("the payment provider does not respond; its account is not known yet", "error", err)
		timing.Sleep(ctx, accountInterval)
	}
}

// CheckStatus fetches a payment's state from the provider and reports it to the shard: see Executor.CheckStatus.
func (w *Worker) CheckStatus(ctx context.Context, ref payment.Ref, id holdfast.ClusterIdentity) (CheckResult, error) {
	return w.executor.CheckStatus(ctx, ref, id)
}

// Logger returns the worker's logger.
func (w *Worker) Logger() *slog.Logger { return w.log }

// PaymentsPerSecond returns how many payments the whole cluster can begin per second within the provider's rate limits.
func (w *Worker) PaymentsPerSecond() float64 { return float64(w.limiter.paymentsPerMinute.Load()) / 60 }

// AdmissionRate is PaymentsPerSecond, lowered while reads of payments queue up. The budget counts only the reads that it grants,
// so it learns too slowly that payments need more. Meanwhile, the holds of buyers who have paid would expire.
//
// Close to the limit, chance alone makes reads wait for a few seconds. So the cut begins gently, and grows with the square of the wait.
func (w *Worker) AdmissionRate() float64 {
	excess := max(w.limiter.readWait()-readWaitGoal, 0).Seconds() / (readWaitAtHalfRate - readWaitGoal).Seconds()
	return w.PaymentsPerSecond() / (1 + excess*excess)
}

// CallsAreScarce reports whether the provider's rate limits are so low that a call to it is worth more than a command.
func (w *Worker) CallsAreScarce() bool { return w.limiter.prefetchMax() == 0 }

// Close releases the worker's resources. Call it after Run has returned.
func (w *Worker) Close() { w.limiter.Close() }

// externalService groups the kinds of effects that depend on one external service. Each group is leased separately and
// has its own concurrency limit, so that, for example, a hanging email server cannot delay captures.
type externalService struct {
	workerName string // worker name sent in this service's lease requests
	kinds      []holdfast.EffectKind
	emails     []holdfast.EmailPriority // for holdfast.EffectReceipt
	isProvider bool
	slots      chan struct{} // semaphore that limits the effects running concurrently
}

// splitByService groups the effect kinds by the external service that they need: one group for the payment provider,
// one for voucher shops, and one for each other handler. Offers and bulk email have one more, so that they never take the slots of tickets.
func (w *Worker) splitByService() []externalService {
	var all []externalService
	if w.cfg.Provider != nil {
		all = append(all, externalService{workerName: w.name, isProvider: true, kinds: []holdfast.EffectKind{
			holdfast.EffectCheckStatus, holdfast.EffectCapture, holdfast.EffectVoid, holdfast.EffectRefund}})
	}
	vouchers := externalService{workerName: w.name + "/vouchers"}
	for _, kind := range slices.Sorted(maps.Keys(w.cfg.Handlers)) {
		if kind.IsOfVoucher() {
			vouchers.kinds = append(vouchers.kinds, kind)
			continue
		}
		service := externalService{workerName: w.name + "/" + kind.String(), kinds: []holdfast.EffectKind{kind}}
		if kind == holdfast.EffectReceipt {
			service.emails = []holdfast.EmailPriority{holdfast.EmailTransactional}
			all = append(all, externalService{workerName: service.workerName + "/bulk", kinds: service.kinds,
				emails: []holdfast.EmailPriority{holdfast.EmailOffer, holdfast.EmailBulk}})
		}
		all = append(all, service)
	}
	if len(vouchers.kinds) > 0 {
		all = append(all, vouchers)
	}
	for i := range all {
		all[i].slots = make(chan struct{}, w.cfg.ConcurrentEffectsMax)
	}
	return all
}

// Run executes effects, such as captures and refunds, and periodically reconciles the shards' records with the
// provider's. When ctx ends, it finishes the effects in progress and returns.
func (w *Worker) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	if w.cfg.Provider != nil {
		running.Go(func() { w.watchProvider(ctx) })
		running.Go(func() { w.readCountry(ctx) })
		running.Go(func() {
			w.awaitAccount(ctx)
			if w.cfg.ReconcileEvery > 0 {
				running.Go(func() { w.reconcilePeriodically(ctx) })
			}
			w.shareActivity(ctx)
		})
	}
	started := map[holdfast.ShardID]bool{}
	for {
		shards, err := admin.Of(w.cfg.Client).Shards(ctx)
		if err != nil && ctx.Err() == nil {
			w.log.Warn("the list of shards cannot be read", "error", err)
		}
		for _, shard := range shards {
			if !started[shard] {
				started[shard] = true
				running.Go(func() { w.prepareShard(ctx, shard) })
				for _, s := range w.services {
					running.Go(func() { w.runShard(ctx, shard, s) })
				}
			}
		}
		interval := timing.UntilTick(shardsInterval)
		if len(started) == 0 {
			interval = errorPause
		}
		if !timing.Sleep(ctx, interval) {
			return nil
		}
	}
}

func (w *Worker) prepareShard(ctx context.Context, shard holdfast.ShardID) {
	for {
		err := w.subscribe(ctx, shard)
		if err == nil || !timing.Sleep(ctx, errorPause) {
			return
		}
		w.log.Warn("a shard cannot be prepared", "shard", uint32(shard), "error", err)
	}
}

// subscribe tells a shard which messages this worker delivers. It is safe to repeat.
func (w *Worker) subscribe(ctx context.Context, shard holdfast.ShardID) (err error) {
	if w.cfg.PrepareShard != nil {
		err = w.cfg.PrepareShard(ctx, w.cfg.Client, shard)
	}
	if err == nil && w.cfg.Handlers[holdfast.EffectReceipt] != nil {
		_, err = conn.Of(w.cfg.Client).SubmitToShard(ctx, shard, &command.Subscribe{Emails: true})
	}
	return err
}

// inFlightEffects are the effects of one shard and one service that the worker has leased.
type inFlightEffects struct {
	hasPostponedEmail atomic.Bool // since the last request for leases

	mu           sync.Mutex
	effects      map[holdfast.EffectID]bool
	lastSequence uint64        // sequence number of the latest lease request
	removed      chan struct{} // signals that an effect was removed; capacity 1
}

func (inFlight *inFlightEffects) ids() []holdfast.EffectID {
	inFlight.mu.Lock()
	defer inFlight.mu.Unlock()
	return slices.Collect(maps.Keys(inFlight.effects))
}

// nextSequence returns the sequence number for a new lease request. The leader uses these numbers to ignore requests
// that arrive out of order. They are based on the time, so that they keep increasing after a restart.
func (inFlight *inFlightEffects) nextSequence() uint64 {
	inFlight.lastSequence = max(inFlight.lastSequence+1, uint64(time.Now().UnixNano()))
	return inFlight.lastSequence
}

// add marks an effect as in flight. It returns false if the effect was already marked.
func (inFlight *inFlightEffects) add(id holdfast.EffectID) bool {
	inFlight.mu.Lock()
	defer inFlight.mu.Unlock()
	if inFlight.effects[id] {
		return false
	}
	inFlight.effects[id] = true
	return true
}

func (inFlight *inFlightEffects) remove(id holdfast.EffectID) {
	inFlight.mu.Lock()
	delete(inFlight.effects, id)
	inFlight.mu.Unlock()
	select {
	case inFlight.removed <- struct{}{}:
	default:
	}
}

// handoverPause is how long other workers get to lease the emails that this one has postponed.
const handoverPause = 200 * time.Millisecond

// runShard leases and executes one shard's effects for one external service, until ctx ends.
func (w *Worker) runShard(ctx context.Context, shard holdfast.ShardID, service externalService) {
	inFlight := &inFlightEffects{effects: map[holdfast.EffectID]bool{}, removed: make(chan struct{}, 1)}
	for service.isProvider && w.cachedAccountID() == "" { // emails and webhooks do not wait for the provider
		if !timing.Sleep(ctx, batchingPauseLong) {
			return
		}
	}
	var handlers sync.WaitGroup
	defer w.releaseLeases(shard, service, inFlight)
	defer handlers.Wait()
	for lastBatchSize := 0; ctx.Err() == nil; {
		lightLoad := lastBatchSize > 0 && lastBatchSize < w.leasesPerShardMax()*3/4 &&
			len(inFlight.ids()) <= lastBatchSize
		if lightLoad {
			timing.Sleep(ctx, batchingPauseLong)
		} else if len(inFlight.ids()) > 0 {
			timing.Sleep(ctx, batchingPause)
		}
		// Only this frontend may be unable to reach the email server. The next request would lease the same emails again.
		for inFlight.hasPostponedEmail.Swap(false) {
			w.releaseLeases(shard, service, inFlight)
			timing.Sleep(ctx, handoverPause)
		}
		free := w.leasesPerShardMax() - len(inFlight.ids())
		if free <= 0 {
			select {
			case <-inFlight.removed:
			case <-ctx.Done():
			}
			continue
		}
		lease, err := w.lease(ctx, shard, service, inFlight, free)
		lastBatchSize = len(lease.Effects)
		if w.cfg.Provider == nil && errors.Is(err, holdfast.Denied) {
			// This frontend has no payment provider, and its role does not allow it to lease effects. Stop asking. A
			// frontend with the payment role will execute the effects instead.
			return
		}
		if err != nil {
			if ctx.Err() == nil {
				w.stats.LeaseFailures.Add(1)
				w.log.Warn("effects cannot be leased", "shard", uint32(shard), "error", err)
			}
			timing.Sleep(ctx, errorPause)
			continue
		}
		if lease.Cluster != "" {
			w.identityByShard.set(shard, lease.ClusterIdentity)
		}
		for _, e := range lease.Effects {
			if inFlight.add(e.ID) {
				handlers.Go(func() { w.runEffect(ctx, service, inFlight, e, lease) })
			}
		}
	}
}

// leasesPerShardMax returns how many effects of one shard the worker may lease at once. The result is at most the
// number of provider calls that the rate limit allows in four seconds, so that leases do not expire while effects wait
// to start.
func (w *Worker) leasesPerShardMax() int {
	startableSoon := int(min(w.cfg.RateLimits.ReadsPerSecond, w.cfg.RateLimits.WritesPerSecond)) * 4
	return min(w.cfg.ConcurrentEffectsMax, max(startableSoon, 1))
}

// lease long-polls the shard's leader for new effects; free is the maximum number. The request lists the effects that
// this worker is still executing, so that the leader does not hand them out again.
//
// If one of those effects finishes during the poll, lease cancels the request and returns an empty lease. Otherwise the
// outdated list would delay a retry of that effect.
func (w *Worker) lease(
	ctx context.Context, shard holdfast.ShardID, service externalService, inFlight *inFlightEffects, free int,
) (query.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, leaseRequestTimeout)
	defer cancel()
	select {
	case <-inFlight.removed: // discard an old signal: only effects that finish from now on should interrupt the request
	default:
	}
	answered := make(chan struct{})
	defer close(answered)
	pollCtx, stop := context.WithCancelCause(ctx)
	go func() {
		select {
		case <-inFlight.removed:
			stop(errEffectFinished)
		case <-answered:
		}
	}()
	w.stats.LeaseRequests.Add(1)
	lease, err := Lease(pollCtx, w.cfg.Client, query.LeaseRequest{Shard: shard, Worker: service.workerName, Sequence: inFlight.nextSequence(), Kinds: service.kinds, Account: w.cachedAccountID(), Mode: w.mode,
		Emails: service.emails, Max: free, InProgress: inFlight.ids(), Wait: longPollWait})
	if err != nil && errors.Is(context.Cause(pollCtx), errEffectFinished) {
		return query.Lease{}, nil
	}
	stop(nil)
	return lease, err
}

var errEffectFinished = errors.New("an effect has finished")

// releaseLeases gives up this worker's leases, so that other workers need not wait for them to expire. It does this
// with a lease request that asks for no new effects. On every such request, the leader releases the worker's leases
// that are not listed as in progress.
func (w *Worker) releaseLeases(shard holdfast.ShardID, service externalService, inFlight *inFlightEffects) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, _ = Lease(ctx, w.cfg.Client, query.LeaseRequest{Shard: shard, Worker: service.workerName, Sequence: inFlight.nextSequence(), Account: w.cachedAccountID(), Mode: w.mode, InProgress: inFlight.ids()})
}

// runEffect executes one effect. If no result could be reported to the shard, it pauses before removing the effect from
// inFlight. Without the pause, the shard would hand the effect out again at once, causing a tight retry loop.
func (w *Worker) runEffect(
	ctx context.Context, service externalService, inFlight *inFlightEffects, e holdfast.Effect, lease query.Lease,
) {
	defer inFlight.remove(e.ID)
	err := w.executeWithinLease(ctx, service, e, lease)
	if errors.Is(err, errPostponed) && e.Kind == holdfast.EffectReceipt {
		inFlight.hasPostponedEmail.Store(true)
	}
	if err != nil && !errors.Is(err, errPostponed) {
		w.log.Warn("an effect was not acknowledged; it is repeated", "event", e.Event.ID.String(), "shard",
			uint32(e.Event.Shard), "effect", e.ID.String(), "kind", e.Kind.String(), "hold", e.Hold.String(), "payment",
			e.Payment, "error", err)
		timing.Sleep(ctx, errorPause)
	}
}

// executeWithinLease executes one effect, with the lease's duration as its timeout. It ignores the cancellation of ctx,
// so that running effects can finish during a shutdown.
func (w *Worker) executeWithinLease(
	ctx context.Context, service externalService, e holdfast.Effect, lease query.Lease,
) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lease.ValidFor)
	defer cancel()
	var tooLate <-chan time.Time
	if e.Kind == holdfast.EffectReceipt { // an email that is sent as its lease ends would be sent twice
		tooLate = time.After(postponeAfter)
	}
	select {
	case <-tooLate:
		return errPostponed
	case service.slots <- struct{}{}:
		defer func() { <-service.slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	err := w.cfg.CrashPoint(ctx, "begin "+e.Kind.String())
	if err == nil {
		err = w.executor.Execute(ctx, e, lease.ClusterIdentity)
	}
	if err != nil && !errors.Is(err, errPostponed) {
		w.stats.countAbandoned(e.Kind)
	}
	return err
}

// logConfigurationError logs err if only an operator can fix it, such as a wrong API key. It logs at most once a
// minute.
func (w *Worker) logConfigurationError(err error) {
	switch payment.KindOf(err) {
	case payment.WrongAccount, payment.Invalid, payment.IdempotencyConflict:
	default:
		return
	}
	now := time.Now().Unix()
	last := w.configErrorLoggedAtUnix.Load()
	if now-last >= 60 && w.configErrorLoggedAtUnix.CompareAndSwap(last, now) {
		w.log.Error(
			"the payment provider refuses requests: check the keys, the account's settings and the payment methods",
			"error",
			err,
		)
	}
}

// sendCommand runs the given function with a timeout. The function must send one command to a shard.
func (w *Worker) sendCommand(ctx context.Context, step string, send func(context.Context) error) error {
	if err := w.cfg.CrashPoint(ctx, "before "+step); err != nil {
		return err
	}
	sendCtx, cancel := context.WithTimeout(ctx, commandTimeout)
	err := send(sendCtx)
	cancel()
	if stepErr := w.cfg.CrashPoint(ctx, "after "+step); stepErr != nil {
		return stepErr
	}
	return err
}

// Lease assigns effects that are due, such as captures and refunds, to a worker for a limited time. The most urgent come
// first. Call it again whenever the worker has room for more.
func Lease(ctx context.Context, c *client.Client, req query.LeaseRequest) (query.Lease, error) {
	return conn.AskShard(ctx, c, req.Shard, query.LeaseEffects, req, conn.Blocking(req.Wait))
}
