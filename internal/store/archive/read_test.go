package archive_test

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/disk/disktest"
)

func TestReadFromAnyEntry(t *testing.T) {
	path := t.TempDir()
	disk, err := disk.OpenFolder(path)
	disktest.Must(t, err)
	s := newSale(5, 600)
	a, _ := openArchive(t, disk, archive.Limits{SegmentBytes: 10 << 10, TotalBytes: 1 << 30})
	s.append(t, a, 0, 300)
	s.base(t, a, 400)
	s.append(t, a, 400, 600)
	disktest.Must(t, a.Close())
	disktest.Must(t, disk.Close())

	gap := archive.Gap{After: s.indexes[299], From: s.indexes[399]}
	for _, c := range []struct {
		from int // number of entries that the caller has already read
		gaps []archive.Gap
	}{{0, []archive.Gap{gap}}, {150, []archive.Gap{gap}}, {300, []archive.Gap{gap}}, {450, nil}, {600, nil}} {
		after := uint64(0)
		if c.from > 0 {
			after = s.indexes[c.from-1]
		}
		at := c.from
		gaps, err := archive.Read(filepath.Join(path, "archive"), after, func(e archive.Record) error {
			if e.Index <= after {
				return nil
			}
			if at == 300 {
				at = 400
			}
			if e.Index != s.indexes[at] || !bytes.Equal(e.Entry, s.entries[at]) {
				t.Errorf("from %d: entry %d is not what was archived", c.from, e.Index)
			}
			at++
			return nil
		})
		disktest.Must(t, err)
		if at != 600 || !slices.Equal(gaps, c.gaps) {
			t.Errorf("from %d: read up to %d, gaps %v; want at = 600, gaps = %+v", c.from, at, gaps, c.gaps)
		}
	}
}
