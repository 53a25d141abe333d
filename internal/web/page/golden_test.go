package page_test

import (
	"bytes"
	"compress/gzip"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/page/sample"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func pages(t testing.TB, c page.Config) *page.Pages {
	t.Helper()
	p, err := page.New(c)
	if err != nil {
		t.Fatal(err)
	}
	return p.OnlyCompiled()
}

func render(t testing.TB, p *page.Pages, s sample.State) string {
	t.Helper()
	var b bytes.Buffer
	if err := s.Write(p, &b); err != nil {
		t.Fatalf("%s: %v", s.Name, err)
	}
	return b.String()
}

// hashedName matches the hash in the address of a static file. The golden files omit it, so that a change of a script
// does not change every page.
var hashedName = regexp.MustCompile(`-[0-9a-f]{16}\.(js|css|svg)`)

func TestPagesInEveryState(t *testing.T) {
	p := pages(t, page.Config{})
	seen := map[string]bool{}
	for _, state := range sample.All() {
		if seen[state.Name] {
			t.Errorf("duplicate sample %s", state.Name)
		}
		seen[state.Name] = true
		got := hashedName.ReplaceAllString(render(t, p, state), "-HASH.$1")
		file := filepath.Join("testdata", state.Name+".html")
		if *update {
			if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if got != string(want) {
			t.Errorf("%s differs (go test ./internal/web/page -update rewrites it): %s",
				file, firstDifference(string(want), got))
		}
	}
	files, err := filepath.Glob("testdata/*.html")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if name := strings.TrimSuffix(filepath.Base(file), ".html"); !seen[name] {
			t.Errorf("%s belongs to no sample: delete it", file)
		}
	}
}

// pageBytesMax is the budget for the HTML of a sample, with gzip. TestBytesOfAnArrival in package frontend has that of
// a self-contained page.
const pageBytesMax = 5_000

func TestCompressedSizeOfPages(t *testing.T) {
	w := gzip.NewWriter(nil)
	largest := 0
	for _, l := range locale.All {
		p := pages(t, page.Config{Locale: l})
		for _, state := range sample.All() {
			var compressed bytes.Buffer
			w.Reset(&compressed)
			_, _ = w.Write([]byte(render(t, p, state))) // writing to a buffer cannot fail
			_ = w.Close()
			largest = max(largest, compressed.Len())
			if compressed.Len() > pageBytesMax {
				t.Errorf("%s, %s: %d bytes, want at most %d", l.Tag, state.Name, compressed.Len(), pageBytesMax)
			}
		}
	}
	t.Logf("the largest page has %d bytes", largest)
}

func firstDifference(want, got string) string {
	wants := strings.Split(want, "\n")
	gots := strings.Split(got, "\n")
	for i := range wants {
		if i >= len(gots) || wants[i] != gots[i] {
			return "want\n" + wants[i] + "\ngot\n" + strings.Join(gots[min(i, len(gots)):min(i+1, len(gots))], "")
		}
	}
	return "the page is longer"
}

// TestPagesAreAccessibleAndSafe checks that every page has the markup that keyboards and screen readers need, and
// nothing that the Content-Security-Policy would block.
func TestPagesAreAccessibleAndSafe(t *testing.T) {
	for _, l := range locale.All {
		t.Run(l.Tag, func(t *testing.T) { accessibleAndSafe(t, l) })
	}
}

func accessibleAndSafe(t *testing.T, l *locale.Locale) {
	p := pages(t, page.Config{Locale: l})
	for _, state := range sample.All() {
		html := render(t, p, state)
		for _, must := range []string{`<html lang="` + l.Tag + `">`, `class="skip" href="#main"`, `<main id="main"`, `<header`, `<nav aria-label=`, `<footer`, `<h1`, `name="viewport"`, `aria-live="polite"`, `<title>`} {
			if !strings.Contains(html, must) {
				t.Errorf("%s has no %s", state.Name, must)
			}
		}
		if n := strings.Count(html, "<h1"); n != 1 {
			t.Errorf("%s has %d headings of the first level, want 1", state.Name, n)
		}
		for _, form := range regexp.MustCompile(`(?s)<form.*?</form>`).FindAllString(html, -1) {
			// A form with the method GET changes nothing, and would put its token into the address.
			ours := strings.Contains(form, `action="/`) && !strings.HasPrefix(form, `<form method="get"`)
			if token := strings.Contains(form, `name="csrf" value="`+sample.CSRF+`"`); token != ours {
				t.Errorf("%s: form to this server: %t, with a CSRF token: %t: %.80s", state.Name, ours, token, form)
			}
		}
		for _, tag := range regexp.MustCompile(`<script[^>]*>`).FindAllString(html, -1) {
			isData := strings.Contains(tag, ` type="application/ld+json"`)
			if !strings.Contains(tag, ` nonce="`+sample.Nonce+`"`) || !strings.Contains(tag, ` src="`) && !isData {
				t.Errorf("%s: %s would not run: no nonce, or inline", state.Name, tag)
			}
		}
		for what, is := range map[string]*regexp.Regexp{
			"an inline style": regexp.MustCompile(`<style|\sstyle="`), "an inline handler": regexp.MustCompile(`\son[a-z]+="`), "an address of a script": regexp.MustCompile(`(?i)javascript:`),
			"a value that html/template refused":                        regexp.MustCompile(`ZgotmplZ`),
			"a missing value":                                           regexp.MustCompile(`<no value>|%!|undefined`),
			"a countdown in a live region, which is read at every tick": regexp.MustCompile(`role="(alert|status)"([^<]|<[^/]|</[^d])*role="timer"`),
		} {
			if found := is.FindString(html); found != "" {
				t.Errorf("%s has %s: %s", state.Name, what, found)
			}
		}
		for _, tag := range regexp.MustCompile(`<[^>]* required[ >][^<]*`).FindAllString(html, -1) {
			if !strings.Contains(tag, " aria-invalid=") {
				t.Errorf("%s: without aria-invalid, Firefox calls an untouched field invalid: %s", state.Name, tag)
			}
		}
		missingvalue.Check(t, state.Name, "text/html", []byte(html))
		unlabelled(t, state.Name, html)
	}
}

// unlabelled reports form fields without a label.
func unlabelled(t *testing.T, name, html string) {
	for _, tag := range regexp.MustCompile(`<(input|select|textarea)[^>]*>`).FindAllString(html, -1) {
		if strings.Contains(tag, `type="hidden"`) || strings.Contains(tag, `type="radio"`) ||
			strings.Contains(tag, `type="checkbox"`) {
			continue // hidden fields need no label; radio buttons and checkboxes are wrapped in theirs
		}
		id := regexp.MustCompile(` id="([^"]+)"`).FindStringSubmatch(tag)
		if id == nil || !strings.Contains(html, `<label for="`+id[1]+`"`) {
			t.Errorf("%s: no label for %s", name, tag)
		}
	}
	for _, ref := range regexp.MustCompile(`aria-(?:labelledby|describedby)="([^"]+)"`).FindAllStringSubmatch(html, -1) {
		for id := range strings.FieldsSeq(ref[1]) {
			if !strings.Contains(html, ` id="`+id+`"`) {
				t.Errorf("%s: %s refers to #%s, which does not exist; got html = %.2000q, want it to contain %q",
					name, ref[0], id, html, ` id="`+id+`"`)
			}
		}
	}
}

// Without its script, a form fails the check against bots.
func TestEveryPageWithAPuzzleCanSolveIt(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.html")
	solver := regexp.MustCompile(`/static/(challenge|queue|ballot|checkout)-HASH\.js`)
	checked := 0
	for _, file := range files {
		html, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(html), `<input type="hidden" name="work">`) {
			continue
		}
		checked++
		if !solver.Match(html) {
			t.Errorf("%s has a puzzle, but no script that solves it", file)
		}
	}
	if checked < 3 {
		t.Errorf("only %d pages have a puzzle", checked)
	}
}
