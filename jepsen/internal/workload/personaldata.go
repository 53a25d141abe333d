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

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// personalData is a workload that stores, reads and erases the encryption keys of buyers' personal data. It also tries
// to store some keys again after their erasure. At the end, erased keys must be gone from every node, and all other
// keys must still exist.
var personalData = Workload{
	Name: "personal-data",
	Start: func(ctx context.Context, e *Env) (Job, error) {
		c, err := openEvent(ctx, e, "personal-data", eventspec.Spec{
			HoldRules: rulesWithoutExpiry(),
			Sections: []eventspec.Section{
				{Name: "floor", Tier: eventspec.TierOf(0), Rows: rows(5 + int(e.Length.Seconds())/2)},
			},
		})
		if err != nil {
			return nil, err
		}
		load := &personalDataLoad{eventLoad: c, conns: map[string]*grpc.ClientConn{}}
		for name, address := range e.Members {
			load.conns[name], err = grpc.NewClient(
				"passthrough:///"+address,
				append(
					[]grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())},
					e.DialOptions...)...)
			if err != nil {
				return nil, errors.Join(err, load.close())
			}
		}
		c.startClients(3, load.step)
		return load, nil
	},
}

type personalDataLoad struct {
	*eventLoad
	conns map[string]*grpc.ClientConn

	mu      sync.Mutex
	persons []*dataSubject
	records []history.PersonalDataOp
}

// dataSubject is a buyer who has a hold, and an encryption key for their personal data.
type dataSubject struct {
	hold             holdfast.HoldID
	key              holdfast.PersonKey
	erasureRequested bool // an erasure was requested
}

const (
	personalDataPause = 20 * time.Millisecond
	// memberTimeout bounds a request to one node.
	memberTimeout = 2 * time.Second
	// eraseTimeout is how long the nodes may take to finish all erasures once the faults are healed.
	eraseTimeout = 30 * time.Second
)

func (load *personalDataLoad) step(lc *loadClient) {
	p := load.pick(lc)
	switch n := lc.random.IntN(20); {
	case p == nil || n < 4:
		load.addPerson(lc)
	case n < 5:
		load.erase(lc, p)
	case n < 6:
		load.put(lc, p) // store the key again, possibly after its erasure
	case n < 8:
		load.write(lc, p)
	case n < 11:
		load.read(lc, p)
	case n < 15:
		load.getFromMember(lc.number, p, load.member(lc))
	default:
		load.get(lc.number, p)
	}
	lc.pause(personalDataPause)
}

// pick returns one of the most recently added people, or nil if there are none.
func (load *personalDataLoad) pick(lc *loadClient) *dataSubject {
	load.mu.Lock()
	defer load.mu.Unlock()
	if len(load.persons) == 0 {
		return nil
	}
	return load.persons[len(load.persons)-1-lc.random.IntN(min(len(load.persons), 30))]
}

func (load *personalDataLoad) member(lc *loadClient) string {
	names := slices.Sorted(maps.Keys(load.conns))
	return names[lc.random.IntN(len(names))]
}

// addPerson creates a buyer, holds a seat, and stores the buyer's encryption key and personal data.
func (load *personalDataLoad) addPerson(lc *loadClient) {
	anySeat := history.Selection{Count: 1, Section: holdfast.AnySection, Tier: holdfast.AnyTier}
	got := lc.do(holdSelected(lc.newBuyer(), anySeat))
	if len(got) == 0 || got[0].Outcome != holdfast.OK {
		return
	}
	p := &dataSubject{hold: got[0].Hold, key: holdfast.PersonKey{Event: load.event.ID, Hold: got[0].Hold}}
	for i := range p.key.Salt {
		p.key.Salt[i] = byte(lc.random.Uint32())
	}
	for i := range p.key.Wrapped {
		p.key.Wrapped[i] = byte(lc.random.Uint32())
	}
	if load.Shop != nil { // a frontend does not start if a key names a master key that it lacks
		id := load.Shop.MasterKeys.CurrentID()
		copy(p.key.Wrapped[:], id[:])
	}
	load.mu.Lock()
	load.persons = append(load.persons, p)
	load.mu.Unlock()
	load.put(lc, p)
	load.write(lc, p)
}

// record runs one personal data request and adds it to the history. If there is no answer, its result is recorded as
// unknown.
func (load *personalDataLoad) record(
	client int, p *dataSubject, op history.PersonalDataOp,
	do func(ctx context.Context, op *history.PersonalDataOp) error,
) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	op.Client = client
	op.Hold = p.hold
	op.Key = hex.EncodeToString(p.key.Salt[:])
	op.Call = load.now()
	err := do(ctx, &op)
	if err == nil {
		op.Return = load.now()
	}
	kind := holdfast.KindOf(err)
	if err != nil && kind != holdfast.Unavailable && kind != holdfast.Unknown &&
		kind != holdfast.Overloaded {
		load.addError(fmt.Errorf("%s: %w", op.Kind, err))
	}
	load.mu.Lock()
	defer load.mu.Unlock()
	load.records = append(load.records, op)
}

// keyPrefix returns the first twelve bytes of an encrypted key in hex. The test history uses them to identify the key.
func keyPrefix(wrapped []byte) string { return hex.EncodeToString(wrapped[:min(len(wrapped), 12)]) }

// applyKeyResult stores in op the result of a request for a buyer's encryption key.
func applyKeyResult(op *history.PersonalDataOp, key holdfast.PersonKey, err error) error {
	switch {
	case err == nil:
		op.Answer = history.AnswerOK
		op.Value = keyPrefix(key.Wrapped[:])
	case errors.Is(err, holdfast.ErrErased):
		op.Answer = history.AnswerErased
		err = nil
	case errors.Is(err, holdfast.NotFound):
		op.Answer = history.AnswerNotFound
		err = nil
	}
	return err
}

func (load *personalDataLoad) put(lc *loadClient, p *dataSubject) {
	load.record(lc.number, p, history.PersonalDataOp{Kind: history.PutKey, Value: keyPrefix(p.key.Wrapped[:])},
		func(ctx context.Context, op *history.PersonalDataOp) error {
			return applyKeyResult(op, p.key, person.StoreOf(load.Client).PutPersonKey(ctx, p.key))
		})
}

func (load *personalDataLoad) get(client int, p *dataSubject) {
	load.record(client, p, history.PersonalDataOp{Kind: history.GetKey},
		func(ctx context.Context, op *history.PersonalDataOp) error {
			key, err := person.StoreOf(load.Client).PersonKey(ctx, p.hold, p.key.Salt)
			return applyKeyResult(op, key, err)
		})
}

// getFromMember reads a key directly from one node, bypassing the client, to see what that node has stored.
func (load *personalDataLoad) getFromMember(client int, p *dataSubject, member string) {
	load.record(client, p, history.PersonalDataOp{Kind: history.GetKeyFromMember, Member: member},
		func(ctx context.Context, op *history.PersonalDataOp) error {
			ctx, cancel := context.WithTimeout(ctx, memberTimeout)
			defer cancel()
			keys, err := api.NewPersonsClient(load.conns[member]).Keys(ctx,
				&api.PersonKeysRequest{Keys: []*api.GetPersonKeyRequest{{Hold: p.hold[:], Salt: p.key.Salt[:]}}})
			if err != nil {
				return &holdfast.Error{Kind: holdfast.Unavailable, Message: "no answer from the node", Err: err}
			}
			switch answer := keys.GetKeys()[0]; {
			case answer.GetErased():
				op.Answer = history.AnswerErased
			case len(answer.GetWrapped()) == 0:
				op.Answer = history.AnswerNotFound
			default:
				op.Answer = history.AnswerOK
				op.Value = keyPrefix(answer.GetWrapped())
			}
			return nil
		})
}

// erase erases a person's keys and data.
func (load *personalDataLoad) erase(lc *loadClient, p *dataSubject) {
	load.mu.Lock()
	p.erasureRequested = true
	load.mu.Unlock()
	load.eraseKey(lc.number, p)
	load.record(lc.number, p, history.PersonalDataOp{Kind: history.WriteBlob},
		func(ctx context.Context, _ *history.PersonalDataOp) error {
			return person.StoreOf(load.Client).ErasePerson(ctx, load.event, p.hold)
		})
}

func (load *personalDataLoad) eraseKey(number int, p *dataSubject) {
	load.record(number, p, history.PersonalDataOp{Kind: history.EraseKey},
		func(ctx context.Context, op *history.PersonalDataOp) error {
			f, err := person.StoreOf(load.Client).ErasePersons(ctx, []holdfast.HoldID{p.hold})
			op.Members = len(f.Members)
			for _, m := range f.Members {
				if m.Err == nil {
					op.Confirmed = append(op.Confirmed, m.Name)
				}
			}
			return err
		})
}

// write stores a new random value as p's personal data, and records the operation in the history.
func (load *personalDataLoad) write(lc *loadClient, p *dataSubject) {
	value := fmt.Sprintf("%d-%d", lc.number, lc.random.Uint64())
	load.record(lc.number, p, history.PersonalDataOp{Kind: history.WriteBlob, Value: value},
		func(ctx context.Context, _ *history.PersonalDataOp) error {
			return person.StoreOf(load.Client).PutPerson(ctx, load.event, p.hold, []byte(value))
		})
}

func (load *personalDataLoad) read(lc *loadClient, p *dataSubject) {
	load.record(lc.number, p, history.PersonalDataOp{Kind: history.ReadBlob},
		func(ctx context.Context, op *history.PersonalDataOp) error {
			blob, err := person.StoreOf(load.Client).Person(ctx, load.event, p.hold)
			op.Value = string(blob)
			return err
		})
}

// Finish waits for all erasures to complete. It then reads every buyer's encryption key, both through the client and
// directly from every node.
func (load *personalDataLoad) Finish(ctx context.Context) (*history.History, error) {
	h, err := load.eventLoad.Finish(ctx)
	if err != nil {
		return h, errors.Join(err, load.close())
	}
	waitCtx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()
	var erased []holdfast.HoldID
	for _, p := range load.persons {
		if p.erasureRequested {
			erased = append(erased, p.hold)
		}
	}
	if len(erased) > 0 {
		f, err := person.StoreOf(load.Client).AwaitErasure(waitCtx, erased)
		if err == nil && !f.Complete() {
			err = fmt.Errorf("after all faults were healed, not every node completed the erasures within %v: %+v",
				eraseTimeout, f)
		}
		if err != nil {
			return h, errors.Join(err, load.close())
		}
		for _, p := range load.persons {
			if p.erasureRequested {
				// The erasure is complete. Request it again, so that the test history records which nodes have
				// confirmed it.
				load.eraseKey(0, p)
			}
		}
	}
	err = load.awaitSameKeys(waitCtx)
	for _, p := range load.persons {
		load.get(0, p)
		for name := range load.conns {
			load.getFromMember(0, p, name)
		}
	}
	h.PersonalData = load.records
	if len(load.clientErrors) > 0 {
		err = errors.Join(append(load.clientErrors, err)...)
	}
	return h, errors.Join(err, load.close())
}

// awaitSameKeys waits until all nodes agree on which encryption keys for personal data exist and which are erased.
func (load *personalDataLoad) awaitSameKeys(ctx context.Context) error {
	for {
		all, err := admin.Of(load.Client).PersonsSummaries(ctx)
		same := err == nil
		for _, one := range all {
			same = same && one.Err == nil && one.Digest == all[0].Digest
		}
		if same {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("after all faults were healed, the nodes still have different keys: %+v, %w", all, err)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

func (load *personalDataLoad) close() (err error) {
	for _, conn := range load.conns {
		if conn != nil {
			err = errors.Join(err, conn.Close())
		}
	}
	return err
}
