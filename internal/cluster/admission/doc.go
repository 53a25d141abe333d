// Package admission decides, once a second, how many visitors to call from an event's waiting room to its shop: as
// many as the servers and the payment provider can serve. The state machine then applies the limits that follow from
// its own data: the available seats, and the organizer's ceiling and rate (fsm/queue_advance.go).
//
// A visitor goes through these stages:
//
//   - Waiting: in the queue.
//   - Called: it is their turn. They have a limited time, the call window, to enter the shop.
//   - Arrived: they have entered the shop, which opens a session. Some called visitors never arrive.
//   - Browsing: they have a session, and are choosing seats. This stage ends when they get a hold or give up.
//
// Start with Controller.Step. Reports collects the latencies that the frontends measure. docs/concepts/admission.md explains the
// algorithm and shows simulations.
//
// A visitor counts towards the throughput in parts: on arrival, with the hold, and at the end of the session. So the rate
// cannot run ahead of what the servers have shown, whether buyers take two seconds or two minutes. The frontends' CPU
// limits the gain too, because a frontend cannot time how long a request waited before it was read.
//
// The controller reads no clock and uses no randomness, so that its tests can run it in virtual time. Unlike
// the state machine, it may use floating point: only the shard's leader runs it, and only the resulting integers go
// into the log.
package admission
