// Package check checks recorded histories (see package history) for violated guarantees. It shares types with holdfast
// but no logic, so that a bug in holdfast is not repeated in the checks. Start with Check.
//
// The checks use only the answers that clients got, the log and the final state. Each name below is a value of
// Violation.Check, with what must be true:
//
//   - linearizable: for each seat, hold, counter, sale state and personal data record, one order of the operations
//     explains all answers (porcupine). It uses neither log positions nor clocks.
//   - replay: the reference model (internal/testkit/refmodel), executing the commands in log order, gives every answer
//     that clients got: outcomes, seats (also those that best available picks), deadlines, amounts, reads and the final
//     state.
//   - wish: the tickets that a wish got fit it: number, sections, price, side by side.
//   - log: an answer names the log position at which the log has the command.
//   - order: an operation that begins after an answer has no earlier log position; no two commands share a position.
//   - clock: the hold clock increases with the log index and never runs faster than real time.
//   - durable, double_sell, final: every acknowledged sale exists, no seat is in two orders, orders and seats agree.
//   - answers: a repeated command gets the first answer; clients get no error that is a bug in any situation; ballot,
//     event-life and shards get what they expect.
//   - commands: the logs of a long run have every kind of command.
//   - feed: feeds and reads agree on the state at each revision.
//   - money: each order is paid once and at its price; the provider keeps no other money; nothing is captured without
//     an order; both sides agree on disputes; every unused payment is cancelled; payments reconcile finds no
//     difference.
//   - books: ledger, sales by payment method, cash report, statement and payout equal the provider's records and the
//     workload's own till and bank account; each purchase has paid what its buyer agreed to, the order fee at most once, and has the
//     right number of valid tickets. The test of agreement (TestEverythingAgrees… in internal/frontend) compares the
//     same reports after every step.
//   - vouchers: each voucher is charged exactly what orders were paid with it, and no more than its value; nothing stays
//     reserved; each refund by voucher has one credit of its amount, and each credit one refund.
//   - seasons: no two buyers have a game's place at once; a basket has all of its orders or none; and in the end each game
//     has sold exactly the places of its own tickets and its seasons'.
//   - responsive: while hostile clients attack the frontends, other visitors hold a seat within a second, or within
//     twice the longest wait outside faults. Attacks shorter than that limit are not judged.
//     TestHostileClientsDelayNobody always applies the limit of one second.
//   - fairness, draw: nobody is overtaken in the queue; the secret matches its commitment, and all positions follow
//     from the public record.
//   - persons: an acknowledged key can be read until it is erased; after a quorum has confirmed the erasure, no client
//     gets it or stores it again; in the end all nodes agree.
//   - restore: a restored backup has the same sold tickets as the cluster.
//   - replicas, archive, invariants: nodes have equal state at equal log indexes, and in the simulation equal entries
//     for one index and term; each archive replays to that state; all invariants hold.
//   - exit, cluster, process: processes start, and do not end by themselves unless their disk failed.
//   - liveness: the cluster recovers after faults, and payments are settled in time.
//   - effects: each order's receipt was sent (sim only).
//   - undecided: a linearizability search took more than a minute. It proves nothing and counts as a violation.
package check
