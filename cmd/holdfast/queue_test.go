package main

import (
	"crypto/sha256"
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// withQueue creates an event whose waiting room is controlled manually rather than by a schedule, and opens its sale.
func (s *shell) withQueue() {
	s.t.Helper()
	s.applies(readFile(s.t, clubFile)+"queue: {ceiling: 50}\n", exitOK, "")
	s.must("event", "open", "club")
}

func (s *shell) join(names ...string) {
	s.t.Helper()
	var leaves []draw.Hash
	for _, name := range names {
		leaves = append(leaves, draw.Leaf(1, sha256.Sum256([]byte(name))))
	}
	if _, err := conn.Of(s.cluster.Client()).Submit(s.t.Context(), client.Named("club"), &command.JoinBatch{Count: uint16(len(names)), Root: draw.Root(leaves)}); err != nil {
		s.t.Fatal(err)
	}
}

func (s *shell) queueNow(args ...string) (o organizer.Queue) {
	s.t.Helper()
	must(s.t, json.Unmarshal([]byte(s.must(append(args, "-o", "json")...)), &o))
	return o
}

func TestQueueCommands(t *testing.T) {
	s := newShell(t)
	s.withQueue()
	o := s.queueNow("queue", "show", "club")
	if o.State != "closed" || o.Commitment != "" || o.Ceiling != 50 ||
		o.Units.Available != 46 {
		t.Errorf("before the queue opens: %+v; want o.State = %q, o.Commitment = %q, o.Ceiling = 50, o.Units.Available = 46",
			o, "closed", "")
	}
	if o := s.queueNow("queue", "open", "club"); o.State != "open" || len(o.Commitment) != 64 || o.Seed != "" {
		t.Errorf("open: %+v; want o.State = %q, len(o.Commitment) = 64, o.Seed = %q", o, "open", "")
	}
	s.join("ann", "bob", "cid")
	if o := s.queueNow("queue", "freeze", "club"); o.State != "frozen" || o.DrawnEntries != 3 {
		t.Errorf("frozen: %+v; want o.State = %q, o.DrawnEntries = 3", o, "frozen")
	}
	if o := s.queueNow("queue", "draw", "club"); o.State != "drawn" || len(o.Seed) != 64 || o.Counts["waiting"] != 3 {
		t.Errorf("drawn: %+v", o)
	}
	if o := s.queueNow("queue", "rate", "club", "7"); o.Rate != 7 {
		t.Errorf("with a rate: %+v, want o.Rate = 7", o)
	}
	if o := s.queueNow("queue", "ceiling", "club", "9"); o.Ceiling != 9 {
		t.Errorf("with a ceiling: %+v, want o.Ceiling = 9", o)
	}
	if o := s.queueNow("queue", "pause", "club"); !o.Paused {
		t.Errorf("paused: %+v", o)
	}
	if o := s.queueNow("queue", "resume", "club"); o.Paused {
		t.Errorf("resumed: %+v", o)
	}
	s.cluster.Advance(time.Second) // let time pass, so that the admission rate limit allows two visitors
	s.cluster.AdvanceQueue(holdfast.EventRef{ID: 1, Shard: 1}, 2)
	table := s.must("queue", "show", "club")
	mustContain(t, table, "queue drawn", "3 entries", "2 called", "SESSIONS", "waiting", "commitment")
	if o := s.queueNow("queue", "close", "club"); o.State != "over" {
		t.Errorf("closed: %+v, want o.State = %q", o, "over")
	}
	s.exits(exitConflict, "queue", "resume", "club")
	s.exits(exitNotFound, "queue", "show", "nothing")
	s.exits(exitUsage, "queue", "rate", "club", "many")
	s.exits(exitUsage, "queue", "opne", "club")
}

func TestVerifyDrawWithAndWithoutCluster(t *testing.T) {
	s := newShell(t)
	s.withQueue()
	s.must("queue", "open", "club")
	s.join("ann", "bob", "cid")
	s.join("dan")
	file := filepath.Join(t.TempDir(), "draw.json")
	s.exits(exitUnhealthy, "queue", "verify-draw", "club") // the draw has not been made
	s.must("queue", "draw", "club")
	var verified struct {
		Valid        bool
		Event        string
		DrawnEntries int `json:"drawn_entries"`
		Batches      int `json:"headers"`
	}
	err := json.Unmarshal([]byte(s.must("queue", "verify-draw", "club", "-o", "json")), &verified)
	if err != nil || !verified.Valid || verified.DrawnEntries != 4 ||
		verified.Batches != 2 {
		t.Errorf("got %+v, %v; want verified.Valid = true, verified.DrawnEntries = 4, verified.Batches = 2",
			verified, err)
	}
	s.must("queue", "record", "club", "--file", file)
	mustContain(t, s.must("queue", "record", "club"), `"headers"`)

	alone := &shell{t: t, endpoints: "127.0.0.1:1"} // cannot reach any cluster
	alone.prints(exitOK, "the draw is valid", "queue", "verify-draw", file)
	for what, change := range map[string]func(*draw.Record){
		"the seed":                 func(r *draw.Record) { r.Seed[0] ^= 1 },
		"the secret":               func(r *draw.Record) { r.Secret[0] ^= 1 },
		"an entry is missing":      func(r *draw.Record) { r.Batches = r.Batches[:1] },
		"the order of joins":       func(r *draw.Record) { r.Batches[0], r.Batches[1] = r.Batches[1], r.Batches[0] },
		"one more entry took part": func(r *draw.Record) { r.Participants++ },
	} {
		t.Log("forged:", what)
		var record draw.Record
		must(t, json.Unmarshal([]byte(readFile(t, file)), &record))
		change(&record)
		forged, err := json.Marshal(&record)
		must(t, err)
		alone.prints(exitUnhealthy, "INVALID", "queue", "verify-draw", tempFile(t, string(forged)))
	}
	alone.exits(exitUsage, "queue", "verify-draw", "queue_test.go") // not a draw record
	s.exits(exitNotFound, "queue", "verify-draw", "nothing")        // neither a file nor an event
	if _, err := holdfast.ParseEventID(verified.Event); err != nil {
		t.Error(err)
	}
}
