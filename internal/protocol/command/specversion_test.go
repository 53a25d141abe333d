package command_test

import (
	"bytes"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestSpecVersionIsNoPartOfARequest(t *testing.T) {
	selections := []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}}
	keyed := command.Header{Event: 1, IdempotencyKey: holdfast.IdempotencyKey{1}}
	hold := holdfast.HoldID{1}
	for _, with := range []func(version uint32, buyer holdfast.BuyerID) command.Command{
		func(v uint32, b holdfast.BuyerID) command.Command {
			return &command.Hold{Buyer: b, Selections: selections, SpecVersion: v}
		},
		func(v uint32, b holdfast.BuyerID) command.Command {
			return &command.Swap{Header: keyed, Buyer: b, Hold: hold, Selections: selections, Code: holdfast.AccessCode{1},
				SpecVersion: v}
		},
		func(v uint32, b holdfast.BuyerID) command.Command {
			return &command.SetPriceTypes{Header: keyed, Buyer: b, Hold: hold, Seats: []command.SeatPriceType{{Seat: 1}},
				SpecVersion: v}
		},
	} {
		encoded := func(version uint32, buyer byte) []byte {
			cmd := command.Encode(with(version, holdfast.BuyerID{buyer}))
			back, err := command.Decode(cmd)
			if err != nil || !bytes.Equal(command.Encode(back), cmd) || command.SpecVersionOf(cmd) != version {
				t.Fatalf("%s with version %d has version %d, %v",
					command.KindOf(cmd), version, command.SpecVersionOf(cmd), err)
			}
			return cmd
		}
		encoded(0, 1)
		first := encoded(1, 1)
		later := encoded(70_000, 1)
		other := encoded(1, 2)
		if command.Fingerprint(first) != command.Fingerprint(later) ||
			command.RequestFingerprint(first) != command.RequestFingerprint(later) {
			t.Errorf("the version changes the fingerprint of a %s", command.KindOf(first))
		}
		if command.Fingerprint(first) == command.Fingerprint(other) ||
			command.RequestFingerprint(first) == command.RequestFingerprint(other) {
			t.Errorf("the buyer does not change the fingerprint of a %s", command.KindOf(first))
		}
	}
}

// A phone can change its network between a request and its retry.
func TestTheNetworkIsNoPartOfARequest(t *testing.T) {
	selections := []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}}
	for _, version := range []uint32{0, 7} {
		for _, from := range []func(holdfast.Trait) command.Command{
			func(n holdfast.Trait) command.Command {
				return &command.Hold{Selections: selections, Network: n, SpecVersion: version}
			},
			func(n holdfast.Trait) command.Command {
				return &command.Swap{Selections: selections, Network: n, SpecVersion: version}
			},
			func(n holdfast.Trait) command.Command {
				return &command.HoldChange{Selections: selections, Network: n, SpecVersion: version}
			},
		} {
			first := command.Encode(from(holdfast.Trait{1}))
			retry := command.Encode(from(holdfast.Trait{7: 2}))
			back, err := command.Decode(retry)
			if err != nil || bytes.Equal(first, retry) || !bytes.Equal(command.Encode(back), retry) {
				t.Fatalf("%x decodes as %+v, %v; want the command with its network", retry, back, err)
			}
			if got := command.SpecVersionOf(retry); got != version {
				t.Errorf("a %s has the version %d, want %d", command.KindOf(retry), got, version)
			}
			if command.RequestFingerprint(first) != command.RequestFingerprint(retry) {
				t.Errorf("the network changes the fingerprint of a %s, want the same", command.KindOf(retry))
			}
		}
	}
}
