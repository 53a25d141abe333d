package organize

import (
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() {
	screen(drawRetried)
	screen(drawMarkedRefund)
}

func drawRetried(w io.Writer, o organizer.RetriedEffects) {
	if len(o.Effects) == 0 {
		console.Row(w, "nothing is dead-lettered")
	}
	for _, e := range o.Effects {
		console.Row(w, e, "will be tried again")
	}
}

func drawMarkedRefund(w io.Writer, o organizer.MarkedRefund) {
	console.Row(w, o.Effect, "is completed: the money was returned by other means, "+o.Reference)
}
