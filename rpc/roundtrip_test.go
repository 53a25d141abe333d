package rpc_test

import (
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This test sends values with every field set from the client to a node and back. It fails if a conversion loses,
// changes or swaps a field, or if no test case covers a field.
func TestEveryFieldCrossesTheWire(t *testing.T) {
	w := newWire(t)
	for name, test := range map[string]func(*testing.T, *wire){
		"reads": testReads,
		"holds": testHolds, "payments": testPayments, "organizers": testOrganizers, "lines": testQueues,
		"refusals": testRefusals, "failures": testFailures, "apply": testApply, "batches": testBatches,
		"members": testMembers,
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
			w.traced.check(t, typ, notTraced)
		}
	}
}

const ofOperations = "only the organizers' operations set it"

const passedOn = "a node passes the report on as it is"

// The round-trip tests must set every field at least once. notSet lists the exceptions, each with its reason.
var notSet = []exempt{
	field(func(v *command.Draw) any { return &v.OfferBeacon }, "see TestALiveWaitingRoomUsesDrandByDefault of the frontend"),
	field(func(v *command.MarkRefunded) any { return &v.AtProvider }, ofOperations),
	field(func(v *command.MarkRefunded) any { return &v.AsCredit }, ofOperations),
	field(func(v *command.Refund) any { return &v.OnlyDonation }, ofOperations),
	field(func(v *command.Refund) any { return &v.AsCredit }, ofOperations),
	field(func(v *command.PutPerson) any { return &v.IsAddressee }, ofOperations),
	field(func(v *command.SetRestoreEpoch) any { return &v.EndVoucherPayments }, "only a restore sets it"),
	field(func(v *command.Hold) any { return &v.Allocation }, byName),
	field(func(v *command.Hold) any { return &v.SpecVersion }, byName),
	field(func(v *command.Swap) any { return &v.Allocation }, byName),
	field(func(v *command.Swap) any { return &v.SpecVersion }, byName),
	field(func(v *command.SeatSelection) any { return &v.Section }, byName),
	field(func(v *command.SeatSelection) any { return &v.Tier }, byName),
	field(func(v *command.SeatSelection) any { return &v.Count }, byName),
	field(func(v *command.SeatSelection) any { return &v.Adjacent }, byName),
	field(func(v *command.SeatSelection) any { return &v.Wish },
		"see TestAWishIsHeldOrAnsweredWithChoices of the client"),
	field(func(v *eventspec.Growth) any { return &v.Section }, "the description has one section"),
	field(func(v *holdfast.Error) any { return &v.Subcode }, "nodes send none"),
	field(func(v *api.Batch) any { return &v.LingerUs }, "only a busy client sets it, and it changes no result"),
	field(func(v *api.Batch) any { return &v.Traces }, "see TestMonitoredSale of the command line"),
	field(func(v *api.ReadRequests) any { return &v.Reads }, concurrent),
	field(func(v *api.ReadAnswers) any { return &v.Answers }, concurrent),
	field(func(v *api.ReadAnswer) any { return &v.Failure }, concurrent),
	field(func(v *api.PersonKeyResponse) any { return &v.Failure }, "see TestPersonKeyRequestsAreValidated"),
	field(func(v *api.PersonHoldsResponse) any { return &v.Next }, "only after thousands of keys"),
	field(func(v *person.MemberErasure) any { return &v.Err }, "no node is away"),
	field(func(v *admin.PersonsSummary) any { return &v.Err }, "no node is away"),
	field(func(v *api.TunnelChunk) any { return &v.Member }, partitioned),
	field(func(v *api.TunnelChunk) any { return &v.Data }, partitioned),
	field(func(v *api.Reachability) any { return &v.Frontend }, partitioned),
	field(func(v *api.Reachability) any { return &v.CutOff }, partitioned),
	field(func(v *api.Reachability) any { return &v.Leaderless }, partitioned),
	field(func(v *api.Reachability) any { return &v.AgeMs }, partitioned),
	field(func(v *api.ReportReachabilityResponse) any { return &v.Frontends }, partitioned),
	field(func(v *api.StatusResponse) any { return &v.Frontends }, partitioned),
	field(func(v *api.Reachability) any { return &v.SecretIsMasterKey }, passedOn),
	field(func(v *api.Reachability) any { return &v.LiveWithoutTls }, passedOn),
	field(func(v *api.Reachability) any { return &v.Messaging }, passedOn),
	field(func(v *api.Messaging) any { return &v.SendsEmail }, passedOn),
	field(func(v *api.Messaging) any { return &v.DiscardsEmail }, passedOn),
	field(func(v *api.Messaging) any { return &v.HasNotify }, passedOn),
	field(func(v *api.Messaging) any { return &v.Live }, passedOn),
	field(func(v *api.StatusResponse) any { return &v.Live }, ofBackups),
	field(func(v *api.StatusResponse) any { return &v.BackedUpMs }, ofBackups),
	field(func(v *api.StatusResponse) any { return &v.WithoutBackups }, ofBackups),
	field(func(v *api.StatusResponse) any { return &v.BackupProblems }, ofBackups),
}

const ofBackups = "see TestNodeReportsItsLastBackupAfterARestart"

const partitioned = "only in a partition: see tunnel_test.go"

const concurrent = "only for concurrent reads: see TestConcurrentReadsGetTheirOwnAnswers"

const byName = "set only from names, which need a real event: see selection_test.go of the client"

// notTraced lists the fields of requests and results that these tests clear.
var notTraced = []exempt{
	field(func(q *client.PaymentRequest) any { return &q.Person }, "a second command; the checkout's tests follow it"),
	field(func(q *client.SellRequest) any { return &q.Person }, "the same"),
	field(func(q *client.SellRequest) any { return &q.Metadata }, "a second command; see metadata_test.go of the operations"),
	field(func(v *client.HoldRequest) any { return &v.Allocation }, byName),
	field(func(v *client.SwapRequest) any { return &v.Allocation }, byName),
	field(func(v *client.HoldRequest) any { return &v.ByIndex }, "see byindex_test.go of the client"),
	field(func(v *client.SwapRequest) any { return &v.ByIndex }, "the same"),
	field(func(v *holdfast.Ticket) any { return &v.Door }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.ScannedAt }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Inside }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Holder }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.TransferredVersion }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Days }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.DaysEntered }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Actions }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Ended }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Continues }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Original }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.ExternalCode }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Voucher }, notInBill),
	field(func(v *holdfast.Ticket) any { return &v.Season }, notInBill),
	field(func(v *holdfast.Import) any { return &v.ID }, notInBill),
	field(func(v *holdfast.Import) any { return &v.PriceMinor }, notInBill),
	field(func(v *holdfast.Import) any { return &v.State }, notInBill),
}

const notInBill = "a result has only the tickets of a bill; reads carry this field"
