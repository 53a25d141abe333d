package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// FindEventOrShow reads the event that an argument names. If the argument is the name of a show with several dates, it
// reads one of them, and isShow is true.
func FindEventOrShow(ctx context.Context, c *client.Client, name string) (e view.Event, isShow bool, err error) {
	if e, err = c.Event(ctx, ParseEventRef(name)); errors.Is(err, holdfast.NotFound) {
		all, _ := c.Events(ctx) // after an error, the first one stands
		for _, listed := range all {
			if strings.EqualFold(listed.Show, name) {
				e, err = c.Event(ctx, listed.EventRef)
				break
			}
		}
	}
	return e, len(e.Dates) > 0 && strings.EqualFold(name, e.Spec.ShowName()), err
}
