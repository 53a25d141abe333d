package draw_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var rewrite = flag.Bool("rewrite", false,
	"write testdata/record.json again; pages written for the old format cannot read the new one")

const event holdfast.EventID = 7

func key(n int) holdfast.QueueKey { return sha256.Sum256(fmt.Appendf(nil, "key %d", n)) }

func keys(from, n int) (keys []holdfast.QueueKey) {
	for i := range n {
		keys = append(keys, key(from+i))
	}
	return keys
}

func leaves(keys []holdfast.QueueKey) (leaves []draw.Hash) {
	for _, k := range keys {
		leaves = append(leaves, draw.Leaf(event, k))
	}
	return leaves
}

// TestHashesAreWhatTheDocumentationSays builds the input of each hash manually, as the documentation specifies it, and
// compares the result with the package's hash.
func TestHashesAreWhatTheDocumentationSays(t *testing.T) {
	k := key(1)
	k2 := key(2)
	sum := func(parts ...[]byte) draw.Hash { return sha256.Sum256(bytes.Join(parts, nil)) }
	leaf := sum([]byte{0, 0, 0, 0, 7}, k[:])
	leaf2 := sum([]byte{0, 0, 0, 0, 7}, k2[:])
	if got := draw.Leaf(event, k); got != leaf {
		t.Errorf("the leaf hash differs: got %x, want %x", got, leaf)
	}
	root := sum([]byte{1}, leaf[:], leaf2[:])
	if draw.Root([]draw.Hash{leaf, leaf2}) != root || draw.Root([]draw.Hash{leaf}) != leaf {
		t.Errorf("the roots of two leaves and of one are %x and %x, want %x and %x",
			draw.Root([]draw.Hash{leaf, leaf2}), draw.Root([]draw.Hash{leaf}), root, leaf)
	}
	start := sum([]byte{2, 0, 0, 0, 7})
	chain := sum([]byte{3}, start[:], []byte{0, 0, 1, 0}, []byte{0, 0, 0, 2}, root[:])
	if draw.EmptyChain(event) != start ||
		draw.ExtendChain(start, &draw.JoinBatch{Base: 256, Count: 2, Root: root}) != chain {
		t.Errorf("the chain goes from %x to %x, want from %x to %x",
			draw.EmptyChain(event), draw.ExtendChain(start, &draw.JoinBatch{Base: 256, Count: 2, Root: root}), start, chain)
	}
	secret := holdfast.QueueSecret{9, 31: 8}
	if draw.Commitment(event, secret) != sum([]byte{4, 0, 0, 0, 7}, secret[:]) {
		t.Errorf("the commitment is %x, want %x", draw.Commitment(event, secret), sum([]byte{4, 0, 0, 0, 7}, secret[:]))
	}
	round := holdfast.BeaconRound{Round: 3, Signature: [64]byte{1}}
	mac := hmac.New(sha256.New, secret[:])
	mac.Write(slices.Concat(chain[:], []byte{0, 0, 2, 0}, round.Signature[:]))
	seed := draw.Hash(mac.Sum(nil))
	if got := draw.Seed(secret, chain, 512, &round); got != seed {
		t.Errorf("the seed differs: got %x, want %x", got, seed)
	}
	mac = hmac.New(sha256.New, seed[:])
	mac.Write(k[:])
	lot := new(big.Int).SetBytes(mac.Sum(nil)[:8])
	want := lot.Rsh(lot.Mul(lot, big.NewInt(512)), 64).Uint64()
	if got := draw.Position(seed, 512, 0, 3, k); uint64(got) != want {
		t.Errorf("position %d, want %d", got, want)
	}
	if got := draw.Position(seed, 512, 0, 512, k); got != 512 {
		t.Errorf("an entry after the cut-off has position %d instead of its own number", got)
	}
}

// A leaf's Merkle path must prove that the leaf is in its own tree, and must fail for any other root. The test covers
// trees with 1 to 70 leaves, and trees of the maximum size.
func TestEveryPathLeadsToTheRoot(t *testing.T) {
	sizes := []int{holdfast.JoinBatchEntriesMax - 1, holdfast.JoinBatchEntriesMax}
	for n := 1; n <= 70; n++ {
		sizes = append(sizes, n)
	}
	for _, n := range sizes {
		all := leaves(keys(0, n))
		root := draw.Root(all)
		step := max(1, n/40)
		for i := 0; i < n; i += step {
			path := draw.Path(all, i)
			if len(path) > holdfast.MerklePathMax {
				t.Fatalf("a path of %d hashes, want at most %v", len(path), holdfast.MerklePathMax)
			}
			if !draw.VerifyPath(root, uint32(n), uint32(i), all[i], path) {
				t.Fatalf("leaf %d of %d was not found", i, n)
			}
			for _, wrong := range []struct {
				count, index int
				leaf         draw.Hash
				path         []draw.Hash
			}{
				{n, (i + 1) % n, all[i], path}, {n, i, draw.Leaf(event+1, key(i)), path}, {n, i, all[i], append(slices.Clone(path), root)},
				{n, n, all[i], path}, {n, i, root, nil},
			} {
				if n > 1 && draw.VerifyPath(root, uint32(wrong.count), uint32(wrong.index), wrong.leaf, wrong.path) {
					t.Fatalf("leaf %d of %d: %+v was accepted", i, n, wrong)
				}
			}
			for at := range path {
				bent := slices.Clone(path)
				bent[at][0] ^= 1
				if draw.VerifyPath(root, uint32(n), uint32(i), all[i], bent) ||
					draw.VerifyPath(root, uint32(n), uint32(i), all[i], path[:at]) {
					t.Fatalf("leaf %d of %d was accepted with a wrong path", i, n)
				}
			}
		}
	}
}

// TestANodeIsNoLeaf: an inner node of the Merkle tree must not be accepted as a leaf. Otherwise one person could pose
// as the owner of all queue entries below that node.
func TestANodeIsNoLeaf(t *testing.T) {
	all := leaves(keys(0, 4))
	above := draw.Root(all[:2])
	if draw.Root([]draw.Hash{above, draw.Root(all[2:])}) != draw.Root(all) {
		t.Fatal("the tree was changed")
	}
	for n := range uint32(5) {
		for i := range uint32(2) {
			if n != 2 && draw.VerifyPath(draw.Root(all), n, i, above, []draw.Hash{draw.Root(all[2:])}) {
				t.Errorf("an inner node was accepted as leaf %d of %d", i, n)
			}
		}
	}
}

// TestPositionsAreUniform computes the queue positions of many keys, and applies a chi-square test for a uniform
// distribution. A fair draw exceeds the threshold of 103.4 (for 63 degrees of freedom) with a probability of 0.1 %. The
// seeds are fixed, so the test is not flaky.
func TestPositionsAreUniform(t *testing.T) {
	const (
		cohort = 50_000
		people = 20_000
		bins   = 64
	)
	for s := range 12 {
		seed := sha256.Sum256(fmt.Appendf(nil, "seed %d", s))
		var count [bins]float64
		for i := range people {
			p := draw.Position(seed, cohort, 0, holdfast.QueueNumber(i), key(i))
			if p >= cohort {
				t.Fatalf("position %d of %d", p, cohort)
			}
			count[uint64(p)*bins/cohort]++
		}
		chi := 0.0
		mean := float64(people) / bins
		for _, n := range count {
			chi += (n - mean) * (n - mean) / mean
		}
		if chi > 103.4 {
			t.Errorf("seed %d: chi-square %.1f", s, chi)
		}
	}
}

// TestArrivalDoesNotHelp: among the visitors who join before the draw's cut-off time, early arrivals get no better
// positions than late ones.
func TestArrivalDoesNotHelp(t *testing.T) {
	const (
		cohort = 2_000
		seeds  = 100
	)
	first := 0.0
	last := 0.0
	for s := range seeds {
		seed := sha256.Sum256(fmt.Appendf(nil, "seed %d", s))
		for i := range 100 {
			first += float64(draw.Position(seed, cohort, 0, holdfast.QueueNumber(i), key(i)))
			last += float64(draw.Position(seed, cohort, 0, holdfast.QueueNumber(cohort-1-i), key(cohort-1-i)))
		}
	}
	// first and last each add up 10,000 random positions. The difference between their means has a standard deviation
	// of 0.41 % of the queue length. Allow four standard deviations.
	if diff := (first - last) / (100 * seeds) / cohort; diff > 0.0165 || diff < -0.0165 {
		t.Errorf("the first to join are %.2f %% of the queue behind the last", 100*diff)
	}
}

// entry is a queue entry with its key.
type entry struct {
	Number holdfast.QueueNumber
	Key    holdfast.QueueKey
}

// drawn creates a queue with one batch of visitors for each of the sizes, and makes the draw. It returns the record of
// the draw, and the entry and Merkle path of each visitor.
func drawn(t testing.TB, sizes []int, beacon bool) (*draw.Record, []entry, [][]draw.Hash) {
	t.Helper()
	secret := holdfast.QueueSecret(sha256.Sum256([]byte("secret")))
	r := &draw.Record{
		Format:     draw.Format,
		Event:      event,
		Commitment: draw.Commitment(event, secret),
		OpenedMs:   1000,
		DrawMs:     5000,
		FrozenMs:   5100,
		Drawn:      true,
		DrawnMs:    9000,
		Secret:     draw.RevealedSecret(secret),
		Chain:      draw.EmptyChain(event),
	}
	var people []entry
	var paths [][]draw.Hash
	for _, n := range sizes {
		block := leaves(keys(len(people), n))
		h := draw.JoinBatch{Base: holdfast.QueueNumber(len(people)), Count: uint32(n), Root: draw.Root(block)}
		r.Batches = append(r.Batches, h)
		r.Chain = draw.ExtendChain(r.Chain, &h)
		for i := range n {
			people = append(people, entry{Number: holdfast.QueueNumber(len(people)), Key: key(len(people))})
			paths = append(paths, draw.Path(block, i))
		}
	}
	r.Participants = uint32(len(people))
	if beacon {
		r.Beacon = chainOf(t)
		r.FallbackMs = 600
		r.Round = signed(draw.RoundFor(&r.Beacon, r.FrozenMs))
		r.DrawnMs = r.Beacon.RoundTimeMs(r.Round.Round)
	}
	r.Seed = draw.Seed(secret, r.Chain, r.Participants, r.Round)
	return r, people, paths
}

var beaconKey = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))

func chainOf(testing.TB) holdfast.Beacon {
	return holdfast.Beacon{
		Kind:      holdfast.BeaconChain,
		PublicKey: [32]byte(beaconKey.Public().(ed25519.PublicKey)),
		GenesisMs: 500,
		PeriodMs:  1000,
	}
}

func signed(round uint64) *holdfast.BeaconRound {
	r := &holdfast.BeaconRound{Round: round, Previous: [64]byte{byte(round)}}
	message := draw.SignedMessage(round, &r.Previous)
	r.Signature = [64]byte(ed25519.Sign(beaconKey, message[:]))
	return r
}

func TestADrawIsVerifiedFromItsRecordAlone(t *testing.T) {
	for _, beacon := range []bool{false, true} {
		r, people, paths := drawn(t, []int{3, 1, 17, 1000}, beacon)
		text, err := json.Marshal(r)
		must(t, err)
		var back draw.Record
		if err := json.Unmarshal(text, &back); err != nil || !reflect.DeepEqual(&back, r) {
			t.Fatalf("decoded as %+v: %v", back, err)
		}
		must(t, draw.Verify(&back))
		for i, p := range people {
			got, err := draw.VerifyEntry(&back, p.Number, p.Key, holdfast.Trait{}, paths[i])
			if want := draw.Position(r.Seed, r.Participants, 0, p.Number, p.Key); err != nil || got != want {
				t.Fatalf("entry %d has position %d, want %d: %v", i, want, got, err)
			}
		}
		for i, p := range people[:20] {
			if _, err := draw.VerifyEntry(&back, p.Number+1, p.Key, holdfast.Trait{}, paths[i]); err == nil {
				t.Errorf("entry %d was found under another number", i)
			}
			if _, err := draw.VerifyEntry(&back, p.Number, key(1_000_000), holdfast.Trait{}, paths[i]); err == nil {
				t.Errorf("entry %d was found with another key", i)
			}
		}
		if _, err := draw.VerifyEntry(&back, holdfast.QueueNumber(len(people)), people[0].Key, holdfast.Trait{}, nil); err == nil {
			t.Error("an entry that does not exist was found")
		}
	}
}

// TestForgedRecordsAreRefused takes the valid record of a draw and tampers with it in one way per test case. Verify
// must reject each forgery with an error that names the invalid field.
func TestForgedRecordsAreRefused(t *testing.T) {
	other := holdfast.QueueSecret{1}
	for name, c := range map[string]struct {
		field string
		forge func(r *draw.Record)
	}{
		"another format": {"format", func(r *draw.Record) { r.Format++ }},
		"another event":  {"chain", func(r *draw.Record) { r.Event++ }},
		"another secret": {"secret", func(r *draw.Record) { r.Secret = draw.RevealedSecret(other) }},
		"another secret, with a matching seed": {"secret", func(r *draw.Record) {
			r.Secret = draw.RevealedSecret(other)
			r.Seed = draw.Seed(other, r.Chain, r.Participants, r.Round)
		}},
		"another seed":    {"seed", func(r *draw.Record) { r.Seed[0]++ }},
		"a batch removed": {"cohort", func(r *draw.Record) { r.Batches = r.Batches[:2] }},
		"a batch removed, with a smaller cohort": {"chain", func(r *draw.Record) {
			r.Batches = r.Batches[:2]
			r.Participants = 4
		}},
		"a batch added": {"chain", func(r *draw.Record) {
			r.Batches = append(r.Batches, draw.JoinBatch{Base: 21, Count: 1})
			r.Participants++
		}},
		"two batches swapped":                         {"headers", func(r *draw.Record) { r.Batches[0], r.Batches[2] = r.Batches[2], r.Batches[0] }},
		"two batches swapped, with corrected numbers": {"chain", func(r *draw.Record) { r.Batches[0].Root, r.Batches[2].Root = r.Batches[2].Root, r.Batches[0].Root }},
		"another person in a batch":                   {"chain", func(r *draw.Record) { r.Batches[1].Root = draw.Leaf(event, key(99)) }},
		"a batch larger than the maximum":             {"headers", func(r *draw.Record) { r.Batches[2].Count = holdfast.JoinBatchEntriesMax + 1 }},
		"an empty batch":                              {"headers", func(r *draw.Record) { r.Batches[1].Count = 0 }},
		"another cohort size":                         {"cohort", func(r *draw.Record) { r.Participants++ }},
		"frozen before the cut-off":                   {"frozen_ms", func(r *draw.Record) { r.FrozenMs = r.DrawMs - 1 }},
		"not frozen":                                  {"frozen_ms", func(r *draw.Record) { r.FrozenMs = 0 }},
		"frozen before the queue was opened":          {"frozen_ms", func(r *draw.Record) { r.OpenedMs = r.FrozenMs + 1 }},
		"drawn before it was frozen":                  {"drawn_ms", func(r *draw.Record) { r.DrawnMs = r.FrozenMs - 1 }},
		"not drawn":                                   {"drawn", func(r *draw.Record) { r.Drawn = false }},
		"no round":                                    {"round", func(r *draw.Record) { r.Round = nil }},
		"a round of another beacon chain":             {"round", func(r *draw.Record) { r.Beacon.PublicKey[0]++ }},
		"an older round":                              {"round", func(r *draw.Record) { r.Round = signed(r.Round.Round - 1) }},
		"a later round":                               {"round", func(r *draw.Record) { r.Round = signed(r.Round.Round + 1) }},
		"a round without a valid signature":           {"round", func(r *draw.Record) { r.Round.Signature[5]++ }},
		"a round after another":                       {"round", func(r *draw.Record) { r.Round.Previous[5]++ }},
		"drawn without the beacon too early": {"fallback", func(r *draw.Record) {
			r.Round = nil
			r.Fallback = true
		}},
		"both a round and the fallback":         {"fallback", func(r *draw.Record) { r.Fallback = true }},
		"an unknown beacon kind":                {"beacon", func(r *draw.Record) { r.Beacon.Kind = 9 }},
		"a round, but the rules have no beacon": {"round", func(r *draw.Record) { r.Beacon = holdfast.Beacon{} }},
		"a freeze time that allows an older round": {"round", func(r *draw.Record) {
			r.FrozenMs += 1000
			r.DrawnMs += 9000
		}},
	} {
		r, _, _ := drawn(t, []int{3, 1, 17}, true)
		must(t, draw.Verify(r))
		c.forge(r)
		var f *draw.RecordError
		if err := draw.Verify(r); !errors.As(err, &f) || f.Field != c.field {
			t.Errorf("%s: %v, want an error for field %s", name, err, c.field)
		}
	}
}

func TestMissingBeaconRoundIsRecordedAsFallback(t *testing.T) {
	r, _, _ := drawn(t, []int{3}, true)
	round := r.Round.Round
	r.Round = nil
	r.Fallback = true
	r.DrawnMs = r.Beacon.RoundTimeMs(round) + int64(r.FallbackMs)
	r.Seed = draw.Seed(holdfast.QueueSecret(r.Secret), r.Chain, r.Participants, nil)
	must(t, draw.Verify(r))
	text, _ := json.Marshal(r)
	if !bytes.Contains(text, []byte(`"fallback":true`)) {
		t.Errorf("%s does not mention that the round is missing, want it to contain %q", text, `"fallback":true`)
	}
	r.DrawnMs--
	if draw.Verify(r) == nil {
		t.Error("the fallback was accepted a millisecond too early")
	}
}

// The draw uses a value from a public source of randomness, which publishes one value per round. It must pick a round
// published after the list of participants was closed, so that nobody can know the value when joining.
func TestTheRoundComesAfterTheFreeze(t *testing.T) {
	b := chainOf(t)
	for ms := int64(0); ms < 5000; ms++ {
		round := draw.RoundFor(&b, ms)
		if at := b.RoundTimeMs(round); at <= ms || at > max(ms+int64(b.PeriodMs), b.GenesisMs) {
			t.Fatalf("frozen at %d, but drawn from round %d, which comes at %d; want at > %v, at <= %v",
				ms, round, at, ms, max(ms+int64(b.PeriodMs), b.GenesisMs))
		}
	}
	b.Round = 100
	if draw.RoundFor(&b, 600) != 100 || draw.RoundFor(&b, b.RoundTimeMs(100)) != 101 {
		t.Error("the promised round must be used unless it came before the freeze")
	}
	if draw.RoundFor(&holdfast.Beacon{}, 600) != 0 {
		t.Errorf("a queue without a beacon has round %v, want 0", draw.RoundFor(&holdfast.Beacon{}, 600))
	}
}

// The public JSON record of a draw that has not taken place yet must contain neither the secret nor the seed, even if
// the Go struct has them.
func TestRecordHidesSecretBeforeDraw(t *testing.T) {
	r, _, _ := drawn(t, []int{2}, false)
	r.Drawn = false
	text, err := json.Marshal(r)
	must(t, err)
	for _, hidden := range []string{hex.EncodeToString(r.Secret[:]), hex.EncodeToString(r.Seed[:])} {
		if bytes.Contains(text, []byte(hidden)) {
			t.Errorf("%s contains %s", text, hidden)
		}
	}
}

// The JSON form must not change, because web pages read it to verify a draw.
func TestTheJSONFormIsPinned(t *testing.T) {
	r, people, paths := drawn(t, []int{3, 2}, true)
	type vector struct {
		Number   holdfast.QueueNumber   `json:"number"`
		Key      string                 `json:"key"`
		Path     []string               `json:"path"`
		Position holdfast.QueuePosition `json:"position"`
	}
	file := struct {
		Record *draw.Record `json:"record"`
		Places []vector     `json:"places"`
	}{Record: r}
	for i, p := range people {
		v := vector{
			Number:   p.Number,
			Key:      hex.EncodeToString(p.Key[:]),
			Position: draw.Position(r.Seed, r.Participants, 0, p.Number, p.Key),
			Path:     []string{},
		}
		for _, h := range paths[i] {
			v.Path = append(v.Path, hex.EncodeToString(h[:]))
		}
		file.Places = append(file.Places, v)
	}
	got, err := json.MarshalIndent(file, "", "  ")
	must(t, err)
	got = append(got, '\n')
	name := filepath.Join("testdata", "record.json")
	if *rewrite {
		must(t, errors.Join(os.MkdirAll("testdata", 0o777), os.WriteFile(name, got, 0o666)))
	}
	if want, err := os.ReadFile(name); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the JSON format changed (%v), want %.300q:\n%s", err, want, got)
	}
}

func TestMalformedRecordIsRefused(t *testing.T) {
	r, _, _ := drawn(t, []int{3}, true)
	good, _ := json.Marshal(r)
	for name, change := range map[string][2]string{
		"not JSON": {"{", "["}, "a short hash": {`"chain":"`, `"chain":"00`}, "no hex": {`"seed":"`, `"seed":"xx`},
		"an unknown beacon": {`"kind":"chain"`, `"kind":"bls"`}, "a short root": {`"root":"`, `"root":"00`}, "a long key": {`"public_key":"`, `"public_key":"00`},
		"a truncated round": {`"signature":"`, `"signature":"00`},
	} {
		bad := bytes.Replace(good, []byte(change[0]), []byte(change[1]), 1)
		var back draw.Record
		if bytes.Equal(bad, good) {
			t.Fatalf("%s: the change had no effect", name)
		}
		if err := json.Unmarshal(bad, &back); err == nil {
			t.Errorf("%s was decoded", name)
		}
	}
}

func FuzzRecord(f *testing.F) {
	r, _, _ := drawn(f, []int{3, 1}, true)
	good, _ := json.Marshal(r)
	f.Add(good)
	f.Fuzz(func(t *testing.T, b []byte) {
		var r draw.Record
		if json.Unmarshal(b, &r) != nil || draw.Verify(&r) != nil {
			return
		}
		again, err := json.Marshal(&r)
		var back draw.Record
		if err != nil || json.Unmarshal(again, &back) != nil || draw.Verify(&back) != nil {
			t.Fatalf("%s verifies, but not after encoding it again", b)
		}
	})
}

// FuzzIncludes changes the Merkle path of a leaf. Only the unchanged path may prove that the leaf is in the tree.
func FuzzIncludes(f *testing.F) {
	f.Add(uint8(5), uint8(2), []byte{1})
	f.Fuzz(func(t *testing.T, n, i uint8, bend []byte) {
		if n == 0 || i >= n {
			return
		}
		all := leaves(keys(0, int(n)))
		path := draw.Path(all, int(i))
		changed := false
		for at, b := range bend {
			if at/32 < len(path) {
				path[at/32][at%32] ^= b
				changed = changed || b != 0
			}
		}
		if draw.VerifyPath(draw.Root(all), uint32(n), uint32(i), all[i], path) == changed {
			t.Fatalf("leaf %d of %d with a changed path: %t", i, n, changed)
		}
	})
}

func BenchmarkIncludes(b *testing.B) {
	all := leaves(keys(0, 1000))
	root := draw.Root(all)
	path := draw.Path(all, 500)
	for b.Loop() {
		if !draw.VerifyPath(root, 1000, 500, all[500], path) {
			b.Fatal("not found")
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
