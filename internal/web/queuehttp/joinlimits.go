package queuehttp

import (
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// A visitor can join a queue by waiting out a delay instead of solving the proof-of-work challenge.
// DelayedJoinsPerMinute limits such joins per IP address, because a bot could wait out many delays in parallel.
const DelayedJoinsPerMinute = 10

// challengeRules returns the queue rules with the proof-of-work difficulty adjusted for the visitor's network, to make
// mass joining expensive. The difficulty rises by one bit when the network has used a sixth of its limit on joins per
// minute (by default, after 200 joins). It rises by another bit each time that count doubles.
func (s *Service) challengeRules(r *server.Request) eventspec.QueueRules {
	rules := r.Event.Spec().Queue
	if rules.Challenge == eventspec.ChallengeWork {
		used := uint(12 * s.joinsPerAddress.Used(r.Address))
		rules.WorkBits = min(rules.WorkBits+uint8(bits.Len(used/2)), eventspec.WorkBitsMax)
	}
	return rules
}
