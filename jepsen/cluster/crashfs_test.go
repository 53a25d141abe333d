//go:build linux

package cluster

import (
	"errors"
	"testing"

	"github.com/holdfast-db/holdfast/jepsen/crashfs"
)

// CheckPowerCuts must explain why power cuts are unavailable, so that a skipped fault is not mistaken for one that the
// cluster survived.
func TestCheckPowerCuts(t *testing.T) {
	if err := (&Cluster{disks: &disks{}}).CheckPowerCuts(); err == nil || err.Error() != "needs --disk crashfs" {
		t.Errorf("on other disks: %v", err)
	}
	if err := (&Cluster{disks: &disks{crashfsError: crashfs.ErrUnsupported}}).CheckPowerCuts(); !errors.Is(err, crashfs.ErrUnsupported) {
		t.Errorf("without FUSE: %v", err)
	}
}
