package clienttest

import (
	"context"
	"crypto/sha256"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/convert"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// persons is one member's store of encryption keys for personal data. Unlike in a real cluster, the members do not copy
// keys to each other.
type persons struct {
	api.UnimplementedPersonsServer
	member *member

	mu     sync.Mutex
	down   bool
	keys   map[string]*api.PutPersonKeyRequest // keyed by hold and salt
	erased map[string]bool
}

func newPersons(m *member) *persons {
	return &persons{member: m, keys: map[string]*api.PutPersonKeyRequest{}, erased: map[string]bool{}}
}

// SetKeyStoreDown makes a member's key store unavailable, or available again.
func (c *Cluster) SetKeyStoreDown(member int, away bool) {
	p := c.members[member].persons
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down = away
}

// available returns an error while the test has made the member's key store unavailable. The caller must hold p.mu.
func (p *persons) available() error {
	if p.down {
		return convert.Status(&holdfast.Error{Kind: holdfast.Unavailable, Message: "the test has made this member's keys unavailable"})
	}
	return nil
}

func (p *persons) Put(_ context.Context, q *api.PutPersonKeyRequest) (*api.PersonKeyResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.erased[string(q.GetHold())] {
		return &api.PersonKeyResponse{Erased: true}, p.available()
	}
	if err := p.available(); err != nil {
		return nil, err
	}
	p.keys[string(q.GetHold())+string(q.GetSalt())] = q
	return &api.PersonKeyResponse{Wrapped: q.GetWrapped()}, nil
}

func (p *persons) Get(_ context.Context, q *api.GetPersonKeyRequest) (*api.PersonKeyResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := p.keys[string(q.GetHold())+string(q.GetSalt())]
	return &api.PersonKeyResponse{Erased: p.erased[string(q.GetHold())], Wrapped: k.GetWrapped(), Event: k.GetEvent()}, p.available()
}

func (p *persons) Erase(_ context.Context, q *api.ErasePersonsRequest) (*api.ErasePersonsResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.available(); err != nil {
		return nil, err
	}
	for _, hold := range q.GetHolds() {
		p.erased[string(hold)] = true
		for name := range p.keys {
			if name[:16] == string(hold) {
				delete(p.keys, name)
			}
		}
	}
	return &api.ErasePersonsResponse{}, nil
}

func (p *persons) Find(_ context.Context, q *api.FindPersonRequest) (*api.FoundPerson, error) {
	return read(p.member, q.GetShard(), q.GetConsistency(), func(m *fsm.Machine, logPosition *api.LogPosition) (*api.FoundPerson, error) {
		blob, _ := m.Person(holdfast.HoldID(q.GetHold()))
		return &api.FoundPerson{LogPosition: logPosition, Blob: blob}, nil
	})
}

func (p *persons) Holds(_ context.Context, q *api.PersonHoldsRequest) (*api.PersonHoldsResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	answer := &api.PersonHoldsResponse{}
	for _, k := range p.keys {
		if k.GetEvent() == q.GetEvent() {
			answer.Holds = append(answer.Holds, k.GetHold())
		}
	}
	return answer, p.available()
}

func (p *persons) Summary(context.Context, *api.PersonsSummaryRequest) (*api.PersonsSummary, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []string
	for name := range p.keys {
		all = append(all, "key "+name)
	}
	for hold := range p.erased {
		all = append(all, "forgotten "+hold)
	}
	slices.Sort(all)
	digest := sha256.New()
	for _, one := range all {
		digest.Write([]byte(one))
	}
	return &api.PersonsSummary{Keys: uint64(len(p.keys)), Erased: uint64(len(p.erased)), Digest: digest.Sum(nil)}, p.available()
}
