package frozenlog

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file freezes the logs of a release. It picks among the runs of the reference model and of the tests of fsm, and adds
// the scripts' logs.

var (
	version = flag.String("record", "", "freeze the logs of this build as this version: see the package's comment")
	logsDir = flag.String("logs", "", "with -record: the folder that other tests have filled with -save-logs")
)

// Without -record, it freezes the scripts' logs into a temporary folder, and replays them.
func TestRecord(t *testing.T) {
	runs := []*Run{directoryRun(t)}
	dir := filepath.Join(t.TempDir(), "next")
	if *version != "" {
		dir = filepath.Join(releasesDir, *version)
		if _, err := os.Stat(dir); err == nil {
			t.Fatalf("%s exists, and the logs of a release never change", dir)
		}
		saved, err := Load(*logsDir)
		must(t, err)
		saved = slices.DeleteFunc(saved, func(run *Run) bool { return !isOfRealShards(run) || limitsExports(t, run) })
		for _, run := range saved {
			keepRealCommands(t, run)
		}
		runs = append(runs, saved...)
	}
	picked := append(pick(t, runs), shardRuns(t)...)
	must(t, os.MkdirAll(dir, 0o755))
	for _, run := range picked {
		for _, log := range run.Logs {
			record(t, log)
		}
		must(t, run.Write(dir))
	}
	var kinds strings.Builder
	for _, kind := range command.Kinds() {
		if *version != "" || kind.ForDirectory() {
			fmt.Fprintln(&kinds, kind)
		}
	}
	must(t, os.WriteFile(filepath.Join(dir, kindsFile), []byte(kinds.String()), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, sumsFile), []byte(sumsOf(t, dir)), 0o644))

	written, err := Load(dir)
	must(t, err)
	checkKinds(t, dir, written)
	if *version == "" {
		for _, run := range written {
			t.Run(run.Name, func(t *testing.T) { checkLog(t, run.Logs[0]) })
		}
	} else {
		t.Logf("fields that no frozen snapshot has set: %s", neverSet(t, written))
	}
}

// neverSet tells which scripts are missing. Indexes and other derived fields are among its names, and need none.
func neverSet(t *testing.T, runs []*Run) (names []string) {
	set := features{}
	unset := features{}
	for _, run := range runs {
		for _, log := range run.Logs {
			for _, p := range log.Points {
				m, err := log.Restore(p.Snapshot)
				must(t, err)
				maps.Copy(set, featuresOf(m, unset))
			}
		}
	}
	isSet := map[string]bool{}
	for f := range set {
		isSet[f.String()] = true
	}
	for f := range unset {
		if !isSet[f.String()] {
			names = append(names, f.String())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// A candidate is a point that may be frozen.
type candidate struct {
	run       *Run
	log       *Log
	index     uint64
	features  []feature
	costBytes int
}

// pick returns few runs that have all features together. It gives their logs points that have only an index.
func pick(t *testing.T, runs []*Run) (picked []*Run) {
	var candidates []*candidate
	runBytes := map[*Run]int{} // what a run costs, until it is picked
	for _, run := range runs {
		for _, log := range run.Logs {
			found := candidatesOf(t, run, log)
			candidates = append(candidates, found...)
			runBytes[run] += 2 * found[len(found)-1].costBytes
			for _, e := range log.Entries {
				runBytes[run] += 2 * len(e.Data)
			}
		}
	}
	covered := features{}
	for {
		var best *candidate
		bestScore := 0.0
		for _, c := range candidates {
			c.features = slices.DeleteFunc(c.features, func(f feature) bool { return covered[f] })
			if score := float64(len(c.features)) / float64(c.costBytes+runBytes[c.run]); score > bestScore {
				best = c
				bestScore = score
			}
		}
		if best == nil {
			break
		}
		for _, f := range best.features {
			covered[f] = true
		}
		best.log.Points = append(best.log.Points, &Point{Index: best.index})
		if runBytes[best.run] != 0 {
			runBytes[best.run] = 0
			picked = append(picked, best.run)
		}
	}
	return picked
}

// statesPerLog is about how many states of a long log are looked at, beside those after a rare command.
const statesPerLog = 50

// candidatesOf returns states of a log, the last one included. That also has the features of the commands.
func candidatesOf(t *testing.T, run *Run, log *Log) (all []*candidate) {
	m, err := log.New()
	must(t, err)
	ofCommands := features{}
	timesSeen := map[string]int{}
	for i, e := range log.Entries {
		results, err := e.DecodeResults(m.Apply(e))
		must(t, err)
		commands, err := e.Commands()
		must(t, err)
		isRare := false
		for j, r := range results {
			if r.Outcome != holdfast.OK.String() {
				continue
			}
			c, err := command.Decode(commands[j])
			must(t, err)
			ofCommands[feature{name: r.Command}] = true
			for k := range reflect.TypeOf(c).Elem().NumField() {
				if !isEmpty(reflect.ValueOf(c).Elem().Field(k)) {
					ofCommands[feature{of: reflect.TypeOf(c).Elem(), field: k}] = true
				}
			}
			timesSeen[r.Command]++
			isRare = isRare || timesSeen[r.Command] <= 2 || command.KindOf(commands[j]).IsForOffloaded()
		}
		isLast := i == len(log.Entries)-1
		if !isRare && !isLast && i%(1+len(log.Entries)/statesPerLog) != 0 {
			continue
		}
		found := featuresOf(m, features{})
		if isLast {
			maps.Copy(found, ofCommands)
		}
		snapshot, err := m.Snapshot()
		must(t, err)
		all = append(all, &candidate{run, log, e.Index, slices.Collect(maps.Keys(found)), len(snapshot)})
	}
	return all
}

// record fills in the results, the points and the cold files of a log. It adds points in its middle and at its end.
func record(t *testing.T, log *Log) {
	isPoint := map[uint64]bool{
		log.Entries[len(log.Entries)/2].Index: true,
		log.Entries[len(log.Entries)-1].Index: true,
	}
	for _, p := range log.Points {
		isPoint[p.Index] = true
	}
	log.Points = nil
	m, err := log.New()
	must(t, err)
	for _, e := range log.Entries {
		wasCold := map[holdfast.EventID]bool{}
		if m.Shard != nil {
			for _, show := range m.Shard.ColdShows() {
				wasCold[show.Event] = true
			}
		}
		e.Results, err = e.DecodeResults(m.Apply(e))
		must(t, err)
		if m.Shard != nil && m.Shard.ColdChanges().Offloaded {
			recordColdFiles(t, m, e.Index, wasCold)
		}
		if isPoint[e.Index] {
			p := &Point{Index: e.Index, Stages: stagesOf(m)}
			p.Snapshot, err = m.Snapshot()
			must(t, err)
			p.Answers, err = m.Answers()
			must(t, err)
			log.Points = append(log.Points, p)
		}
	}
}

func recordColdFiles(t *testing.T, m *Machine, index uint64, wasCold map[holdfast.EventID]bool) {
	for _, show := range m.Shard.ColdShows() {
		if wasCold[show.Event] {
			continue
		}
		c := &ColdFile{Index: index, Event: uint32(show.Event), Dates: show.Dates, Export: show.File().Export()}
		opened, err := m.log.Open(c)
		must(t, err)
		c.Answers, err = opened.Answers()
		must(t, err)
		m.log.ColdFiles = append(m.log.ColdFiles, c)
	}
}
