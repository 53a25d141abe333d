// Package dst is a deterministic simulation of holdfast's single-threaded parts: the state machine and its encoding,
// the hold clock, the code that hands out and executes captures and refunds, and the client's retry logic. The network,
// the Raft log, the processes and the payment provider are simulated, in virtual time. Start with Play in run.go.
//
// Everything runs in one goroutine. Code that waits runs in coroutines that switch at defined points. Nothing depends
// on real time or on map iteration order, and all randomness comes from the seed. A seed therefore always gives the
// same run, so a failure can be reproduced and minimised.
//
//	plan.go         buyers and faults, drawn from a seed
//	simulation.go   virtual time, randomness and the trace; coroutine.go: code that waits
//	shard.go        a replicated log with changing leaders, over the real state machine
//	clusterclient.go  a process's cluster client, which runs the real retry logic
//	provider.go     the payment provider; providerclient.go: requests to it
//	worker.go       payment workers, which run the real code for captures and refunds
//	buyer.go        buyers, and the frontends that serve them
//	faults.go       how faults are injected
//	check.go        checks after every entry and at the end
//	minimise.go     shrinks a failing plan
package dst
