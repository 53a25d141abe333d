// Package draw computes the draw, the lottery that puts the visitors of a waiting room in random order, and lets anyone
// verify it. Before visitors join, the shard publishes the hash of a secret, the "commitment". At a cut-off time, the
// list of participants is frozen. The order is then computed from the secret and the participants' keys, and the secret
// is published. Optionally, the draw also uses a value from a "beacon": a public service, such as drand's quicknet,
// that publishes a signed random value (a "round") at fixed intervals. docs/concepts/fairness.md explains what this proves.
//
// Visitors join in batches. The shard stores three values for each batch: the queue number of its first visitor (base),
// how many visitors it has (count), and the root of a Merkle tree of their keys. A running hash over all batches, the
// "chain", identifies the list of participants. N is the number of participants.
//
// All hashes are SHA-256 or HMAC-SHA-256, which browsers provide. Integers are big-endian; | joins values:
//
//	leaf(key)            SHA-256( 00 | event uint32 | key [32] )
//	node(left, right)    SHA-256( 01 | left | right )
//	empty chain          SHA-256( 02 | event uint32 )
//	extended chain       SHA-256( 03 | previous chain | base uint32 | count uint32 | root )
//	final chain          SHA-256( 06 | chain | networks uint32 | for each crowded network: id [8] | entries uint32 |
//	                     1 if it is banned, else 0 ); without a crowded network, the chain stays as it is
//	commitment           SHA-256( 04 | event uint32 | secret [32] )
//	seed                 HMAC( secret, chain | N uint32 | beacon's signature [64], if one was used )
//	lot(key)             the first 8 bytes of HMAC( seed, key )
//	position(key)        lot times (N - D), divided by 2^64
//
// A network with n entries and a smaller weight w is "crowded": see NetworkWeight. D is the sum of n - w over those networks.
// For an entry of one, let lot times n be high × 2^64 + low. If high is below w, the position is low × (N - D) / 2^64.
// Otherwise the entry is "deferred", to N - D + low × D / 2^64.
//
// The Merkle tree is that of RFC 6962, section 2.1: in a tree of n leaves, the size of the left subtree is the largest
// power of two below n.
//
// A signature from drand's quicknet is 48 bytes long and is padded with zeros to 64.
//
// The package has no state and no clock. It depends on package holdfast, the standard library, and circl for the
// signatures of quicknet.
package draw

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Hash is a SHA-256 hash.
type Hash = [32]byte

// Domain separation tags: the first byte of each hash input, so that one kind of hash cannot pass for another.
const (
	tagLeaf       = 0
	tagNode       = 1
	tagNoBatches  = 2
	tagBatch      = 3
	tagCommitment = 4
	tagEntry      = 5
	tagWeights    = 6
	tagWishBallot = 7
	tagWish       = 8
)

// Leaf returns the Merkle leaf hash of a visitor's queue key.
func Leaf(event holdfast.EventID, key holdfast.QueueKey) Hash {
	b := binary.BigEndian.AppendUint32([]byte{tagLeaf}, uint32(event))
	return sha256.Sum256(append(b, key[:]...))
}

func innerNode(left, right *Hash) Hash {
	b := append(make([]byte, 0, 65), tagNode)
	b = append(b, left[:]...)
	return sha256.Sum256(append(b, right[:]...))
}

// Root returns the root hash of the Merkle tree over the given leaves. There must be at least one leaf.
func Root(leaves []Hash) Hash {
	if len(leaves) == 1 {
		return leaves[0]
	}
	k := leftSubtreeSize(len(leaves))
	left := Root(leaves[:k])
	right := Root(leaves[k:])
	return innerNode(&left, &right)
}

// Path returns the Merkle proof for leaves[index]: the sibling hashes from that leaf up to the root.
func Path(leaves []Hash, index int) []Hash {
	if len(leaves) == 1 {
		return nil
	}
	k := leftSubtreeSize(len(leaves))
	if index < k {
		return append(Path(leaves[:k], index), Root(leaves[k:]))
	}
	return append(Path(leaves[k:], index-k), Root(leaves[:k]))
}

// leftSubtreeSize returns the number of leaves in the left subtree of n leaves: the largest power of two below n.
func leftSubtreeSize(n int) int { return 1 << (bits.Len(uint(n-1)) - 1) }

// VerifyPath verifies a Merkle proof. It reports whether path proves that leaf is at the given index in the tree with
// this root. count is the tree's number of leaves.
func VerifyPath(root Hash, count, index uint32, leaf Hash, path []Hash) bool {
	if index >= count {
		return false
	}
	hash := leaf
	// Indexes of the current node and of the last node on its level.
	at := index
	last := count - 1
	for i := range path {
		if last == 0 {
			return false // the root is reached, but the path has hashes left
		}
		if at&1 == 1 || at == last {
			hash = innerNode(&path[i], &hash)
			for at&1 == 0 && at != 0 { // skip the levels on which the rightmost node has no sibling
				at = at >> 1
				last = last >> 1
			}
		} else {
			hash = innerNode(&hash, &path[i])
		}
		at = at >> 1
		last = last >> 1
	}
	return last == 0 && hash == root
}

// PathRoot returns the root to which a Merkle proof leads from the leaf at the given index. It needs no count of leaves:
// near the right edge of a tree, a path has only as many hashes left as the index has set bits, and all are on the left.
func PathRoot(index uint32, leaf Hash, path []Hash) Hash {
	hash := leaf
	onEdge := false
	for i := range path {
		if onEdge = onEdge || bits.OnesCount32(index) >= len(path)-i; onEdge || index&1 == 1 {
			hash = innerNode(&path[i], &hash)
		} else {
			hash = innerNode(&hash, &path[i])
		}
		index >>= 1
	}
	return hash
}

// JoinBatch is what the shard stores about the visitors that one command.JoinBatch added to the queue.
type JoinBatch struct {
	Base  holdfast.QueueNumber // queue number of the batch's first entry
	Count uint32               // number of visitors
	Root  Hash                 // root of the Merkle tree of the visitors' keys
}

// EmptyChain returns the initial value of a queue's hash chain, before any visitor has joined. ExtendChain then adds
// each batch of joining visitors to the chain.
func EmptyChain(event holdfast.EventID) Hash {
	return sha256.Sum256(binary.BigEndian.AppendUint32([]byte{tagNoBatches}, uint32(event)))
}

// ExtendChain adds a batch of visitors to the hash chain of queue joins, and returns the chain's new value.
func ExtendChain(chain Hash, batch *JoinBatch) Hash {
	b := append(make([]byte, 0, 80), tagBatch)
	b = append(b, chain[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(batch.Base))
	b = binary.BigEndian.AppendUint32(b, batch.Count)
	return sha256.Sum256(append(b, batch.Root[:]...))
}

// Commitment returns the hash of the draw's secret. It is published in advance, so that the secret cannot be swapped
// later.
func Commitment(event holdfast.EventID, secret holdfast.QueueSecret) Hash {
	b := binary.BigEndian.AppendUint32([]byte{tagCommitment}, uint32(event))
	return sha256.Sum256(append(b, secret[:]...))
}

// Seed returns the random seed that determines the queue order. chain is the hash of the list of visitors in the draw,
// and participants is their number. round is a public random value that was published only after the participants were
// fixed, or nil if the draw uses none.
func Seed(secret holdfast.QueueSecret, chain Hash, participants uint32, round *holdfast.BeaconRound) Hash {
	h := hmac.New(sha256.New, secret[:])
	h.Write(chain[:])
	h.Write(binary.BigEndian.AppendUint32(nil, participants))
	if round != nil {
		h.Write(round.Signature[:])
	}
	return Hash(h.Sum(nil))
}

// lotteryNumber returns the random number drawn for a visitor's key. Lower numbers come first in the queue.
func lotteryNumber(seed Hash, key holdfast.QueueKey) uint64 {
	h := hmac.New(sha256.New, seed[:])
	h.Write(key[:])
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// Position returns the position of a visitor whose network is not crowded. participants is the number of visitors who took part
// in the draw, and deferred is Weights.Deferred. They get random positions.
// For those who joined later, the position equals their queue number. Visitors may share a
// position, and then get their turn together.
func Position(
	seed Hash, participants, deferred uint32, number holdfast.QueueNumber, key holdfast.QueueKey,
) holdfast.QueuePosition {
	if uint32(number) >= participants {
		return holdfast.QueuePosition(number)
	}
	position, _ := bits.Mul64(lotteryNumber(seed, key), uint64(participants-deferred))
	return holdfast.QueuePosition(position)
}

// ShuffleStep returns the random numbers of one step of a ballot's Fisher–Yates shuffle, counting from 0. A ballot needs an order
// without ties, and can make this one step by step. See docs/reference/ballot-record.md.
func ShuffleStep(seed *Hash, step uint32) (partner, lot Fraction) {
	var input [len(seed) + 4]byte
	copy(input[:], seed[:])
	binary.BigEndian.PutUint32(input[len(seed):], step)
	random := sha256.Sum256(input[:])
	return Fraction(binary.BigEndian.Uint64(random[:])), Fraction(binary.BigEndian.Uint64(random[8:]))
}

// Fraction is a number from 0 to below 1, in units of 2^-64.
type Fraction uint64

// Of returns that fraction of n, rounded down.
func (f Fraction) Of(n uint32) uint32 {
	high, _ := bits.Mul64(uint64(f), uint64(n))
	return uint32(high)
}

// PublicEntryID returns what stands for a ballot's entry in the public record. It does not reveal the id, and so not the order
// that the entry may become.
func PublicEntryID(id holdfast.HoldID) [16]byte {
	input := [1 + len(id)]byte{tagEntry}
	copy(input[1:], id[:])
	hash := sha256.Sum256(input[:])
	return [16]byte(hash[:])
}

// SignedMessage returns the message that a randomness beacon of kind BeaconChain signs in a round: the hash of the
// previous round's signature and the round number.
func SignedMessage(round uint64, previous *[64]byte) Hash {
	return sha256.Sum256(binary.BigEndian.AppendUint64(append(make([]byte, 0, 72), previous[:]...), round))
}

// ValidRound reports whether r, a round of public randomness, is correctly signed by the beacon b.
func ValidRound(b *holdfast.Beacon, r *holdfast.BeaconRound) bool {
	switch {
	case r.Round == 0:
		return false
	case b.Kind == holdfast.BeaconQuicknet:
		return validQuicknetRound(r)
	case b.Kind != holdfast.BeaconChain:
		return false
	}
	message := SignedMessage(r.Round, &r.Previous)
	return ed25519.Verify(b.PublicKey[:], message[:], r.Signature[:])
}

// RoundFor returns which round of the public randomness beacon b seeds a draw. frozenMs is the cut-off time for joining
// the draw. The result is the configured round or the first one published after frozenMs, whichever is later, or 0 if
// there is no beacon.
func RoundFor(b *holdfast.Beacon, frozenMs int64) uint64 {
	if b.Kind == holdfast.BeaconNone {
		return 0
	}
	return max(b.Round, b.RoundAfter(frozenMs))
}
