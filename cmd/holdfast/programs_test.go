//go:build e2e

package main

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/cmd/internal/demo"
	"github.com/holdfast-db/holdfast/internal/testkit/e2e"
)

// runProgram runs a holdfast command that starts processes, and checks that it exits with one of the given codes. It
// decodes the JSON output into report, and also returns the output as text.
func runProgram(t *testing.T, line string, report any, codes ...int) string {
	t.Helper()
	startsProcesses(t)
	var errs bytes.Buffer
	cmd := exec.CommandContext(t.Context(), e2e.Binary(t), strings.Fields(line+" -o json")...)
	cmd.Stderr = &errs
	out, _ := cmd.Output() // the exit code says more than the error
	code := cmd.ProcessState.ExitCode()
	if err := json.Unmarshal(out, report); err != nil || !slices.Contains(codes, code) {
		t.Fatalf("exit code %d, %v\n%s%s", code, err, out, &errs)
	}
	return string(out)
}

// TestDemo runs a small demo with real processes.
func TestDemo(t *testing.T) {
	var got map[string]any
	runProgram(t, "demo --exit --buyers 200 --seats 300 --arrival-window 3s", &got, exitOK, exitUnhealthy)
	checks, _ := got["checks"].([]any)
	if len(checks) < 10 {
		t.Errorf("only %d checks, want at least 10", len(checks))
	}
	for _, c := range checks {
		// Ignore the check that sales resumed soon after the leader was killed. It depends on how long the election
		// takes, which is unpredictable on a busy test machine.
		if c, _ := c.(map[string]any); c["ok"] != true && c["name"] != demo.WriteGapCheckName {
			t.Errorf("%v: %v", c["name"], c["detail"])
		}
	}
	for _, name := range strings.Fields(`capacity sold held available blocked double_sells oversold lost_acknowledged orders buyers answered dropped
		hold_p50_ms hold_p99_ms faults state_hash_equal duration_ms joined admitted refused_with_reason queue_entries_lost draw_verified
		captured_minor sold_value_minor payment_differences orders_paid_late voided refunded`) {
		if _, ok := got[name]; !ok {
			t.Errorf("the document lacks %s", name)
		}
	}
	faults, _ := got["faults"].([]any)
	if len(faults) != 1 {
		t.Fatalf("%d faults, want 1", len(faults))
	}
	fault, _ := faults[0].(map[string]any)
	for _, name := range []string{"kind", "at_ms", "write_gap_ms"} {
		if _, ok := fault[name]; !ok {
			t.Errorf("the fault lacks %s", name)
		}
	}
	if got["capacity"] != 300.0 || got["sold"] == 0.0 || got["held"] != 0.0 {
		t.Errorf("capacity %v, sold %v, held %v", got["capacity"], got["sold"], got["held"])
	}
}

// TestBenchMinute runs a small "bench minute" with real processes. It checks only the results that do not depend on the
// machine's speed.
func TestBenchMinute(t *testing.T) {
	var got demo.MinuteReport
	out := runProgram(t, "bench minute --buyers 500 --seats 100 --duration 2s --no-kill", &got, exitOK)
	for _, name := range strings.Fields(`buyers answered dropped sold capacity double_sells payment_differences hold_p50_ms hold_p99_ms
		write_gap_ms product_cpu_ms_per_buyer product_cpu_ms_per_order generator_cpu_share bytes_per_waiting_visitor`) {
		mustContain(t, out, `"`+name+`":`)
	}
	if got.BuyersAnswered != 500 || got.Sold != 100 || got.CDNRequests == 0 || got.CommandsPerOrder["sell"] < 1 {
		t.Errorf("want 500 buyers answered, 100 sold, requests to the CDN and a sale for each order, got:\n%s", out)
	}
}

// TestDemoWithABallot checks that the whole story happens: winners get their emails and pay, and unpaid seats go on.
func TestDemoWithABallot(t *testing.T) {
	var got struct {
		Sold, Held, Orders int
		Ballot             struct {
			Entries, Winners, Receipts int
			LaterOffers                int `json:"later_offers"`
			HoldsCompared              int `json:"holds_compared"`
			Verified                   bool
			Record, Digest             string
		}
	}
	// The winners get more time than by default, because other tests run beside this one.
	out := runProgram(t, "demo --ballot --exit --no-kill --buyers 300 --seats 300 --entry-time 15s --data-dir "+t.TempDir(),
		&got, exitOK)
	b := got.Ballot
	if b.Entries != 300 || b.Receipts != 300 || !b.Verified || b.HoldsCompared == 0 || b.LaterOffers == 0 {
		t.Errorf("want 300 verified entries with receipts, compared holds and later offers, got:\n%s", out)
	}
	if got.Orders < b.Winners/2 || got.Held != 0 {
		t.Errorf("got %v; got got.Orders = %v, got.Held = %v; want got.Orders >= %v, got.Held = 0",
			out, got.Orders, got.Held, b.Winners/2)
	}
	record, err := os.ReadFile(b.Record)
	if err != nil {
		t.Fatal(err)
	}
	digest, _ := hex.DecodeString(b.Digest)
	if report, err := ballot.Verify(bytes.NewReader(record), ballot.Options{Digest: digest}); err != nil || !report.DigestChecked {
		t.Errorf("the saved record: %+v, %v", report, err)
	}
}

// TestBenchBallot runs a small "bench ballot" with real processes. It checks only the results that do not depend on the
// machine's speed.
func TestBenchBallot(t *testing.T) {
	var got map[string]any
	out := runProgram(t, "bench ballot --entries 2000 --seats 500 --short", &got, exitOK)
	for _, name := range strings.Fields(`entries_per_second sealed_ms decided_ms holds hold_p99_ms bytes_per_entry winners
		verify_ms`) {
		if value, _ := got[name].(float64); value <= 0 {
			t.Errorf("%s is %v", name, got[name])
		}
	}
	if got["entries"] != 2000.0 || got["seats"] != 500.0 || got["verified"] != true || got["holds_compared"] != got["winners"] {
		t.Errorf("want 2000 verified entries, 500 seats and a compared hold for each winner, got:\n%s", out)
	}
}

func TestBenchBallotFailsIfItClosesTooSoon(t *testing.T) {
	startsProcesses(t)
	line := "bench ballot --entries 1000000 --seats 500 --entry-time 1s"
	out, err := exec.CommandContext(t.Context(), e2e.Binary(t), strings.Fields(line)...).CombinedOutput()
	if err == nil {
		t.Error("it has succeeded")
	}
	mustContain(t, string(out), "of 1000000 entries; give it a longer --entry-time")
}
