package bench

import (
	"errors"
	"testing"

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
