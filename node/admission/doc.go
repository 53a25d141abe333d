// Package admission decides how many waiting visitors are admitted every second.
//
// The controller is a pure function of what the leader of a shard reads (Inputs) and of its own state. It uses no clock
// and no randomness, so that package simulation can run it in virtual time. It may use floating point, because only the
// leader runs it: the result is committed as an integer, and the state machine applies limits of its own.
//
// The commit path is the route that a command takes through a shard: the queue, the Raft log and the state machine. The
// controller keeps the path's utilization, measured by Gauge, near a target. docs/admission.md explains the algorithm
// and shows simulations.
package admission
