// Package activity records the statistics of an event that cannot be computed from its orders.
package activity

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// Activity holds the statistics of an event that cannot be computed from its orders: abandoned holds and the queue's
// length over time. It also holds the organizer's message to waiting visitors. None of this affects the outcome of
// commands. Changing an Activity does not affect earlier copies of it.
type Activity struct {
	DropOuts view.DropOuts
	Message  string // the organizer's message to the waiting room

	earlierSamples []view.Sample // samples of the queue before latest, oldest first; replaced, never modified
	latestSample   view.Sample   // the newest sample; zero if there is none
}

// At most samplesMax samples are kept, and at most one per second. When the limit is reached, Record deletes the sample
// whose neighbours are closest together in time. The newest samplesRecent samples are never deleted.
const (
	samplesMax    = 192
	samplesRecent = 64
)

// Record adds a sample of the queue's current state. It allocates memory at most once a second.
func (a *Activity) Record(s view.Sample) {
	if a.latestSample != (view.Sample{}) && s.AtMs/1000 != a.latestSample.AtMs/1000 {
		all := a.Samples()
		if len(all) == samplesMax {
			gap := func(i int) int64 { return all[i+1].AtMs - all[i-1].AtMs }
			densest := 1
			for i := 2; i < samplesMax-samplesRecent; i++ {
				if gap(i) < gap(densest) {
					densest = i
				}
			}
			all = slices.Delete(all, densest, densest+1)
		}
		a.earlierSamples = all
	}
	a.latestSample = s
}

// EndQueue clears the queue's statistics and the organizer's message to waiting visitors. Call it when the sale phase
// that used the queue ends.
func (a *Activity) EndQueue() { *a = Activity{DropOuts: a.DropOuts} }

// Samples returns the history of the queue, oldest first.
func (a *Activity) Samples() []view.Sample {
	if a.latestSample == (view.Sample{}) {
		return nil
	}
	return slices.Concat(a.earlierSamples, []view.Sample{a.latestSample})
}

// Write writes the queue's statistics to a snapshot.
func (a *Activity) Write(f *frame.Writer) {
	f.Record()
	d := a.DropOuts
	samples := a.Samples()
	for _, n := range []uint64{d.Released, d.Expired, d.Cancelled, d.NotPaid} {
		f.U64(n)
	}
	f.U32(uint32(len(samples)))
	for _, s := range samples {
		f.Record()
		f.U64(uint64(s.AtMs))
		f.U32(s.Tail)
		f.U32(s.Called)
		f.U32(s.Admitted)
	}
	f.U8(uint8(len(a.Message)))
	f.Long([]byte(a.Message))
}

// Read decodes the snapshot data produced by Write.
func (a *Activity) Read(f *frame.Reader) {
	a.DropOuts = view.DropOuts{Released: f.U64(), Expired: f.U64(), Cancelled: f.U64(), NotPaid: f.U64()}
	for i := range f.Count("samples of the queue", samplesMax) {
		if i > 0 {
			a.earlierSamples = append(a.earlierSamples, a.latestSample)
		}
		a.latestSample = view.Sample{AtMs: int64(f.U64()), Tail: f.U32(), Called: f.U32(), Admitted: f.U32()}
	}
	a.Message = string(f.Long(int(f.U8())))
}
