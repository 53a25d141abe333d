package fsm

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

var recordSales = flag.Bool("record", false, "record random sales of this build: see docs/internals/compatibility.md")

// A recordedSale is a sale that a build of holdfast recorded. It has the initial snapshot and the log entries
// that follow. For each entry, it also has checksums of the results and of the state after that entry.
type recordedSale struct {
	Start           []byte
	Entries         [][]byte
	Results, States []uint32
}

// During an upgrade, members running different builds apply the same log. Their results and states must be
// byte-identical. Each release adds its recording to testdata. The test also replays one that it has just made.
func TestRecordedEntriesAreDecidedTheSame(t *testing.T) {
	if *recordSales {
		writeRecordedSales(t, "testdata", 6)
	}
	released, _ := filepath.Glob("testdata/sales-v*.gob.gz")
	for _, file := range append(released, writeRecordedSales(t, t.TempDir(), 1)) {
		for n, sale := range readRecordedSales(t, file) {
			m := restored(t, sale.Start)
			out := &command.Output{WantResults: true}
			for i, entry := range sale.Entries {
				m.Apply(m.Index()+1, entry, out)
				results := crc32.ChecksumIEEE(out.Results) == sale.Results[i]
				state := stateSum(m) == sale.States[i]
				if !results || !state {
					t.Errorf("%s, sale %d, entry %d: same results %t, same state %t: %x",
						file, n, i, results, state, entry)
					break
				}
			}
		}
	}
}

func stateSum(m *Machine) uint32 {
	sum := digest(m)
	return crc32.ChecksumIEEE(sum[:])
}

func readRecordedSales(t *testing.T, file string) (sales []recordedSale) {
	data, err := os.ReadFile(file)
	r, failed := gzip.NewReader(bytes.NewReader(data))
	if err = errors.Join(err, failed); err == nil {
		err = gob.NewDecoder(r).Decode(&sales)
	}
	if err != nil {
		t.Fatal(err)
	}
	return sales
}

func writeRecordedSales(t *testing.T, dir string, count uint64) (file string) {
	var sales []recordedSale
	for seed := range count {
		s, r := newRandomQueuePayments(t, seed)
		sale := recordedSale{Start: snapshot(t, s.m)}
		for range 400 {
			cmds := []command.Command{r.command(s), r.command(s)}
			r.after(s, cmds, s.entry([]uint32{0, 3, 500, 500}[r.IntN(4)], cmds...))
			sale.Entries = append(sale.Entries, s.packed)
			sale.Results = append(sale.Results, crc32.ChecksumIEEE(s.out.Results))
			sale.States = append(sale.States, stateSum(s.m))
		}
		sales = append(sales, sale)
	}
	var data bytes.Buffer
	w := gzip.NewWriter(&data)
	file = filepath.Join(dir, fmt.Sprintf("sales-v%d.gob.gz", command.ClusterVersion))
	if err := errors.Join(gob.NewEncoder(w).Encode(sales), w.Close(),
		os.WriteFile(file, data.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
	return file
}
