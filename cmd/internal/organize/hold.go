package organize

import (
	"io"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

func init() {
	screen(drawHold)
	screen(func(w io.Writer, h organizer.ReleasedHold) { console.Row(w, h.Hold, h.State) })
}

func drawHold(w io.Writer, o organizer.Hold) {
	console.Row(w, "hold", o.Hold)
	console.Row(w, "event", o.Event)
	console.Row(w, "buyer", o.Buyer)
	console.Row(w, "state", o.State)
	console.Row(w, "amount", console.Money(o.Amount))
	console.Row(w, "remaining", (time.Duration(o.RemainingMs) * time.Millisecond).Round(time.Second))
	if o.Repeated {
		console.Row(w, "repeated", "yes: the command had been executed before")
	}
	for _, s := range o.Seats {
		console.Row(w, "seat", s)
	}
}
