package queue

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const defaultTurn = 2 * time.Minute

// drawnDocument returns the document of a queue that is drawn and whose sale is open.
func drawnDocument(waiting int) StatusDocument {
	return StatusDocument{Seed: "00", SaleState: holdfast.SaleOpen.String(), Joined: uint32(waiting + 500), CalledUpTo: 500}
}

func pollsPerSecond(d *StatusDocument) (perSecond float64) {
	for position := d.CalledUpTo; position < d.Joined; position += 20 {
		perSecond += 20 / d.Outlook(holdfast.QueuePosition(position)).NextPoll.Seconds()
	}
	return perSecond
}

func TestWaitingForADistantDrawIsNearlyFree(t *testing.T) {
	for waiting, want := range map[uint32]float64{20: 1, 1000: 37, 10_000: 37, 60_000: 220} {
		d := StatusDocument{Joined: waiting}
		d.SetPollIntervals(PollPlan{Now: noon, Budget: 500, TurnLength: defaultTurn, DrawAt: noon.Add(time.Hour)})
		if got := pollsPerSecond(&d); got > want {
			t.Errorf("%d visitors send %.1f polls a second, want at most %v", waiting, got, want)
		}
	}
}

// The crowd arrives in the three minutes before the draw, at a frontend with one core.
func TestPollsAfterTheDrawAreSpread(t *testing.T) {
	const crowd, budget, drawSecond = 60_000, 500, 180
	rng := rand.New(rand.NewPCG(1, 2))
	plan := PollPlan{Budget: budget, TurnLength: defaultTurn, DrawAt: noon.Add(drawSecond * time.Second)}
	var promises Promises
	polls := make([]int, drawSecond+300) // by second
	before := 0
	for second := range drawSecond {
		const joins = crowd / drawSecond
		d := StatusDocument{Joined: uint32(joins * (second + 1))}
		plan.Now = noon.Add(time.Duration(second) * time.Second)
		plan.JoinsPerSecond = promises.JoinsPerSecond(plan.Now)
		d.SetPollIntervals(plan)
		promises.Record(plan.Now, &d)
		before += polls[second]
		for range polls[second] + joins {
			polls[second+int(d.NextPoll(0, rng.Float64())/time.Second)]++
		}
	}
	peak := slices.Max(polls[drawSecond:])
	late := slices.Max(polls[drawSecond+130:])
	t.Logf("%d polls before the draw, and at most %d a second after it", before, peak)
	if before > crowd/5 || peak > budget*3/2 || late > 0 {
		t.Errorf("%d polls before the draw, %d a second after it, %d after 130 s; want at most %d, %d and 0",
			before, peak, late, crowd/5, budget*3/2)
	}
}

func TestPollsStayWithinTheBudget(t *testing.T) {
	for _, c := range []struct{ waiting, budget int }{{100, 5000}, {100_000, 5000}, {600_000, 5000}, {12_000_000, 100_000}} {
		plan := PollPlan{Now: noon, Budget: c.budget, TurnLength: defaultTurn, DrawAt: noon.Add(time.Hour)}
		for _, d := range []StatusDocument{{Joined: uint32(c.waiting)}, drawnDocument(c.waiting)} {
			d.SetPollIntervals(plan)
			if got := pollsPerSecond(&d); got > float64(c.budget) {
				t.Errorf("%+v, seed %q: %.0f polls a second", c, d.Seed, got)
			}
		}
	}
	d := drawnDocument(25_000)
	d.SetPollIntervals(PollPlan{Budget: 1, TurnLength: defaultTurn})
	if got := pollsPerSecond(&d); got > ExtraPollsPerSecondMax {
		t.Errorf("without a budget: %.0f polls a second, want at most %d", got, ExtraPollsPerSecondMax)
	}
}

func TestPollsComeBeforeTheTurn(t *testing.T) {
	d := drawnDocument(5_000_000)
	d.TurnsPerSecondMin = 500
	d.TurnsPerSecondMax = 800
	d.SetPollIntervals(PollPlan{Budget: 10, TurnLength: defaultTurn})
	for position := holdfast.QueuePosition(501); position < 5_000_000; position *= 2 {
		if o := d.Outlook(position); o.NextPoll > max(o.WaitMin/2+time.Millisecond, time.Second) {
			t.Errorf("position %d: %+v, want a poll within half of the wait", position, o)
		}
	}
}

func TestTheFrontSleepsUntilTheSaleOpens(t *testing.T) {
	d := drawnDocument(60_000)
	d.SaleState = holdfast.SaleDraft.String()
	d.SetPollIntervals(PollPlan{Now: noon, Budget: 500, TurnLength: defaultTurn, SaleAt: noon.Add(100 * time.Second)})
	if from, to := d.NextPoll(500, 1), d.NextPoll(500, 0); from < 70*time.Second || to > 100*time.Second {
		t.Errorf("100 s before the sale, the first visitor sleeps from %v to %v, want 70 to 100 s", from, to)
	}
}

func TestTheFrontOfASoldOutQueueRestsWithinTheGrace(t *testing.T) {
	d := drawnDocument(60_000)
	d.Screen = "sold_out"
	d.SetPollIntervals(PollPlan{Now: noon, Budget: 500, TurnLength: defaultTurn})
	if from, to := d.NextPoll(500, 1), d.NextPoll(500, 0); from < 20*time.Second || to > Grace(defaultTurn) {
		t.Errorf("the first visitor sleeps from %v to %v, want 20 s to the grace", from, to)
	}
}
