package outbox

import (
	"maps"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Activities has what the workers of each payment account need to know of each other: which of them reconciles it, and
// when its last webhooks arrived. Only the leader of shard 0 keeps it, and only in memory.
//
// The zero value is ready to use. It is not safe for concurrent use.
type Activities struct{ accounts map[string]*activity }

// ReconcilerTTL is how long a worker stays the one that reconciles an account after it has last asked.
const ReconcilerTTL = 30 * time.Second

type activity struct {
	reportedAt      time.Duration
	reconciler      string
	reconcilerUntil time.Duration
	webhooks        uint8            // the topics that have ever arrived
	webhookAt       [8]time.Duration // by the number of the topic's bit
}

// Share records a worker's report, and returns what all have reported.
func (all *Activities) Share(now time.Duration, report query.ActivityReport) (shared query.Activity) {
	a := all.account(now, report.Account)
	if a == nil {
		return shared
	}
	a.reportedAt = now
	a.webhooks |= report.Webhooks
	for bit := range a.webhookAt {
		if report.Webhooks&(1<<bit) != 0 {
			a.webhookAt[bit] = now
		}
		age := now - a.webhookAt[bit]
		if a.webhooks&(1<<bit) == 0 {
			age = -1
		}
		shared.WebhookAges = append(shared.WebhookAges, age)
	}
	isFree := a.reconciler == report.Reconciler || now >= a.reconcilerUntil
	if report.Reconciler == "" || !isFree {
		return shared
	}
	a.reconciler = report.Reconciler
	a.reconcilerUntil = now + ReconcilerTTL
	if report.Resigns {
		a.reconcilerUntil = now
	}
	shared.Reconciles = !report.Resigns
	return shared
}

// account returns an account's entry, or nil if there is no room for a new one.
func (all *Activities) account(now time.Duration, name string) *activity {
	if a := all.accounts[name]; a != nil {
		return a
	}
	maps.DeleteFunc(all.accounts, func(_ string, old *activity) bool { return now-old.reportedAt > time.Hour })
	if len(all.accounts) >= AccountsMax {
		return nil
	}
	if all.accounts == nil {
		all.accounts = map[string]*activity{}
	}
	all.accounts[name] = &activity{}
	return all.accounts[name]
}
