package fsm

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

const neighbour = theEvent + 1

// shardWithNeighbour returns a shard that already has an unrelated event. That event occupies the start of each table,
// so the records of an imported event must be renumbered.
func shardWithNeighbour(t testing.TB, id holdfast.ShardID) *shard {
	s := &shard{TB: t, m: New(Config{Shard: id}), ids: uint64(id) << 24, idsNameShard: true}
	s.entry(400)
	s.addNeighbour()
	return s
}

func (s *shard) addNeighbour() {
	must := func(c command.Command) command.Result {
		c.Head().Event = neighbour
		return s.must(holdfast.OK, c)
	}
	spec := hall()
	spec.Name = "neighbour" // with the same name it would be another date of the test event's show
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}
	must(&command.PutEvent{Spec: spec})
	must(&command.SetSale{State: holdfast.SaleOpen})
	must(&command.PutCodes{Codes: []holdfast.AccessCode{{1}}})
	for seat := range holdfast.SeatIndex(3) {
		r := must(wantSeats(1, seat))
		must(&command.PutPerson{Hold: r.Hold, Ciphertext: []byte("a neighbour")})
		must(begin(r, 1))
		must(paidBy(r, 1, fmt.Sprint("pi_neighbour_", s.ids)))
	}
}

// The migrate helper migrates the test event from one shard to the other. To simulate retries and restarts, it sends each
// step twice and restores the shards from snapshots between steps.
func migrate(from, to *shard) holdfast.Outcome {
	number := from.m.Migrations().Of(theEvent).Number + 1
	step := func(s *shard, c command.MigrateEvent) {
		c.MigrationNumber = number
		c.To = to.m.shard
		again := c
		twin := s.restoredCopy()
		s.must(holdfast.OK, &c)
		twin.Apply(s.index, s.packed, &command.Output{})
		if !bytes.Equal(snapshot(s, s.m), snapshot(s, twin)) {
			s.Fatalf("step %d has another result on a restored replica", c.Step)
		}
		s.must(holdfast.OK, &again)
	}
	if o := from.entry(0, &command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: number, To: to.m.shard})[0].Outcome; o != holdfast.OK {
		return o
	}
	step(from, command.MigrateEvent{Step: command.MigrationExport})
	offset := 0
	data := from.m.Migrations().Of(theEvent).Data
	partBytes := min(max(len(data)/3, 4000), command.MigrationPartBytesMax) // each step costs three snapshots
	for part := range slices.Chunk(data, partBytes) {
		step(to, command.MigrateEvent{Step: command.MigrationReceive, Offset: uint32(offset), Data: part})
		offset += len(part)
	}
	step(to, command.MigrateEvent{Step: command.MigrationImport})
	step(from, command.MigrateEvent{Step: command.MigrationFinish})
	return holdfast.OK
}

func (s *shard) restoredCopy() *Machine {
	m, err := Restore(Config{Shard: s.m.shard, Limits: s.m.state.limits}, bytes.NewReader(snapshot(s, s.m)))
	if err != nil {
		s.Fatal(err)
	}
	return m
}

// factsOf returns the event's readable state as text. It prints remaining times instead of deadlines, so that shards
// with different clocks can be compared.
func factsOf(m *Machine, event holdfast.EventID) string {
	view := m.StateView()
	e := m.event(event)
	defer view.Release()
	left := func(t *holdfast.Clock) { *t = max(*t, m.Clock()) - m.Clock() }
	var lines []string
	add := func(facts ...any) { lines = append(lines, fmt.Sprintf("%+v", facts)) }
	states, _, _ := view.Seats(event)
	add(states, m.Ledger(event), slices.Collect(view.Codes(event, query.Range{})))
	for _, h := range m.state.holds.All() {
		v, _ := m.Hold(h.ID)
		if h.Event == e.index {
			person, _ := m.Person(h.ID)
			visitor, _ := m.Visitor(event, v.Buyer)
			left(&v.Deadline)
			add(v, person, visitor.Holds, visitor.Position, visitor.Units, visitor.Waitlisted)
		}
	}
	for o := range view.Orders(event) {
		left(&o.Deadline)
		add(len(lines), o)
	}
	for p := range view.Payments(event) {
		// The ID of the payment's effect may change on the new shard, so record only whether there is one.
		p.Effect = min(p.Effect, 1)
		add(p)
	}
	if q, ok := m.Queue(event); ok {
		add(q.Joined, q.CalledUpTo, q.Sessions, q.Waitlisted, q.Seed)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// The test migrates a random sale, with a queue, a waitlist and payments, between two shards whose clocks differ. Reads
// must return the same data before and after.
func TestMigrationsChangeNothingThatReadersSee(t *testing.T) {
	migrated := 0
	for seed := range uint64(48) {
		from, r := newRandomQueuePayments(t, seed)
		from.idsNameShard = true
		from.addNeighbour()
		from.must(holdfast.OK, &command.PutCodes{Codes: []holdfast.AccessCode{{2}, {3}}})
		to := shardWithNeighbour(t, 4)
		for i := range 200 {
			cmds := []command.Command{r.command(from), r.command(from), r.command(from)}
			cmds = slices.DeleteFunc(cmds, func(c command.Command) bool {
				_, is := c.(*command.SetRestoreEpoch)
				return is
			})
			r.after(from, cmds, from.entry(uint32(r.IntN(2)*500), cmds...))
			if i%20 != 19 {
				continue
			}
			from.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
			want := []string{factsOf(from.m, theEvent), factsOf(from.m, neighbour), factsOf(to.m, neighbour)}
			if migrate(from, to) == holdfast.OK {
				equalAll(
					t,
					"facts",
					[]string{factsOf(to.m, theEvent), factsOf(from.m, neighbour), factsOf(to.m, neighbour)},
					want...)
				equal(t, "orders at the source", from.m.Stats().Orders, 3)
				from, to = to, from
				migrated++
			}
			from.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
		}
	}
	if migrated < 30 {
		t.Errorf("only %d migrations, want at least 30", migrated)
	}
}

func TestNoCommandIsExecutedTwiceAcrossMigrations(t *testing.T) {
	from := shardWithNeighbour(t, 3)
	to := shardWithNeighbour(t, 4)
	from.sale()
	keyed := func() *command.Hold {
		c := wantSeats(1, 0)
		c.IdempotencyKey = holdfast.IdempotencyKey{1}
		return c
	}
	hold := from.must(holdfast.OK, keyed())
	block := &command.Block{Seats: []holdfast.SeatIndex{5}}
	from.must(holdfast.OK, block)
	equal(t, "migration of an open sale", migrate(from, to), holdfast.EventNotMigratable)
	from.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	equal(t, "migration", migrate(from, to), holdfast.OK)

	from.must(holdfast.CommandExpired, block)
	to.must(holdfast.CommandExpired, block)
	equal(t, "hold of the repeated request", to.must(holdfast.OK, keyed()).Hold, hold.Hold)
	late := &command.PutEvent{Spec: hall()}
	equal(t, "shard to ask", from.must(holdfast.EventMigrated, late).Shard, 4)

	equal(t, "migration back", migrate(to, from), holdfast.OK)
	from.must(holdfast.EventMigrated, late)
	// The event has migrated away and back. A late retry of the first migration's export step must not remove it from this
	// shard again.
	from.must(holdfast.OK, &command.MigrateEvent{Step: command.MigrationExport, MigrationNumber: 1, To: 4})
	equalAll(t, "seats", from.states(0, 5), holdfast.Held, holdfast.Blocked)
}

func TestMigrationRefusesDamagedData(t *testing.T) {
	s := newShard(t)
	s.must(holdfast.EventChanged, &command.MigrateEvent{
		Step:            command.MigrationReceive,
		MigrationNumber: 1,
		To:              3,
		Offset:          1,
		Data:            []byte("x"),
	})
	s.must(holdfast.OK, &command.MigrateEvent{
		Step:            command.MigrationReceive,
		MigrationNumber: 1,
		To:              3,
		Data:            []byte("no snapshot"),
	})
	s.must(holdfast.EventConflict, &command.MigrateEvent{Step: command.MigrationImport, MigrationNumber: 1, To: 3})
}

// Migrating an event rebuilds the shard's eventRecords, so any field of those that event_migrate.go does not copy is silently lost. This
// test fails when a field is added, as a reminder to handle it there.
func TestMigrationKnowsEveryFieldOfTheState(t *testing.T) {
	known := strings.Fields(`
		events vacant reserved images holds orders orderDetails tickets entries receiptLines tenderShares transfers history refunds orderPayments voucherCharges notes
		purchases pending changes cards credits
		buyers baskets waitlist payments effects emailTopics promos accessCodes persons chunks requestOutcomes recordsDerived
		buyerSweepCursor paymentSweepCursor effectSweepCursor`)
	for field := range reflect.TypeFor[eventRecords]().Fields() {
		if !slices.Contains(known, field.Name) {
			t.Errorf("state.%s is new: handle it in takeEvents, a departure and an arrival, then list it here", field.Name)
		}
	}
}

func TestAMigratedEventTellsItsShardThatEmailIsSent(t *testing.T) {
	from := newSale(t)
	from.must(holdfast.OK, &command.Subscribe{Emails: true})
	from.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	to := shardWithNeighbour(t, 4)
	equal(t, "the migration", migrate(from, to), holdfast.OK)
	equal(t, "offers wait for their emails", to.m.state.hasEmailWorker, true)
}
