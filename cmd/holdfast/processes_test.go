//go:build e2e

package main

import (
	"flag"
	"os"
	"sync"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/localcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/e2e"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// TestMain runs the tests, unless an environment variable marks this process as the child of a test. A child acts as
// simulated buyers, or as a holdfast program whose machine can fail.
func TestMain(m *testing.M) {
	if os.Getenv(buyersEnv) != "" {
		os.Exit(buyAsChild())
	}
	if os.Getenv(faultsEnv) != "" {
		main()
	}
	flag.Set("test.parallel", "5")
	os.Exit(e2e.Run(m))
}

// faultsEnv is the environment variable that enables fault injection in a node process. The node's disk or clock then
// misbehaves while a marker file such as n1.slow exists.
const faultsEnv = "HOLDFAST_TEST_FAULTS"

var programChosen sync.Once

// chooseProgram makes local clusters run the shared binary.
func chooseProgram(t testing.TB) {
	binary := e2e.Binary(t)
	programChosen.Do(func() { localcluster.Program = binary })
}

// startsProcesses marks a test with real processes. Such tests mostly wait, so they run side by side.
func startsProcesses(t *testing.T) {
	t.Helper()
	chooseProgram(t)
	soak.Parallel(t)
}

// startCluster starts nodes as processes that run until the test ends, and connects to them.
func startCluster(t testing.TB, dir string, nodes int, with ...client.Option) (*localcluster.Cluster, *client.Client) {
	chooseProgram(t)
	cluster, err := localcluster.Start(dir, nodes)
	must(t, err)
	t.Cleanup(func() { must(t, cluster.Stop()) })
	c, err := cluster.Connect(t.Context(), with...)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return cluster, c
}
