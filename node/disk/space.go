package disk

import (
	"cmp"
	"log/slog"
	"sync/atomic"
	"time"
)

// A node has to exit if its disk is too full for Raft to write, so it protects itself in two steps. When free space
// falls below a threshold, the headroom, it refuses new holds but still accepts payments and releases. If space keeps
// shrinking, it deletes the ballast, a file that exists only to reserve space, which gives an operator time to react.
const (
	// HeadroomDefault is the free space below which new holds are refused.
	HeadroomDefault = 256 << 20
	// The ballast file takes up 1/ballastShare of the headroom. It is deleted when free disk space falls below half the
	// file's size.
	ballastShare = 4

	spaceCheckInterval = time.Second
)

// SpaceMonitor checks the free space once a second.
type SpaceMonitor struct {
	disk     Disk
	headroom uint64
	log      *slog.Logger
	ballast  bool // the ballast file exists; used by the monitoring goroutine only

	low  atomic.Bool
	free atomic.Uint64
	stop chan struct{} // closed by Close
	done chan struct{} // closed when the monitoring goroutine has ended
}

func MonitorSpace(disk Disk, bytes uint64, log *slog.Logger) (*SpaceMonitor, error) {
	bytes = cmp.Or(bytes, HeadroomDefault)
	h := &SpaceMonitor{disk: disk, headroom: bytes, log: log, stop: make(chan struct{}), done: make(chan struct{})}
	free, err := disk.Free()
	if err != nil {
		return nil, err
	}
	// With little free space, no ballast file is created now, but an earlier run may have left one. Assume that it
	// exists, so that checkFreeSpace deletes it if space runs out.
	h.ballast = free <= h.ballastThreshold()
	if err := h.checkFreeSpace(); err != nil {
		return nil, err
	}
	go h.run()
	return h, nil
}

func (h *SpaceMonitor) run() {
	defer close(h.done)
	ticker := time.NewTicker(spaceCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-h.stop:
			return
		case <-ticker.C:
			if err := h.checkFreeSpace(); err != nil {
				h.log.Error("cannot read the free disk space", "error", err)
			}
		}
	}
}

// checkFreeSpace reads the free space, and creates or deletes the ballast. To avoid flapping, the low-space state ends
// only when free space is 25% above the headroom.
func (h *SpaceMonitor) checkFreeSpace() error {
	free, err := h.disk.Free()
	if err != nil {
		return err
	}
	ballast := h.headroom / ballastShare
	switch {
	case h.ballast && free < ballast/2:
		h.log.Error("disk nearly full: the ballast file is deleted to make room; free disk space now", "free_bytes", free)
		h.ballast = false
		err = h.disk.Reserve(0)
	case !h.ballast && free > h.ballastThreshold():
		err = h.disk.Reserve(ballast)
		h.ballast = err == nil
	}
	h.free.Store(free)
	low := free < h.headroom || h.low.Load() && free < h.headroom+h.headroom/4
	if was := h.low.Swap(low); was != low {
		h.log.Warn("disk headroom", "low", low, "free_bytes", free, "headroom_bytes", h.headroom)
	}
	return err
}

// ballastThreshold is the free space above which the ballast is created. It is high enough that creating the file
// cannot trigger the low-space state.
func (h *SpaceMonitor) ballastThreshold() uint64 { return h.headroom + 2*(h.headroom/ballastShare) }

func (h *SpaceMonitor) IsLow() bool       { return h.low.Load() }
func (h *SpaceMonitor) FreeBytes() uint64 { return h.free.Load() }

// Close stops the monitor. The ballast file stays.
func (h *SpaceMonitor) Close() {
	close(h.stop)
	<-h.done
}
