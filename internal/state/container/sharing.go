package container

import (
	"slices"
	"sync/atomic"
)

// sharing tracks the read-only views of a copy-on-write container.
type sharing struct {
	frozen    bool      // true for a read-only view returned by Freeze
	viewCount uint64    // number of Freeze calls so far
	views     []viewRef // views that may still be in use, oldest first
}

// viewRef tracks a read-only view that may still share pages with the array.
type viewRef struct {
	number uint64 // sequence number of the view, starting at 1
	pin    *Pin
}

// A Pin keeps read-only views (see FreezeArray) unchanged: until it is released, an array copies a page that such a
// view uses before writing to it. One pin can cover the views of many arrays. Any goroutine may release it.
type Pin struct {
	released atomic.Bool
	isDraft  bool
}

// DraftPin returns a pin with which Freeze makes a draft instead of a view, and does not write to the original. A draft
// is valid only until the original changes, and needs no release. That of an Array, and of what builds on one, can be
// written to: it copies each page first.
func DraftPin() *Pin { return &Pin{isDraft: true} }

// Release declares that the frozen views protected by this pin are no longer in use. It may be called more than once
// and from any goroutine.
func (p *Pin) Release() { p.released.Store(true) }

// Released reports whether the pin has been released.
func (p *Pin) Released() bool { return p.released.Load() }

func (a *sharing) addView(pin *Pin) {
	if pin.isDraft {
		return
	}
	a.dropReleased()
	a.viewCount++
	a.views = append(a.views, viewRef{a.viewCount, pin})
}

// newestView returns the number of the newest view that is not released, or 0 if there is none.
func (a *sharing) newestView() uint64 {
	if a.views == nil {
		return 0
	}
	if a.views[len(a.views)-1].pin.Released() {
		a.dropReleased()
		if a.views == nil {
			return 0
		}
	}
	return a.views[len(a.views)-1].number
}

// dropReleased removes the views that are no longer in use from a.views.
func (a *sharing) dropReleased() {
	a.views = slices.DeleteFunc(a.views, func(s viewRef) bool { return s.pin.Released() })
	if len(a.views) == 0 {
		a.views = nil
	}
}
