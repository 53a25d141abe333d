package draw_test

import (
	"encoding/hex"
	"math/big"
	"testing"

	"github.com/cloudflare/circl/ecc/bls12381"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// quicknetRounds maps round numbers to real signatures (in hex), as published by the drand randomness beacon.
var quicknetRounds = map[uint64]string{
	1000:       "b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39",
	1001:       "b33bf3667cbd5a82de3a24b4e0e9fe5513cc1a0e840368c6e31f5fcfa79bea03f73896b25883abf2853d10337fb8fa41",
	33_721_081: "88e58caf24879ebe0263177e9c01b6b94b2265d2a5306e1d4b8206ba20ee7f3c759c39f3b8cb86b4aa396f5772738fed",
}

func quicknetRound(t testing.TB, number uint64, signature string) *holdfast.BeaconRound {
	t.Helper()
	raw, err := hex.DecodeString(signature)
	must(t, err)
	r := &holdfast.BeaconRound{Round: number}
	copy(r.Signature[:], raw)
	return r
}

func TestRecordedRoundsOfQuicknetAreValid(t *testing.T) {
	b := holdfast.Quicknet()
	for number, signature := range quicknetRounds {
		if r := quicknetRound(t, number, signature); !draw.ValidRound(&b, r) {
			t.Errorf("round %d is refused", number)
		}
	}
	if at := b.RoundTimeMs(1000); at != 1_692_806_364_000 || b.RoundAfter(at-1) != 1000 || b.RoundAfter(at) != 1001 {
		t.Errorf("round 1000 is published at %d", at)
	}
}

// The draw is seeded with a signature from a public randomness beacon. Only the exact published bytes may be accepted.
// Otherwise the sender could influence the draw by choosing among several variants.
func TestForgedRoundsOfQuicknetAreRefused(t *testing.T) {
	b := holdfast.Quicknet()
	right := quicknetRounds[1000]
	for name, change := range map[string]func(*holdfast.BeaconRound){
		"another round":         func(r *holdfast.BeaconRound) { r.Round++ },
		"no round":              func(r *holdfast.BeaconRound) { r.Round = 0 },
		"the negative point":    func(r *holdfast.BeaconRound) { r.Signature[0] ^= 0x20 },
		"a changed byte":        func(r *holdfast.BeaconRound) { r.Signature[47] ^= 1 },
		"a byte after the end":  func(r *holdfast.BeaconRound) { r.Signature[48] = 1 },
		"a previous signature":  func(r *holdfast.BeaconRound) { r.Previous[0] = 1 },
		"the point at infinity": func(r *holdfast.BeaconRound) { r.Signature = [64]byte{0xc0} },
		"no signature":          func(r *holdfast.BeaconRound) { r.Signature = [64]byte{} },
	} {
		r := quicknetRound(t, 1000, right)
		change(r)
		if draw.ValidRound(&b, r) {
			t.Errorf("%s is accepted", name)
		}
	}
}

// Coordinates are taken modulo the field order, so x and x + order describe the same curve point. The BLS library must
// reject the second form. Otherwise the randomness beacon's signature would have two valid encodings, and the draw two
// possible results.
func TestPointsHaveOneEncoding(t *testing.T) {
	order, _ := new(
		big.Int).SetString("1a0111ea397fe69a4b1ba7b6434bacd764774b84f38512bf6730d2a0f6b0f6241eabfffeb153ffffb9feffffffffaaab", 16)
	for p := bls12381.G1Generator(); ; p.Add(p, bls12381.G1Generator()) {
		text := p.BytesCompressed()
		flags := text[0] & 0xe0
		text[0] &= 0x1f
		x := new(big.Int).SetBytes(text)
		if x.Add(x, order).BitLen() > 381 {
			continue // x + order does not fit into the encoding; try the next point
		}
		x.FillBytes(text)
		text[0] |= flags
		if new(bls12381.G1).SetBytes(text) == nil {
			t.Errorf("%x is accepted", text)
		}
		return
	}
}

func TestDrawWithQuicknetCanBeVerified(t *testing.T) {
	// Entries to the draw close one second before the beacon publishes round 1000, so the draw must use that round.
	secret := holdfast.QueueSecret{1, 2, 3}
	at := int64(1_692_806_363_000)
	round := quicknetRound(t, 1000, quicknetRounds[1000])
	r := &draw.Record{
		Format:     draw.Format,
		Event:      event,
		Commitment: draw.Commitment(event, secret),
		Beacon:     holdfast.Quicknet(),
		FallbackMs: 600_000,
		OpenedMs:   at - 1000,
		FrozenMs:   at,
		Chain:      draw.EmptyChain(event),
		Drawn:      true,
		DrawnMs:    at + 2000,
		Secret:     draw.RevealedSecret(secret),
		Round:      round,
	}
	r.Seed = draw.Seed(secret, r.Chain, 0, round)
	must(t, draw.Verify(r))
	text, err := r.MarshalJSON()
	must(t, err)
	var again draw.Record
	if err := again.UnmarshalJSON(text); err != nil || draw.Verify(&again) != nil || *again.Round != *round ||
		again.Beacon != r.Beacon {
		t.Errorf("read again as %+v, %v", again, err)
	}
	r.Round = quicknetRound(t, 1001, quicknetRounds[1001])
	r.Seed = draw.Seed(secret, r.Chain, 0, r.Round)
	if draw.Verify(r) == nil {
		t.Error("a later round is accepted")
	}
	// The draw must use the beacon's first round after entries closed. Shift the start time to make that round 1001.
	r.Beacon.GenesisMs -= 3000
	if draw.Verify(r) == nil {
		t.Error("other times are accepted")
	}
}

func BenchmarkQuicknetRound(b *testing.B) {
	beacon := holdfast.Quicknet()
	r := quicknetRound(b, 1000, quicknetRounds[1000])
	for b.Loop() {
		draw.ValidRound(&beacon, r)
	}
}
