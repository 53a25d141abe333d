package rpc

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file answers the reads by day and by month. The state machine cannot, because it knows no time zones.

const receiptsPerPage = 256

// calendar names the days or months of times. It remembers its last answer, because bookings come sorted by time.
type calendar struct {
	layout string // for time.Format
	ms     int64
	zone   string
	name   string
}

func (c *calendar) nameOf(ms int64, zone string) string {
	if c.name == "" || c.ms != ms || c.zone != zone {
		*c = calendar{c.layout, ms, zone, timezone.In(ms, zone).Format(c.layout)}
	}
	return c.name
}

// addUpBookings calls add for the shard's bookings between two times, and returns the shard's wall clock too.
func addUpBookings[A any](r *reading, c *query.Call, organization string, from, until time.Time,
	add func(*A, *fsm.Booking)) (part query.Part[A], wallMs int64, err error) {
	var state *fsm.StateView
	if state, r.at, err = r.node.StateView(r.ctx, c.Shard, c.Stale); err != nil {
		return part, 0, err
	}
	defer state.Release()
	bookings, part, err := fsm.Bookings[A](state, c, organization, from.UnixMilli(), until.UnixMilli())
	if err != nil {
		return part, 0, err
	}
	var b fsm.Booking
	for b = range bookings {
		add(&part.Answer, &b)
	}
	return part, state.WallMs(), nil
}

func (r *reading) ledger(c *query.Call, q query.PeriodRequest) (query.Part[query.LedgerPart], error) {
	from, until := q.Period.Span()
	months := calendar{layout: holdfast.MonthLayout}
	shows := map[holdfast.EventID]string{}
	part, wallMs, err := addUpBookings(r, c, q.Organization, from, until, func(l *query.LedgerPart, b *fsm.Booking) {
		month := holdfast.Period(months.nameOf(b.AtMs, b.TimeZone))
		isInLedger := b.HasDocuments || b.ReclassifiedMinor != 0
		if !isInLedger || !q.Period.Has(month) || cmp.Or(q.Show, b.Show) != b.Show {
			return
		}
		shows[b.Event] = b.Show
		if b.SalesMinor != 0 || b.CreditsMinor != 0 || b.TaxMinor != 0 || b.ReclassifiedMinor != 0 {
			gross := b.SalesMinor + b.CreditsMinor
			total := view.LedgerTotal{Month: month, Test: b.Test, Currency: b.Currency, By: b.By.String(), TaxBps: b.TaxBps,
				Donation: b.IsDonation, ReclassifiedMinor: b.ReclassifiedMinor, BalanceMinor: gross + b.ReclassifiedMinor}
			if b.ForVouchers {
				total.VouchersMinor = gross
			} else {
				total.AddAmounts(view.LedgerTotal{SalesMinor: b.SalesMinor, CreditsMinor: b.CreditsMinor, NetMinor: gross - b.TaxMinor,
					TaxMinor: b.TaxMinor, GrossMinor: gross})
			}
			l.Totals.Add(total)
		}
	})
	part.Answer.WallMs = wallMs
	part.Answer.Events = slices.Sorted(maps.Keys(shows))
	part.Answer.Shows = slices.Compact(slices.Sorted(maps.Values(shows)))
	return part, err
}

// addUpDays calls add for the bookings of the days that q names. zoneOf says in which time zone a booking counts.
func addUpDays[A any](r *reading, c *query.Call, q query.DaysRequest, zoneOf func(*fsm.Booking) string,
	add func(_ *A, _ *fsm.Booking, day string)) (query.Part[A], error) {
	first := time.Unix(int64(q.First)*86_400, 0).UTC()
	end := first.AddDate(0, 0, int(q.Count))
	firstName := first.Format(time.DateOnly)
	endName := end.Format(time.DateOnly)
	days := calendar{layout: time.DateOnly}
	part, _, err := addUpBookings(r, c, q.Organization, first.AddDate(0, 0, -1), end.AddDate(0, 0, 1),
		func(answer *A, b *fsm.Booking) {
			if day := days.nameOf(b.AtMs, zoneOf(b)); day >= firstName && day < endName {
				add(answer, b, day)
			}
		})
	return part, err
}

func (r *reading) dailySales(c *query.Call, q query.DaysRequest) (query.Part[view.DayTotals], error) {
	asInLedger := func(b *fsm.Booking) string { return b.TimeZone }
	return addUpDays(r, c, q, asInLedger, func(totals *view.DayTotals, b *fsm.Booking, day string) {
		total := view.DayTotal{Orders: int(b.Orders), Tickets: int(b.Tickets), TicketsBack: int(b.TicketsBack),
			SalesMinor: b.SalesMinor, CreditsMinor: b.CreditsMinor, GrossMinor: b.SalesMinor + b.CreditsMinor}
		if total != (view.DayTotal{}) && !b.ForVouchers {
			total.Day = day
			total.Test = b.Test
			total.Currency = b.Currency
			if q.ByShow {
				total.Show = b.Show
			}
			totals.Add(total)
		}
	})
}

func (r *reading) eventsWithCashReport(c *query.Call, q query.DaysRequest) (query.Part[[]holdfast.EventID], error) {
	asInCashReport := func(b *fsm.Booking) string { return b.EventTimeZone }
	part, err := addUpDays(r, c, q, asInCashReport, func(events *[]holdfast.EventID, b *fsm.Booking, _ string) {
		if b.ByStaff {
			*events = append(*events, b.Event)
		}
	})
	slices.Sort(part.Answer)
	part.Answer = slices.Compact(part.Answer)
	return part, err
}

func (r *reading) receipts(c *query.Call, q query.PeriodRequest, send func([]holdfast.Receipt) error) (err error) {
	var state *fsm.StateView
	var spec *eventspec.Spec
	state, r.at, err = r.node.ReadWithView(r.ctx, c.Shard, c.Stale, func(m *fsm.Machine) { spec = m.Spec(c.Event) })
	if err != nil {
		return err
	}
	defer state.Release()
	if spec == nil {
		return query.NotFound("event", c.Event)
	}
	return query.InPages(func(yield func(holdfast.Receipt) bool) {
		if cmp.Or(q.Organization, spec.Organization) != spec.Organization || q.Show != "" && q.Show != spec.ShowName() {
			return
		}
		from, until := q.Period.Span()
		months := calendar{layout: holdfast.MonthLayout}
		for receipt := range state.Receipts(c.Event, from.UnixMilli(), until.UnixMilli(), c.Pause) {
			month := holdfast.Period(months.nameOf(receipt.At.UnixMilli(), receipt.TimeZone))
			if q.Period.Has(month) && !yield(receipt) {
				return
			}
		}
	}, receiptsPerPage, nil, send)
}
