package sim

import (
	"log/slog"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// RunInBubble runs a plan in a testing/synctest bubble, where time is simulated.
func RunInBubble(t *testing.T, p Plan, sabotage Sabotage, logger *slog.Logger) (r *Report) {
	testcluster.InBubble(t, func(*testing.T) { r = Run(p, sabotage, logger) })
	return r
}
