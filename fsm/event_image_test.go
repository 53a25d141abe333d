package fsm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/pictures"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func withPicture(name string, data []byte) eventspec.Spec {
	return eventspec.Spec{
		Name:     name,
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "one"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 1}},
		Details:  eventspec.Details{Picture: eventspec.Picture{Hash: sha256.Sum256(data), Width: 16, Height: 9}},
	}
}

func TestEventsShareAPicture(t *testing.T) {
	s := newShard(t)
	first := []byte("first picture")
	second := bytes.Repeat([]byte("second"), 50_000)
	at := func(id holdfast.EventID) command.Header { return command.Header{Event: id} }
	s.must(holdfast.EventUnknown, &command.PutPicture{Header: at(1), Data: first})
	for id := holdfast.EventID(1); id <= 3; id++ {
		s.must(holdfast.OK, &command.PutEvent{
			Header: at(id),
			Spec:   withPicture(fmt.Sprint("event-", uint32(id)), first),
		})
	}
	equal(t, "picture before it is stored", len(s.m.Picture(1)), 0)
	s.must(holdfast.EventChanged, &command.PutPicture{Header: at(1), Data: second})
	s.must(holdfast.OK, &command.PutPicture{Header: at(1), Data: first})
	s.must(holdfast.OK, &command.PutPicture{Header: at(2), Data: first})
	equal(t, "picture of another event", string(s.m.Picture(3)), string(first))
	s.must(holdfast.OK, &command.PutEvent{Header: at(4), Spec: withPicture("event-4", first)})
	equal(t, "picture of a later event", string(s.m.Picture(4)), string(first))

	s.must(holdfast.OK, &command.PutEvent{Header: at(1), ExpectedVersion: 1, Spec: withPicture("event-1", second)})
	equal(t, "picture after a change", len(s.m.Picture(1)), 0)
	s.must(holdfast.OK, &command.PutPicture{Header: at(1), Data: second})

	image := snapshot(t, s.m)
	if n := bytes.Count(image, first); n != 1 {
		t.Errorf("the snapshot has the shared picture %d times", n)
	}
	twin := restored(t, image)
	for id, want := range map[holdfast.EventID][]byte{1: second, 2: first, 3: first, 4: first} {
		if !bytes.Equal(twin.Picture(id), want) {
			t.Errorf("event %d has a picture of %d bytes after the restore, want %d",
				id, len(twin.Picture(id)), len(want))
		}
	}
}

func TestPicturesAreLimited(t *testing.T) {
	s := newShard(t)
	for i := range pictures.Max + 1 {
		data := fmt.Append(nil, "picture ", i)
		at := command.Header{Event: holdfast.EventID(i + 1)}
		s.must(holdfast.OK, &command.PutEvent{Header: at, Spec: withPicture(fmt.Sprint("event-", i), data)})
		want := holdfast.OK
		if i == pictures.Max {
			want = holdfast.PicturesFull
		}
		s.must(want, &command.PutPicture{Header: at, Data: data})
	}

	// The picture of a finished event makes room, and returns with its event to the shard that is full again.
	s.finish(1)
	last := command.Header{Event: pictures.Max + 1}
	s.must(holdfast.OK, &command.PutPicture{Header: last, Data: fmt.Append(nil, "picture ", pictures.Max)})
	s.offload(1)
	s.reload(1)
	equal(t, "the picture after a reload", string(s.m.Picture(1)), "picture 0")
}
