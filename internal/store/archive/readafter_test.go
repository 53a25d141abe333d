package archive

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// A node that has received a snapshot instead of some entries must not hide the gap from a backup.
func TestReadAfterSkipsNoEntry(t *testing.T) {
	a, err := Open(disk.OSDir(t.TempDir()), 1, 1, Limits{})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	check := func(after uint64, wantErr error, want ...uint64) {
		t.Helper()
		var got []uint64
		err := a.ReadAfter(after, func(r Record) error {
			got = append(got, r.Index)
			return nil
		})
		if !errors.Is(err, wantErr) || err == nil && !slices.Equal(got, want) {
			t.Errorf("after %d: %v, %v; want %v, %v", after, got, err, want, wantErr)
		}
	}
	if err := errors.Join(a.Append(2, 1, nil), a.Append(3, 1, nil), a.Append(5, 1, nil)); err != nil {
		t.Fatal(err)
	}
	check(2, nil, 3, 5)
	if err := a.WriteCheckpoint(9, new(bytes.Buffer)); err != nil {
		t.Fatal(err)
	}
	check(5, holdfast.NotFound)
	if err := a.Append(10, 1, nil); err != nil {
		t.Fatal(err)
	}
	check(3, holdfast.NotFound)
	check(9, nil, 10)
}
