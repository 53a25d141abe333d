//go:build linux

package main

import "github.com/holdfast-db/holdfast/internal/faultinject"

// faultCase lists the tests, simulations and checks that must detect one deliberately injected bug. Kinds of tests that
// cannot reach the faulty code are left unset.
type faultCase struct {
	fault faultinject.Fault
	// checks names the checks whose failure counts as detecting the fault. It does not apply to Go tests.
	checks    []string
	tests     []testSuite
	simPlan   string // kind of "jepsen sim" plan that exercises the faulty code
	processes *processTarget
	crashfs   *processTarget // a run on a file system that simulates power failures
}

// testSuite selects some tests of one package by name.
type testSuite struct {
	pkg   string
	names []string
}

// processTarget selects the workloads and faults that make "jepsen run" trigger a deliberately injected bug.
type processTarget struct {
	workloads       []string
	nemeses         []string
	snapshotEntries int // log entries between snapshots; 0 uses the default of "jepsen run"
}

// testFlags are extra flags for a package's tests. To save time, they stop the rapid property-testing library from
// shrinking and saving failures.
var testFlags = map[string][]string{
	"node": {"-rapid.shrinktime=0s", "-rapid.nofailfile"},
}

// Test suites that are each expected to detect many of the deliberately injected bugs.
var (
	modelSuite   = testSuite{"internal/testkit/refmodel", []string{"TestMachineAgainstTheModel"}}
	replicaSuite = testSuite{"fsm", []string{"TestReplicasAreEqual"}}
	paymentSuite = testSuite{
		"fsm",
		[]string{"TestRandomPaymentsKeepTheLedger", "TestEveryInterleavingKeepsMoneyAndSeatsEqual"},
	}
)

func fsmTests(names ...string) testSuite     { return testSuite{"fsm", names} }
func nodeTests(names ...string) testSuite    { return testSuite{"node", names} }
func storageTests(names ...string) testSuite { return testSuite{"internal/store/storage", names} }
func drawTests(names ...string) testSuite    { return testSuite{"fsm/draw", names} }
func settleTests(names ...string) testSuite  { return testSuite{"internal/payment/settlement", names} }

// Groups of checks that several fault cases share. answerChecks examine the answers that clients got, stateChecks
// examine the replicas' state, and livenessChecks detect a cluster that has stopped working.
var (
	answerChecks   = []string{"replay", "linearizable", "order", "log", "final", "durable"}
	stateChecks    = []string{"replicas", "archive", "invariants"}
	livenessChecks = []string{"liveness", "cluster", "exit"}
)

func faultCases() []faultCase {
	kill, killAll, isolate := "kill-leader", "kill-all", "isolate-leader"
	return []faultCase{
		{
			fault:     faultinject.DoubleSell,
			checks:    append([]string{"double_sell", "assertion"}, append(answerChecks, stateChecks...)...),
			tests:     []testSuite{replicaSuite, modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"seats"}},
		},
		{
			fault:     faultinject.OwnerUnchecked,
			checks:    []string{"answers", "replay"},
			tests:     []testSuite{replicaSuite, modelSuite},
			processes: &processTarget{workloads: []string{"seats"}},
		},
		{
			fault:     faultinject.CounterOff,
			checks:    stateChecks,
			tests:     []testSuite{paymentSuite, modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"expiry"}},
		},
		{
			fault:     faultinject.PartialHold,
			checks:    answerChecks,
			tests:     []testSuite{replicaSuite, fsmTests("TestHoldIsAllOrNothing"), modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"seats"}},
		},
		{
			fault:     faultinject.IgnoredExpiry,
			checks:    append([]string{"liveness"}, append(answerChecks, stateChecks...)...),
			tests:     []testSuite{fsmTests("TestHoldExpiresAndReturnsSeats"), modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"expiry"}},
		},
		{
			fault:     faultinject.EarlyExpiry,
			checks:    answerChecks,
			tests:     []testSuite{fsmTests("TestHoldExpiresAndReturnsSeats"), modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"expiry"}},
		},
		{fault: faultinject.WallClock, checks: []string{"clock", "replay"}, simPlan: "clock-jumps",
			processes: &processTarget{workloads: []string{"expiry"}, nemeses: []string{"clock-jump", "clock-strobe"}}},
		{fault: faultinject.EarlyAck, checks: answerChecks, simPlan: "crashes",
			processes: &processTarget{workloads: []string{"seats"}, nemeses: []string{kill, killAll}}},
		{
			fault:     faultinject.MinorityWrite,
			checks:    answerChecks,
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"seats"}, nemeses: []string{isolate}},
		},
		{
			fault:   faultinject.MissingSync,
			checks:  append(answerChecks, "liveness"),
			tests:   []testSuite{nodeTests("TestAcknowledgedDataIsOnDisk")},
			crashfs: &processTarget{workloads: []string{"seats"}, nemeses: []string{"power-cut-all"}},
		},
		{
			fault:   faultinject.SnapshotShort,
			checks:  append(answerChecks, stateChecks...),
			tests:   []testSuite{nodeTests("TestNodeRestartsFromSnapshot", "TestReturningFollowerReceivesSnapshot")},
			simPlan: "crashes",
			processes: &processTarget{
				workloads:       []string{"seats"},
				nemeses:         []string{killAll, kill},
				snapshotEntries: 100,
			},
		},
		{
			fault:  faultinject.RestoreUnchecked,
			checks: append(answerChecks, stateChecks...),
			tests: []testSuite{
				fsmTests("TestRestoreDetectsEveryDamage"),
				storageTests("TestDamagedSnapshotIsRefused"),
			},
			processes: &processTarget{
				workloads:       []string{"seats"},
				nemeses:         []string{"corrupt-snapshot"},
				snapshotEntries: 100,
			},
		},
		{
			fault:  faultinject.WipedVoter,
			checks: append(answerChecks, "voters"),
			tests: []testSuite{
				nodeTests("TestNodeWithEmptyDiskJoinsAsLearner"),
				storageTests("TestEmptyDiskCreatesNewIdentity"),
			},
			processes: &processTarget{workloads: []string{"seats"}, nemeses: []string{"wiped-voter"}},
		},
		{
			fault:   faultinject.StaleRead,
			checks:  append([]string{"clock"}, answerChecks...),
			tests:   []testSuite{nodeTests("TestDisconnectedLeaderRefusesStrictReads")},
			simPlan: "partitions",
			processes: &processTarget{
				workloads: []string{"seats", "watch"},
				nemeses:   []string{isolate, "pause-leader"},
			},
		},
		{
			fault:     faultinject.FeedGap,
			checks:    []string{"feed"},
			simPlan:   "watch",
			processes: &processTarget{workloads: []string{"watch"}},
		},
		{
			fault:     faultinject.LimitLate,
			checks:    answerChecks,
			tests:     []testSuite{fsmTests("TestBuyerLimitCountsHeldAndSoldSeats"), modelSuite},
			processes: &processTarget{workloads: []string{"limits"}},
		},
		{
			fault:     faultinject.ReusedID,
			checks:    []string{"answers"},
			tests:     []testSuite{fsmTests("TestRetryGetsTheFirstOutcome"), replicaSuite, modelSuite},
			processes: &processTarget{workloads: []string{"seats"}},
		},
		{
			fault:     faultinject.ForgottenOutcome,
			checks:    append([]string{"answers"}, answerChecks...),
			tests:     []testSuite{fsmTests("TestRetryGetsTheFirstOutcome"), modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"seats"}, nemeses: []string{"reset-clients"}},
		},
		{
			fault:     faultinject.ForgottenKey,
			checks:    []string{"answers"},
			tests:     []testSuite{modelSuite},
			simPlan:   "checkout",
			processes: &processTarget{workloads: []string{"checkout"}},
		},
		{
			fault:     faultinject.PoisonEntry,
			checks:    livenessChecks,
			tests:     []testSuite{fsmTests("TestReleaseFreesSeatsAtOnce"), modelSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"expiry"}},
		},
		{
			fault:     faultinject.AmountUnchecked,
			checks:    []string{"answers", "money"},
			tests:     []testSuite{fsmTests("TestFreeAndInvoicedSales"), paymentSuite},
			processes: &processTarget{workloads: []string{"seats"}},
		},
		{
			fault:     faultinject.VoidForgotten,
			checks:    []string{"money", "invariants", "archive"},
			simPlan:   "checkout",
			tests:     []testSuite{paymentSuite},
			processes: &processTarget{workloads: []string{"checkout"}},
		},
		{
			fault:   faultinject.RefundLost,
			checks:  []string{"money", "invariants", "archive", "liveness"},
			simPlan: "box-office",
			tests:   []testSuite{fsmTests("TestPaymentScenarios"), paymentSuite},
		},
		{
			fault:   faultinject.EffectTwice,
			checks:  []string{"money"},
			simPlan: "refund-retries",
			tests: []testSuite{
				settleTests("TestMoneyMatchesSeatsUnderRandomFaults", "TestRefunds", "TestBankDecisions"),
			},
		},
		{
			fault:     faultinject.DrawSteered,
			checks:    []string{"draw", "queue"},
			simPlan:   "queue",
			tests:     []testSuite{modelSuite},
			processes: &processTarget{workloads: []string{"queue"}},
		},
		{
			fault:     faultinject.QueueEntryLost,
			checks:    append([]string{"fairness", "answers"}, stateChecks...),
			simPlan:   "queue",
			tests:     []testSuite{replicaSuite, modelSuite},
			processes: &processTarget{workloads: []string{"queue"}, nemeses: []string{kill}},
		},
		{
			fault:   faultinject.Overtaking,
			checks:  []string{"fairness", "draw", "queue"},
			simPlan: "queue",
			tests: []testSuite{
				drawTests("TestArrivalDoesNotHelp", "TestHashesAreWhatTheDocumentationSays"),
				modelSuite,
			},
			processes: &processTarget{workloads: []string{"queue"}},
		},
		{
			fault:     faultinject.MapOrder,
			checks:    append([]string{"feed"}, stateChecks...),
			tests:     []testSuite{fsmTests("TestHoldsExpireInOrderOfDeadlineAndId"), replicaSuite},
			simPlan:   "partitions",
			processes: &processTarget{workloads: []string{"expiry"}},
		},
		{
			fault:     faultinject.OldCodeValid,
			checks:    []string{"linearizable"},
			tests:     []testSuite{fsmTests("TestOnlyTheHoldersCodeEnters"), modelSuite},
			processes: &processTarget{workloads: []string{"door"}},
		},
	}
}
