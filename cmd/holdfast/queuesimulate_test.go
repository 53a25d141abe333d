package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/golden"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/simulate"
)

func TestQueueSimulate(t *testing.T) {
	plot := filepath.Join(t.TempDir(), "step.svg")
	var out, errs bytes.Buffer
	if code := run(t.Context(), []string{"queue", "simulate", "--scenario", "step", "--plot", plot, "--seconds", "-o", "json"}, &out, &errs); code != exitOK {
		t.Fatalf("exit %d: %s", code, errs.String())
	}
	var got simulate.Output
	if err := json.Unmarshal(out.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Items) != 1 || got.Items[0].Scenario != "step" || got.Items[0].Sold != got.Items[0].Units || len(got.Items[0].Samples) == 0 {
		t.Errorf("the scenario was not simulated: %.200s", out.String())
	}
	if svg, err := os.ReadFile(plot); err != nil || !bytes.HasPrefix(svg, []byte("<svg ")) {
		t.Errorf("the plot is missing: %v, %.40s", err, svg)
	}
	if code := run(t.Context(), []string{"queue", "simulate", "--scenario", "stepp"}, &out, &errs); code != exitUsage {
		t.Errorf("an unknown scenario: exit code %d, want %d", code, exitUsage)
	}
}

// The plots in docs/images must match what "queue simulate" currently generates.
func TestScenarioPicturesAreCurrent(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("on processors with fused multiply-add the last digits differ")
	}
	dir := t.TempDir()
	if *golden.Rewrite {
		dir = "../../docs/images"
	}
	var out, errs bytes.Buffer
	if code := run(t.Context(), []string{"queue", "simulate", "--plot", dir}, &out, &errs); code != exitOK {
		t.Fatalf("exit %d: %s", code, errs.String())
	}
	drawn, _ := filepath.Glob(filepath.Join(dir, "surge-*.svg"))
	if len(drawn) == 0 {
		t.Fatal("no picture was drawn")
	}
	for _, file := range drawn {
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		current(t, "../../docs/images/"+filepath.Base(file), want)
	}
}
