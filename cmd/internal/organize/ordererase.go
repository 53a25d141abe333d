package organize

import (
	"cmp"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// This file has the command that erases a person.

func orderEraseBuyer(a *cli.App) *command {
	c, in := fromRow(a, organizer.EraseBuyer)
	preview := c.Flags().Bool("preview", false, "only name the person and what the erasure would affect")
	yes := c.Flags().Bool("yes", false, "do not ask")
	erase := c.run
	c.run = func() error {
		p, err := call(c, organizer.PreviewErasure, *in)
		if err != nil {
			return err
		}
		if *preview {
			return c.print(p)
		}
		// A script's standard error may be a log, which must not get the name.
		if !c.canAsk() || *yes {
			return erase()
		}
		drawErasurePreview(a.Err, p)
		if !c.ask("Erase this person permanently?") {
			return &console.CheckFailed{Message: "nothing was erased"}
		}
		return erase()
	}
	return c
}

func init() { screen(drawErasurePreview) }

func drawErasurePreview(w io.Writer, p organizer.ErasurePreview) {
	console.Row(w, strings.TrimSpace(cmp.Or(p.Name, "No name")+" "+p.Email))
	if p.Subscribed {
		console.Row(w, "They leave your mailing list.")
	}
	for _, r := range p.Records {
		console.Row(w, strings.TrimSpace(r.Kind+" in "+r.Event+" "+r.Code))
		for _, effect := range r.Effects {
			console.Row(w, "  "+effect)
		}
	}
}
