// Package golden compares the output of tests with files that are kept in git. Only tests import it.
package golden

import (
	"flag"
	"os"
	"strings"
	"testing"
)

// Rewrite is set by -rewrite: tests then write the files instead of comparing. Read the diff before you commit it.
var Rewrite = flag.Bool("rewrite", false, "write the golden files anew; read the diff before you commit it")

// Compare fails the test when got differs from the file at path, and shows the lines around the first difference.
func Compare(t *testing.T, path, got string) {
	t.Helper()
	if *Rewrite {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Errorf("%v; -rewrite creates it", err)
		return
	}
	if got == string(want) {
		return
	}
	gotLines := strings.SplitAfter(got, "\n")
	wantLines := strings.SplitAfter(string(want), "\n")
	same := 0
	for same < min(len(gotLines), len(wantLines)) && gotLines[same] == wantLines[same] {
		same++
	}
	const context = 10
	around := func(lines []string) string {
		return strings.Join(lines[max(0, same-context):min(len(lines), same+context)], "")
	}
	t.Errorf("%s:%d is the first line that differs; -rewrite and git diff show all\ngot:\n%s\nwant:\n%s",
		path, same+1, around(gotLines), around(wantLines))
}
