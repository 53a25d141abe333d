package command

import "github.com/holdfast-db/holdfast/internal/protocol/role"

// This file has the commands that take a finished show out of memory and bring it back. Each may name any of its dates. See
// docs/internals/design.md#migrating-and-offloading.

// OffloadEvent replaces a finished show by its export. Every member writes the export to a cold file.
type OffloadEvent struct {
	Header `cbor:"-"`
}

var _ = declare[OffloadEvent](26, "offload_event", owners, audited|forOffloaded)

// FinishOffload deletes a show's export from the state. The leader sends it once a quorum has the cold file.
// Without an event, it does the same for a file of the audit log.
type FinishOffload struct {
	Header `cbor:"-"`
	Hash   [32]byte `cbor:"1,keyasint,omitzero"` // SHA-256 of the export
}

var _ = declare[FinishOffload](27, "finish_offload", role.Leader, forOffloaded)

// ReloadEvent carries a part of an offloaded show's export. When the shard has all of it, one more without data
// returns the show to memory. Its Hash and Offset do not count, because the shard may have converted the export.
type ReloadEvent struct {
	Header `cbor:"-"`
	Hash   [32]byte `cbor:"1,keyasint,omitzero"`  // SHA-256 of the whole export
	Offset uint32   `cbor:"2,keyasint,omitzero"`  // position of Data in the export
	Data   []byte   `cbor:"3,keyasint,omitempty"` // empty if the shard has the whole export already
	// Reserve, without data, only prepares the return, so that the last command is quick even for a large show.
	Reserve bool `cbor:"4,keyasint,omitzero"`
}

var _ = declare[ReloadEvent](28, "reload_event", role.Leader, long|forOffloaded)

func (c *ReloadEvent) Validate() error { return inRange("data", len(c.Data), 0, MigrationPartBytesMax) }
