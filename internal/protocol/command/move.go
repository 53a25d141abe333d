package command

import (
	"cmp"
	"math"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands that move an event to another shard.

// MoveEvent performs one step of moving an event to another shard. After the last step, a ReassignEvent command records
// the new shard in the cluster's list of events.
type MoveEvent struct {
	Header `cbor:"-"`
	Step   MoveStep `cbor:"1,keyasint,omitzero" audit:"-"`
	// MoveNumber: 1 for the event's first move to another shard, 2 for its second, and so on.
	MoveNumber uint16           `cbor:"2,keyasint,omitzero" audit:"-"`
	To         holdfast.ShardID `cbor:"3,keyasint,omitzero" audit:"shard"` // the destination shard
	// Offset: for MoveReceive: position of Data in the exported event.
	Offset uint32 `cbor:"4,keyasint,omitzero"`
	// Data: for MoveReceive: 1 to MovePartBytesMax bytes.
	Data []byte `cbor:"5,keyasint,omitempty"`
}

func (c *MoveEvent) Validate() error {
	least := 0
	most := 0
	if c.Step == MoveReceive {
		least = 1
		most = MovePartBytesMax
	}
	return cmp.Or(inRange("step", c.Step, MoveExport, MoveFinish), validMove(c.MoveNumber, c.To),
		inRange("data", len(c.Data), least, most))
}

// The audit log has one record for a move, on the shard that takes the event.
func (c *MoveEvent) skipsAudit() bool { return c.Step != MoveImport }

// MoveStep is a step in moving an event to another shard. The values are stored in logs and must not change.
type MoveStep uint8

// The steps of moving an event, in the order in which they run.
const (
	MoveExport  MoveStep = 1 // the source shard serializes the event and stops serving it
	MoveReceive MoveStep = 2 // the target shard stores one chunk of the serialized event
	MoveImport  MoveStep = 3 // the target shard loads the event from the chunks
	MoveFinish  MoveStep = 4 // the source shard deletes its copy and redirects clients to the target
)

// MovePartBytesMax is the largest chunk of an event's data that one MoveEvent command can carry to another shard.
const MovePartBytesMax = 256 << 10

// ReassignEvent records in the cluster's directory of events that an event has moved to another shard. It does nothing
// if this move or a later one is already recorded.
type ReassignEvent struct {
	Header `cbor:"-"`
	// MoveNumber: sequence number of the move; see MoveEvent.MoveNumber.
	MoveNumber uint16           `cbor:"1,keyasint,omitzero"`
	To         holdfast.ShardID `cbor:"2,keyasint,omitzero"`
}

func (c *ReassignEvent) Validate() error {
	return validMove(c.MoveNumber, c.To)
}

func validMove(number uint16, to holdfast.ShardID) error {
	return cmp.Or(inRange("number", number, 1, math.MaxUint16), inRange("to", to, 1, holdfast.ShardsMax))
}
