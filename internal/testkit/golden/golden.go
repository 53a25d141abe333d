// Package golden compares the output of tests with files that are kept in git. Only tests import it.
package golden

import (
	"flag"
	"os"
	"testing"
)

// Rewrite is set by -rewrite: tests then write the files instead of comparing. Read the diff before you commit it.
var Rewrite = flag.Bool("rewrite", false, "write the golden files anew; read the diff before you commit it")

// Compare fails the test when got differs from the file at path.
func Compare(t *testing.T, path, got string) {
	t.Helper()
	if *Rewrite {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil || got != string(want) {
		t.Errorf("%s: %v\ngot:\n%s\nwant:\n%s", path, err, got, want)
	}
}
