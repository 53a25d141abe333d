package resources

import (
	"testing"

	"github.com/prometheus/procfs"
)

func TestCPUMeter(t *testing.T) {
	var m CPUMeter
	for _, c := range []struct {
		name string
		sums procfs.CPUStat
		want float64
	}{
		{"first call", procfs.CPUStat{User: 100, Idle: 100}, 0},
		{"half", procfs.CPUStat{User: 101, System: 1, Idle: 101, Iowait: 1}, 0.5},
		{"no time has passed", procfs.CPUStat{User: 101, System: 1, Idle: 101, Iowait: 1}, 0},
		{"low priority", procfs.CPUStat{User: 102, System: 1, Idle: 101, Iowait: 1, Nice: 3}, 0.25},
		{"another guest", procfs.CPUStat{User: 102, System: 1, Idle: 101, Iowait: 1, Nice: 3, Steal: 2}, 1},
	} {
		if got := m.advance(c.sums); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
