package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/history"
)

// holdTimeMax is how long a hold request may take while hostile clients attack the frontends. On a slow machine,
// Responsive raises the limit to twice the slowest request outside any fault.
const holdTimeMax = time.Second

// recoveryTime is how long a fault, such as a crash or a partition, may still delay visitors after it has been healed.
const recoveryTime = 10 * time.Second

// Responsive checks that visitors can hold seats promptly while hostile clients attack the frontends. Requests during
// other faults or soon after them do not count, since such faults may delay everybody.
func Responsive(h *history.History) (found []Violation) {
	limit := holdTimeMax
	for _, one := range h.WebHolds {
		during := func(f history.Fault) bool { return one.Return >= f.From && one.Call <= f.Healed }
		if one.Error == "" && !slices.ContainsFunc(h.Faults, during) {
			limit = max(limit, 2*(one.Return-one.Call))
		}
	}
	for _, one := range h.WebHolds {
		took := one.Return - one.Call
		if names := attackDuring(h.Faults, &one, limit); names != nil && (one.Error != "" || took > limit) {
			found = append(found, Violation{"responsive", fmt.Sprintf("during %v a visitor who asked for a seat at %v waited %v: %s", names, one.Call, took, one.Error)})
		}
	}
	return found
}

// attackDuring looks for an attack by hostile clients that lasted from the start of the given request until its time
// limit, and returns the attack's fault names. It returns nil if there was no such attack, or if another fault may have
// delayed the request.
func attackDuring(faults []history.Fault, one *history.WebHold, limit time.Duration) (names []string) {
	for _, f := range faults {
		other := slices.ContainsFunc(f.Names, func(name string) bool { return !strings.HasPrefix(name, history.HostileFault) })
		switch {
		case other && one.Return >= f.From && one.Call <= f.Healed+recoveryTime:
			return nil
		case !other && one.Call >= f.From && one.Call+limit <= f.Healed:
			names = append(names, f.Names...)
		}
	}
	return names
}
