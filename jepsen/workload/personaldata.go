package workload

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// personalData is a workload that stores, reads and erases the encryption keys of buyers' personal data. It also tries
// to store some keys again after their erasure. At the end, no member may have an erased key, and no other key may be
// lost.
var personalData = Workload{
	Name: "personal-data",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		c, err := open(ctx, e, "personal-data", command.EventSpec{Rules: rulesWithoutExpiry(), Sections: []command.Section{{Name: "floor", Rows: rows(5 + int(e.Length.Seconds())/2)}}})
		if err != nil {
			return nil, err
		}
		j := &personalDataJob{eventLoad: c, conns: map[string]*grpc.ClientConn{}}
		for name, address := range e.Members {
			if j.conns[name], err = grpc.NewClient("passthrough:///"+address, append([]grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}, e.DialOptions...)...); err != nil {
				return nil, errors.Join(err, j.close())
			}
		}
		c.startClients(3, j.step)
		return j, nil
	},
}

type personalDataJob struct {
	*eventLoad
	conns map[string]*grpc.ClientConn

	mu      sync.Mutex
	persons []*person
	records []history.PersonalDataOp
}

// person is a buyer who has a hold, and an encryption key for their personal data.
type person struct {
	hold   holdfast.HoldID
	key    holdfast.PersonKey
	erased bool // an erasure was requested
}

const (
	personalDataPause = 20 * time.Millisecond
	// memberTimeout bounds a request to one member.
	memberTimeout = 2 * time.Second
	// eraseTimeout is how long the members may take to finish all erasures once the faults are healed.
	eraseTimeout = 30 * time.Second
)

func (j *personalDataJob) step(w *loadClient) {
	p := j.pick(w)
	switch n := w.random.IntN(20); {
	case p == nil || n < 4:
		j.addPerson(w)
	case n < 5:
		j.erase(w, p)
	case n < 6:
		j.put(w, p) // store the key again, possibly after its erasure
	case n < 8:
		j.write(w, p)
	case n < 11:
		j.read(w, p)
	case n < 15:
		j.getFromMember(w.number, p, j.member(w))
	default:
		j.get(w.number, p)
	}
	w.pause(personalDataPause)
}

// pick returns one of the most recently added people, or nil if there are none.
func (j *personalDataJob) pick(w *loadClient) *person {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.persons) == 0 {
		return nil
	}
	return j.persons[len(j.persons)-1-w.random.IntN(min(len(j.persons), 30))]
}

func (j *personalDataJob) member(w *loadClient) string {
	names := slices.Sorted(maps.Keys(j.conns))
	return names[w.random.IntN(len(names))]
}

// addPerson creates a buyer, holds a seat, and stores the buyer's encryption key and personal data.
func (j *personalDataJob) addPerson(w *loadClient) {
	anySeat := history.Selection{Count: 1, Section: holdfast.AnySection, Tier: holdfast.AnyTier}
	got := w.do(holdSelected(w.buyer(), anySeat))
	if len(got) == 0 || got[0].Outcome != holdfast.OK {
		return
	}
	p := &person{hold: got[0].Hold, key: holdfast.PersonKey{Event: j.event.ID, Hold: got[0].Hold}}
	for i := range p.key.Salt {
		p.key.Salt[i] = byte(w.random.Uint32())
	}
	for i := range p.key.Wrapped {
		p.key.Wrapped[i] = byte(w.random.Uint32())
	}
	j.mu.Lock()
	j.persons = append(j.persons, p)
	j.mu.Unlock()
	j.put(w, p)
	j.write(w, p)
}

// record runs one personal data request and adds it to the history. If there is no answer, its result is recorded as
// unknown.
func (j *personalDataJob) record(client int, p *person, one history.PersonalDataOp, do func(ctx context.Context, one *history.PersonalDataOp) error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	one.Client, one.Hold, one.Key, one.Call = client, p.hold, hex.EncodeToString(p.key.Salt[:]), j.now()
	err := do(ctx, &one)
	if err == nil {
		one.Return = j.now()
	}
	if kind := holdfast.KindOf(err); err != nil && kind != holdfast.Unavailable && kind != holdfast.Unknown && kind != holdfast.Overloaded {
		j.addError(fmt.Errorf("%s: %w", one.Kind, err))
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.records = append(j.records, one)
}

// keyPrefix returns the first eight bytes of an encrypted key in hex, which identify the key in the history.
func keyPrefix(wrapped []byte) string { return hex.EncodeToString(wrapped[:min(len(wrapped), 8)]) }

// applyKeyResult records the result of a client's key request.
func applyKeyResult(one *history.PersonalDataOp, key holdfast.PersonKey, err error) error {
	switch {
	case err == nil:
		one.Answer, one.Value = history.AnswerOK, keyPrefix(key.Wrapped[:])
	case errors.Is(err, holdfast.ErrErased):
		one.Answer, err = history.AnswerErased, nil
	case errors.Is(err, holdfast.NotFound):
		one.Answer, err = history.AnswerNotFound, nil
	}
	return err
}

func (j *personalDataJob) put(w *loadClient, p *person) {
	j.record(w.number, p, history.PersonalDataOp{Kind: history.PutKey, Value: keyPrefix(p.key.Wrapped[:])}, func(ctx context.Context, one *history.PersonalDataOp) error {
		return applyKeyResult(one, p.key, j.Client.PutPersonKey(ctx, p.key))
	})
}

func (j *personalDataJob) get(client int, p *person) {
	j.record(client, p, history.PersonalDataOp{Kind: history.GetKey}, func(ctx context.Context, one *history.PersonalDataOp) error {
		key, err := j.Client.PersonKey(ctx, p.hold, p.key.Salt)
		return applyKeyResult(one, key, err)
	})
}

// getFromMember reads a key directly from one member, bypassing the client, to see what that member has stored.
func (j *personalDataJob) getFromMember(client int, p *person, member string) {
	j.record(client, p, history.PersonalDataOp{Kind: history.AskKey, Member: member}, func(ctx context.Context, one *history.PersonalDataOp) error {
		ctx, cancel := context.WithTimeout(ctx, memberTimeout)
		defer cancel()
		answer, err := api.NewPersonsClient(j.conns[member]).Get(ctx, &api.GetPersonKeyRequest{Hold: p.hold[:], Salt: p.key.Salt[:]})
		switch {
		case err != nil:
			return &holdfast.Error{Kind: holdfast.Unavailable, Message: "no answer from the member", Err: err}
		case answer.GetErased():
			one.Answer = history.AnswerErased
		case len(answer.GetWrapped()) == 0:
			one.Answer = history.AnswerNotFound
		default:
			one.Answer, one.Value = history.AnswerOK, keyPrefix(answer.GetWrapped())
		}
		return nil
	})
}

// erase erases a person's keys and data.
func (j *personalDataJob) erase(w *loadClient, p *person) {
	j.mu.Lock()
	p.erased = true
	j.mu.Unlock()
	j.eraseKey(w.number, p)
	j.record(w.number, p, history.PersonalDataOp{Kind: history.WriteBlob}, func(ctx context.Context, _ *history.PersonalDataOp) error {
		return j.Client.ErasePerson(ctx, j.event, p.hold)
	})
}

func (j *personalDataJob) eraseKey(number int, p *person) {
	j.record(number, p, history.PersonalDataOp{Kind: history.EraseKey}, func(ctx context.Context, one *history.PersonalDataOp) error {
		f, err := j.Client.ErasePersons(ctx, []holdfast.HoldID{p.hold})
		one.Members = len(f.Members)
		for _, m := range f.Members {
			if m.Err == nil {
				one.Confirmed = append(one.Confirmed, m.Name)
			}
		}
		return err
	})
}

// write replaces the personal data in the shard.
func (j *personalDataJob) write(w *loadClient, p *person) {
	value := fmt.Sprintf("%d-%d", w.number, w.random.Uint64())
	j.record(w.number, p, history.PersonalDataOp{Kind: history.WriteBlob, Value: value}, func(ctx context.Context, _ *history.PersonalDataOp) error {
		return j.Client.PutPerson(ctx, j.event, p.hold, []byte(value))
	})
}

func (j *personalDataJob) read(w *loadClient, p *person) {
	j.record(w.number, p, history.PersonalDataOp{Kind: history.ReadBlob}, func(ctx context.Context, one *history.PersonalDataOp) error {
		blob, err := j.Client.Person(ctx, j.event, p.hold)
		one.Value = string(blob)
		return err
	})
}

// Finish completes all erasures, and reads every key through the client and from every member.
func (j *personalDataJob) Finish(ctx context.Context) (*history.History, error) {
	h, err := j.eventLoad.Finish(ctx)
	if err != nil {
		return h, errors.Join(err, j.close())
	}
	waitCtx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()
	var gone []holdfast.HoldID
	for _, p := range j.persons {
		if p.erased {
			gone = append(gone, p.hold)
		}
	}
	if len(gone) > 0 {
		f, err := j.Client.AwaitErasure(waitCtx, gone)
		if err == nil && !f.Complete() {
			err = fmt.Errorf("after all faults were healed, not every member completed the erasures within %v: %+v", eraseTimeout, f)
		}
		if err != nil {
			return h, errors.Join(err, j.close())
		}
		for _, p := range j.persons {
			if p.erased {
				// Repeat the completed erasure, so that the history records which members have confirmed it.
				j.eraseKey(0, p)
			}
		}
	}
	err = j.awaitSameKeys(waitCtx)
	for _, p := range j.persons {
		j.get(0, p)
		for name := range j.conns {
			j.getFromMember(0, p, name)
		}
	}
	h.PersonalData = j.records
	if len(j.clientErrors) > 0 {
		err = errors.Join(append(j.clientErrors, err)...)
	}
	return h, errors.Join(err, j.close())
}

// awaitSameKeys waits until all members have the same keys and erasures.
func (j *personalDataJob) awaitSameKeys(ctx context.Context) error {
	for {
		all, err := j.Client.PersonsSummaries(ctx)
		same := err == nil
		for _, one := range all {
			same = same && one.Err == nil && one.Digest == all[0].Digest
		}
		if same {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("after all faults were healed, the members still have different keys: %+v, %w", all, err)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

func (j *personalDataJob) close() (err error) {
	for _, conn := range j.conns {
		if conn != nil {
			err = errors.Join(err, conn.Close())
		}
	}
	return err
}
