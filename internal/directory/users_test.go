package directory

import (
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

func (d *driver) putUser(organization, mail string, role holdfast.UserRole) holdfast.Outcome {
	d.t.Helper()
	return d.apply(&command.PutUser{User: holdfast.User{Organization: organization, Mail: mail, Role: role}})[0].Outcome
}

func TestUsersAreAddedChangedAndRemoved(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.putUser("beta", "a@example.org", holdfast.RoleOwner)
	d.putUser("acme", "b@example.org", holdfast.RoleOwner)
	d.putUser("acme", "a@example.org", holdfast.RoleViewer)
	before := d.m.Users()
	d.putUser("acme", "a@example.org", holdfast.RoleAuditor)
	d.putUser("acme", "b@example.org", holdfast.NoRole)
	d.putUser("acme", "nobody@example.org", holdfast.NoRole)
	want := []holdfast.User{
		{Organization: "acme", Mail: "a@example.org", Role: holdfast.RoleAuditor},
		{Organization: "beta", Mail: "a@example.org", Role: holdfast.RoleOwner},
	}
	if !slices.Equal(d.m.Users(), want) || len(before) != 3 || before[0].Role != holdfast.RoleViewer {
		t.Errorf("the users are %+v, and an earlier view %+v", d.m.Users(), before)
	}
	if got := d.restored().Users(); !slices.Equal(got, want) {
		t.Errorf("restored %+v", got)
	}
}

func TestUsersAreLimited(t *testing.T) {
	m := New(Config{Shards: 1})
	for i := range holdfast.UsersMax {
		m.users = append(
			m.users,
			holdfast.User{
				Organization: "acme",
				Mail:         string(rune('a'+i%26)) + "@example.org",
				Role:         holdfast.RoleViewer,
			},
		)
	}
	u := holdfast.User{Organization: "zoo", Mail: "new@example.org", Role: holdfast.RoleViewer}
	if r := m.putUser(u); r.Outcome != holdfast.UsersFull || len(m.Users()) != holdfast.UsersMax {
		t.Errorf("%s, %d users", r.Outcome, len(m.Users()))
	}
}

func TestChangesOfUsersAreAudited(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	put := func(role holdfast.UserRole) {
		c := &command.PutUser{User: holdfast.User{Organization: "acme", Mail: "a@example.org", Role: role}}
		b := command.AppendAuthors(
			command.Append(command.BeginEntry(nil), c),
			[]command.AuthorRange{{Author: "operator/anna"}},
		)
		d.m.Apply(d.m.Index()+1, command.FinishEntry(b, 0, 7, 1), &command.Output{})
	}
	put(holdfast.RoleOwner)
	put(holdfast.NoRole)
	records := d.m.Audit()
	if len(records) != 2 || records[0].Before != nil || records[1].Author != "operator/anna" {
		t.Fatalf("%+v", records)
	}
	before, err := command.Decode(records[1].Before)
	if err != nil || before.(*command.PutUser).User.Role != holdfast.RoleOwner {
		t.Errorf("%+v, %v", before, err)
	}
	if got := d.restored().Audit(); !reflect.DeepEqual(got, records) {
		t.Errorf("restored %+v", got)
	}
}
