package query

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// FilteredOrdersMax is how many orders a node compares with an OrderFilter for one page.
const FilteredOrdersMax = 5000

// OrderFilter selects the orders that match all of its fields. The zero value selects all.
type OrderFilter struct {
	Status holdfast.OrderStatus `cbor:",omitzero"`
	// The sale was at SoldFromMs or later, and before SoldBeforeMs. Both are Unix milliseconds.
	SoldFromMs, SoldBeforeMs int64 `cbor:",omitzero"`
	// The purchase has MetadataKey: with MetadataValue, or with any value if that is empty.
	MetadataKey, MetadataValue string `cbor:",omitzero"`
}

// Matches reports whether the filter selects an order. It reads only Status, SoldAt and Metadata, and only those that it names.
func (f OrderFilter) Matches(o *holdfast.Order) bool {
	soldMs := holdfast.WallMs(o.SoldAt)
	switch {
	case f.Status != 0 && o.Status != f.Status:
		return false
	case soldMs < f.SoldFromMs, f.SoldBeforeMs != 0 && soldMs >= f.SoldBeforeMs:
		return false
	case f.MetadataKey == "":
		return true
	}
	value, found := o.Metadata[f.MetadataKey]
	return found && (f.MetadataValue == "" || value == f.MetadataValue)
}
