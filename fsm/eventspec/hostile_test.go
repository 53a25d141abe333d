package eventspec_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// list encodes a list of n equal elements.
func list(n int, element ...byte) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0x9a}, uint32(n)), bytes.Repeat(element, n)...)
}

// object encodes a struct with one field.
func object(field byte, value []byte) []byte { return append([]byte{0xa1, field}, value...) }

func TestHostileDescriptionTakesLimitedMemory(t *testing.T) {
	const (
		empty        = 0xa0
		phases       = 9
		sections     = 6
		rows         = 3
		allocatedMax = 48 << 20
	)
	rowsOf := func(n int, row ...byte) []byte {
		return object(sections, list(n, object(rows, list(eventspec.RowsMax, row...))...))
	}
	for name, b := range map[string][]byte{
		"one long list":          object(phases, list(1_000_000, empty)),
		"a list of short phases": object(phases, list(300_000, 0xa1, 7, 1)),
		"many empty rows":        rowsOf(15, empty),
		"rows of a wrong type":   rowsOf(15, 0),
		"many short rows":        rowsOf(5, 0xa1, 3, 1),
		"a list that only says":  object(phases, list(1_000_000)),
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := eventspec.Decode(b)
		runtime.ReadMemStats(&after)
		allocated := after.TotalAlloc - before.TotalAlloc
		t.Logf("%s: %d bytes allocate %d", name, len(b), allocated)
		if len(b) > holdfast.SpecBytesMax || !errors.Is(err, holdfast.Invalid) || allocated > allocatedMax {
			t.Errorf("%s: %d bytes allocate %d: %v; want len(b) <= %v, err = %v, allocated <= %v",
				name, len(b), allocated, err, holdfast.SpecBytesMax, holdfast.Invalid, allocatedMax)
		}
	}
}

// The limits of the decoder leave room for the valid descriptions with the longest list and with the most elements.
func TestDensestDescriptionsAreDecoded(t *testing.T) {
	var plain, removed []eventspec.Row
	for i := range eventspec.RowsMax {
		plain = append(plain, eventspec.Row{Label: fmt.Sprint(i), First: 1, Seats: 1})
	}
	placements := slices.Repeat([]eventspec.Placement{{Removed: true}}, eventspec.RowSeatsMax)
	for i := range 85 {
		removed = append(removed,
			eventspec.Row{Label: fmt.Sprint(i), First: 1, Seats: eventspec.RowSeatsMax, Placements: placements})
	}
	for _, rows := range [][]eventspec.Row{plain, removed} {
		s := eventspec.Spec{Name: "hall", Currency: "eur", Tiers: []eventspec.Tier{{Name: "all"}},
			Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Rows: rows}}}
		b := s.Append(nil)
		if got, err := eventspec.Decode(b); err != nil || !eventspec.Equal(got, s) {
			t.Errorf("%d rows in %d bytes: %v; got %+v, want %+v", len(rows), len(b), err, got, s)
		}
	}
}
