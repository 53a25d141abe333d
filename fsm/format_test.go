package fsm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// releasedSnapshot returns a snapshot that v0.1.0 wrote, with a queue, payments and a record in most parts.
func releasedSnapshot(t testing.TB) []byte {
	kept, err := os.ReadFile(filepath.Join("testdata", "stored.snapshot"))
	if err != nil {
		t.Fatal(err)
	}
	return kept
}

// withoutLaterFields removes the fields that answers have gained since v0.1.0, if they are zero.
var withoutLaterFields = strings.NewReplacer(
	" HasAccount:false", "",
	" Season:{Games:[] Allocation:}", "", " Season:<nil>", "", " PriceClass:", "",
	" Games:[] Seasons:[] SeasonSeats:{Available:0 Held:0 Paying:0 Sold:0 Blocked:0}", "",
	" SeasonTicket:"+holdfast.TicketID{}.String(), "", fmt.Sprintf(" Game:%+v", holdfast.GameVersion{}), "",
	" SoldTogether:false", "", " Basket:[]", "",
	" DonationMinor:0", "", " DonatedMinor:0", "", " Donations:{MaxMinor:0 Purpose:}", "",
	" Vouchers:{Enabled:false ValidMonths:0}", "", " Voucher:<nil>", "",
	" Voucher:"+holdfast.TicketID{}.String()+" VoucherUse:"+fmt.Sprint(holdfast.VoucherUseID{}), "",
	" IsAssigned:false HasBounced:false", "",
	" DayOnly:false", "", " FromDayOnly:false", "",
	" Payment:0 IsSurplus:false", "", " Vouchers:[]", "", " ChoiceUntil:"+time.Time{}.String(), "",
	" Card:"+fmt.Sprint(holdfast.Trait{})+" Subject:", " Subject:",
	" SurplusMinor:0 IsReturnedRefund:false BankEntry:"+fmt.Sprint(holdfast.BankEntryID{})+" BookedOn:"+time.Time{}.String(), "",
	" ShowTitle: DateText: DateImage:"+fmt.Sprintf("%+v", eventspec.Image{}), "",
	" InvoiceYears:0", "", " EmailsAttendees:false", "", " Metadata:map[]", "",
	" UnassignedMinor:0", "", " ReportFirst:false", "", " HasSiteBeacon:false", "", " NoBeacon:false", "",
	" RenamedEntrances:[]", "", " HasBankTransfer:false OffersBankTransfer:false", "", " BankTransfer:false BankTransferDays:0", "")

// The converted and written state must say what v0.1.0 said of it. Package frozenlog does this for all kinds of records.
func TestReleasedSnapshotStaysReadable(t *testing.T) {
	words := filepath.Join("testdata", "stored.words")
	m := restored(t, snapshot(t, restored(t, releasedSnapshot(t))))
	equalAll(t, "violations", m.Check())
	want, err := os.ReadFile(words)
	if err != nil {
		t.Fatal(err)
	}
	if got := withoutLaterFields.Replace(describeState(m)); got != string(want) {
		t.Errorf("the stored snapshot is read as\n%s\nwant %q", got, string(want))
	}
	s := &m.state
	for part, n := range map[string]int{"events": len(s.events), "holds": s.holds.Len(), "orders": s.orders.Len(), "buyers": s.buyers.Len(), "who waits": s.waitlist.Len(),
		"ended holds": s.endedHolds.Len(), "outcomes": s.commandOutcomes.Len(), "payments": s.payments.Len(), "effects": s.effects.Len(), "promotions": s.promos.Len(),
		"persons": s.persons.Len(), "chunks": s.chunks.Len(), "calls": len(s.events[0].queue.admission.calledGroups)} {
		if n == 0 {
			t.Errorf("the stored snapshot contains no %s", part)
		}
	}
}

// describeState prints everything that a machine reports about its state.
func describeState(m *Machine) string {
	var b strings.Builder
	c := m.StateView()
	defer c.Release()
	life, suspended := m.RestoreEpoch()
	event, _ := m.Event(theEvent)
	queue, _ := m.Queue(theEvent)
	event.Spec = eventspec.Spec{}
	event.Queue = nil
	fmt.Fprintf(&b, "index %d, clock %d, wall clock %d, life %d, %t\n%+v\n%+v\n%+v\n",
		m.Index(), m.Clock(), m.WallMs(), life, suspended, event, queue, m.Ledger(theEvent))
	states, _, _ := c.Seats(theEvent)
	fmt.Fprintf(&b, "%v\n", states)
	for _, h := range m.state.holds.All() {
		v, _ := m.Hold(h.ID)
		blob, _ := m.Person(h.ID)
		fmt.Fprintf(&b, "%+v, %d bytes known\n", v, len(blob))
	}
	for o := range c.Orders(theEvent) {
		fmt.Fprintf(&b, "%+v\n", o)
	}
	for p := range c.Payments(theEvent) {
		fmt.Fprintf(&b, "%+v\n", p)
	}
	for _, x := range m.Effects(1, 1000) {
		fmt.Fprintf(&b, "%+v\n", x)
	}
	for _, k := range m.state.buyers.All() {
		v, _ := m.Visitor(theEvent, k.ID)
		fmt.Fprintf(&b, "%+v\n", v)
	}
	for _, p := range m.state.promos.All() {
		fmt.Fprintf(&b, "%s %d\n", p.Code, m.promoUses(p.Event, p.Code))
	}
	return b.String()
}

// runRandomQueuePayments creates a sale with a queue and payments and applies the given number of random entries.
func runRandomQueuePayments(t testing.TB, seed uint64, entries int) *shard {
	s, r := newRandomQueuePayments(t, seed)
	for range entries {
		cmds := []command.Command{r.command(s), r.command(s)}
		r.after(s, cmds, s.entry([]uint32{0, 3, 500, 500}[r.IntN(4)], cmds...))
	}
	for s.m.state.persons.Len() == 0 || s.m.state.waitlist.Len() == 0 || s.m.state.effects.Len() == 0 || len(s.m.event(theEvent).queue.admission.calledGroups) == 0 ||
		s.m.state.promos.Len() == 0 {
		if s.index > 5000 {
			t.Fatalf("with the seed %d, the state never has every kind of record: choose another; got s.index = %v, want at most 5000",
				seed, s.index)
		}
		cmds := []command.Command{r.command(s)}
		r.after(s, cmds, s.entry(3, cmds...))
	}
	return s
}

// A leader that does not yet know of an upgrade may still write the old cluster version into its entries. A machine that
// has seen the new version must keep it, even after it is restored from a snapshot.
func TestClusterVersionNeverGoesBack(t *testing.T) {
	const (
		old    = command.ClusterVersion - 1
		latest = command.ClusterVersion
	)
	m := New(Config{Shard: newShard(t).m.shard})
	for i, step := range []struct{ entry, want uint8 }{{old, old}, {latest, latest}, {old, latest}} {
		m.Apply(uint64(i+1), command.FinishLogEntry(command.BeginLogEntryAtVersion(nil, step.entry), 0, 0, 0),
			&command.Output{})
		if m.ClusterVersion() != step.want {
			t.Errorf("entry %d was decided at cluster version %d, want %d", i+1, m.ClusterVersion(), step.want)
		}
		m = restored(t, snapshot(t, m))
	}
}
