package check

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/sequential"
)

// PersonalData checks the storage of buyers' encrypted data and of its encryption keys. A read of the data must return
// the last write. A key that a quorum of the nodes has stored must be readable until its erasure is requested.
//
// A node that has confirmed an erasure must never return the key again. Once a quorum has confirmed, clients must
// be unable to read or store the key. This last rule does not apply if a node loses its disk before all nodes have
// confirmed.
func PersonalData(h *history.History) (found []Violation) {
	ps := personalDataChecker{
		erasures:      map[holdfast.HoldID][]*history.PersonalDataOp{},
		puts:          map[personKey][]*history.PersonalDataOp{},
		firstDataLoss: math.MaxInt64,
	}
	for _, f := range h.Faults {
		if f.Destroys {
			ps.firstDataLoss = min(ps.firstDataLoss, f.From)
		}
	}
	registers := map[holdfast.HoldID][]porcupine.Operation{}
	for i := range h.PersonalData {
		switch p := &h.PersonalData[i]; p.Kind {
		case history.PutKey:
			at := personKey{p.Hold, p.Key}
			ps.puts[at] = append(ps.puts[at], p)
		case history.EraseKey:
			ps.erasures[p.Hold] = append(ps.erasures[p.Hold], p)
		case history.WriteBlob, history.ReadBlob:
			if p.Kind == history.ReadBlob && p.Return == 0 {
				continue
			}
			end := int64(p.Return)
			if p.Return == 0 {
				end = math.MaxInt64
			}
			registers[p.Hold] = append(registers[p.Hold], porcupine.Operation{
				ClientId: p.Client,
				Call:     int64(p.Call),
				Return:   end,
				Input: sequential.RegisterInput{
					Write: p.Kind == history.WriteBlob,
					Value: p.Value,
				},
				Output: sequential.RegisterOutput{Unknown: p.Return == 0, Value: p.Value},
			})
		}
	}
	for i := range h.PersonalData {
		if why := ps.checkKey(&h.PersonalData[i]); why != "" {
			p := &h.PersonalData[i]
			found = append(found, Violation{
				"persons",
				fmt.Sprintf("client %d, %s of key %s of %s at %v, answer %s: %s",
					p.Client, p.Kind, p.Key, p.Hold, p.Call, p.Answer, why),
			})
		}
	}
	for hold, ops := range registers {
		found = append(
			found,
			checkLinearizable(fmt.Sprintf("personal data of %s", hold), sequential.RegisterModel(), ops)...)
	}
	return found
}

type personKey struct {
	hold holdfast.HoldID
	key  string
}

type personalDataChecker struct {
	puts          map[personKey][]*history.PersonalDataOp
	erasures      map[holdfast.HoldID][]*history.PersonalDataOp
	firstDataLoss time.Duration // when a node first lost its data
}

// checkKey examines the answer to an operation on an encryption key. It returns why the answer is wrong, or "" if it is
// valid.
func (ps *personalDataChecker) checkKey(p *history.PersonalDataOp) string {
	if p.Return == 0 {
		return ""
	}
	// Determine how far the erasure of the key had progressed at the time of the operation p. The key counts as erased
	// once all nodes have confirmed the erasure, or once a quorum has confirmed it and no disk has been lost.
	requested := false
	erased := false
	erasedOnMember := false
	for _, f := range ps.erasures[p.Hold] {
		requested = requested || f.Call <= p.Return
		if f.Return != 0 && f.Return < p.Call {
			erased = erased || len(f.Confirmed) == f.Members ||
				2*len(f.Confirmed) > f.Members && p.Return < ps.firstDataLoss
			// A node that loses its disk loses the erasure too, and may copy the key from one that had not confirmed it.
			erasedOnMember = erasedOnMember ||
				slices.Contains(f.Confirmed, p.Member) && (len(f.Confirmed) == f.Members || p.Return < ps.firstDataLoss)
		}
	}
	put := false
	acknowledged := false
	for _, one := range ps.puts[personKey{p.Hold, p.Key}] {
		put = put || one.Call <= p.Return && one.Value == p.Value
		acknowledged = acknowledged || one.Answer == history.AnswerOK && one.Return != 0 && one.Return < p.Call
	}
	switch {
	case p.Kind != history.PutKey && p.Kind != history.GetKey && p.Kind != history.GetKeyFromMember:
	case p.Answer == history.AnswerErased && !requested:
		return "no erasure was requested"
	case (p.Kind == history.PutKey || p.Kind == history.GetKey) && p.Answer == history.AnswerOK && erased:
		return "a quorum had confirmed the erasure"
	case p.Kind == history.GetKeyFromMember && p.Answer == history.AnswerOK && erasedOnMember:
		return p.Member + " had confirmed the erasure"
	case p.Kind != history.PutKey && p.Answer == history.AnswerOK && !put:
		return "no such key was stored"
	case p.Kind == history.GetKey && p.Answer == history.AnswerNotFound && acknowledged && !requested && p.Return < ps.firstDataLoss:
		return "a quorum had stored it"
	}
	return ""
}
