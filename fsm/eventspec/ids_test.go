package eventspec_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ticketTypes returns an event with ticket types such as "Gold=id,Silver".
func ticketTypes(list string) *eventspec.Spec {
	s := &eventspec.Spec{Name: "gala", Currency: "eur"}
	for i, entry := range strings.Split(list, ",") {
		name, id, _ := strings.Cut(entry, "=")
		s.Tiers = append(s.Tiers, eventspec.Tier{ID: id, Name: name})
		s.Sections = append(s.Sections,
			eventspec.Section{Name: name, Tier: eventspec.TierOf(holdfast.TierIndex(i)), Capacity: 1})
	}
	return s
}

func TestWhichIDAnEntryGets(t *testing.T) {
	for _, c := range []struct{ written, current, coming, past, want string }{
		{written: "Friday ticket,Ermäßigt,A+,A,+", want: "[friday-ticket ermassigt a a-2 entry]"},
		{written: "Àÿ Zoo 90,Été – Früh,席,立見", want: "[ay-zoo-90 ete-fruh entry entry-2]"},
		{written: strings.Repeat("ß", holdfast.LabelMax), want: "[" + strings.Repeat("s", 58) + "]"},
		{written: "B,A", current: "A=x,B=y", want: "[y x]"},
		{written: "A,B=a", current: "A=a", want: "[a-2 a]"},
		{written: "A", current: "B=a", coming: "A=a", want: "[a-2]"},
		{written: "A", current: "B=b", coming: "A=x", want: "[x]"},
		{written: "A", current: "B=b", past: "A=a", want: "[a-2]"},
		{written: "A", past: "A=x", want: "[x]"},
	} {
		var stored eventspec.Stored
		if c.current != "" {
			stored.Current = ticketTypes(c.current)
		}
		if date := c.coming + c.past; date != "" {
			stored.AddDate(ticketTypes(date), c.past != "")
		}
		written := ticketTypes(c.written)
		next := written.WithIDs(stored)
		var got []string
		for _, tier := range next.Tiers {
			got = append(got, tier.ID)
		}
		if fmt.Sprint(got) != c.want || next.Validate() != nil {
			t.Errorf("%+v: got %v (%v)", c, got, next.Validate())
		}
		if !eventspec.Equal(written, ticketTypes(c.written)) {
			t.Errorf("%+v: the written spec has changed", c)
		}
	}
}

func TestABadIDIsRefusedWithItsField(t *testing.T) {
	for _, id := range []string{"a", "Gold", "a b", "\xff", "é", "a\u200b", strings.Repeat("x", holdfast.NameBytesMax+1)} {
		err := ticketTypes("A=a,B=" + id).Validate()
		if invalid, ok := errors.AsType[*holdfast.Error](err); !ok || invalid.Field != "tiers[1].id" {
			t.Errorf("%q: got %v, want an error about tiers[1].id", id, err)
		}
	}
}

func TestATicketTypeIsFoundByItsIDInAnotherVersionOrDate(t *testing.T) {
	old := ticketTypes("A=a,B=b")
	for written, want := range map[string]int{"A=b,B=a": 1, "C=a,B=b": 0, "C=c,B=b": -1, "A=c,B=b": -1} {
		next := ticketTypes(written)
		if got := next.SameSection(old, &old.Sections[0]); got != want {
			t.Errorf("%s: its section is %d, want %d", written, got, want)
		}
		unit, kept := old.WithNamesOf(next).FreshLayout().Renumber(next, true).Unit(0)
		if kept != (want >= 0) || kept && int(unit) != want {
			t.Errorf("%s: its ticket is %d (kept: %t), want %d", written, unit, kept, want)
		}
	}
}

func TestARenamedPhaseThatHasBegunKeepsItsOpening(t *testing.T) {
	version := func(name string, opensMs int64) *eventspec.Spec {
		opens := eventspec.LocalTime{Relative: true, OffsetMs: -500, UnixMs: opensMs}
		return &eventspec.Spec{Phases: []eventspec.Phase{{ID: "sale", Name: name, Opens: opens}}}
	}
	next := version("General sale", 9000)
	next.KeepPastTimes(version("Sale", 1000), 2000, -1)
	if got := next.Phases[0].Opens.UnixMs; got != 1000 {
		t.Errorf("it opens at %d, want 1000", got)
	}
}
