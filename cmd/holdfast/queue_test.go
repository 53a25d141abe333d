package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
)

// withQueue creates an event whose waiting room is controlled by hand rather than by a schedule, and opens its sale.
func (s *shell) withQueue() {
	s.t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "club.yaml"))
	if err != nil {
		s.t.Fatal(err)
	}
	file := filepath.Join(s.t.TempDir(), "line.yaml")
	if err := os.WriteFile(file, append(text, "queue: {ceiling: 50}\n"...), 0o644); err != nil {
		s.t.Fatal(err)
	}
	s.must("event", "apply", "-f", file)
	s.must("event", "open", "club")
}

func (s *shell) join(names ...string) {
	s.t.Helper()
	var leaves []draw.Hash
	for _, name := range names {
		leaves = append(leaves, draw.Leaf(1, sha256.Sum256([]byte(name))))
	}
	if _, _, err := s.cluster.Client().JoinBatch(s.t.Context(), client.JoinBatchRequest{Event: client.Named("club"), Count: len(names), Root: draw.Root(leaves)}); err != nil {
		s.t.Fatal(err)
	}
}

func (s *shell) queueNow(args ...string) (o queueOutput) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(s.must(append(args, "-o", "json")...)), &o); err != nil {
		s.t.Fatal(err)
	}
	return o
}

func TestQueueCommands(t *testing.T) {
	s := newShell(t)
	s.withQueue()
	if o := s.queueNow("queue", "show", "club"); o.State != "closed" || o.Commitment != "" || o.Ceiling != 50 || o.Units.Free != 46 {
		t.Errorf("before the queue opens: %+v", o)
	}
	if o := s.queueNow("queue", "open", "club"); o.State != "open" || len(o.Commitment) != 64 || o.Seed != "" {
		t.Errorf("open: %+v", o)
	}
	s.join("ann", "bob", "cid")
	if o := s.queueNow("queue", "freeze", "club"); o.State != "frozen" || o.DrawnEntries != 3 {
		t.Errorf("frozen: %+v", o)
	}
	if o := s.queueNow("queue", "draw", "club"); o.State != "drawn" || len(o.Seed) != 64 || o.Counts["waiting"] != 3 {
		t.Errorf("drawn: %+v", o)
	}
	if o := s.queueNow("queue", "rate", "club", "7"); o.Rate != 7 {
		t.Errorf("with a rate: %+v", o)
	}
	if o := s.queueNow("queue", "ceiling", "club", "9"); o.Ceiling != 9 {
		t.Errorf("with a ceiling: %+v", o)
	}
	if o := s.queueNow("queue", "pause", "club"); !o.Paused {
		t.Errorf("paused: %+v", o)
	}
	if o := s.queueNow("queue", "resume", "club"); o.Paused {
		t.Errorf("resumed: %+v", o)
	}
	s.cluster.Advance(time.Second) // let time pass, so that the admission rate limit allows two visitors
	s.cluster.AdvanceQueue(client.EventRef{ID: 1, Shard: 1}, 2)
	table := s.must("queue", "show", "club")
	for _, want := range []string{"queue drawn", "3 entries", "2 called", "SESSIONS", "waiting", "commitment"} {
		if !strings.Contains(table, want) {
			t.Errorf("the table lacks %q:\n%s", want, table)
		}
	}
	if o := s.queueNow("queue", "close", "club"); o.State != "over" {
		t.Errorf("closed: %+v", o)
	}
	for _, c := range []struct {
		args []string
		code int
	}{
		{[]string{"queue", "resume", "club"}, exitConflict},
		{[]string{"queue", "show", "nothing"}, exitNotFound},
		{[]string{"queue", "rate", "club", "many"}, exitUsage},
		{[]string{"queue", "opne", "club"}, exitUsage},
	} {
		if code, _, errs := s.run(c.args...); code != c.code {
			t.Errorf("%v: exit code %d, want %d: %s", c.args, code, c.code, errs)
		}
	}
}

func TestVerifyDrawWithAndWithoutCluster(t *testing.T) {
	s := newShell(t)
	s.withQueue()
	s.must("queue", "open", "club")
	s.join("ann", "bob", "cid")
	s.join("dan")
	file := filepath.Join(t.TempDir(), "draw.json")
	if code, _, _ := s.run("queue", "verify-draw", "club"); code != exitUnhealthy {
		t.Errorf("a draw that has not been made: exit code %d, want %d", code, exitUnhealthy)
	}
	s.must("queue", "draw", "club")
	var verified drawOutput
	if err := json.Unmarshal([]byte(s.must("queue", "verify-draw", "club", "-o", "json")), &verified); err != nil || !verified.Valid || verified.DrawnEntries != 4 || verified.Batches != 2 {
		t.Errorf("%+v, %v", verified, err)
	}
	s.must("queue", "record", "club", "--file", file)
	if out := s.must("queue", "record", "club"); !strings.Contains(out, `"headers"`) {
		t.Errorf("the record: %s", out)
	}

	alone := func(args ...string) (int, string) {
		var out, errs bytes.Buffer
		code := run(t.Context(), append([]string{"--endpoints", "127.0.0.1:1", "--timeout", "1s"}, args...), &out, &errs)
		return code, out.String() + errs.String()
	}
	if code, out := alone("queue", "verify-draw", file); code != exitOK || !strings.Contains(out, "the draw is valid") {
		t.Errorf("without a cluster: exit code %d: %s", code, out)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for what, change := range map[string]func(*draw.Record){
		"the seed":                 func(r *draw.Record) { r.Seed[0] ^= 1 },
		"the secret":               func(r *draw.Record) { r.Secret[0] ^= 1 },
		"an entry is missing":      func(r *draw.Record) { r.Batches = r.Batches[:1] },
		"the order of joins":       func(r *draw.Record) { r.Batches[0], r.Batches[1] = r.Batches[1], r.Batches[0] },
		"one more entry took part": func(r *draw.Record) { r.Cohort++ },
	} {
		var record draw.Record
		if err := json.Unmarshal(text, &record); err != nil {
			t.Fatal(err)
		}
		change(&record)
		forged := filepath.Join(t.TempDir(), "forged.json")
		b, err := json.Marshal(&record)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(forged, b, 0o644); err != nil {
			t.Fatal(err)
		}
		if code, out := alone("queue", "verify-draw", forged); code != exitUnhealthy || !strings.Contains(out, "INVALID") {
			t.Errorf("a record with this change: %s: exit code %d: %s", what, code, out)
		}
	}
	if code, out := alone("queue", "verify-draw", "queue_test.go"); code != exitUsage {
		t.Errorf("a file that is no record: exit code %d: %s", code, out)
	}
	if code, _, _ := s.run("queue", "verify-draw", "nothing"); code != exitNotFound {
		t.Errorf("neither a file nor an event: exit code %d", code)
	}
	if _, err := holdfast.ParseEventID(verified.Event); err != nil {
		t.Error(err)
	}
}
