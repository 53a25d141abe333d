package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

const testVersion = "v7.1.0-rc.2"

func stampedDocuments(t *testing.T) []file {
	t.Chdir("../../..")
	if _, err := os.Stat(".git"); err != nil {
		t.Skip("needs a git checkout, as a release does")
	}
	files, err := documents()
	if err == nil {
		err = stamp(files, testVersion)
	}
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestTheDeploymentFilesNameTheArchivesVersion(t *testing.T) {
	mention := regexp.MustCompile(`(?m)(?:holdfast:v|newTag: v|^appVersion: v|^version: )(\d[\w.-]*\w)`)
	mentions := 0
	for _, f := range stampedDocuments(t) {
		if !strings.HasPrefix(f.name, "deploy/") && f.name != deploymentGuide {
			continue
		}
		for _, match := range mention.FindAllStringSubmatch(string(f.content), -1) {
			mentions++
			if match[1] != testVersion[1:] {
				t.Errorf("%s has %q, want %s", f.name, match[0], testVersion)
			}
		}
	}
	if mentions < 9 {
		t.Errorf("got %d mentions of the version, want at least those of Compose, Helm and kustomize", mentions)
	}
}

// The test's own program stands in for holdfast, and a script for the builder. .ci/deploy runs the real ones.
func TestAnUnpackedArchiveBuildsItsImage(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs a program for Linux")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	binary, err := os.ReadFile(self)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	unpack := func(files ...file) {
		for _, f := range files {
			path := filepath.Join(dir, f.name)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, f.content, f.mode); err != nil {
				t.Fatal(err)
			}
		}
	}
	unpack(stampedDocuments(t)...)
	unpack(file{"holdfast", 0o755, binary}, file{"roots", 0o644, nil},
		file{"builder", 0o755, []byte("#!/usr/bin/env bash\ntest -f \"$3\" && cmp holdfast \"${@: -1}/holdfast\" && echo \"$@\"\n")})
	check := func(wantOK bool, want string, args ...string) {
		t.Helper()
		build := exec.CommandContext(t.Context(), filepath.Join(dir, "deploy/image/build"), args...)
		build.Env = append(os.Environ(), "BUILDER=./builder", "CA_FILE=roots")
		if out, err := build.CombinedOutput(); (err == nil) != wantOK || !strings.Contains(string(out), want) {
			t.Errorf("build %v: got %q and %v, want %q", args, out, err, want)
		}
	}
	check(true, "--platform linux/"+runtime.GOARCH+" --build-arg VERSION="+testVersion+" -t holdfast:"+testVersion+" ")
	check(false, "this archive has "+testVersion, "v1.0.0")
	unpack(file{"holdfast", 0o755, []byte("a program for macOS")})
	check(false, "needs the program for Linux")
}
