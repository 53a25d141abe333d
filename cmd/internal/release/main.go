// Command release builds the archives of a release from the checked-out commit, and their checksums:
//
//	go run ./cmd/internal/release v0.1.0
//
// The same commit, version and Go release give the same bytes on every machine.
package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"
)

const (
	program        = "./cmd/holdfast"
	targetsDefault = "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64"
)

var versionPattern = regexp.MustCompile(`^v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$`)

func main() {
	out := flag.String("out", "dist", "folder for the archives")
	targets := flag.String("targets", targetsDefault, "operating systems and architectures")
	flag.Parse()
	if err := release(flag.Arg(0), *out, strings.Split(*targets, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func release(version, out string, targets []string) error {
	if !versionPattern.MatchString(version) {
		return fmt.Errorf("version: %q is not a version such as v0.1.0", version)
	}
	committed, err := commitTime()
	if err != nil {
		return err
	}
	common, err := commonFiles(version)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	var sums bytes.Buffer
	for _, target := range targets {
		binary, err := build(version, target)
		if err != nil {
			return err
		}
		notices, err := thirdPartyNotices(target)
		if err != nil {
			return err
		}
		folder := "holdfast_" + version[1:] + "_" + strings.ReplaceAll(target, "/", "_")
		name := folder + ".tar.gz"
		write := writeTarGz
		if strings.HasPrefix(target, "windows/") {
			name = folder + ".zip"
			write = writeZip
		}
		var archive bytes.Buffer
		files := append([]file{binary, {"THIRD_PARTY_NOTICES.txt", 0o644, notices}}, common...)
		if err := write(&archive, folder, files, committed); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(out, name), archive.Bytes(), 0o644); err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%x  %s\n", sha256.Sum256(archive.Bytes()), name)
	}
	fmt.Print(&sums)
	return os.WriteFile(filepath.Join(out, "SHA256SUMS"), sums.Bytes(), 0o644)
}

// commitTime returns the time of the checked-out commit, which all files in the archives get.
func commitTime() (time.Time, error) {
	changes, err := output(exec.Command("git", "status", "--porcelain"))
	if err != nil {
		return time.Time{}, err
	}
	if len(changes) > 0 {
		return time.Time{}, errors.New("the tree has changes that are not committed")
	}
	text, err := output(exec.Command("git", "log", "-1", "--format=%ct"))
	if err != nil {
		return time.Time{}, err
	}
	seconds, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return time.Unix(seconds, 0).UTC(), err
}

// commonFiles returns what the archives of all targets contain: documents, and completions for the shells.
func commonFiles(version string) (files []file, err error) {
	if files, err = documents(); err != nil {
		return nil, err
	}
	if err := stamp(files, version); err != nil {
		return nil, err
	}
	for _, c := range []struct{ shell, name string }{
		{"bash", "holdfast.bash"}, {"zsh", "_holdfast"}, {"fish", "holdfast.fish"}, {"powershell", "holdfast.ps1"},
	} {
		args := append(append([]string{"run"}, buildFlags(version)...), program, "completion", c.shell)
		script, err := output(goCommand(runtime.GOOS+"/"+runtime.GOARCH, args...))
		if err != nil {
			return nil, err
		}
		files = append(files, file{"completions/" + c.name, 0o644, script})
	}
	return files, nil
}

// documents returns the guides, with the examples and deployment files that they name, so that an archive is enough to run a site.
func documents() (files []file, err error) {
	// Git knows which files are executable, whatever the file system says.
	listing, err := output(exec.Command("git", "ls-files", "--stage", "--", ":(glob)*.md", "LICENSE*", "docs", "deploy",
		"client/example_*_test.go", "cmd/holdfast/testdata/clients", ":!deploy/go.*", ":!deploy/*.go"))
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(listing)) {
		stage, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		f := file{name: name, mode: 0o644}
		if strings.HasPrefix(stage, "100755") {
			f.mode = 0o755
		}
		if f.content, err = os.ReadFile(name); err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

func buildFlags(version string) []string {
	return []string{
		"-trimpath",
		"-buildvcs=false",
		"-gcflags=all=-dwarf=false",
		"-ldflags=-w -X main.version=" + version,
	}
}

// build compiles the program for a target such as "linux/arm64".
func build(version, target string) (file, error) {
	dir, err := os.MkdirTemp("", "holdfast-release-")
	if err != nil {
		return file{}, err
	}
	defer os.RemoveAll(dir)
	binary := file{name: "holdfast", mode: 0o755}
	if strings.HasPrefix(target, "windows/") {
		binary.name += ".exe"
	}
	path := filepath.Join(dir, binary.name)
	args := append(append([]string{"build", "-o", path}, buildFlags(version)...), program)
	if _, err := output(goCommand(target, args...)); err != nil {
		return file{}, err
	}
	binary.content, err = os.ReadFile(path)
	return binary, err
}

// goCommand returns a go command for a target, without the settings of this machine that would change the binary.
func goCommand(target string, args ...string) *exec.Cmd {
	goos, goarch, _ := strings.Cut(target, "/")
	cmd := exec.Command("go", args...)
	cmd.Env = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0", "GOFLAGS=-mod=readonly",
		"GOWORK=off", "GOAMD64=v1", "GOARM64=v8.0", "GOEXPERIMENT=")
	return cmd
}

func output(cmd *exec.Cmd) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return out, nil
}
