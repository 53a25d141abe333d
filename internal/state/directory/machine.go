package directory

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/state/changelog"
)

// AllSpecsBytesMax limits the total encoded size of the specs of all unfinished events, because every node keeps them
// in memory and in snapshots.
const AllSpecsBytesMax = 256 << 20

// Compile-time check that a single spec of maximum size fits within AllSpecsBytesMax.
const _ = uint(AllSpecsBytesMax - holdfast.SpecBytesMax)

// Config holds the initial settings of the directory, the Raft group that records which shard stores each event.
type Config struct {
	Shards int // initial number of shards, excluding the directory; at least 1
}

// Assignment says which shard owns an event. It changes only when the event is migrated, finished or deleted.
type Assignment struct {
	Event          holdfast.EventID
	Shard          holdfast.ShardID
	MigrationCount uint16 // how often the event has migrated to another shard

	Name, Organization string
	Show               string // see eventspec.Spec.ShowName
	Deleted            bool

	// FirstSpec is the spec that the event was created with, and must not be modified. It is nil once the event is
	// finished or deleted. FirstSpecBytes is its encoded size, or 0.
	FirstSpec      *eventspec.Spec
	FirstSpecBytes int
}

func newAssignment(id holdfast.EventID, shard holdfast.ShardID, spec *eventspec.Spec, specBytes int) Assignment {
	return Assignment{Event: id, Shard: shard, Name: spec.Name, Organization: spec.Organization, Show: spec.ShowName(),
		FirstSpec: spec, FirstSpecBytes: specBytes}
}

func (a *Assignment) showKey() eventspec.ShowKey {
	return eventspec.ShowKey{Organization: a.Organization, Name: a.Show}
}

// Machine is the replicated state machine of the event directory, which records the shard that stores each event.
type Machine struct {
	shardCount int

	index  uint64         // index of the last applied entry; 0 means none
	clock  holdfast.Clock // the hold clock: elapsed time, summed over all applied entries
	wallMs int64          // latest wall-clock time of any entry, in Unix ms; only for commands: a read may see an old one

	assignments []Assignment            // indexed by event id minus 1; shared with views
	keys        []holdfast.FrontendKey  // sorted by public key; copied on every change
	users       []organization.Member   // sorted by organization and email address; copied on every change
	addedShards [][]command.ShardMember // initial members of each shard created by AddShard; append-only
	audit       auditlog.Log            // audit log of changes to users and organizations

	auditArchive auditlog.Archive // the changes that audit has dropped
	auditChanges AuditChanges     // of the last entry

	organizations []holdfast.Organization // sorted by name; copied on every change
	ticketSalt    [32]byte                // see command.PutTicketSalt; zero until it is set
	records       []*records              // sorted by organization; views copy the slice
	recordsBytes  int                     // the sum of their sizes
	cluster       cluster
	endedSessions []organization.Session // see sessions.go; copied on every change

	customers       []*customerTable // sorted by organization; none is empty
	customersBytes  int              // the sum of their bytes
	customerUpgrade customerUpgrade

	// The next six fields are derived from the list of events and their shards (assignments).
	byName                map[string]holdfast.EventID
	dates                 map[string][]holdfast.EventID // of each show, by nameKey; without deleted ones
	eventsPerShard        []int                         // unfinished events of each shard; shard 1 is at index 0
	seatsPerShard         []int                         // the seats with which those were created
	specBytes             int                           // sum of FirstSpecBytes
	eventsPerOrganization map[string]int                // without deleted ones; an organization that has only those counts 0

	changes *changelog.Log // see Changes

	author        string // of the command that is being executed
	hashRequested bool   // the last entry had a HashState command
	decoder       command.Decoder
	specBuffers   [2][]byte // reused buffers for comparing two encoded specs
}

// New returns a directory that lists no events yet.
func New(cfg Config) *Machine {
	invariant.Require(cfg.Shards >= 1, "a directory needs at least one shard, not %d", cfg.Shards)
	return &Machine{
		shardCount:     cfg.Shards,
		byName:         map[string]holdfast.EventID{},
		dates:          map[string][]holdfast.EventID{},
		eventsPerShard: make([]int, cfg.Shards),
		seatsPerShard:  make([]int, cfg.Shards),

		eventsPerOrganization: map[string]int{},
		changes:               &changelog.Log{},
	}
}

// Apply executes the commands of a log entry. If out.WantResults is set, it adds their results to out. It panics with
// an *invariant.Error if the entry is damaged or has a command that is meant for another shard.
func (m *Machine) Apply(index uint64, entry []byte, out *command.Output) {
	invariant.Require(index > m.index, "entry %d came after entry %d", index, m.index)
	e, err := command.OpenLogEntry(entry)
	invariant.Require(err == nil, "entry %d: %v", index, err)

	m.index = index
	m.hashRequested = false
	m.auditChanges = AuditChanges{}
	m.clock += holdfast.Clock(min(e.ClockDeltaMicros, command.ClockDeltaMax))
	isNewDay := e.WallMs/organization.DayMs > m.wallMs/organization.DayMs
	m.wallMs = max(m.wallMs, e.WallMs)
	if e.ClusterVersion >= 2 && !m.customerUpgrade.HasBegun {
		m.beginCustomerUpgrade()
	}
	if isNewDay {
		m.expireBankRecords()
		m.expireBounces()
	}

	rest := e.Commands
	author := ""
	for slot := range e.Count {
		for len(e.Authors) > 0 && int(e.Authors[0].FirstCommand) <= slot {
			author = e.Authors[0].Author
			e.Authors = e.Authors[1:]
		}
		var cmd []byte
		cmd, rest, err = command.Split(rest)
		invariant.Require(err == nil, "entry %d slot %d: %v", index, slot, err)
		var before []byte
		var organization string
		audited := author != "" && command.Audited(cmd)
		if audited {
			before, organization = m.undoCommand(cmd)
		}
		result := m.execute(cmd, author)
		if audited {
			m.addToAudit(&query.AuditRecord{
				Index:   index,
				WallMs:  m.wallMs,
				Author:  author,
				Outcome: result.Outcome,
				Command: command.WithoutSecrets(cmd),
				Before:  before,

				Organization: organization,
			}, e.ClusterVersion)
		}
		if out.WantResults {
			out.Add(&result)
		}
	}
	invariant.Require(len(rest) == 0, "entry %d: %d bytes after its last command", index, len(rest))
}

func init() {
	handleWithResult((*Machine).assignEvent)
	handleWithResult((*Machine).assignDates)
	handle((*Machine).reassign)
	handle(func(m *Machine, c *command.FinishEvents) holdfast.Outcome {
		m.finishEvents(c.Events)
		return holdfast.OK
	})
	handle(func(m *Machine, _ *command.HashState) holdfast.Outcome {
		m.hashRequested = true
		return holdfast.OK
	})
}

func (m *Machine) assignEvent(c *command.AssignEvent) command.Result {
	if c.Spec.Status == eventspec.StatusDeleted {
		return m.freeName(c.Spec, c.Event)
	}
	return m.assign(c.Spec)
}

// assign gives a new event an id and a shard, unless an event with that name already has them.
func (m *Machine) assign(spec eventspec.Spec) command.Result {
	if a, ok := m.Assignment(spec.Name); ok && a.Organization == spec.Organization {
		r := command.Result{Outcome: holdfast.EventConflict, Event: a.Event, Shard: a.Shard}
		if a.FirstSpec == nil {
			return r
		}
		m.specBuffers[0] = spec.Append(m.specBuffers[0][:0])
		m.specBuffers[1] = a.FirstSpec.Append(m.specBuffers[1][:0])
		if bytes.Equal(m.specBuffers[0], m.specBuffers[1]) {
			r.Outcome = holdfast.OK
		}
		return r
	}
	return m.addDates(&spec)
}

// assignDates is assign for several dates. Those that the show has already stay as they are.
func (m *Machine) assignDates(c *command.AssignDates) command.Result {
	var added []*eventspec.Spec
	for _, date := range c.ForEachDate() {
		if a, exists := m.Assignment(date.Spec.Name); !exists || a.showKey() != date.Spec.ShowKey() {
			added = append(added, &date.Spec)
		}
	}
	if len(added) == 0 {
		return command.Result{Outcome: holdfast.OK}
	}
	return m.addDates(added...)
}

// addDates gives each of some new dates of one show an id, or none of them. The result has the first.
func (m *Machine) addDates(specs ...*eventspec.Spec) command.Result {
	shard := m.leastLoadedShard(len(specs))
	if dates := m.dates[nameKey(specs[0].ShowName())]; len(dates) > 0 {
		shard = m.assignments[dates[0]-1].Shard
	}
	added := make([]Assignment, len(specs))
	for i, spec := range specs {
		if conflict := m.newNameConflict(spec.Name, spec.ShowKey()); conflict.Field != "" {
			return command.Result{Outcome: holdfast.NameTaken, Field: conflict.Field, Reason: conflict.Reason}
		}
		m.specBuffers[0] = spec.Append(m.specBuffers[0][:0])
		added[i] = newAssignment(holdfast.EventID(len(m.assignments)+1+i), shard, spec, len(m.specBuffers[0]))
	}
	if reason := m.reachedLimit(added); reason != "" {
		return command.Result{Outcome: holdfast.EventsFull, Reason: reason}
	}
	for _, a := range added {
		m.add(a)
	}
	return command.Result{Outcome: holdfast.OK, Event: added[0].Event, Shard: shard}
}

// freeName makes the name of a deleted event available for a new event. The command may be a late retry, so it is
// refused if a newer event has taken the name.
func (m *Machine) freeName(deleted eventspec.Spec, id holdfast.EventID) command.Result {
	a, ok := m.Assignment(deleted.Name)
	if !ok || id != a.Event || a.Organization != deleted.Organization {
		return command.Result{Outcome: holdfast.EventUnknown}
	}
	m.releaseNames(&a)
	m.eventsPerOrganization[a.Organization]--
	m.finishEvents([]holdfast.EventID{id})
	m.assignments[id-1].Deleted = true
	m.changes.Add(id)
	return command.Result{Outcome: holdfast.OK, Event: a.Event, Shard: a.Shard}
}

// finishEvents drops the first specs of events, and takes them out of the counts. It skips events that do not exist.
// Afterwards no StateView shares the assignments.
func (m *Machine) finishEvents(ids []holdfast.EventID) {
	m.assignments = slices.Clone(m.assignments)
	for _, id := range ids {
		a, _ := m.ByID(id)
		if a.FirstSpec == nil {
			continue
		}
		m.countInShard(&a, a.Shard, -1)
		m.specBytes -= a.FirstSpecBytes
		a.FirstSpec = nil
		a.FirstSpecBytes = 0
		m.assignments[id-1] = a
		m.changes.Add(id)
	}
}

// reassign records the shard to which an event has migrated.
func (m *Machine) reassign(c *command.ReassignEvent) holdfast.Outcome {
	a, ok := m.ByID(c.Event)
	switch {
	case !ok:
		return holdfast.EventUnknown
	case int(c.To) > m.shardCount:
		return holdfast.EventConflict
	case c.MigrationNumber > a.MigrationCount:
		if a.FirstSpec != nil {
			m.countInShard(&a, a.Shard, -1)
			m.countInShard(&a, c.To, +1)
		}
		a.Shard = c.To
		a.MigrationCount = c.MigrationNumber
		m.assignments = slices.Clone(m.assignments) // copy, because a StateView may still read the old slice
		m.assignments[a.Event-1] = a
		m.changes.Add(a.Event)
	}
	return holdfast.OK
}

// countInShard adds an unfinished event to the load of a shard, or takes it away.
func (m *Machine) countInShard(a *Assignment, shard holdfast.ShardID, sign int) {
	m.eventsPerShard[shard-1] += sign
	m.seatsPerShard[shard-1] += sign * a.FirstSpec.Units()
}

// leastLoadedShard returns the shard whose unfinished events have the fewest seats, among those with room for this many more
// events. Ties go to the shard with fewer events, and then to the lowest number.
func (m *Machine) leastLoadedShard(events int) holdfast.ShardID {
	isFull := func(i int) bool { return m.eventsPerShard[i]+events > holdfast.EventsPerShardMax }
	best := 0
	for i := range m.shardCount {
		isLighter := cmp.Or(m.seatsPerShard[i]-m.seatsPerShard[best], m.eventsPerShard[i]-m.eventsPerShard[best]) < 0
		if !isFull(i) && (isLighter || isFull(best)) {
			best = i
		}
	}
	return holdfast.ShardID(best + 1)
}

func (m *Machine) add(a Assignment) {
	m.assignments = append(m.assignments, a)
	m.changes.Add(a.Event)
	live := 0
	if !a.Deleted {
		live = 1
		m.reserveNames(&a)
	}
	m.eventsPerOrganization[a.Organization] += live
	if a.FirstSpec != nil {
		m.countInShard(&a, a.Shard, +1)
		m.specBytes += a.FirstSpecBytes
	}
}

// Changes returns the log of the events whose assignment is new or has changed. Apply writes to it.
func (m *Machine) Changes() *changelog.Log { return m.changes }

// Index returns the log index of the last entry applied.
func (m *Machine) Index() uint64 { return m.index }

// Clock returns the hold clock: the elapsed time, summed over all applied log entries.
func (m *Machine) Clock() holdfast.Clock { return m.clock }

// WallMs returns the latest wall-clock time of any applied log entry, in Unix milliseconds.
func (m *Machine) WallMs() int64 { return m.wallMs }

// HasTimers always returns false, because nothing in the directory must expire on time.
func (m *Machine) HasTimers() bool { return false }

// HashRequested reports whether the last applied log entry asked all replicas to hash their state.
func (m *Machine) HashRequested() bool { return m.hashRequested }

// Assignments returns every event's assignment to a shard, ordered by event id. The slice is never modified.
func (m *Machine) Assignments() []Assignment {
	return m.assignments[:len(m.assignments):len(m.assignments)]
}

// Assignment returns the id, shard and spec of the event with this name, or false if there is none.
func (m *Machine) Assignment(name string) (Assignment, bool) { return m.ByID(m.byName[name]) }

// ByID returns the shard assignment of the event with this id, or false if there is no such event.
func (m *Machine) ByID(id holdfast.EventID) (Assignment, bool) {
	if id == 0 || int(id) > len(m.assignments) {
		return Assignment{}, false
	}
	return m.assignments[id-1], true
}
