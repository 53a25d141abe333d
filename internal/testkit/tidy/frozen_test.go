package tidy

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// sumsFile lists the frozen files of its folder, as sha256sum prints them.
const sumsFile = "SHA256SUMS"

// frozenFolders has the data that earlier builds stored, and that every later build must open. For each folder, it has
// a regular expression for the whole paths of the frozen files in it.
var frozenFolders = map[string]string{
	"cmd/holdfast/testdata/releases":            `v0\.1\.0-rc\..*`,
	"cmd/holdfast/testdata/releases/v0.1.0":     `.*`,
	"cmd/holdfast/testdata/releases/v0.2.0-dev": `.*`,
	"fsm/testdata": `stored\..*|sales-v.*`,
	"internal/testkit/frozenlog/testdata/releases/v0.1.0":     `.*`,
	"internal/testkit/frozenlog/testdata/releases/v0.2.0-dev": `.*`,
	"node/testdata": `.*`,
}

func TestFrozenFilesAreUnchanged(t *testing.T) {
	t.Chdir(root)
	for folder, frozen := range frozenFolders {
		for _, change := range frozenFileChanges(t, os.DirFS(folder), frozen) {
			t.Errorf("%s/%s. Frozen data never changes: see docs/internals/compatibility.md", folder, change)
		}
	}
}

func TestEveryReleaseIsFrozen(t *testing.T) {
	t.Chdir(root)
	for _, owner := range []string{"cmd/holdfast", "internal/testkit/frozenlog"} {
		releases, err := filepath.Glob(owner + "/testdata/releases/v*")
		must(t, err)
		for _, release := range releases {
			release = filepath.ToSlash(release)
			parent, name := filepath.Split(release)
			if frozenFolders[release] == "" && !matches(frozenFolders[strings.TrimSuffix(parent, "/")], name) {
				t.Errorf("%s is not in frozenFolders", release)
			}
		}
	}
}

func TestChangesOfFrozenFilesAreFound(t *testing.T) {
	var sums string
	for _, name := range []string{"v1/changed", "v1/removed", "v1/same"} {
		sums += fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte("old")), name)
	}
	folder := fstest.MapFS{
		sumsFile:     {Data: []byte(sums)},
		"golden.txt": {Data: []byte("new")},
		"v1/added":   {Data: []byte("new")},
		"v1/changed": {Data: []byte("new")},
		"v1/same":    {Data: []byte("old")},
	}
	want := []string{"v1/added has no line in SHA256SUMS", "v1/changed has changed", "v1/removed is missing"}
	if got := frozenFileChanges(t, folder, `v1/.*`); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// frozenFileChanges compares the frozen files of a folder with its list of checksums.
func frozenFileChanges(t *testing.T, folder fs.FS, frozen string) (changes []string) {
	list, err := fs.ReadFile(folder, sumsFile)
	if err != nil {
		return []string{fmt.Sprintf("%s cannot be read (%v)", sumsFile, err)}
	}
	unseen := map[string]string{} // checksums by path
	for line := range strings.Lines(string(list)) {
		sum, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		unseen[name] = sum
	}
	must(t, fs.WalkDir(folder, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == sumsFile || !matches(frozen, name) {
			return err
		}
		content, err := fs.ReadFile(folder, name)
		if err != nil {
			return err
		}
		want, isListed := unseen[name]
		delete(unseen, name)
		if !isListed {
			changes = append(changes, name+" has no line in "+sumsFile)
		} else if fmt.Sprintf("%x", sha256.Sum256(content)) != want {
			changes = append(changes, name+" has changed")
		}
		return nil
	}))
	for _, name := range slices.Sorted(maps.Keys(unseen)) {
		changes = append(changes, name+" is missing")
	}
	return changes
}
