// Package e2e gives the tests with real processes the holdfast binary that they share. Those tests are in files with
// the build tag e2e, so `go test ./...` leaves them out, and .ci/e2e runs them.
package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// BinaryEnv is the environment variable with the absolute path of a holdfast binary to test. If it is not set, each
// package's tests build the binary once.
const BinaryEnv = "HOLDFAST_TEST_BINARY"

// buildDir is the temporary folder of the binary, while Run runs.
var buildDir string

// Run runs a package's tests, removes the binary that they have built, and returns the exit code. Call it in TestMain.
func Run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "holdfast-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	buildDir = dir
	return m.Run()
}

// Binary returns the absolute path of the holdfast binary, and builds it on the first call. It is safe for concurrent
// use.
func Binary(t testing.TB) string {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

var binary = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(BinaryEnv); path != "" {
		return path, nil
	}
	if buildDir == "" {
		return "", fmt.Errorf("TestMain must call e2e.Run, or %s must be set", BinaryEnv)
	}
	path := filepath.Join(buildDir, "holdfast")
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, "github.com/holdfast-db/holdfast/cmd/holdfast")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build holdfast: %w\n%s", err, out)
	}
	return path, nil
})
