// Package settle executes payment work: it talks to the payment provider and reports the results to the shards.
//
// A shard records each task, such as a capture or a refund, as an effect. A Worker leases the effect, which reserves it
// for a limited time. The worker executes it, and then acknowledges it: it sends the result to the shard as a command.
// Workers keep no durable state: if one crashes, another executes the effect again. Every call to
// the provider is idempotent, and commands to the shard may be repeated and reordered.
//
// An attempt is always a buyer's attempt to pay for a hold. A try is one execution of an effect by a worker. To sync a
// payment is to read its state from the provider and report that state to the shard.
//
//	worker.go       Worker, which leases effects and executes a limited number concurrently
//	executor.go     Executor, which processes one payment, and its interface to the cluster
//	effects.go      executes captures, voids and refunds
//	sync.go         syncs a payment, which sells the seats if the buyer has paid
//	webhook.go      receives the provider's webhooks, and syncs the payments that they name
//	reconcile.go    compares the provider's payment records with those of the shards
//	differences.go  the mismatches that this comparison can find, and how to repair each
//	ratelimiter.go  keeps this process within its share of the provider's rate limits
//
// There are three kinds of errors. If the provider refuses a request, the worker reports the refusal, and the shard
// decides what happens to the order. If the result is unknown (time-out, server error), the effect is repeated later
// with the same idempotency key. If the shard is unreachable, the lease of the effect expires, and another worker gets
// it.
//
// Code behind faultinject.Active is a deliberate bug that shows whether the tests notice it. Normal builds do not
// contain it.
package settle
