package outbox

import (
	"cmp"
	"maps"
	"time"

	"github.com/holdfast-db/holdfast/payment"
)

// Budgets shares out each payment account's rate limit among all workers and frontends, as permits for one call each.
// Only the leader of shard 0 keeps budgets, and only in memory. A new leader starts with no permits saved up, because
// the previous leader may just have granted them.
//
// The zero value is ready to use. It is not safe for concurrent use.
type Budgets struct{ accounts map[string]*account }

const (
	// AccountsMax is the maximum number of provider accounts with a budget. Requests for further accounts must wait.
	AccountsMax = 64
	// PermitTTL is the time within which a permit must be used.
	PermitTTL = 2 * time.Second
	// grantRetryDelay is the retry delay if nothing was granted.
	grantRetryDelay = 50 * time.Millisecond
	// limitsValidFor is how long a rate limit stays in force after a caller last reported it. If callers report
	// different limits for an account, the lowest one in force applies. An account that is idle for this long may be
	// removed.
	limitsValidFor = 30 * time.Second
	// callsPerSecondDefault is the limit in calls per second if none is set. It matches the default of payment.Limits.
	callsPerSecondDefault = 80
)

type account struct {
	budget           *payment.RateBudget
	limits           payment.RateLimits
	refilledAt       time.Duration // Clock.Monotonic at the last refill of the budget
	limitsReportedAt time.Duration // Clock.Monotonic when a caller last reported these limits
}

// PermitRequest requests permits for calls to a payment provider.
type PermitRequest struct {
	Account     string             // account at the provider
	Limits      payment.RateLimits // rate limits of the account
	Want        payment.Permits
	Unused      payment.Permits // permits of earlier grants that were not used
	RateLimited bool            // the provider has refused a call because of its rate limit
}

// PermitGrant is the answer to a PermitRequest.
type PermitGrant struct {
	Permits    payment.Permits
	ValidFor   time.Duration // how long the permits are valid
	RetryAfter time.Duration // retry delay if no permits were granted
}

// Grant grants permits, the most urgent payment.Class first.
func (b *Budgets) Grant(now time.Duration, q PermitRequest) PermitGrant {
	a := b.account(now, q.Account, q.Limits)
	if a == nil {
		return PermitGrant{RetryAfter: time.Second}
	}
	a.budget.Refill(now - a.refilledAt)
	a.refilledAt = now
	a.budget.GiveBack(q.Unused)
	if q.RateLimited {
		a.budget.ReportRateLimited()
	}
	g := PermitGrant{Permits: a.budget.Grant(q.Want), ValidFor: PermitTTL}
	if g.Permits == (payment.Permits{}) && q.Want != (payment.Permits{}) {
		g.ValidFor, g.RetryAfter = 0, grantRetryDelay
	}
	return g
}

// account returns the named account's budget, creating it if necessary. It returns nil if that would exceed
// AccountsMax.
func (b *Budgets) account(now time.Duration, name string, limits payment.RateLimits) *account {
	limits.ReadsPerSecond, limits.WritesPerSecond = cmp.Or(limits.ReadsPerSecond, callsPerSecondDefault), cmp.Or(limits.WritesPerSecond, callsPerSecondDefault)
	a := b.accounts[name]
	if a == nil && len(b.accounts) >= AccountsMax {
		maps.DeleteFunc(b.accounts, func(_ string, old *account) bool { return now-old.refilledAt > limitsValidFor })
		if len(b.accounts) >= AccountsMax {
			return nil
		}
	}
	lower := a != nil && (limits.ReadsPerSecond < a.limits.ReadsPerSecond || limits.WritesPerSecond < a.limits.WritesPerSecond)
	switch {
	case a == nil || lower || limits != a.limits && now-a.limitsReportedAt > limitsValidFor:
		if lower && now-a.limitsReportedAt <= limitsValidFor {
			limits.ReadsPerSecond = min(limits.ReadsPerSecond, a.limits.ReadsPerSecond)
			limits.WritesPerSecond = min(limits.WritesPerSecond, a.limits.WritesPerSecond)
		}
		a = &account{budget: payment.NewRateBudget(limits), limits: limits, refilledAt: now, limitsReportedAt: now}
		// ReportLimited empties the budget, so that a new budget does not start with a burst of permits.
		a.budget.ReportRateLimited()
		if b.accounts == nil {
			b.accounts = map[string]*account{}
		}
		b.accounts[name] = a
	case limits == a.limits:
		a.limitsReportedAt = now
	}
	return a
}

// Clear removes all budgets after a loss of leadership.
func (b *Budgets) Clear() { *b = Budgets{} }
