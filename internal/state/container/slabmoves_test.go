package container

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/internal/state/wire"
)

type wideRecord struct{ Values [32]uint64 } // 16 to a page

type wideSlab = Slab[uint32, wideRecord]

func wide(n uint32) wideRecord { return wideRecord{[32]uint64{uint64(n)}} }

func wideFields(s *wideSlab, c *wire.Codec) {
	SlabField(c, 1, s, func(r *wideRecord, c *wire.Codec) { wire.Uint(c, 1, &r.Values[0]) })
}

func encodeWide(t *testing.T, s *wideSlab) []byte {
	var b bytes.Buffer
	c := wire.NewWriter(&b)
	wideFields(s, c)
	if _, err := c.Finish(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func decodeWide(t *testing.T, b []byte) *wideSlab {
	s := &wideSlab{}
	c := wire.NewReader(bytes.NewReader(b))
	wideFields(s, c)
	if _, err := c.Finish(); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSlotsPassThroughEveryStateInASlabAndItsRestoredCopy(t *testing.T) {
	const count, kept, reserved = 1000, 3, 1500
	live := &wideSlab{}
	for n := range uint32(count) {
		live.Add(wide(n + 1))
	}
	pin := &Pin{}
	view := FreezeSlab(live, pin)
	viewed := encodeWide(t, &view)

	restored := decodeWide(t, viewed)
	for i, step := range []func(s *wideSlab){
		func(s *wideSlab) {
			for slot := uint32(kept + 1); slot <= count; slot++ {
				Retire(s, slot)
			}
		},
		func(s *wideSlab) { SlotsOf(s).Scrub(0, count) },
		func(s *wideSlab) { s.Remove(s.Add(wide(0))) },
		func(s *wideSlab) { SlotsOf(s).Reserve(reserved) },
		func(s *wideSlab) {
			for _, slot := range ReservedSlots(s)[1:] {
				PutReserved(s, slot, new(wide(slot)))
			}
			SlotsOf(s).Scrub(0, s.Last())
			SlotsOf(s).Occupy()
		},
		func(s *wideSlab) {
			for slot := uint32(100); slot < 200; slot++ {
				Retire(s, slot)
			}
			SlotsOf(s).Scrub(0, s.Last())
			SlotsOf(s).FreeRetired()
		},
		func(s *wideSlab) {
			for slot := uint32(100); slot < 200; slot++ {
				s.Add(wide(slot))
			}
		},
	} {
		step(live)
		step(restored)
		encoded := encodeWide(t, live)
		if !bytes.Equal(encoded, encodeWide(t, restored)) {
			t.Fatalf("step %d: the restored slab differs", i)
		}
		restored = decodeWide(t, encoded)
		for slot, r := range live.All() {
			if *r != wide(slot) {
				t.Fatalf("step %d: slot %d has %d", i, slot, r.Values[0])
			}
		}
		if i == 1 && (!live.table.records.isBlank(500) || *live.At(kept + 1) != wideRecord{}) {
			t.Error("Scrub has left records behind")
		}
	}
	if got, want := fmt.Sprint(live.Len(), live.Last()), fmt.Sprint(kept+reserved, kept+reserved); got != want {
		t.Errorf("records and slots: got %s, want %s", got, want)
	}
	if !bytes.Equal(encodeWide(t, &view), viewed) || slices.Max(blankPage) != 0 {
		t.Error("a view, or the blank page, was written to")
	}
}
