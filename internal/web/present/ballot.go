package present

import (
	"encoding/hex"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// CurrentBallot returns the times of the open phase or, between phases, of the next one. It returns nil unless that phase is
// a ballot. It needs no read, so any page can afford it.
func CurrentBallot(spec *eventspec.Spec, now time.Time) *page.BallotTimes {
	return ballotTimes(spec, spec.PhaseAt(now.UnixMilli()), now)
}

func ballotTimes(spec *eventspec.Spec, phase int, now time.Time) *page.BallotTimes {
	if phase >= len(spec.Phases) || !spec.Phases[phase].IsBallot() {
		return nil
	}
	times := &page.BallotTimes{
		OpensMs:  spec.Phases[phase].Opens.UnixMs,
		ClosesMs: spec.Phases[phase].Ballot.Closes.UnixMs,
		Zone:     timezone.In(0, spec.TimeZone.Name).Location(),
	}
	times.Closed = now.UnixMilli() >= times.ClosesMs
	times.Open = now.UnixMilli() >= times.OpensMs && !times.Closed
	return times
}

// Beacon names a source of public randomness, with its round unless that is 0. It returns "" if there is none.
func Beacon(p *server.PageRequest, beacon *holdfast.Beacon, round uint64) string {
	name := "drand quicknet"
	switch beacon.Kind {
	case holdfast.BeaconNone:
		return ""
	case holdfast.BeaconChain:
		name = hex.EncodeToString(beacon.PublicKey[:8]) + "…"
	}
	if round == 0 {
		return name
	}
	return p.Locale.Text("{beacon}, round {round}", "beacon", name, "round", p.Locale.Count(int64(round)))
}
