package organize

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// This file checks the public record of a ballot.

func init() { screen(printBallotVerdict) }

// ballotReceiptBytesMax is far more than the largest wish needs.
const ballotReceiptBytesMax = 64 << 10

func ballotVerify(a *cli.App) *command {
	c := newCommand(a, &cobra.Command{
		Use:   "FILE",
		Short: "Recompute a ballot's order and seats from its public record",
		Long: `Recompute a ballot's order and seats from its public record. It needs no cluster and no network. Give -
as FILE for standard input. A record that was saved before the draw is checked as far as it goes. Exit code 3: the record
is not valid, or does not agree with the digest or a receipt.

A record that was forged as a whole is valid too. Only a digest that was noted before the beacon's round rules that out.
Without a public beacon, the operator could have chosen the order.`,
		Example: `  holdfast ballot verify record.jsonl
  holdfast ballot verify record.jsonl --receipt receipt.json --digest DIGEST`,
		Args: cobra.ExactArgs(1),
	})
	receipts := c.Flags().StringArray("receipt", nil, "file with an entrant's receipt, to check and show; repeatable")
	digest := c.Flags().String("digest", "", "the record's digest in hex, as it was noted before the draw")
	c.run = func() error {
		opts, err := ballotOptions(c, *digest, *receipts)
		if err != nil {
			return err
		}
		record, err := openInput(c.args[0], c.InOrStdin())
		if err != nil {
			return console.Usage(c.Command, "%v", err)
		}
		defer record.Close()
		report, err := ballot.Verify(record, opts)
		if wrong, ok := errors.AsType[*ballot.RecordError](err); ok {
			out := ballotVerdict{Error: wrong.Error(), Line: wrong.Line, Field: wrong.Field}
			return c.printCheck(out, false, "the record is not valid: %s", out.Error)
		}
		if wrong, ok := errors.AsType[*ballot.OptionError](err); ok {
			return console.Usage(c.Command, "%v", wrong)
		}
		if err != nil {
			return err
		}
		return c.print(ballotVerdict{Valid: true, Report: report, Warnings: ballotWarnings(report)})
	}
	return c
}

func ballotOptions(c *command, digest string, receiptFiles []string) (opts ballot.Options, err error) {
	opts.Digest, err = hex.DecodeString(digest)
	// An empty value is refused too: a script that has lost its digest must not go on without the check.
	if c.Flags().Changed("digest") && (err != nil || len(opts.Digest) != sha256.Size) {
		return opts, console.Usage(c.Command, "--digest is %d hex digits, not %q", 2*sha256.Size, digest)
	}
	for _, name := range receiptFiles {
		text, err := readBallotReceipt(name)
		if err != nil {
			return opts, console.Usage(c.Command, "--receipt: %v", err)
		}
		opts.Receipts = append(opts.Receipts, text)
	}
	return opts, nil
}

func readBallotReceipt(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, ballotReceiptBytesMax+1))
	if len(text) > ballotReceiptBytesMax {
		return nil, fmt.Errorf("%s is too large for a receipt", name)
	}
	return text, err
}

type ballotVerdict struct {
	Valid bool   `json:"valid"`
	Error string `json:"error,omitempty"`
	Line  int    `json:"line,omitempty"`
	Field string `json:"field,omitempty"`
	*ballot.Report
	Warnings []string `json:"warnings,omitempty"`
}

// ballotWarnings says what a valid record leaves unproven.
func ballotWarnings(r *ballot.Report) (warnings []string) {
	switch r.Beacon {
	case ballot.BeaconNone:
		warnings = append(warnings, "no public beacon: the operator chooses the seed, and so can choose the order")
	case ballot.BeaconChain:
		warnings = append(warnings, "no public beacon: the holder of the chain's key can know the order in advance")
	}
	if r.AbandonedBefore > 0 {
		warnings = append(warnings, fmt.Sprintf("earlier ballots of this show that were abandoned after their seal: %d", r.AbandonedBefore))
	}
	switch {
	case !r.AbandonedAt.IsZero() && r.Beacon != ballot.BeaconNone && r.AbandonedAt.Before(r.RoundAt):
		warnings = append(warnings, "the ballot was abandoned, before anyone could know its result")
	case !r.AbandonedAt.IsZero():
		warnings = append(warnings, "the ballot was abandoned at a time when the organizer may have known its result")
	case !r.Drawn:
		warnings = append(warnings, "no seats were checked: note the digest, and verify the full record with --digest")
	case !r.DigestChecked:
		warnings = append(warnings, "no --digest was given: this may not be the record that was sealed before the draw")
	}
	return warnings
}

func printBallotVerdict(w io.Writer, o ballotVerdict) {
	if !o.Valid {
		console.Row(w, "INVALID: "+o.Error)
		return
	}
	if o.Drawn {
		console.Row(w, "result", "the record is valid: the order and all seats follow from it")
	} else {
		console.Row(w, "result", "NOT DRAWN: the record ends with its seal, and is valid that far")
	}
	console.Row(w, "ballot", untrusted(o.Show)+", "+untrusted(o.Phase))
	console.Row(w, "entries", fmt.Sprintf("%d, of which %d excluded", o.Entries, o.Excluded))
	if o.Banned > 0 {
		console.Row(w, "", fmt.Sprintf("%d of them by the organizer", o.Banned))
	}
	if o.Crowded > 0 {
		console.Row(w, "crowded networks", fmt.Sprintf("%d, with %d entries deferred", o.Crowded, o.Deferred))
	}
	if o.Drawn {
		console.Row(w, "winners", fmt.Sprintf("%d with %d seats", o.Winners, o.Seats))
	}
	console.Row(w, "sealed", o.SealedAt.Format(time.RFC3339))
	if o.DigestChecked {
		console.Row(w, "digest", o.Digest+", as noted")
	} else {
		console.Row(w, "digest", o.Digest)
	}
	if o.Beacon == ballot.BeaconNone {
		console.Row(w, "beacon", o.Beacon)
	} else {
		console.Row(w, "beacon", fmt.Sprintf("%s, round %d at %s", o.Beacon, o.Round, o.RoundAt.Format(time.RFC3339)))
	}
	for _, r := range o.Receipts {
		printBallotResult(w, r)
	}
	for _, warning := range o.Warnings {
		console.Row(w, "WARNING", warning)
	}
}

func printBallotResult(w io.Writer, r ballot.Result) {
	text := fmt.Sprintf("%s is on line %d, unchanged", r.Entry, r.Line)
	switch {
	case r.Banned:
		text += ", but the organizer has excluded it"
	case r.Excluded:
		text += ", but is excluded: the entrant had another hold or too many tickets"
	case len(r.Seats) > 0:
		text += fmt.Sprintf(": position %d, won", r.Position)
	case r.Position > 0:
		text += fmt.Sprintf(": position %d, no seats", r.Position)
	}
	console.Row(w, "receipt", text)
	for _, date := range r.Barred {
		console.Row(w, "", "its code or address was not good for "+untrusted(date))
	}
	for _, s := range r.Seats {
		where := fmt.Sprintf("row %s, position %d in the row", untrusted(s.Row), s.Place)
		if s.Standing {
			where = "standing"
		}
		console.Row(w, "", untrusted(s.Date)+", "+untrusted(s.Section)+", "+where)
	}
}

// untrusted quotes a name with control characters, with which a forged record could rewrite the terminal's screen.
func untrusted(name string) string {
	if strings.ContainsFunc(name, func(c rune) bool { return !unicode.IsGraphic(c) }) {
		return strconv.Quote(name)
	}
	return name
}
