// Package order has code that a careless switch would break. Its test must pass with all mutants switched off.
package order

import "math"

type Counter struct {
	Calls, Spare int
	Slots        []int
	next         *Counter
}

func (c *Counter) tick() bool {
	c.Calls++
	return true
}

// ShortCircuit calls tick only if a and b are true.
func (c *Counter) ShortCircuit(a, b bool) bool {
	return a && b && c.tick()
}

// Guarded reads no element beyond the end.
func Guarded(list []int, i int) bool {
	return i < len(list) && list[i] == 1
}

// First does not touch b, which may be nil.
func First(a, b *Counter) int {
	return a.Calls
}

// Decoded returns the value that the later call has stored.
func Decoded(other int) (int, bool) {
	v := 0
	return v, store(&v)
}

// Captured and Counted return a value that the later call has changed.
func Captured(v, other int) (int, bool) {
	raise := func() bool { return store(&v) }
	return v, raise()
}

func (c *Counter) Counted() (int, bool, bool) {
	return c.Calls, c.Calls > c.Spare, c.tick()
}

// Linked assigns through a pointer that the right side sets.
func (c *Counter) Linked() {
	c.next.Calls = c.link()
}

func (c *Counter) link() int {
	c.next = &Counter{}
	return 7
}

func store(p *int) bool {
	*p = 5
	return true
}

// Replace compares nothing, so the values may be of types that cannot be compared.
func Replace(old, new any) any {
	old = new
	return old
}

// IsAtLeast is false for NaN.
func IsAtLeast(a, b float64) bool { return a >= b }

func Distance(a, b float64) float64 { return math.Dim(a, b) }

// Bytes has two arrays to mix up.
func Bytes(hash, other [4]byte) []byte { return hash[:] }

type flag bool

// Both has mutants that do not compile with their switches.
func Both(a flag, n int) flag { return a && n > 1 }
