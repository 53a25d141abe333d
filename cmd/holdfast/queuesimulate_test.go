package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/holdfast-db/holdfast/cmd/internal/simulate"
	"github.com/holdfast-db/holdfast/internal/golden"
)

func TestQueueSimulate(t *testing.T) {
	plot := filepath.Join(t.TempDir(), "step.svg")
	s := &shell{t: t}
	out := s.must("queue", "simulate", "--scenario", "step", "--plot", plot, "--seconds", "-o", "json")
	var got simulate.Output
	must(t, json.Unmarshal([]byte(out), &got))
	if len(got.Items) != 1 || got.Items[0].Scenario != "step" || got.Items[0].Sold != got.Items[0].Units || len(got.Items[0].Samples) == 0 {
		t.Errorf("the scenario was not simulated: %.200s", out)
	}
	if svg, err := os.ReadFile(plot); err != nil || !bytes.HasPrefix(svg, []byte("<svg ")) {
		t.Errorf("the plot is missing: %v, %.40s", err, svg)
	}
	s.exits(exitUsage, "queue", "simulate", "--scenario", "stepp")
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
	s := &shell{t: t}
	s.must("queue", "simulate", "--plot", dir)
	drawn, _ := filepath.Glob(filepath.Join(dir, "surge-*.svg"))
	if len(drawn) == 0 {
		t.Fatal("no picture was drawn")
	}
	for _, file := range drawn {
		current(t, "../../docs/images/"+filepath.Base(file), []byte(readFile(t, file)))
	}
}
