package command

import (
	"reflect"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
)

func TestAHighKindHasItsOwnByteAndNoOtherEncoding(t *testing.T) {
	type high struct {
		Header `cbor:"-"`
		Steps  uint8 `cbor:"1,keyasint,omitzero"`
	}
	declare[high](255, "high", owners, keyed)
	t.Cleanup(func() {
		table[255] = row{}
		delete(kindsByType, reflect.TypeFor[*high]())
	})
	for _, key := range []holdfast.IdempotencyKey{{}, {1, 2, 3}} {
		want := &high{Header: Header{ID: holdfast.CommandID{7}, Event: 9, IdempotencyKey: key}, Steps: 3}
		cmd, _, err := Split(Append(nil, want))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Decode(cmd); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("decoded %+v, %v; want %+v", got, err, want)
		}
		if header := HeaderOf(cmd); !HasHeader(header) || KindOf(header) != 255 || EventOf(header) != 9 {
			t.Errorf("the header %x lacks the kind or the event", header)
		}
		if HasKey(cmd) && KeyOf(cmd) != key || string(cmd[bodyOffset(cmd):]) != string(codec.Append(nil, want)) {
			t.Errorf("%x has its key or its body elsewhere", cmd)
		}
		cmd[headerBytes] = byte(KindFor[RemoveNote]())
		for _, bad := range [][]byte{cmd, cmd[:headerBytes]} {
			if got, err := Decode(bad); err == nil {
				t.Errorf("%x was decoded as %+v", bad, got)
			}
		}
	}
}
