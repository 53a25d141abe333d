package ballot

// This file checks the beacon's round, and puts the entries in order.

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

type beacon struct {
	Kind      string `json:"kind"`
	GenesisMs int64  `json:"genesis_ms"`
	PeriodMs  uint32 `json:"period_ms"`
	PublicKey string `json:"public_key"`

	signer holdfast.Beacon // set by check
}

func (b *beacon) check(in *reader) error {
	switch b.Kind {
	case BeaconQuicknet:
		b.signer = holdfast.Quicknet()
		// With other times, a round that is long known could pass for one after the seal.
		if b.GenesisMs != b.signer.GenesisMs || b.PeriodMs != b.signer.PeriodMs || b.PublicKey != "" {
			return in.fail("ballot.beacon", "quicknet has other times, and a fixed key")
		}
	case BeaconChain:
		b.signer.Kind = holdfast.BeaconChain
		if !decodeHex(b.signer.PublicKey[:], b.PublicKey) {
			return in.fail("ballot.beacon.public_key", "expected 32 bytes in hex")
		}
		if !isTime(b.GenesisMs) || b.PeriodMs == 0 {
			return in.fail("ballot.beacon", "it needs genesis_ms and period_ms")
		}
	default:
		return in.fail("ballot.beacon.kind", "this program does not know %.40q", b.Kind)
	}
	return nil
}

// roundAfter returns the first round after a time, or 0 if b is nil.
func (b *beacon) roundAfter(ms int64) uint64 {
	switch {
	case b == nil:
		return 0
	case ms < b.GenesisMs:
		return 1
	}
	return uint64(ms-b.GenesisMs)/uint64(b.PeriodMs) + 2
}

type drawLine struct {
	Secret    string `json:"secret"`
	Previous  string `json:"previous"`
	Signature string `json:"signature"`
}

// readSeed reads and checks the draw line, and returns the seed of the shuffle.
func (s *sealed) readSeed(in *reader) ([]byte, error) {
	var line drawLine
	if err := in.read("draw", &line); err != nil {
		return nil, err
	}
	var secret [32]byte
	var signature []byte
	switch {
	case s.ballot.Beacon != nil:
		round, err := s.ballot.Beacon.signedRound(in, s.seal.Round, &line)
		if err != nil {
			return nil, err
		}
		signature = round.Signature[:]
	case line.Signature != "" || line.Previous != "":
		return nil, in.fail("draw.signature", "the ballot has no beacon")
	case !decodeHex(secret[:], line.Secret):
		return nil, in.fail("draw.secret", "expected 32 bytes in hex")
	}
	mac := hmac.New(sha256.New, secret[:])
	mac.Write(s.digest)
	mac.Write(binary.BigEndian.AppendUint32(nil, uint32(len(s.entries))))
	mac.Write(signature)
	return mac.Sum(nil), nil
}

func (b *beacon) signedRound(in *reader, number uint64, line *drawLine) (*holdfast.BeaconRound, error) {
	round := &holdfast.BeaconRound{Round: number}
	previous := round.Previous[:]
	signature := round.Signature[:]
	if b.Kind == BeaconQuicknet {
		previous = nil
		signature = signature[:draw.QuicknetSignatureBytes]
	}
	switch {
	case line.Secret != "":
		return nil, in.fail("draw.secret", "a ballot with a beacon has none: it would let the operator choose the order")
	case !decodeHex(previous, line.Previous):
		return nil, in.fail("draw.previous", "expected %d bytes in hex", len(previous))
	case !decodeHex(signature, line.Signature):
		return nil, in.fail("draw.signature", "expected %d bytes in hex", len(signature))
	case !draw.ValidRound(&b.signer, round):
		return nil, in.fail("draw.signature", "it is not the beacon's signature of round %d", number)
	}
	return round, nil
}

// shuffle is the Fisher–Yates shuffle, which puts deferred entries at the end. It returns how many those are.
func (s *sealed) shuffle(seed []byte) (deferred int) {
	list := s.entries
	var input [sha256.Size + 4]byte
	copy(input[:], seed)
	front := 0
	back := len(list)
	for step := range list {
		binary.BigEndian.PutUint32(input[sha256.Size:], uint32(step))
		sum := sha256.Sum256(input[:])
		offset, _ := bits.Mul64(binary.BigEndian.Uint64(sum[:]), uint64(back-front))
		j := front + int(offset)
		entries := uint64(s.crowds[list[j].Network])
		lot, _ := bits.Mul64(binary.BigEndian.Uint64(sum[8:]), entries)
		if entries > 0 && lot >= weight(entries, uint64(s.seal.Networks)) {
			back--
			list[back], list[j] = list[j], list[back]
		} else {
			list[front], list[j] = list[j], list[front]
			front++
		}
	}
	return len(list) - back
}

// weight returns how many of a network's entries take part on equal terms.
func weight(entries, networks uint64) uint64 {
	if entries <= 8 || networks <= 1 {
		return entries
	}
	bound := max(8, min((networks+1)/2, 64), networks/100)
	if entries > 2*networks {
		bound = max(1, bound*4*networks*networks/(entries*entries))
	}
	return min(entries, bound)
}

// networkLimits returns for each date the most tickets that a numbered network can win, or nil if there is no limit.
func (s *sealed) networkLimits() (limits []int) {
	if s.ballot.Format < 3 || s.seal.Networks == 0 {
		return nil
	}
	ofNetwork := map[uint32]int{}
	ofRequest := map[*request]int{} // of the other entries
	for _, e := range s.entries {
		switch {
		case e.Excluded:
		case e.Network != 0:
			ofNetwork[e.Network] += e.Wish.ticketCount()
		default:
			ofRequest[e.request] += e.Wish.ticketCount()
		}
	}
	onAnyDate := 0
	onDate := map[uint32]int{}
	for r, tickets := range ofRequest {
		if r.Wish.OrAnyDate {
			onAnyDate += tickets
			continue
		}
		for _, event := range slices.Compact(slices.Sorted(slices.Values(r.Wish.Dates))) {
			onDate[event] += tickets
		}
	}
	for _, d := range s.dates {
		seats := d.freeSeatsOfPool0()
		share := max(seats/4, d.PerOrder)
		spare := seats - onAnyDate - onDate[d.Event]
		for _, tickets := range ofNetwork {
			if spare <= 0 {
				break
			}
			spare -= min(tickets, share)
		}
		limits = append(limits, share+max(spare, 0))
	}
	return limits
}

func (d *date) freeSeatsOfPool0() (seats int) {
	for _, section := range d.Sections {
		for _, row := range section.Rows {
			for _, seat := range row.seats {
				if seat.Free && seat.Pool == 0 {
					seats++
				}
			}
		}
	}
	return seats
}
