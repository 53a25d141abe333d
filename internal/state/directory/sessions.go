package directory

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/organization"
)

// This file remembers the sessions of which staff have signed out, or that a removal has ended, until they would have expired. Sessions themselves
// are signed tokens, and are not stored.
//
// An entry with a zero ID stands for all sessions of its person that expire no later than it does.

const (
	// endedPerPersonMax limits the entries of one person. Beyond it, the oldest sessions end together, also those of
	// which the person has not signed out.
	endedPerPersonMax = 16
	// endedSessionsMax limits the entries of all persons.
	endedSessionsMax = 2 * holdfast.UsersMax
)

func compareSessions(a, b organization.Session) int {
	return cmp.Or(cmp.Compare(a.Email, b.Email), cmp.Compare(a.UntilMs, b.UntilMs), slices.Compare(b.ID[:], a.ID[:]))
}

// endedOf returns the part of a sorted list that belongs to a person, and where it begins.
func endedOf(all []organization.Session, mail string) (own []organization.Session, from int) {
	from, _ = slices.BinarySearchFunc(all, mail,
		func(s organization.Session, mail string) int { return cmp.Compare(s.Email, mail) })
	to := from
	for to < len(all) && all[to].Email == mail {
		to++
	}
	return all[from:to], from
}

func (m *Machine) hasEnded(s organization.Session) bool {
	own, _ := endedOf(m.endedSessions, s.Email)
	return slices.ContainsFunc(own, func(ended organization.Session) bool {
		return ended == s || ended.ID == [16]byte{} && s.UntilMs <= ended.UntilMs
	})
}

// clockSkewMaxMs is how long an entry outlasts its session, because a frontend's clock may be behind.
const clockSkewMaxMs = 10 * 60 * 1000

func (m *Machine) endSession(s organization.Session) holdfast.Outcome {
	if m.hasEnded(s) {
		return holdfast.OK
	}
	all := slices.DeleteFunc(slices.Clone(m.endedSessions), // copy, because views still read the old slice
		func(ended organization.Session) bool { return ended.UntilMs < m.wallMs-clockSkewMaxMs })
	at, _ := slices.BinarySearchFunc(all, s, compareSessions)
	all = slices.Insert(all, at, s)
	own, from := endedOf(all, s.Email)
	if len(own) > endedPerPersonMax {
		merged := organization.Session{Email: s.Email, UntilMs: own[1].UntilMs}
		covered := 0
		for covered < len(own) && own[covered].UntilMs <= merged.UntilMs {
			covered++
		}
		all = slices.Replace(all, from, from+covered, merged)
	}
	if len(all) > endedSessionsMax {
		return holdfast.UsersFull
	}
	m.endedSessions = all
	return holdfast.OK
}

// endSessionsWithoutRole ends all sign-ins so far of a person who has lost their last role, so that a new invitation does
// not bring them back. If the table is full, they stay useless for as long as the person has no role.
func (m *Machine) endSessionsWithoutRole(mail string) {
	hasRole := slices.ContainsFunc(m.users, func(u organization.Member) bool { return u.Email == mail })
	if !hasRole && organization.IsPerson(mail) {
		m.endSession(organization.Session{Email: mail, UntilMs: m.wallMs + organization.SignInLifeMs - 1})
	}
}

// checkSessions verifies the ended sessions, and calls broken for each violated invariant.
func (m *Machine) checkSessions(broken func(rule, format string, args ...any)) {
	all := m.endedSessions
	if len(all) > endedSessionsMax {
		broken(ruleLimits, "%d ended sessions, at most %d", len(all), endedSessionsMax)
	}
	for i, s := range all {
		if err := (&command.EndSession{Session: s}).Validate(); err != nil {
			broken(ruleUsers, "an ended session: %v", err)
		}
		if i > 0 && compareSessions(all[i-1], s) >= 0 {
			broken(ruleUsers, "the ended sessions of %s are out of order", s.Email)
		}
		if i >= endedPerPersonMax && all[i-endedPerPersonMax].Email == s.Email {
			broken(ruleLimits, "%s has more than %d ended sessions", s.Email, endedPerPersonMax)
		}
	}
}
