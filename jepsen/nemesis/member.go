//go:build linux

package nemesis

import (
	"math/rand/v2"

	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// operations are maintenance tasks, such as adding a member, that are run through the CLI while a sale is in progress.
var operations = []Fault{
	{Name: "member-added", Description: "another member is added, and removed again", SingleMember: true, Exclusive: true, Inject: func(f *Target, _ *rand.Rand) (func() error, error) {
		return f.Cluster.RemoveSpare, f.Cluster.AddSpare()
	}},
	{Name: "member-replaced", Description: "a member is lost and replaced by another machine, and returns later with an empty disk", SingleMember: true, Exclusive: true, LosesData: true,
		Inject: func(f *Target, r *rand.Rand) (func() error, error) {
			i := f.any(r)
			f.Cluster.Kill(i)
			return func() error { return f.Cluster.ReplaceSpare(i) }, f.Cluster.ReplaceBySpare(i)
		}},
	{Name: "member-demoted", Description: "a member loses its vote by command, and gets it back", SingleMember: true, Exclusive: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		name := cluster.Name(f.any(r))
		return operate(f, "cluster", "members", "promote", name), operate(f, "cluster", "members", "demote", name)()
	}},
	{Name: "drain", Description: "a member leads no shard for a while, by command", SingleMember: true, Exclusive: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		name := cluster.Name(f.leader(r))
		return operate(f, "node", "drain", name, "--end"), operate(f, "node", "drain", name)()
	}},
	{Name: "backup", Description: "a backup is made; at its end the cluster is restored from one", SingleMember: true, Exclusive: true, Inject: func(f *Target, _ *rand.Rand) (func() error, error) {
		return nothing, f.Cluster.Backup()
	}},
}

// operate returns a function that runs the holdfast CLI against the cluster with the given arguments.
func operate(f *Target, args ...string) func() error {
	return func() error {
		_, err := f.Cluster.Operate(args...)
		return err
	}
}
