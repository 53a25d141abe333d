package present

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// DateName names one date of a show in a sentence or a bill: by its title, and when it starts.
func DateName(p *server.PageRequest, spec *eventspec.Spec) string {
	head := EventHeadOf(p, spec)
	if head.When == "" {
		return head.Title
	}
	return head.Title + " · " + head.When
}
