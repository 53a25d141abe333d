package rpc

import (
	"context"
	"errors"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/convert"
)

// persons implements the Persons service, which handles buyers' encrypted personal data and its keys. Only Find reads
// from a shard. The other methods use this member's local key store, so they work without a leader.
type persons struct {
	api.UnimplementedPersonsServer
	*Server
}

// personKey returns a PersonKey with only its identifying fields, Hold and Salt, decoded from a request.
func personKey(hold, salt []byte) (k holdfast.PersonKey, err error) {
	if k.Hold, err = convert.ID[holdfast.HoldID]("hold", hold); err != nil {
		return k, err
	}
	return k, copyFixedSize("salt", k.Salt[:], salt)
}

// copyFixedSize copies a request's bytes into a fixed-size destination. If the lengths differ, the error names the field.
func copyFixedSize(field string, to, from []byte) error {
	if copy(to, from) != len(to) || len(from) != len(to) {
		return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: "has the wrong size"}
	}
	return nil
}

func (s *persons) Put(ctx context.Context, q *api.PutPersonKeyRequest) (*api.PersonKeyResponse, error) {
	k, err := personKey(q.GetHold(), q.GetSalt())
	if err == nil {
		err = copyFixedSize("wrapped", k.Wrapped[:], q.GetWrapped())
	}
	if k.Event = holdfast.EventID(q.GetEvent()); err == nil {
		err = s.node.PersonKeys().Put(ctx, k)
	}
	if errors.Is(err, holdfast.ErrErased) {
		return &api.PersonKeyResponse{Erased: true}, nil
	}
	return &api.PersonKeyResponse{Wrapped: q.GetWrapped()}, err
}

func (s *persons) Get(_ context.Context, q *api.GetPersonKeyRequest) (*api.PersonKeyResponse, error) {
	k, err := personKey(q.GetHold(), q.GetSalt())
	if err != nil {
		return nil, err
	}
	k, err = s.node.PersonKeys().Get(k.Hold, k.Salt)
	switch {
	case errors.Is(err, holdfast.ErrErased):
		return &api.PersonKeyResponse{Erased: true}, nil
	case errors.Is(err, holdfast.NotFound):
		return &api.PersonKeyResponse{}, nil
	}
	return &api.PersonKeyResponse{Wrapped: k.Wrapped[:], Event: uint32(k.Event)}, err
}

func (s *persons) Erase(ctx context.Context, q *api.ErasePersonsRequest) (*api.ErasePersonsResponse, error) {
	holds := make([]holdfast.HoldID, len(q.GetHolds()))
	for i, b := range q.GetHolds() {
		var err error
		if holds[i], err = convert.ID[holdfast.HoldID]("holds", b); err != nil {
			return nil, err
		}
	}
	return &api.ErasePersonsResponse{}, s.node.PersonKeys().Erase(ctx, holds)
}

func (s *persons) Find(ctx context.Context, q *api.FindPersonRequest) (*api.FoundPerson, error) {
	hold, err := convert.ID[holdfast.HoldID]("hold", q.GetHold())
	if err != nil {
		return nil, err
	}
	blob, at, err := readMachine(ctx, s.Server, q, func(m *fsm.Machine) ([]byte, error) {
		blob, _ := m.Person(hold)
		return blob, nil
	})
	if err != nil {
		return nil, err
	}
	return &api.FoundPerson{LogPosition: at, Blob: blob}, nil
}

func (s *persons) Holds(_ context.Context, q *api.PersonHoldsRequest) (*api.PersonHoldsResponse, error) {
	holds, next := s.node.PersonKeys().HoldsOfEvent(holdfast.EventID(q.GetEvent()), q.GetFrom())
	answer := &api.PersonHoldsResponse{Next: next}
	for _, hold := range holds {
		answer.Holds = append(answer.Holds, hold[:])
	}
	return answer, nil
}

func (s *persons) Export(q *api.ExportPersonsRequest, stream grpc.ServerStreamingServer[api.ExportedPersons]) error {
	return s.node.PersonKeys().All(func(keys []holdfast.PersonKey, erased []holdfast.HoldID) error {
		part := &api.ExportedPersons{}
		for _, hold := range erased {
			part.Erased = append(part.Erased, hold[:])
		}
		for i := range keys {
			if k := &keys[i]; q.GetKeys() {
				part.Keys = append(part.Keys, &api.PutPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:], Wrapped: k.Wrapped[:], Event: uint32(k.Event)})
			}
		}
		return stream.Send(part)
	})
}

func (s *persons) Summary(context.Context, *api.PersonsSummaryRequest) (*api.PersonsSummary, error) {
	have := s.node.PersonKeys().Status()
	return &api.PersonsSummary{Keys: uint64(have.Keys), Erased: uint64(have.Erased), Digest: have.Digest[:]}, nil
}
