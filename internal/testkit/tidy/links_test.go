package tidy

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestLinks checks that every relative link in the docs leads to an existing file, and to a heading if it names one.
func TestLinks(t *testing.T) {
	t.Chdir(root)
	for _, page := range docPages(t) {
		for _, problem := range brokenLinks(t, page) {
			t.Errorf("%s:%s", page, problem)
		}
	}
}

// docPages returns the paths of all pages. The working directory must be the root of the repository.
func docPages(t *testing.T) (all []string) {
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		pages, err := filepath.Glob(pattern)
		if len(pages) == 0 {
			t.Fatalf("nothing matches %s: %v", pattern, err)
		}
		all = append(all, pages...)
	}
	return all
}

func TestBrokenLinksAreFound(t *testing.T) {
	page := filepath.Join(t.TempDir(), "a.md")
	must(t, os.WriteFile(page, []byte("# Down at `10:00`\n## Twice\n## Twice\n```\n# comment\n```\n"+
		"[a](#down-at-1000) [b](a.md#twice-1) [c](https://example.org/#x) [d](.)\n"+
		"[e](b.md) [f](#comment) [g](a.md#twice-2)\n"), 0o644))
	want := []string{
		"8: the link target b.md does not exist",
		"8: no heading matches #comment",
		"8: no heading matches a.md#twice-2",
	}
	if got := brokenLinks(t, page); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

var (
	relativeLink = regexp.MustCompile(`\]\(([^)#:\s]*)(#[^)]*)?\)`)
	heading      = regexp.MustCompile(`^#+ +(.*)`)
	punctuation  = regexp.MustCompile(`[^\pL\pN_ -]`)
)

// brokenLinks describes each broken link of a Markdown file, beginning with its line number.
func brokenLinks(t *testing.T, page string) (problems []string) {
	for i, line := range proseLines(t, page) {
		for _, m := range relativeLink.FindAllStringSubmatch(line, -1) {
			target := page
			anchor := m[2]
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(page), m[1])
			}
			if _, err := os.Stat(target); err != nil {
				problems = append(problems, fmt.Sprintf("%d: the link target %s does not exist", i+1, m[1]))
			} else if anchor != "" && filepath.Ext(target) == ".md" && !anchors(t, target)[anchor] {
				problems = append(problems, fmt.Sprintf("%d: no heading matches %s", i+1, m[1]+anchor))
			}
		}
	}
	return problems
}

// anchors returns the anchors that GitHub gives to the headings of a Markdown file, each with its "#".
func anchors(t *testing.T, page string) map[string]bool {
	all := map[string]bool{}
	for _, line := range proseLines(t, page) {
		m := heading.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		first := "#" + strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		anchor := first
		for n := 1; all[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", first, n)
		}
		all[anchor] = true
	}
	return all
}

// proseLines returns the lines of a Markdown file. Those of code blocks are empty.
func proseLines(t *testing.T, page string) []string {
	text, err := os.ReadFile(page)
	must(t, err)
	lines := strings.Split(string(text), "\n")
	inCode := false
	for i, line := range lines {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			inCode = !inCode
		}
		if inCode {
			lines[i] = ""
		}
	}
	return lines
}
