// Package paymentworker captures, voids and refunds payments at the payment provider, and reports the results to the
// shards. It has nothing to do with payouts to organizers.
//
// A shard is a Raft group that stores events, such as concerts, with their orders. It decides what happens to each
// payment, but it cannot call the provider. Instead it adds a task, such as a capture or a refund, to its outbox. Such
// a task is called an effect. A Worker, which runs in a frontend (a web server), takes each effect through three steps:
//
//   - It leases the effect, so that other workers leave it alone for a limited time.
//   - It executes the effect, by calling the provider.
//   - It acknowledges (acks) the effect, by sending the result to the shard as a command.
//
// A Worker serves one account at the provider. A frontend runs one for each account, so that they do not delay each other.
//
// Workers keep no durable state: if one crashes, another executes the effect again. This is safe because every call to
// the provider is idempotent, and the shard tolerates repeated and reordered commands.
//
// # Terms
//
//	capture       charge a payment that the buyer's bank has authorised
//	void          cancel a payment that is not captured
//	status check  read a payment's status from the provider, and report it to the shard
//	attempt       a buyer's attempt to pay for a hold (reserved seats); it has one payment at the provider
//	payment key   our id of an attempt (payment.Key), from which the idempotency keys for the provider are derived
//	dead-letter   stop retrying an effect, and leave it to an operator
//
// # Files
//
//	worker.go       Worker, which leases effects and executes a limited number concurrently
//	executor.go     Executor, which does the work on a single payment for the Worker
//	effects.go      the Executor's methods for captures, voids and refunds
//	status.go       the Executor's status check; if the payment is authorised, it asks the shard to sell
//	webhook.go      receives the provider's webhooks, and checks the payments that they name
//	checks.go       keeps the process from checking a payment twice
//	reconcile.go    compares the provider's payment records of an event with those of its shard
//	periodic.go     does that for the whole account, within the provider's monthly allowance of reads
//	activity.go     what the workers of an account tell each other
//	restore.go      after a restore from a backup, gives buyers the seats that they have paid for
//	differences.go  the mismatches that this comparison can find, and how to repair each
//	call.go         makes one call to the provider: waits for a permit, and obeys a 429
//	ratelimiter.go  keeps this process within its share of the provider's rate limits
//
// # Errors
//
// What happens after an error depends on its cause:
//
//   - If the provider refuses a request, the worker reports the refusal, and the shard decides what happens to the
//     order.
//   - If the result is unknown (timeout, server error), the effect is retried later with the same idempotency key.
//   - If the shard is unreachable, the effect stays in the outbox, and a worker leases it again later.
package paymentworker
