// Package cost tests that a claim, a join and an order have not become more expensive. It counts instead of timing, so a busy
// machine gives the same result. Run it with .ci/costs.
package cost
