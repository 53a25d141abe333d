package command

// The cluster version is a number that says which commands the log may contain, and by which rules the state machines
// decide them. Every entry records it, and is replayed at that version. See docs/operating/upgrades.md and package upgrade.
const (
	// PreviousClusterVersion is the version of the last release, from which this build can upgrade. Before the first
	// release it equals ClusterVersion.
	PreviousClusterVersion = 1
	// ClusterVersion is the newest version that this build supports. A replica halts at an entry of a newer one.
	ClusterVersion = max(1, pretendedVersion)
)
