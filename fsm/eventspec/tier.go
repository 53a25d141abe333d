package eventspec

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// TierRef refers to one of Spec.Tiers. The zero value refers to none: a seat then has the tier of its row, and a row
// that of its section. A section or a price step without a tier is invalid.
type TierRef struct {
	Number uint8 `cbor:"1,keyasint,omitzero"` // the tier's index plus 1
}

// TierOf returns a reference to Spec.Tiers[i]. For holdfast.AnyTier it returns the zero value.
func TierOf(i holdfast.TierIndex) TierRef { return TierRef{uint8(i + 1)} }

// IsSet reports whether r refers to a tier.
func (r TierRef) IsSet() bool { return r.Number != 0 }

// Index returns the tier's index in Spec.Tiers, or holdfast.AnyTier if r is not set.
func (r TierRef) Index() holdfast.TierIndex { return holdfast.TierIndex(r.Number - 1) }

// Or returns the tier's index, or inherited if r is not set. A row's tier is row.Tier.Or(section.Tier.Index()).
func (r TierRef) Or(inherited holdfast.TierIndex) holdfast.TierIndex {
	if r.IsSet() {
		return r.Index()
	}
	return inherited
}

// validateRequired checks that r refers to one of the event's tiers.
func (r TierRef) validateRequired(field string, tiers int) error {
	switch {
	case !r.IsSet():
		return invalid(field, "is missing: set it with eventspec.TierOf")
	case int(r.Index()) >= tiers:
		return invalid(field, "tier %d of %d", r.Index(), tiers)
	}
	return nil
}
