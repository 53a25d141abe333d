package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/retry"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// The keys that encrypt personal data are stored on every member, outside the Raft log. PutPersonKey writes to a
// majority of the members and PersonKey reads from a majority. Any two majorities overlap, so a read always finds a
// stored key, or learns that it was erased. An erasure is complete only when every member has confirmed it.

// memberTimeout is how long the client waits for one cluster member to answer.
const memberTimeout = readTimeout

// PutPersonKey stores an encryption key for personal data on the disks of a majority of the members. Storing the same
// key again changes nothing. If the hold's data was erased, errors.Is(err, holdfast.ErrErased) is true.
func (c *Client) PutPersonKey(ctx context.Context, k holdfast.PersonKey) error {
	q := &api.PutPersonKeyRequest{Hold: k.Hold[:], Salt: k.Salt[:], Wrapped: k.Wrapped[:], Event: uint32(k.Event)}
	answers, err := askMajority(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*api.PersonKeyResponse, error) {
		return api.NewPersonsClient(conn).Put(ctx, q)
	})
	if err == nil {
		_, err = mergeKeyAnswers(answers)
	}
	if err != nil {
		return withOp("put person key", err)
	}
	return nil
}

// PersonKey returns the encryption key for a hold's personal data. The error matches holdfast.NotFound if the key does
// not exist, and holdfast.ErrErased if the data was erased.
func (c *Client) PersonKey(ctx context.Context, hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte) (holdfast.PersonKey, error) {
	k, q := holdfast.PersonKey{Hold: hold, Salt: salt}, &api.GetPersonKeyRequest{Hold: hold[:], Salt: salt[:]}
	answers, err := askMajority(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (*api.PersonKeyResponse, error) {
		return api.NewPersonsClient(conn).Get(ctx, q)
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
		return holdfast.PersonKey{}, withOp("get person key", err)
	}
	return k, nil
}

// mergeKeyAnswers combines the answers of several members. If any member has erased the key, it counts as erased.
func mergeKeyAnswers(answers []*api.PersonKeyResponse) (found *api.PersonKeyResponse, err error) {
	for _, a := range answers {
		if a.GetErased() {
			return nil, &holdfast.Error{Kind: holdfast.Denied, Message: "the personal data was erased", Err: holdfast.ErrErased}
		}
		if len(a.GetWrapped()) > 0 {
			found = a
		}
	}
	return found, nil
}

// Person returns the encrypted personal data of a hold or an order, or nil if there is none.
func (c *Client) Person(ctx context.Context, event EventRef, hold holdfast.HoldID) (blob []byte, err error) {
	found, err := readEvent(ctx, c, "find person", &event, nil, func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.FoundPerson, error) {
		return api.NewPersonsClient(conn).Find(ctx, &api.FindPersonRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Hold: hold[:], Consistency: consistency})
	})
	return found.GetBlob(), err
}

// Erasure is the result of ErasePersons. It shows which members have destroyed the encryption keys.
type Erasure struct {
	Members []MemberErasure
}

// MemberErasure says whether one cluster member has destroyed the keys that encrypt the personal data to be erased.
type MemberErasure struct {
	ID, Name, Address string // Address is empty if the member's client address is not known
	Err               error  // nil if the member has destroyed the keys
}

// Complete reports whether every member has destroyed the keys that encrypt the erased personal data.
func (f Erasure) Complete() bool {
	return len(f.Members) > 0 && !slices.ContainsFunc(f.Members, func(m MemberErasure) bool { return m.Err != nil })
}

// ErasePersons permanently erases the buyers' personal data for the given holds and their orders, by destroying the
// encryption keys. It sends one request to each member and reports which members succeeded. An unreachable member
// learns of the erasure from the others later. To confirm that all members have erased the keys, call ErasePersons
// again or use AwaitErasure.
func (c *Client) ErasePersons(ctx context.Context, holds []holdfast.HoldID) (Erasure, error) {
	const op = "erase persons"
	q := &api.ErasePersonsRequest{}
	for _, hold := range holds {
		q.Holds = append(q.Holds, hold[:])
	}
	members, err := c.members(ctx)
	if err != nil {
		return Erasure{}, withOp(op, err)
	}
	asked := askAll(c, members, func(ctx context.Context, conn *grpc.ClientConn) (*api.ErasePersonsResponse, error) {
		return api.NewPersonsClient(conn).Erase(ctx, q)
	})
	f := Erasure{}
	for _, m := range members {
		f.Members = append(f.Members, MemberErasure{ID: m.GetId(), Name: m.GetName(), Address: m.GetClientAddress(),
			Err: &holdfast.Error{Kind: holdfast.Unavailable, Op: op, Message: "the member has not answered yet"}})
	}
	for range members {
		select {
		case a := <-asked:
			f.Members[a.member].Err = nil
			if a.err != nil {
				f.Members[a.member].Err = withOp(op, a.err)
			}
		case <-ctx.Done():
			return f, nil
		}
	}
	return f, nil
}

// PersonHolds lists the holds of an event that have an encryption key for personal data, by asking a majority of the
// members. If there are more than PersonHoldsMax, it truncates the list and returns false as its second result.
func (c *Client) PersonHolds(ctx context.Context, event holdfast.EventID) (holds []holdfast.HoldID, all bool, err error) {
	answers, err := askMajority(ctx, c, func(ctx context.Context, conn *grpc.ClientConn) (page [][]byte, err error) {
		for from := uint32(0); len(page) <= PersonHoldsMax; {
			answer, err := api.NewPersonsClient(conn).Holds(ctx, &api.PersonHoldsRequest{Event: uint32(event), From: from})
			if err != nil {
				return nil, err
			}
			page = append(page, answer.GetHolds()...)
			if from = answer.GetNext(); from == 0 {
				break
			}
		}
		return page, nil
	})
	if err != nil {
		return nil, false, withOp("persons", err)
	}
	known := map[holdfast.HoldID]bool{}
	for _, answer := range answers {
		for _, b := range answer {
			if len(b) != len(holdfast.HoldID{}) {
				return nil, false, &holdfast.Error{Kind: holdfast.Internal, Op: "persons", Message: "a member returned an id of the wrong size"}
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

// PersonHoldsMax is the maximum number of hold ids that Client.PersonHolds returns.
const PersonHoldsMax = 1 << 18

// PersonsSummary says how many encryption keys for personal data one member stores, and how many erasures it has
// recorded. Two members with the same Digest store the same keys.
type PersonsSummary struct {
	ID, Name, Address string
	Keys, Erased      int
	Digest            [32]byte
	Err               error // why the member did not answer
}

// PersonsSummaries asks every member once for a summary of its encryption keys for personal data.
func (c *Client) PersonsSummaries(ctx context.Context) ([]PersonsSummary, error) {
	const op = "persons"
	members, err := c.members(ctx)
	if err != nil {
		return nil, withOp(op, err)
	}
	all := make([]PersonsSummary, len(members))
	for i, m := range members {
		all[i] = PersonsSummary{ID: m.GetId(), Name: m.GetName(), Address: m.GetClientAddress()}
	}
	asked := askAll(c, members, func(ctx context.Context, conn *grpc.ClientConn) (*api.PersonsSummary, error) {
		return api.NewPersonsClient(conn).Summary(ctx, &api.PersonsSummaryRequest{})
	})
	for range members {
		a := <-asked
		one := &all[a.member]
		if a.err != nil {
			one.Err = withOp(op, a.err)
			continue
		}
		one.Keys, one.Erased = int(a.answer.GetKeys()), int(a.answer.GetErased())
		copy(one.Digest[:], a.answer.GetDigest())
	}
	return all, nil
}

// members returns all members, including those that cannot be reached.
func (c *Client) members(ctx context.Context) ([]*api.Member, error) {
	routes, err := read(ctx, c, "list members", holdfast.Directory, []ReadOption{AllowStale()},
		func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.RoutesResponse, error) {
			routes, err := askRoutes(ctx, conn, consistency)
			if err == nil && routes.GetCluster() == "" {
				return nil, &holdfast.Error{Kind: holdfast.Unavailable, Message: "the member has not joined a cluster yet"}
			}
			return routes, err
		})
	return routes.GetMembers(), err
}

type memberAnswer[T any] struct {
	member int
	answer T
	err    error
}

// askAll sends a request to all members concurrently, and returns a buffered channel that receives one answer per
// member. The requests keep running after the caller stops waiting, so that writes also reach slow members.
func askAll[T any](c *Client, members []*api.Member, question func(context.Context, *grpc.ClientConn) (T, error)) <-chan memberAnswer[T] {
	answers := make(chan memberAnswer[T], len(members))
	for i, m := range members {
		one := func() (a memberAnswer[T]) {
			a.member = i
			if m.GetClientAddress() == "" {
				a.err = &holdfast.Error{Kind: holdfast.Unavailable, Message: "the member's client address is not known yet"}
				return a
			}
			conn, err := c.conn(m.GetClientAddress())
			if err != nil {
				a.err = err
				return a
			}
			ctx, cancel := context.WithTimeout(c.ctx, memberTimeout)
			defer cancel()
			a.answer, a.err = question(ctx, conn)
			return a
		}
		if !c.startGoroutine(func() { answers <- one() }) {
			answers <- memberAnswer[T]{member: i, err: errClosed}
		}
	}
	return answers
}

// askMajority asks all members, repeatedly if necessary, until a majority has answered.
func askMajority[T any](ctx context.Context, c *Client, question func(context.Context, *grpc.ClientConn) (T, error)) ([]T, error) {
	deadline := c.deadline(ctx)
	within, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	for backoff := (retry.Backoff{}); ; {
		members, err := c.members(within)
		if err != nil {
			return nil, err
		}
		answers, err := awaitMajority(within, len(members), askAll(c, members, question))
		if err == nil || isFinal(err) {
			return answers, err
		}
		if err = c.awaitRetry(within, &backoff, deadline, err); err != nil {
			return nil, err
		}
	}
}

// awaitMajority collects answers until a majority of the members has succeeded, or so many have failed that a majority
// is impossible.
func awaitMajority[T any](ctx context.Context, members int, asked <-chan memberAnswer[T]) (answers []T, err error) {
	for failed := 0; ; {
		select {
		case a := <-asked:
			if a.err == nil {
				answers = append(answers, a.answer)
			} else {
				failed++
				if err == nil || isFinal(a.err) {
					err = a.err
				}
			}
		case <-ctx.Done():
			return nil, &holdfast.Error{Kind: holdfast.Unavailable, Message: "a majority of the members did not answer in time; it is safe to repeat the request", Err: ctx.Err()}
		}
		if len(answers) > members/2 {
			return answers, nil
		}
		if failed >= members-members/2 {
			e := *toError(err)
			e.Message = fmt.Sprintf("%d of %d members failed: %s", failed, members, e.Message)
			return nil, &e
		}
	}
}

// erasePollInterval is the time between the requests of AwaitErasure.
const erasePollInterval = 500 * time.Millisecond

// AwaitErasure repeats ErasePersons until all members have confirmed or ctx ends. When ctx ends it returns the
// results so far and no error: check Erasure.Complete.
func (c *Client) AwaitErasure(ctx context.Context, holds []holdfast.HoldID) (Erasure, error) {
	for {
		f, err := c.ErasePersons(ctx, holds)
		if err != nil || f.Complete() || !c.wait(ctx, erasePollInterval) {
			return f, err
		}
	}
}
