package holdfast

import (
	"cmp"
	"slices"
	"strings"
)

// Removal says that an operator has removed a member from the cluster. That ends the certificates which it had until
// then, and their renewals.
type Removal struct {
	Name string `cbor:"1,keyasint,omitzero" json:"name"`  // of the member
	AtMs int64  `cbor:"2,keyasint,omitzero" json:"at_ms"` // Unix milliseconds
}

// RemovalsMax is how many removals a cluster remembers. One more replaces the oldest.
const RemovalsMax = 1024

// MergeRemovals returns the latest removal of each name in a new list, sorted by name.
func MergeRemovals(a, b []Removal) []Removal {
	all := slices.Concat(a, b)
	slices.SortStableFunc(all, func(x, y Removal) int { return cmp.Compare(y.AtMs, x.AtMs) })
	seen := map[string]bool{}
	all = slices.DeleteFunc(all, func(r Removal) bool {
		again := seen[r.Name]
		seen[r.Name] = true
		return again
	})
	all = all[:min(len(all), RemovalsMax)]
	slices.SortFunc(all, func(x, y Removal) int { return strings.Compare(x.Name, y.Name) })
	return all
}
