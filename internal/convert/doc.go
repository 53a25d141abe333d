// Package convert converts between a shard's types and the messages of package api, and errors to gRPC statuses. Both
// the real server (package rpc) and the in-memory test cluster (client/clienttest) use it, so they answer alike.
//
// For example, Order converts an order to its message, and FindOrder first looks the order up in the state machine.
package convert
