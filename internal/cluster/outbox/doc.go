// Package outbox coordinates the workers that execute effects. An effect is a job outside the cluster, such as
// capturing a payment, refunding it, or sending an email. A shard's state machine keeps the pending effects in its
// outbox, and workers in the frontends ask the shard's leader for them.
//
// Leases assigns each effect to one worker. Budgets divides the payment provider's rate limit among the workers. Both
// exist only in a leader's memory, and are lost in a failover. An effect may then run twice, which is safe: effects are
// idempotent, and the shard records only one result for each. Leases in the log would double the commands of a payment.
//
// The package does not import package node, so that tests can use it without a cluster. It starts no goroutines and
// reads no clock: each now argument is a reading of the leader's monotonic clock.
package outbox
