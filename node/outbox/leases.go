package outbox

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
)

// Leases keeps two workers from executing the same effect (a job such as a capture or refund), by reserving it for one
// worker for a limited time. Leases live only in the leader's memory, so an effect may run twice after a failover. That
// is safe: the payment provider recognizes the repeated idempotency key, and the shard records only one result.
//
// The zero value is ready to use. It is not safe for concurrent use.
type Leases struct {
	byEffect map[holdfast.EffectID]lease
	workers  map[string]lastRequest
	sweptAt  time.Duration // when expired leases were last removed
}

type lease struct {
	worker string
	until  time.Duration
}

type lastRequest struct {
	sequence uint64
	at       time.Duration
	account  holdfast.PaymentAccount
}

// LeaseRequest is a settlement worker's request to lease effects of a shard.
type LeaseRequest struct {
	Worker       string // the worker's unique name
	Sequence     uint64 // increases with each query of a worker
	Account      string // the account that the worker can use; effects for other accounts or modes are skipped
	Mode         holdfast.PaymentMode
	KindsMask    uint32              // a bit for each holdfast.EffectKind that the worker can execute: 1 << kind
	NewLeasesMax int                 // maximum number of new leases; 0 only releases finished effects
	InProgress   []holdfast.EffectID // effects that the worker is still executing; it has finished all others
}

const (
	// LeasesMax is the maximum number of effects of one shard that are leased at the same time. A search for due effects
	// also visits the leased ones, so this limits how long a search takes. For comparison: workers that start 100 calls
	// per second, of 10 seconds each, need 1,000 leases.
	LeasesMax = 2048
	// LeasesPerCallMax is the maximum number of effects that one query can lease.
	LeasesPerCallMax = 256
	// LeaseTTL is the duration of a lease: longer than the longest call to a provider with one retry, and short enough
	// that another worker can take over from a dead one while the buyer is still waiting.
	LeaseTTL = 30 * time.Second

	// workersMax is the maximum number of workers that are tracked. Further workers get no effects.
	workersMax = 1024
)

// Available returns how many new leases can be granted now, up to the requested number.
func (l *Leases) Available(now time.Duration, want int) int {
	l.sweep(now)
	return max(min(want, LeasesPerCallMax, LeasesMax-len(l.byEffect)), 0)
}

// Acquire leases an effect to the worker. It returns false if the effect already has an unexpired lease.
func (l *Leases) Acquire(now time.Duration, id holdfast.EffectID, worker string) bool {
	if was, ok := l.byEffect[id]; ok && now < was.until {
		return false
	}
	if l.byEffect == nil {
		l.byEffect = map[holdfast.EffectID]lease{}
	}
	l.byEffect[id] = lease{worker, now + LeaseTTL}
	return true
}

// ReleaseFinished ends all of the worker's leases, except those on the listed effects, which it is still executing.
func (l *Leases) ReleaseFinished(worker string, have []holdfast.EffectID) {
	maps.DeleteFunc(l.byEffect, func(id holdfast.EffectID, was lease) bool {
		return was.worker == worker && !slices.Contains(have, id)
	})
}

// recordRequest records q as its worker's most recent query. It returns false if a newer query from that worker has already
// arrived, or if there are too many workers.
func (l *Leases) recordRequest(now time.Duration, q LeaseRequest) bool {
	if last, ok := l.workers[q.Worker]; ok && q.Sequence < last.sequence || !ok && len(l.workers) >= workersMax {
		return false
	}
	if l.workers == nil {
		l.workers = map[string]lastRequest{}
	}
	l.workers[q.Worker] = lastRequest{q.Sequence, now, holdfast.PaymentAccount{Name: q.Account, Mode: q.Mode}}
	return true
}

// Accounts returns the distinct payment accounts of the workers that recently asked for effects.
func (l *Leases) Accounts(now time.Duration) (all []holdfast.PaymentAccount) {
	for _, last := range l.workers {
		if now-last.at < LeaseTTL && last.account.Name != "" && !slices.Contains(all, last.account) {
			all = append(all, last.account)
		}
	}
	slices.SortFunc(all, func(a, b holdfast.PaymentAccount) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Mode, b.Mode))
	})
	return all
}

// Clear ends all leases after a loss of leadership.
func (l *Leases) Clear() { *l = Leases{} }

// Count returns the number of leased effects.
func (l *Leases) Count() int { return len(l.byEffect) }

// sweep removes expired leases, at most once a second, so that they no longer count toward LeasesMax.
func (l *Leases) sweep(now time.Duration) {
	if now-l.sweptAt < time.Second {
		return
	}
	l.sweptAt = now
	maps.DeleteFunc(l.byEffect, func(_ holdfast.EffectID, was lease) bool { return now >= was.until })
	maps.DeleteFunc(l.workers, func(_ string, last lastRequest) bool { return now-last.at > 2*LeaseTTL })
}

// searchMax limits how many pending effects one call of Due examines, because the shard is blocked meanwhile. Effects
// that Due skips count too. A larger backlog for a payment account without workers can therefore delay the effects of
// other accounts.
const searchMax = 4 * LeasesMax

// LeaseDueEffects leases the most urgent effects (such as captures and refunds) to the worker that sent q, and returns them. It
// first ends that worker's leases on effects missing from q.InProgress. If a newer query from the same worker has
// already arrived, q is out of date and is ignored.
func (l *Leases) LeaseDueEffects(m *fsm.Machine, now time.Duration, q LeaseRequest) (given []fsm.EffectView) {
	if !l.recordRequest(now, q) {
		return nil
	}
	l.ReleaseFinished(q.Worker, q.InProgress)
	room := l.Available(now, q.NewLeasesMax)
	if room == 0 {
		return nil
	}
	m.DueEffects(searchMax, func(e fsm.EffectView) bool {
		// Any worker may take an effect with mode 0, which is a mail for an event without payments.
		mine := e.Account == q.Account && e.Mode == q.Mode || e.Mode == 0
		if q.KindsMask&(1<<e.Kind) != 0 && mine && l.Acquire(now, e.ID, q.Worker) {
			given = append(given, e)
		}
		return len(given) < room
	})
	return given
}
