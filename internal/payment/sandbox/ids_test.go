package sandbox_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

// A shop that was restored, or whose sandbox has no journal, still has the payments of the earlier sandbox.
func TestASandboxThatHasLostItsPaymentsRepeatsNoID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		earlier := open(t, sandbox.Config{})
		time.Sleep(time.Second)
		later := open(t, sandbox.Config{})
		first := earlier.create(earlier.intent(10_00))
		if again := later.create(later.intent(10_00)); again.Ref == first.Ref {
			t.Errorf("both payments are %v", first.Ref)
		}
	})
}
