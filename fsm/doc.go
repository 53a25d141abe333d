// Package fsm is the state machine of a shard. Every hold, payment and sale is decided here. Machine.Apply applies the
// entries of the shard's log in order, and the result depends on these entries alone: the package has no clock, no
// randomness, no I/O, no goroutines, and no dependence on map order. So replicas that applied the same entries have the
// same state, and their snapshots are equal byte for byte.
//
// # The life of a seat
//
//	available ──Hold──▶ held ──BeginPayment──▶ paying ──Sell──▶ sold
//
// A hold reserves seats for one buyer until a deadline. If the buyer pays in time, the hold becomes an order. Otherwise
// it expires, and its seats are available again. hold_table.go lists all states and transitions.
//
// Besides numbered seats, an event can sell general-admission tickets and add-ons such as parking. The code calls all
// three "units", and numbers them with one type, holdfast.SeatIndex.
//
// # Purchases
//
// An order is one sale for one date. A basket, an exchange or a later add-on adds another order to the same purchase, which has the
// buyer, the cards, the payments and the refunds of them all: see purchase.go.
//
// # Time
//
// Log entries carry two kinds of time. The hold clock counts elapsed time, and stops while the shard has no leader.
// Deadlines use it, so that an outage expires no hold. The wall clock is the leader's time of day. It is used for
// dates, such as the opening of a sale.
//
// # Effects
//
// The state machine cannot call the payment provider or send an email. Instead it stores a task, called an effect, in a
// table called the outbox. A worker in a frontend executes the effect, and reports the result with another command.
//
// # State
//
// Records are in tables, and refer to each other by slot. Each table has its own type of slot. Every field is stored in
// snapshots, derived from what is stored, or scratch. One function rebuilds all that is derived, and Machine.Check
// compares its result with what the commands have kept up to date: see machine_derived.go.
//
// # Errors
//
// If a command cannot be executed, it changes nothing, and its holdfast.Outcome says why. An inconsistent state means a
// bug or broken hardware, so Apply panics with an *invariant.Error. The caller must then stop this replica.
//
// # Files
//
// The first word of a file's name is its topic. In the order of a sale:
//
//	machine    stored and derived state, Apply and its table of commands, idempotency, schedules, the audit log, jobs
//	event      creating, updating, postponing and cancelling; sale phases, blocked seats; offloading, migration
//	show       what the dates of a show share, and what each overrides
//	season     an event whose tickets are for several dates: its games, the marks on their seats, shares
//	queue      the waiting room: joining, the draw, admission, sessions
//	ballot     entries, the draw, offers to winners, the public record
//	waitlist   entries, and offers of returned seats
//	renewal    first rights: the seats that are reserved for the holders of another event, and their claims
//	buyer      personal data, the limit per person, the review of bots, bans
//	hold       reserving seats, expiry, wishes, codes; hold_gate.go decides who may buy what, at which price
//	basket     holds on several dates of a show that one payment buys
//	payment    the checkout, Sell, links, manual and unmatched payments, disputes, balances, the outbox, accounts
//	order      the box office, the cash report, exchanges, reseating, the ledger, receipts, history, emails
//	import     tickets that were sold elsewhere: jobs, their seats, their holders, their preview and undoing
//	purchase   what the orders of a sale and its exchanges share: the buyer, the funds, the pending change
//	refund     what a refund gives back, and its record
//	ticket     status, transfers, resale, check-in
//	voucher    gift vouchers and credit: their shop, balances and liability, and paying with them
//	read       the answer to each query, and the indexes that only queries use
//	snapshot   writing and loading snapshots
//	check      the invariants
//
// Start with machine_state.go, machine_commands.go, hold.go, payment_checkout.go and payment_sell.go. The scripts in
// testdata show each rule as a list of commands with their expected results.
package fsm
