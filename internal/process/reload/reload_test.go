package reload_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/process/reload"
)

// A changed file is reloaded. While it is missing or unreadable, Get keeps returning the previous value.
func TestChangedFilesAreRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "value")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("one")
	reads := 0
	read := func(*string) (*string, error) {
		reads++
		raw, err := os.ReadFile(file)
		text := string(raw)
		if text == "bad" {
			err = errors.New("this cannot be used")
		}
		return &text, err
	}
	var output strings.Builder
	v, err := reload.New(slog.New(slog.NewTextHandler(&output, nil)), read, file)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(when, want string) {
		t.Helper()
		v.Check()
		if got := *v.Get(); got != want {
			t.Errorf("%s: %q, want %q", when, got, want)
		}
	}
	expect("unchanged", "one")
	if reads != 1 {
		t.Errorf("an unchanged file was read %d times, want 1", reads)
	}
	write("bad")
	expect("a file that cannot be used", "one")
	if !strings.Contains(output.String(), "this cannot be used") {
		t.Errorf("the log does not say so: %s, want it to contain %q", output.String(), "this cannot be used")
	}
	os.Remove(file)
	expect("a missing file", "one")
	write("three")
	expect("changed", "three")
	if _, err := reload.New(slog.Default(), read, filepath.Join(t.TempDir(), "none")); err != nil {
		t.Errorf("read decides whether a missing file is an error: %v", err)
	}
}
