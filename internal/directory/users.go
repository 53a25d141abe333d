package directory

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/invariant"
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
	c, err := m.decoder.PutUser(cmd)
	if err != nil {
		return nil
	}
	at, found := slices.BinarySearchFunc(m.users, c.User, compareUsers)
	if !found {
		return nil
	}
	encoded, _, err := command.Split((&command.PutUser{User: m.users[at]}).Append(nil))
	invariant.Require(err == nil, "a user cannot be packed: %v", err)
	return encoded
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
		if _, err := command.DecodeUser(command.AppendUser(nil, u)); err != nil || u.Role == holdfast.NoRole {
			broken(ruleUsers, "user %+v: %v", u, err)
		}
		if i > 0 && compareUsers(m.users[i-1], u) >= 0 {
			broken(ruleUsers, "%s of %s is out of order or appears twice", u.Mail, u.Organization)
		}
	}
}

func appendUsers(b []byte, users []holdfast.User) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(users)))
	for _, u := range users {
		at := len(b)
		b = command.AppendUser(append(b, 0, 0), u)
		binary.LittleEndian.PutUint16(b[at:], uint16(len(b)-at-2))
	}
	return b
}

func (m *Machine) restoreUsers(in *checksumReader) error {
	b, err := in.take(4)
	if err != nil {
		return err
	}
	count := binary.LittleEndian.Uint32(b)
	if count > holdfast.UsersMax {
		return damaged("%d users, at most %d", count, holdfast.UsersMax)
	}
	for range count {
		if b, err = in.take(2); err != nil {
			return err
		}
		if b, err = in.take(int(binary.LittleEndian.Uint16(b))); err != nil {
			return err
		}
		u, err := command.DecodeUser(b)
		if err != nil {
			return err
		}
		if n := len(m.users); u.Role == holdfast.NoRole || n > 0 && compareUsers(m.users[n-1], u) >= 0 {
			return damaged("user %s of %s stands in the wrong place", u.Mail, u.Organization)
		}
		m.users = append(m.users, u)
	}
	return nil
}

func appendAudit(b []byte, records []*auditlog.Record) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(records)))
	for _, r := range records {
		b = binary.LittleEndian.AppendUint64(b, r.Index)
		b = binary.LittleEndian.AppendUint64(b, uint64(r.WallMs))
		b = append(b, byte(r.Outcome), byte(len(r.Author)), byte(len(r.Command)>>8), byte(len(r.Command)), byte(len(r.Before)>>8), byte(len(r.Before)))
		b = append(append(append(b, r.Author...), r.Command...), r.Before...)
	}
	return b
}

func (m *Machine) restoreAudit(in *checksumReader) error {
	b, err := in.take(4)
	if err != nil {
		return err
	}
	count := binary.LittleEndian.Uint32(b)
	if count > auditlog.RecordsMax {
		return damaged("%d audit records, at most %d", count, auditlog.RecordsMax)
	}
	for range count {
		if b, err = in.take(8 + 8 + 6); err != nil {
			return err
		}
		r := &auditlog.Record{Index: binary.LittleEndian.Uint64(b), WallMs: int64(binary.LittleEndian.Uint64(b[8:])), Outcome: holdfast.Outcome(b[16])}
		author, cmd, before := int(b[17]), int(b[18])<<8|int(b[19]), int(b[20])<<8|int(b[21])
		if b, err = in.take(author + cmd + before); err != nil {
			return err
		}
		r.Author, r.Command = string(b[:author]), slices.Clone(b[author:author+cmd])
		if before > 0 {
			r.Before = slices.Clone(b[author+cmd:])
		}
		m.audit.Add(r)
	}
	return nil
}
