package directory

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

func spec(name string, capacity uint32) eventspec.Spec {
	return eventspec.Spec{
		Name: name, Title: "The " + name, Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "one", PriceMinor: 4900}},
		Sections: []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: capacity}},
	}
}

// driver applies log entries to a machine, and records them so that tests can replay them.
type driver struct {
	t       testing.TB
	m       *Machine
	entries [][]byte
	version uint8 // the cluster version; 0 means the newest
}

func (d *driver) apply(cmds ...command.Command) []command.Result {
	d.t.Helper()
	var packed []byte
	for _, c := range cmds {
		packed = command.Append(packed, c)
	}
	begun := command.BeginLogEntryAtVersion(nil, cmp.Or(d.version, command.ClusterVersion))
	entry := command.FinishLogEntry(append(begun, packed...), 1000,
		1_700_000_000_000+int64(len(d.entries)), len(cmds))
	d.entries = append(d.entries, entry)
	out := command.Output{WantResults: true}
	d.m.Apply(d.m.Index()+1, entry, &out)
	if len(out.Ends) != len(cmds) {
		d.t.Fatalf("%d results for %d commands", len(out.Ends), len(cmds))
	}
	results := make([]command.Result, len(cmds))
	rest := out.Results
	for i := range results {
		var err error
		if rest, err = command.DecodeResult(rest, &results[i]); err != nil {
			d.t.Fatal(err)
		}
	}
	if v := d.m.Check(); len(v) > 0 {
		d.t.Fatalf("after entry %d: %v", d.m.Index(), v)
	}
	return results
}

func (d *driver) assign(s eventspec.Spec) command.Result {
	d.t.Helper()
	return d.apply(&command.AssignEvent{Spec: s})[0]
}

func (d *driver) snapshot() []byte {
	d.t.Helper()
	var b bytes.Buffer
	if _, err := d.m.StateView().WriteTo(&b); err != nil {
		d.t.Fatal(err)
	}
	return b.Bytes()
}

// The restored method returns a copy of the machine, restored from a snapshot, and checks that the copy has the same
// state hash. It assumes a cluster with one shard.
func (d *driver) restored() *Machine {
	d.t.Helper()
	m, err := Restore(Config{Shards: 1}, bytes.NewReader(d.snapshot()))
	if err != nil || m.StateView().Digest() != d.m.StateView().Digest() {
		d.t.Fatalf("restored %+v, %v, want %+v", m, err, d.m)
	}
	return m
}

// By their number, all stadiums would go to the new shard.
func TestEventsGoToTheShardWithTheFewestSeats(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	for i := range 12 {
		d.assign(spec(fmt.Sprint("club-", i), 300))
	}
	d.apply(&command.AddShard{Shard: 2, Members: []command.ShardMember{{ID: "n1-a", Address: "n1:7000"}}})
	var got []holdfast.ShardID
	for i, seats := range []uint32{50_000, 50_000, 60_000, 100, 40_000, 100} {
		got = append(got, d.assign(spec(fmt.Sprint("stadium-", i), seats)).Shard)
		d.m = d.restored()
	}
	if want := []holdfast.ShardID{2, 1, 2, 1, 1, 1}; !slices.Equal(got, want) {
		t.Errorf("the events went to the shards %v, want %v", got, want)
	}
}

func TestEventsSpreadOverTheShardsAndKeepTheirNumbers(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 3})}
	for i, want := range []struct {
		name  string
		event holdfast.EventID
		shard holdfast.ShardID
	}{{"a", 1, 1}, {"b", 2, 2}, {"c", 3, 3}, {"d", 4, 1}, {"b", 2, 2}, {"e", 5, 2}, {"a", 1, 1}} {
		got := d.assign(spec(want.name, 10))
		if got.Outcome != holdfast.OK || got.Event != want.event || got.Shard != want.shard {
			t.Errorf("step %d: %q got %s %s on shard %s, want %s on shard %s",
				i, want.name, got.Outcome, got.Event, got.Shard, want.event, want.shard)
		}
	}
	if a, ok := d.m.Assignment("c"); !ok || a.Event != 3 || a.FirstSpec.Title != "The c" {
		t.Errorf("by name: %+v, %v; want ok = true, a.Event = %v, a.FirstSpec.Title = %q", a, ok, 3, "The c")
	}
	if a, ok := d.m.ByID(5); !ok || a.Name != "e" {
		t.Errorf("by ID: %+v, %v; want ok = true, a.Name = %q", a, ok, "e")
	}
	for _, id := range []holdfast.EventID{0, 6} {
		if _, ok := d.m.ByID(id); ok {
			t.Errorf("event %d was never assigned", id)
		}
	}
	if _, ok := d.m.Assignment("nobody"); ok {
		t.Error("an unknown name was found")
	}
}

func addShard(shard int) command.Command {
	id := fmt.Sprintf("n%d-a", shard)
	return &command.AddShard{
		Shard:   holdfast.ShardID(shard),
		Members: []command.ShardMember{{ID: id, Address: id + ":7000"}},
	}
}

func TestNewEventsGoToAnAddedShard(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.assign(spec("a", 1))
	d.assign(spec("b", 1))
	// Adding shard 3 before shard 2 has no effect. Adding shard 2 works, and adding it again changes nothing.
	for _, c := range []struct{ shard, want int }{{3, 1}, {2, 2}, {2, 2}} {
		if got := d.apply(addShard(c.shard))[0]; got.Outcome != holdfast.OK || int(got.Shard) != c.want {
			t.Errorf("adding shard %d: %s, %s shards; want got.Outcome = %v, got.Shard = %v",
				c.shard, got.Outcome, got.Shard, holdfast.OK, c.want)
		}
	}
	for name, want := range map[string]holdfast.ShardID{"a": 1, "c": 2} {
		if got := d.assign(spec(name, 1)); got.Shard != want {
			t.Errorf("%s is on shard %s, want %v", name, got.Shard, want)
		}
	}
	if d.m.InitialMembers(1) != nil || len(d.m.InitialMembers(2)) != 1 || d.m.InitialMembers(3) != nil {
		t.Errorf("first members: %v, %v, %v", d.m.InitialMembers(1), d.m.InitialMembers(2), d.m.InitialMembers(3))
	}
}

func TestANameBelongsToOneDescription(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 2})}
	d.assign(spec("a", 10))
	d.assign(spec("b", 10))
	got := d.assign(spec("b", 11))
	if got.Outcome != holdfast.EventConflict || got.Event != 2 || got.Shard != 2 {
		t.Errorf("with another description: %s %s on shard %s; want got.Outcome = %v, got.Event = %v, got.Shard = %v",
			got.Outcome, got.Event, got.Shard, holdfast.EventConflict, 2, 2)
	}
	if a, _ := d.m.Assignment("b"); a.FirstSpec.Units() != 10 {
		t.Errorf("the description was replaced: it has %v units, want 10", a.FirstSpec.Units())
	}
}

func TestAFullDirectoryRefuses(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	for i := range holdfast.EventsPerShardMax {
		s := spec(fmt.Sprintf("event-%d", i), 1)
		d.m.add(newAssignment(holdfast.EventID(i+1), 1, &s, len(s.Append(nil))))
	}
	if got := d.assign(spec("one-more", 1)); got.Outcome != holdfast.EventsFull || got.Event != 0 ||
		!strings.Contains(got.Reason, "holdfast cluster shards add") {
		t.Errorf("above the maximum number of events: %s %s", got.Outcome, got.Event)
	}
	if got := d.assign(spec("event-7", 1)); got.Outcome != holdfast.OK || got.Event != 8 {
		t.Errorf("a repetition in a full directory: %s %s; want got.Outcome = %v, got.Event = %v",
			got.Outcome, got.Event, holdfast.OK, 8)
	}
	d.apply(&command.FinishEvents{Events: []holdfast.EventID{8, 8, 99_999}})
	if got := d.assign(spec("one-more", 1)); got.Outcome != holdfast.OK || got.Event != holdfast.EventsPerShardMax+1 {
		t.Errorf("after an event has finished: %s %s; want got.Outcome = %v, got.Event = %v",
			got.Outcome, got.Event, holdfast.OK, holdfast.EventsPerShardMax+1)
	}
	if got := d.assign(spec("two-more", 1)); got.Outcome != holdfast.EventsFull {
		t.Errorf("an event that was reported twice made room for two: %s, want %v", got.Outcome, holdfast.EventsFull)
	}
	if got := d.assign(spec("event-7", 1)); got.Outcome != holdfast.EventConflict || got.Event != 8 {
		t.Errorf("a finished event has lost its name: %s %s; want got.Outcome = %v, got.Event = %v",
			got.Outcome, got.Event, holdfast.EventConflict, 8)
	}
	var snapshot bytes.Buffer
	_, _ = d.m.StateView().WriteTo(&snapshot)
	restored, err := Restore(Config{Shards: 1}, &snapshot)
	if err != nil || len(restored.Check()) > 0 || restored.StateView().Digest() != d.m.StateView().Digest() {
		t.Errorf("a directory with a finished event is not restored as it was: %v", err)
	}

	heavy := New(Config{Shards: 1})
	heavy.specBytes = AllSpecsBytesMax
	if got := heavy.assign(spec("one-more", 1)); got.Outcome != holdfast.EventsFull {
		t.Errorf("above the maximum size of all descriptions: %s, want %v", got.Outcome, holdfast.EventsFull)
	}
}

func TestHashRequestLastsOneEntry(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.apply(&command.HashState{}, &command.AssignEvent{Spec: spec("a", 1)})
	if !d.m.HashRequested() {
		t.Error("StateHash is false after an entry with a HashState command")
	}
	d.apply(&command.AssignEvent{Spec: spec("b", 1)})
	if d.m.HashRequested() {
		t.Error("StateHash is true after an entry without a HashState command")
	}
}

func TestApplyHaltsOnImpossibleEntries(t *testing.T) {
	good := command.FinishLogEntry(command.BeginLogEntry(nil), 0, 0, 0)
	hold := &command.Hold{
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{1}}},
	}
	for name, c := range map[string]struct {
		index uint64
		entry []byte
	}{
		"a repeated entry":            {5, good},
		"a damaged entry":             {6, append(slices.Clone(good[:len(good)-1]), good[len(good)-1]^1)},
		"a command for a shard":       {6, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), hold), 0, 0, 1)},
		"fewer commands than counted": {6, command.FinishLogEntry(command.BeginLogEntry(nil), 0, 0, 1)},
		"more commands than counted":  {6, command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), &command.HashState{}), 0, 0, 0)},
		"a truncated assignment":      {6, command.FinishLogEntry(append(command.BeginLogEntry(nil), 0xFF, 0xFF, 1, 0, 0, 0, 64), 0, 0, 1)},
	} {
		m := New(Config{Shards: 1})
		m.Apply(5, good, &command.Output{})
		func() {
			defer func() {
				if _, ok := recover().(*invariant.Error); !ok {
					t.Errorf("%s did not stop the machine", name)
				}
			}()
			m.Apply(c.index, c.entry, &command.Output{})
		}()
	}
}

func TestASnapshotIsTheState(t *testing.T) {
	soak.Check(t, func(rt *rapid.T) {
		created := rapid.IntRange(1, 4).Draw(rt, "shards")
		d := driver{t: t, m: New(Config{Shards: created})}
		step := func(entries int) {
			for range entries {
				var cmds []command.Command
				for range rapid.IntRange(0, 3).Draw(rt, "commands") {
					name := rapid.SampledFrom([]string{"a", "b", "c", "d", "e", "f", "g"}).Draw(rt, "name")
					cmds = append(cmds,
						&command.AssignEvent{Spec: spec(name, rapid.Uint32Range(1, 2).Draw(rt, "places"))})
				}
				shard := created + rapid.IntRange(1, 3).Draw(rt, "add")
				if rapid.Bool().Draw(rt, "adds") {
					cmds = append(cmds, addShard(shard))
				}
				d.apply(cmds...)
			}
		}
		step(rapid.IntRange(0, 6).Draw(rt, "before"))
		view := d.m.StateView()
		snapshot := bytes.Buffer{}
		step(2) // apply more entries, which must not affect the view taken above
		n, err := view.WriteTo(&snapshot)
		if err != nil || n != int64(snapshot.Len()) {
			rt.Fatalf("WriteTo returned %d, wrote %d: %v", n, snapshot.Len(), err)
		}
		restored, err := Restore(Config{Shards: created}, bytes.NewReader(snapshot.Bytes()))
		if err != nil {
			rt.Fatal(err)
		}
		if v := restored.Check(); len(v) > 0 {
			rt.Fatal(v)
		}
		if restored.StateView().Digest() != view.Digest() || restored.Index() != view.Index() ||
			restored.Clock() != view.Clock() {
			rt.Fatal("the restored machine differs from the saved one")
		}
		for i, entry := range d.entries[restored.Index():] {
			restored.Apply(view.Index()+uint64(i)+1, entry, &command.Output{})
		}
		if restored.StateView().Digest() != d.m.StateView().Digest() || restored.WallMs() != d.m.WallMs() {
			rt.Fatal("a replica restored from the snapshot differs from one that applied every entry")
		}
	})
}

func TestRestoreRefusesDamagedSnapshots(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 2})}
	d.assign(spec("a", 1))
	d.assign(spec("b", 1))
	whole := d.snapshot()
	restore := func(b []byte, shards int) error {
		_, err := Restore(Config{Shards: shards}, bytes.NewReader(b))
		return err
	}
	if err := restore(whole, 2); err != nil {
		t.Fatal(err)
	}
	for i := range whole {
		flipped := slices.Clone(whole)
		flipped[i] ^= 0x10
		if restore(flipped, 2) == nil {
			t.Errorf("a flipped bit in byte %d was not detected", i)
		}
		if restore(whole[:i], 2) == nil {
			t.Errorf("a snapshot truncated to %d bytes was accepted", i)
		}
	}
	if restore(append(whole, 0), 2) == nil {
		t.Error("an extra byte was not detected")
	}
	if restore(whole, 3) == nil {
		t.Error("a snapshot of two shards was restored into three")
	}
	newer := slices.Clone(whole)
	newer[4] = snapshotFormat + 1
	var e *holdfast.Error
	if err := restore(newer, 2); !errors.As(err, &e) || !strings.Contains(e.Message, "reads only format") {
		t.Errorf("a newer format: %v", err)
	}
}

func TestCheckFindsViolations(t *testing.T) {
	for name, damage := range map[string]func(*Machine){
		"number":             func(m *Machine) { m.assignments[1].Event = 7 },
		"owner":              func(m *Machine) { m.assignments[1].Shard = 9 },
		"name twice":         func(m *Machine) { m.assignments[1].Name = m.assignments[0].Name },
		"index":              func(m *Machine) { m.byName["a"] = 2 },
		"name without event": func(m *Machine) { m.byName["z"] = 1 },
		"counter":            func(m *Machine) { m.eventsPerShard[0]++ },
		"seats":              func(m *Machine) { m.seatsPerShard[0]++ },
		"bytes":              func(m *Machine) { m.specBytes++ },
		"number of shards":   func(m *Machine) { m.shardCount++ },
		"first members":      func(m *Machine) { m.addedShards[0] = nil },
		"description":        func(m *Machine) { m.assignments[0].FirstSpec.Currency = "Euro" },
	} {
		d := driver{t: t, m: New(Config{Shards: 2})}
		d.assign(spec("a", 1))
		d.assign(spec("b", 1))
		d.apply(addShard(3))
		damage(d.m)
		if len(d.m.Check()) == 0 {
			t.Errorf("damage to the %s was not detected", name)
		}
	}
}

func TestADeletedEventFreesItsName(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	first := spec("a", 1)
	gone := spec("a", 1)
	gone = gone.Deleted()
	if got := d.apply(&command.AssignEvent{Header: command.Header{Event: 1}, Spec: gone})[0]; got.Outcome != holdfast.EventUnknown {
		t.Errorf("deleting an unknown event: %s, want %v", got.Outcome, holdfast.EventUnknown)
	}
	d.assign(first)
	stranger := gone
	stranger.Organization = "other"
	if got := d.apply(&command.AssignEvent{Header: command.Header{Event: 1}, Spec: stranger})[0]; got.Outcome != holdfast.EventUnknown {
		t.Errorf("deleting an event of another organization: %s, want %v", got.Outcome, holdfast.EventUnknown)
	}
	before := d.m.Assignments()
	if got := d.apply(&command.AssignEvent{Header: command.Header{Event: 1}, Spec: gone})[0]; got.Outcome != holdfast.OK ||
		got.Event != 1 {
		t.Errorf("deleting: %s, event %s; want got.Outcome = %v, got.Event = %v",
			got.Outcome, got.Event, holdfast.OK, 1)
	}
	if before[0].Deleted {
		t.Error("a view changed")
	}
	if got := d.assign(first); got.Outcome != holdfast.OK || got.Event != 2 {
		t.Errorf("the name again: %s, event %s; want got.Outcome = %v, got.Event = %v",
			got.Outcome, got.Event, holdfast.OK, 2)
	}
	restored := d.restored()
	if a, ok := restored.Assignment("a"); !ok || a.Event != 2 || len(restored.Check()) > 0 {
		t.Errorf("restored: %+v, %v", a, restored.Check())
	}
}

func TestALateDeletionSparesTheNewEventOfThatName(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	draft := spec("a", 1)
	deletion := &command.AssignEvent{Header: command.Header{Event: d.assign(draft).Event}, Spec: draft.Deleted()}
	if got := d.apply(deletion)[0]; got.Outcome != holdfast.OK {
		t.Fatalf("deleting: %s, want %v", got.Outcome, holdfast.OK)
	}
	d.assign(draft)
	got := d.apply(deletion)[0]
	if a, _ := d.m.Assignment("a"); got.Outcome != holdfast.EventUnknown || a.Event != 2 {
		t.Errorf("deleting again: %s, and the name leads to event %d; want got.Outcome = %v, a.Event = %v",
			got.Outcome, a.Event, holdfast.EventUnknown, 2)
	}
}
