package frontend

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// presaleSpec returns an event with an open access-code presale and a general sale that opens in an hour.
func presaleSpec(now time.Time) command.EventSpec {
	spec := hallSpec("evening")
	spec.Phases = []command.Phase{{Name: "Members first", Audience: command.ForCodes, SeatsPerOrder: 2, Allocations: []holdfast.AllocationIndex{0, 1}}, {Name: "Everybody"}}
	spec.Phases[0].Opens.UnixMs, spec.Phases[1].Opens.UnixMs = now.Add(-time.Hour).UnixMilli(), now.Add(time.Hour).UnixMilli()
	return spec
}

func TestPresaleNeedsACode(t *testing.T) {
	begin := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC) // the wall clock of a new test cluster
	g := newTestCluster(t, presaleSpec(begin))
	g.clock.advance(time.Until(begin))
	g.putCode("GOLD-2027", command.CodeTerms{UsesMax: 1, Phase: 1})
	s := g.serve()
	ann, ben := newBrowser(t), newBrowser(t)
	if text := string(ann.do("GET", s.base+"/e/evening", nil).want(200).body); !strings.Contains(text, "Members first") || !strings.Contains(text, "Everybody") || !strings.Contains(text, `name="code"`) {
		t.Errorf("the event page does not show the phases and a field for the code:\n%s", text)
	}
	// Ask for one public seat and one seat from the allocation for friends.
	hold := createHoldRequest{Seats: []holdfast.SeatIndex{17, 18}}
	if a := ann.api(s, "POST", "/api/v1/events/evening/holds", hold).want(403); a.code() != "code_required" {
		t.Errorf("without a code: %s", a.body)
	}
	ann.form(s, "/e/evening", "/e/evening/code", url.Values{"code": {"silver"}}).want(303)
	if text := string(ann.do("GET", s.base+"/e/evening", nil).want(200).body); !strings.Contains(text, "This access code is not valid here now") {
		t.Errorf("a wrong code:\n%s", text)
	}
	ann.form(s, "/e/evening", "/e/evening/code", url.Values{"code": {"gold 2027"}}).want(303)
	ann.api(s, "POST", "/api/v1/events/evening/holds", hold).want(201)
	ben.form(s, "/e/evening", "/e/evening/code", url.Values{"code": {"GOLD-2027"}}).want(303)
	if text := string(ben.do("GET", s.base+"/e/evening", nil).want(200).body); !strings.Contains(text, "This access code was used already") {
		t.Errorf("a used code:\n%s", text)
	}

	g.clock.advance(2 * time.Hour)
	g.cluster.Advance(2 * time.Hour)
	s = g.serve()
	if text := string(ben.do("GET", s.base+"/e/evening", nil).want(200).body); strings.Contains(text, "Members first") || strings.Contains(text, `name="code"`) {
		t.Errorf("after the presale the page still asks for a code:\n%s", text)
	}
}
