package fsm

import (
	"math"
	"math/bits"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// ticketSet is a set of tickets of one order. Bit i stands for the ticket with the index i, whose number is i+1. There is a bit
// for every holdfast.TicketNumber.
type ticketSet [4]uint64

var (
	noTickets   ticketSet
	everyTicket = ticketSet{math.MaxUint64, math.MaxUint64, math.MaxUint64, math.MaxUint64}
)

// ticketAt returns the set of the one ticket with this index.
func ticketAt[T ~int | ~uint8](index T) (set ticketSet) {
	set[index/64] = 1 << (index % 64)
	return set
}

func (set ticketSet) has(index int) bool { return set[index/64]>>(index%64)&1 != 0 }

func (set ticketSet) isEmpty() bool { return set[0]|set[1]|set[2]|set[3] == 0 }

func (set ticketSet) overlaps(other ticketSet) bool { return !set.among(other).isEmpty() }

func (set *ticketSet) add(more ticketSet) { *set = set.with(more) }

// with returns the union.
func (set ticketSet) with(other ticketSet) ticketSet {
	return ticketSet{set[0] | other[0], set[1] | other[1], set[2] | other[2], set[3] | other[3]}
}

// among returns the intersection.
func (set ticketSet) among(other ticketSet) ticketSet {
	return ticketSet{set[0] & other[0], set[1] & other[1], set[2] & other[2], set[3] & other[3]}
}

func (set ticketSet) without(other ticketSet) ticketSet {
	return ticketSet{set[0] &^ other[0], set[1] &^ other[1], set[2] &^ other[2], set[3] &^ other[3]}
}

// differing returns the tickets that are in only one of the two sets.
func (set ticketSet) differing(other ticketSet) ticketSet {
	return set.with(other).without(set.among(other))
}

func (set ticketSet) count() (n int) {
	for _, word := range set {
		n += bits.OnesCount64(word)
	}
	return n
}

// numbers returns the numbers of the tickets in rising order.
func (set ticketSet) numbers() (all []holdfast.TicketNumber) {
	for i, word := range set {
		for ; word != 0; word &= word - 1 {
			all = append(all, holdfast.TicketNumber(64*i+bits.TrailingZeros64(word)+1))
		}
	}
	return all
}

func (set *ticketSet) field(c *wire.Codec, n wire.Number) {
	if !set.isEmpty() || c.At(n) {
		c.Words(n, set[:])
	}
}
