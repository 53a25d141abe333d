// Package client is the Go client of a holdfast cluster, for shops and box offices: it reads events, holds and sells
// seats, settles payments, and reads orders. The client finds each event's shard and that shard's leader by itself.
//
//	c, err := client.New([]string{"10.0.0.1:7001", "10.0.0.2:7001"})
//	hold, err := c.Hold(ctx, client.HoldRequest{
//		Event:      client.Named("concert"),
//		Buyer:      holdfast.BuyerOf("customer 17"),
//		Selections: []client.Selection{client.Best{Count: 2, Tier: "stalls"}},
//	})
//
// A sale is Hold, Quote, BeginPayment and Sell. The package example sells a ticket, and the example PaymentProvider
// goes on to the captured order. What an organizer does, such as setting up an event or refunding an order, is an
// operation of package organizer.
//
// Package holdfast has the types that calls take and return, and package view has an event's state. Describe an event
// with package eventspec, or load its file with eventfile. Package admin operates the cluster, ticket verifies the
// codes on tickets, and clienttest runs a cluster in memory for your tests. Package storefront takes visitors through a
// waiting room, without which Hold is refused with holdfast.SessionRequired, and encrypts a buyer for their order.
//
// # Errors
//
// A call returns one of these errors:
//
//   - *holdfast.Refusal: the shard refused the request. Test for the reason with errors.Is(err, holdfast.SeatSold) and
//     the other values of holdfast.Outcome. A Refusal contains details such as alternative seats.
//   - *holdfast.Error: the request is invalid, or the cluster could not decide. Test for the kind with errors.Is(err,
//     holdfast.Unavailable) and the other values of holdfast.Kind. Except for holdfast.Unknown, nothing was changed.
//
// If an event, hold or order does not exist, errors.Is(err, holdfast.NotFound) is true for either.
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
// Reads are linearizable: they see every command that was answered before they started. With AllowStale any node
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
// A Client is safe for concurrent use. Concurrent calls share round trips, so use one Client for the whole process.
// Close stops its goroutines and waits for them.
package client
