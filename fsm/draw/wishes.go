package draw

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// WishBallot is the public record of the ballot that gives a renewal's unclaimed seats to holders who wish for a better place. Decode its
// JSON, and call Verify. These are the steps:
//
//  1. The digest is SHA-256 of 07, and then of these numbers as uint64: the event, the round, the number of blocks; for each block its
//     section, tier, number of seats and the seats; for each wish its id, count, own section and three places.
//  2. The seed is Seed of the secret, the digest, the number of wishes and the round's signature. The secret is zero if there is a round.
//  3. Step i, from 0, exchanges the wish at i with the one at i + partner × (n - i), where partner is the first result of ShuffleStep.
//     It is then the turn of the wish at i.
//  4. For one place after the other, the wish looks for the first block of that section or tier that has enough seats left and is not in
//     its own section. It wins the first of those seats. If there is no such block, it loses.
type WishBallot struct {
	Event  uint32  `cbor:"1,keyasint,omitzero" json:"event"`
	Round  uint64  `cbor:"2,keyasint,omitzero" json:"round"` // of quicknet; 0 without a beacon
	Blocks []Block `cbor:"3,keyasint,omitempty" json:"blocks"`
	Wishes []Wish  `cbor:"4,keyasint,omitempty" json:"wishes"`
	Digest Hex     `cbor:"5,keyasint,omitempty" json:"digest"`

	// The draw adds the next three.
	Signature Hex     `cbor:"6,keyasint,omitempty" json:"signature,omitempty"`
	Secret    Hex     `cbor:"7,keyasint,omitempty" json:"secret,omitempty"`
	Awards    []Award `cbor:"8,keyasint,omitempty" json:"awards,omitempty"` // in the order of their turns

	Names map[holdfast.Place]string `cbor:"-" json:"names,omitempty"` // only for people to read
}

// A Block has unclaimed seats that are side by side, or standing places of one section.
type Block struct {
	Section holdfast.Place       `cbor:"1,keyasint,omitzero" json:"section"`
	Tier    holdfast.Place       `cbor:"2,keyasint,omitzero" json:"tier"`
	Seats   []holdfast.SeatIndex `cbor:"3,keyasint,omitempty" json:"seats"`
}

// A Wish is the entry of one order, whose tickets stay together.
type Wish struct {
	ID     uint64          `cbor:"1,keyasint,omitzero" json:"id,string"` // see WishID
	Count  uint8           `cbor:"2,keyasint,omitzero" json:"count"`
	Own    holdfast.Place  `cbor:"3,keyasint,omitzero" json:"own"`
	Places holdfast.Places `cbor:"4,keyasint,omitzero" json:"places"`
}

// An Award has the seats that a wish has won.
type Award struct {
	Wish  uint32               `cbor:"1,keyasint,omitzero" json:"wish"` // an index of Wishes
	Seats []holdfast.SeatIndex `cbor:"2,keyasint,omitempty" json:"seats"`
}

// Hex is bytes that are hexadecimal in JSON.
type Hex []byte

// MarshalText implements encoding.TextMarshaler.
func (h Hex) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *Hex) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode(nil, text)
	return err
}

// WishID returns what stands in the record for the wish of a first right. It does not reveal the ticket.
func WishID(ticket holdfast.TicketID) uint64 {
	input := [2 + len(ticket.Order)]byte{tagWish, byte(ticket.Number)}
	copy(input[2:], ticket.Order[:])
	hash := sha256.Sum256(input[:])
	return binary.BigEndian.Uint64(hash[:])
}

// ComputeDigest is step 1.
func (b *WishBallot) ComputeDigest() Hex {
	input := []byte{tagWishBallot}
	add := func(numbers ...uint64) {
		for _, n := range numbers {
			input = binary.BigEndian.AppendUint64(input, n)
		}
	}
	add(uint64(b.Event), b.Round, uint64(len(b.Blocks)))
	for _, block := range b.Blocks {
		add(uint64(block.Section), uint64(block.Tier), uint64(len(block.Seats)))
		for _, seat := range block.Seats {
			add(uint64(seat))
		}
	}
	for _, w := range b.Wishes {
		add(w.ID, uint64(w.Count), uint64(w.Own))
		for _, place := range w.Places {
			add(uint64(place))
		}
	}
	digest := sha256.Sum256(input)
	return digest[:]
}

// IsDrawn reports whether the record has its randomness.
func (b *WishBallot) IsDrawn() bool { return len(b.Signature)+len(b.Secret) > 0 }

func (b *WishBallot) round() *holdfast.BeaconRound {
	if b.Round == 0 {
		return nil
	}
	round := &holdfast.BeaconRound{Round: b.Round}
	copy(round.Signature[:], b.Signature)
	return round
}

// ComputeAwards is steps 2 to 4.
func (b *WishBallot) ComputeAwards() (awards []Award) {
	var secret holdfast.QueueSecret
	var digest Hash
	copy(secret[:], b.Secret)
	copy(digest[:], b.Digest)
	count := uint32(len(b.Wishes))
	seed := Seed(secret, digest, count, b.round())
	order := make([]uint32, count)
	for i := range count {
		order[i] = i
	}
	pool := newSeatPool(b.Blocks)
	for i := range count {
		partner, _ := ShuffleStep(&seed, i)
		j := i + partner.Of(count-i)
		order[i], order[j] = order[j], order[i]
		if seats := pool.take(&b.Wishes[order[i]]); len(seats) > 0 {
			awards = append(awards, Award{Wish: order[i], Seats: seats})
		}
	}
	return awards
}

// A seatPool has the seats that nobody has won yet.
type seatPool struct {
	left  []Block
	ofOne map[holdfast.Place][]int // indexes of left
	// passed counts the blocks of a place that were of no use to a search. They stay so, because blocks only shrink.
	passed map[seatSearch]int
}

type seatSearch struct {
	place, own holdfast.Place
	count      uint8
}

func newSeatPool(blocks []Block) *seatPool {
	p := &seatPool{left: slices.Clone(blocks), ofOne: map[holdfast.Place][]int{}, passed: map[seatSearch]int{}}
	for i, block := range blocks {
		p.ofOne[block.Section] = append(p.ofOne[block.Section], i)
		p.ofOne[block.Tier] = append(p.ofOne[block.Tier], i)
	}
	return p
}

func (p *seatPool) take(w *Wish) []holdfast.SeatIndex {
	for _, place := range w.Places {
		search := seatSearch{place, w.Own, w.Count}
		rest := p.ofOne[place][p.passed[search]:]
		at := slices.IndexFunc(rest, func(i int) bool { return len(p.left[i].Seats) >= int(w.Count) && p.left[i].Section != w.Own })
		if at < 0 {
			p.passed[search] += len(rest)
			continue
		}
		p.passed[search] += at
		block := &p.left[rest[at]]
		seats := block.Seats[:w.Count:w.Count]
		block.Seats = block.Seats[w.Count:]
		return seats
	}
	return nil
}

// Verify checks that the awards follow from the blocks, the wishes and the randomness. Compare the digest with the one that was shown
// before the round was published. Without a beacon, the site has chosen the randomness.
func (b *WishBallot) Verify() error {
	beacon := holdfast.Quicknet()
	isSame := func(x, y Award) bool { return x.Wish == y.Wish && slices.Equal(x.Seats, y.Seats) }
	switch {
	case !bytes.Equal(b.Digest, b.ComputeDigest()):
		return errors.New("the digest is not that of the blocks and wishes")
	case !b.IsDrawn():
		return errors.New("the ballot is not drawn")
	case b.Round != 0 && (len(b.Secret) > 0 || !ValidRound(&beacon, b.round())):
		return errors.New("the randomness is not that of the beacon's round")
	case !slices.EqualFunc(b.Awards, b.ComputeAwards(), isSame):
		return errors.New("the awards are not those of the draw")
	}
	return nil
}
