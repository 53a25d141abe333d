package eventcheck

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// checkBots returns a warning for each defence against scripts that a sale with a waiting room or a ballot lacks.
func checkBots(s *eventspec.Spec, now time.Time) (all []Result) {
	if !s.HasDraw() {
		return nil
	}
	warn := func(text string) { all = append(all, Result{Check: organizer.BotsCheck, Warning: text}) }
	isUnlimited := func(p eventspec.Phase) bool { return (p.WaitingRoom || p.IsBallot()) && p.SeatsPerPerson == 0 }
	coming := s.Phases[s.PhaseAt(now.UnixMilli()):]
	if s.HoldRules.SeatsPerBuyer == 0 && (len(s.Phases) == 0 || slices.ContainsFunc(coming, isUnlimited)) {
		warn("there is no limit per person, so one card can buy every ticket: set one")
	}
	if s.Queue.Unweighted {
		warn("all entries have the same chance, so a script on one IP address can fill the front of the queue: turn that off")
	}
	if s.Queue.Challenge == eventspec.ChallengeNone {
		warn("there is no challenge, so entries and emails cost a script nothing: choose the puzzle, which needs no click")
	}
	return all
}
