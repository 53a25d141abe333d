package paymentworker_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

func holdBackEffects(_ context.Context, step string) error {
	if strings.HasPrefix(step, "begin ") {
		return errors.New("not yet")
	}
	return nil
}

// However a payment reaches the shard, its card counts, and money for an order over the limit does not stay.
func TestEveryWayToAnOrderCountsTheCard(t *testing.T) {
	for _, capture := range []holdfast.CaptureMethod{holdfast.CaptureManual, holdfast.CaptureAutomatic} {
		for _, way := range []string{"in time", "late, by an effect", "late, by a check"} {
			isLate := way != "in time"
			t.Run(fmt.Sprint(capture, " ", way), func(t *testing.T) {
				inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
					w.event = w.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
						s.Name = "limited"
						s.HoldRules.SeatsPerBuyer = 2
					}))
					first := w.buy(2, "pm_card_visa_1")
					sameCard := w.begin(2, 2, capture)
					otherCard := w.begin(3, 2, capture)
					if isLate {
						w.halt()
					}
					w.pay(sameCard, "pm_card_visa_1")
					w.pay(otherCard, "pm_card_visa_2")
					if way == "late, by a check" {
						// A second attempt lets the hold expire without waiting for the first.
						second := sameCard
						w.must(w.attempt(w.ctx, &second, 2, holdfast.CaptureManual))
					}
					if isLate {
						time.Sleep(10 * time.Minute)
						w.onStep(holdBackEffects)
						w.start()
					}
					if way == "late, by a check" {
						_, err := w.worker.CheckStatus(w.ctx, sameCard.paying.Ref, sameCard.quote.ClusterIdentity)
						w.must(err)
					}
					w.onStep(nil)
					w.settled(time.Hour)
					w.wantOrder(first, holdfast.OrderPaid)
					w.wantOrder(sameCard, 0)
					if !isLate || capture == holdfast.CaptureAutomatic {
						w.wantOrder(otherCard, holdfast.OrderPaid)
					}
				})
			})
		}
	}
}
