package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// holdTimeMax is how long a hold request may take while hostile clients attack the frontends. On a slow machine, the
// Responsive check raises this limit to twice the duration of the slowest request made while no fault was active.
const holdTimeMax = time.Second

// recoveryTime is how long a fault, such as a crash or a partition, may still delay visitors after it has been healed.
const recoveryTime = 10 * time.Second

// Responsive checks that visitors can hold seats promptly while hostile clients attack the frontends. Requests during
// other faults or soon after them do not count, since such faults may delay everybody.
func Responsive(h *history.History) (found []Violation) {
	limit := holdTimeMax
	for _, request := range h.WebHolds {
		during := func(f history.Fault) bool { return request.Return >= f.From && request.Call <= f.Healed }
		if request.Error == "" && !slices.ContainsFunc(h.Faults, during) {
			limit = max(limit, 2*(request.Return-request.Call))
		}
	}
	for _, request := range h.WebHolds {
		took := request.Return - request.Call
		if names := attackDuring(h.Faults, &request, limit); names != nil && (request.Error != "" || took > limit) {
			found = append(found, Violation{
				"responsive",
				fmt.Sprintf("during %v a visitor who asked for a seat at %v waited %v: %s",
					names, request.Call, took, request.Error),
			})
		}
	}
	return found
}

// attackDuring returns the names of the attacks by hostile clients that lasted for the request's whole time limit,
// counted from its start. It returns nil if there were none, or if a different kind of fault may have delayed the
// request.
func attackDuring(faults []history.Fault, request *history.WebHold, limit time.Duration) (names []string) {
	for _, f := range faults {
		other := slices.ContainsFunc(f.Names, func(name string) bool {
			return !strings.HasPrefix(name, history.HostileFaultPrefix)
		})
		switch {
		case other && request.Return >= f.From && request.Call <= f.Healed+recoveryTime:
			return nil
		case !other && request.Call >= f.From && request.Call+limit <= f.Healed:
			names = append(names, f.Names...)
		}
	}
	return names
}
