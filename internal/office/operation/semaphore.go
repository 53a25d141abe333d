package operation

import (
	"net/http"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// Semaphore limits how many long-running requests of one kind are handled at once: Max for one organization, and twice as
// many in all, so that one organization cannot keep the others out.
type Semaphore struct {
	Max int

	mu      sync.Mutex
	holders []string // the organization of each running request
}

// Acquire takes one permit for an organization, and returns the function that gives it back. If
// none is left, it fails with status 503. what names the kind of request, for the error message.
func (s *Semaphore) Acquire(organization, what string) (free func(), err error) {
	own := 0
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, holder := range s.holders {
		if holder == organization {
			own++
		}
	}
	if own >= s.Max || len(s.holders) >= 2*s.Max {
		return nil, apierror.New(http.StatusServiceUnavailable, "overloaded",
			"this frontend is busy with other "+what+"; try again in a minute")
	}
	s.holders = append(s.holders, organization)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		at := slices.Index(s.holders, organization)
		s.holders = slices.Delete(s.holders, at, at+1)
	}, nil
}
