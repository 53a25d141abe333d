package fsm

import (
	"crypto/sha256"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/images"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() { handle((*Machine).putImage, nil) }

// imageKey returns the key of one of an event's images. The image may not have been uploaded.
func imageKey(spec *eventspec.Spec, image eventspec.Image) images.Key {
	return images.Key{Organization: spec.Organization, Hash: image.Hash}
}

// imageKeys returns the keys of the images that an event keeps. A date with its own image keeps its show's too, for the
// show's page and for further dates.
func imageKeys(spec *eventspec.Spec) []images.Key {
	return []images.Key{imageKey(spec, spec.Details.Image), imageKey(spec, spec.Details.DateImage)}
}

// putImage stores an event's image. The image's hash must match one in the event's spec.
func (m *Machine) putImage(c *command.PutImage) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	switch key := imageKey(e.spec, eventspec.Image{Hash: sha256.Sum256(c.Data)}); {
	case !slices.Contains(imageKeys(e.spec), key):
		return holdfast.EventChanged
	case m.state.images.Get(key) == nil && !m.hasRoomForImage():
		return holdfast.ImagesFull
	}
	m.state.images.Put(e.spec.Organization, c.Data)
	return holdfast.OK
}

// imagesInMemoryFactor limits all images in memory to this multiple of the limit for unfinished events. That is
// reached only if finished events cannot be offloaded.
const imagesInMemoryFactor = 8

// hasRoomForImage reports whether the shard takes a new image. That of a reloaded event needs no room.
func (m *Machine) hasRoomForImage() bool {
	return m.imagesInUse() < m.state.limits.ImagesMax && m.state.images.Len() < imagesInMemoryFactor*m.state.limits.ImagesMax
}

// imagesInUse counts the different images of the events that are not finished.
func (m *Machine) imagesInUse() int {
	inUse := map[images.Key]bool{}
	for e := range m.state.eachEvent {
		for _, key := range imageKeys(e.spec) {
			if !e.isFinished() && m.state.images.Get(key) != nil {
				inUse[key] = true
			}
		}
	}
	return len(inUse)
}

// removeUnusedImages deletes those of a former description's images that no event uses any more.
func (m *Machine) removeUnusedImages(former *eventspec.Spec) {
	for _, key := range imageKeys(former) {
		usesIt := func(e *event) bool { return slices.Contains(imageKeys(e.spec), key) }
		if m.state.images.Get(key) != nil && !m.state.hasEventThat(usesIt) {
			m.state.images.Remove(key)
		}
	}
}
