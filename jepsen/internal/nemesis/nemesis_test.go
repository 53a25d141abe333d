//go:build linux

package nemesis

import (
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestEveryFaultHasANameOfItsOwnAndSaysWhatItDoes(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range All() {
		if f.Name == "" || f.Description == "" || seen[f.Name] || f.Inject == nil && f.Unavailable == nil {
			t.Errorf("%+v", f)
		}
		seen[f.Name] = true
	}
	if len(seen) < 20 {
		t.Errorf("%d kinds, want at least 20", len(seen))
	}
}

func TestTheManualHasEveryFault(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	words := strings.FieldsFunc(string(page), func(r rune) bool { return strings.ContainsRune(" `\n|,.;:()", r) })
	for _, name := range names(All()) {
		if !slices.Contains(words, name) {
			t.Errorf("docs/internals/testing.md does not describe %s", name)
		}
	}
}

// The seed determines the order of the faults: first each fault occurs once, then they are picked at random. Two faults
// that destroy data never occur together, and an Exclusive fault always occurs alone.
func TestScheduleIsDeterminedBySeed(t *testing.T) {
	draw := func(seed uint64) (plan []string) {
		s := Schedule{Faults: All(), Seed: seed}
		s.Begin()
		for range 300 {
			faults := s.draw()
			destroys := 0
			for _, f := range faults {
				if f.LosesData {
					destroys++
				}
				if f.Exclusive && len(faults) > 1 {
					t.Fatalf("%v are injected together", names(faults))
				}
			}
			if destroys > 1 {
				t.Fatalf("%v destroy together; got destroys = %v, want at most 1", names(faults), destroys)
			}
			plan = append(plan, strings.Join(names(faults), "+"))
		}
		return plan
	}
	one := draw(1)
	if !slices.Equal(one, draw(1)) || slices.Equal(one, draw(2)) {
		t.Error("two seeds give the same schedule")
	}
	first := slices.Sorted(slices.Values(one[:len(All())]))
	if !slices.Equal(first, slices.Sorted(slices.Values(names(All())))) {
		t.Errorf("the first faults are %v", first)
	}
}

// A fault that never ends must be reported, since it blocks the run.
func TestStuckFaultIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		freed := make(chan struct{})
		s := Schedule{
			Log:    slog.New(slog.DiscardHandler),
			Scale:  1,
			random: rand.New(rand.NewPCG(1, 1)),
			OnStuck: func(names []string) {
				if !slices.Equal(names, []string{"stuck"}) || time.Since(began) != stuckMax {
					t.Errorf("%v reported after %v; want names = %q, time.Since(began) = %v",
						names, time.Since(began), []string{"stuck"}, stuckMax)
				}
				close(freed)
			},
		}
		_, err := s.inject(t.Context(), func() time.Duration { return time.Since(began) },
			[]Fault{{Name: "stuck", Inject: func(*Target, *rand.Rand) (func() error, error) {
				return func() error {
					<-freed
					return errors.New("freed")
				}, nil
			}}})
		if err == nil || time.Since(began) != stuckMax {
			t.Errorf("%v after %v; want an error, time.Since(began) = %v", err, time.Since(began), stuckMax)
		}
	})
}
