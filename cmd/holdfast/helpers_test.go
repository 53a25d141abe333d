package main

import (
	"bytes"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await polls until condition is true, and fails the test if that exceeds the given time limit.
func await(t testing.TB, what string, within time.Duration, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(within); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %v in vain: %s", within, what)
		}
	}
}

// mustContain checks that a text contains all wanted parts.
func mustContain(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in\n%s", part, text)
		}
	}
}

func readFile(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// writeFile writes a file that only its owner can read, and returns its path.
func writeFile(t testing.TB, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// tempFile writes a file in a new folder, and returns its path.
func tempFile(t testing.TB, text string) string { return writeFile(t, t.TempDir(), "file", text) }

// execute runs a holdfast command in this process, and returns its exit code, stdout and stderr.
func execute(t testing.TB, args ...string) (code int, out, errs string) {
	var o, e bytes.Buffer
	code = run(t.Context(), args, &o, &e)
	return code, o.String(), e.String()
}

func freeAddresses(t testing.TB, n int) []string {
	addresses, err := loopback.Reserve(n)
	must(t, err)
	return addresses
}

// find returns the first group of a regular expression's first match.
func find(t *testing.T, pattern, text string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("%s is not in\n%s", pattern, text)
	}
	return html.UnescapeString(match[1])
}

// verifiedArchives is the part of the output of "archive verify" that tests read.
type verifiedArchives struct{ Archives []struct{ Sold uint64 } }
