// Package holdfast defines the types that a cluster and its clients share: ids, money, limits, states, outcomes and the
// error type. It imports the standard library only.
//
// To sell tickets, start with package client.
package holdfast
