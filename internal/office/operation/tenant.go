package operation

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// events lists the events of the caller's organization, ordered by id.
func (c *Call) events() ([]holdfast.EventSummary, error) {
	all, err := c.Client.Events(c)
	return slices.DeleteFunc(all, func(e holdfast.EventSummary) bool { return !c.owns(e.Organization) }), err
}
