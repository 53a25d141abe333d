// Package directory is the state machine of shard 0. It assigns an id and a shard to each event. It also stores what
// belongs to no single event: the list of shards, the frontends' public keys, and the organizations with their staff
// and their customers.
// Like package fsm it has no I/O, clock, goroutines or randomness: replicas that applied the same log entries have the same
// state.
//
// Rules:
//
//   - A new event gets a permanent id, counted from 1 without gaps, and a shard. ReassignEvent can change the shard.
//   - A new event goes to the shard whose unfinished events have the fewest seats.
//   - A further date of a show goes to the shard of its first date. A show has at most eventspec.DatesMax dates.
//   - Repeating an AssignEvent command gives the same result, whatever the command's id. So the directory needs no
//     deduplication table.
//   - An AssignEvent with a known name but a different spec (event description) is refused with EventConflict. The
//     result has the existing event's id and shard.
//   - An AssignEvent is refused with NameTaken if another show has reserved its name or its show's: see names.go.
//   - An AssignDates adds all of its dates that the show does not have yet, or none.
//   - An AssignEvent whose spec is marked as deleted frees the name, unless another event has taken it since.
//   - A cluster starts with Config.Shards shards. Each AddShard command adds one more.
//   - PutKey stores a frontend's public key until it expires. There are at most holdfast.FrontendKeysMax keys.
//
// The directory keeps only the spec with which each event was created. If the event does not exist on its shard yet,
// the shard's leader creates it from that spec, in case the caller has failed in between. Later changes to
// the spec are stored only in the shard.
//
// A Machine is not safe for concurrent use. The assignments and views that it returns never change, so other goroutines
// may read them.
package directory
