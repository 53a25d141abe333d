package eventspec

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestCodeTermsAreFoundByName(t *testing.T) {
	s := Spec{Sections: []Section{{Name: "Stalls", Rows: []Row{{Label: "A", First: 1, Seats: 4}}}},
		Phases: []Phase{{Name: "presale"}, {Name: "sale"}}, Allocations: []Allocation{{Name: "press"}},
		Prices: Prices{Types: []PriceType{{Name: "adult"}, {Name: "member"}}}}
	layout, err := NewLayout(&s, []Growth{{Count: 1}})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := layout.CodeTerms(CodeScope{}); err != nil || !Equal(got, holdfast.CodeTerms{}) {
		t.Errorf("no names give %+v, %v", got, err)
	}
	got, err := layout.CodeTerms(CodeScope{UsesMax: 5, Phase: "presale", Allocation: "press", PriceType: "member",
		Seats: []string{"Stalls/A/3"}})
	want := holdfast.CodeTerms{UsesMax: 5, Phase: 1, Allocation: 1, PriceType: 1, Seats: []holdfast.SeatIndex{2}}
	if err != nil || !Equal(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for want, scope := range map[string]CodeScope{
		`no phase "presal" (it has "presale", "sale"); did you mean "presale"?`: {Phase: "presal"},
		`no allocation "sponsor"`:                  {Allocation: "sponsor"},
		`no price type "child"`:                    {PriceType: "child"},
		`seat "Stalls/A/5": there is no such seat`: {Seats: []string{"Stalls/A/5"}},
	} {
		if _, err := layout.CodeTerms(scope); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestCodesIgnoreCaseSpacesAndDashes(t *testing.T) {
	for _, typed := range []string{"grün 2m4x", "GRÜN\u20132M4X", "GRÜN\u20112M4X", "GRÜN\u22122M4X", "GRÜN-2M4X\u00a0",
		"\tGRÜN\u202f2M4X\n", "GR\u00adÜN\u200b2M4X", "GRU\u0308N-2M4X", "GRÜN\u3000２Ｍ４Ｘ"} {
		if AccessCodeOf(typed) != AccessCodeOf("GRÜN-2M4X") || PromoOf(typed) != PromoOf("GRÜN-2M4X") {
			t.Errorf("%+q is another code: %+q", typed, PlainCode(typed))
		}
	}
	if AccessCodeOf("GRUN-2M4X") == AccessCodeOf("GRÜN-2M4X") {
		t.Error("accents are ignored")
	}
}
