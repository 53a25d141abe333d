package holdfast

import "errors"

// PersonKey encrypts the name and email address of a hold's buyer. It is itself encrypted with a master key that only
// frontends have. The order that a hold becomes keeps the hold's id and key. A key never changes. Nodes store keys
// outside the log, so that destroying the key erases the data: see docs/personal-data.md.
type PersonKey struct {
	Event   EventID // the hold's event
	Hold    HoldID
	Salt    [PersonSaltBytes]byte // distinguishes several keys of one hold; stored with the data that the key encrypts
	Wrapped [PersonWrappedBytes]byte
}

// Sizes of a PersonKey's parts.
const (
	PersonSaltBytes    = 8
	PersonWrappedBytes = 64
)

// ErrErased says that the personal data was erased: its keys were destroyed and cannot be recovered.
var ErrErased = errors.New("the personal data was erased")
