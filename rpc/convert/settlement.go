package convert

import (
	"cmp"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/outbox"
	"github.com/holdfast-db/holdfast/payment"
	"github.com/holdfast-db/holdfast/rpc/api"
)

func Effect(e fsm.EffectView) *api.Effect {
	m := &api.Effect{Id: uint64(e.ID), Event: uint32(e.Event), Kind: uint32(e.Kind), Hold: e.Hold[:], Attempt: uint32(e.Attempt), Payment: e.Payment,
		TotalMinor: e.Amount.AmountMinor, Currency: string(e.Amount.Currency), Method: uint32(e.Capture), BegunMs: e.BegunMs, RestoreEpoch: uint64(e.RestoreEpoch),
		NotBeforeUs: uint64(e.NotBefore), LatestMs: e.LatestMs, Urgent: e.Urgent, DeadLettered: e.State == holdfast.EffectDeadLettered, Tries: uint32(e.Tries),
		Code: e.Code, Reason: uint32(e.Reason), RefundedMinor: e.Refunded}
	if e.Kind == holdfast.EffectCapture || e.Kind == holdfast.EffectRefund {
		m.AmountMinor = e.Amount.AmountMinor
	}
	return m
}

func Effects(views []fsm.EffectView) []*api.Effect {
	all := make([]*api.Effect, len(views))
	for i, e := range views {
		all[i] = Effect(e)
	}
	return all
}

// effectsPerPageMax limits the page size of EffectPage. Each item takes a few hundred bytes.
const effectsPerPageMax = 4096

// EffectPage returns one page of a shard's effects (unfinished tasks such as captures and refunds), ordered by id.
func EffectPage(view *fsm.StateView, q *api.EffectsRequest, logPosition *api.LogPosition) *api.EffectsResponse {
	most := int(min(cmp.Or(q.GetMax(), effectsPerPageMax), effectsPerPageMax))
	views := view.Effects(holdfast.EffectID(q.GetFrom()), most+1)
	answer := &api.EffectsResponse{LogPosition: logPosition}
	if len(views) > most {
		answer.Next = uint64(views[most].ID)
		views = views[:most]
	}
	answer.Effects = Effects(views)
	return answer
}

// paymentsPerPage is the number of payments per page. It keeps a page well below gRPC's flow-control window.
const paymentsPerPage = 1000

// Payments sends all payments of an event in pages. It always sends at least one page, so that the client gets the
// event's ledger (its money totals). It returns an error if the event does not exist, or if send fails.
func Payments(view *fsm.StateView, id holdfast.EventID, cluster string, logPosition *api.LogPosition, send func(*api.PaymentPage) error) error {
	currency, ok := view.Currency(id)
	if !ok {
		return notFound("event", id)
	}
	restoreEpoch, suspended := view.RestoreEpoch()
	ledger := Ledger(view.Ledger(id), currency)
	fresh := func() *api.PaymentPage {
		return &api.PaymentPage{LogPosition: logPosition, WallMs: view.WallMs(), Cluster: cluster, RestoreEpoch: uint64(restoreEpoch), Suspended: suspended, Ledger: ledger}
	}
	page, sent := fresh(), false
	for p := range view.Payments(id) {
		page.Payments = append(page.Payments, Payment(p))
		if len(page.Payments) == paymentsPerPage {
			if err := send(page); err != nil {
				return err
			}
			page, sent = fresh(), true
		}
	}
	if sent && len(page.Payments) == 0 {
		return nil
	}
	return send(page)
}

func Payment(p fsm.PaymentView) *api.Payment {
	return &api.Payment{Hold: p.Hold[:], Event: uint32(p.Event), Attempt: uint32(p.Attempt), Payment: p.Payment, State: uint32(p.State), Method: uint32(p.Capture),
		AmountMinor: p.Amount.AmountMinor, Currency: string(p.Amount.Currency), CapturedMinor: p.Ledger.Captured, OwedMinor: p.Ledger.Owed,
		RefundedMinor: p.Ledger.Refunded, ManuallyRefundedMinor: p.Ledger.ManuallyRefunded, ChargedBackMinor: p.Ledger.ChargedBack, Dispute: uint32(p.Dispute), BegunMs: p.BegunMs, Ordered: p.Order != holdfast.OrderID{},
		Effect: uint64(p.Effect), DeadLettered: p.DeadLettered, Unmatched: p.Unmatched, RestoreEpoch: uint64(p.RestoreEpoch)}
}

func Ledger(l fsm.Ledger, currency holdfast.Currency) *api.Ledger {
	return &api.Ledger{Currency: string(currency), CapturedMinor: l.Captured, CapturingMinor: l.Capturing, LiveMinor: l.NetSales, KeptMinor: l.Kept, OwedMinor: l.Owed,
		RefundedMinor: l.Refunded, ChargedBackMinor: l.ChargedBack, OverdrawnMinor: l.Overdrawn, UnpaidMinor: l.Unpaid, OutsideMinor: l.Outside}
}

// Quote computes the price of a hold. If the hold cannot be paid for, the reason is in the response rather than in the
// error. The caller must fill in the response's log position and cluster name.
func Quote(m *fsm.Machine, q *api.QuoteRequest) (*api.QuoteResponse, error) {
	hold, err := ID[holdfast.HoldID]("hold", q.GetHold())
	if err != nil {
		return nil, err
	}
	promo := holdfast.PromoCode{}
	if len(q.GetPromo()) > 0 {
		if promo, err = ID[holdfast.PromoCode]("promo", q.GetPromo()); err != nil {
			return nil, err
		}
	}
	restoreEpoch, suspended := m.RestoreEpoch()
	answer := &api.QuoteResponse{RestoreEpoch: uint64(restoreEpoch)}
	view, outcome := m.Quote(holdfast.EventID(q.GetEvent()), hold, promo)
	switch {
	case outcome == holdfast.EventUnknown:
		return nil, notFound("event", holdfast.EventID(q.GetEvent()))
	case outcome != holdfast.OK:
		answer.Refused = uint32(outcome)
		return answer, nil
	case suspended && view.Total.AmountMinor > 0:
		answer.Refused = uint32(holdfast.PaymentsPaused)
	case view.TooSmall:
		answer.Refused = uint32(holdfast.AmountTooSmall)
	}
	answer.LineItems = lineItems(view.LineItems)
	answer.TotalMinor, answer.Currency = view.Total.AmountMinor, string(view.Total.Currency)
	answer.Mode, answer.Account, answer.Method = uint32(view.Mode), view.Account, uint32(view.Capture)
	if h, ok := m.Hold(hold); ok {
		answer.Attempt = uint32(h.Attempt)
	}
	return answer, nil
}

func lineItems(lines []command.LineItem) (all []*api.LineItem) {
	for _, l := range lines {
		all = append(all, &api.LineItem{Kind: uint32(l.Kind), AmountMinor: l.AmountMinor})
	}
	return all
}

// LeaseQuery validates and decodes a worker's request for tasks from the outbox, such as captures and refunds.
func LeaseQuery(q *api.LeaseRequest) (outbox.LeaseRequest, error) {
	if n := len(q.GetWorker()); n == 0 || n > workerBytesMax {
		return outbox.LeaseRequest{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "worker", Message: fmt.Sprintf("the worker's name has %d bytes; 1 to %d are allowed", n, workerBytesMax)}
	}
	if n := len(q.GetHave()); n > outbox.LeasesMax {
		return outbox.LeaseRequest{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "have", Message: fmt.Sprintf("%d leased effects; the maximum is %d", n, outbox.LeasesMax)}
	}
	ask := outbox.LeaseRequest{Worker: q.GetWorker(), Sequence: q.GetNumber(), Account: q.GetAccount(), Mode: holdfast.PaymentMode(q.GetMode()), KindsMask: q.GetKinds(), NewLeasesMax: int(q.GetMax())}
	for _, id := range q.GetHave() {
		ask.InProgress = append(ask.InProgress, holdfast.EffectID(id))
	}
	return ask, nil
}

// workerBytesMax is the maximum length of a worker's name.
const workerBytesMax = 256

// GrantQuery validates and decodes a frontend's request for a share of the payment provider's rate limit.
func GrantQuery(q *api.GrantRequest) (outbox.PermitRequest, error) {
	if n := len(q.GetAccount()); n > holdfast.NameBytesMax {
		return outbox.PermitRequest{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "account", Message: fmt.Sprintf("the account has %d bytes; the maximum is %d", n, holdfast.NameBytesMax)}
	}
	ask := outbox.PermitRequest{Account: q.GetAccount(), RateLimited: q.GetLimited(), Limits: payment.RateLimits{ReadsPerSecond: q.GetReadsPerSecond(),
		WritesPerSecond: q.GetWritesPerSecond(), Burst: time.Duration(q.GetBurstMs()) * time.Millisecond}}
	copy(ask.Want[:], q.GetWant())
	copy(ask.Unused[:], q.GetBack())
	return ask, nil
}

// GrantAnswer builds the API response that tells a frontend how many calls it may make to the payment provider.
func GrantAnswer(g outbox.PermitGrant) *api.GrantResponse {
	return &api.GrantResponse{Granted: g.Permits[:], ValidMs: millis(g.ValidFor), AgainMs: millis(g.RetryAfter)}
}

// FindProgress counts the refunds and mails that are left for an event.
func FindProgress(view *fsm.StateView, id holdfast.EventID) (*api.EventProgress, error) {
	if _, ok := view.Currency(id); !ok {
		return nil, notFound("event", id)
	}
	return Progress(view.Progress(id)), nil
}

// Progress converts an event's refund and email counts to the API message.
func Progress(p holdfast.Progress) *api.EventProgress {
	return &api.EventProgress{Orders: p.Orders, Waiting: p.Waiting, Refunded: p.Refunded,
		RefundsPending: p.RefundsPending, RefundsAtBank: p.RefundsAtBank, RefundsFailed: p.RefundsFailed,
		Disputed: p.Disputed, Outside: p.Outside, MailsPending: p.MailsPending,
		MailsFailed: p.MailsFailed, RefundedMinor: p.RefundedMinor}
}
