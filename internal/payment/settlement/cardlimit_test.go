package settlement_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

// However a payment reaches the shard, its card counts, and money for an order over the limit does not stay.
func TestEveryWayToAnOrderCountsTheCard(t *testing.T) {
	for _, capture := range []holdfast.CaptureMethod{holdfast.CaptureManual, holdfast.CaptureAutomatic} {
		for _, isLate := range []bool{false, true} {
			t.Run(fmt.Sprint(capture, " late ", isLate), func(t *testing.T) {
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
					if isLate {
						time.Sleep(10 * time.Minute)
						w.start()
					}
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
