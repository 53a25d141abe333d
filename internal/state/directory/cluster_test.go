package directory

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestTheModeIsFixedByTheFirstEventAndRemovalsStay(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.expect(holdfast.OK, operator, &command.PutPaymentMode{Mode: holdfast.ModeLive})
	d.expect(holdfast.OK, operator, &command.PutPaymentMode{Mode: holdfast.ModeTest})
	d.expect(holdfast.OK, operator, &command.AssignEvent{Spec: eventspec.Spec{Name: "gala", Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "seat"}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 2}}}})
	d.expect(holdfast.OK, operator, &command.PutPaymentMode{Mode: holdfast.ModeLive})
	for _, r := range []holdfast.Removal{{Name: "n2", AtMs: 9}, {Name: "n1", AtMs: 5}, {Name: "n2", AtMs: 7}} {
		d.expect(holdfast.OK, operator, &command.PutRemoval{Removal: r})
	}
	var snapshot bytes.Buffer
	if _, err := d.m.StateView().WriteTo(&snapshot); err != nil {
		t.Fatal(err)
	}
	restored, err := Restore(Config{Shards: 1}, &snapshot)
	if err != nil {
		t.Fatal(err)
	}
	want := cluster{PaymentMode: holdfast.ModeTest, Removals: []holdfast.Removal{{Name: "n1", AtMs: 5}, {Name: "n2", AtMs: 9}}}
	if !reflect.DeepEqual(restored.cluster, want) {
		t.Errorf("got %+v, want %+v", restored.cluster, want)
	}
}
