//go:build unix

package main

// This file chooses the mutants, and makes sure that they compile together.

import (
	_ "embed"
	"errors"
	"fmt"
	"go/ast"
	"io"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/testkit/overlay"
)

//go:embed probe/probe.go
var probeSource []byte

// probeFolder is where the overlay puts package probe, relative to the module's folder.
const probeFolder = "internal/mutateprobe"

// notMutated matches the files that support tests or only declare metrics.
var notMutated = regexp.MustCompile(`^internal/testkit/|/(client|disk|mail|payment|wallet)test/|(^|/)metrics\.go$`)

// A build is the chosen mutants, and the files of the overlay that has them.
type build struct {
	mutants []*mutant
	files   map[string][]byte

	loader    *overlay.Loader
	probePath string
}

func chooseMutants(cfg config, packages []overlay.Listed, lines lineSet, out io.Writer) (*build, error) {
	if len(packages) == 0 {
		return nil, errors.New("the module has no packages")
	}
	module := strings.TrimSuffix(packages[0].ImportPath, strings.TrimPrefix(packages[0].Dir, cfg.root))
	b := &build{
		files:     map[string][]byte{filepath.Join(cfg.root, probeFolder, "probe.go"): probeSource},
		loader:    overlay.NewLoader(cfg.root),
		probePath: module + "/" + probeFolder,
	}
	if err := b.loader.Add(b.probePath, probeSource); err != nil {
		return nil, err
	}
	possible, err := findMutants(cfg.root, b.loader, packages, lines)
	if err != nil {
		return nil, err
	}
	if cfg.only != nil {
		return b, b.addNamed(possible, cfg.only)
	}
	b.addSpread(possible, cfg.count, cfg.seed)
	fmt.Fprintf(out, "Seed %d chose %d of %d possible mutants.\n", cfg.seed, len(b.mutants), len(possible))
	return b, nil
}

func findMutants(root string, loader *overlay.Loader, packages []overlay.Listed, lines lineSet) ([]*mutant, error) {
	isMutated := func(path string) bool {
		name := relative(root, path)
		return lines[name] != nil && !notMutated.MatchString(name)
	}
	loaded, err := loader.Load(slices.DeleteFunc(slices.Clone(packages), func(p overlay.Listed) bool {
		return !slices.ContainsFunc(p.GoFiles, func(file string) bool { return isMutated(filepath.Join(p.Dir, file)) })
	}))
	var found []*mutant
	for _, p := range loaded {
		for _, f := range p.Files {
			if isMutated(f.Path) && !ast.IsGenerated(f.Syntax) {
				s := &source{f, relative(root, f.Path), p, loader.Fset.File(f.Syntax.Pos())}
				found = append(found, s.mutants()...)
			}
		}
	}
	return slices.DeleteFunc(found, func(m *mutant) bool { return !lines.has(m.source.name, m.line) }), err
}

func (b *build) addNamed(possible []*mutant, names []string) error {
	for _, name := range names {
		i := slices.IndexFunc(possible, func(m *mutant) bool { return m.name == name })
		if i < 0 {
			return fmt.Errorf("there is no mutant %s: if its line has moved, correct the number in its name", name)
		}
		if err := b.add(possible[i]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		possible = slices.Delete(possible, i, i+1)
	}
	return nil
}

// addSpread adds mutants in a random order, but prefers those whose file, function, line and operator have had few.
func (b *build) addSpread(possible []*mutant, count int, seed uint64) {
	rest := slices.Clone(possible)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	crowding := map[*mutant]int{}
	for len(b.mutants) < count && len(rest) > 0 {
		next := slices.MinFunc(rest, func(x, y *mutant) int { return crowding[x] - crowding[y] })
		rest = slices.DeleteFunc(rest, func(m *mutant) bool { return m == next })
		if b.add(next) != nil {
			continue
		}
		for _, m := range rest {
			crowding[m] += likeness(m, next)
		}
	}
}

func likeness(a, b *mutant) (points int) {
	if a.source == b.source {
		points += 2
	}
	if a.function == b.function {
		points++
	}
	if a.source == b.source && a.line == b.line {
		points++
	}
	if a.operator == b.operator {
		points++
	}
	return points
}

// add adds a mutant if its package still compiles with it. Otherwise it changes nothing.
func (b *build) add(m *mutant) error {
	m.id = len(b.mutants) + 1
	code, ok := m.source.rewrite(append(b.mutantsIn(m.source), m), b.probePath)
	if !ok {
		return errors.New("it overlaps another mutant")
	}
	files := maps.Clone(b.files)
	files[m.source.Path] = code
	if err := b.loader.Check(m.source.pkg, files); err != nil {
		return err
	}
	b.files = files
	b.mutants = append(b.mutants, m)
	return nil
}

func (b *build) mutantsIn(s *source) []*mutant {
	return slices.DeleteFunc(slices.Clone(b.mutants), func(m *mutant) bool { return m.source != s })
}

// compile writes the overlay to work, compiles the mutated packages, and returns the overlay's path. The compiler can
// refuse what the type checker has accepted. Then the mutant nearest to its error is left out.
func (b *build) compile(root, work string, out io.Writer) (string, error) {
	for {
		overlayPath, err := overlay.Write(work, b.files)
		if err != nil {
			return "", err
		}
		args := []string{"-export", "-overlay", overlayPath, b.probePath}
		for _, m := range b.mutants {
			args = append(args, m.source.pkg.Types.Path())
		}
		if _, err = overlay.List(root, args...); err == nil {
			return overlayPath, nil
		}
		culprit := b.nearestTo(err.Error())
		if culprit == nil {
			return "", err
		}
		fmt.Fprintf(out, "%s is left out, because it does not compile: %.400q\n", culprit.name, err)
		b.mutants = slices.DeleteFunc(b.mutants, func(m *mutant) bool { return m == culprit })
		if s := culprit.source; len(b.mutantsIn(s)) == 0 {
			delete(b.files, s.Path)
		} else {
			b.files[s.Path], _ = s.rewrite(b.mutantsIn(s), b.probePath)
		}
	}
}

// nearestTo returns the mutant that is nearest to a position in the compiler's output, or nil.
func (b *build) nearestTo(output string) *mutant {
	for _, m := range b.mutants {
		inFile := regexp.MustCompile(regexp.QuoteMeta(m.source.name) + `:(\d+)`)
		if position := inFile.FindStringSubmatch(output); position != nil {
			line, _ := strconv.Atoi(position[1])
			distance := func(m *mutant) int { return max(m.line-line, line-m.line) }
			return slices.MinFunc(b.mutantsIn(m.source), func(x, y *mutant) int { return distance(x) - distance(y) })
		}
	}
	return nil
}
