package directory

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file reserves public names. /e/NAME leads to the event of that name, or else to the next date of the show of that
// name, and so does a shop that is embedded in another site. So each name belongs to one show of one organization.
//
// An event reserves its own name and that of its show, from its first draft on. Neither can change. Only deleting the
// draft frees them: old links, tickets and embedded shops outlive an event.

// nameKey ignores case, because organizers' commands find a show in upper or lower case.
func nameKey(name string) string { return strings.ToLower(name) }

// ownerOf returns the show that has reserved a name.
func (m *Machine) ownerOf(name string) (show eventspec.ShowKey, reserved bool) {
	if a, found := m.Assignment(nameKey(name)); found {
		return a.showKey(), true
	}
	if dates := m.dates[nameKey(name)]; len(dates) > 0 {
		return m.assignments[dates[0]-1].showKey(), true
	}
	return eventspec.ShowKey{}, false
}

// dateSuffix ends the name that an event file gives a date of a show, such as hamlet-2027-03-12-1930.
var dateSuffix = regexp.MustCompile(`-\d{4}-\d\d-\d\d-\d{4}$`)

// newNameConflict is nameConflict for a new event. It also keeps the names of a show's future dates from other
// organizations. Such a name that is older than the show stays with its owner.
func (m *Machine) newNameConflict(name string, show eventspec.ShowKey) query.NameConflict {
	for _, wanted := range []struct{ field, name string }{{"name", name}, {"show", show.Name}} {
		stem := dateSuffix.ReplaceAllString(wanted.name, "")
		owner, reserved := m.ownerOf(stem)
		own, isOlder := m.ownerOf(wanted.name)
		if reserved && stem != wanted.name && owner.Organization != show.Organization && !(isOlder && own == show) {
			return query.NameConflict{Field: wanted.field, Reason: fmt.Sprintf(
				"%q is the name of a date of another organization's show: choose another name", wanted.name)}
		}
	}
	return m.nameConflict(name, show)
}

// nameConflict returns why a date of a show cannot have this name, or the zero value if it can.
func (m *Machine) nameConflict(name string, show eventspec.ShowKey) query.NameConflict {
	for _, wanted := range []struct{ field, name string }{{"name", name}, {"show", show.Name}} {
		owner, reserved := m.ownerOf(wanted.name)
		_, notAnID := holdfast.ParseEventID(nameKey(wanted.name))
		var reason string
		switch {
		case notAnID == nil:
			reason = fmt.Sprintf("%q is the form of an event's id", wanted.name)
		case !reserved || owner == show:
			continue
		case owner.Organization != show.Organization:
			reason = fmt.Sprintf("an event or a show of another organization is called %q", wanted.name)
		default:
			reason = fmt.Sprintf("%q belongs to the show %q", wanted.name, owner.Name)
		}
		return query.NameConflict{Field: wanted.field, Reason: reason + ": choose another name"}
	}
	return query.NameConflict{}
}

func (m *Machine) reserveNames(a *Assignment) {
	m.byName[a.Name] = a.Event
	m.dates[nameKey(a.Show)] = append(m.dates[nameKey(a.Show)], a.Event)
}

func (m *Machine) releaseNames(a *Assignment) {
	delete(m.byName, a.Name)
	show := nameKey(a.Show)
	m.dates[show] = slices.DeleteFunc(m.dates[show], func(date holdfast.EventID) bool { return date == a.Event })
	if len(m.dates[show]) == 0 {
		delete(m.dates, show)
	}
}

// checkNames verifies that each name has one owner, and calls broken for each violated invariant.
func (m *Machine) checkNames(broken func(rule, format string, args ...any)) {
	dates := map[string][]holdfast.EventID{}
	for _, a := range m.assignments {
		if a.Deleted {
			continue
		}
		dates[nameKey(a.Show)] = append(dates[nameKey(a.Show)], a.Event)
		if conflict := m.nameConflict(a.Name, a.showKey()); conflict.Field != "" {
			broken(ruleNames, "event %d: %s", a.Event, conflict.Reason)
		}
	}
	if !maps.EqualFunc(dates, m.dates, slices.Equal) {
		broken(ruleNames, "the index of the shows' dates is wrong")
	}
}
