package holdfast

// CodeTerms defines what an access code unlocks, and its limits.
type CodeTerms struct {
	// UsesMax limits the holds and orders that use the code; 0 means no limit. A hold that ends without an order no
	// longer counts.
	UsesMax uint32 `cbor:"1,keyasint,omitzero"`
	// Phase restricts the code to one phase of the sale, numbered from 1. Zero means any phase.
	Phase uint8 `cbor:"2,keyasint,omitzero"`
	// Allocation is the set of reserved seats that the code unlocks. If it is Public, the code can buy only
	// the seats that the current phase offers anyway.
	Allocation AllocationIndex `cbor:"3,keyasint,omitzero"`
	// PriceType is a price type that the code unlocks. It is applied to seats held with the code. Zero means none.
	PriceType PriceTypeIndex `cbor:"4,keyasint,omitzero"`
	// Seats, if not empty, lists the only seats that the code can buy.
	Seats   []SeatIndex `cbor:"5,keyasint,omitempty"` // at most UnitsPerHoldMax seats
	Revoked bool        `cbor:"6,keyasint,omitzero"`
}
