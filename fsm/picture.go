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
	case m.Picture(e.id) == nil && m.state.pictures.Len() >= m.picturesMax(), !m.state.pictures.Put(c.Data):
		return holdfast.PicturesFull
	}
	return holdfast.OK
}

// removeUnusedPicture deletes a picture unless an event still uses it.
func (m *Machine) removeUnusedPicture(hash [32]byte) {
	if m.state.pictures.Get(hash) != nil &&
		!slices.ContainsFunc(m.state.events, func(e *event) bool { return e.spec.Details.Picture.Hash == hash }) {
		m.state.pictures.Remove(hash)
	}
}
