package command_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

func id32(t *rapid.T, label string) [32]byte {
	return [32]byte(rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, label))
}

func proof(t *rapid.T) command.Proof {
	p := command.Proof{QueueNumber: holdfast.QueueNumber(rapid.Uint32().Draw(t, "number")), Key: id32(t, "key"), Path: [][32]byte{}}
	for range rapid.IntRange(0, holdfast.MerklePathMax).Draw(t, "path") {
		p.Path = append(p.Path, id32(t, "hash"))
	}
	return p
}

// queueCommand generates a random command of the given kind. It returns nil if that kind is not a queue command.
func queueCommand(t *rapid.T, kind command.Kind) command.Command {
	switch kind {
	case command.KindOpenQueue:
		secret := id32(t, "secret")
		secret[0] |= 1
		return &command.OpenQueue{Header: header(t, kind), Secret: secret}
	case command.KindJoinBatch:
		if rapid.Bool().Draw(t, "listed") {
			leaf := rapid.Custom(func(t *rapid.T) [32]byte { return id32(t, "leaf") })
			return &command.JoinBatch{Header: header(t, kind), Leaves: rapid.SliceOfN(leaf, 1, holdfast.JoinLeavesMax).Draw(t, "leaves")}
		}
		return &command.JoinBatch{Header: header(t, kind), Count: rapid.Uint16Range(1, holdfast.JoinBatchEntriesMax).Draw(t, "count"), Root: id32(t, "root")}
	case command.KindDraw:
		c := &command.Draw{Header: header(t, kind)}
		if rapid.Bool().Draw(t, "beacon") {
			c.Beacon = holdfast.BeaconRound{Round: rapid.Uint64Min(1).Draw(t, "round"), Previous: [64]byte(bytes.Repeat([]byte{rapid.Byte().Draw(t, "previous")}, 64)),
				Signature: [64]byte(bytes.Repeat([]byte{rapid.Byte().Draw(t, "signature")}, 64))}
		}
		return c
	case command.KindStartSession:
		return &command.StartSession{Header: header(t, kind), Proof: proof(t)}
	case command.KindAdvanceQueue:
		return &command.AdvanceQueue{Header: header(t, kind), LimitedBy: holdfast.LimitedBy(rapid.Uint8Max(holdfast.LimitedByCount-1).Draw(t, "bound")), Count: rapid.Uint32().Draw(t, "count"), Target: rapid.Uint32().Draw(t, "target"),
			BusyPermille: rapid.Uint16().Draw(t, "busy"), ProviderPerMinute: rapid.Uint32().Draw(t, "provider")}
	case command.KindSetQueue:
		c := &command.SetQueue{Header: header(t, kind), Change: command.QueueChange(rapid.Uint8Range(1, 7).Draw(t, "change"))}
		if c.Change == command.QueueMessage {
			c.Message = rapid.StringMatching(`[a-zü .]{0,100}`).Draw(t, "message")
		}
		if c.Change == command.QueueCeiling || c.Change == command.QueueRate {
			c.Value = rapid.Uint32().Draw(t, "value")
		}
		return c
	case command.KindLeaveQueue:
		return &command.LeaveQueue{Header: header(t, kind), Proof: proof(t)}
	case command.KindJoinWaitlist:
		c := &command.JoinWaitlist{Header: header(t, kind), Proof: proof(t), Section: holdfast.SectionIndex(rapid.Uint16().Draw(t, "section")),
			Tier: holdfast.TierIndex(rapid.Uint8().Draw(t, "tier")), Count: rapid.Uint8Range(1, holdfast.UnitsPerHoldMax).Draw(t, "count")}
		if rapid.Bool().Draw(t, "mailed") {
			c.WithoutEntry, c.Offer = rapid.Bool().Draw(t, "without entry"), holdfast.NewOfferID(time.Unix(7, 0), [6]byte{1})
			c.Person = rapid.SliceOfN(rapid.Byte(), 1, 200).Draw(t, "person")
		}
		return c
	case command.KindLeaveWaitlist:
		return &command.LeaveWaitlist{Header: header(t, kind), Buyer: id16(t, "buyer")}
	}
	return nil
}

// TestQueueEncodingIsPinned: the encoding of queue commands must not change, because existing logs and archives
// contain it.
func TestQueueEncodingIsPinned(t *testing.T) {
	h := command.Header{ID: holdfast.CommandID{0xC0, 15: 0xC1}, Event: 7}
	const head = "c00000000000000000000000000000c1" + "07000000"
	thirtyTwo := func(b byte) (out [32]byte) { return [32]byte(bytes.Repeat([]byte{b}, 32)) }
	rep := func(b string, n int) string { return strings.Repeat(b, n) }
	p := command.Proof{QueueNumber: 0x01020304, Key: thirtyTwo(0xAA), Path: [][32]byte{thirtyTwo(0xBB), thirtyTwo(0xCC)}}
	packedProof := "04030201" + rep("aa", 32) + "02" + rep("bb", 32) + rep("cc", 32)
	for _, c := range []struct {
		cmd  command.Command
		want string
	}{
		{&command.OpenQueue{Header: h, Secret: thirtyTwo(0xEE)}, "3500" + "28" + head + rep("ee", 32)},
		{&command.JoinBatch{Header: h, Count: 0x0102, Root: thirtyTwo(0xDD)}, "3700" + "29" + head + "0201" + rep("dd", 32)},
		{&command.Draw{Header: h}, "1500" + "2a" + head},
		{&command.Draw{Header: h, Beacon: holdfast.BeaconRound{Round: 3, Previous: [64]byte(bytes.Repeat([]byte{1}, 64)), Signature: [64]byte(bytes.Repeat([]byte{2}, 64))}},
			"9d00" + "2a" + head + "0300000000000000" + rep("01", 64) + rep("02", 64)},
		{&command.StartSession{Header: h, Proof: p}, "7a00" + "2b" + head + packedProof},
		{&command.AdvanceQueue{Header: h, Count: 1, Target: 2, BusyPermille: 3, ProviderPerMinute: 4, LimitedBy: 5}, "2400" + "2c" + head + "01000000" + "02000000" + "0300" + "04000000" + "05"},
		{&command.SetQueue{Header: h, Change: command.QueueRate, Value: 9}, "1a00" + "2d" + head + "04" + "09000000"},
		{&command.LeaveQueue{Header: h, Proof: p}, "7a00" + "2e" + head + packedProof},
		{&command.JoinWaitlist{Header: h, Proof: p, Section: 0x0506, Tier: 7, Count: 8}, "7e00" + "2f" + head + packedProof + "0605" + "07" + "08"},
		{&command.LeaveWaitlist{Header: h, Buyer: holdfast.BuyerID{0xB0, 15: 0xB1}}, "2500" + "30" + head + "b00000000000000000000000000000b1"},
	} {
		if got := hex.EncodeToString(c.cmd.Append(nil)); got != c.want {
			t.Errorf("the encoding of %T changed:\n got %s\nwant %s", c.cmd, got, c.want)
		}
	}
}

func TestInvalidQueueCommandsAreRefused(t *testing.T) {
	var d command.Decoder
	for _, c := range []struct {
		field string
		c     command.Command
	}{
		{"secret", &command.OpenQueue{}},
		{"count", &command.JoinBatch{}},
		{"count", &command.JoinBatch{Count: holdfast.JoinBatchEntriesMax + 1}},
		{"", &command.JoinBatch{Count: holdfast.JoinBatchEntriesMax}},
		{"round", &command.Draw{Beacon: holdfast.BeaconRound{Signature: [64]byte{1}}}},
		{"path", &command.StartSession{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax+1)}}},
		{"", &command.StartSession{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax)}}},
		{"path", &command.LeaveQueue{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax+1)}}},
		{"path", &command.JoinWaitlist{Proof: command.Proof{Path: make([][32]byte, holdfast.MerklePathMax+1)}, Count: 1}},
		{"count", &command.JoinWaitlist{}},
		{"count", &command.JoinWaitlist{Count: holdfast.UnitsPerHoldMax + 1}},
		{"change", &command.SetQueue{}},
		{"change", &command.SetQueue{Change: command.QueueMessage + 1}},
		{"message", &command.SetQueue{Change: command.QueueMessage, Message: "two\nlines"}},
		{"value", &command.SetQueue{Change: command.QueuePause, Value: 1}},
		{"", &command.SetQueue{Change: command.QueueCeiling, Value: 1}},
	} {
		_, err := d.CheckBatch(c.c.Append(nil))
		if c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("%T: want an error for field %q: %v", c.c, c.field, err)
		}
	}
}

func TestASecretDoesNotPrint(t *testing.T) {
	c := command.OpenQueue{Secret: holdfast.QueueSecret{0xAB, 0xCD}}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s"} {
		if s := strings.ToLower(fmt.Sprintf(verb, c)); strings.Contains(s, "ab") && strings.Contains(s, "171") || strings.Contains(s, "abcd") || strings.Contains(s, "0xab") || strings.Contains(s, "171") {
			t.Errorf("%s is printed as %s", verb, s)
		}
	}
}
