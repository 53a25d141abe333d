// Package eventspec describes an event as the cluster keeps it: its seats, prices, sale phases, waiting room and payment
// rules. A shop reads a [Spec] to draw a seat map or to show prices, and a [Layout] to turn a seat's index into its
// name and back.
//
// The parts of a Spec refer to each other by index, amounts are in minor units (such as cents), and times are in
// milliseconds. To describe a new event with names, prices like "49.50" and durations, use package
// [github.com/holdfast-db/holdfast/client/eventfile], which builds the Spec.
//
// Copies of a Spec share their slices: call [Spec.Clone] before you change one. Reading is safe for concurrent use.
package eventspec
