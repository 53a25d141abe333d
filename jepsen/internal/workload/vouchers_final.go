package workload

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// This file reads the final state of the workload "vouchers".

// voucherSettleMax is how long holds may take to expire and effects to be done. It outlasts the lease of a worker that has died.
const voucherSettleMax = 3 * time.Minute

func (load *voucherLoad) Finish(ctx context.Context) (*history.History, error) {
	defer load.stopWorker()
	h, err := load.buyers.Finish(ctx)
	ctx, cancel := context.WithTimeout(ctx, voucherSettleMax+time.Minute)
	defer cancel()
	s := &script{Env: load.Env, ctx: ctx, event: load.shop}
	for deadline := s.now() + voucherSettleMax; s.err == nil && s.now() < deadline && !load.isSettled(s); {
		time.Sleep(500 * time.Millisecond)
	}

	shards := map[holdfast.ShardID]bool{}
	for _, event := range load.events() {
		shards[event.Shard] = true
	}
	load.record.Shards = len(shards)
	for _, o := range s.ordersOf(load.shop) {
		load.recordVoucher(s, &o)
	}
	for _, o := range s.ordersOf(load.shows[:]...) {
		load.recordOrder(s, &o)
	}
	if s.err == nil {
		h.Vouchers = &load.record
	}
	return h, errors.Join(err, s.err)
}

func (s *script) ordersOf(events ...holdfast.EventRef) (all []holdfast.Order) {
	s.retry("read the orders", func(ctx context.Context) error {
		all = nil
		for _, event := range events {
			for o, err := range s.Client.Orders(ctx, event) {
				if err != nil {
					return err
				}
				all = append(all, o)
			}
		}
		return nil
	})
	return all
}

// isSettled reports whether nothing is reserved, and the workers have nothing left to do for the shop.
func (load *voucherLoad) isSettled(s *script) (isSettled bool) {
	if slices.ContainsFunc(s.ordersOf(load.shop), func(o holdfast.Order) bool { return o.Tickets[0].Voucher.ReservedMinor > 0 }) {
		return false
	}
	s.retry("read the effects", func(ctx context.Context) error {
		for _, show := range load.shows {
			for e, err := range s.Client.Effects(ctx, show) {
				// Such an effect waits for an operator.
				isLost := slices.Contains(load.record.Lost, e.Voucher.String())
				if err != nil || e.Kind.IsOfVoucher() && !isLost {
					return err
				}
			}
		}
		isSettled = true
		return nil
	})
	return isSettled
}

func (load *voucherLoad) recordVoucher(s *script, o *holdfast.Order) {
	var v holdfast.Voucher
	s.retry("read a voucher", func(ctx context.Context) (err error) {
		v, err = s.Client.GetVoucher(ctx, o.TicketID(o.Tickets[0]))
		return err
	})
	found := history.Voucher{ID: v.ID.String(), Value: v.ValueMinor, IsCredit: o.SaleKind == holdfast.SoldAsCredit, Charges: map[string]int64{}}
	for _, c := range v.Charges {
		switch {
		case c.Use == voucher.Withdrawal(v.ID):
			found.IsWithdrawn = true
		case !c.IsSettled:
			found.Reserved += c.AmountMinor
		case c.AmountMinor != 0:
			found.Charges[hex.EncodeToString(c.Use[:])] += c.AmountMinor
		}
	}
	load.record.Vouchers = append(load.record.Vouchers, found)
}

func (load *voucherLoad) recordOrder(s *script, o *holdfast.Order) {
	for _, p := range o.Payments {
		if p.Method == holdfast.ByVoucher {
			load.record.Spends = append(load.record.Spends, history.VoucherSpend{Order: o.ID.String(), Voucher: p.Voucher.String(),
				Use: hex.EncodeToString(p.VoucherUse[:]), Amount: p.AmountMinor, WithCard: o.SaleKind == holdfast.SoldByPayment})
		}
	}
	for _, r := range o.Refunds {
		if r.Method != holdfast.ByVoucher {
			continue
		}
		var credit voucher.Credit
		s.retry("find the credit", func(ctx context.Context) (err error) {
			credit, err = voucher.CreditOf(ctx, s.Client, load.shop.ID, o.ID, r.Number)
			return err
		})
		load.record.Refunds = append(load.record.Refunds,
			history.VoucherRefund{Order: o.ID.String(), Number: r.Number, Amount: r.AmountMinor, Credit: credit.ID.String()})
	}
}
