package present

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/web/page"
)

func TestNumberedSectionsAreListedInOrder(t *testing.T) {
	var sections []page.Section
	for name := range strings.FieldsSeq("Front Floor 104 99 101 Platform Box 202 201") {
		sections = append(sections, page.Section{Name: name})
	}
	sortNumbered(sections)
	var names []string
	for _, s := range sections {
		names = append(names, s.Name)
	}
	if got, want := strings.Join(names, " "), "Front Floor 99 101 104 Platform Box 201 202"; got != want {
		t.Errorf("the list is %q, want %q", got, want)
	}
}
