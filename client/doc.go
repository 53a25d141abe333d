// Package client is the Go client of a holdfast cluster: it holds and sells seats, runs an event's waiting room (the
// queue), and reads events, orders and payments. Each event is stored by one shard, a Raft group within the cluster;
// the client finds the shard and its leader by itself.
//
//	c, err := client.New([]string{"10.0.0.1:7001", "10.0.0.2:7001"})
//	hold, err := c.Hold(ctx, client.HoldRequest{Event: client.Named("concert"), Buyer: buyer, Selections: seats})
//
// The examples cover every step from creating an event to placing an order. Package testcluster runs a cluster in memory
// for tests of programs that use this package.
//
// # Errors
//
// A call returns one of these errors:
//
//   - *Refusal: the shard refused the request. Test for the reason with errors.Is(err, holdfast.SeatSold) and the other
//     values of holdfast.Outcome. A Refusal contains details such as alternative seats.
//   - *holdfast.Error: the cluster could not decide. Test for the kind with errors.Is(err, holdfast.Unavailable) and the
//     other values of holdfast.Kind. Except for holdfast.Unknown, nothing was changed.
//
// holdfast.Unknown means that the command was sent and the answer did not arrive in time, so it may have been executed.
// The error's Command field has the command's id. Repeat the request with that id: it is executed at most once, and the
// answer says what happened.
//
// Alternatively, set the request's IdempotencyKey: a repeat with the same key within holdfast.IdempotencyKeyLife gets
// the first outcome. After a refusal, use a new key to try again.
//
// The client retries by itself until the context's deadline, or for TimeoutDefault if the context has none. Every
// command has an id, and the client sends it again only with the same id. After a cancellation, errors.Is(err,
// context.Canceled) is true.
//
// # Reads
//
// Reads are linearizable: they see every command that was answered before they started. With AllowStale any member
// answers, from a state that may be slightly old. Answers contain the LogPosition at which they were true.
//
// # Times
//
// Deadlines are values of holdfast.Clock, the shard's hold clock. It counts elapsed time and stops while the shard has
// no leader, so it cannot be converted to a time of day. For a countdown, use fields such as Hold.Remaining: the time
// that was left when the shard answered. time.Time values come from the wall clock of the shard's leader.
//
// # Concurrency
//
// A Client is safe for concurrent use. For each shard it has one connection with a bounded queue: a goroutine packs the
// queued commands of all callers into batches for the shard's leader, so concurrent calls share round trips. Another
// goroutine receives the results. Close stops all goroutines and waits for them.
package client
