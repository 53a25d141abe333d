package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// putPicture stores an event's picture. The picture's hash must match the hash in the event's spec.
func (m *Machine) putPicture(c *command.PutPicture) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case e.spec.Details.Picture.Hash != sha256.Sum256(c.Data):
		return holdfast.EventChanged
	case m.Picture(e.id) == nil && !m.hasRoomForPicture():
		return holdfast.PicturesFull
	}
	m.state.pictures.Put(c.Data)
	return holdfast.OK
}

// picturesInMemoryFactor limits all pictures in memory to this multiple of the limit for unfinished events. That is
// reached only if finished events cannot be offloaded.
const picturesInMemoryFactor = 8

// hasRoomForPicture reports whether the shard takes a new picture. That of a reloaded event needs no room.
func (m *Machine) hasRoomForPicture() bool {
	return m.picturesInUse() < m.picturesMax() && m.state.pictures.Len() < picturesInMemoryFactor*m.picturesMax()
}

// picturesInUse counts the different pictures of the events that are not finished.
func (m *Machine) picturesInUse() int {
	inUse := map[[32]byte]bool{}
	for _, e := range m.state.events {
		if hash := e.spec.Details.Picture.Hash; !e.isFinished() && m.state.pictures.Get(hash) != nil {
			inUse[hash] = true
		}
	}
	return len(inUse)
}

// removeUnusedPicture deletes a picture unless an event still uses it.
func (m *Machine) removeUnusedPicture(hash [32]byte) {
	if m.state.pictures.Get(hash) != nil &&
		!slices.ContainsFunc(m.state.events, func(e *event) bool { return e.spec.Details.Picture.Hash == hash }) {
		m.state.pictures.Remove(hash)
	}
}
