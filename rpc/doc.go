// Package rpc is the gRPC server through which clients use a node. Package api defines the services. Start with
// server.go, then commands.go, which receives all commands, and reads.go, which serves all reads of package query.
// Clients send commands in batches; each batch is for one shard.
//
//   - The server checks everything that it receives: message sizes, every field of every command, and that each command
//     belongs to its shard. The node then writes the commands to its log unchanged.
//   - Connections, streams, batches in flight and the duration of calls are limited.
//   - Errors keep their holdfast.Kind and details: see Status. A refusal by the shard, such as "seat is
//     sold", is a result, not an error.
//   - Long lists are read from a copy-on-write view of a shard's state, so that they do not block the shard.
//   - Close waits a few seconds for the answers to accepted batches of commands before it ends their streams.
//
// Each stream of commands uses two goroutines: one receives batches, one sends results.
//
// Clients authenticate with certificates (package identity), and package permission says what each may do. Without
// certificates, the server accepts loopback addresses only.
package rpc
