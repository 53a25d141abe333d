package crowd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// sampleMax is how many entrants check their entries. Of a million for a stadium, about a hundred of these win.
const sampleMax = 5000

// A Witness checks a ballot as its entrants can: with receipts from before the close, and the public record.
type Witness struct {
	entrants *Entrants
	sample   []int // numbers of entrants
	receipts [][]byte
}

// Proof is what a Witness has found.
type Proof struct {
	Problem                  error // nil if the ballot is verified
	Receipts                 int
	HoldsCompared            int // offers and orders whose seats are those of the record
	RecordBytes              int64
	DownloadTime, VerifyTime time.Duration
}

// NewWitness keeps the receipts of a sample of the entrants. Call it before the close.
func (e *Entrants) NewWitness(ctx context.Context) (*Witness, error) {
	size := min(sampleMax, len(e.ids))
	w := &Witness{entrants: e, receipts: make([][]byte, size)}
	for i := range size {
		w.sample = append(w.sample, i*len(e.ids)/size)
	}
	entries, err := w.readEntries(ctx)
	if err != nil {
		return nil, err
	}
	for i, entry := range entries {
		w.receipts[i] = []byte(entry.Receipt)
	}
	return w, nil
}

func (w *Witness) readEntries(ctx context.Context) ([]*holdfast.BallotEntry, error) {
	const readers = 128
	entries := make([]*holdfast.BallotEntry, len(w.sample))
	errs := make([]error, readers)
	var reading sync.WaitGroup
	for r := range readers {
		reading.Go(func() {
			for i := r; i < len(entries) && errs[r] == nil; i += readers {
				entries[i], errs[r] = w.entrants.Entry(ctx, w.sample[i])
			}
		})
	}
	reading.Wait()
	return entries, cmp.Or(errs...)
}

// Verify saves the record of the decided ballot in a file, and verifies it with the digest that was noted before the draw.
// It then compares what the cluster tells the sample with what the record gives them. An error means that it could not
// read or write something; what it has found wrong is in the proof.
func (w *Witness) Verify(ctx context.Context, digest [32]byte, path string) (proof Proof, err error) {
	e := w.entrants
	file, err := os.Create(path)
	if err != nil {
		return proof, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	began := time.Now()
	for page, err := range conn.Pages(ctx, e.client, e.event.EventRef, query.BallotRecord, query.BallotRequest{}) {
		if err == nil {
			_, err = file.Write(page)
		}
		if err != nil {
			return proof, err
		}
		proof.RecordBytes += int64(len(page))
	}
	proof.DownloadTime = time.Since(began)

	began = time.Now()
	report, problem := ballot.Verify(io.NewSectionReader(file, 0, proof.RecordBytes),
		ballot.Options{Digest: digest[:], Receipts: w.receipts})
	proof.VerifyTime = time.Since(began)
	if problem != nil {
		proof.Problem = problem
		return proof, nil
	}
	proof.Receipts = len(report.Receipts)
	return proof, w.compare(ctx, report, &proof)
}

// compare compares a verified record with the cluster.
func (w *Witness) compare(ctx context.Context, report *ballot.Report, proof *Proof) error {
	e := w.entrants
	decided, err := e.Await(ctx, holdfast.BallotDecided)
	if err != nil {
		return err
	}
	entries, err := w.readEntries(ctx)
	if err != nil {
		return err
	}
	proof.Problem = compareTotals(report, &decided)
	for i := 0; i < len(entries) && proof.Problem == nil; i++ {
		var hold *holdfast.Hold
		if entry := entries[i]; entry.Won && (entry.State == holdfast.BallotOffered || entry.State == holdfast.BallotBought) {
			held, err := e.client.GetHold(ctx, e.event.EventRef, entry.Offer)
			if err != nil {
				return err
			}
			hold = &held
			proof.HoldsCompared++
		}
		proof.Problem = compareEntry(&report.Receipts[i], entries[i], hold)
	}
	return nil
}

func compareTotals(report *ballot.Report, b *holdfast.Ballot) error {
	if !report.Drawn {
		return errors.New("the record ends before the draw")
	}
	if report.Entries != b.Entries || report.Winners != b.Winners || report.Seats != b.Seats {
		return fmt.Errorf("the record has %d entries, %d winners and %d seats, but the cluster counts %d, %d and %d",
			report.Entries, report.Winners, report.Seats, b.Entries, b.Winners, b.Seats)
	}
	return nil
}

// compareEntry compares an entry with its result in the record. hold has the seats that it has won, unless they are gone.
func compareEntry(result *ballot.Result, entry *holdfast.BallotEntry, hold *holdfast.Hold) error {
	var seats []holdfast.SeatIndex
	for _, seat := range result.Seats {
		seats = append(seats, holdfast.SeatIndex(seat.Number))
	}
	slices.Sort(seats)
	switch {
	case entry.Position != result.Position:
		return fmt.Errorf("%s has position %d, but %d in the record", entry.ID, entry.Position, result.Position)
	case entry.Won != (len(seats) > 0):
		return fmt.Errorf("%s is %s, but has the seats %v in the record", entry.ID, entry.State, seats)
	case hold != nil && !slices.Equal(slices.Sorted(slices.Values(hold.Seats)), seats):
		return fmt.Errorf("%s holds the seats %v, but has %v in the record", entry.ID, hold.Seats, seats)
	}
	return nil
}
