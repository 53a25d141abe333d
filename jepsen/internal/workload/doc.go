// Package workload simulates clients while faults are injected. Each workload creates an event, sends requests for a
// set time, records the answers, and reads the final state. Package check then verifies that record. A workload itself
// reports only answers that can never be right, such as success for an invalid command.
//
// To add a workload, write a file with a Workload value and add it to All.
//
// "jepsen run" and "jepsen sim" have the same workloads, with three exceptions. event-life and shards need more than the one
// shard of sim. Instead of seats, sim has clients that talk to the nodes directly, so that they can lose answers and repeat
// batches at exact moments.
//
//   - seats: contending buyers hold, pay for, buy, release and read named seats, in batches; some batches are sent
//     twice. Checked: each seat and the whole event.
//   - expiry: the same with holds of 1.5 s and payments of 2 s, many of them abandoned. Checked: holds end at their
//     deadline on the hold clock, not earlier.
//   - best: groups ask for the best available seats, or send wishes, in an event that is nearly full. Checked: the
//     seats were available, fit the request and are adjacent if requested; refusals were justified.
//   - general-admission: sections without seats sell out and fill again. Checked: each section as a counter.
//   - limits: buyers try to exceed their limit from several clients at once. Checked: the limit per buyer as a counter.
//   - watch: change feeds run beside strict and stale reads. Checked: one state per revision, no revision goes back,
//     the final state arrives.
//   - queue: visitors join, poll, are admitted and leave, over HTTP through two frontends. Checked: positions, draw,
//     order of admission.
//   - checkout: complete visits: queue, seats, cards that are accepted, declined or need confirmation; buyers who leave
//     at every step; declined captures, payments at the deadline, two paid attempts, payments that the provider
//     cancels, and (in sim) disputes right after the capture; each request for seats is repeated at the other frontend.
//     Checked: money, orders, seats that become available again.
//   - swaps: holds are swapped and extended among contended seats, and expire. Checked: a swap succeeds completely or
//     changes nothing; deadlines; limits.
//   - organizer: two organizers block seats, pause the sale, and change prices and sections while buyers buy. Checked:
//     everything against the model; the sale state as a register; amounts.
//   - personal-data: keys to personal data are stored, read from every node, erased and stored again. Checked: persons.
//   - direct-sale: visitors without a waiting room hold and return seats over HTTP, each from their own address.
//     Checked: responsive.
//   - box-office: a small event sells out, with refunds, disputes, a waitlist and changes of the queue. Checked: money,
//     returned seats.
//   - exchanges: buyers and staff change each purchase up to eight times over two dates, and add add-ons: online, in
//     cash and by card, while a cashier refunds it. Invoices and transfers from the checkout are paid in parts, in excess
//     or after their cancellation; clerks import overlapping statements at once, and refund with SEPA files. The run prints how
//     many chains of each length it has reached.
//     Checked: books; no buyer is told that their change is someone else's.
//   - door: six clients scan, undo, transfer, recall, return, resell and refund the same four free tickets. Checked:
//     each ticket as a sequential object: it enters once, and has one valid code.
//   - staff: users with tokens sell for cash, scan, refund and read from every node; some were added a moment ago, one
//     was removed. Checked: staff: no valid request is refused for good, and a removed user gets nothing after 10 s.
//   - vouchers: buyers of two shows race for a few vouchers, pay with them wholly or with a card, or leave; refunds return as
//     credit, which is spent again. The plan "vouchers" of sim has three shards, and at its end restores each to another
//     moment and goes on. Checked: vouchers.
//   - seasons: tickets of two seasons, baskets and single tickets race for six seats and three standing places in three games,
//     and refunds return them. Checked: seasons.
//   - pairs: four clients do two things to one ticket, for every ordered pair of twelve, such as a refund and a late
//     offline scan. Checked: each pair gives what its table (docs/reference/pairs.md) says.
//   - ballot: one client runs ballots for two dates: 12,000 entries, changes and withdrawals, a draw over several log
//     entries, and winners who pay, decline or let their offers expire. Checked: the record has exactly the
//     acknowledged entries, and verifies with the digest from before the draw; holds equal awards; unpaid seats go on.
//   - event-life: one client takes an event from a deleted draft through codes, orders, a dispute, a postponement,
//     returns, a waitlist offer, a refund that comes back and two migrations between shards to its cancellation.
//     Checked: each outcome; after each stage the seats, orders, money, code and image.
//   - shards: before a cluster's first round, under outages: the last shard is added, and all shards are paused and
//     resumed as after a restore. Checked: nothing sells meanwhile; pending captures are kept; an old epoch resumes
//     nothing.
package workload
