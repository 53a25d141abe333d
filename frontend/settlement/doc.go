// Package settlement captures, voids and refunds payments at the payment provider, and reports the results to the
// shards. It has nothing to do with payouts to organizers.
//
// An effect is a piece of work that a shard has recorded in its outbox, such as a capture or a refund. A Worker leases
// the effect, which reserves it for a limited time. The worker executes it, and then acknowledges it: it sends the
// result to the shard as a command. Workers keep no durable state: if one crashes, another executes the effect again.
// Every call to the provider is idempotent, and commands to the shard may be repeated and reordered.
//
// # Terms
//
//	capture       charge a payment that the buyer's bank has authorised
//	void          cancel a payment that is not captured
//	status check  read a payment's status from the provider, and report it to the shard
//	attempt       a buyer's attempt to pay for a hold; it has one payment at the provider
//	payment key   our id of an attempt (payment.Key), from which the idempotency keys for the provider are derived
//	try           one execution of an effect by a worker; the capture of one attempt can take several tries
//
// # Files
//
//	worker.go       Worker, which leases effects and executes a limited number concurrently
//	executor.go     Executor, which Worker calls for each effect, status check and webhook
//	effects.go      the Executor's methods for captures, voids and refunds
//	status.go       the status check, which sells the seats once the card is authorised
//	webhook.go      receives the provider's webhooks, and checks the payments that they name
//	reconcile.go    compares the provider's payment records with those of the shards
//	differences.go  the mismatches that this comparison can find, and how to repair each
//	ratelimiter.go  keeps this process within its share of the provider's rate limits
//
// # Errors
//
// There are three kinds of errors. If the provider refuses a request, the worker reports the refusal, and the shard
// decides what happens to the order. If the result is unknown (time-out, server error), the effect is repeated later
// with the same idempotency key. If the shard is unreachable, the lease of the effect expires, and another worker gets
// it.
//
// Code behind faultinject.Active is a deliberate bug that shows whether the tests notice it. Normal builds do not
// contain it.
package settlement
