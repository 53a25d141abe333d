//go:build e2e

package main

import "testing"

type featuresReport struct {
	Features []struct {
		Name, Interface string
		Costs           []struct {
			CPUMs float64 `json:"cpu_ms"`
			Bytes int
		}
		Ratio      float64
		BytesRatio float64 `json:"bytes_ratio"`
	}
}

// TestBenchFeatures calls every feature once, through each of its interfaces. The command fails if one of them does.
func TestBenchFeatures(t *testing.T) {
	var got featuresReport
	runProgram(t, "bench features --short", &got, exitOK)
	rows := map[string]int{}
	for _, row := range got.Features {
		rows[row.Interface]++
		if row.Costs[0].CPUMs <= 0 {
			t.Errorf("%s (%s) has cost %v ms, want more", row.Name, row.Interface, row.Costs[0].CPUMs)
		}
	}
	for _, via := range []string{"page", "api", "cli", "go"} {
		if rows[via] < 50 {
			t.Errorf("%d features through %s, want at least 50", rows[via], via)
		}
	}
}

func TestBenchFeaturesGrowsWhatOneEventHas(t *testing.T) {
	var got featuresReport
	out := runProgram(t, "bench features --events 10 --seats 300 --only ^(exportOrders|getOrder).api", &got, exitOK)
	bytesRatios := map[string]float64{}
	for i, row := range got.Features {
		bytesRatios[row.Name] = row.BytesRatio
		if row.Ratio <= 0 || i > 0 && row.Ratio > got.Features[i-1].Ratio {
			t.Errorf("want ratios, the highest first, got:\n%s", out)
		}
	}
	if bytesRatios["exportOrders"] < 8 || bytesRatios["getOrder"] > 2 {
		t.Errorf("the answers have grown by %v, want about 10 for all orders, and about 1 for one", bytesRatios)
	}
}
