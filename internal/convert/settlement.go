package convert

import (
	"cmp"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/outbox"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Effect converts an effect (work outside the cluster, such as a capture or refund) to its API message.
func Effect(e fsm.EffectView) *api.Effect {
	m := &api.Effect{Id: uint64(e.ID), Event: uint32(e.Event), Kind: uint32(e.Kind), Hold: e.Hold[:], Attempt: uint32(e.Attempt), Payment: e.Payment,
		TotalMinor: e.Amount.AmountMinor, Currency: string(e.Amount.Currency), Method: uint32(e.Capture), StartedMs: e.StartedMs, RestoreEpoch: uint64(e.RestoreEpoch),
		NotBeforeUs: uint64(e.NotBefore), DeadlineMs: e.DeadlineMs, BlocksSeats: e.BlocksSeats, DeadLettered: e.State == holdfast.EffectDeadLettered, Tries: uint32(e.Tries),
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

// EffectPage returns one page of a shard's unfinished effects, ordered by id.
func EffectPage(view *fsm.StateView, req *api.EffectsRequest, logPosition *api.LogPosition) *api.EffectsResponse {
	pageSize := int(min(cmp.Or(req.GetMax(), effectsPerPageMax), effectsPerPageMax))
	views := view.Effects(holdfast.EffectID(req.GetFrom()), pageSize+1)
	answer := &api.EffectsResponse{LogPosition: logPosition}
	if len(views) > pageSize {
		answer.Next = uint64(views[pageSize].ID)
		views = views[:pageSize]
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
	newPage := func() *api.PaymentPage {
		return &api.PaymentPage{LogPosition: logPosition, WallMs: view.WallMs(), Cluster: cluster, RestoreEpoch: uint64(restoreEpoch), Suspended: suspended, Ledger: ledger}
	}
	page, sent := newPage(), false
	for p := range view.Payments(id) {
		page.Payments = append(page.Payments, Payment(p))
		if len(page.Payments) == paymentsPerPage {
			if err := send(page); err != nil {
				return err
			}
			page, sent = newPage(), true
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
		RefundedMinor: p.Ledger.Refunded, ManuallyRefundedMinor: p.Ledger.ManuallyRefunded, ChargedBackMinor: p.Ledger.ChargedBack, Dispute: uint32(p.Dispute), StartedMs: p.StartedMs, Ordered: p.Order != holdfast.OrderID{},
		Effect: uint64(p.Effect), DeadLettered: p.DeadLettered, Unmatched: p.Unmatched, RestoreEpoch: uint64(p.RestoreEpoch)}
}

func Ledger(l fsm.Ledger, currency holdfast.Currency) *api.Ledger {
	return &api.Ledger{Currency: string(currency), CapturedMinor: l.Captured, CapturingMinor: l.Capturing, NetSalesMinor: l.NetSales, RetainedFeesMinor: l.RetainedFees, OwedMinor: l.Owed,
		RefundedMinor: l.Refunded, ChargedBackMinor: l.ChargedBack, ChargebackLossMinor: l.ChargebackLoss, UnpaidMinor: l.Unpaid, PaidElsewhereMinor: l.PaidElsewhere}
}

// Quote computes the total price of a hold. If the hold cannot be paid for, Quote returns no error, but puts the reason
// into the response's Refused field. The caller must fill in the response's log position and cluster name.
func Quote(m *fsm.Machine, req *api.QuoteRequest) (*api.QuoteResponse, error) {
	hold, err := ID[holdfast.HoldID]("hold", req.GetHold())
	if err != nil {
		return nil, err
	}
	promo := holdfast.PromoCode{}
	if len(req.GetPromo()) > 0 {
		if promo, err = ID[holdfast.PromoCode]("promo", req.GetPromo()); err != nil {
			return nil, err
		}
	}
	restoreEpoch, suspended := m.RestoreEpoch()
	answer := &api.QuoteResponse{RestoreEpoch: uint64(restoreEpoch)}
	view, outcome := m.Quote(holdfast.EventID(req.GetEvent()), hold, promo)
	switch {
	case outcome == holdfast.EventUnknown:
		return nil, notFound("event", holdfast.EventID(req.GetEvent()))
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

func lineItems(lines []holdfast.LineItem) (all []*api.LineItem) {
	for _, l := range lines {
		all = append(all, &api.LineItem{Kind: uint32(l.Kind), AmountMinor: l.AmountMinor})
	}
	return all
}

// LeaseQuery validates and decodes a worker's request for effects to execute.
func LeaseQuery(req *api.LeaseRequest) (outbox.LeaseRequest, error) {
	if n := len(req.GetWorker()); n == 0 || n > workerBytesMax {
		return outbox.LeaseRequest{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "worker", Message: fmt.Sprintf("the worker's name has %d bytes; 1 to %d are allowed", n, workerBytesMax)}
	}
	if n := len(req.GetInProgress()); n > outbox.LeasesMax {
		return outbox.LeaseRequest{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "have", Message: fmt.Sprintf("%d leased effects; the maximum is %d", n, outbox.LeasesMax)}
	}
	query := outbox.LeaseRequest{Worker: req.GetWorker(), Sequence: req.GetNumber(), Account: req.GetAccount(), Mode: holdfast.PaymentMode(req.GetMode()), KindsMask: req.GetKinds(), NewLeasesMax: int(req.GetMax())}
	for _, id := range req.GetInProgress() {
		query.InProgress = append(query.InProgress, holdfast.EffectID(id))
	}
	return query, nil
}

// workerBytesMax is the maximum length of a worker's name.
const workerBytesMax = 256

// GrantQuery validates and decodes a frontend's request for a share of the payment provider's rate limit.
func GrantQuery(req *api.GrantRequest) (outbox.PermitRequest, error) {
	if n := len(req.GetAccount()); n > holdfast.NameBytesMax {
		return outbox.PermitRequest{}, &holdfast.Error{Kind: holdfast.Invalid, Field: "account", Message: fmt.Sprintf("the account has %d bytes; the maximum is %d", n, holdfast.NameBytesMax)}
	}
	request := outbox.PermitRequest{Account: req.GetAccount(), RateLimited: req.GetLimited(), Limits: payment.RateLimits{ReadsPerSecond: req.GetReadsPerSecond(),
		WritesPerSecond: req.GetWritesPerSecond(), Burst: time.Duration(req.GetBurstMs()) * time.Millisecond}}
	copy(request.Want[:], req.GetWant())
	copy(request.Unused[:], req.GetUnused())
	return request, nil
}

// GrantAnswer builds the API response that tells a frontend how many calls it may make to the payment provider.
func GrantAnswer(g outbox.PermitGrant) *api.GrantResponse {
	return &api.GrantResponse{Granted: g.Permits[:], ValidMs: millis(g.ValidFor), RetryAfterMs: millis(g.RetryAfter)}
}

// FindProgress counts an event's unfinished refunds and unsent emails.
func FindProgress(view *fsm.StateView, id holdfast.EventID) (*api.EventProgress, error) {
	if _, ok := view.Currency(id); !ok {
		return nil, notFound("event", id)
	}
	return Progress(view.Progress(id)), nil
}

// Progress converts an event's refund and email counts to the API message.
func Progress(p holdfast.RefundProgress) *api.EventProgress {
	return &api.EventProgress{Orders: p.Orders, Unprocessed: p.Unprocessed, Refunded: p.Refunded,
		RefundsPending: p.RefundsPending, RefundsAtBank: p.RefundsAtBank, RefundsFailed: p.RefundsFailed,
		Disputed: p.Disputed, PaidElsewhere: p.PaidElsewhere, MailsPending: p.MailsPending,
		MailsFailed: p.MailsFailed, RefundedMinor: p.RefundedMinor}
}
