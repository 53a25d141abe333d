package draw_test

import (
	"encoding/json"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// awardsByTheBook follows the steps in the comment of WishBallot, without its indexes.
func awardsByTheBook(b *draw.WishBallot) (awards []draw.Award) {
	n := uint32(len(b.Wishes))
	seed := draw.Seed(holdfast.QueueSecret(b.Secret), draw.Hash(b.Digest), n, nil)
	var order []uint32
	for i := range n {
		order = append(order, i)
	}
	blocks := slices.Clone(b.Blocks)
	for i := range n {
		partner, _ := draw.ShuffleStep(&seed, i)
		j := i + partner.Of(n-i)
		order[i], order[j] = order[j], order[i]
		w := b.Wishes[order[i]]
		for _, place := range w.Places {
			at := slices.IndexFunc(blocks, func(x draw.Block) bool {
				return (x.Section == place || x.Tier == place) && x.Section != w.Own && len(x.Seats) >= int(w.Count)
			})
			if at >= 0 {
				awards = append(awards, draw.Award{Wish: order[i], Seats: blocks[at].Seats[:w.Count]})
				blocks[at].Seats = blocks[at].Seats[w.Count:]
				break
			}
		}
	}
	return awards
}

func TestAWishBallotFollowsItsStepsAndShowsEveryChange(t *testing.T) {
	sections := []holdfast.Place{holdfast.SectionPlace(0), holdfast.SectionPlace(1), holdfast.SectionPlace(2)}
	tiers := []holdfast.Place{holdfast.TierPlace(0), holdfast.TierPlace(1)}
	section := rapid.SampledFrom(sections)
	place := rapid.SampledFrom(slices.Concat(sections, tiers, []holdfast.Place{0}))
	soak.Check(t, func(r *rapid.T) {
		b := draw.WishBallot{Event: 1, Secret: rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(r, "secret")}
		for i := range holdfast.SeatIndex(rapid.IntRange(1, 8).Draw(r, "blocks")) {
			seats := []holdfast.SeatIndex{4 * i, 4*i + 1, 4*i + 2, 4*i + 3}[:rapid.IntRange(1, 4).Draw(r, "seats")]
			b.Blocks = append(b.Blocks, draw.Block{Section: section.Draw(r, "section"), Tier: rapid.SampledFrom(tiers).Draw(r, "tier"), Seats: seats})
		}
		for id := range uint64(rapid.IntRange(1, 12).Draw(r, "wishes")) {
			b.Wishes = append(b.Wishes, draw.Wish{ID: id, Count: rapid.Uint8Range(1, 3).Draw(r, "count"), Own: section.Draw(r, "own"),
				Places: holdfast.Places{place.Draw(r, "first"), place.Draw(r, "second"), place.Draw(r, "third")}})
		}
		b.Digest = b.ComputeDigest()
		b.Awards = awardsByTheBook(&b)
		text, _ := json.Marshal(&b)
		var read draw.WishBallot
		if err := json.Unmarshal(text, &read); err != nil || read.Verify() != nil {
			r.Fatalf("%s: %v, %v", text, err, read.Verify())
		}
		read.Awards = append(read.Awards, draw.Award{Seats: b.Blocks[0].Seats})
		b.Wishes[0].Count++
		if read.Verify() == nil || b.Verify() == nil {
			r.Fatal("a changed record passes")
		}
	})
}
