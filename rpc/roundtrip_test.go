package rpc_test

import (
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/auditlog"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/directory"
	"github.com/holdfast-db/holdfast/internal/plumbing"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This test sends values with every field set from the client to a node and back. It fails if a conversion loses,
// changes or swaps a field, or if no test case covers a field.
func TestEveryFieldCrossesTheWire(t *testing.T) {
	w := newWire(t)
	for name, test := range map[string]func(*testing.T, *wire){
		"reads": testReads, "reads of queues": testQueueReads, "reads of payments": testPaymentReads,
		"holds": testHolds, "payments": testPayments, "organizers": testOrganizers, "lines": testQueues,
		"refusals": testRefusals, "failures": testFailures, "apply": testApply, "batches": testBatches,
		"workers": testWorkers, "members": testMembers,
	} {
		t.Run(name, func(t *testing.T) { test(t, w) })
	}
	t.Run("a node", func(t *testing.T) { testNode(t, w) })
	if t.Failed() {
		return // after a failure, the coverage checks below would only add false alarms
	}
	for _, typ := range append(messageTypes(t, api.File_holdfast_proto), messageTypes(t, api.File_persons_proto)...) {
		w.seen.check(t, typ, notSet)
	}
	for typ := range w.seen {
		if message := reflect.PointerTo(typ).Implements(reflect.TypeFor[proto.Message]()); !message &&
			typ.Name() != "" && !strings.HasSuffix(typ.PkgPath(), "_test") {
			w.seen.check(t, typ, notSet)
		}
	}
	for typ := range w.traced {
		if !strings.HasSuffix(typ.PkgPath(), "_test") {
			w.traced.check(t, typ, notCarried)
		}
	}
}

// The round-trip tests must set every field at least once. notSet lists the exceptions, each with its reason.
var notSet = []exempt{
	field(func(v *client.Refusal) any { return &v.Field }, "the client compares the descriptions itself"),
	field(func(v *client.Refusal) any { return &v.Reason }, "as Field"),
	field(func(v *command.PutEvent) any { return &v.ExpectedVersion }, "see TestSeatsMoveBetweenAllocations"),
	field(func(v *command.PutEvent) any { return &v.RefuseIfTaken }, "see TestSeatsMoveBetweenAllocations"),
	field(func(v *api.Batch) any { return &v.Traces }, "see TestMonitoredSale of the command line"),
	field(func(v *api.PictureContent) any { return &v.Data }, "see TestLargestPictureThroughServer"),
	field(func(v *api.FindPersonRequest) any { return &v.Consistency }, "the client always uses a linearizable read"),
	field(func(v *api.PersonHoldsResponse) any { return &v.Next }, "only after thousands of keys"),
	field(func(v *plumbing.MemberErasure) any { return &v.Err }, "no member is away"),
	field(func(v *admin.PersonsSummary) any { return &v.Err }, "no member is away"),
}

// notCarried lists the fields that may be lost in the conversion to a protobuf message, each with the reason.
var notCarried = []exempt{
	field(func(v *directory.Assignment) any { return &v.MoveCount }, "only leaders and restores need it"),
	field(func(v *draw.Record) any { return &v.Drawn }, "set in every case, because a record contains its secret only then"),
	field(func(v *auditlog.Record) any { return &v.Command }, "the case sets a valid command"),
	field(func(v *auditlog.Record) any { return &v.Before }, "the case sets a valid command"),
	field(func(v *holdfast.Beacon) any { return &v.Kind }, "only one kind of beacon has a round"),
	field(func(v *fsm.PaymentView) any { return &v.Order },
		"contains the hold's ID; the message says whether there is one"),
	field(func(v *fsm.EffectView) any { return &v.Order }, "contains the hold's ID"),
	field(func(v *fsm.EffectView) any { return &v.MailHash }, "the sender of the mail reads the order"),
	field(func(v *fsm.EffectView) any { return &v.Mode }, "a lease is for one mode, which the request names"),
	field(func(v *fsm.EffectView) any { return &v.Account }, "as Mode"),
	field(func(v *fsm.QueueView) any { return &v.CalledRecently }, "used by the leader's admission control only"),
	field(func(v *fsm.QueueTotals) any { return &v.Arrived }, "used by the leader's admission control only"),
	field(func(v *fsm.QueueTotals) any { return &v.ArrivalMs }, "used by the leader's admission control only"),
	field(func(v *fsm.QueueTotals) any { return &v.Held }, "used by the leader's admission control only"),
	field(func(v *fsm.QueueTotals) any { return &v.Units }, "used by the leader's admission control only"),
	field(func(v *fsm.QueueTotals) any { return &v.Sold }, "used by the leader's admission control only"),
}
