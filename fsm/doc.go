// Package fsm is the state machine of a shard. Every hold, payment and sale is decided here. It applies the entries of
// the shard's log in order, and the result depends on these entries alone: the package has no clock, no randomness, no
// I/O, no goroutines, and no dependence on map order. So replicas that applied the same entries have the same state,
// and their snapshots are equal byte for byte.
//
// # One log entry
//
// Apply processes an entry in these steps:
//
//  1. The hold clock advances by the entry's clock delta. The wall clock is set to the entry's time if that is later.
//  2. Holds, unpaid orders (records.go) and sessions (session.go) expire, ordered by deadline and then by id.
//  3. Queues open and freeze, and sales open, if their time has come (queue.go).
//  4. Free units are offered to the waitlist (waitlist.go). Delayed effects become due (outbox.go).
//  5. Outcomes of commands whose ids are no longer valid are dropped (package dedup).
//  6. Each command is decided and applied (commands.go). Units that it frees are offered to the waitlist before the next
//     command runs.
//  7. A few records of buyers, payments and effects are checked, and dropped if they are no longer needed.
//  8. Each changed queue is published to watchers once.
//
// A command gets an Outcome. The deduplication table keeps it while the command's id is valid: a retry gets the same
// outcome and changes nothing. The other fields of the result (deadline, seats, remaining limit, alternatives) describe
// the current state. Only the replica that answers a client fills them in.
//
// The method of every command has four parts: look up the records, refuse in the order of holdfast.Outcomes, compute,
// and apply all changes. It never returns between two changes.
//
// # Two clocks
//
// The hold clock is the sum of the clock deltas that leaders put into entries. It stops while there is no leader, so no
// hold expires because of an outage. Deadlines, cool-downs and the validity of command ids are times on the hold clock.
//
// The wall clock is the latest leader time in an entry. It dates orders, opens and freezes queues, limits the time for
// a capture, and says when old records may be dropped.
//
// # States of a unit
//
// A unit is a numbered seat, or one place of a general-admission section. Types call it Seat.
//
//	free    → held      Hold, Swap, or an offer to the waitlist
//	held    → free      Release, Swap, or the hold expires
//	held    → paying    BeginPayment
//	held    → sold      Sell, if the order is free or invoiced
//	paying  → sold      Sell, or the provider reports that the money was captured
//	paying  → free      the hold expires after the grace period, or the provider reports a failure
//	sold    → free      Refund with return of the seats, or an order stays unpaid
//	free    → sold      a payment that succeeds after its hold has ended still buys the seats, if they are free
//	free    → blocked   Block
//	blocked → free      Unblock
//
// A hold is open, then paying. It is closing during the grace period after the pay deadline. With a payment
// method that captures automatically, the buyer may have paid in the last moment: then the hold is cancelling until the
// provider confirms that the payment is cancelled. Its units are paying in all three states.
// A sold hold is the order: it keeps its record, id and units.
//
// A buyer has at most one hold that is not sold, unless the event allows more.
//
// # Phases
//
// A sale can have phases, which follow the wall clock: phases.go. A phase decides who may buy, which allocations are on
// sale, and the limits. Package accesscode counts the uses of access codes. The inventory merges all allocations that
// are on sale into the public one, so the rest of the package need not know about phases.
//
// # The queue
//
// An event can have a waiting room, called a queue in the code. If it does, Hold requires a session. Visitors who only
// wait need no record. The shard stores one small header for each batch of visitors who joined (draw.Header). A
// visitor's position follows from the seed of the draw and the visitor's queue key (holdfast.QueueKey), which the
// visitor presents when called. Read queue.go, session.go, advancequeue.go and waitlist.go in this order; package draw
// defines the hashes.
//
// # Money
//
// An event with Checkout rules has a record with a ledger for each payment attempt. Work at the payment provider (sync,
// capture, void, refund), receipts and notifications are effects in the outbox. An effect is stored by the same entry
// as its cause; workers execute it and report the result by a command. See docs/payments.md, then payment.go,
// attempt.go, sell.go, outbox.go and order.go in this order.
//
// # State and indexes
//
// The struct state (records.go) has everything that a snapshot stores. Its records are in containers that can be frozen
// within microseconds (package container), so snapshots and long reads do not block Apply. Records refer to each other
// by slot: the number of a record in its container. Slot 0 means none. All other fields of Machine are computed from
// the state: indexes, deadlines, counters. Machine.Check computes them again and compares.
//
// # Impossible states
//
// A client's mistake gets a refusal, and the leader refuses malformed commands before they enter the log. Anything else
// that is impossible is a bug or broken hardware: Apply panics with an *invariant.Error before replicas can diverge.
// The owner must then stop this shard on this node; the other shards continue.
//
// # Where to start
//
// machine.go and commands.go, then hold.go. Package seating picks the seats. The transcripts in testdata show each rule
// as a readable dialogue.
//
// Code behind faultinject.Active is a deliberate bug. A special build enables it, to see whether the tests find it.
// Normal builds do not contain it.
package fsm
