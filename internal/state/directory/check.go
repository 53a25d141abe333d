package directory

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Violation is a broken invariant.
type Violation struct {
	Rule   string
	Detail string
}

func (v Violation) String() string { return v.Rule + ": " + v.Detail }

// The rules that Check verifies.
const (
	ruleNumbers       = "numbers"       // event numbers count from 1 without gaps
	ruleNames         = "names"         // each name belongs to one show, and resolves to its event
	ruleOwners        = "owners"        // each event belongs to an existing shard
	ruleDescriptions  = "descriptions"  // each event's spec is valid
	ruleCounters      = "counters"      // the stored counters match the list of events
	ruleKeys          = "keys"          // the keys are valid, ordered and unique
	ruleUsers         = "users"         // the users are valid, ordered and unique
	ruleOrganizations = "organizations" // the organizations are valid, ordered and unique
	ruleRecords       = "records"       // what owners have set is valid, ordered and within its limits
	ruleShards        = "shards"        // each added shard has a valid list of initial members
	ruleCluster       = "cluster"       // the payment mode is known, and the removals are ordered and unique
	ruleLimits        = "limits"
)

// Check verifies the invariants of the directory, which maps events to shards, and returns every violation.
func (m *Machine) Check() []Violation {
	var found []Violation
	broken := func(rule, format string, args ...any) {
		found = append(found, Violation{Rule: rule, Detail: fmt.Sprintf(format, args...)})
	}
	if !m.audit.IndexesAreRight() {
		broken(ruleNumbers, "the indexes of the audit log are wrong")
	}
	names := map[string]bool{}
	events := make([]int, m.shardCount)
	seats := make([]int, m.shardCount)
	ofOrganization := map[string]int{}
	specBytes := 0
	for i, a := range m.assignments {
		if int(a.Event) != i+1 {
			broken(ruleNumbers, "the event at index %d has the number %d", i+1, a.Event)
		}
		if !a.Deleted && names[a.Name] {
			broken(ruleNames, "the name %q is assigned twice", a.Name)
		}
		names[a.Name] = names[a.Name] || !a.Deleted
		if (m.byName[a.Name] == a.Event) == a.Deleted {
			broken(ruleNames, "the name %q leads to event %d, but belongs to event %d",
				a.Name, m.byName[a.Name], a.Event)
		}
		if !a.Deleted {
			ofOrganization[a.Organization]++
		}
		if a.Shard < 1 || int(a.Shard) > m.shardCount {
			broken(ruleOwners, "event %d is assigned to shard %d of %d", a.Event, a.Shard, m.shardCount)
			continue
		}
		if a.FirstSpec == nil {
			continue
		}
		size := len(a.FirstSpec.Append(nil))
		described := newAssignment(a.Event, a.Shard, a.FirstSpec, size)
		described.MigrationCount = a.MigrationCount
		if a != described {
			broken(ruleDescriptions, "event %d differs from its description", a.Event)
		}
		specBytes += size
		events[a.Shard-1]++
		seats[a.Shard-1] += a.FirstSpec.Units()
	}
	for name, counted := range m.eventsPerOrganization {
		if counted != ofOrganization[name] {
			broken(ruleCounters, "%q has %d events, but the counter says %d", name, ofOrganization[name], counted)
		}
	}
	if !slices.Equal(events, m.eventsPerShard) {
		broken(ruleCounters, "the shards own %d events, but the counters say %d", events, m.eventsPerShard)
	}
	if !slices.Equal(seats, m.seatsPerShard) {
		broken(ruleCounters, "the shards own %d seats, but the counters say %d", seats, m.seatsPerShard)
	}
	maps.DeleteFunc(names, func(_ string, used bool) bool { return !used })
	if len(m.byName) != len(names) {
		broken(ruleCounters, "%d names lead to events, but %d are used", len(m.byName), len(names))
	}
	if specBytes != m.specBytes {
		broken(ruleCounters, "the descriptions have %d bytes, but the counter says %d", specBytes, m.specBytes)
	}
	if len(m.assignments) > holdfast.EventsMax || specBytes > AllSpecsBytesMax {
		broken(ruleLimits, "%d events with %d bytes exceed the limits", len(m.assignments), specBytes)
	}
	m.checkNames(broken)
	m.checkShards(broken)
	m.checkCluster(broken)
	m.checkKeys(broken)
	m.checkUsers(broken)
	m.checkSessions(broken)
	m.checkOrganizations(broken)
	m.checkRecords(broken)
	m.checkCustomers(broken)
	return found
}
