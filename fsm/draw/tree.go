package draw

// Tree is the Merkle tree of one batch of visitors. It keeps the hashes of all levels, so that Path needs no further
// hashing. A node without a sibling moves up a level unchanged.
type Tree struct{ levels [][]Hash }

// NewTree builds a tree from one or more leaves. The caller must not modify the slice afterwards.
func NewTree(leaves []Hash) *Tree {
	t := &Tree{levels: [][]Hash{leaves}}
	for level := leaves; len(level) > 1; {
		above := make([]Hash, 0, (len(level)+1)/2)
		for i := 0; i+1 < len(level); i += 2 {
			above = append(above, Root(level[i:i+2]))
		}
		if len(level)%2 == 1 {
			above = append(above, level[len(level)-1])
		}
		t.levels = append(t.levels, above)
		level = above
	}
	return t
}

// Root returns the root of the tree.
func (t *Tree) Root() Hash { return t.levels[len(t.levels)-1][0] }

// Path returns the hashes that lead from a leaf to the root.
func (t *Tree) Path(index int) []Hash {
	var path []Hash
	for _, level := range t.levels[:len(t.levels)-1] {
		if neighbour := index ^ 1; neighbour < len(level) {
			path = append(path, level[neighbour])
		}
		index /= 2
	}
	return path
}
