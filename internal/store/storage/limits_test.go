package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"
)

func TestSnapshotHeaderIsLimited(t *testing.T) {
	for size, want := range map[int]bool{snapshotHeaderMax: true, snapshotHeaderMax + 1: false} {
		file := binary.LittleEndian.AppendUint32([]byte(snapshotMagic), uint32(size))
		file = fmt.Appendf(file, "%*s", size, `{"Index": 7}`)
		meta, err := readSnapshotHeader(bytes.NewReader(file), int64(len(file)))
		if (err == nil) != want || want && meta.Index != 7 {
			t.Errorf("a header of %d bytes: %+v, %v", size, meta, err)
		}
	}
}
