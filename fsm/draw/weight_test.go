package draw_test

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestWeightsAreThoseOfThePublishedRule(t *testing.T) {
	for _, c := range []struct{ entries, networks, want uint32 }{
		{8, 2, 8}, {9, 10, 8}, {9, 2, 1}, {5000, 1, 5000}, {50, 31, 16}, {62, 31, 16}, {63, 31, 15},
		{64, 201, 64}, {100, 201, 64}, {1000, 201, 10}, {4000, 201, 1}, {3000, 100_000, 1000},
		{math.MaxUint32, holdfast.QueueNetworksMax, 1},
	} {
		if got := draw.NetworkWeight(c.entries, c.networks); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

// A network's expected number of early positions is its weight, however many entries it has.
func TestANetworkCannotBuyBetterOdds(t *testing.T) {
	const (
		fans  = 200
		draws = 40
	)
	script := holdfast.Trait{7}
	for _, entries := range []uint32{100, 400, 1000, 5000} {
		w := draw.Weights{Networks: fans + 1, Crowded: []draw.CrowdedNetwork{{ID: script, Entries: entries}}}
		weight := draw.NetworkWeight(entries, w.Networks)
		front := fans + weight
		inFirstHalf := 0
		for i := range draws {
			for n := range fans + entries {
				network := holdfast.Trait{9, byte(n)}
				if n >= fans {
					network = script
				}
				at := uint32(w.Position(draw.Hash{byte(i)}, fans+entries, w.Deferred(), holdfast.QueueNumber(n), key(int(n)), network))
				if n < fans && at >= front || at >= fans+entries {
					t.Fatalf("entry %d has the position %d", n, at)
				}
				if n >= fans && at < front/2 {
					inFirstHalf++
				}
			}
		}
		if want := float64(draws*weight) / 2; math.Abs(float64(inFirstHalf)-want) > 4*math.Sqrt(want) {
			t.Errorf("%d entries had %d early positions, want about %.0f", entries, inFirstHalf, want)
		}
	}
}

func TestTheWeightsCannotBeChangedAfterTheFreeze(t *testing.T) {
	weighted := func() *draw.Record {
		r, _, _ := drawn(t, []int{300}, true)
		r.Weights = draw.Weights{Networks: 101, Crowded: []draw.CrowdedNetwork{{ID: holdfast.Trait{1}, Entries: 120},
			{ID: holdfast.Trait{2}, Entries: 3, Banned: true}}}
		r.Chain = r.Weights.Seal(r.Chain)
		r.Seed = draw.Seed(holdfast.QueueSecret(r.Secret), r.Chain, r.Participants, r.Round)
		text, err := json.Marshal(r)
		must(t, err)
		var back draw.Record
		must(t, json.Unmarshal(text, &back))
		return &back
	}
	must(t, draw.Verify(weighted()))
	for name, forge := range map[string]func(*draw.Weights){
		"no weights":      func(w *draw.Weights) { *w = draw.Weights{} },
		"more networks":   func(w *draw.Weights) { w.Networks++ },
		"more entries":    func(w *draw.Weights) { w.Crowded[0].Entries++ },
		"another network": func(w *draw.Weights) { w.Crowded[0].ID[7]++ },
		"a ban":           func(w *draw.Weights) { w.Crowded[0].Banned = true },
	} {
		r := weighted()
		forge(&r.Weights)
		if draw.Verify(r) == nil {
			t.Errorf("a record with %s verifies", name)
		}
	}
}
