package draw

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sort"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A Record has all public data of a draw, the lottery that orders the waiting room. Anyone can recompute the visitors'
// order from it, without access to the cluster. Before the draw, Drawn is false, and Secret and Seed are zero.
//
// Browsers verify the draw from the record's JSON form, so its field names and their meanings must not change. Hashes,
// keys and signatures are in lower-case hex, and times are in Unix milliseconds.
type Record struct {
	Format int // version of the record format
	Event  holdfast.EventID

	// These fields are published before the first visitor joins.
	Commitment Hash
	DrawMs     int64           // scheduled cut-off time for entering the draw; 0 if it is triggered manually
	Beacon     holdfast.Beacon // public source of randomness; its Kind is BeaconNone if none is used
	FallbackMs uint32          // how long the draw waits for a late beacon round
	OpenedMs   int64           // when the queue opened and Commitment was published

	// These fields describe the visitors who take part in the draw.
	FrozenMs     int64       // when the list of participants was closed; 0 while it is open
	Participants uint32      // number of participants
	Chain        Hash        // running hash over all elements of Batches, and then over Weights
	Batches      []JoinBatch // the batches in which the participants joined, in order of arrival
	Weights      Weights

	// These fields are set when the draw (the waiting room's lottery) takes place.
	Drawn    bool
	DrawnMs  int64
	Secret   RevealedSecret
	Round    *holdfast.BeaconRound // the beacon's random value that went into Seed, or nil
	Fallback bool                  // the beacon round was missing, and the draw proceeded without it
	Seed     Hash
}

// A RevealedSecret is the secret random input of a draw, after it has been made public.
type RevealedSecret [32]byte

// Format is the current format version of a draw's public Record.
const Format = 1

// RecordError is the error returned for a record that fails verification. Field names the invalid field.
type RecordError struct {
	Field   string
	Message string
}

func (f *RecordError) Error() string { return "draw: " + f.Field + ": " + f.Message }

func recordError(field, format string, args ...any) error {
	return &RecordError{field, fmt.Sprintf(format, args...)}
}

// Verify checks that a draw was not manipulated. It returns nil if the revealed secret matches the hash published in
// advance (Commitment), and the seed was correctly computed from the secret, the participants and the beacon's value.
func Verify(r *Record) error {
	if r.Format != Format {
		return recordError("format", "%d, this program knows %d", r.Format, Format)
	}
	if err := verifyParticipants(r); err != nil {
		return err
	}
	if !r.Drawn {
		return recordError("drawn", "the queue is not drawn yet")
	}
	if r.DrawnMs < r.FrozenMs {
		return recordError("drawn_ms", "drawn before it was frozen")
	}
	secret := holdfast.QueueSecret(r.Secret)
	if Commitment(r.Event, secret) != r.Commitment {
		return recordError("secret", "it is not what was committed to")
	}
	if err := verifyRound(r); err != nil {
		return err
	}
	if Seed(secret, r.Chain, r.Participants, r.Round) != r.Seed {
		return recordError("seed", "another follows from secret, batches and round")
	}
	return nil
}

// verifyParticipants checks the list of visitors in the draw. The list must have been closed (frozen) at a valid time,
// and its hash chain must match the batches in which the visitors joined.
func verifyParticipants(r *Record) error {
	switch {
	case r.FrozenMs == 0:
		return recordError("frozen_ms", "the queue is not frozen yet")
	case r.FrozenMs < r.DrawMs:
		return recordError("frozen_ms", "frozen before the cut-off")
	case r.FrozenMs < r.OpenedMs:
		return recordError("frozen_ms", "frozen before it was opened")
	}
	chain := EmptyChain(r.Event)
	next := uint64(0)
	for i := range r.Batches {
		batch := &r.Batches[i]
		if uint64(batch.Base) != next || batch.Count == 0 || batch.Count > holdfast.JoinBatchEntriesMax {
			return recordError("headers", "batch %d has %d queue entries from %d, expected from %d",
				i, batch.Count, batch.Base, next)
		}
		next += uint64(batch.Count)
		chain = ExtendChain(chain, batch)
	}
	if next != uint64(r.Participants) {
		return recordError("cohort", "%d queue entries in the batches, and %d took part", next, r.Participants)
	}
	if err := r.Weights.Check(r.Participants); err != nil {
		return err
	}
	if r.Weights.Seal(chain) != r.Chain {
		return recordError("chain", "another follows from the batches and the networks")
	}
	return nil
}

func verifyRound(r *Record) error {
	if r.Beacon.Kind == holdfast.BeaconNone {
		if r.Round != nil || r.Fallback {
			return recordError("round", "there is no beacon, and a round")
		}
		return nil
	}
	if beaconNames[r.Beacon.Kind] == "" || r.Beacon.PeriodMs == 0 {
		return recordError("beacon", "a beacon of kind %d with a round every %d ms", r.Beacon.Kind, r.Beacon.PeriodMs)
	}
	if quicknet := holdfast.Quicknet(); r.Beacon.Kind == quicknet.Kind &&
		(r.Beacon.GenesisMs != quicknet.GenesisMs || r.Beacon.PeriodMs != quicknet.PeriodMs) {
		return recordError("beacon", "quicknet has other times")
	}
	want := RoundFor(&r.Beacon, r.FrozenMs)
	switch {
	case r.Fallback:
		if r.Round != nil {
			return recordError("fallback", "the round was done without, and is there")
		}
		if r.DrawnMs < r.Beacon.RoundTimeMs(want)+int64(r.FallbackMs) {
			return recordError("fallback", "the round was done without too early")
		}
		return nil
	case r.Round == nil:
		return recordError("round", "it is missing")
	case r.Round.Round != want:
		return recordError("round", "it is %d, and %d follows from the freeze", r.Round.Round, want)
	case !ValidRound(&r.Beacon, r.Round):
		return recordError("round", "the beacon's holder did not sign it")
	}
	return nil
}

// VerifyEntry checks that the queue entry with this number and key took part in the draw, and returns its position. It
// does not check the record itself: call Verify for that. network is the one that the visitor was told on joining.
func VerifyEntry(
	r *Record, number holdfast.QueueNumber, key holdfast.QueueKey, network holdfast.Trait, path []Hash,
) (holdfast.QueuePosition, error) {
	// Find the batch that contains the queue entry: the one before the first batch with higher queue numbers.
	after := sort.Search(len(r.Batches), func(i int) bool { return r.Batches[i].Base > number })
	if after == 0 {
		return 0, recordError("place", "%d is in no batch", number)
	}
	batch := &r.Batches[after-1]
	if !VerifyPath(batch.Root, batch.Count, uint32(number-batch.Base), Leaf(r.Event, key), path) {
		return 0, recordError("place",
			"the path does not lead from this key, as number %d, to the root of its batch", number)
	}
	if !r.Drawn {
		return 0, recordError("drawn", "the queue is not drawn yet")
	}
	return r.Weights.Position(r.Seed, r.Participants, r.Weights.Deferred(), number, key, network), nil
}

// The following types define how a Record is encoded as JSON.

type recordJSON struct {
	Format     int           `json:"format"`
	Event      uint32        `json:"event"`
	Commitment string        `json:"commitment"`
	OpenedMs   int64         `json:"opened_ms"`
	DrawMs     int64         `json:"draw_ms"`
	Beacon     *beaconJSON   `json:"beacon,omitempty"`
	FrozenMs   int64         `json:"frozen_ms"`
	Cohort     uint32        `json:"cohort"`
	Chain      string        `json:"chain"`
	Batches    []batchJSON   `json:"headers"` // the key differs from the name, but is part of the published format
	Networks   uint32        `json:"networks,omitempty"`
	Crowded    []crowdedJSON `json:"crowded,omitempty"`
	Drawn      bool          `json:"drawn"`
	DrawnMs    int64         `json:"drawn_ms,omitempty"`
	Secret     string        `json:"secret,omitempty"`
	Round      *roundJSON    `json:"round,omitempty"`
	Fallback   bool          `json:"fallback,omitempty"`
	Seed       string        `json:"seed,omitempty"`
}

type beaconJSON struct {
	Kind       string `json:"kind"`                 // quicknet or chain
	PublicKey  string `json:"public_key,omitempty"` // only for kind "chain"
	GenesisMs  int64  `json:"genesis_ms"`
	PeriodMs   uint32 `json:"period_ms"`
	Round      uint64 `json:"round"`
	FallbackMs uint32 `json:"fallback_ms"`
}

var beaconNames = map[holdfast.BeaconKind]string{holdfast.BeaconChain: "chain", holdfast.BeaconQuicknet: "quicknet"}

type batchJSON struct {
	Base  uint32 `json:"base"`
	Count uint32 `json:"count"`
	Root  string `json:"root"`
}

type crowdedJSON struct {
	Network string `json:"network"`
	Entries uint32 `json:"entries"`
	Banned  bool   `json:"banned,omitempty"`
}

type roundJSON struct {
	Round     uint64 `json:"round"`
	Previous  string `json:"previous,omitempty"` // only for kind "chain"
	Signature string `json:"signature"`
}

// MarshalJSON encodes the record as JSON, with hashes, keys and signatures in hex.
func (r *Record) MarshalJSON() ([]byte, error) {
	j := recordJSON{
		Format:     r.Format,
		Event:      uint32(r.Event),
		Commitment: hex.EncodeToString(r.Commitment[:]),
		OpenedMs:   r.OpenedMs,
		DrawMs:     r.DrawMs,
		FrozenMs:   r.FrozenMs,
		Cohort:     r.Participants,
		Chain:      hex.EncodeToString(r.Chain[:]),
		Batches:    make([]batchJSON, 0, len(r.Batches)),
		Drawn:      r.Drawn,
		Networks:   r.Weights.Networks,
	}
	for _, n := range r.Weights.Crowded {
		j.Crowded = append(j.Crowded, crowdedJSON{n.ID.String(), n.Entries, n.Banned})
	}
	if b := &r.Beacon; b.Kind != holdfast.BeaconNone {
		j.Beacon = &beaconJSON{
			Kind:       beaconNames[b.Kind],
			GenesisMs:  b.GenesisMs,
			PeriodMs:   b.PeriodMs,
			Round:      b.Round,
			FallbackMs: r.FallbackMs,
		}
		if b.Kind == holdfast.BeaconChain {
			j.Beacon.PublicKey = hex.EncodeToString(b.PublicKey[:])
		}
	}
	for i := range r.Batches {
		h := &r.Batches[i]
		j.Batches = append(j.Batches, batchJSON{uint32(h.Base), h.Count, hex.EncodeToString(h.Root[:])})
	}
	if r.Drawn {
		j.DrawnMs = r.DrawnMs
		j.Secret = hex.EncodeToString(r.Secret[:])
		j.Seed = hex.EncodeToString(r.Seed[:])
		j.Fallback = r.Fallback
		if r.Round != nil {
			j.Round = &roundJSON{
				r.Round.Round,
				hex.EncodeToString(r.Round.Previous[:]),
				hex.EncodeToString(r.Round.Signature[:]),
			}
			if r.Beacon.Kind == holdfast.BeaconQuicknet {
				// Use the format of the randomness service drand, which omits the previous signature and the zero
				// padding.
				j.Round.Previous = ""
				j.Round.Signature = j.Round.Signature[:2*QuicknetSignatureBytes]
			}
		}
	}
	return json.Marshal(j)
}

// UnmarshalJSON reads the JSON form. It does not verify the draw.
func (r *Record) UnmarshalJSON(b []byte) error {
	var j recordJSON
	if err := json.Unmarshal(b, &j); err != nil {
		return err
	}
	read := hexReader{}
	*r = Record{
		Format:       j.Format,
		Event:        holdfast.EventID(j.Event),
		OpenedMs:     j.OpenedMs,
		DrawMs:       j.DrawMs,
		FrozenMs:     j.FrozenMs,
		Participants: j.Cohort,
		Drawn:        j.Drawn,
		DrawnMs:      j.DrawnMs,
		Fallback:     j.Fallback,
	}
	read.into("commitment", j.Commitment, r.Commitment[:])
	read.into("chain", j.Chain, r.Chain[:])
	if len(j.Batches) > holdfast.JoinBatchesMax {
		return recordError("headers", "%d, at most %d", len(j.Batches), holdfast.JoinBatchesMax)
	}
	for _, h := range j.Batches {
		batch := JoinBatch{Base: holdfast.QueueNumber(h.Base), Count: h.Count}
		read.into("headers", h.Root, batch.Root[:])
		r.Batches = append(r.Batches, batch)
	}
	r.Weights.Networks = j.Networks
	for _, n := range j.Crowded {
		network := CrowdedNetwork{Entries: n.Entries, Banned: n.Banned}
		read.into("crowded", n.Network, network.ID[:])
		r.Weights.Crowded = append(r.Weights.Crowded, network)
	}
	if j.Beacon != nil {
		r.Beacon = holdfast.Beacon{GenesisMs: j.Beacon.GenesisMs, PeriodMs: j.Beacon.PeriodMs, Round: j.Beacon.Round}
		r.FallbackMs = j.Beacon.FallbackMs
		switch j.Beacon.Kind {
		case "chain":
			r.Beacon.Kind = holdfast.BeaconChain
			read.into("beacon.public_key", j.Beacon.PublicKey, r.Beacon.PublicKey[:])
		case "quicknet":
			r.Beacon.Kind = holdfast.BeaconQuicknet
		default:
			return recordError("beacon", "%q is not a kind of beacon that this program knows", j.Beacon.Kind)
		}
	}
	if j.Drawn {
		read.into("secret", j.Secret, r.Secret[:])
		read.into("seed", j.Seed, r.Seed[:])
		if j.Round != nil {
			r.Round = &holdfast.BeaconRound{Round: j.Round.Round}
			if r.Beacon.Kind == holdfast.BeaconQuicknet {
				read.into("round.signature", j.Round.Signature, r.Round.Signature[:QuicknetSignatureBytes])
			} else {
				read.into("round.previous", j.Round.Previous, r.Round.Previous[:])
				read.into("round.signature", j.Round.Signature, r.Round.Signature[:])
			}
		}
	}
	return read.err
}

// A hexReader decodes hex strings of known length, and keeps the first error.
type hexReader struct{ err error }

func (h *hexReader) into(field, text string, to []byte) {
	b, err := hex.DecodeString(text)
	if h.err == nil && (err != nil || len(b) != len(to)) {
		h.err = recordError(field, "%q is not %d bytes in hex", text, len(to))
		return
	}
	copy(to, b)
}
