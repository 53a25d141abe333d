//go:build linux

package cluster

import (
	"errors"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
)

// CheckPowerCuts must say why power cuts cannot be simulated. Otherwise a reader of the results could mistake a skipped
// fault for one that the cluster survived.
func TestCheckPowerCuts(t *testing.T) {
	if err := (&Cluster{disks: &disks{}}).CheckPowerCuts(); err == nil || err.Error() != "needs --disk crashfs" {
		t.Errorf("on other disks: %v; want an error, err = %q", err, "needs --disk crashfs")
	}
	if err := (&Cluster{disks: &disks{crashfsError: crashfs.ErrUnsupported}}).CheckPowerCuts(); !errors.Is(err,
		crashfs.ErrUnsupported) {
		t.Errorf("without FUSE: %v, want %v", err, crashfs.ErrUnsupported)
	}
}
