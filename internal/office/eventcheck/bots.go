package eventcheck

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// checkBots returns advice for each defence against scripts that a sale with a waiting room or a ballot lacks.
func checkBots(s *eventspec.Spec, now time.Time) (all []Result) {
	if !s.HasDraw() {
		return nil
	}
	advise := func(text string) { all = append(all, Result{Check: organizer.BotsCheck, Advice: text}) }
	isUnlimited := func(p eventspec.Phase) bool { return (p.WaitingRoom || p.IsBallot()) && p.SeatsPerPerson == 0 }
	coming := s.Phases[s.PhaseAt(now.UnixMilli()):]
	if s.HoldRules.SeatsPerBuyer == 0 && (len(s.Phases) == 0 || slices.ContainsFunc(coming, isUnlimited)) {
		advise("there is no limit per person, so one card can buy every ticket: set one")
	}
	if s.Queue.Unweighted {
		advise("all entries have the same chance, so a script with one network address can take the front: turn that off")
	}
	if s.Queue.Challenge == eventspec.ChallengeNone {
		advise("there is no challenge, so entries and emails cost a script nothing: choose the puzzle, which needs no click")
	}
	return all
}
