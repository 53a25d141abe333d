package command

import (
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// MetadataPair is a key of holdfast.Metadata with its value.
type MetadataPair struct {
	Key   string `cbor:"1,keyasint,omitzero"`
	Value string `cbor:"2,keyasint,omitzero"`
}

// PairsOf sorts metadata by key, so that equal requests are equal commands.
func PairsOf(m holdfast.Metadata) (pairs []MetadataPair) {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		pairs = append(pairs, MetadataPair{Key: key, Value: m[key]})
	}
	return pairs
}

func validPairs(pairs []MetadataPair) error {
	if err := inRange("metadata", len(pairs), 0, holdfast.MetadataKeysMax); err != nil {
		return err
	}
	m := holdfast.Metadata{}
	for _, p := range pairs {
		m[p.Key] = p.Value
	}
	if len(m) < len(pairs) {
		return malformed("metadata", "a key occurs twice")
	}
	return m.Validate()
}

// AttachMetadata gives a purchase its first metadata. It must follow the Sell of Hold in the same log entry, so that no reader sees
// the order without it. Otherwise, as after a refused or a repeated Sell, it changes nothing. The hold of a change is refused with
// holdfast.ChangeNotAllowed, because its purchase exists already.
type AttachMetadata struct {
	Header   `cbor:"-"`
	Hold     holdfast.HoldID `cbor:"1,keyasint,omitzero"`
	Metadata []MetadataPair  `cbor:"2,keyasint,omitempty"`
}

var _ = declare[AttachMetadata](153, "attach_metadata", sellers, priority)

// Validate implements Command.
func (c *AttachMetadata) Validate() error { return validPairs(c.Metadata) }

// UpdateMetadata sets keys in the metadata of an order's purchase, and leaves the others. An empty value removes its key.
type UpdateMetadata struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// The audit log does not store Metadata, because erasing the buyer would leave it there.
	Metadata []MetadataPair `cbor:"2,keyasint,omitempty" audit:"secret"`
}

var _ = declare[UpdateMetadata](154, "update_metadata", owners|role.BoxOffice|role.Support, audited|keyed)

// Validate implements Command.
func (c *UpdateMetadata) Validate() error { return validPairs(c.Metadata) }
