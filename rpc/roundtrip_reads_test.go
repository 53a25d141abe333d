package rpc_test

import (
	"context"
	"encoding/json"
	"iter"
	"math"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/internal/seating"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// The functions below build the results that the client should return for a node's data. They bypass the protobuf
// messages, so that they cannot share a bug with the conversions under test.

func logPositionOf(s holdfast.LogPosition) holdfast.LogPosition {
	s.Slot = 0 // Slot is a command's position within a log entry, so it is not sent for reads
	return s
}

func countsOf(n seating.Counts) client.Counts {
	return client.Counts{Free: int(n[holdfast.Free]), Held: int(n[holdfast.Held]), Paying: int(n[holdfast.Paying]),
		Sold:    int(n[holdfast.Sold]),
		Blocked: int(n[holdfast.Blocked])}
}

func allCountsOf(all []seating.Counts) (counts []client.Counts) {
	for _, n := range all {
		counts = append(counts, countsOf(n))
	}
	return counts
}

func eventOf(shard holdfast.ShardID, e convert.EventView, at holdfast.LogPosition) client.Event {
	layout, _ := eventspec.NewLayout(e.Spec, e.GrowthSteps)
	return client.Event{EventRef: client.EventRef{Name: e.Spec.Name, ID: e.ID, Shard: shard}, Sale: e.Sale, Waitlisted: e.Waitlist,
		Version: e.Version, Revision: e.Revision, Spec: *e.Spec, Layout: layout, Total: countsOf(e.Total),
		Sections: allCountsOf(e.Sections), Tiers: allCountsOf(e.Tiers), Allocations: allCountsOf(e.Allocations), Prices: e.Prices,
		Holds: e.Holds, Orders: e.Orders, Queue: summaryOf(e.Queue), PaymentAccounts: e.PaymentAccounts, LogPosition: logPositionOf(at)}
}

func summaryOf(l *fsm.QueueView) *client.QueueSummary {
	if l == nil {
		return nil
	}
	return &client.QueueSummary{State: l.State, Paused: l.Paused, Message: l.Message, Joined: l.Issued, CalledUpTo: l.CalledUpTo, Tail: l.Tail,
		DrawnEntries: l.DrawSize, Commitment: l.Commitment, Chain: l.Chain, Seed: l.Seed, FrozenMs: l.FrozenMs,
		DrawnMs: l.DrawnMs, BeaconRound: l.BeaconRound, Sessions: l.Sessions, Browsing: l.Browsing, Called: l.Called,
		Ceiling: l.Ceiling, Waitlisted: l.Waitlist, Units: countsOf(l.Units), LimitedBy: l.LimitedBy}
}

func queueOf(event client.EventRef, l *fsm.QueueView, at holdfast.LogPosition) client.Queue {
	return client.Queue{Event: event, QueueSummary: *summaryOf(l), Counts: l.Counts, JoinBatches: l.JoinBatches,
		OpenedMs: l.OpenedMs, FallbackAtMs: l.FallbackAtMs, DrawnWithoutBeacon: l.DrawnWithoutBeacon, Rate: l.Rate, Target: l.Target,
		Busy: float64(l.BusyPermille) / 1000, ProviderPerMinute: l.ProviderPerMinute,
		ShowUp: float64(l.ShowUpPermille) / 1000, UnitsPerHold: float64(l.UnitsPerHoldMilli) / 1000,
		PaidShare: float64(l.ConversionPermille) / 1000, SessionMean: time.Duration(l.SessionMeanMs) * time.Millisecond,
		LogPosition: logPositionOf(at)}
}

// until returns the time from at.Clock to later, truncated to milliseconds as in API messages.
func until(at holdfast.LogPosition, later holdfast.Clock) time.Duration {
	return at.Clock.Until(later).Truncate(time.Millisecond)
}

func queueEntryOf(event client.EventRef, p fsm.QueueEntryView, at holdfast.LogPosition) plumbing.QueueEntry {
	return plumbing.QueueEntry{Event: event, Number: p.Number, State: p.State, Drawn: p.Drawn, Position: p.Position,
		CalledUpTo: p.CalledUpTo, Ahead: p.Ahead, Until: p.Until, Remaining: until(at, p.Until), Requeues: int(p.MissedTurns),
		Waitlisted: p.Waitlist, WaitlistRank: p.Rank, LogPosition: logPositionOf(at)}
}

func visitorOf(event client.EventRef, v fsm.VisitorView, at holdfast.LogPosition) plumbing.Visitor {
	return plumbing.Visitor{Event: event, Buyer: v.Buyer, Number: v.Number, State: v.State, Position: v.Position,
		Session: v.Session, SessionLimit: v.SessionLimit, SessionRemaining: until(at, v.Session),
		SessionLimitRemaining: until(at, v.SessionLimit), Holds: v.Holds, Units: int(v.Units), Waitlisted: v.Waitlist, WaitlistRank: v.Rank,
		LogPosition: logPositionOf(at)}
}

func holdOf(event client.EventRef, h fsm.HoldView, at holdfast.LogPosition) client.Hold {
	return client.Hold{ID: h.ID, Event: event, Buyer: h.Buyer, State: h.State, Seats: h.Seats, Prices: h.Prices, Amount: h.Amount,
		Deadline: h.Deadline, Remaining: until(at, h.Deadline), Attempt: h.Attempt, Extended: h.Extended,
		LogPosition: logPositionOf(at)}
}

func orderOf(event client.EventRef, o fsm.OrderView, at holdfast.LogPosition) client.Order {
	var failed []client.FailedRefund
	for _, r := range o.FailedRefunds {
		failed = append(failed, client.FailedRefund(r))
	}
	var manual []client.ManualRefund
	for _, r := range o.ManualRefunds {
		manual = append(manual, client.ManualRefund{At: wallOf(r.AtMs), AmountMinor: r.AmountMinor, Author: r.Author, Reference: r.Reference})
	}
	return client.Order{ID: o.ID, EventVersion: o.EventVersion, TicketVersion: o.TicketVersion, Event: event, FailedRefunds: failed, ManualRefunds: manual, Buyer: o.Buyer, Seats: o.Seats, Prices: o.Prices, Amount: o.Amount, SaleKind: o.SaleKind,
		Payment: o.Payment, Attempt: o.Attempt, SoldAt: time.UnixMilli(o.SoldAtMs), State: o.State, LineItems: o.LineItems,
		Refunded: o.Refunded, CapturedMinor: o.Ledger.Captured, OwedMinor: o.Ledger.Owed,
		RefundedMinor: o.Ledger.Refunded, ChargedBackMinor: o.Ledger.ChargedBack, Disputed: o.Disputed, RemainingMinor: o.Remaining,
		Deadline: o.Deadline, Promo: o.Promo, MailHash: o.MailHash, LogPosition: logPositionOf(at)}
}

func effectOf(shard holdfast.ShardID, e fsm.EffectView) client.Effect {
	moved := holdfast.Money{Currency: e.Amount.Currency}
	if e.Kind == holdfast.EffectCapture || e.Kind == holdfast.EffectRefund {
		moved = e.Amount
	}
	return client.Effect{ID: e.ID, Event: client.EventRef{ID: e.Event, Shard: shard}, Kind: e.Kind, Hold: e.Hold,
		Attempt: e.Attempt, Payment: e.Payment, Amount: moved, Total: e.Amount, CaptureMethod: e.Capture,
		StartedAt: wallOf(e.StartedMs), RestoreEpoch: e.RestoreEpoch, RefundedMinor: e.Refunded, NotBefore: e.NotBefore,
		Deadline: wallOf(e.DeadlineMs), BlocksSeats: e.BlocksSeats, DeadLettered: e.State == holdfast.EffectDeadLettered, Tries: e.Tries,
		Code: e.Code, Reason: e.Reason}
}

func effectsOf(shard holdfast.ShardID, views []fsm.EffectView) (all []client.Effect) {
	for _, e := range views {
		all = append(all, effectOf(shard, e))
	}
	return all
}

// wallOf converts Unix milliseconds; 0 becomes the zero time.
func wallOf(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

func paymentOf(event client.EventRef, p fsm.PaymentView) client.Payment {
	return client.Payment{Hold: p.Hold, Event: event, Attempt: p.Attempt, Ref: p.Payment, State: p.State,
		CaptureMethod: p.Capture, Amount: p.Amount, CapturedMinor: p.Ledger.Captured, OwedMinor: p.Ledger.Owed,
		RefundedMinor: p.Ledger.Refunded, ManuallyRefundedMinor: p.Ledger.ManuallyRefunded, ChargedBackMinor: p.Ledger.ChargedBack, Dispute: p.Dispute,
		StartedAt: wallOf(p.StartedMs), HasOrder: p.Order != holdfast.OrderID{}, UnmatchedPayment: p.Unmatched, RestoreEpoch: p.RestoreEpoch,
		Effect: p.Effect, EffectDeadLettered: p.DeadLettered}
}

func ledgerOf(currency holdfast.Currency, l fsm.Ledger) client.Ledger {
	return client.Ledger{Currency: currency, Captured: l.Captured, Capturing: l.Capturing, NetSales: l.NetSales, RetainedFees: l.RetainedFees,
		Owed: l.Owed, Refunded: l.Refunded, ChargedBack: l.ChargedBack, ChargebackLoss: l.ChargebackLoss, Unpaid: l.Unpaid,
		PaidElsewhere: l.PaidElsewhere}
}

func lineItemsOf(lines []*api.LineItem) (all []holdfast.LineItem) {
	for _, l := range lines {
		all = append(all, holdfast.LineItem{Kind: holdfast.LineItemKind(l.GetKind()), AmountMinor: l.GetAmountMinor()})
	}
	return all
}

// collect returns the first elements of a sequence, up to the given limit.
func collect[T any](all iter.Seq2[T, error], most int) (taken []T, err error) {
	for one, err := range all {
		if err != nil {
			return taken, err
		}
		if taken = append(taken, one); len(taken) == most {
			break
		}
	}
	return taken, nil
}

func single(m proto.Message) []proto.Message { return []proto.Message{m} }

// testReads covers the reads of events, holds and orders.
func testReads(t *testing.T, w *wire) {
	type event struct {
		View convert.EventView
		At   holdfast.LogPosition
	}
	reads(t, w, func(f event) []proto.Message {
		return single(convert.Event(f.View, convert.LogPosition(f.At)))
	}, func(ctx context.Context, c *client.Client, f event) (client.Event, error) {
		return c.Event(ctx, client.EventRef{ID: f.View.ID, Shard: f.At.Shard})
	}, func(f event) client.Event { return eventOf(f.At.Shard, f.View, f.At) })
	type hold struct {
		Event     client.EventRef
		View      fsm.HoldView
		Account   string
		HasPerson bool
		At        holdfast.LogPosition
	}
	reads(t, w, func(f hold) []proto.Message {
		m := convert.Hold(f.View, f.At.Clock)
		m.Quote, m.HasPerson = &api.QuoteResponse{Account: f.Account}, f.HasPerson
		m.LogPosition = convert.LogPosition(f.At)
		return single(m)
	}, func(ctx context.Context, c *client.Client, f hold) (client.Hold, error) {
		return c.GetHold(ctx, f.Event, f.View.ID)
	}, func(f hold) client.Hold {
		h := holdOf(f.Event, f.View, f.At)
		h.Quote, h.HasPerson = &client.Quote{Account: f.Account, LogPosition: h.LogPosition}, f.HasPerson
		return h
	})
	type order struct {
		Event client.EventRef
		View  fsm.OrderView
		At    holdfast.LogPosition
	}
	orderMessage := func(f order) *api.Order {
		m := convert.Order(f.View)
		m.LogPosition = convert.LogPosition(f.At)
		return m
	}
	reads(t, w, func(f order) []proto.Message { return single(orderMessage(f)) },
		func(ctx context.Context, c *client.Client, f order) (client.Order, error) {
			f.Event.ID = f.View.Event
			return c.GetOrder(ctx, f.Event, f.View.ID)
		}, func(f order) client.Order { f.Event.ID = f.View.Event; return orderOf(f.Event, f.View, f.At) })
	reads(t, w, func(f order) []proto.Message {
		return single(&api.OrderPage{LogPosition: convert.LogPosition(f.At),
			Orders: []*api.Order{convert.Order(f.View)}})
	}, func(ctx context.Context, c *client.Client, f order) ([]client.Order, error) {
		return collect(c.Orders(ctx, f.Event), 9)
	}, func(f order) []client.Order { return []client.Order{orderOf(f.Event, f.View, f.At)} })
	type code struct {
		Event client.EventRef
		View  fsm.CodeView
		At    holdfast.LogPosition
	}
	reads(t, w, func(f code) []proto.Message {
		return single(&api.CodePage{LogPosition: convert.LogPosition(f.At), Codes: []*api.Code{convert.Code(f.View)}})
	}, func(ctx context.Context, c *client.Client, f code) (client.Code, error) {
		return c.CheckCode(ctx, f.Event, f.View.Hash, client.AllowStale())
	},
		func(f code) client.Code {
			return client.Code{Code: f.View.Hash, CodeTerms: f.View.CodeTerms, Uses: f.View.Uses, Outcome: f.View.Outcome}
		})
	type change struct {
		Event  client.EventRef
		Record auditlog.Record
		At     holdfast.LogPosition
	}
	paused, open := &command.SetSale{State: holdfast.SalePaused}, &command.SetSale{State: holdfast.SaleOpen}
	reads(t, w, func(f change) (pages []proto.Message) {
		paused.Event, open.Event = f.Event.ID, f.Event.ID
		f.Record.Command, _, _ = command.Split(command.Append(nil, paused))
		f.Record.Before, _, _ = command.Split(command.Append(nil, open))
		err := convert.Audit([]*auditlog.Record{&f.Record}, f.Event.ID, convert.LogPosition(f.At), func(page *api.AuditPage) error {
			pages = append(pages, page)
			return nil
		})
		if err != nil {
			t.Error(err)
		}
		return pages
	}, func(ctx context.Context, c *client.Client, f change) ([]plumbing.AuditRecord, error) {
		return collect(plumbing.Of(c).Audit(ctx, f.Event), 9)
	}, func(f change) []plumbing.AuditRecord {
		return []plumbing.AuditRecord{{Time: time.UnixMilli(f.Record.WallMs), Author: f.Record.Author, Outcome: f.Record.Outcome, Command: paused, Before: open,
			LogPosition: holdfast.LogPosition{Shard: f.Event.Shard, Index: f.Record.Index}}}
	})
	published := func(a directory.Assignment) (string, bool) { return "now " + a.Spec.Title, a.Event%2 == 1 }
	reads(t, w, func(all []directory.Assignment) []proto.Message { return single(convert.Events(all, published)) },
		func(ctx context.Context, c *client.Client, _ []directory.Assignment) ([]client.EventSummary, error) {
			return c.Events(ctx)
		}, func(all []directory.Assignment) (events []client.EventSummary) {
			for _, a := range all {
				events = append(events, client.EventSummary{EventRef: client.EventRef{Name: a.Spec.Name, ID: a.Event,
					Shard: a.Shard}, Title: "now " + a.Spec.Title, Published: a.Event%2 == 1})
			}
			return events
		})
	type changes struct {
		Event   client.EventRef
		Changes node.Changes
	}
	reads(t, w, func(f changes) []proto.Message {
		f.Changes.Position.Stale = 0 // stale data would make the client switch to another member
		return single(rpc.ChangesMessage(f.Changes))
	}, func(ctx context.Context, c *client.Client, f changes) ([]client.Changes, error) {
		return collect(c.Watch(ctx, f.Event, 0), 1)
	}, func(f changes) []client.Changes {
		v := f.Changes
		v.Position.Stale = 0
		want := client.Changes{Revision: v.Revision, Full: v.Full, Seats: v.Seats, SeatStates: v.SeatStates,
			Sale: v.Sale, Queue: summaryOf(v.Queue), LogPosition: logPositionOf(v.Position)}
		for _, state := range v.States {
			if v.Full {
				want.States = append(want.States, holdfast.SeatState(state))
			}
		}
		return []client.Changes{want}
	})
}

// testQueueReads covers the calls that read queues and the frontends' public keys.
func testQueueReads(t *testing.T, w *wire) {
	type line struct {
		Event client.EventRef
		View  fsm.QueueView
		At    holdfast.LogPosition
	}
	reads(t, w, func(f line) []proto.Message {
		m := convert.Queue(&f.View)
		m.LogPosition = convert.LogPosition(f.At)
		return single(m)
	}, func(ctx context.Context, c *client.Client, f line) (client.Queue, error) {
		return c.Queue(ctx, f.Event)
	},
		func(f line) client.Queue { return queueOf(f.Event, &f.View, f.At) })
	type place struct {
		Ref  plumbing.QueueEntryRef
		View fsm.QueueEntryView
		At   holdfast.LogPosition
	}
	reads(t, w, func(f place) []proto.Message {
		m := convert.QueueEntry(f.View, f.At.Clock)
		m.LogPosition = convert.LogPosition(f.At)
		return single(m)
	}, func(ctx context.Context, c *client.Client, f place) (plumbing.QueueEntry, error) {
		return plumbing.Of(c).QueueEntry(ctx, f.Ref)
	},
		func(f place) plumbing.QueueEntry { return queueEntryOf(f.Ref.Event, f.View, f.At) })
	type visitor struct {
		Event client.EventRef
		View  fsm.VisitorView
		At    holdfast.LogPosition
	}
	reads(t, w, func(f visitor) []proto.Message {
		m := convert.Visitor(f.View, f.At.Clock)
		m.LogPosition = convert.LogPosition(f.At)
		return single(m)
	}, func(ctx context.Context, c *client.Client, f visitor) (plumbing.Visitor, error) {
		return plumbing.Of(c).Visitor(ctx, f.Event, f.View.Buyer)
	}, func(f visitor) plumbing.Visitor { return visitorOf(f.Event, f.View, f.At) })
	reads(t, w, func(plumbing.LatencyReport) []proto.Message { return single(&api.LatencyReported{}) },
		func(ctx context.Context, c *client.Client, f plumbing.LatencyReport) (plumbing.LatencyReport, error) {
			if err := plumbing.Of(c).ReportLatency(ctx, f); err != nil {
				return f, err
			}
			q := w.question().(*api.LatencyReport)
			r := convert.LatencyReport(q)
			return plumbing.LatencyReport{Event: f.Event, Frontend: q.GetFrontend(), Holds: uint32(r.HoldCount), Hold: r.HoldLatency, Checkouts: uint32(r.CheckoutCount),
				Checkout: r.CheckoutLatency, FastestHold: r.FastestHold, OrdersPerMinute: uint32(math.Round(r.OrdersPerSecondMax * 60))}, nil
		}, func(f plumbing.LatencyReport) plumbing.LatencyReport { return f })
	type record struct {
		Event  client.EventRef
		Record draw.Record
	}
	reads(t, w, func(f record) []proto.Message {
		f.Record.Drawn = true // the record contains the secret only after the draw
		text, err := json.Marshal(&f.Record)
		if err != nil {
			t.Error(err)
		}
		return []proto.Message{&api.DrawRecordPart{Json: text[:9]}, &api.DrawRecordPart{Json: text[9:]}}
	}, func(ctx context.Context, c *client.Client, f record) (*draw.Record, error) {
		return c.DrawRecord(ctx, f.Event)
	}, func(f record) *draw.Record {
		f.Record.Drawn = true
		return &f.Record
	})
	reads(t, w, func(keys []holdfast.FrontendKey) []proto.Message { return single(convert.Keys(keys)) },
		func(ctx context.Context, c *client.Client, _ []holdfast.FrontendKey) ([]holdfast.FrontendKey, error) {
			return admin.Of(c).Keys(ctx)
		}, func(keys []holdfast.FrontendKey) []holdfast.FrontendKey { return keys })
}

// testPaymentReads covers the reads of payments and quotes.
func testPaymentReads(t *testing.T, w *wire) {
	type progress struct {
		Event    client.EventRef
		Progress holdfast.RefundProgress
	}
	reads(t, w, func(f progress) []proto.Message { return single(convert.Progress(f.Progress)) },
		func(ctx context.Context, c *client.Client, f progress) (holdfast.RefundProgress, error) {
			return c.Progress(ctx, f.Event)
		},
		func(f progress) holdfast.RefundProgress { return f.Progress })
	type book struct {
		Event    client.EventRef
		Page     *api.PaymentPage // filled with made-up values; testNode checks a real page
		At       holdfast.LogPosition
		Currency holdfast.Currency
		Ledger   fsm.Ledger
		Payment  fsm.PaymentView
		Ordered  bool
	}
	paid := func(f book) fsm.PaymentView {
		if !f.Ordered {
			f.Payment.Order = holdfast.OrderID{}
		}
		return f.Payment
	}
	reads(t, w, func(f book) []proto.Message {
		f.Page.LogPosition = convert.LogPosition(f.At)
		f.Page.Ledger, f.Page.Payments = convert.Ledger(f.Ledger, f.Currency), []*api.Payment{convert.Payment(paid(f))}
		return single(f.Page)
	}, func(ctx context.Context, c *client.Client, f book) (client.EventPayments, error) {
		return c.Payments(ctx, f.Event)
	}, func(f book) client.EventPayments {
		return client.EventPayments{ClusterIdentity: client.ClusterIdentity{Cluster: f.Page.Cluster,
			RestoreEpoch: holdfast.RestoreEpoch(f.Page.RestoreEpoch)}, Event: f.Event,
			WallClock: wallOf(f.Page.WallMs), Suspended: f.Page.Suspended, Ledger: ledgerOf(f.Currency, f.Ledger),
			Payments: []client.Payment{paymentOf(f.Event, paid(f))}, LogPosition: logPositionOf(f.At)}
	})
	type quote struct {
		Event  client.EventRef
		Hold   holdfast.HoldID
		Promo  holdfast.PromoCode
		At     holdfast.LogPosition
		Answer *api.QuoteResponse // filled with made-up values
	}
	reads(t, w, func(f quote) []proto.Message {
		f.Answer.LogPosition = convert.LogPosition(f.At)
		return single(f.Answer)
	}, func(ctx context.Context, c *client.Client, f quote) (client.Quote, error) {
		return c.Quote(ctx, f.Event, f.Hold, f.Promo)
	}, func(f quote) client.Quote {
		return client.Quote{ClusterIdentity: client.ClusterIdentity{Cluster: f.Answer.Cluster,
			RestoreEpoch: holdfast.RestoreEpoch(f.Answer.RestoreEpoch)}, LineItems: lineItemsOf(f.Answer.LineItems),
			Total: holdfast.Money{AmountMinor: f.Answer.TotalMinor,
				Currency: holdfast.Currency(f.Answer.Currency)},
			Refused: holdfast.Outcome(f.Answer.Refused), Attempt: holdfast.Attempt(f.Answer.Attempt), CaptureMethod: holdfast.CaptureMethod(f.Answer.Method),
			Mode: holdfast.PaymentMode(f.Answer.Mode), Account: f.Answer.Account, LogPosition: logPositionOf(f.At)}
	})
}
