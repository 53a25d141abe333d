package page

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The waiting room is shown with the inline style sheet of the page on which the visitor has joined.
func TestPagesOfAnArrivalNeedOnlyInlineRules(t *testing.T) {
	sheet, err := StaticFiles.ReadFile("static/style.css")
	if err != nil {
		t.Fatal(err)
	}
	var leftOut []string // the class with which each rule begins
	for _, rules := range notInline.FindAll(sheet, -1) {
		for _, m := range regexp.MustCompile(`(?m)^\.([\w-]+)`).FindAllSubmatch(rules, -1) {
			leftOut = append(leftOut, string(m[1]))
		}
	}
	files, _ := filepath.Glob("testdata/*.html")
	isOfArrival := regexp.MustCompile(`^(event|show|queue)-`)
	checked := 0
	for _, file := range files {
		html, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !isOfArrival.MatchString(filepath.Base(file)) || strings.Contains(string(html), `id="timer"`) {
			continue
		}
		checked++
		for _, class := range leftOut {
			if regexp.MustCompile(`class="([^"]* )?` + class + `[ "]`).Match(html) {
				t.Errorf("%s has the class %s, of which a rule is not inline", file, class)
			}
		}
	}
	if checked < 30 || len(leftOut) < 50 {
		t.Errorf("checked %d pages for %d rules, want at least 30 and 50", checked, len(leftOut))
	}
}
