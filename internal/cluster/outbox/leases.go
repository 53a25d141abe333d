package outbox

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Leases keeps two workers from executing the same effect (a job such as a capture or refund), by reserving it for one
// worker for a limited time. Leases live only in the leader's memory, so an effect may run twice after a failover. That
// is safe: the payment provider recognizes the repeated idempotency key, and the shard records only one result.
//
// The zero value is ready to use. It is not safe for concurrent use.
type Leases struct {
	byEffect map[holdfast.EffectID]lease
	workers  map[string]lastRequest // each worker's latest request, by worker name
	sweptAt  time.Duration          // when expired leases were last removed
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

const (
	// LeasesPerCallMax is the maximum number of background tasks (effects) that a worker can reserve in one request.
	LeasesPerCallMax = 256
	// LeaseTTL is how long a background task stays reserved for one worker. It must outlast the slowest call to a
	// provider, including one retry. It must also be short enough that, if a worker dies, another takes over while the
	// buyer is still waiting.
	LeaseTTL = 30 * time.Second

	// workersMax is the maximum number of workers that are tracked. Further workers get no effects. A frontend has one
	// for each payment account.
	workersMax = 16 * AccountsMax
)

// Available returns how many new leases can be granted now, up to the requested number.
func (l *Leases) Available(now time.Duration, want int) int {
	l.sweep(now)
	return max(min(want, LeasesPerCallMax, query.LeasesMax-len(l.byEffect)), 0)
}

// Acquire leases an effect to the worker. It returns false if the effect already has an unexpired lease.
func (l *Leases) Acquire(now time.Duration, id holdfast.EffectID, worker string) bool {
	if existing, ok := l.byEffect[id]; ok && now < existing.until {
		return false
	}
	if l.byEffect == nil {
		l.byEffect = map[holdfast.EffectID]lease{}
	}
	l.byEffect[id] = lease{worker, now + LeaseTTL}
	return true
}

// ReleaseFinished ends all of the worker's leases, except those on the effects in inProgress.
func (l *Leases) ReleaseFinished(worker string, inProgress []holdfast.EffectID) {
	maps.DeleteFunc(l.byEffect, func(id holdfast.EffectID, existing lease) bool {
		return existing.worker == worker && !slices.Contains(inProgress, id)
	})
}

// recordRequest stores the request as its worker's latest. It returns false if a newer request from that worker has
// already arrived, or if there are too many workers.
func (l *Leases) recordRequest(now time.Duration, request query.LeaseRequest) bool {
	if last, ok := l.workers[request.Worker]; ok && request.Sequence < last.sequence ||
		!ok && len(l.workers) >= workersMax {
		return false
	}
	if l.workers == nil {
		l.workers = map[string]lastRequest{}
	}
	l.workers[request.Worker] = lastRequest{
		request.Sequence,
		now,
		holdfast.PaymentAccount{Name: request.Account, Mode: request.Mode},
	}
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

// sweep removes expired leases, at most once a second, so that they no longer count toward query.LeasesMax.
func (l *Leases) sweep(now time.Duration) {
	if now-l.sweptAt < time.Second {
		return
	}
	l.sweptAt = now
	maps.DeleteFunc(l.byEffect, func(_ holdfast.EffectID, existing lease) bool { return now >= existing.until })
	maps.DeleteFunc(l.workers, func(_ string, last lastRequest) bool { return now-last.at > 2*LeaseTTL })
}

// searchMax limits how many pending effects one call of LeaseDueEffects examines, because the search blocks the shard.
// Effects that are skipped also count toward the limit.
const searchMax = 4 * query.LeasesMax

// LeaseDueEffects picks the most urgent tasks (effects) that are due, reserves them for the requesting worker, and
// returns them. First it frees the worker's earlier tasks, except those in request.InProgress. It ignores the request
// if a newer one from the same worker has already arrived.
func (l *Leases) LeaseDueEffects(
	m *fsm.Machine, now time.Duration, request query.LeaseRequest,
) (leased []holdfast.Effect) {
	if !l.recordRequest(now, request) {
		return nil
	}
	l.ReleaseFinished(request.Worker, request.InProgress)
	room := l.Available(now, request.Max)
	if room == 0 {
		return nil
	}
	visit := func(e holdfast.Effect) bool {
		if slices.Contains(request.Kinds, e.Kind) && l.Acquire(now, e.ID, request.Worker) {
			if e.Kind == holdfast.EffectCapture {
				e.Purchase = m.SaleRecord(e.Order)
			}
			e.ReportFirst = e.Kind == holdfast.EffectRefund && m.ClusterVersion() >= 2
			leased = append(leased, e)
		}
		return len(leased) < room
	}
	if slices.ContainsFunc(request.Kinds, func(kind holdfast.EffectKind) bool { return !isMessage(kind) }) {
		m.DuePayments(holdfast.PaymentAccount{Name: request.Account, Mode: request.Mode}, searchMax, visit)
	}
	for _, kind := range request.Kinds { // tickets are emailed however many captures are waiting, and by any worker
		if kind == holdfast.EffectReceipt && len(request.Emails) > 0 {
			for _, priority := range request.Emails {
				if len(leased) < room {
					m.DueEmails(priority, searchMax, visit)
				}
			}
		} else if isMessage(kind) && len(leased) < room {
			m.DueMessages(kind, searchMax, visit)
		}
	}
	return leased
}

// isMessage reports whether an effect needs no payment account: it goes to a person, a webhook or a voucher shop.
func isMessage(kind holdfast.EffectKind) bool {
	return kind == holdfast.EffectReceipt || kind == holdfast.EffectNotify || kind.IsOfVoucher()
}
