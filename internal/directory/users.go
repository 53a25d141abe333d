package directory

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/command"
)

// putUser adds, changes or removes a user.
func (m *Machine) putUser(u holdfast.User) command.Result {
	users := slices.Clone(m.users) // copy, because views still read the old slice
	at, found := slices.BinarySearchFunc(users, u, compareUsers)
	switch {
	case found && u.Role == holdfast.NoRole:
		users = slices.Delete(users, at, at+1)
	case found:
		users[at] = u
	case u.Role == holdfast.NoRole:
	case len(users) == holdfast.UsersMax:
		return command.Result{Outcome: holdfast.UsersFull}
	default:
		users = slices.Insert(users, at, u)
	}
	m.users = users
	return command.Result{Outcome: holdfast.OK}
}

// undoCommand returns the command that would undo cmd's change to a user, or nil if the user did not exist.
func (m *Machine) undoCommand(cmd []byte) []byte {
	c, err := command.DecodeAs[command.PutUser](&m.decoder, cmd)
	if err != nil {
		return nil
	}
	at, found := slices.BinarySearchFunc(m.users, c.User, compareUsers)
	if !found {
		return nil
	}
	return command.Encode(&command.PutUser{User: m.users[at]})
}

// Audit returns the latest audit records of user changes, oldest first. The caller must not modify them.
func (m *Machine) Audit() []*auditlog.Record {
	latest := m.audit.Freeze()
	return latest.Records()
}

// compareUsers orders users by organization and mail address.
func compareUsers(a, b holdfast.User) int {
	return cmp.Or(cmp.Compare(a.Organization, b.Organization), cmp.Compare(a.Mail, b.Mail))
}

// Users returns all users, ordered by organization and mail address. The slice is never modified.
func (m *Machine) Users() []holdfast.User { return m.users }

// checkUsers verifies the stored users, and calls broken for each violated invariant.
func (m *Machine) checkUsers(broken func(rule, format string, args ...any)) {
	if len(m.users) > holdfast.UsersMax {
		broken(ruleLimits, "%d users, at most %d", len(m.users), holdfast.UsersMax)
	}
	for i, u := range m.users {
		if err := (&command.PutUser{User: u}).Validate(); err != nil || u.Role == holdfast.NoRole {
			broken(ruleUsers, "user %+v: %v", u, err)
		}
		if i > 0 && compareUsers(m.users[i-1], u) >= 0 {
			broken(ruleUsers, "%s of %s is out of order or appears twice", u.Mail, u.Organization)
		}
	}
}
