package dashboard

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// planOf returns a seating plan whose sections are alike.
func planOf(sections, rows int, seats uint16) *eventspec.Spec {
	spec := &eventspec.Spec{Tiers: []eventspec.Tier{{Name: "all"}}}
	for i := range sections {
		section := eventspec.Section{Name: fmt.Sprint("S", i+1), Tier: eventspec.TierOf(0)}
		for j := range rows {
			section.Rows = append(section.Rows, eventspec.Row{Label: fmt.Sprint(j + 1), First: 1, Seats: seats})
		}
		spec.Sections = append(spec.Sections, section)
	}
	return spec
}

func TestALargePlanShowsEverySecondSeatOfEverySecondRow(t *testing.T) {
	for rows, want := range map[int]int{dotsMax / 100: dotsMax, dotsMax/100 + 1: dotsMax/4 + 50} {
		if got := strings.Count(strings.Join(previewSeatingPlan(planOf(1, rows, 100), locale.English).Dots(), ""), "h0"); got != want {
			t.Errorf("%d rows of 100 seats have %d dots, want %d", rows, got, want)
		}
	}
}

func TestOnlyAPlanWithManyRowsIsDrawnInATurn(t *testing.T) {
	full := budget.New(budget.Config{MemoryBytes: 2})
	req := &request{Request: httptest.NewRequest(http.MethodGet, "/", nil), d: &Dashboard{Config: Config{Budget: full}}}
	for parts, want := range map[int]bool{quickPartsMax: true, quickPartsMax + 1: false} {
		isDrawn := false
		err := req.draw(planOf(1, parts-1, 1), func() { isDrawn = true })
		if isDrawn != want || (err == nil) != want {
			t.Errorf("%d parts without a turn: drawn is %t, want %t: %v", parts, isDrawn, want, err)
		}
	}
}
