package bench

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestTheStadiumHasTheSeatsAskedFor(t *testing.T) {
	for _, seats := range []int{ballotSeatsMin, 1234, 50_000, ballotSeatsMax} {
		spec, err := stadiumSpec(seats)
		if err != nil || spec.Capacity() != seats || spec.Accessible.Allocation == holdfast.Public {
			t.Errorf("%d seats: %d, accessible %+v, %v", seats, spec.Capacity(), spec.Accessible, err)
		}
	}
}

func TestABallotFailsWithoutItsProofOrWithAFailedHold(t *testing.T) {
	var good, forged ballotReport
	delayed := ballotReport{HoldsFailed: 1}
	good.addProof(&crowd.Proof{})
	forged.addProof(&crowd.Proof{Problem: errors.New("a seat is swapped")})
	delayed.addProof(&crowd.Proof{})
	if !good.Verified || good.Problem != "" || forged.Verified || forged.Problem == "" || delayed.Problem == "" {
		t.Errorf("%+v\n%+v\n%+v", good, forged, delayed)
	}
}

func TestABallotThatClosesTooSoonGetsMoreTime(t *testing.T) {
	closed := fmt.Errorf("too soon: %w", holdfast.BallotNotOpen)
	broken := errors.New("a node does not start")
	for _, c := range []struct {
		tries   int
		results []error // of the runs that must happen
	}{
		{3, []error{nil}},
		{4, []error{closed, closed, nil}},
		{3, []error{closed, broken}},
		{2, []error{closed, closed}},
		{1, []error{closed}},
	} {
		var seconds []float64
		err := retryWithMoreTime(c.tries, 3*time.Second, func(entryTime time.Duration) error {
			seconds = append(seconds, entryTime.Seconds())
			return c.results[len(seconds)-1]
		})
		want := []float64{3, 6, 12}[:len(c.results)]
		if !slices.Equal(seconds, want) || err != c.results[len(want)-1] {
			t.Errorf("%+v: runs of %v s and %v, want %v s and the last result", c, seconds, err, want)
		}
	}
}
