package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/voucherworker"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// vouchers is a workload in which the buyers of two shows race for a few balances, and take refunds as credit. check.Vouchers judges
// the final state, so a step may be repeated with a new command id.
var vouchers = Workload{
	Name: "vouchers",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		load := &voucherLoad{Env: e}
		s := &script{Env: e, ctx: ctx}
		load.openEvents(s)
		for range contestedVouchers {
			load.buyVoucher(s)
		}
		return load, load.start(s)
	},
}

const (
	voucherBuyers = 6
	// contestedVouchers is the number of vouchers from which all buyers choose at any time.
	contestedVouchers = 3
	// The prices are such that a voucher's last use needs a card.
	voucherValue       = 7000
	voucherTicketPrice = 2000
	voucherHoldMs      = 2000
	voucherPause       = 200 * time.Millisecond
)

type voucherLoad struct {
	*Env
	shop       holdfast.EventRef
	shows      [2]holdfast.EventRef
	buyers     Job
	stopWorker func()

	mu     sync.Mutex
	wallet []holdfast.TicketID // vouchers that may have a balance, oldest first
	sold   []holdfast.OrderID
	record history.Vouchers
}

func (load *voucherLoad) openEvents(s *script) {
	organization := fmt.Sprintf("vouchers-%d-%d", s.Seed, s.Round)
	s.step("add the organization", func(ctx context.Context) error {
		return s.admin().PutOrganization(ctx, holdfast.Organization{Name: organization})
	})
	open := func(name string, priceMinor int64, isShop bool) holdfast.EventRef {
		spec := s.scriptSpec(name, 0)
		spec.Organization = organization
		spec.Vouchers.Enabled = isShop
		spec.Tiers[0].PriceMinor = priceMinor
		spec.Sections = []eventspec.Section{{Name: "all", Tier: eventspec.TierOf(0), Capacity: 20_000}}
		if !isShop {
			spec.HoldRules.HoldTTLMs = voucherHoldMs
			spec.HoldRules.PayWindowMs = voucherHoldMs
		}
		s.create(spec)
		s.expect("the sale opens", s.try(s.event, &command.SetSale{State: holdfast.SaleOpen}), true)
		return s.event
	}
	load.shop = open("voucher-shop", voucherValue, true)
	for i := range load.shows {
		load.shows[i] = open(fmt.Sprint("voucher-show", i+1), voucherTicketPrice, false)
	}
}

// attempt is step for a call that may be refused. It reports whether the call has succeeded.
func (s *script) attempt(what string, f func(context.Context) error) (isDone bool) {
	s.step(what, func(ctx context.Context) error {
		err := f(ctx)
		isDone = err == nil
		refusal, isRefusal := errors.AsType[*holdfast.Refusal](err)
		switch {
		case isRefusal && retry.OutsideValidity(refusal.Outcome):
			return &holdfast.Error{Kind: holdfast.Unavailable, Message: refusal.Outcome.String()}
		case isRefusal, errors.Is(err, holdfast.NotFound):
			return nil
		}
		return err
	})
	return isDone
}

// try is attempt for a command. Each repeat has a new id.
func (s *script) try(event holdfast.EventRef, cmd command.Command) bool {
	return s.attempt(command.KindOfCommand(cmd).String(), func(ctx context.Context) error {
		*cmd.Head() = command.Header{}
		_, err := conn.Of(s.Client).Submit(ctx, event, cmd)
		return err
	})
}

var oneTicket = []client.Selection{client.General{Count: 1}}

func (load *voucherLoad) buyVoucher(s *script) {
	var h holdfast.Hold
	isHeld := s.attempt("hold a voucher", func(ctx context.Context) (err error) {
		h, err = s.Client.StaffHold(ctx, client.StaffHoldRequest{Event: load.shop, Selections: oneTicket})
		return err
	})
	if isHeld && s.try(load.shop, &command.Sell{Hold: h.ID, SaleKind: holdfast.SoldForCash, Amount: euroCents(voucherValue)}) {
		load.keep(holdfast.TicketID{Order: h.ID.Order(), Number: 1})
	}
}

func (load *voucherLoad) keep(id holdfast.TicketID) {
	load.mu.Lock()
	defer load.mu.Unlock()
	if !slices.Contains(load.wallet, id) {
		load.wallet = append(load.wallet, id)
	}
}

// start starts the buyers, unless the preparation has failed. It adds a worker to those of the frontends, if there are any.
func (load *voucherLoad) start(prepared *script) error {
	if prepared.err != nil {
		return prepared.err
	}
	worker, err := paymentworker.New(prepared.ctx, paymentworker.Config{Client: load.Client, Name: "vouchers",
		Handlers: voucherworker.Worker{Client: load.Client}.Handlers(nil)})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = worker.Run(ctx) }) // effects that are left undone fail the checks
	load.stopWorker = func() {
		cancel()
		running.Wait()
		worker.Close()
	}

	load.record.Acknowledged = map[string]int64{}
	var buyers []func(*script)
	for i := range voucherBuyers {
		random := rand.New(rand.NewPCG(load.Seed, uint64(load.Round)<<32|uint64(i)))
		buyers = append(buyers, func(s *script) {
			s.event = load.shows[i%len(load.shows)]
			for s.err == nil && !s.shouldStop() {
				load.checkOut(s, random)
				if random.IntN(2) == 0 {
					load.refund(s, random)
				}
				s.rest(time.Duration(random.ExpFloat64() * float64(voucherPause)))
			}
		})
	}
	load.buyers = startScripts(load.Env, "vouchers", 10*time.Millisecond, buyers...)
	return nil
}

// checkOut holds a ticket and enters a voucher. It then leaves, removes the voucher, or pays.
func (load *voucherLoad) checkOut(s *script, random *rand.Rand) {
	load.mu.Lock()
	contested := slices.Clone(load.wallet[:min(len(load.wallet), contestedVouchers)])
	load.mu.Unlock()
	if len(contested) < contestedVouchers {
		load.buyVoucher(s)
		return
	}
	basket := client.VoucherRequest{Event: s.event, Voucher: contested[random.IntN(len(contested))],
		LimitMinor: []int64{0, 500 + random.Int64N(voucherTicketPrice)}[random.IntN(2)]}
	isHeld := s.attempt("hold", func(ctx context.Context) error {
		basket.Buyer = holdfast.BuyerOf(fmt.Sprint(random.Uint64()))
		h, err := s.Client.Hold(ctx, client.HoldRequest{Event: s.event, Buyer: basket.Buyer, Selections: oneTicket})
		basket.Hold = h.ID
		return err
	})
	if !isHeld {
		return
	}
	if !s.attempt("enter a voucher", func(ctx context.Context) error { return s.Client.ApplyVoucher(ctx, basket) }) {
		load.discardIfEmpty(s, basket.Voucher)
		return
	}
	switch random.IntN(8) {
	case 0:
	case 1:
		s.attempt("remove the voucher", func(ctx context.Context) error { return s.Client.RemoveVoucher(ctx, basket) })
	default:
		load.pay(s, basket)
	}
}

func (load *voucherLoad) discardIfEmpty(s *script, id holdfast.TicketID) {
	s.attempt("read the voucher", func(ctx context.Context) error {
		v, err := s.Client.GetVoucher(ctx, id)
		isReserved := slices.ContainsFunc(v.Charges, func(c holdfast.VoucherCharge) bool { return !c.IsSettled })
		if err == nil && !isReserved && (v.BalanceMinor <= 0 || len(v.Charges) >= holdfast.ChargesPerVoucherMax) {
			load.mu.Lock()
			defer load.mu.Unlock()
			load.wallet = slices.DeleteFunc(load.wallet, func(other holdfast.TicketID) bool { return other == id })
		}
		return err
	})
}

func (load *voucherLoad) pay(s *script, basket client.VoucherRequest) {
	var h holdfast.Hold
	s.attempt("read the hold", func(ctx context.Context) (err error) {
		h, err = s.Client.GetHold(ctx, s.event, basket.Hold)
		return err
	})
	part := holdfast.VouchersMinor(h.Vouchers)
	if part == 0 { // the hold has expired
		return
	}
	sale := &command.Sell{Hold: h.ID, SaleKind: holdfast.SoldWithoutCharge, Amount: euroCents(voucherTicketPrice - part)}
	if part < voucherTicketPrice {
		// The sale follows a refusal too: an earlier try may have begun the payment, and no provider would end it.
		s.try(s.event, &command.BeginPayment{Buyer: basket.Buyer, Hold: h.ID, Attempt: 1, Amount: sale.Amount, Capture: holdfast.CaptureAutomatic})
		sale = &command.Sell{Hold: h.ID, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: sale.Amount,
			Payment: purchase{hold: h.ID}.payment(), Mode: holdfast.ModeTest, Account: scriptAccount}
	}
	if s.try(s.event, sale) {
		load.mu.Lock()
		defer load.mu.Unlock()
		load.sold = append(load.sold, h.ID.Order())
		load.record.Acknowledged[h.ID.Order().String()] = part
	}
}

// refund gives credit for some earlier order, or for a part of it.
func (load *voucherLoad) refund(s *script, random *rand.Rand) {
	load.mu.Lock()
	sold := load.sold
	load.mu.Unlock()
	if len(sold) == 0 {
		return
	}
	cmd := &command.Refund{Order: sold[random.IntN(len(sold))], Reason: holdfast.RefundOrganizer, AsCredit: true}
	if random.IntN(3) > 0 {
		cmd.NoTickets = true
		cmd.Amount = euroCents(100 + random.Int64N(voucherTicketPrice/2))
	}
	show := holdfast.EventRef{ID: cmd.Order.Event()}
	if !s.try(show, cmd) {
		return
	}
	s.retry("find the credit", func(ctx context.Context) error {
		order, err := s.Client.GetOrder(ctx, show, cmd.Order)
		if err != nil || len(order.Refunds) == 0 {
			return err
		}
		last := order.Refunds[len(order.Refunds)-1]
		credit, err := voucher.CreditOf(ctx, s.Client, load.shop.ID, order.ID, last.Number)
		if err == nil && last.Method == holdfast.ByVoucher {
			load.keep(credit.ID)
		}
		return err
	})
}

func (load *voucherLoad) Wait() { load.buyers.Wait() }

// Resume does what "holdfast payments resume" does for vouchers. The new buyers also spend and refund what the restore has left.
func (load *voucherLoad) Resume(ctx context.Context, e *Env) (Job, error) {
	next := &voucherLoad{Env: e, shop: load.shop, shows: load.shows}
	s := &script{Env: e, ctx: ctx}
	s.step("reconcile", func(ctx context.Context) error {
		var events []view.Event
		for _, ref := range load.events() {
			event, err := s.Client.Event(ctx, ref)
			if err != nil {
				return err
			}
			events = append(events, event)
		}
		repairs, err := voucherworker.Worker{Client: s.Client}.Reconcile(ctx, events)
		for _, r := range repairs {
			if r.Finding == voucherworker.VoucherLost {
				next.record.Lost = append(next.record.Lost, holdfast.TicketID{Order: r.Voucher, Number: 1}.String())
			}
		}
		return err
	})
	s.step("resume", func(ctx context.Context) error {
		suspended, err := s.admin().SuspendedShards(ctx)
		for shard, epoch := range suspended {
			err = errors.Join(err, s.admin().SetRestoreEpoch(ctx, shard, epoch, true))
		}
		return err
	})
	for _, o := range s.ordersOf(load.shop) {
		if o.Tickets[0].IsUsableVoucher() {
			next.keep(o.TicketID(o.Tickets[0]))
		}
	}
	for _, o := range s.ordersOf(load.shows[:]...) {
		next.sold = append(next.sold, o.ID)
	}
	return next, next.start(s)
}

func (load *voucherLoad) events() []holdfast.EventRef {
	return append([]holdfast.EventRef{load.shop}, load.shows[:]...)
}
