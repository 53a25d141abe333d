package queue

import "github.com/holdfast-db/holdfast/fsm/draw"

// merkleTree is the Merkle tree of one batch of joins. It keeps all levels, so that proofs need no further hashing. As
// in package draw, a node without a sibling moves up a level unchanged.
type merkleTree struct{ levels [][]draw.Hash }

func newMerkleTree(leaves []draw.Hash) *merkleTree {
	t := &merkleTree{levels: [][]draw.Hash{leaves}}
	for level := leaves; len(level) > 1; {
		above := make([]draw.Hash, 0, (len(level)+1)/2)
		for i := 0; i+1 < len(level); i += 2 {
			above = append(above, draw.Root(level[i:i+2]))
		}
		if len(level)%2 == 1 {
			above = append(above, level[len(level)-1])
		}
		t.levels = append(t.levels, above)
		level = above
	}
	return t
}

func (t *merkleTree) root() draw.Hash { return t.levels[len(t.levels)-1][0] }

// path returns the hashes that lead from a leaf to the root.
func (t *merkleTree) path(index int) []draw.Hash {
	var path []draw.Hash
	for _, level := range t.levels[:len(t.levels)-1] {
		if neighbour := index ^ 1; neighbour < len(level) {
			path = append(path, level[neighbour])
		}
		index /= 2
	}
	return path
}
