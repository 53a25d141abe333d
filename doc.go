// Package holdfast defines the types that every other package shares: ids, money, limits, states, outcomes and the
// error type. It imports the standard library only.
//
// holdfast sells event tickets. Each event's seats live in a Raft-replicated shard, which sells every seat at most
// once, even when nodes fail. These are the main folders. A command passes through the first four, in this order:
//
//	client/         Go client: batches concurrent commands, finds the shard's leader, retries with the same id
//	rpc/            gRPC services and their wire format
//	node/           one cluster member: packs commands into log entries, replicates and applies them
//	fsm/            the shard's state machine: pure and deterministic; decides every command
//	fsm/command/    the binary encoding of commands and results, shared by client, rpc and node
//	fsm/directory/  the state machine that assigns events to shards
//	payment/        payment providers: Stripe, and a test provider with Stripe's HTTP API
//	cmd/holdfast/   the command line
//	jepsen/         fault injection tests and simulations
//
// Start with holdfast.go and outcome.go. Then read docs/architecture.md and fsm/machine.go.
package holdfast
