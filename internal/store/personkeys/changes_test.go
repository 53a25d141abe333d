package personkeys

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestExportSendsOnlyChangesIfItKnowsThePosition(t *testing.T) {
	s := &Store{index: newKeyIndex()}
	export := func(after uint64, wantKeys, wantErased []byte) uint64 {
		t.Helper()
		var keys, erased []byte
		position, err := s.Export(after, func(ks []holdfast.PersonKey, holds []holdfast.HoldID) error {
			for _, k := range ks {
				keys = append(keys, k.Hold[0])
			}
			for _, hold := range holds {
				erased = append(erased, hold[0])
			}
			return nil
		})
		slices.Sort(keys)
		if err != nil || !slices.Equal(keys, wantKeys) || !slices.Equal(erased, wantErased) {
			t.Errorf("keys %v, erased %v, %v; want %v, %v", keys, erased, err, wantKeys, wantErased)
		}
		return position
	}
	s.index.add(&holdfast.PersonKey{Hold: holdfast.HoldID{1}}, 1)
	s.index.add(&holdfast.PersonKey{Hold: holdfast.HoldID{2}}, 1)
	position := export(0, []byte{1, 2}, nil)
	s.index.add(&holdfast.PersonKey{Hold: holdfast.HoldID{3}}, 1)
	s.index.erase(holdfast.HoldID{1})
	position = export(position, []byte{3}, []byte{1})
	export(position, nil, nil)
	for range changesMax + 1 {
		s.index.recent.add(holdfast.HoldID{9})
	}
	export(position, []byte{2, 3}, []byte{1})
}
