// Package directory is the state machine of shard 0. It assigns a number and a shard to each event. Like package fsm it
// has no I/O, clock, goroutines or randomness: replicas that applied the same log entries have the same state.
//
// Rules:
//
//   - A name gets a number and a shard once. Numbers count from 1 without gaps. ReassignEvent changes the shard.
//   - A new event goes to the shard with the fewest events; ties go to the lowest shard number.
//   - Repeating a name and description gives the same result, whatever the command's id. So the directory needs no
//     deduplication table, and nothing in it depends on the clock.
//   - The same name with another description is refused with EventConflict and the existing event's numbers.
//   - A cluster is created with a number of shards; AddShard adds the next one.
//   - A frontend's public key is known from its PutKey until it expires. There are at most holdfast.KeysMax keys.
//
// The directory keeps the first description of an event. The leader of the event's shard creates the event from it if
// it is missing (docs/decisions/0005-shard-leaders-create-events.md); later changes are known to the shard only.
//
// A Machine is not safe for concurrent use. Assignments and views may be read by other goroutines while it continues,
// because they are never modified.
package directory
