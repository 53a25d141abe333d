package workload

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	organizerapi "github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/testbank"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// exchanges is a workload in which buyers and staff change purchases again and again, over two dates, while other staff
// refund their tickets. This file has the show and its final reports, exchanges_chain.go one purchase, and
// exchanges_bank.go the money that goes through the bank. check.Books judges them.
var exchanges = Workload{
	Name: "exchanges", NeedsShop: true,
	Start: func(ctx context.Context, e *Env) (_ Job, err error) {
		load := &exchangeLoad{
			show:  fmt.Sprintf("exchanges-%d-%d", e.Seed, e.Round),
			http:  &http.Client{Transport: e.Shop.Transport, Timeout: 10 * time.Second},
			books: history.Books{OrderFee: orderFee, Till: history.ByMethod{}},
		}
		if load.http.Transport == nil {
			load.http.Transport = &http.Transport{MaxIdleConnsPerHost: chainsAtOnce}
		}
		if err := load.openOffice(ctx, e); err != nil {
			return nil, err
		}
		for i, name := range []string{"exchanges", "exchanges-later"} {
			if load.dates[i], err = openEvent(ctx, e, name, load.specOfDate(e, i)); err != nil {
				return nil, err
			}
		}
		load.eventLoad = load.dates[0]
		load.startClients(chainsAtOnce, load.playChain)
		return load, nil
	},
}

const (
	chainsAtOnce = 4
	orderFee     = 200
	addOnSection = 3 // the last of exchangeSections
)

var exchangeSections = []string{"gallery", "stalls", "box", "parking"}

type exchangeLoad struct {
	*eventLoad // of the first date
	dates      [2]*eventLoad
	show       string
	http       *http.Client
	books      history.Books // guarded by mu

	office    organizerapi.Caller
	account   testbank.Account
	transfers []holdfast.HoldID // for which buyers have asked for a transfer; guarded by mu
}

// specOfDate gives the box another price on each date.
func (load *exchangeLoad) specOfDate(e *Env, date int) eventspec.Spec {
	windowMs := uint32(payWindow.Milliseconds())
	spec := eventspec.Spec{
		Organization: load.show,
		Seller:       eventspec.Seller{Name: "Hall Ltd", PayTo: "IBAN " + testbank.IBAN},
		HoldRules:    eventspec.HoldRules{HoldTTLMs: uint32(holdTTL.Milliseconds()), PayWindowMs: windowMs, SkipCoolDown: true},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: e.Shop.Account, PayAgainMs: windowMs,
			AutoCaptureWindowMs: windowMs, FeePerOrderMinor: orderFee, FeePerUnitMinor: 150, TaxBps: 1900, TaxIncluded: true,
			AllowInvoices: true, BankTransfer: true,
			Promos: []eventspec.Promo{{Code: eventspec.PromoOf(promoCode), Bps: 1000}}},
		Details: eventspec.Details{Show: load.show, Venue: eventspec.Venue{Name: "Hall"},
			Starts: eventspec.LocalTime{UnixMs: e.Began.AddDate(1, 0, date).Truncate(time.Minute).UnixMilli()}},
	}
	spec.TimeZone.Name = "UTC"
	spec.Exchanges.Enabled = true
	for i, priceMinor := range []int64{2000, 3500, 6000 + 700*int64(date), 800} {
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: exchangeSections[i], PriceMinor: priceMinor})
		spec.Sections = append(spec.Sections, eventspec.Section{Name: exchangeSections[i],
			Tier: eventspec.TierOf(holdfast.TierIndex(i)), Capacity: uint32(50 + 10*min(e.Length.Seconds(), 1000))})
	}
	spec.Tiers[addOnSection].AddOn = true
	spec.Tiers[addOnSection].PerOrderMax = 4
	return spec
}

// withScript gives play a script, whose commands are executed exactly once, and records how that has ended.
func (load *exchangeLoad) withScript(play func(*script)) {
	ctx, cancel := context.WithTimeout(context.Background(), load.Length+scriptOvertime)
	defer cancel()
	s := &script{Env: load.Env, ctx: ctx, event: load.event}
	play(s)
	load.mu.Lock()
	defer load.mu.Unlock()
	if errors.Is(s.err, errOutcomeLost) {
		load.books.OutcomeLost = true
	} else if s.err != nil {
		load.clientErrors = append(load.clientErrors, s.err)
	}
}

// addToTill records money that a cashier has taken or, if it is negative, paid out. method is 0 for the provider's money.
func (load *exchangeLoad) addToTill(method holdfast.PaymentMethod, minor int64) {
	load.mu.Lock()
	defer load.mu.Unlock()
	if method != 0 {
		load.books.Till[method.String()] += minor
	}
}

// Finish waits until all payments are settled, and then reads the purchases, the reports and the provider's records.
func (load *exchangeLoad) Finish(ctx context.Context) (*history.History, error) {
	defer load.http.CloseIdleConnections()
	h := &history.History{Head: load.head, Books: &load.books}
	s := &script{Env: load.Env, ctx: ctx, event: load.event}
	days := map[time.Time]bool{}
	load.importAll(s)
	load.endTransfers(s, days)
	// The end of a change on the second date can cause a refund on the first.
	h.Final.Settled = load.awaitSettled(ctx) && load.dates[1].awaitSettled(ctx) && load.awaitSettled(ctx)
	load.closeAccount(s)
	for i := range load.books.Purchases {
		p := &load.books.Purchases[i]
		h.Steps += len(p.Steps)
		readFinalPurchase(s, p, days)
	}
	s.retry("read the reports", func(ctx context.Context) error {
		return errors.Join(load.readLedger(ctx, days), load.readCashReports(ctx, days), load.readSales(ctx))
	})
	charges, err := load.Shop.Payments()
	s.fail("read the provider's records", err)
	for _, date := range load.dates {
		differences, err := load.Shop.Reconcile(ctx, date.event.Name)
		s.fail("reconcile", err)
		h.Differences = append(h.Differences, differences...)
		for _, charge := range charges {
			if charge.Event == date.event.ID {
				h.Charges = append(h.Charges, charge)
			}
		}
	}
	return h, errors.Join(append(load.clientErrors, s.err)...)
}

// readPurchase returns a purchase without orders if its sale has not happened.
func readPurchase(s *script, name string) (p holdfast.Purchase) {
	s.retry("read the purchase", func(ctx context.Context) error {
		id, err := holdfast.ParseOrderID(name)
		if err != nil {
			return err
		}
		p, err = s.Client.GetPurchase(ctx, s.event, id)
		if errors.Is(err, holdfast.NotFound) {
			return nil
		}
		return err
	})
	return p
}

// readFinalPurchase also adds the days on which the purchase has booked something, as faults move the shard's clock.
func readFinalPurchase(s *script, p *history.Purchase, days map[time.Time]bool) {
	p.Paid = map[string]int64{}
	for _, o := range readPurchase(s, p.ID).Orders {
		p.Paid[o.ID.String()] = o.Balance.PaidMinor
		for _, t := range o.Tickets {
			if t.Valid() && !t.AddOn {
				p.Valid++
			}
		}
		for _, payment := range o.Payments {
			days[payment.At.UTC().Truncate(24*time.Hour)] = true
		}
		for _, refund := range o.RefundsIn(holdfast.RefundIsPaid) {
			days[refund.PaidAt.UTC().Truncate(24*time.Hour)] = true
		}
		for _, entry := range o.Entries {
			days[entry.At.UTC().Truncate(24*time.Hour)] = true
			for _, part := range entry.Parts {
				if part.Kind == holdfast.PartOrderFee && entry.Kind != holdfast.LedgerRefund {
					p.OrderFees += part.Amounts.Total()
				}
			}
		}
	}
}

func (load *exchangeLoad) readLedger(ctx context.Context, days map[time.Time]bool) error {
	months := map[holdfast.Period]bool{}
	for day := range days {
		months[holdfast.Period(day.Format(holdfast.MonthLayout))] = true
	}
	load.books.Ledger = history.ByMethod{}
	for month := range months {
		ledger, err := report.Ledger(ctx, load.Client, query.PeriodRequest{Period: month, Show: load.show})
		if err != nil {
			return err
		}
		for _, total := range ledger.Totals {
			load.books.Ledger[total.By] += total.BalanceMinor
		}
	}
	return nil
}

func (load *exchangeLoad) readCashReports(ctx context.Context, days map[time.Time]bool) error {
	load.books.CashReport = history.ByMethod{}
	for day := range days {
		totals, err := report.CashReport(ctx, load.Client, day, load.dates[0].event, load.dates[1].event)
		if err != nil {
			return err
		}
		for _, total := range totals {
			if total.By != holdfast.SoldByInvoice.String() { // its money counts when it is paid
				load.books.CashReport[total.By] += total.NetMinor()
			}
		}
	}
	return nil
}

func (load *exchangeLoad) readSales(ctx context.Context) error {
	b := &load.books
	b.Sales = history.ByMethod{}
	b.Payout = 0
	b.Statement = 0
	for _, date := range load.dates {
		sales, err := report.Sales(ctx, load.Client, date.event)
		if err != nil {
			return err
		}
		for _, total := range sales.PaymentMethods {
			b.Sales[total.By] += total.RevenueMinor
		}
		b.Payout += sales.Balance.ProviderMinor
		statement, err := conn.Ask(ctx, load.Client, date.event, query.Statement, query.StatementRequest{})
		if err != nil {
			return err
		}
		b.Statement += statement.RevenueMinor
	}
	return nil
}
