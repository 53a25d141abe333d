package person

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Store reads and writes personal data in a cluster: the ciphertexts, which are in the shards, and their keys. It is safe
// for concurrent use.
type Store struct{ client *client.Client }

// StoreOf returns the store of the cluster that c is connected to. It costs nothing to make.
func StoreOf(c *client.Client) Store { return Store{c} }

// PutPerson stores the buyer's personal data for a hold, or for the first order of a purchase. The blob must already be
// encrypted, with a key that the caller has stored with PutPersonKey.
func (s Store) PutPerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID, blob []byte) error {
	_, err := conn.Of(s.client).Submit(ctx, event, &command.PutPerson{Hold: hold, Ciphertext: blob})
	return err
}

// ErasePerson deletes the encrypted personal data of a hold or an order from the shard's state.
func (s Store) ErasePerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) error {
	_, err := conn.Of(s.client).Submit(ctx, event, &command.ErasePerson{Hold: hold})
	return err
}

// Person returns only the ciphertext of EncryptedPerson.
func (s Store) Person(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) (blob []byte, err error) {
	stored, err := s.EncryptedPerson(ctx, event, hold)
	return stored.Ciphertext, err
}

// EncryptedPerson returns the personal data of a hold or an order. Its ciphertext is nil if there is none.
func (s Store) EncryptedPerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) (query.EncryptedPerson, error) {
	return conn.Ask(ctx, s.client, event, query.Person, query.HoldRequest{Hold: hold})
}

// The keys that encrypt personal data are stored on every node, outside the Raft log. PutPersonKey writes to a
// quorum of the directory's voters and PersonKey reads from a quorum. Any two quorums overlap, so a read always finds a
// stored key, or learns that it was erased. An erasure is complete only when every node has confirmed it.

type keyAnswer = conn.ReplicaAnswer[*api.PersonKeyResponse]

// Concurrent calls of PutPersonKey share a request to each node, and so do those of PersonKey.
var (
	putKeys = &conn.BatchMethod[*api.PutPersonKeyRequest, keyAnswer]{
		RequestsMax: keysPerCall,
		Call: func(ctx context.Context, cc *grpc.ClientConn, keys []*api.PutPersonKeyRequest) ([]keyAnswer, error) {
			return answerOfEachKey(api.NewPersonsClient(cc).Put(ctx, &api.PutPersonKeysRequest{Keys: keys}))
		},
	}
	getKeys = &conn.BatchMethod[*api.GetPersonKeyRequest, keyAnswer]{
		RequestsMax: keysPerCall,
		Call: func(ctx context.Context, cc *grpc.ClientConn, keys []*api.GetPersonKeyRequest) ([]keyAnswer, error) {
			return answerOfEachKey(api.NewPersonsClient(cc).Keys(ctx, &api.PersonKeysRequest{Keys: keys}))
		},
	}
)

func answerOfEachKey(m *api.PersonKeysResponse, err error) ([]keyAnswer, error) {
	answers := make([]keyAnswer, len(m.GetKeys()))
	for i, key := range m.GetKeys() {
		answers[i] = keyAnswer{Answer: key, Replica: m.GetReplica()}
	}
	return answers, err
}

const keysPerCall = 1000

// PutPersonKey stores an encryption key for personal data on the disks of a quorum of the nodes. Storing the same
// key again changes nothing. If the hold's data was erased, errors.Is(err, holdfast.ErrErased) is true.
func (s Store) PutPersonKey(ctx context.Context, k holdfast.PersonKey) error {
	q := &api.PutPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:], Wrapped: k.Wrapped[:], Event: uint32(k.Event)}
	answers, err := conn.AskQuorum(ctx, conn.Of(s.client),
		func(ctx context.Context, cc *grpc.ClientConn) (keyAnswer, error) {
			answer, err := putKeys.Ask(ctx, conn.Of(s.client), cc, nil, q)
			if failure := answer.Answer.GetFailure(); failure != nil {
				return answer, conn.FailureError(failure)
			}
			return answer, err
		})
	if err == nil {
		_, err = mergeKeyAnswers(answers)
	}
	if err != nil {
		return conn.WithOp("put person key", err)
	}
	return nil
}

// PersonKey returns the encryption key for a hold's personal data. The error matches holdfast.NotFound if the key does
// not exist, and holdfast.ErrErased if the data was erased.
func (s Store) PersonKey(
	ctx context.Context, hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte,
) (holdfast.PersonKey, error) {
	k := holdfast.PersonKey{Hold: hold, Salt: salt}
	q := &api.GetPersonKeyRequest{Hold: hold[:], Salt: salt[:]}
	type keyRead struct {
		Store
		holdfast.PersonKey
	}
	answers, err := readscope.Once(ctx, keyRead{s, k}, func() ([]*api.PersonKeyResponse, error) {
		return conn.AskQuorum(ctx, conn.Of(s.client), func(ctx context.Context, cc *grpc.ClientConn) (keyAnswer, error) {
			return getKeys.Ask(ctx, conn.Of(s.client), cc, nil, q)
		})
	})
	var found *api.PersonKeyResponse
	if err == nil {
		found, err = mergeKeyAnswers(answers)
	}
	k.Event = holdfast.EventID(found.GetEvent())
	if err == nil && copy(k.Wrapped[:], found.GetWrapped()) != len(k.Wrapped) {
		err = &holdfast.Error{Kind: holdfast.NotFound, Message: "the key does not exist"}
	}
	if err != nil {
		return holdfast.PersonKey{}, conn.WithOp("get person key", err)
	}
	return k, nil
}

// IsErased reports whether the keys of a hold's personal data were destroyed.
func (s Store) IsErased(ctx context.Context, hold holdfast.HoldID) (bool, error) {
	_, err := s.PersonKey(ctx, hold, [holdfast.PersonSaltBytes]byte{})
	if isErased := errors.Is(err, holdfast.ErrErased); isErased || errors.Is(err, holdfast.NotFound) {
		return isErased, nil
	}
	return false, err
}

// mergeKeyAnswers combines the answers of several nodes. If any node has erased the key, it counts as erased.
func mergeKeyAnswers(answers []*api.PersonKeyResponse) (found *api.PersonKeyResponse, err error) {
	for _, a := range answers {
		if a.GetErased() {
			return nil, &holdfast.Error{
				Kind:    holdfast.Denied,
				Message: "the personal data was erased",
				Err:     holdfast.ErrErased,
			}
		}
		if len(a.GetWrapped()) > 0 {
			found = a
		}
	}
	return found, nil
}

// Erasure is the result of ErasePersons. It shows which nodes have destroyed the encryption keys.
type Erasure struct {
	Members []MemberErasure
	// HasQuorum is true if most voters have destroyed the keys. Only then is the data certainly unreadable.
	HasQuorum bool
}

// MemberErasure says whether one cluster node has destroyed the keys that encrypt the personal data to be erased.
type MemberErasure struct {
	ID, Name, Address string // Address is empty if the node's client address is not known
	Err               error  // nil if the node has destroyed the keys
}

// Complete reports whether every node has destroyed the keys that encrypt the erased personal data.
func (f Erasure) Complete() bool {
	return f.HasQuorum && !slices.ContainsFunc(f.Members, func(m MemberErasure) bool { return m.Err != nil })
}

// CheckQuorum returns an error of kind holdfast.Unavailable unless f.HasQuorum.
func (f Erasure) CheckQuorum() error {
	if !f.HasQuorum {
		return &holdfast.Error{Kind: holdfast.Unavailable, Op: "erase persons", Message: "too few nodes have answered: try again"}
	}
	return nil
}

// ErasePersons permanently erases the buyers' personal data for the given holds and their orders, by destroying the
// encryption keys. It sends one request to each node and reports which nodes succeeded. An unreachable node
// learns of the erasure from the others later. To confirm that all nodes have erased the keys, call ErasePersons
// again or use AwaitErasure.
func (s Store) ErasePersons(ctx context.Context, holds []holdfast.HoldID) (Erasure, error) {
	const op = "erase persons"
	q := &api.ErasePersonsRequest{}
	for _, hold := range holds {
		q.Holds = append(q.Holds, hold[:])
	}
	members, err := conn.Of(s.client).Members(ctx)
	if err != nil {
		return Erasure{}, conn.WithOp(op, err)
	}
	asked := conn.AskAll(conn.Of(s.client), members,
		func(ctx context.Context, cc *grpc.ClientConn) (*api.ErasePersonsResponse, error) {
			return api.NewPersonsClient(cc).Erase(ctx, q)
		})
	f := Erasure{}
	for _, m := range members {
		f.Members = append(f.Members, MemberErasure{ID: m.GetId(), Name: m.GetName(), Address: m.GetClientAddress(),
			Err: &holdfast.Error{Kind: holdfast.Unavailable, Op: op, Message: "the node has not answered yet"}})
	}
	var answered []*api.KeyReplica
	for range members {
		select {
		case a := <-asked:
			f.Members[a.Member].Err = nil
			if a.Err != nil {
				f.Members[a.Member].Err = conn.WithOp(op, a.Err)
			}
			answered = append(answered, a.Answer.GetReplica())
			f.HasQuorum = conn.IsQuorum(answered)
		case <-ctx.Done():
			return f, nil
		}
	}
	return f, nil
}

// PersonHolds lists the holds of an event that have an encryption key for personal data, by asking a quorum of the
// nodes. If there are more than PersonHoldsMax, it truncates the list and returns false as its second result.
func (s Store) PersonHolds(ctx context.Context, event holdfast.EventID) (holds []holdfast.HoldID, all bool, err error) {
	answers, err := conn.AskQuorum(ctx, conn.Of(s.client),
		func(ctx context.Context, cc *grpc.ClientConn) (holds conn.ReplicaAnswer[[][]byte], _ error) {
			for from := uint32(0); len(holds.Answer) <= PersonHoldsMax; {
				answer, err := api.NewPersonsClient(cc).Holds(ctx, &api.PersonHoldsRequest{
					Event: uint32(event),
					From:  from,
				})
				if err != nil {
					return holds, err
				}
				holds.Answer = append(holds.Answer, answer.GetHolds()...)
				holds.Replica = cmp.Or(holds.Replica, answer.GetReplica())
				if from = answer.GetNext(); from == 0 {
					break
				}
			}
			return holds, nil
		})
	if err != nil {
		return nil, false, conn.WithOp("persons", err)
	}
	known := map[holdfast.HoldID]bool{}
	for _, answer := range answers {
		for _, b := range answer {
			if len(b) != len(holdfast.HoldID{}) {
				return nil, false, &holdfast.Error{
					Kind:    holdfast.Internal,
					Op:      "persons",
					Message: "a node returned an id of the wrong size",
				}
			}
			if hold := holdfast.HoldID(b); !known[hold] {
				known[hold] = true
				holds = append(holds, hold)
			}
		}
	}
	if all = len(holds) <= PersonHoldsMax; !all {
		holds = holds[:PersonHoldsMax]
	}
	return holds, all, nil
}

// PersonHoldsMax is the maximum number of hold ids that Store.PersonHolds returns. It allows for a full ballot.
const PersonHoldsMax = holdfast.BallotEntriesMax + 1<<18

// erasePollInterval is the time between the requests of AwaitErasure.
const erasePollInterval = 500 * time.Millisecond

// AwaitErasure repeats ErasePersons until all nodes have confirmed or ctx ends. When ctx ends it returns the
// results so far and no error: check Erasure.Complete.
func (s Store) AwaitErasure(ctx context.Context, holds []holdfast.HoldID) (Erasure, error) {
	for {
		f, err := s.ErasePersons(ctx, holds)
		if err != nil || f.Complete() || !conn.Of(s.client).Wait(ctx, erasePollInterval) {
			return f, err
		}
	}
}

// FillPersonKeys looks up the keys that encrypt buyers' personal data, at most 1,000 per call. The caller sets Hold and
// Salt in each element. The other fields are filled in, or stay zero if the key is erased or unknown.
func (s Store) FillPersonKeys(ctx context.Context, keys []holdfast.PersonKey) error {
	if len(keys) == 0 {
		return nil
	}
	q := &api.PersonKeysRequest{}
	for _, k := range keys {
		q.Keys = append(q.Keys, &api.GetPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:]})
	}
	type answer = conn.ReplicaAnswer[[]*api.PersonKeyResponse]
	members, err := conn.AskQuorum(ctx, conn.Of(s.client), func(ctx context.Context, cc *grpc.ClientConn) (answer, error) {
		m, err := api.NewPersonsClient(cc).Keys(ctx, q)
		if err == nil && len(m.GetKeys()) != len(q.Keys) {
			err = &holdfast.Error{Kind: holdfast.Internal, Message: "a node returned the wrong number of keys"}
		}
		return answer{Answer: m.GetKeys(), Replica: m.GetReplica()}, err
	})
	if err != nil {
		return conn.WithOp("get person keys", err)
	}
	answers := make([]*api.PersonKeyResponse, len(members))
	for i := range keys {
		for m := range members {
			answers[m] = members[m][i]
		}
		found, _ := mergeKeyAnswers(answers) // an erased key yields nil, so its fields stay zero
		keys[i].Event = holdfast.EventID(found.GetEvent())
		copy(keys[i].Wrapped[:], found.GetWrapped())
	}
	return nil
}

// CheckQuorum returns nil if a quorum of the key stores takes keys, as each checkout needs. It retries until ctx ends.
func (s Store) CheckQuorum(ctx context.Context) error {
	type answer = conn.ReplicaAnswer[struct{}]
	_, err := conn.AskQuorum(ctx, conn.Of(s.client), func(ctx context.Context, cc *grpc.ClientConn) (answer, error) {
		m, err := api.NewPersonsClient(cc).Put(ctx, &api.PutPersonKeysRequest{})
		return answer{Replica: m.GetReplica()}, err
	})
	return err
}
