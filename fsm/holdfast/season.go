package holdfast

import (
	"iter"
	"math/bits"
)

// GameIndex is the position of a game in a season. Games are in the order in which they joined it, not in that of time.
// Once the season has a hold or an order, no game changes its position.
type GameIndex uint8

// GamesMax limits the games of a season.
const GamesMax = 128

// GameSet is a set of the games of one season. The zero value is empty.
type GameSet [GamesMax / 64]uint64

// Has reports whether the game is in the set.
func (s GameSet) Has(g GameIndex) bool { return g < GamesMax && s[g/64]>>(g%64)&1 != 0 }

// With returns the set with a game, which must be below GamesMax.
func (s GameSet) With(g GameIndex) GameSet {
	s[g/64] |= 1 << (g % 64)
	return s
}

// Without returns the set without a game, which must be below GamesMax.
func (s GameSet) Without(g GameIndex) GameSet { return s.Minus(GameSet{}.With(g)) }

// Minus returns the games that are not in the other set.
func (s GameSet) Minus(other GameSet) GameSet { return GameSet{s[0] &^ other[0], s[1] &^ other[1]} }

// And returns the games that are in both sets.
func (s GameSet) And(other GameSet) GameSet { return GameSet{s[0] & other[0], s[1] & other[1]} }

// Or returns the games that are in either set.
func (s GameSet) Or(other GameSet) GameSet { return GameSet{s[0] | other[0], s[1] | other[1]} }

// IsEmpty reports whether the set has no game.
func (s GameSet) IsEmpty() bool { return s == GameSet{} }

// Len returns the number of games.
func (s GameSet) Len() int { return bits.OnesCount64(s[0]) + bits.OnesCount64(s[1]) }

// All yields the games by rising index.
func (s GameSet) All() iter.Seq[GameIndex] {
	return func(yield func(GameIndex) bool) {
		for i, word := range s {
			for ; word != 0; word &= word - 1 {
				if !yield(GameIndex(64*i + bits.TrailingZeros64(word))) {
					return
				}
			}
		}
	}
}

// SeasonTicket says for which games a ticket of a season is.
type SeasonTicket struct {
	// Number counts the season's tickets and add-ons from 0, in the order of sale.
	Number uint32 `cbor:",omitzero"`
	// Games are those that had not begun when it was reserved, and those that were added later. A game stays in the set
	// when it is cancelled or detached.
	Games GameSet
	// Detached is the part of Games for which it was replaced by a ticket of that game.
	Detached GameSet `cbor:",omitzero"`
	// SharesMinor splits its price after any discount, in minor units, by GameIndex. A game that was added later has 0.
	SharesMinor []int64 `cbor:",omitempty"`
}

// Admits reports whether the ticket is for a game. Ticket.Status says whether it is valid.
func (t *SeasonTicket) Admits(g GameIndex) bool { return t.Games.Minus(t.Detached).Has(g) }
