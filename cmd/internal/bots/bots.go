// Package bots plays fans and scripts against each other, for "holdfast bench bots" and for rehearsals. Both use only the
// public HTTP interface, and reach their turn by the same code: they differ in who they claim to be, and in what they do with
// a turn. Make a Sale, run its Watch, and start with NewFans or NewScript.
package bots

import (
	"context"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/testkit/visitor"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// Sale is an event with a waiting room or a ballot. Set all exported fields before its first use. It is safe for concurrent use.
type Sale struct {
	Frontends []string // base URLs
	Provider  string   // base URL of the payment sandbox
	HTTP      *http.Client
	Spec      *eventspec.Spec
	Speed     int // how many times faster than real time people act

	inboxes sync.Map // a chan []byte for each address

	mu      sync.Mutex
	status  *queue.StatusDocument
	changed chan struct{} // is closed when status is replaced
}

const watchInterval = 200 * time.Millisecond

// scale returns how long something takes that takes d in life.
func (s *Sale) scale(d time.Duration) time.Duration { return d / time.Duration(s.Speed) }

func (s *Sale) newVisitor(network int) *visitor.Visitor {
	first := rand.N(len(s.Frontends)) // a network reaches all frontends, and each has its own limits
	return visitor.New(visitor.Config{
		Frontends:     slices.Concat(s.Frontends[first:], s.Frontends[:first]),
		Event:         s.Spec.Name,
		HTTP:          s.HTTP,
		Address:       visitor.NumberedAddress(network),
		Browser:       true,
		Impatient:     true,
		SolvesPuzzles: s.Spec.Queue.Challenge == eventspec.ChallengeWork,
	})
}

// Watch polls the waiting room's shared status for everyone, as a CDN would, until ctx ends.
func (s *Sale) Watch(ctx context.Context) {
	v := s.newVisitor(scriptNetworks - 1)
	for s.Spec.Queue.Enabled && timing.Sleep(ctx, watchInterval) {
		status := &queue.StatusDocument{}
		if r, err := v.Get(ctx, "/api/v1/events/"+s.Spec.Name+"/queue"); err == nil && r.Decode(status) == nil {
			s.mu.Lock()
			s.status = status
			if s.changed != nil {
				close(s.changed)
				s.changed = nil
			}
			s.mu.Unlock()
		}
	}
}

// awaitStatus waits for the next status for which isNews is true. It returns false if ctx has ended.
func (s *Sale) awaitStatus(ctx context.Context, isNews func(*queue.StatusDocument) bool) bool {
	for {
		s.mu.Lock()
		if s.changed == nil {
			s.changed = make(chan struct{})
		}
		changed := s.changed
		s.mu.Unlock()
		select {
		case <-ctx.Done():
			return false
		case <-changed:
		}
		s.mu.Lock()
		status := s.status
		s.mu.Unlock()
		if isNews(status) {
			return true
		}
	}
}

// Deliver hands an email to its recipient. A ballot needs that.
func (s *Sale) Deliver(to string, raw []byte) {
	if inbox, isKnown := s.inboxes.Load(to); isKnown {
		select {
		case inbox.(chan []byte) <- raw:
		default: // one unread email is reason enough to look at the entry
		}
	}
}

var confirmationCode = regexp.MustCompile(`\s([0-9A-Z]{5}-[0-9A-Z]{5})\s`)
