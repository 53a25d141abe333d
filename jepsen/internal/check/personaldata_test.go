package check

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// personalDataHistory returns a history in which an encryption key is stored, read, erased on two of three nodes, and
// finally erased on all three.
func personalDataHistory() *history.History {
	h := &history.History{}
	add := func(what, value, told string) *history.PersonalDataOp {
		at := time.Duration(len(h.PersonalData)+1) * 10 * ms
		h.PersonalData = append(h.PersonalData, history.PersonalDataOp{
			Client: 1,
			Kind:   what,
			Hold:   id(1),
			Key:    "k",
			Value:  value,
			Call:   at,
			Return: at + ms,
			Answer: told,
		})
		return &h.PersonalData[len(h.PersonalData)-1]
	}
	erase := func(members ...string) {
		p := add(history.EraseKey, "", "")
		p.Confirmed = members
		p.Members = 3
	}
	add(history.GetKey, "", history.AnswerNotFound)
	add(history.PutKey, "v", history.AnswerOK)
	add(history.GetKey, "v", history.AnswerOK)
	add(history.WriteBlob, "b", "")
	add(history.ReadBlob, "b", "")
	erase("n1", "n2")
	add(history.GetKeyFromMember, "v", history.AnswerOK).Member = "n3" // n3 does not know of the erasure yet
	add(history.GetKey, "", history.AnswerErased)
	add(history.PutKey, "v", history.AnswerErased)
	erase("n1", "n2", "n3")
	add(history.GetKeyFromMember, "", history.AnswerErased).Member = "n3"
	add(history.WriteBlob, "", "")
	add(history.ReadBlob, "", "")
	return h
}

func TestPersonalDataHistoryPasses(t *testing.T) {
	wantNoViolation(t, personalDataHistory())
}

func TestEveryMutationOfAPersonalDataHistoryIsCaught(t *testing.T) {
	for _, c := range []struct {
		name, check string
		mutate      func(p []history.PersonalDataOp)
	}{
		{"a key that is lost", "persons", func(p []history.PersonalDataOp) {
			p[2].Answer = history.AnswerNotFound
			p[2].Value = ""
		}},
		{"a key that is another", "persons", func(p []history.PersonalDataOp) { p[2].Value = "w" }},
		{"a key before it was put", "persons", func(p []history.PersonalDataOp) {
			p[0].Answer = history.AnswerOK
			p[0].Value = "v"
		}},
		{"a key that nobody wanted to be forgotten", "persons", func(p []history.PersonalDataOp) { p[2].Answer = history.AnswerErased }},
		{"a key that is told after most have forgotten", "persons", func(p []history.PersonalDataOp) {
			p[7].Answer = history.AnswerOK
			p[7].Value = "v"
		}},
		{"a key that comes back", "persons", func(p []history.PersonalDataOp) { p[8].Answer = history.AnswerOK }},
		{"a node that remembers", "persons", func(p []history.PersonalDataOp) { p[6].Member = "n2" }},
		{"a node that remembers after all have forgotten", "persons", func(p []history.PersonalDataOp) {
			p[10].Answer = history.AnswerOK
			p[10].Value = "v"
		}},
		{"a person whom the shard does not forget", "linearizable", func(p []history.PersonalDataOp) { p[12].Value = "b" }},
		{"a person whom the shard has lost", "linearizable", func(p []history.PersonalDataOp) { p[4].Value = "" }},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := personalDataHistory()
			c.mutate(h.PersonalData)
			wantViolation(t, h, c.check)
		})
	}
}

// A node that loses its disk may have been part of the quorum that stored an encryption key. After a disk loss, the
// checker must therefore accept that a read does not find the key.
func TestAKeyMayBeMissedWhileALostDiskIsFilledAgain(t *testing.T) {
	h := personalDataHistory()
	h.PersonalData[2].Answer = history.AnswerNotFound
	h.PersonalData[2].Value = ""
	h.Faults = []history.Fault{{Destroys: true, From: h.PersonalData[1].Return}}
	wantNoViolation(t, h)
}

// Two of three nodes have erased an encryption key, and one of them then loses its disk. That node and the one that
// missed the erasure form a quorum, so the checker must accept that a read finds the key again.
func TestKeyErasedByQuorumOnlyMayReturnAfterDiskLoss(t *testing.T) {
	h := personalDataHistory()
	h.PersonalData[7].Answer = history.AnswerOK
	h.PersonalData[7].Value = "v"
	h.Faults = []history.Fault{{Destroys: true, From: h.PersonalData[5].Return}}
	wantNoViolation(t, h)
	h = personalDataHistory()
	last := h.PersonalData[len(h.PersonalData)-1]
	last.Kind = history.GetKey
	last.Value = "v"
	last.Answer = history.AnswerOK
	last.Call = last.Return + ms
	last.Return = last.Return + 2*ms
	h.PersonalData = append(h.PersonalData, last)
	h.Faults = []history.Fault{{Destroys: true, From: last.Call - ms}}
	if len(PersonalData(h)) == 0 {
		t.Error("a key is found after all nodes have confirmed its erasure")
	}
}
