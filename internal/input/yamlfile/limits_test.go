package yamlfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func openText(t *testing.T, text string) *File {
	path := filepath.Join(t.TempDir(), "a.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Open(path, int64(len(text)))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestOnlyTheFirstMistakesAreReported(t *testing.T) {
	for _, count := range []int{mistakesMax, mistakesMax + 1} {
		f := openText(t, strings.Repeat("- word\n", count))
		f.Decode(f.Root, "ports", new([]int))
		lines := strings.Split(fmt.Sprint(f.Err()), "\n")
		if len(lines) != mistakesMax || !strings.Contains(lines[mistakesMax-1], "a.yaml:100: ports[99]") {
			t.Errorf("%d mistakes are reported as %q", count, lines)
		}
	}
}

func TestTheValuesBehindAnAliasCount(t *testing.T) {
	decode := func(valuesLeft int) (lists [][]int, _ error) {
		f := openText(t, "[&pair [1, 2], *pair]") // three lists and four numbers
		f.values = valuesMax - valuesLeft
		f.Decode(f.Root, "", &lists)
		return lists, f.Err()
	}
	if got, err := decode(7); err != nil || fmt.Sprint(got) != "[[1 2] [1 2]]" {
		t.Errorf("at the limit: %v, %v", got, err)
	}
	for _, valuesLeft := range []int{6, 2} {
		if got, err := decode(valuesLeft); got != nil || strings.Count(fmt.Sprint(err), "more than 1048576 values") != 1 {
			t.Errorf("with room for %d values: %v, %v; want nothing and one error", valuesLeft, got, err)
		}
	}
}
