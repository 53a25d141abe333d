package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// UpdateMetadata sets keys in the metadata of the purchase that an order belongs to, and leaves the other keys. An empty value
// removes its key. It is refused with metadata_full if the result would exceed the limits.
var UpdateMetadata = define[MetadataUpdate, Order](Row{Name: "updateMetadata", Route: "POST /events/{event}/orders/{order}/metadata",
	Roles: OrderEditors, Command: "order set-metadata",
	Summary: "Set or remove keys in the metadata of a purchase",
	Help: `Metadata is for the ids of your other systems. Buyers do not see it. It is not encrypted, so leave out names and
addresses. A purchase has up to 50 keys of 40 bytes, with values of 500 bytes, and 4,096 bytes in all.`,
	Example: `holdfast order set-metadata hamlet K7M3QXA --metadata crm_id=4711
holdfast order set-metadata hamlet K7M3QXA --metadata crm_id=    # removes the key`,
})

// MetadataUpdate has the keys to set.
type MetadataUpdate struct {
	OrderAction
	Metadata holdfast.Metadata `json:"metadata" cli:",required" help:"a key and its new value; an empty value removes the key"`
}
