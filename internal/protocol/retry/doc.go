// Package retry decides how a client handles failed tries: whether to retry, how long to wait, which id to use and
// which node leads a shard. It has no clock, goroutines or connections, so that simulations run the same code as
// package client.
package retry
