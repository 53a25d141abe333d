// Package memcluster simulates disks and networks in memory, so that package testcluster can run whole clusters in one
// process. Under the virtual clock of testing/synctest, hours pass in seconds. A Disk can lose unsynced data, tear
// unfinished writes, fill up, fail, and respond late. A Network can cut links in one or both directions, delay and lose
// data, and reset connections.
//
// Each takes a seed, which determines the faults, but not the order in which goroutines run.
package memcluster
