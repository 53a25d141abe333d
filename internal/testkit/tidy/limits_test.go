package tidy

import (
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/limits"
)

// checkLimits compares the record with the names of the limits in the source.
func checkLimits(declared []string, record limits.Record) (violations []string) {
	report := func(format string, args ...any) { violations = append(violations, fmt.Sprintf(format, args...)) }
	for _, name := range declared {
		if _, ok := record[name]; !ok {
			report("no test is known to reach %s: make one exceed it, and run "+
				"`go run ./internal/testkit/limits/reach -write ./FOLDER` with the folder of that test", name)
		}
	}
	for name, entry := range record {
		tests, _ := filepath.Glob(entry.Detail + "/*_test.go")
		switch {
		case !slices.Contains(declared, name):
			report("%s no longer exists: delete its line in %s", name, limits.RecordFile)
		case entry.Status == limits.Reached && len(tests) == 0:
			report("%s has no tests that could reach %s: correct %s", entry.Detail, name, limits.RecordFile)
		}
	}
	return violations
}

func TestEveryLimitIsReachedOrExcused(t *testing.T) {
	t.Chdir(root)
	var declared []string
	walkGo(t, func(name, source string) {
		if strings.HasSuffix(name, "_test.go") || !limits.InProduct(path.Dir(name)) {
			return
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
		must(t, err)
		declared = slices.AppendSeq(declared, maps.Keys(limits.Declared(path.Dir(name), f)))
	})
	record, err := limits.ReadRecord()
	must(t, err)
	for _, violation := range checkLimits(declared, record) {
		t.Error(violation)
	}
}

func TestWrongRecordsOfLimitsAreFound(t *testing.T) {
	t.Chdir(root)
	for name, c := range map[string]struct {
		record limits.Record
		want   int
	}{
		"reached":        {limits.Record{"x.aMax": {Status: limits.Reached, Detail: "fsm"}}, 0},
		"missing":        {limits.Record{}, 1},
		"renamed":        {limits.Record{"x.bMax": {Status: limits.Excused, Detail: "why"}}, 2},
		"tests are gone": {limits.Record{"x.aMax": {Status: limits.Reached, Detail: "docs"}}, 1},
	} {
		if got := checkLimits([]string{"x.aMax"}, c.record); len(got) != c.want {
			t.Errorf("%s: %q, want %d violations", name, got, c.want)
		}
	}
}
