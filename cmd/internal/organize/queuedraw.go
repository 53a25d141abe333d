package organize

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks the draw of a waiting room.

func init() { screen(drawVerdict) }

// recordFileBytesMax limits the size of the file that "queue verify-draw" reads. The file lists the batches in which
// visitors joined the queue, and its crowded networks, so the limit allows 256 bytes per batch, plus 64 MiB.
const recordFileBytesMax = holdfast.JoinBatchesMax*256 + 64<<20

func queueVerifyDraw(a *cli.App) *command {
	c := newCommand(a, &cobra.Command{
		Use:   "EVENT|FILE",
		Short: "Recompute a draw from its public record",
		Long: `Recompute a draw from its public record, which proves that the result was not chosen. It checks the secret against the
commitment from before the first buyer joined, the list of entries, the signature of the random beacon, and the seed that
follows from them. With a saved record as FILE no cluster is needed. Exit code 3: the draw is not valid.

Without a random beacon, someone who knew the secret could have influenced the result by joining last. The record does not
prove that each person had only one entry; that depends on the event's identity rule.`,
		Example: `  holdfast queue verify-draw harbour-arena-last-night
  holdfast queue verify-draw draw.json`,
		Args: cobra.ExactArgs(1),
	})
	c.run = func() error {
		record, err := readRecord(c.args[0])
		if errors.Is(err, os.ErrNotExist) {
			record, err = downloadRecord(c, c.args[0])
		}
		if err != nil {
			return err
		}
		out := verify(record)
		return c.printCheck(out, out.Valid, "the draw is not valid: %s", out.Error)
	}
	return c
}

func downloadRecord(c *command, event string) (*draw.Record, error) {
	file, err := call(c, organizer.GetDrawRecord, organizer.EventRef{Event: event})
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	if err := file.Write(&text); err != nil {
		return nil, err
	}
	record := &draw.Record{}
	return record, json.Unmarshal(text.Bytes(), record)
}

// readRecord reads the public record of a draw from a file. The error matches os.ErrNotExist if the file does not
// exist.
func readRecord(name string) (*draw.Record, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, recordFileBytesMax+1))
	if err == nil && len(text) > recordFileBytesMax {
		err = fmt.Errorf("it has more than %d bytes", recordFileBytesMax)
	}
	record := &draw.Record{}
	if err == nil {
		err = json.Unmarshal(text, record)
	}
	if err != nil {
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "draw record",
			Message: name + " is not the record of a draw",
			Err:     err,
		}
	}
	return record, nil
}

type verdict struct {
	Event        string `json:"event"`
	Valid        bool   `json:"valid"`
	Error        string `json:"error,omitempty"`
	DrawnEntries uint32 `json:"drawn_entries"`
	Deferred     uint32 `json:"deferred_entries,omitempty"` // beyond the weights of their networks
	Banned       uint32 `json:"banned_entries,omitempty"`   // those of them that staff have excluded
	Batches      int    `json:"headers"`
	Commitment   string `json:"commitment"`
	Chain        string `json:"chain"`
	Seed         string `json:"seed,omitempty"`
	Beacon       string `json:"beacon"`
	Round        uint64 `json:"round,omitempty"`
}

func verify(r *draw.Record) verdict {
	out := verdict{
		Event:        r.Event.String(),
		DrawnEntries: r.Participants,
		Deferred:     r.Weights.Deferred(),
		Banned:       r.Weights.Banned(),
		Batches:      len(r.Batches),
		Commitment:   hex.EncodeToString(r.Commitment[:]),
		Chain:        hex.EncodeToString(r.Chain[:]),
		Beacon:       "none: the result depends on the operator not having joined last with a chosen key",
	}
	if r.Drawn {
		out.Seed = hex.EncodeToString(r.Seed[:])
	}
	switch r.Beacon.Kind {
	case holdfast.BeaconQuicknet:
		out.Beacon = "drand quicknet"
	case holdfast.BeaconChain:
		out.Beacon = "chain of Ed25519 signatures"
	}
	if r.Fallback {
		out.Beacon += ", not used: its value did not arrive in time"
	}
	if r.Round != nil {
		out.Round = r.Round.Round
	}
	if err := draw.Verify(r); err != nil {
		out.Error = err.Error()
	}
	out.Valid = out.Error == ""
	return out
}

func drawVerdict(w io.Writer, o verdict) {
	result := "the draw is valid"
	if !o.Valid {
		result = "INVALID: " + o.Error
	}
	console.Row(w, o.Event, result)
	console.Row(w, "took part", fmt.Sprintf("%d entries in %d join batches", o.DrawnEntries, o.Batches))
	if o.Deferred > 0 {
		console.Row(w, "deferred", fmt.Sprintf("%d entries of crowded networks, of which staff excluded %d", o.Deferred, o.Banned))
	}
	console.Row(w, "commitment", o.Commitment)
	console.Row(w, "headers", o.Chain)
	if o.Seed != "" {
		console.Row(w, "seed", o.Seed)
	}
	console.Row(w, "beacon", o.Beacon)
}
