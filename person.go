package holdfast

import "errors"

// PersonKey is the key that encrypts a buyer's name and email address for one hold, and later for the resulting order.
// Wrapped holds the key, encrypted with a master key that only frontends have. A PersonKey never changes.
//
// Nodes store these keys outside the Raft log, where they can be deleted. Deleting a key makes the encrypted data in
// the log unreadable; see docs/personal-data.md.
type PersonKey struct {
	Event EventID // the hold's event
	Hold  HoldID
	// Salt tells apart several keys of the same hold. The encrypted data includes it, to identify its key.
	Salt    [PersonSaltBytes]byte
	Wrapped [PersonWrappedBytes]byte
}

// Sizes of a PersonKey's parts.
const (
	PersonSaltBytes    = 8
	PersonWrappedBytes = 64
)

// ErrErased says that the personal data was erased: its keys were destroyed and cannot be recovered.
var ErrErased = errors.New("the personal data was erased")
