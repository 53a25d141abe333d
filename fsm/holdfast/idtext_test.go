package holdfast_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/codec"
)

type ids struct {
	Event   holdfast.EventID
	Hold    holdfast.HoldID
	Order   holdfast.OrderID
	Buyer   holdfast.BuyerID
	Command holdfast.CommandID
	Effect  holdfast.EffectID
}

var someIDs = ids{7, holdfast.HoldID{1}, holdfast.OrderID{2}, holdfast.BuyerID{3}, holdfast.CommandID{4}, 9}

func TestIDsAreTextInJSON(t *testing.T) {
	zeros := strings.Repeat("0", 30)
	want := `{"Event":"evt_7","Hold":"hold_01` + zeros + `","Order":"ord_02` + zeros + `","Buyer":"buyer_03` + zeros +
		`","Command":"cmd_04` + zeros + `","Effect":"eff_9"}`
	text, err := json.Marshal(someIDs)
	if err != nil || string(text) != want {
		t.Fatalf("got %s, %v", text, err)
	}
	var back ids
	if err := json.Unmarshal(text, &back); err != nil || back != someIDs {
		t.Errorf("read back as %v, %v", back, err)
	}
	err = json.Unmarshal([]byte(`{"Hold":"ord_02`+zeros+`"}`), &back)
	if !errors.Is(err, holdfast.Invalid) || back != someIDs {
		t.Errorf("an order's id as a hold: %v, %v", back.Hold, err)
	}
}

// State hashes depend on the encoding, so the text form must not reach it.
func TestIDsAreBinaryInCBOR(t *testing.T) {
	if b := codec.Append(nil, someIDs.Hold); len(b) != 1+len(someIDs.Hold) {
		t.Errorf("a hold id is encoded as %x", b)
	}
	if b := codec.Append(nil, someIDs.Event); !bytes.Equal(b, []byte{7}) {
		t.Errorf("an event id is encoded as %x", b)
	}
}

func TestIDsFromTheHTTPAPIAreAccepted(t *testing.T) {
	if id, err := holdfast.ParseHoldID(someIDs.Hold.String() + ".7"); err != nil || id != someIDs.Hold {
		t.Errorf("the hold was read as %v, %v", id, err)
	}
	if id, err := holdfast.ParseOrderID(someIDs.Order.String() + ".7"); err != nil || id != someIDs.Order {
		t.Errorf("the order was read as %v, %v", id, err)
	}
	for _, suffix := range []string{".", ".x", ".7.7", ".07"} {
		if _, err := holdfast.ParseHoldID(someIDs.Hold.String() + suffix); err == nil {
			t.Errorf("the suffix %q was accepted", suffix)
		}
	}
}
