package queue

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A pollingSale simulates some pages of a crowd, their frontend, and a leader whose rate jumps. Times are seconds after noon.
type pollingSale struct {
	crowd, budget    int
	turn             time.Duration
	drawAt, saleAt   int // when they happen
	drawDue, saleDue int // as announced; 0: not announced
	rescheduledAt    int // from then on, the true times are announced; 0: never
	rateMax          int // calls a second
	ignoresPromises  bool
}

type pollingResult struct {
	latestPoll   time.Duration // the longest time from a call to the page's next poll
	longestSleep time.Duration
	heldSeconds  int // in which promises limited the calls
	firstCallAt  int
}

func atSecond(second int) time.Time { return noon.Add(time.Duration(second) * time.Second) }

func (s pollingSale) plan(second int) PollPlan {
	plan := PollPlan{Now: atSecond(second), Budget: s.budget, TurnLength: s.turn}
	if s.rescheduledAt > 0 && second >= s.rescheduledAt {
		s.drawDue = s.drawAt
		s.saleDue = s.saleAt
	}
	if s.drawDue > 0 {
		plan.DrawAt = atSecond(s.drawDue)
	}
	if s.saleDue > 0 {
		plan.SaleAt = atSecond(s.saleDue)
	}
	return plan
}

func (s pollingSale) run(rng *rand.Rand) (result pollingResult) {
	type page struct {
		position holdfast.QueuePosition
		wakesAt  time.Time
		called   bool
	}
	pages := make([]page, 200)
	for i := range pages {
		pages[i].position = holdfast.QueuePosition(math.Pow(float64(s.crowd), rng.Float64()) - 1) // most are near the front
		pages[i].wakesAt = atSecond(rng.IntN(s.drawAt))
	}
	var promises Promises
	d := StatusDocument{Joined: uint32(s.crowd), SaleState: holdfast.SaleDraft.String()}
	rate := 0
	for second := 0; second < s.saleAt+600 && d.CalledUpTo < d.Joined; second++ {
		now := atSecond(second)
		if second >= s.drawAt {
			d.Seed = "00"
		}
		if second >= s.saleAt {
			d.SaleState = holdfast.SaleOpen.String()
		}
		d.SetPollIntervals(s.plan(second))
		promises.Record(now, &d)
		for i := range pages {
			if p := &pages[i]; !p.called && !p.wakesAt.After(now) {
				sleep := d.NextPoll(p.position, rng.Float64())
				p.wakesAt = now.Add(sleep)
				result.longestSleep = max(result.longestSleep, sleep)
			}
		}
		if second < s.saleAt {
			continue
		}
		d.TurnsPerSecondMax = float64(rate)
		if rate == 0 || rng.IntN(30) == 0 {
			rate = 1 + rng.IntN(s.rateMax)
		}
		upTo := min(d.CalledUpTo+uint32(rate), d.Joined)
		if asleep, ok := promises.FirstAsleep(now.Add(Grace(s.turn))); ok && uint32(asleep) < upTo && !s.ignoresPromises {
			upTo = max(uint32(asleep), d.CalledUpTo)
			result.heldSeconds++
		}
		if d.CalledUpTo == 0 {
			result.firstCallAt = second
		}
		d.CalledUpTo = upTo
		for i := range pages {
			if p := &pages[i]; !p.called && uint32(p.position) < upTo {
				p.called = true
				result.latestPoll = max(result.latestPoll, p.wakesAt.Sub(now))
			}
		}
	}
	return result
}

func randomPollingSale(rng *rand.Rand) pollingSale {
	s := pollingSale{
		crowd:   int(math.Pow(10, 1+5.5*rng.Float64())),
		budget:  int(math.Pow(10, 4.5*rng.Float64())),
		turn:    time.Duration(1+rng.IntN(240)) * time.Second,
		drawAt:  1 + rng.IntN(600),
		rateMax: int(math.Pow(10, 4*rng.Float64())),
	}
	s.saleAt = s.drawAt + rng.IntN(2)*rng.IntN(400)
	announce := func(at int) int { return []int{0, at, at + rng.IntN(3600), max(at-rng.IntN(60), 1)}[rng.IntN(4)] }
	s.drawDue = announce(s.drawAt)
	s.saleDue = announce(s.saleAt)
	s.rescheduledAt = rng.IntN(2) * rng.IntN(s.saleAt)
	return s
}

func TestNoPageSleepsThroughItsTurn(t *testing.T) {
	const sales = 300
	lateWithoutPromises := 0
	for seed := range uint64(sales) {
		rng := rand.New(rand.NewPCG(seed, 84))
		s := randomPollingSale(rng)
		grace := Grace(s.turn)
		got := s.run(rng)
		if got.latestPoll > grace+2*time.Millisecond || got.longestSleep > PollIntervalMax {
			t.Errorf("seed %d, %+v: got %+v, want a poll within %v of each call, and no sleep over %v",
				seed, s, got, grace, PollIntervalMax)
		}
		if delay := atSecond(got.firstCallAt).Sub(atSecond(s.saleAt)); delay > PollIntervalMax {
			t.Errorf("seed %d, %+v: the first call is %v late, want at most %v", seed, s, delay, PollIntervalMax)
		}
		s.ignoresPromises = true
		if s.run(rng).latestPoll > max(s.turn, grace) {
			lateWithoutPromises++
		}
	}
	if lateWithoutPromises < sales/10 {
		t.Errorf("without the promises, pages miss their turn in only %d of %d sales", lateWithoutPromises, sales)
	}
}

func TestPromisesDelayOnlyLargeCrowds(t *testing.T) {
	const short = 24 * time.Second
	for name, c := range map[string]struct {
		pollingSale
		wantHeldSeconds int
	}{
		"scheduled":              {pollingSale{crowd: 10_000, budget: 500, turn: defaultTurn, drawDue: 600}, 0},
		"by command":             {pollingSale{crowd: 10_000, budget: 500, turn: defaultTurn}, 0},
		"earlier than announced": {pollingSale{crowd: 1000, budget: 500, turn: defaultTurn, drawDue: 4000}, 0},
		"a rehearsal":            {pollingSale{crowd: 2000, budget: 400, turn: short, rateMax: 80}, 0},
		"the short benchmark":    {pollingSale{crowd: 40_000, budget: 5000, turn: short, rateMax: 80}, 0},
		"faster than one core":   {pollingSale{crowd: 10_000, budget: 500, turn: defaultTurn, drawDue: 600, rateMax: 80}, 70},
		"a turn of a second":     {pollingSale{crowd: 50, budget: 500, turn: time.Second}, 0},
		"60,000 on one core":     {pollingSale{crowd: 60_000, budget: 500, turn: defaultTurn, drawDue: 600}, 77},
	} {
		c.drawAt = 600
		c.saleAt = 600
		c.rateMax = cmp.Or(c.rateMax, c.budget/12) // a core has a budget of 500, and sells to about 40 visitors a second
		if got := c.run(rand.New(rand.NewPCG(1, 2))); got.heldSeconds != c.wantHeldSeconds {
			t.Errorf("%s: calls were held back for %d s, want %d", name, got.heldSeconds, c.wantHeldSeconds)
		}
	}
}

func TestPromisesAreLimitedAndEndWithTheirQueue(t *testing.T) {
	var p Promises
	d := StatusDocument{Commitment: "01", PollMaxMs: 200_000}
	for tenth := range 10_000 {
		p.Record(noon.Add(time.Duration(tenth)*time.Second/10), &d)
	}
	if _, ok := p.FirstAsleep(atSecond(1100)); !ok || len(p.records) > 292 {
		t.Errorf("asleep: %t, with %d records; want true, with at most 292", ok, len(p.records))
	}
	p.Record(atSecond(1000), &StatusDocument{Commitment: "02", PollMaxMs: 3000})
	if position, ok := p.FirstAsleep(atSecond(1100)); ok {
		t.Errorf("in the next phase's queue, position %d is asleep, want none", position)
	}
}

func TestTheSecondOfTheDrawDoesNotSlowTheQueue(t *testing.T) {
	plan := PollPlan{Now: noon, Budget: 5000, TurnLength: defaultTurn}
	before := StatusDocument{Joined: 40_000}
	before.SetPollIntervals(plan)
	after := drawnDocument(40_000)
	after.SetPollIntervals(plan)
	var both, alone Promises
	both.Record(noon, &before)
	both.Record(noon, &after)
	alone.Record(noon, &after)
	deadline := noon.Add(Grace(defaultTurn))
	got, _ := both.FirstAsleep(deadline)
	if want, _ := alone.FirstAsleep(deadline); got < want-holdfast.QueuePosition(after.CalledUpTo) {
		t.Errorf("pages sleep from position %d on, want about %d", got, want)
	}
}
