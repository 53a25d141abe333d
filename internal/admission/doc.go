// Package admission decides, once a second, how many visitors to admit from an event's waiting room to its shop. The
// aim is to admit as many as the shard, the payment provider and the remaining seats can serve, and no more.
//
// A visitor goes through these stages:
//
//   - Waiting: in the queue.
//   - Called: it is their turn. They have a limited time, the call window, to enter the shop.
//   - Arrived: they have entered the shop, which opens a session. Some called visitors never arrive.
//   - Browsing: they have a session, and are choosing seats. This stage ends when they get a hold or give up.
//
// Controller keeps the number of browsing visitors near a target. It lowers the target when the shard is too busy
// (Gauge) or when frontends report slow requests (Reports), and raises it otherwise. Start with Controller.Step.
// docs/admission.md explains the algorithm and shows simulations.
//
// The controller reads no clock and uses no randomness, so that its tests can run it in virtual time. Unlike
// the state machine, it may use floating point: only the shard's leader runs it, and only the resulting integers go
// into the log.
package admission
