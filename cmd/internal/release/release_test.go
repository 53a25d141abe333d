package main

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestNoticesCoverModulesAndTheCodeTheyBringAlong(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"a/LICENSE": "terms of a", "a/NOTICE.txt": "notice of a", "a/license.go": "package a",
		"a/used/COPYING": "terms of used", "a/unused/LICENSE": "terms of unused", "b/b.go": "package b",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	a := filepath.Join(dir, "a")
	b := filepath.Join(dir, "b")
	got, err := notices("a v1|" + a + "|" + filepath.Join(a, "used") + "\na v1|" + a + "|" + a + "\n")
	want := "holdfast contains the following software of others.\n\n======== a v1: LICENSE\n\nterms of a\n" +
		"\n======== a v1: NOTICE.txt\n\nnotice of a\n\n======== a v1: used/COPYING\n\nterms of used\n"
	if err != nil || string(got) != want {
		t.Errorf("%v, want %q:\n%s", err, want, got)
	}
	if _, err := notices("b v2|" + b + "|" + b); err == nil || !strings.Contains(err.Error(), "b v2") {
		t.Errorf("a module without a licence: %v, want an error with %q", err, "b v2")
	}
}

// A new dependency without a licence is noticed here, and not on the day of a release.
func TestEveryDependencyHasALicence(t *testing.T) {
	t.Chdir("../../..")
	text, err := thirdPartyNotices("linux/amd64")
	if err != nil || !strings.Contains(string(text), "github.com/hashicorp/raft v") {
		t.Errorf("%d bytes of notices: %v; got text = %.2000q, want it to contain %q",
			len(text), err, string(text), "github.com/hashicorp/raft v")
	}
	for _, author := range []string{"Anton Lavrenov (Konva)", "Ze-Zheng Wu"} {
		if !strings.Contains(string(text), author) {
			t.Errorf("the notices lack the embedded script of %s", author)
		}
	}
}

func TestArchiveHasWhatTheGuidesLinkTo(t *testing.T) {
	t.Chdir("../../..")
	if _, err := os.Stat(".git"); err != nil {
		t.Skip("needs a git checkout, as a release does")
	}
	files, err := documents()
	if err != nil {
		t.Fatal(err)
	}
	modes := map[string]fs.FileMode{} // of the files, and 0 for their folders
	for _, f := range files {
		modes[f.name] = f.mode
		for dir := path.Dir(f.name); dir != "."; dir = path.Dir(dir) {
			modes[dir] = 0
		}
	}
	want := map[string]fs.FileMode{"docs/start.md": 0o644, "deploy/compose/setup": 0o755, "deploy/doc.go": 0}
	for name, mode := range want {
		if modes[name] != mode {
			t.Errorf("%s has the mode %v, want %v", name, modes[name], mode)
		}
	}
	link := regexp.MustCompile(`\]\(([^)#:]+)[)#]`)
	source := regexp.MustCompile(`^(client|cmd|jepsen)(/|$)`)
	for _, f := range files {
		if path.Ext(f.name) != ".md" {
			continue
		}
		for _, match := range link.FindAllSubmatch(f.content, -1) {
			target := path.Join(path.Dir(f.name), string(match[1]))
			isExample := strings.HasPrefix(f.name, "docs/developers/")
			if _, ok := modes[target]; !ok && (isExample || !source.MatchString(target)) {
				t.Errorf("%s links to %s, want that in the archive", f.name, target)
			}
		}
	}
}
