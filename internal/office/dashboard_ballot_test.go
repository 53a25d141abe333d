package office_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

const ballotAPI = "/dashboard/api/events/gala/ballot"

// ballotSite has a show with the dates gala and encore, each with 20 seats, which share an open ballot.
type ballotSite struct {
	*site
	encore holdfast.EventRef
	closes time.Time
}

func newBallotSite(t *testing.T, beacon holdfast.Beacon) *ballotSite {
	now := time.Now().Truncate(time.Minute)
	at := func(d time.Duration) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: now.Add(d).UnixMilli()} }
	var second eventspec.Spec
	s := &ballotSite{closes: now.Add(time.Hour)}
	s.site = newSite(t, func(spec *eventspec.Spec) {
		spec.Details.Show = "winter"
		spec.Details.Starts = eventspec.LocalTime{UnixMs: time.Date(2091, 5, 2, 20, 0, 0, 0, time.UTC).UnixMilli()}
		spec.Phases = []eventspec.Phase{
			{
				Name:   "Fans' ballot",
				Opens:  eventspec.LocalTime{UnixMs: 1},
				Ballot: eventspec.BallotRules{Closes: at(time.Hour), DrawDelayMs: 600_000, Beacon: beacon},
			},
			{Name: "General sale", Opens: at(100 * time.Hour)},
		}
		second = spec.Clone()
	})
	second.Name = "encore"
	second.Details.Starts.UnixMs += 24 * time.Hour.Milliseconds()
	s.encore = s.cluster.LoadEvent(second)
	s.setTime(time.Now())
	return s
}

// setTime moves the clocks of the cluster and of the frontend.
func (s *ballotSite) setTime(to time.Time) {
	s.cluster.SetWall(to)
	s.ahead.Store(int64(time.Until(to)))
}

// enter makes n entries, whose buyers are numbered from first.
func (s *ballotSite) enter(first, n byte, wish holdfast.BallotWish) {
	s.Helper()
	for buyer := first; buyer < first+n; buyer++ {
		s.must(conn.Of(s.client).Send(s.Context(), s.event, &command.EnterBallot{
			Buyer:  holdfast.BuyerID{buyer},
			Wish:   wish,
			Entry:  holdfast.NewBallotEntryID(s.event.ID, s.cluster.Wall(), [6]byte{buyer}),
			Person: []byte("encrypted"),
		}))
	}
}

func (s *ballotSite) await(state holdfast.BallotState) {
	s.Helper()
	for range 1000 {
		b, err := conn.Ask(s.Context(), s.client, s.event, query.Ballot, query.BallotRequest{})
		s.must(err)
		if b.State == state {
			return
		}
		s.cluster.Advance(10 * time.Millisecond)
	}
	s.Fatalf("the ballot is not %s", state)
}

func (s *ballotSite) seal() {
	s.Helper()
	s.setTime(s.closes.Add(time.Second))
	s.await(holdfast.BallotSealed)
}

func TestABallotFromItsEntriesToItsResult(t *testing.T) {
	t.Parallel()
	s := newBallotSite(t, holdfast.Beacon{})
	owner := s.as(holdfast.RoleOwner)
	cashier := s.as(holdfast.RoleBoxOffice)
	viewer := s.as(holdfast.RoleViewer)
	door := s.as(holdfast.RoleCheckIn)
	const tooMany = "Demand exceeds capacity"

	s.enter(1, 6, holdfast.BallotWish{Count: 5, Dates: []holdfast.EventID{s.encore.ID, s.event.ID}})
	owner.get(gala+"/ballot").want(200, "People can enter until", "for 30 tickets", "the 2 dates").
		lacks(tooMany, "Download the record")
	s.enter(7, 4, holdfast.BallotWish{Count: 5, Sections: []string{"Stalls"}, OrAnyDate: true})
	for _, date := range []string{gala, "/dashboard/events/encore"} {
		p := owner.get(date+"/ballot").want(200, tooMany, date+`/edit/dates">Add a date`, `"available">40<`,
			"<td>Stalls<td>20<td>50<td>40", "<td>Any section<td>30<td>30<td>\n", "<td>€25.00<td>50<td>50<td>40")
		if got := p.find(`3 May 2091[^<]*((?:<td>\d+)+)`); got != "<td>30<td>50<td>20" {
			t.Errorf("the demand for the second date is %s", got)
		}
	}
	for _, b := range []*browser{cashier, viewer, s.as(holdfast.RoleAuditor), s.as(holdfast.RoleSupport)} {
		b.get(gala+"/ballot").want(200, tooMany, "An owner can add one").lacks("/edit/details")
		b.get(ballotAPI+"/demand").want(200, `"total":{"entries":10,"tickets":50}`)
	}
	viewer.get(gala).want(200, `good">Ballot<`, "Fans' ballot: 10 entries", gala+`/ballot">Ballot</a>`)
	viewer.get("/dashboard/api/events/gala").want(200, `"draw_after_ms":600000,"beacon":"none","pay_within_ms":172800000`)
	door.get(gala + "/door").want(200).lacks("/ballot")
	door.get(ballotAPI + "/demand").want(403)
	door.get("/dashboard/api/events/winter/ballot").want(200, `"state":"open"`, `"entries":10`)
	owner.get(ballotAPI+"?phase=General+sale").want(400, `"field":"phase"`)
	owner.get(ballotAPI + "/record").want(404)

	s.seal()
	digest := viewer.get(gala+"/ballot").want(200, "The draw is due on", "Publish the verification details now").
		lacks(tooMany, "not drawn").find(`id="digest">(\w+)`)
	record := door.get(ballotAPI + "/record").want(200)
	if got := fmt.Sprintf("%x", sha256.Sum256([]byte(record.text))); got != digest {
		t.Errorf("the page shows the digest %s, and the record has %s", digest, got)
	}

	s.setTime(s.closes.Add(10*time.Minute + 10*time.Second))
	s.must(conn.Of(s.client).Send(t.Context(), s.event, &command.DrawBallot{Secret: holdfast.QueueSecret{1}}))
	s.await(holdfast.BallotDecided)
	p := viewer.get(gala+"/ballot").want(200, "The draw is done", digest).lacks("Publish the verification details")
	awards := strings.Count(viewer.get(p.find(`href="([^"]+)">Download the record`)).want(200).text, `{"award"`)
	p.want(200, fmt.Sprintf(`"winners">%d<`, awards), fmt.Sprintf(`"waiting">%d<`, 10-awards))
	if awards < 4 {
		t.Errorf("only %d entries have won", awards)
	}
}

func TestStaffAreToldThatTheSeatingPlanIsSealed(t *testing.T) {
	t.Parallel()
	s := newBallotSite(t, holdfast.Beacon{})
	cashier := s.as(holdfast.RoleBoxOffice)
	hold := cashier.post(gala+"/sell", "key", "1", "seat", "0").want(200).find(holdField)
	order := cashier.post(gala+"/sell/complete", "hold", hold, "by", "cash", "total", "2500").want(200).
		find(`(/orders/ord_\w+)/tickets.pdf`)
	s.enter(1, 1, holdfast.BallotWish{Count: 2})
	cashier.get(gala+"/ballot").want(200, `"available">39<`)

	s.seal()
	sealed := []string{"The ballot is being drawn", "try again after the result"}
	cashier.post(gala+"/sell", "key", "2", "seat", "1").want(409, sealed...)
	cashier.post(gala+"/sell", "key", "3", "do", "add", "count", "1", "option", "Best seats").want(409, sealed...)
	cashier.post(gala+"/block", "seats", "Stalls/A/2").want(200, sealed...)
	cashier.post(gala+order+"/reseat", "reviewed", "1", "ticket", "1", "seat", "5").want(200, sealed...)
}

func TestADrawThatWaitsIsShown(t *testing.T) {
	t.Parallel()
	silent := holdfast.Beacon{Kind: holdfast.BeaconChain, PublicKey: [32]byte{1}, GenesisMs: 1000, PeriodMs: 3000}
	s := newBallotSite(t, silent)
	owner := s.as(holdfast.RoleOwner)
	s.enter(1, 1, holdfast.BallotWish{Count: 2})
	s.seal()
	owner.get(gala+"/ballot").want(200, "of the beacon").lacks("not drawn")

	owner.post("/dashboard/events/encore/pause").want(200)
	owner.get(gala+"/ballot").want(200, "of the beacon").lacks("not drawn") // a pause does not hold up the draw

	s.setTime(s.closes.Add(12 * time.Minute))
	for _, path := range []string{gala + "/ballot", gala, "/dashboard/api/events/gala/overview"} {
		owner.get(path).want(200, "The ballot is not drawn", "its public random number (round", "has not arrived")
	}
}

func TestAnEventWithoutABallotHasNoSuchTab(t *testing.T) {
	t.Parallel()
	owner := newSite(t).as(holdfast.RoleOwner)
	owner.get(gala).want(200).lacks("/ballot")
	owner.get(gala+"/ballot").want(200, "has no ballot")
	owner.get(ballotAPI).want(404, "this event has no ballot phase")
}

func TestAPhaseBecomesABallotInTheEditor(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(spec *eventspec.Spec) { spec.TimeZone.Name = "Europe/Berlin" })
	owner := s.as(holdfast.RoleOwner)
	const added = "phases[#1]."
	f := owner.form(gala+"/edit/phases").send("add", "phases")
	f = f.send(added+"name", "Fans", added+"opens", "2091-01-10T10:00", added+"ballot", "yes").
		wrong(added+"ballot.closes", "Fill this in")
	f = f.send(added+"ballot.closes", "2091-01-20T10:00", added+"waiting_room", "yes").
		wrong(added+"ballot", "no waiting room")
	f.values.Del(added + "waiting_room")
	f = f.send(added+"ballot.pay_within", "400").wrong(added+"ballot.pay_within", "At most 14 days")
	f.send(added+"ballot.pay_within", "36").confirm()
	want := eventspec.BallotRules{
		Closes: eventspec.LocalTime{
			UnixMs: time.Date(2091, 1, 20, 9, 0, 0, 0, time.UTC).UnixMilli(),
			Local:  "2091-01-20 10:00",
		},
		DrawDelayMs: 300_000,
		Beacon:      holdfast.Quicknet(),
		PayWithinMs: 36 * 3_600_000,
	}
	check := func() {
		t.Helper()
		if got := s.current().Spec.Phases[0].Ballot; got != want {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	}
	check()
	owner.get(gala+"/ballot").want(200, "People can enter from")

	const stored = "phases[fans]."
	f = owner.form(gala+"/edit/phases").is(200, "Ballot · Everyone", `value="36"`)
	f.send(stored+"ballot.beacon", "none", stored+"ballot.draw_after", "0").
		is(200, "Phases › Fans › Draw method").confirm()
	want.Beacon = holdfast.Beacon{}
	want.DrawDelayMs = 0
	check()
	owner.get(gala+"/edit/publish").want(200, "uses no public random number", "never sold online", "Entries close").lacks("sends no email")

	f = owner.form(gala + "/edit/phases")
	f.values.Del(stored + "ballot")
	f.send().confirm()
	want = eventspec.BallotRules{}
	check()
}
