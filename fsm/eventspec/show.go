package eventspec

import "cmp"

// DatesMax limits the dates of a show. A hold with a limit per person or a code looks at each of them.
const DatesMax = 200

// ShowKey identifies a show. The events that have the same key are its dates. An event's key never changes.
type ShowKey struct{ Organization, Name string }

// ShowName returns the name of the event's show. Without Details.Show it is the event's own name, so that any event can
// get further dates.
func (s *Spec) ShowName() string { return cmp.Or(s.Details.Show, s.Name) }

// ShowKey returns the key of the event's show.
func (s *Spec) ShowKey() ShowKey { return ShowKey{s.Organization, s.ShowName()} }
