package operation

import (
	"io"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() {
	handle(organizer.GetBallot, getBallot)
	handle(organizer.GetBallotDemand, getBallotDemand)
	handle(organizer.GetBallotRecord, getBallotRecord)
}

func (c *Call) hasBallot() bool { return c.Event.Spec.BallotPhaseAt(c.now().UnixMilli()) >= 0 }

// ballotPhase returns the index of the phase that a request is about, and the request for the shard.
func (c *Call) ballotPhase(in *organizer.BallotRequest) (phase int, _ query.BallotRequest, _ error) {
	spec := &c.Event.Spec
	if !c.hasBallot() {
		return 0, query.BallotRequest{}, apierror.NotFound("ballot: this event has no ballot phase")
	}
	phase = spec.BallotPhaseNamed(in.Phase, c.now().UnixMilli())
	if phase < 0 {
		return 0, query.BallotRequest{}, apierror.Invalid("phase", "the event has no ballot called %q", in.Phase)
	}
	return phase, query.BallotRequest{Phase: spec.Phases[phase].Name}, nil
}

func getBallot(c *Call, in *organizer.BallotRequest) (out organizer.Ballot, _ error) {
	phase, request, err := c.ballotPhase(in)
	if err != nil {
		return out, err
	}
	ballot, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Ballot, request)
	if err != nil {
		return out, err
	}
	return c.describeBallot(&ballot, phase), nil
}

// describeBallot returns the JSON form of a ballot.
func (c *Call) describeBallot(b *holdfast.Ballot, phase int) organizer.Ballot {
	out := report.NewBallot(b, &c.Event.Spec, phase)
	out.Problem = report.BallotProblem(b, c.now())
	if c.Event.Suspended && b.State == holdfast.BallotSealed {
		out.Problem = "The draw waits: " + holdfast.SuspendedAdvice + "."
	}
	return out
}

func getBallotDemand(c *Call, in *organizer.BallotRequest) (out organizer.BallotDemand, _ error) {
	phase, request, err := c.ballotPhase(in)
	if err != nil {
		return out, err
	}
	slow := conn.MemberTimeout(conn.TimeoutDefault)
	demand, err := conn.Ask(c, c.Client, c.Event.EventRef, query.BallotDemand, request, slow)
	if err != nil {
		return out, err
	}
	out = report.NewBallotDemand(&demand)
	out.Ballot = c.describeBallot(&demand.Ballot, phase)
	return out, nil
}

// getBallotRecord passes on each page as it arrives, because a million entries make a file of about 100 MB.
func getBallotRecord(c *Call, in *organizer.BallotRequest) (file organizer.File, _ error) {
	_, request, err := c.ballotPhase(in)
	if err == nil {
		err = c.beginExport()
	}
	if err != nil {
		return file, err
	}
	write := func(w io.Writer) error {
		for page, err := range conn.Pages(c, c.Client, c.Event.EventRef, query.BallotRecord, request) {
			if err == nil {
				_, err = w.Write(page)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return organizer.File{Name: c.Event.Name + "-ballot.jsonl", ContentType: "application/x-ndjson", Write: write}, nil
}
