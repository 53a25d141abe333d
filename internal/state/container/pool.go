package container

// Pool keeps discarded pages for reuse, so that short-lived arrays cause no work for the garbage collector. The owner
// limits its size with Trim.
type Pool[T any] struct{ free [][]T }

// Put adds a spare memory page to the pool, for reuse.
func (p *Pool[T]) Put(items []T) { p.free = append(p.free, items[:cap(items)]) }

// Len returns the number of spare pages.
func (p *Pool[T]) Len() int { return len(p.free) }

// Take returns a zeroed memory page of n items. All pages of one pool must have the same length.
func (p *Pool[T]) Take(n int) []T {
	last := len(p.free) - 1
	if last < 0 {
		return make([]T, n)
	}
	items := p.free[last]
	p.free[last] = nil
	p.free = p.free[:last]
	clear(items)
	return items
}

// Trim shrinks the pool to at most max free pages.
func (p *Pool[T]) Trim(max int) {
	if len(p.free) > max {
		clear(p.free[max:])
		p.free = p.free[:max]
	}
}
