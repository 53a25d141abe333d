package paymentworker

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A check that began before the buyer paid says nothing about the payment now, so only a sale is shared.
func TestConcurrentChecksShareOnlyASale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c SharedChecks
		var checking sync.WaitGroup
		fetches := 0
		sold := make([]bool, 4)
		for i := range sold {
			checking.Go(func() {
				result, _ := c.run(t.Context(), "pi_1", func() (CheckResult, error) {
					time.Sleep(time.Second)
					fetches++
					if fetches == 1 {
						return CheckResult{Pending: true}, nil
					}
					return CheckResult{Order: &holdfast.Order{}}, nil
				})
				sold[i] = result.Order != nil
			})
			synctest.Wait()
		}
		checking.Wait()
		if fetches != 2 || sold[0] || !sold[1] || !sold[2] || !sold[3] {
			t.Errorf("%d fetches; the callers saw a sale: %v", fetches, sold)
		}
		if !c.recentlySold("pi_1") || c.recentlySold("pi_2") {
			t.Error("the wrong payment counts as sold")
		}
		time.Sleep(2 * soldPeriod)
		if c.recentlySold("pi_1") {
			t.Error("the sale is never forgotten")
		}
	})
}
