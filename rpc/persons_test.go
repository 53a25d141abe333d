package rpc_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Storing the encryption key for a buyer's personal data needs only a quorum of the nodes. Erasing the key is
// complete only when every node has confirmed it.
func TestPersonKeyIsStoredByQuorumAndErasedByAll(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		ctx := t.Context()
		k := holdfast.PersonKey{Hold: holdfast.HoldID{7}, Salt: [8]byte{1}, Wrapped: [64]byte{2}}
		if _, err := person.StoreOf(c).PersonKey(ctx, k.Hold, k.Salt); !errors.Is(err, holdfast.NotFound) ||
			errors.Is(err, holdfast.ErrErased) {
			t.Errorf("an unknown key returned %v; want err = %v, err not %v",
				err, holdfast.NotFound, holdfast.ErrErased)
		}
		s.Processes[2].CloseServer() // makes the node unreachable for clients, but does not stop it
		if err := person.StoreOf(c).PutPersonKey(ctx, k); err != nil {
			t.Fatalf("with two of three nodes: %v", err)
		}
		if got, err := person.StoreOf(c).PersonKey(ctx, k.Hold, k.Salt); err != nil || got != k {
			t.Errorf("reading the key returned %v, %v, want %+v", got, err, k)
		}
		f, err := person.StoreOf(c).ErasePersons(ctx, []holdfast.HoldID{k.Hold})
		if err != nil || f.Complete() {
			t.Errorf("with an unreachable node the erasure is complete: %+v, %v", f, err)
		}
		confirmed := 0
		for _, m := range f.Members {
			if m.Err == nil {
				confirmed++
			} else if m.Name != "n3" {
				t.Errorf("%s did not confirm: %v, want m.Name = %q", m.Name, m.Err, "n3")
			}
		}
		if confirmed != 2 {
			t.Errorf("%d nodes confirmed, want 2", confirmed)
		}
		if _, err := person.StoreOf(c).PersonKey(ctx, k.Hold, k.Salt); !errors.Is(err, holdfast.ErrErased) {
			t.Errorf("after a quorum has erased the key, reading it returned %v, want %v", err, holdfast.ErrErased)
		}
		if err := person.StoreOf(c).PutPersonKey(ctx, k); !errors.Is(err, holdfast.ErrErased) {
			t.Errorf("storing an erased key again returned %v, want %v", err, holdfast.ErrErased)
		}
		must(t, s.Processes[2].Serve())
		within, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		if f, err := person.StoreOf(c).AwaitErasure(within, []holdfast.HoldID{k.Hold}); err != nil || !f.Complete() {
			t.Errorf("with all nodes back the erasure is not complete: %+v, %v", f, err)
		}
		all, err := admin.Of(c).PersonsSummaries(ctx)
		if err != nil || len(all) != 3 {
			t.Fatalf("the summaries are %+v, %v, want len(all) = 3", all, err)
		}
		for _, m := range all {
			if m.Err != nil || m.Erased != 1 || m.Keys != 0 || m.Digest != all[0].Digest {
				t.Errorf("%s has %+v", m.Name, m)
			}
		}
	})
}

func TestPersonKeyNeedsQuorum(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		for _, i := range []int{1, 2} {
			s.Processes[i].CloseServer()
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if err := person.StoreOf(c).PutPersonKey(ctx, holdfast.PersonKey{Hold: holdfast.HoldID{7}}); !errors.Is(err,
			holdfast.Unavailable) {
			t.Errorf("one node of three returned %v, want %v", err, holdfast.Unavailable)
		}
		if err := person.StoreOf(c).PutPersonKey(t.Context(), holdfast.PersonKey{}); err == nil {
			t.Error("a key without a hold was stored")
		}
	})
}

func TestPersonKeyRequestsAreValidated(t *testing.T) {
	inCluster(t, 1, 1, func(t *testing.T, s *served) {
		conn := s.conn("n1")
		persons := api.NewPersonsClient(conn)
		ctx := t.Context()
		hold := make([]byte, 16)
		salt := make([]byte, 8)
		put := func(hold, wrapped []byte) (*api.PersonKeysResponse, error) {
			return persons.Put(ctx, &api.PutPersonKeysRequest{Keys: []*api.PutPersonKeyRequest{
				{Hold: hold, Salt: salt, Wrapped: wrapped},
				{Hold: []byte("a hold of 16 B.."), Salt: salt, Wrapped: make([]byte, 64)},
			}})
		}
		// A key that the store refuses does not keep it from storing the others.
		if a, err := put(hold, make([]byte, 64)); err != nil || len(a.GetKeys()) != 2 ||
			a.GetKeys()[0].GetFailure().GetField() != "hold" || a.GetKeys()[1].GetFailure() != nil {
			t.Errorf("a key without a hold, and a valid one: %v, %v", a, err)
		}
		_, short := put([]byte("short"), make([]byte, 64))
		_, long := put(hold, make([]byte, 65))
		_, salted := persons.Keys(ctx,
			&api.PersonKeysRequest{Keys: []*api.GetPersonKeyRequest{{Hold: hold, Salt: make([]byte, 9)}}})
		_, many := persons.Erase(ctx, &api.ErasePersonsRequest{Holds: make([][]byte, 3)})
		for i, err := range []error{short, long, salted, many} {
			if got := status.Code(err); got != codes.InvalidArgument {
				t.Errorf("call %d returned %v; got %v, want %v", i, err, got, codes.InvalidArgument)
			}
		}
	})
}

// A buyer's encrypted personal data can be stored with a hold, and the key store then lists that hold.
func TestPersonIsStoredAndItsHoldListed(t *testing.T) {
	inCluster(t, 3, 1, func(t *testing.T, s *served) {
		c := s.client()
		ctx := t.Context()
		event := s.onSale(c, concert(10))
		h, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(1)})
		must(t, err)
		if blob, err := person.StoreOf(c).Person(ctx, event, h.ID); err != nil || len(blob) != 0 {
			t.Errorf("before any data was stored, reading returned %q, %v, want len(blob) = 0", blob, err)
		}
		must(t, person.StoreOf(c).PutPerson(ctx, event, h.ID, []byte("ciphertext")))
		if blob, err := person.StoreOf(c).Person(ctx, event, h.ID); err != nil || string(blob) != "ciphertext" {
			t.Errorf("reading the data returned %q, %v, want %q", blob, err, "ciphertext")
		}
		for i, id := range []holdfast.EventID{event.ID, event.ID, event.ID + 1} {
			must(t,
				person.StoreOf(c).PutPersonKey(ctx, holdfast.PersonKey{Event: id, Hold: holdfast.HoldID{byte(1 + i/2*i)}, Salt: [8]byte{byte(i)}}))
		}
		holds, all, err := person.StoreOf(c).PersonHolds(ctx, event.ID)
		if err != nil || !all || len(holds) != 1 || holds[0] != (holdfast.HoldID{1}) {
			t.Errorf("two keys of one hold, and one of another event, list as %v, %v, %v; want all = true, len(holds) = 1, holds[0] = %v",
				holds, all, err, holdfast.HoldID{1})
		}
	})
}
