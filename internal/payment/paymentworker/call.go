package paymentworker

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

const (
	// A call that the provider refuses because of a rate limit is sent at most limitedTriesMax times, and only if it
	// has to wait no longer than limitedWaitMax.
	limitedTriesMax = 3
	limitedWaitMax  = 2 * time.Second
	// postponeAfter is how long an effect that is not urgent waits for its first permit. It then gives its lease back,
	// so that a backlog of captures cannot keep the worker from a status check.
	postponeAfter = 3 * time.Second
)

// errPostponed means that an effect was not begun, because more urgent calls use up the rate limit, or the email
// server is busy or down. That is no failure and does not count as a try: the effect is leased again.
var errPostponed = errors.New("the provider's rate limit is spent on more urgent calls")

// errNotNeeded means that a call sent nothing, because its reason went away while it waited for the rate limit.
var errNotNeeded = errors.New("the call to the provider is no longer needed")

// CallProvider makes one request to the payment provider through the given function. It waits for the rate limit,
// applies a timeout, and records the result in the statistics. After a 429 it slows the cluster down and repeats the
// request. step names the request, so that a test can simulate a crash there with Config.CrashPoint.
func (w *Worker) CallProvider(
	ctx context.Context, class payment.PriorityClass, step string, call func(context.Context) error,
) (err error) {
	if err := w.cfg.CrashPoint(ctx, "before "+step); err != nil {
		return err
	}
	for try := 1; ; try++ {
		if err := w.awaitPermit(ctx, class, step); err != nil {
			return err
		}
		callCtx, cancel := context.WithTimeout(ctx, ProviderCallTimeout)
		err = call(callCtx)
		cancel()
		if errors.Is(err, errNotNeeded) {
			w.limiter.passOn(class)
			return err
		}
		w.stats.countCall(class, err)
		w.cfg.Dependencies.Observe(dependency.PaymentProvider, outage(err))
		if class == payment.PriorityReconcile {
			w.reconcileReads.Add(1)
		}
		w.logConfigurationError(err)
		refusal, ok := errors.AsType[*payment.Error](err)
		if !ok || refusal.Kind != payment.RateLimited {
			break
		}
		if refusal.OfEndpoint {
			w.limiter.ReportRateLimited(payment.ExceededEndpoint(class))
		} else {
			w.limiter.ReportRateLimited(payment.ExceededTotal)
		}
		if try == limitedTriesMax || refusal.RetryAfter > limitedWaitMax || !timing.Sleep(ctx, refusal.RetryAfter) {
			break
		}
	}
	if stepErr := w.cfg.CrashPoint(ctx, "after "+step); stepErr != nil {
		return stepErr
	}
	return err
}

// ExpectCall says that CallProvider will probably be called soon: see RateLimiter.Expect.
func (w *Worker) ExpectCall(class payment.PriorityClass) { w.limiter.Expect(class) }

// awaitPermit waits until the rate limit allows the call. It returns errPostponed for a call that can wait longer.
func (w *Worker) awaitPermit(ctx context.Context, class payment.PriorityClass, step string) error {
	// A refund lists the earlier ones first. Postponing its second call would waste the first.
	findsRefund := class == payment.PriorityRefund && step == stepFindRefund
	if class != payment.PriorityCapture && class != payment.PriorityVoid && !findsRefund {
		return w.limiter.Wait(ctx, class)
	}
	waitCtx, cancel := context.WithTimeout(ctx, postponeAfter)
	defer cancel()
	err := w.limiter.Wait(waitCtx, class)
	if err != nil && waitCtx.Err() != nil && ctx.Err() == nil {
		return errPostponed
	}
	return err
}

// RequestsPerSecond returns the largest argument of payment.ScaledLimits that is within the account's configured limits.
func (w *Worker) RequestsPerSecond() uint32 {
	limits := w.limiter.limits
	return min(limits.TotalPerSecond, 4*limits.ReadsPerSecond, 4*limits.WritesPerSecond)
}
