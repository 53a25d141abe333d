// Package holdfast defines the types that a cluster and its clients share: ids, money, limits, states, outcomes and the
// error type. It imports only the standard library and the table of hash domains.
//
// To sell tickets, start with package client.
package holdfast
