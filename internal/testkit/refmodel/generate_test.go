package refmodel

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// This file chooses the kind, the event and the id of a random command. The other generate_*_test.go files fill in its
// fields. They look at the model, so that most commands refer to something that exists, and many succeed.

// dice is a test with its source of random numbers. The same seed gives the same run. In the functions that use it, the
// string only tells the reader what is being chosen.
type dice struct {
	*testing.T
	*rand.Rand
	seed      int
	withTurns bool  // events may have waiting rooms, and buyers waitlists and networks: see leavesScope
	names     int   // how many sections and rows have been named
	wallMs    int64 // the time of day in the run

	other *rand.Rand // see aside
}

func newDice(t *testing.T, seed int) *dice {
	return &dice{T: t, Rand: rand.New(rand.NewPCG(uint64(seed), 0)), other: rand.New(rand.NewPCG(uint64(seed), 1)),
		seed: seed, wallMs: transcriptStart}
}

// aside returns dice for choices on which no outcome depends, such as what to read. A change in those changes no run.
func (t *dice) aside() *dice {
	aside := *t
	aside.Rand = t.other
	return &aside
}

func below(t *dice, _ string, n int) int { return t.IntN(n) }

// often returns true with probability n/m.
func often(t *dice, what string, n, m int) bool { return below(t, what, m) < n }

func one[T any](t *dice, what string, list ...T) T { return list[below(t, what, len(list))] }

// between returns a number from least to most, inclusive.
func between[T ~int | ~uint8 | ~uint16 | ~uint32](t *dice, what string, least, most T) T {
	return least + T(below(t, what, int(most-least)+1))
}

// word returns one of the words. Repeat a word to make it more likely.
func word(t *dice, what, words string) string { return one(t, what, strings.Fields(words)...) }

// indexOrBeyond returns an index into a list of n items, or now and then n.
func indexOrBeyond(t *dice, what string, n int) int {
	if often(t, what, 1, 16) {
		return n
	}
	return below(t, what, n)
}

// A generator makes commands of one kind.
type generator struct {
	kind   command.Kind
	topic  string
	weight int // how often it is chosen, compared with the others of its topic
	// draw makes a command that suits the event e. The header usually names that event.
	draw func(d *driver, t *dice, h command.Header, e *modelEvent) command.Command
}

// generators needs a row only for a kind that has a rule, or that random values would never get accepted.
var generators = withOtherKinds([]generator{
	{command.KindHold, "holds", 8, (*driver).hold},
	{command.KindSwap, "holds", 6, (*driver).swap},
	{command.KindFor[command.SetPriceTypes](), "holds", 3, (*driver).setPriceTypes},
	{command.KindFor[command.StaffHold](), "holds", 3, (*driver).staffHold},
	{command.KindExtend, "holds", 1, (*driver).extend},
	{command.KindRelease, "holds", 1, (*driver).release},
	{command.KindFor[command.PutCodes](), "holds", 1, (*driver).putCodes},
	{command.KindFor[command.Block](), "holds", 1, (*driver).block},

	{command.KindBeginPayment, "payments", 5, (*driver).beginPayment},
	{command.KindSell, "payments", 5, (*driver).sell},
	{command.KindFor[command.CancelPayment](), "payments", 1, (*driver).cancelPayment},
	{command.KindFor[command.AttachPayment](), "payments", 1, (*driver).attachPayment},
	{command.KindFor[command.FailPayment](), "payments", 1, (*driver).failPayment},
	{command.KindFor[command.ReportUnmatchedPayment](), "payments", 2, (*driver).reportUnmatchedPayment},
	{command.KindFor[command.AckEffect](), "payments", 6, (*driver).ackEffect},
	{command.KindFor[command.Subscribe](), "payments", 1, (*driver).subscribe},

	{command.KindFor[command.Refund](), "orders", 5, (*driver).refund},
	{command.KindFor[command.AckEffect](), "orders", 6, (*driver).ackEffect},
	{command.KindFor[command.Dispute](), "orders", 2, (*driver).dispute},
	{command.KindFor[command.ReportRefunds](), "orders", 2, (*driver).reportRefunds},
	{command.KindFor[command.RetryEffect](), "orders", 1, (*driver).retryEffect},
	{command.KindFor[command.MarkRefunded](), "orders", 1, (*driver).markRefunded},
	{command.KindFor[command.EmailOrder](), "orders", 1, (*driver).emailOrder},
	{command.KindFor[command.ReseatOrder](), "orders", 2, (*driver).reseatOrder},
	{command.KindFor[command.StaffHold](), "orders", 2, (*driver).staffChange},
	{command.KindFor[command.HoldChange](), "orders", 2, (*driver).holdChange},
	{command.KindFor[command.ChangeOrder](), "orders", 2, (*driver).changeOrder},
	{command.KindFor[command.CorrectPayment](), "orders", 1, (*driver).correctPayment},
	{command.KindFor[command.SendPaymentLink](), "orders", 3, (*driver).sendPaymentLink},
	{command.KindFor[command.CancelPaymentLink](), "orders", 1, (*driver).cancelPaymentLink},
	{command.KindFor[command.SetAccount](), "orders", 1, (*driver).setAccount},
	{command.KindFor[command.ReturnOrder](), "orders", 1, (*driver).returnOrder},
	{command.KindFor[command.RecordPayment](), "orders", 1, (*driver).recordPayment},
	{command.KindFor[command.CancelInvoice](), "orders", 1, (*driver).cancelInvoice},
	{command.KindFor[command.Scan](), "orders", 5, (*driver).scan},
	{command.KindFor[command.UndoScan](), "orders", 1, (*driver).undoScan},
	{command.KindFor[command.CorrectPerson](), "orders", 1, (*driver).correctPerson},
	{command.KindFor[command.ImportOrder](), "orders", 3, (*driver).importOrder},
	{command.KindFor[command.UpdateImport](), "orders", 3, (*driver).updateImport},
	{command.KindFor[command.AddToCodePool](), "orders", 1, (*driver).addToCodePool},
	{command.KindFor[command.ErasePerson](), "orders", 1, (*driver).erasePerson},

	{command.KindFor[command.StartTransfer](), "tickets", 6, (*driver).startTransfer},
	{command.KindFor[command.CancelTransfer](), "tickets", 1, (*driver).cancelTransfer},
	{command.KindFor[command.AcceptTransfer](), "tickets", 5, (*driver).acceptTransfer},
	{command.KindFor[command.RecallTicket](), "tickets", 1, (*driver).recallTicket},
	{command.KindFor[command.ReturnTicket](), "tickets", 6, (*driver).returnTicket},
	{command.KindFor[command.WithdrawReturn](), "tickets", 2, (*driver).withdrawReturn},

	{command.KindFor[command.OpenQueue](), "queue", 1, (*driver).openQueue},
	{command.KindFor[command.JoinBatch](), "queue", 1, (*driver).joinBatch},
	{command.KindFor[command.Draw](), "queue", 2, (*driver).draw},
	{command.KindFor[command.StartSession](), "queue", 6, (*driver).startSession},
	{command.KindFor[command.AdvanceQueue](), "queue", 3, (*driver).advanceQueue},
	{command.KindFor[command.SetQueue](), "queue", 1, (*driver).setQueue},
	{command.KindFor[command.LeaveQueue](), "queue", 1, (*driver).leaveQueue},

	{command.KindFor[command.JoinWaitlist](), "waitlist", 5, (*driver).joinWaitlist},
	{command.KindFor[command.LeaveWaitlist](), "waitlist", 1, (*driver).leaveWaitlist},
	{command.KindFor[command.RemoveFromWaitlist](), "waitlist", 1, (*driver).removeWaiter},
	{command.KindFor[command.ClaimOffer](), "waitlist", 2, (*driver).claimOffer},

	{command.KindFor[command.EnterBallot](), "ballot", 8, (*driver).enterBallot},
	{command.KindFor[command.LeaveBallot](), "ballot", 1, (*driver).leaveBallot},
	{command.KindFor[command.DrawBallot](), "ballot", 1, (*driver).drawBallot},
	{command.KindFor[command.DecideGroup](), "ballot", 1, (*driver).decideGroup},
	{command.KindFor[command.DecideGroup](), "orders", 1, (*driver).decideGroup},

	{command.KindFor[command.PutEvent](), "event", 8, (*driver).putEvent},
	{command.KindFor[command.PutShow](), "event", 2, (*driver).putShow},
	{command.KindFor[command.PublishEvent](), "event", 1, (*driver).publishEvent},
	{command.KindFor[command.PostponeEvent](), "event", 3, (*driver).postponeEvent},
	{command.KindFor[command.ChangeVenue](), "event", 1, (*driver).changeVenue},
	{command.KindFor[command.CancelEvent](), "event", 1, (*driver).cancelEvent},
	{command.KindFor[command.DeleteEvent](), "event", 1, (*driver).deleteEvent},
	{command.KindFor[command.Allocate](), "event", 3, (*driver).allocate},
	{command.KindFor[command.SetSale](), "event", 2, (*driver).setSale},
	{command.KindFor[command.PutImage](), "event", 2, (*driver).putImage},
	{command.KindFor[command.MigrateEvent](), "event", 2, (*driver).migrateEvent},
	{command.KindFor[command.OffloadEvent](), "event", 1, (*driver).offloadEvent},
	{command.KindFor[command.FinishOffload](), "event", 1, (*driver).finishOffload},
	{command.KindFor[command.ReloadEvent](), "event", 1, (*driver).reloadEvent},
	{command.KindFor[command.SetRestoreEpoch](), "event", 1, (*driver).setRestoreEpoch},
})

// withOtherKinds adds a generator for each kind that has none. Its commands have random values, apart from what they name.
func withOtherKinds(all []generator) []generator {
	for _, kind := range shardKinds() {
		// The jobs of imports have a model of their own: see TestGeneratedFilesAgreeWithAPlainModel.
		isImportJob := kind == command.KindFor[command.StartImport]()
		// So have renewals: see TestFirstRightsKeepTheirSeats in package fsm.
		isRenewal := kind == command.KindFor[command.StartRenewal]()
		// And baskets: see TestSeasonsBasketsAndSinglesAgreeWithAPlainModel and TestABasketIsAllOrNothing there.
		isBasket := kind == command.KindFor[command.HoldSameSeats]() || kind == command.KindFor[command.JoinBasket]() ||
			kind == command.KindFor[command.ReleaseBasket]()
		if isImportJob || isRenewal || isBasket || slices.ContainsFunc(all, func(g generator) bool { return g.kind == kind }) {
			continue
		}
		all = append(all, generator{kind, "other", 8, func(d *driver, t *dice, h command.Header, e *modelEvent) command.Command {
			c := commandtest.Of(kind, t.Uint64())
			*c.Head() = h
			aimed := withID(c, h.ID)
			d.aim(t, e, aimed)
			if _, err := command.Check(command.Encode(aimed)); err != nil {
				return c
			}
			return aimed
		}})
	}
	return all
}

// aim makes the fields of a command or a request name holds, orders and buyers that exist.
func (d *driver) aim(t *dice, e *modelEvent, pointer any) {
	for _, field := range reflect.ValueOf(pointer).Elem().Fields() {
		switch p := field.Addr().Interface().(type) {
		case *holdfast.HoldID:
			*p = d.holdOf(t, e, mayPay).id
		case *holdfast.OrderID:
			*p = d.holdOf(t, e, isOrder).id.Order()
		case *holdfast.BuyerID:
			*p = drawBuyer(t)
		case *holdfast.EmailHash:
			*p = drawEmail(t)
		}
	}
}

func shardKinds() []command.Kind {
	return filter(command.Kinds(), func(k command.Kind) bool { return !k.ForDirectory() })
}

func (g generator) isAboutTurns() bool {
	return g.topic == "queue" || g.topic == "waitlist" || g.topic == "ballot"
}

// generators returns those that the run may use.
func (t *dice) generators() []generator {
	return filter(generators, func(g generator) bool { return t.withTurns || !g.isAboutTurns() })
}

// kindsToAccept names the kinds with a row in generators that are about turns, or else those that are not. A generator whose
// commands are always refused tests little. Only the long form has enough runs to tell.
func kindsToAccept(aboutTurns bool) []string {
	if !soak.Enabled() {
		return nil
	}
	listed := filter(generators, func(g generator) bool { return g.topic != "other" && g.isAboutTurns() == aboutTurns })
	return distinct(mapped(listed, func(g generator) string { return g.kind.String() }))
}

// switchOffCommands leaves a random part of the kinds of commands out of a run. The others then come more often, so
// that rare ones meet, and nothing undoes their work. This is swarm testing (Groce et al., ISSTA 2012). Steps that name
// their commands, such as purchases, still send them.
func (d *driver) switchOffCommands(t *dice) {
	d.switchedOff = map[command.Kind]bool{}
	quarters := one(t, "quarters that are off", 0, 1, 2, 2, 3)
	for _, kind := range shardKinds() {
		d.switchedOff[kind] = often(t, "off", quarters, 4)
	}
}

// generatorsOf returns the generators of a topic that are switched on, or all if none is.
func (d *driver) generatorsOf(topic string) []generator {
	all := filter(generators, func(g generator) bool { return g.topic == topic })
	if on := filter(all, func(g generator) bool { return !d.switchedOff[g.kind] }); len(on) > 0 {
		return on
	}
	return all
}

// command generates a command about a topic. It is usually new, but sometimes a retry.
func (d *driver) command(t *dice, e *modelEvent, topic string) command.Command {
	switch {
	case len(d.past) > 0 && often(t, "retry", 1, 14):
		return d.recent(t, 80)
	case d.lastKeyed != nil && often(t, "repeat a request", 1, 20):
		return withID(d.lastKeyed, d.id(one(t, "valid until", 0, d.model.clock.Add(time.Second))))
	}
	candidates := d.generatorsOf(topic)
	for {
		if g := one(t, "kind", candidates...); often(t, "weight", g.weight, 8) {
			return d.generate(t, g, e)
		}
	}
}

// generate makes a new command. Now and then its header names another event, or has an id that cannot be used.
func (d *driver) generate(t *dice, g generator, e *modelEvent) command.Command {
	h := d.header(e.id)
	if often(t, "wrong event", 1, 30) {
		h.Event = one(t, "wrong", 0, unknownEvent, one(t, "another", d.events...).id)
	}
	c := g.draw(d, t, h, e)
	if (g.kind.CanHaveKey() || g.kind.IsPreparatory()) && often(t, "keyed", 1, 8) {
		c.Head().IdempotencyKey = holdfast.IdempotencyKey{1, 15: between[byte](t, "key", 0, 99)}
		d.lastKeyed = c
	}
	now := d.model.clock
	switch {
	case len(d.past) > 0 && often(t, "reuse", 1, 40):
		c.Head().ID = d.recent(t, 20).Head().ID
	case often(t, "validity", 1, 16):
		far := now.Add(holdfast.CommandValidityMax)
		c.Head().ID = d.id(one(t, "valid until", 0, max(now, 1000)-1000, now, now+1000, far-1000, far, far+1000, 1<<57))
	}
	return c
}

// recent returns one of the last n commands that the shard got.
func (d *driver) recent(t *dice, n int) command.Command {
	return one(t, "recent", d.past[max(len(d.past)-n, 0):]...)
}

// unknownEvent is never created.
const unknownEvent holdfast.EventID = 99

// header returns a header with a new id that is valid for some seconds.
func (d *driver) header(event holdfast.EventID) command.Header {
	return command.Header{ID: d.id(d.model.clock.Add(30 * time.Second)), Event: event}
}

func (d *driver) id(validUntil holdfast.Clock) holdfast.CommandID {
	d.serial++
	var random [10]byte
	binary.BigEndian.PutUint64(random[2:], d.serial*0x9E3779B97F4A7C15) // scrambled, so that ids are not sorted
	return holdfast.NewCommandID(validUntil, random).ForShard(d.model.shard)
}

// preferring returns an item that suits in three of four cases, and otherwise any. ok is false if there is none, and
// now and then although there is one.
func preferring[T any](t *dice, items []T, suits func(T) bool) (item T, ok bool) {
	if suitable := filter(items, suits); len(suitable) > 0 && often(t, "suitable", 3, 4) {
		return one(t, "suitable", suitable...), true
	}
	if len(items) == 0 || often(t, "none", 1, 8) {
		return item, false
	}
	return one(t, "any", items...), true
}

func (d *driver) setSale(t *dice, h command.Header, _ *modelEvent) command.Command {
	if often(t, "close", 1, 20) {
		return &command.SetSale{Header: h, State: holdfast.SaleClosed}
	}
	return &command.SetSale{
		Header: h,
		State:  one(t, "state", holdfast.SaleOpen, holdfast.SaleOpen, holdfast.SalePaused),
	}
}

func (d *driver) putImage(t *dice, h command.Header, _ *modelEvent) command.Command {
	return &command.PutImage{Header: h, Data: drawImage(t)}
}

func (d *driver) setRestoreEpoch(t *dice, h command.Header, _ *modelEvent) command.Command {
	epoch := d.model.epoch
	return &command.SetRestoreEpoch{Header: h, RestoreEpoch: one(t, "epoch", max(epoch, 1)-1, epoch, epoch+1),
		Reconciled: often(t, "reconciled", 1, 2)}
}

// migrateEvent generates a step of the event's latest or next migration, whether or not it is due. Its data is never the
// event's: see driver.continueMigration for that.
func (d *driver) migrateEvent(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.MigrateEvent{Header: h, Step: between(t, "step", command.MigrationExport, command.MigrationFinish),
		MigrationNumber: 1, To: d.other(e.shard).model.shard}
	if last := e.shard.migrations[e.id]; last.to != 0 {
		c.MigrationNumber = last.number
		c.To = last.to
	}
	switch {
	case h.Event != e.id:
		c.Event = unknownEvent
		c.Step = command.MigrationExport
		c.MigrationNumber = 1
		c.To = d.other(d.model).model.shard
	case c.Step == command.MigrationExport && d.model == e.shard:
		c.MigrationNumber = c.MigrationNumber + one[uint16](t, "later", 0, 1, 2)
		c.To = one(t, "to", d.shards[:]...).model.shard
	case c.Step == command.MigrationReceive:
		c.Offset = one[uint32](t, "offset", 0, 1<<30)
		c.Data = slices.Repeat([]byte{0xAA}, 3)
	}
	return c
}

// newName returns a name that no other section or row has.
func (t *dice) newName() string {
	t.names++
	return fmt.Sprint("n", t.names)
}
