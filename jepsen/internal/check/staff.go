package check

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// removalDelayMax is how long a node may still serve a user who was removed.
const removalDelayMax = 10 * time.Second

// Staff checks that no valid request of staff was refused for good, and that a removed user got nothing. Any request may
// fail with an error that asks for a retry.
func Staff(h *history.History) (found []Violation) {
	for _, r := range h.StaffRequests {
		removed := r.RemovedAt != 0
		switch {
		case !removed && r.Answer == history.AnswerRefused:
			found = append(found, Violation{"staff",
				fmt.Sprintf("a valid %s of %s at %v was refused: %s", r.Kind, r.User, r.Call, r.Error)})
		case removed && r.Answer == history.AnswerOK && r.Call > r.RemovedAt+removalDelayMax:
			found = append(found, Violation{"staff",
				fmt.Sprintf("%s was removed at %v, but a %s at %v was accepted", r.User, r.RemovedAt, r.Kind, r.Call)})
		}
	}
	return found
}
