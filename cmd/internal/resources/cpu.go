package resources

import "github.com/prometheus/procfs"

// CPUMeter measures how busy the cores of the whole machine are. It is not safe for concurrent use.
type CPUMeter struct{ busy, all float64 }

// Busy returns the share of time, from 0 to 1, in which the cores have worked since the last call. Work at a low priority
// does not count, because it gives way. The result is 0 for the first call, and on other systems than Linux.
func (m *CPUMeter) Busy() float64 {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return 0
	}
	stat, err := fs.Stat()
	if err != nil {
		return 0
	}
	return m.advance(stat.CPUTotal)
}

func (m *CPUMeter) advance(t procfs.CPUStat) float64 {
	last := *m
	m.busy = t.User + t.System + t.IRQ + t.SoftIRQ + t.Steal
	m.all = m.busy + t.Nice + t.Idle + t.Iowait
	if last.all == 0 || m.all <= last.all {
		return 0
	}
	return min(max((m.busy-last.busy)/(m.all-last.all), 0), 1)
}
