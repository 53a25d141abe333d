package directory

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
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
	case m.hasKeyNamedLike(u):
		return command.Result{Outcome: holdfast.NameTaken}
	case len(users) == holdfast.UsersMax:
		return command.Result{Outcome: holdfast.UsersFull}
	default:
		users = slices.Insert(users, at, u)
	}
	m.users = users
	m.dropInvitations(u.Organization, u.Mail)
	return command.Result{Outcome: holdfast.OK}
}

// hasKeyNamedLike reports whether u stands for an API key whose name a key of its organization has.
func (m *Machine) hasKeyNamedLike(u holdfast.User) bool {
	name, _, isKey := apikey.Describe(u.Mail)
	return isKey && slices.ContainsFunc(m.users, func(other holdfast.User) bool {
		if other.Organization != u.Organization {
			return false
		}
		otherName, _, _ := apikey.Describe(other.Mail)
		return otherName == name
	})
}

// isOwnerOrProgram reports whether the author of a command is a program, or a user who is still an owner. The node has
// checked the role too, but before the command was in the log. Without this check, an owner could undo their own removal
// with a command that is already on its way.
func (m *Machine) isOwnerOrProgram(author string) bool {
	organization := auditlog.OrganizationOf(author)
	return organization == "" || m.Role(organization, author[len(organization)+1:]) == holdfast.RoleOwner
}

// Role returns the role that a person has in an organization, or NoRole.
func (m *Machine) Role(organization, mail string) holdfast.UserRole {
	user := holdfast.User{Organization: organization, Mail: mail}
	if at, found := slices.BinarySearchFunc(m.users, user, compareUsers); found {
		return m.users[at].Role
	}
	return holdfast.NoRole
}

// undoCommand returns the command that would undo cmd's change to a user or an organization, or nil if there was none
// before. It also returns the organization that cmd is about.
func (m *Machine) undoCommand(cmd []byte) (undo []byte, organization string) {
	decoded, _ := m.decoder.Decode(cmd) // execute reports an error
	switch c := decoded.(type) {
	case *command.PutUser:
		old := c.User
		old.Role = m.Role(old.Organization, old.Mail)
		if old.Role != holdfast.NoRole {
			undo = command.Encode(&command.PutUser{User: old})
		}
		return undo, old.Organization
	case *command.PutOrganization:
		old := m.Organization(c.Organization.Name)
		return command.Encode(&command.PutOrganization{Organization: old}), old.Name
	case *command.PutProfile:
		old := m.recordsOf(c.Organization).Public.Profile
		undo = command.Encode(&command.PutProfile{Organization: c.Organization, Profile: old})
	}
	return undo, command.OrganizationOf(decoded)
}

// Audit returns the latest audit records in a new slice, oldest first. The caller must not modify them.
func (m *Machine) Audit() []*auditlog.Record { return m.audit.Records() }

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
