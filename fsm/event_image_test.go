package fsm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/images"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func withImage(name string, data []byte) eventspec.Spec {
	return eventspec.Spec{
		Name:     name,
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "one"}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 1}},
		Details:  eventspec.Details{Image: eventspec.Image{Hash: sha256.Sum256(data), Width: 16, Height: 9}},
	}
}

func TestEventsShareAnImage(t *testing.T) {
	s := newShard(t)
	first := []byte("first image")
	second := bytes.Repeat([]byte("second"), 50_000)
	at := func(id holdfast.EventID) command.Header { return command.Header{Event: id} }
	s.must(holdfast.EventUnknown, &command.PutImage{Header: at(1), Data: first})
	for id := holdfast.EventID(1); id <= 3; id++ {
		s.must(holdfast.OK, &command.PutEvent{
			Header: at(id),
			Spec:   withImage(fmt.Sprint("event-", uint32(id)), first),
		})
	}
	equal(t, "image before it is stored", len(s.m.Image(1)), 0)
	s.must(holdfast.EventChanged, &command.PutImage{Header: at(1), Data: second})
	s.must(holdfast.OK, &command.PutImage{Header: at(1), Data: first})
	s.must(holdfast.OK, &command.PutImage{Header: at(2), Data: first})
	equal(t, "image of another event", string(s.m.Image(3)), string(first))
	s.must(holdfast.OK, &command.PutEvent{Header: at(4), Spec: withImage("event-4", first)})
	equal(t, "image of a later event", string(s.m.Image(4)), string(first))

	s.must(holdfast.OK, &command.PutEvent{Header: at(1), ExpectedVersion: 1, Spec: withImage("event-1", second)})
	equal(t, "image after a change", len(s.m.Image(1)), 0)
	s.must(holdfast.OK, &command.PutImage{Header: at(1), Data: second})

	image := snapshot(t, s.m)
	if n := bytes.Count(image, first); n != 1 {
		t.Errorf("the snapshot has the shared image %d times, want 1", n)
	}
	twin := restored(t, image)
	for id, want := range map[holdfast.EventID][]byte{1: second, 2: first, 3: first, 4: first} {
		if !bytes.Equal(twin.Image(id), want) {
			t.Errorf("event %d has an image of %d bytes after the restore, want %d",
				id, len(twin.Image(id)), len(want))
		}
	}
}

func TestADateKeepsItsOwnImageAndItsShows(t *testing.T) {
	s := newShard(t)
	at := command.Header{Event: 1}
	wantImages := func(when, want string) {
		t.Helper()
		for _, m := range []*Machine{s.m, restored(t, snapshot(t, s.m))} {
			ofShow := m.image(1, query.ImageRequest{OfShow: true})
			equal(t, "the images "+when, fmt.Sprintf("%q %q %d", m.Image(1), ofShow, m.state.images.Len()), want)
		}
	}
	spec := withImage("derby", []byte("crest"))
	spec.Details.DateImage = withImage("", []byte("opponent")).Details.Image
	s.must(holdfast.OK, &command.PutEvent{Header: at, Spec: spec})
	s.must(holdfast.OK, &command.PutImage{Header: at, Data: []byte("crest")})
	s.must(holdfast.OK, &command.PutImage{Header: at, Data: []byte("opponent")})
	wantImages("with its own", `"opponent" "crest" 2`)

	s.must(holdfast.OK, &command.PutEvent{Header: at, ExpectedVersion: 1, Spec: spec.WithShowTexts()})
	wantImages("without its own", `"crest" "crest" 1`)
}

func TestOrganizationsShareNoImage(t *testing.T) {
	s := newShard(t)
	poster := []byte("poster")
	describe := func(id holdfast.EventID, organization string, version uint32, image []byte) {
		spec := withImage(organization+"-gala", image)
		spec.Organization = organization
		s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: id}, ExpectedVersion: version, Spec: spec})
	}
	wantImages := func(when, want string) {
		t.Helper()
		for _, m := range []*Machine{s.m, restored(t, snapshot(t, s.m))} {
			equal(t, "the images "+when, fmt.Sprintf("%q %q %d", m.Image(1), m.Image(2), m.state.images.Len()), want)
		}
	}
	describe(1, "rival", 0, poster)
	describe(2, "acme", 0, poster)
	s.must(holdfast.OK, &command.PutImage{Header: command.Header{Event: 2}, Data: poster})
	wantImages("after one upload", `"" "poster" 1`)

	s.finish(2)
	s.offload(2)
	wantImages("after the offload", `"" "" 0`)
	s.reload(2)
	wantImages("after the reload", `"" "poster" 1`)

	s.must(holdfast.OK, &command.PutImage{Header: command.Header{Event: 1}, Data: poster})
	wantImages("after both uploads", `"poster" "poster" 2`)
	describe(1, "rival", 1, []byte("another"))
	wantImages("after a change", `"" "poster" 1`)

	damaged := restored(t, snapshot(t, s.m))
	damaged.state.images.Put("rival", poster)
	equal(t, "violations with an image that no event names", len(damaged.Check()), 1)
}

func TestImagesAreLimited(t *testing.T) {
	s := newShard(t)
	for i := range images.Max + 1 {
		data := fmt.Append(nil, "image ", i)
		at := command.Header{Event: holdfast.EventID(i + 1)}
		s.must(holdfast.OK, &command.PutEvent{Header: at, Spec: withImage(fmt.Sprint("event-", i), data)})
		want := holdfast.OK
		if i == images.Max {
			want = holdfast.ImagesFull
		}
		s.must(want, &command.PutImage{Header: at, Data: data})
	}

	// The image of a finished event makes room, and returns with its event to the shard that is full again.
	s.finish(1)
	last := command.Header{Event: images.Max + 1}
	s.must(holdfast.OK, &command.PutImage{Header: last, Data: fmt.Append(nil, "image ", images.Max)})
	s.offload(1)
	s.reload(1)
	equal(t, "the image after a reload", string(s.m.Image(1)), "image 0")
}
