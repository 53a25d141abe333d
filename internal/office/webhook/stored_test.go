package webhook

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// TestMessageIDsAreStable checks that the id of a notification is the same as in earlier versions. Organizers' servers
// use it to detect duplicates, even after an upgrade.
func TestMessageIDsAreStable(t *testing.T) {
	const want = "msg_0b3dc4470a9056449bf22d8b88095114"
	about := ordersummary.Notification{Effect: 7, Order: holdfast.OrderID{1, 2}, Reason: holdfast.NotificationPaid}
	if got := messageID(about); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
