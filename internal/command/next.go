//go:build nextversion

package command

// The build tag nextversion makes a test build that pretends to be the next release: it is one cluster version ahead
// of the last release, and has one more command. With it, upgrades can be tested whatever has changed since.
const pretendedVersion = PreviousClusterVersion + 1
