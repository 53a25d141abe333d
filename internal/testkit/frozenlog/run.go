// Package frozenlog has logs that released builds have applied, with their results, snapshots and cold files, and with
// what their reads answered. Its test makes this build do the same.
//
// Each run is a file testdata/releases/VERSION/NAME.json.zst. The JSON is that of Run, with bytes in base64. Once a
// version is released, its files never change. To add a release, run this in a checkout of its commit, and commit the
// new folder:
//
//	logs=$(mktemp -d)
//	go test ./fsm ./internal/testkit/refmodel -save-logs "$logs"
//	go test ./internal/testkit/frozenlog -v -run TestRecord -record v0.2.0 -logs "$logs"
package frozenlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/klauspost/compress/zstd"
)

// Run has the logs of the shards of one test.
type Run struct {
	Name string `json:"name"`
	Logs []*Log `json:"logs"`
}

// Log is all that one state machine has applied, from its empty state on. It is not safe for concurrent use.
type Log struct {
	Shard     uint32          `json:"shard"`            // 0 is the directory
	Shards    int             `json:"shards,omitempty"` // with which a directory starts
	Limits    json.RawMessage `json:"limits,omitempty"` // a shard's holdfast.ShardLimits
	Entries   []*Entry        `json:"entries"`
	Points    []*Point        `json:"points,omitempty"` // by index; the last is at the end of the log
	ColdFiles []*ColdFile     `json:"cold_files,omitempty"`

	subjects *subjects // set by the first read
}

// Entry is a log entry with the result of each command.
type Entry struct {
	Index   uint64   `json:"index"`
	Data    []byte   `json:"data"`
	Results []Result `json:"results,omitempty"`
}

// Result is what one command returned.
type Result struct {
	Command string `json:"command"` // the name of its kind
	Outcome string `json:"outcome"`
	// Fields has the other fields of command.Result, unless they are zero.
	Fields json.RawMessage `json:"fields"`
}

// Point is the state after an entry.
type Point struct {
	Index    uint64  `json:"index"`
	Snapshot []byte  `json:"snapshot"`
	Answers  Answers `json:"answers"`
	// Stages names the offloads and migrations that the state has, such as "cold show: export in the state".
	Stages []string `json:"stages,omitempty"`
}

// ColdFile is the export of an offloaded show, before a node compresses it.
type ColdFile struct {
	Index   uint64  `json:"index"` // of the entry that offloaded the show
	Event   uint32  `json:"event"`
	Dates   int     `json:"dates"`
	Export  []byte  `json:"export"`
	Answers Answers `json:"answers"` // of the opened file
}

// Answers has what reads answered, by the name of the read. Structs have the names of their fields in Go, which are also
// those on the wire. State hashes, hashes of exports and sizes in bytes are left out, because they depend on a format.
type Answers map[string]json.RawMessage

const extension = ".json.zst"

// Load reads all runs in a folder, in the order of their files' names.
func Load(dir string) (runs []*Run, _ error) {
	files, err := filepath.Glob(filepath.Join(dir, "*"+extension))
	if err != nil || len(files) == 0 {
		return nil, errors.Join(err, fmt.Errorf("%s has no runs", dir))
	}
	for _, file := range files {
		run, err := read(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		runs = append(runs, run)
	}
	return runs, nil
}

func read(file string) (*Run, error) {
	compressed, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = compressed.Close() }() // it was only read
	r, err := zstd.NewReader(compressed)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	run := &Run{}
	return run, json.NewDecoder(r).Decode(run)
}

var notInFileNames = regexp.MustCompile(`[^A-Za-z0-9]+`)

// Write adds the run to a folder. It fails if the folder has a run of this name.
func (r *Run) Write(dir string) error {
	name := notInFileNames.ReplaceAllString(r.Name, "-") + extension
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	w, err := zstd.NewWriter(file, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return errors.Join(err, file.Close())
	}
	return errors.Join(json.NewEncoder(w).Encode(r), w.Close(), file.Close())
}
