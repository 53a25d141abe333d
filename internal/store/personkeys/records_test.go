package personkeys

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func FuzzSyncBatch(f *testing.F) {
	var b bytes.Buffer
	key := holdfast.PersonKey{Event: 1, Hold: holdfast.HoldID{1}, Salt: [8]byte{2}, Wrapped: [64]byte{3}}
	err := writeSyncBatch(&b, syncBatch{
		erased: []holdfast.HoldID{{4}},
		keys:   []holdfast.PersonKey{key},
		next:   7,
		more:   true,
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes())
	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := readSyncBatch(bytes.NewReader(b))
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := writeSyncBatch(&again, l); err != nil {
			t.Fatal(err)
		}
		same, err := readSyncBatch(&again)
		if err != nil || !reflect.DeepEqual(same, l) {
			t.Errorf("%+v was decoded as %+v, %v", l, same, err)
		}
	})
}

// Whatever its content, a file of encryption keys must be either refused or read completely. Each record that is read
// must have a valid checksum.
func FuzzKeyFile(f *testing.F) {
	b := []byte(keyMagic)
	// Seed the fuzzer with a file of three records. Each record stores the offset at which its write began; the first
	// two were written together.
	for i, start := range []int{magicBytes, magicBytes, magicBytes + 2*keyRecordBytes} {
		at := len(b)
		b = appendChecksum(appendKey(b, &holdfast.PersonKey{Event: 1, Hold: holdfast.HoldID{byte(i) + 1}}), at, start)
	}
	f.Add(b)
	f.Add(b[:len(b)-5])
	f.Fuzz(func(t *testing.T, b []byte) {
		again := []byte(keyMagic)
		start := magicBytes
		whole, err := splitRecords("keys", b, keyMagic, keyRecordBytes, func(record []byte) {
			at := len(again)
			k := readKey(record)
			if alone := appendChecksum(appendKey(nil, &k), 0, at); bytes.Equal(alone, record) {
				start = at
			}
			again = appendChecksum(appendKey(again, &k), at, start)
		})
		if err == nil && whole > 0 && !bytes.Equal(b[:whole], again) {
			t.Errorf("%d bytes of %q were read as %q", whole, b, again)
		}
	})
}
