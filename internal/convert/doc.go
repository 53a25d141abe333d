// Package convert converts between a shard's types and the messages of package api, and errors to gRPC statuses.
//
// For example, Order converts an order to its message, and FindOrder first looks the order up in the state machine.
package convert
