// Package outbox coordinates the workers that execute effects: jobs outside the cluster, such as captures and refunds.
// Leases assigns each effect to one worker, and Budgets shares out the payment provider's rate limit. Both live only in
// a leader's memory. Losing them is safe, because effects are idempotent and the shard records only one result for
// each.
//
// The package does not import package node, so that tests can use it without a cluster. It has no clock and no
// goroutines.
package outbox
