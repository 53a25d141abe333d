// Reach finds out which limits the tests reach. It builds the tests with a probe at each use of a limit, runs their short
// form, and fails if a limit that is recorded as reached by one of those packages never took effect.
//
//	go run ./internal/testkit/limits/reach                 the packages that the record names
//	go run ./internal/testkit/limits/reach -write ./fsm    updates the record with what these packages reach
//
// A limit takes effect when a comparison gives the answer for "too much", min or max cuts a value, a limited reader or a
// loop comes to its end, a channel is full, or slices.Chunk splits. The probes follow a limit into variables, fields and
// parameters. They do not see timers, or what other libraries do with it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/testkit/limits"
	"github.com/holdfast-db/holdfast/internal/testkit/limits/probe"
	"github.com/holdfast-db/holdfast/internal/testkit/overlay"
)

var (
	write     = flag.Bool("write", false, "update the record instead of checking it")
	run       = flag.String("run", "", "run only these tests; what they miss keeps its record")
	showSites = flag.Bool("sites", false, "only print where each limit that is not reached has probes")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := reach(flag.Args()); err != nil {
		log.Fatal(err)
	}
}

func reach(patterns []string) error {
	record, err := limits.ReadRecord()
	if err != nil {
		return err
	}
	program, err := load()
	if err != nil {
		return err
	}
	f := newFlow(program)
	texts, sites, err := addProbes(f)
	if err != nil {
		return err
	}
	if *showSites {
		printSites(record, f, sites)
		return nil
	}
	folders, err := testFolders(record, patterns)
	if err != nil {
		return err
	}
	hits, testErr := runTests(texts, folders)
	isComplete := testErr == nil && *run == ""
	lost := update(record, reachedBy(f, sites, hits), folders, isComplete)
	if *write {
		maps.DeleteFunc(record, func(limit string, _ limits.Entry) bool {
			_, exists := f.values[limit]
			return !exists
		})
		if lost != nil {
			log.Println(lost)
		}
		return errors.Join(testErr, record.Write())
	}
	return errors.Join(testErr, lost)
}

func printSites(record limits.Record, f *flow, sites map[string]site) {
	for _, limit := range slices.Sorted(maps.Keys(f.values)) {
		if record[limit].Status == limits.Reached {
			continue
		}
		fmt.Print(limit)
		for _, position := range slices.Sorted(maps.Keys(sites)) {
			if sites[position].possible[limit] {
				fmt.Print(" ", position)
			}
		}
		fmt.Println()
	}
}

// testFolders returns the folders of the packages that match the patterns, or without any, those in the record.
func testFolders(record limits.Record, patterns []string) (folders []string, err error) {
	if len(patterns) == 0 {
		for _, entry := range record {
			if entry.Status == limits.Reached {
				patterns = append(patterns, "./"+entry.Detail)
			}
		}
		slices.Sort(patterns)
	}
	packages, err := overlay.List(".", patterns...)
	for _, pkg := range packages {
		folders = append(folders, strings.TrimPrefix(pkg.ImportPath, module+"/"))
	}
	return folders, err
}

// runTests returns the lines that the probes wrote, also if tests fail.
func runTests(texts map[string][]byte, folders []string) (hits string, err error) {
	dir, err := os.MkdirTemp("", "reach")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	overlayFile, err := overlay.Write(dir, texts)
	if err != nil {
		return "", err
	}
	hitsFile := filepath.Join(dir, "hits")
	if err := os.WriteFile(hitsFile, nil, 0o644); err != nil {
		return "", err
	}
	cmd := exec.Command("go", "test", "-overlay", overlayFile, "-vet=off", "-count=1", "-timeout=1h", "-run", *run)
	cmd.Args = append(cmd.Args, "-skip", "Allocat(es|ing)|DoesNotCopy") // these count allocations, and probes allocate
	for _, folder := range folders {
		cmd.Args = append(cmd.Args, "./"+folder)
	}
	cmd.Env = append(os.Environ(), probe.FileEnvVar+"="+hitsFile, "HOLDFAST_SOAK=0")
	cmd.Env = append(cmd.Env, "GOGC=400") // the probes make it compile everything again, which is faster so
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	testErr := cmd.Run()
	text, err := os.ReadFile(hitsFile)
	return string(text), errors.Join(testErr, err)
}

// reachedBy returns for every limit the folders of the tests that reached it.
func reachedBy(f *flow, sites map[string]site, hits string) map[string][]string {
	// A loop over all that a limit allows ends in every test. It counts only if nothing else enforces the limit.
	isCompared := names{}
	for _, s := range sites {
		if !s.isLoop {
			maps.Copy(isCompared, s.certain)
		}
	}
	folders := map[string][]string{}
	for limit := range f.values {
		folders[limit] = nil
	}
	root, _ := os.Getwd()
	for line := range strings.Lines(hits) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		folder, isTest := strings.CutPrefix(fields[0], root+"/")
		if !isTest {
			continue
		}
		s := sites[fields[1]]
		bound, _ := strconv.ParseFloat(fields[2], 64)
		for _, limit := range f.identify(s, bound, fields[3:]) {
			if !(s.isLoop && isCompared[limit]) && !slices.Contains(folders[limit], folder) {
				folders[limit] = append(folders[limit], folder)
			}
		}
	}
	return folders
}

// identify returns the limits that took effect at a site. Where many can, as in a decoder, it is the one that a caller
// passed, or else the only one with the bound's value.
func (f *flow) identify(s site, bound float64, callers []string) []string {
	if len(s.certain) > 0 {
		return slices.Collect(maps.Keys(s.certain))
	}
	var passed, equal []string
	for limit := range s.possible {
		if slices.ContainsFunc(callers, func(line string) bool { return f.passedAt[line][limit] }) {
			passed = append(passed, limit)
		}
		if bound != 0 && f.values[limit] == bound {
			equal = append(equal, limit)
		}
	}
	if len(passed) > 1 {
		passed = slices.DeleteFunc(passed, func(limit string) bool { return !slices.Contains(equal, limit) })
	}
	if len(passed) == 0 && len(equal) == 1 {
		return equal
	}
	return passed
}

// update enters what the tests in the folders ran have reached. It returns an error for each limit that they should have
// reached, if isComplete says that all of them have run.
func update(record limits.Record, reached map[string][]string, ran []string, isComplete bool) (lost error) {
	for _, limit := range slices.Sorted(maps.Keys(reached)) {
		entry := record[limit]
		folders := reached[limit]
		isRefuted := isComplete && slices.Contains(ran, entry.Detail) && !slices.Contains(folders, entry.Detail)
		switch {
		case entry.Status == limits.Reached && !isRefuted:
		case len(folders) > 0:
			record[limit] = limits.Entry{Status: limits.Reached, Detail: nearest(limit, folders)}
		case isRefuted:
			lost = errors.Join(lost, fmt.Errorf("the tests of %s no longer reach %s", entry.Detail, limit))
			delete(record, limit)
		}
	}
	return lost
}

// nearest prefers the tests of the limit's own package, and then those of a package above it.
func nearest(limit string, folders []string) string {
	slices.Sort(folders)
	for _, folder := range slices.Backward(folders) {
		if strings.HasPrefix(limit, folder+".") || strings.HasPrefix(limit, folder+"/") {
			return folder
		}
	}
	return folders[0]
}
