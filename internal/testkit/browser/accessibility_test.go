package browser

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/web/page/sample"
)

// TestPagesAreAccessible checks every page in every state with axe-core: on a phone, on a desktop, and with dark
// colours. Serious and critical violations of WCAG 2.2 AA fail the test.
func TestPagesAreAccessible(t *testing.T) {
	if *axe == "" {
		t.Skip("needs -axe, the path of axe.min.js; .ci/browser sets it")
	}
	url := serveSamples(t)
	screens := []screen{phone, desktop, dark}
	for i, s := range screens {
		v := visit(t, url, s)
		for j, state := range sample.All() {
			if j%len(screens) != i && !soak.Enabled() && *shots == "" {
				continue // a short run checks each state on one screen
			}
			v.open("/state/" + state.Name)
			v.shoot("state-" + state.Name)
			for _, found := range v.violations() {
				t.Errorf("%s at %s (dark: %t): %s", state.Name, s.name, s.dark, found)
			}
			// Ignore script errors: the sample pages refer to servers that do not exist.
			v.faults = nil
			v.wellBehaved()
		}
	}
}

// TestSeatMapIsAccessible runs the axe-core accessibility checks on the seat map after JavaScript has drawn it.
func TestSeatMapIsAccessible(t *testing.T) {
	if *axe == "" {
		t.Skip("needs -axe, the path of axe.min.js; .ci/browser sets it")
	}
	v := visit(t, frontendURL(t), phone)
	v.hold()
	for _, found := range v.violations() {
		t.Error(found)
	}
}

// check takes a screenshot of the page. If -axe is set, it also tests the page's accessibility with axe-core.
func (v *tab) check(name string) {
	v.t.Helper()
	v.shoot(name)
	if *axe == "" {
		return
	}
	for _, found := range v.violations() {
		v.t.Errorf("%s at %+v: %s", name, v.screen, found)
	}
}

// violations returns the serious and critical violations that axe-core finds.
func (v *tab) violations() (found []string) {
	v.t.Helper()
	script, err := os.ReadFile(*axe)
	must(v.t, err)
	eval[string](v, string(script)+";''")
	report := eval[string](v,
		`axe.run({resultTypes: ['violations'], selectors: false, runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']}).then(r => JSON.stringify(r.violations.map(v => ({id: v.id, impact: v.impact, help: v.help, nodes: v.nodes.map(n => n.html.slice(0, 160) + ' ' + (n.any[0]?.message || ''))}))))`)
	var violations []struct {
		ID, Impact, Help string
		Nodes            []string
	}
	if err := json.Unmarshal([]byte(report), &violations); err != nil {
		v.t.Fatalf("axe returned %q: %v", report, err)
	}
	for _, one := range violations {
		line := one.ID + " (" + one.Impact + "): " + one.Help + "\n\t" + strings.Join(one.Nodes, "\n\t")
		if one.Impact == "serious" || one.Impact == "critical" {
			found = append(found, line)
		} else {
			v.t.Logf("%s: %s", v.text("h1"), line)
		}
	}
	return found
}
