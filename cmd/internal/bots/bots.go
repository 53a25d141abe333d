// Package bots plays fans and scripts against each other, for "holdfast bench bots" and for rehearsals. Both use only
// the public HTTP interface, and package crowd takes both through the waiting room. They differ in who they claim to be
// (see Script.newIdentity and Script.nextCard), and in what they do with a turn or an offer (see conduct).
//
// Make a Sale, run its Watch, and start with NewFans or NewScript.
package bots

import (
	"context"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// Sale is an event with a waiting room or a ballot. Set all exported fields before its first use. It is safe for concurrent use.
type Sale struct {
	Frontends []string // base URLs
	Provider  string   // base URL of the payment sandbox
	HTTP      *http.Client
	Spec      *eventspec.Spec
	Speed     int // how many times faster than real time people act

	inboxes sync.Map // a chan []byte for each address
	room    crowd.Room
}

// IsBallot reports whether the sale has a ballot instead of a waiting room.
func (s *Sale) IsBallot() bool {
	return !s.Spec.Queue.Enabled || len(s.Spec.Phases) > 0 && s.Spec.Phases[0].IsBallot()
}

// hasWaitlist reports whether the pages offer a waitlist, which a presale lacks.
func (s *Sale) hasWaitlist() bool {
	return len(s.Spec.Phases) == 0 || s.Spec.Phases[0].Audience == eventspec.ForEveryone
}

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
	if !s.IsBallot() {
		s.room.Watch(ctx, s.newVisitor(scriptNetworks-1), s.Spec.Name)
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
