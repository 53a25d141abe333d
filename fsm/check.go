package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Check verifies the invariants of the stored state, compares the derived state with a rebuild, and returns the
// violations. It changes nothing. It needs the time and the memory to build all indexes once more.
//
// While a Job has hidden records, it checks a copy that is restored from a snapshot. Like StateView, it then needs the
// machine for itself.
func (m *Machine) Check() []Violation {
	if !m.hasHiddenRecords() {
		return m.check()
	}
	snapshot := &byteQueue{}
	m.finishRetiring()
	m.state.writeExport(snapshot, m.shard)
	restored, err := Restore(Config{Shard: m.shard, Limits: m.state.limits}, snapshot)
	if err != nil {
		return []Violation{{RuleIndex, err.Error()}}
	}
	return restored.check()
}

func (m *Machine) check() []Violation {
	c := &checker{Machine: m}
	c.checkHolds()
	c.checkUnits()
	c.checkBuyers()
	c.checkOrders()
	c.checkPayments()
	c.checkTickets()
	c.checkScans()
	c.checkExternal()
	c.checkEvents()
	c.checkImages()
	c.checkRenewals()
	c.checkEntitlements()
	c.checkQueues()
	c.checkPurchaseRecords()
	c.checkDerived()
	c.checkTransfers()
	c.checkShows()
	c.checkSeasons()
	c.checkPurchases()
	c.checkSeasonGames()
	c.checkBaskets()
	c.checkDedupTable()
	c.require(c.state.audit.IndexesAreRight(), RuleIndex, "the indexes of the audit log are wrong")
	c.checkBallots()
	c.checkAcrossEvents()
	for _, wrong := range c.state.accessCodes.Check(func(id holdfast.HoldID) bool { return c.findHold(id) != 0 }) {
		c.require(false, RuleCodes, "%s", wrong)
	}
	return c.found
}

// The invariants of the waiting room that Check verifies.
const (
	RuleQueue    = "I9 fair queue"               // the draw can be recomputed, and the entry counters are correct
	RuleSession  = "sessions equal records"      // only admitted visitors have a session
	RuleWaitlist = "waiting list equals records" // each waitlist entry has its own buyer and its own rank
	RuleBallot   = "I19 sealed ballot"           // the record never changes, and gives each seat once
)

// Violation describes a broken invariant. Rule is one of the Rule constants.
type Violation struct {
	Rule   string
	Detail string
}

func (v Violation) String() string { return v.Rule + ": " + v.Detail }

// The rules that Check verifies. Numbered rules are the invariants of docs/concepts/invariants.md, to the extent that they can
// be checked within one shard.
const (
	RuleOwner        = "I1 one owner"               // each held or sold seat belongs to one hold and matches its state
	RuleConservation = "I2 conservation"            // the seat counters match a fresh count of the seats
	RuleOverdue      = "I4 time-boxed"              // no deadline is in the past
	RuleDedup        = "I7 memory within validity"  // the deduplication table has no expired command ids
	RulePayment      = "I8 one order a payment"     // a payment reference belongs to one order
	RuleMoney        = "I8 money equals seats"      // amounts add up, and each order's state matches its payment's
	RulePrice        = "I13 one price"              // tickets add up to their order, and its ledger to its payment
	RuleReceipts     = "I13 gapless receipts"       // numbers have no gap, and documents add up to the ledger
	RuleEntitled     = "I14 entitled"               // code, turn, phase and limits allow each ticket and its price
	RuleEntersOnce   = "I17 enters once"            // the shard has admitted no ticket that was inside
	RuleHolder       = "I18 one holder"             // a ticket has one holder, whose version no earlier holder had
	RuleResale       = "I18 returns are refunded"   // a returned ticket is refunded as soon as its seat is sold again
	RulePurchase     = "I15 one ticket"             // an exchanged ticket has one successor, and a purchase names only its own orders
	RuleOutbox       = "outbox"                     // the outbox has exactly the tasks that the payments need
	RulePromo        = "promotion uses"             // the uses of promotion codes are counted correctly
	RuleCodes        = "access code uses"           // each use of an access code is counted and has a hold or order
	RulePerson       = "known while needed"         // personal data is deleted with its hold
	RuleHold         = "hold record"                // each hold agrees with its seats, its event and its order
	RuleBuyer        = "buyer record"               // each buyer's ticket count and hold list match the hold records
	RuleEvent        = "event record"               // each event's units and state match its spec and holds
	RuleIndex        = "index equals records"       // keys are unique, and all derived state equals a rebuild
	RuleInventory    = "inventory equals its units" // the index of available seats matches the seats' states
)

// violationsMax limits how many violations Check returns, because one bug can cause many.
const violationsMax = 100

type checker struct {
	*Machine
	found []Violation
}

// require reports a violation unless ok. Its arguments are allocated even if ok, so the hottest checks test first.
func (c *checker) require(ok bool, rule, format string, args ...any) {
	if !ok && len(c.found) < violationsMax {
		c.found = append(c.found, Violation{rule, fmt.Sprintf(format, args...)})
	}
}
