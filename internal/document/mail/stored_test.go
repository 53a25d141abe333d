package mail

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// TestMessageIDsAreStable checks that the Message-ID of a receipt is the same as in earlier versions. Email programs use
// it to detect duplicates, even after an upgrade.
func TestMessageIDsAreStable(t *testing.T) {
	const want = "receipt.0fc9edd71287150a2a0be5f3"
	about := ordersummary.Notification{Effect: 7, Order: holdfast.OrderID{1, 2}, Reason: holdfast.NotificationPaid}
	if got := messageID(about); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
