package disk

import (
	"cmp"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// A node has to exit if its disk is too full for Raft to write, so it protects itself in two steps. First, when free
// space falls below a threshold (the headroom), it refuses new holds but still accepts payments and releases. Second,
// if space keeps shrinking, it deletes the ballast: a file that exists only to reserve space. This gives an operator
// time to react.
const (
	// HeadroomDefault is the free space, in bytes, below which new holds are refused.
	HeadroomDefault = 256 << 20
	// The ballast is a file that only reserves disk space. Its size is the headroom (the free space needed to accept
	// new holds) divided by ballastDivisor. It is deleted when free disk space falls below half the file's size.
	ballastDivisor = 4

	spaceCheckInterval = time.Second
)

// SpaceMonitor checks the free space once a second.
type SpaceMonitor struct {
	disk       Disk
	headroom   uint64
	log        *slog.Logger
	hasBallast bool // used by the monitoring goroutine only

	low  atomic.Bool
	free atomic.Uint64
	stop chan struct{} // closed by Close
	done chan struct{} // closed when the monitoring goroutine has ended
}

// MonitorSpace starts a SpaceMonitor. If headroomBytes is 0, it uses HeadroomDefault.
func MonitorSpace(disk Disk, headroomBytes uint64, log *slog.Logger) (*SpaceMonitor, error) {
	headroomBytes = cmp.Or(headroomBytes, HeadroomDefault)
	m := &SpaceMonitor{
		disk:     disk,
		headroom: headroomBytes,
		log:      log,
		stop:     make(chan struct{}),
		done:     make(chan struct{}),
	}
	free, err := disk.Free()
	if err != nil {
		return nil, err
	}
	// If space is short, this run does not create the ballast (a file that reserves disk space), but an earlier run may
	// have left one. Assume that it exists, so that it gets deleted if space runs out.
	m.hasBallast = free <= m.ballastThreshold()
	if err := m.checkFreeSpace(); err != nil {
		return nil, err
	}
	go m.run()
	return m, nil
}

func (m *SpaceMonitor) run() {
	defer close(m.done)
	for {
		select {
		case <-m.stop:
			return
		case <-time.After(timing.UntilTick(spaceCheckInterval)):
			if err := m.checkFreeSpace(); err != nil {
				m.log.Error("cannot read the free disk space", "error", err)
			}
		}
	}
}

// checkFreeSpace reads the free disk space, and creates or deletes the ballast file, which reserves space for
// emergencies. Space counts as low once it falls below m.headroom. To avoid flapping, it stays so until it is 25% above
// that value.
func (m *SpaceMonitor) checkFreeSpace() error {
	free, err := m.disk.Free()
	if err != nil {
		return err
	}
	ballast := m.headroom / ballastDivisor
	switch {
	case m.hasBallast && free < ballast/2:
		m.log.Error("disk nearly full: the ballast file is deleted to make room; free disk space now",
			"free_bytes", free)
		m.hasBallast = false
		err = m.disk.Reserve(0)
	case !m.hasBallast && free > m.ballastThreshold():
		err = m.disk.Reserve(ballast)
		m.hasBallast = err == nil
	}
	m.free.Store(free)
	low := free < m.headroom || m.low.Load() && free < m.headroom+m.headroom/4
	if was := m.low.Swap(low); was != low {
		m.log.Warn("disk headroom", "low", low, "free_bytes", free, "headroom_bytes", m.headroom)
	}
	return err
}

// ballastThreshold returns how many bytes must be free before the node creates the ballast, a file that reserves disk
// space. The threshold is high enough that creating the file cannot make the node refuse holds for lack of space.
func (m *SpaceMonitor) ballastThreshold() uint64 { return m.headroom + 2*(m.headroom/ballastDivisor) }

// IsLow reports whether the disk is nearly full, so that new holds must be refused.
func (m *SpaceMonitor) IsLow() bool { return m.low.Load() }

// FreeBytes returns the free space at the last check.
func (m *SpaceMonitor) FreeBytes() uint64 { return m.free.Load() }

// Close stops the monitor. It does not delete the ballast file, which reserves disk space.
func (m *SpaceMonitor) Close() {
	close(m.stop)
	<-m.done
}
