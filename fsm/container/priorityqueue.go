package container

import (
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// PriorityQueue keeps record slots ordered by priority. It is a treap (Seidel and Aragon, 1996) that uses hashes of
// Priority.ID in place of random numbers, so it is deterministic. Add, Remove and finding the first slot take
// logarithmic time. It is not stored in snapshots but rebuilt from the records. The zero value is an empty queue.
type PriorityQueue struct {
	root  uint32
	nodes Array[rankNode] // indexed by slot
	count int
	Steps uint64 // nodes visited so far; a test asserts an upper bound
}

// Priority orders slots: by Class, then by At, then by ID, which is unique.
type Priority struct {
	At, ID uint64
	Class  uint8
}

type rankNode struct {
	rank        Priority
	left, right uint32
}

func (a Priority) Before(b Priority) bool {
	if a.Class != b.Class {
		return a.Class < b.Class
	}
	if a.At != b.At {
		return a.At < b.At
	}
	return a.ID < b.ID
}

// weight returns a pseudo-random heap key for the treap. No node has a greater weight than its parent.
func (a Priority) weight() uint64 { return mix(a.ID^0x9E37_79B9_7F4A_7C15, 0xD6E8_FEB8_6659_FD93) }

// Add inserts a slot with the given priority.
func (r *PriorityQueue) Add(slot uint32, at Priority) {
	if int(slot) >= r.nodes.Len() {
		r.nodes.Grow(int(slot) + 1)
	}
	*r.nodes.Edit(slot) = rankNode{rank: at}
	// Go down to the first node that is lighter than the new one, and split its subtree into the new node's children.
	place := &r.root
	for *place != 0 && r.nodes.At(*place).rank.weight() >= at.weight() {
		r.Steps++
		if n := r.nodes.Edit(*place); at.Before(n.rank) {
			place = &n.left
		} else {
			place = &n.right
		}
	}
	left, right := r.split(*place, at)
	*place = slot
	n := r.nodes.Edit(slot)
	n.left, n.right = left, right
	r.count++
}

// Remove removes a slot. at must be the priority with which it was added.
func (r *PriorityQueue) Remove(slot uint32, at Priority) {
	place := &r.root
	for *place != slot {
		r.Steps++
		if *place == 0 {
			invariant.Fail("slot %d is dropped from a ranking and is not in it", slot)
		}
		if n := r.nodes.Edit(*place); at.Before(n.rank) {
			place = &n.left
		} else {
			place = &n.right
		}
	}
	n := *r.nodes.At(slot)
	*place = r.join(n.left, n.right)
	*r.nodes.Edit(slot) = rankNode{}
	r.count--
}

// split divides a subtree in two: the nodes that sort before the given priority, and the rest.
func (r *PriorityQueue) split(tree uint32, at Priority) (before, after uint32) {
	if tree == 0 {
		return 0, 0
	}
	r.Steps++
	n := r.nodes.Edit(tree)
	if n.rank.Before(at) {
		n.right, after = r.split(n.right, at)
		return tree, after
	}
	before, n.left = r.split(n.left, at)
	return before, tree
}

// join merges two trees; all nodes of the first are before those of the second.
func (r *PriorityQueue) join(before, after uint32) uint32 {
	if before == 0 || after == 0 {
		return before + after
	}
	r.Steps++
	if b, a := r.nodes.Edit(before), r.nodes.Edit(after); b.rank.weight() >= a.rank.weight() {
		b.right = r.join(b.right, after)
		return before
	} else {
		a.left = r.join(before, a.left)
		return after
	}
}

// All yields the slots in order until yield returns false.
func (r *PriorityQueue) All(yield func(slot uint32) bool) { r.walk(r.root, yield) }

func (r *PriorityQueue) walk(tree uint32, yield func(uint32) bool) bool {
	if tree == 0 {
		return true
	}
	n := r.nodes.At(tree)
	return r.walk(n.left, yield) && yield(tree) && r.walk(n.right, yield)
}

// Len returns the number of slots.
func (r *PriorityQueue) Len() int { return r.count }
