package command_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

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
		{"change", &command.SetQueue{Change: holdfast.QueueMessage + 1}},
		{"message", &command.SetQueue{Change: holdfast.QueueMessage, Message: "two\nlines"}},
		{"message", &command.SetQueue{Change: holdfast.QueuePause, Message: "a"}},
		{"codes", &command.JoinBatch{Leaves: make([][32]byte, 2), Codes: make([]holdfast.AccessCode, 1)}},
		{"leaves", &command.JoinBatch{Count: 1, Leaves: make([][32]byte, 1)}},
		{"leaves", &command.JoinBatch{Leaves: make([][32]byte, holdfast.JoinLeavesMax+1)}},
		{"offer", &command.JoinWaitlist{Count: 1, WithoutQueueEntry: true}},
		{"value", &command.SetQueue{Change: holdfast.QueuePause, Value: 1}},
		{"", &command.SetQueue{Change: holdfast.QueueCeiling, Value: 1}},
	} {
		_, err := d.CheckBatch(command.Append(nil, c.c))
		if c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("%T: want an error for field %q: %v", c.c, c.field, err)
		}
	}
}

func TestASecretDoesNotPrint(t *testing.T) {
	c := command.OpenQueue{Secret: holdfast.QueueSecret{0xAB, 0xCD}}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s"} {
		s := strings.ToLower(fmt.Sprintf(verb, c))
		if strings.Contains(s, "ab") && strings.Contains(s, "171") || strings.Contains(s, "abcd") || strings.Contains(s, "0xab") ||
			strings.Contains(s, "171") {
			t.Errorf("%s is printed as %s", verb, s)
		}
	}
}
