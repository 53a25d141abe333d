// Package sim runs whole clusters in virtual time. A run has three nodes with the real Raft library, a simulated
// network and simulated disks, clients that buy seats, and the real frontends with a sandbox payment provider. A Plan,
// which is generated from a seed, sets the load and the faults. At the end all faults are healed, the final state is
// read, and package check verifies the answers that the clients received. Start with Run in run.go.
//
// A run happens in a "bubble" of package testing/synctest, whose clock skips ahead whenever all goroutines wait.
// Minutes therefore pass within a second. The seed determines the plan, not the scheduling of goroutines: a seed that
// failed may pass the next time.
//
// Notes on the faults:
//
//   - After a crash, a disk has the synced data and random parts of the rest. Goroutines of the crashed process cannot
//     be killed; they continue without disk and network until the process is stopped.
//   - A pause blocks everything that enters or leaves a node. Its goroutines continue, so a paused leader notices and
//     steps down, unlike a stopped process. To test a leader that does not notice, a plan can give nodes Raft
//     timeouts of several seconds (Plan.Sluggish).
//   - A crash can be triggered just before or after a specific disk operation.
//   - When a disk fails, its node must exit on its own. A node that ends without such a reason is a violation.
//   - A disk can be damaged while its node is down. A node that notices gets an empty disk and becomes a new member.
//   - Wall clocks jump; monotonic clocks only drift.
//
// Two kinds of clients run side by side. Raw clients (rawclient.go) contend for the seats of one event, talk to nodes
// directly, and lose answers and send duplicates on purpose. The workloads of package workload have events of their own
// and use the product's client and frontends.
//
// There are several kinds of plans (kinds.go), which differ in their timing. Plans are played by child processes
// (worker.go) that a Player starts. Failed plans are saved as files, because a later version of this package may
// generate another plan from the same seed; testdata/plans has plans that found bugs.
//
// Not simulated: the behaviour of bbolt and the operating system in a crash (package crashfs tests that, and jepsen run
// kills real processes), damaged archives, and more than three nodes.
package sim
