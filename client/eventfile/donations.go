package eventfile

import "github.com/holdfast-db/holdfast/fsm/eventspec"

// Donations are optional gifts of money. They have no fee, tax or discount.
type Donations struct {
	// The largest donation of one order.
	Max Price `yaml:"max,omitempty" jsonschema:"required" example:"500.00"`
	// One line that tells buyers what they give for.
	Purpose string `yaml:"purpose,omitempty" example:"For our youth theatre"`
}

func (f *Donations) links(spec any) []link {
	s := spec.(*eventspec.Donations)
	return []link{{&f.Max, &s.MaxMinor}, {&f.Purpose, &s.Purpose}}
}
