package holdfast_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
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
		t.Fatalf("got %s, %v, want %q", text, err, want)
	}
	var back ids
	if err := json.Unmarshal(text, &back); err != nil || back != someIDs {
		t.Errorf("read back as %v, %v, want %+v", back, err, someIDs)
	}
	err = json.Unmarshal([]byte(`{"Hold":"ord_02`+zeros+`"}`), &back)
	if !errors.Is(err, holdfast.Invalid) || back != someIDs {
		t.Errorf("an order's id as a hold: %v, %v; got back = %+v; want err = %v, back = %+v",
			back.Hold, err, back, holdfast.Invalid, someIDs)
	}
}

// State hashes depend on the encoding, so the text form must not reach it.
func TestIDsAreBinaryInCBOR(t *testing.T) {
	if b := codec.Append(nil, someIDs.Hold); len(b) != 1+len(someIDs.Hold) {
		t.Errorf("a hold id is encoded as %x, want len(b) = %v", b, 1+len(someIDs.Hold))
	}
	if b := codec.Append(nil, someIDs.Event); !bytes.Equal(b, []byte{7}) {
		t.Errorf("an event id is encoded as %x, want %x", b, []byte{7})
	}
}

func TestHoldAndOrderIDsNameTheirEvent(t *testing.T) {
	joined := time.Unix(1_800_000_000, 0)
	random := [6]byte{1, 2, 3, 4, 5, 6}
	for _, event := range []holdfast.EventID{1, 0x010203, holdfast.EventsMax} {
		id := holdfast.NewCommandID(9000, [10]byte{9, 9, 9, 9, 9}).ForShard(3).ForEvent(event)
		if hold := holdfast.HoldID(id); hold.Event() != event || hold.Order().Event() != event || id.Shard() != 3 ||
			id.ValidUntil() != 9000 || hold.IsEmailedOffer() {
			t.Errorf("%s of %s", id, event)
		}
		offer := holdfast.NewOfferID(event, joined, random)
		if offer.Event() != event || !offer.IsEmailedOffer() || !offer.WaitlistJoinTime().Equal(joined) ||
			[6]byte(offer[10:]) != random {
			t.Errorf("the offer %s of %s", offer, event)
		}
	}
}
