package capacity

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
)

// An onSale is the dates of a show that go on sale together.
type onSale struct {
	dates, tickets int
	queue          eventspec.QueueRules
}

// largestOnSale returns the dates with the most tickets behind one waiting room. Without a waiting room, all dates count.
// It leaves out dates that are over or cancelled, unless all are.
func largestOnSale(dates []eventspec.Spec, now time.Time) (largest onSale) {
	coming := slices.DeleteFunc(slices.Clone(dates), func(date eventspec.Spec) bool {
		return date.IsOver(now.UnixMilli()) || date.Status == eventspec.StatusCancelled
	})
	if len(coming) > 0 {
		dates = coming
	}
	for i := range dates {
		sale := onSale{queue: dates[i].Queue}
		for j := range dates {
			if !sale.queue.Enabled || i == j || eventplan.ShareWaitingRoom(&dates[i], &dates[j]) {
				sale.dates++
				sale.tickets += dates[j].Capacity()
			}
		}
		if sale.tickets > largest.tickets {
			largest = sale
		}
	}
	return largest
}
