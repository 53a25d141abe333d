package operation

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

func TestEveryReadOfTheDashboardHasAHandler(t *testing.T) {
	for _, row := range pagedata.All() {
		if handlers[row] == nil || len(row.Roles) == 0 {
			t.Errorf("%s needs a handler and roles", row.Name)
		}
	}
}

func TestEveryOperationIsComplete(t *testing.T) {
	names := map[string]bool{}
	for _, row := range organizer.All() {
		if handlers[row] == nil {
			t.Errorf("%s has no handler", row.Name)
		}
		if names[row.Name] || row.Name == "" || row.Summary == "" || row.Command == "" || len(row.Roles) == 0 {
			t.Errorf("%s needs a name of its own, a summary, a command and roles", row.Route)
		}
		names[row.Name] = true
		var inPath []string
		for _, p := range row.Parameters() {
			if got := p.Field.Tag.Get("json"); got != "-" {
				t.Errorf("%s: %s needs the tag json:\"-\"; got %q, want %q", row.Name, p.Name, got, "-")
			}
			if p.In == "path" {
				inPath = append(inPath, "{"+p.Name+"}")
			}
		}
		if want := regexp.MustCompile(`{\w+}`).FindAllString(row.Route, -1); !slices.Equal(inPath, want) {
			t.Errorf("%s: the request has the fields %v, and the route %v", row.Name, inPath, want)
		}
		for wildcard, request := range map[string]reflect.Type{
			"{event}": reflect.TypeFor[organizer.EventRequest](),
			"{order}": reflect.TypeFor[organizer.OrderRequest](),
		} {
			if strings.Contains(row.Route, wildcard) != row.Request.Implements(request) {
				t.Errorf("%s: the route has %s if, and only if, the request is an %s", row.Name, wildcard, request)
			}
		}
		if row.HasBody() && !strings.HasPrefix(row.Route, "P") {
			t.Errorf("%s has a body, which needs POST, PUT or PATCH", row.Name)
		}
	}
}
