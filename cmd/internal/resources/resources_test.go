package resources

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestFit(t *testing.T) {
	for _, c := range []struct {
		limits           Limits
		configured, want int
		says             string
	}{
		{Limits{}, 0, 1000, ""},
		{Limits{1100, 1100 << 20}, 0, 1000, ""},
		{Limits{Files: 600}, 0, 500, "need 1100 open files"},
		{Limits{Files: 600}, 501, 0, "need 601 open files"},
		{Limits{Files: 150}, 0, 0, "the limit is 150"},
		{Limits{600, 300 << 20}, 0, 200, "needs 1100 MiB"},
		{Limits{MemoryBytes: 50 << 20}, 0, 0, "the limit is 50 MiB"},
	} {
		var output strings.Builder
		need := Need{Files: 100, MemoryBytes: 100 << 20, Conns: c.configured, ConnsDefault: 1000, ConnBytes: 1 << 20}
		got, err := c.limits.Fit(need, slog.New(slog.NewTextHandler(&output, nil)))
		fmt.Fprint(&output, err)
		if got != c.want || (err != nil) != (got == 0) ||
			!strings.Contains(output.String(), c.says) {
			t.Errorf("%+v: %d, %s", c, got, &output)
		}
	}
}

func TestTheBallastGrowsWithTheMemoryUpToALimit(t *testing.T) {
	t.Setenv("GOGC", "")
	defer func() { ballast = nil }()
	for memoryBytes, want := range map[int64]int{16 << 20: 1 << 20, 16 * (ballastBytesMax + 1): ballastBytesMax} {
		Limits{MemoryBytes: memoryBytes}.AddBallast()
		if len(ballast) != want {
			t.Errorf("%d bytes of memory get a ballast of %d, want %d", memoryBytes, len(ballast), want)
		}
	}
}
