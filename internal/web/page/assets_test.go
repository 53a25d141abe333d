package page

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestTextsInScriptsAreServedAsWritten(t *testing.T) {
	for _, line := range []string{
		"t('Menu => Tickets');\n",
		"t('Age >= 18 || with a parent');\n",
		"t('Stalls // Balcony /* left */');\n",
		"/* a */ f(); /* b */\n",
	} {
		source := "// A comment.\n\n  /* Another. */\n  " + line
		if got := codeLines(source); got != line {
			t.Errorf("got %q, want %q", got, line)
		}
	}
}

func TestTheMinifiedScriptHasTheTextsOfAllItsModules(t *testing.T) {
	a := newPages(t, Config{}).assets[locale.English]
	script := string(a.served[path.Base(a.urls[bundledScript])].Plain)
	for _, text := range []string{"None available", "One moment …", "Something went wrong. Please try again."} {
		if !strings.Contains(script, text) {
			t.Errorf("the waiting room's script lacks %q", text)
		}
	}
}

// codeLines would change a string of several lines.
func TestNoStringOfAStaticFileSpansLines(t *testing.T) {
	files, _ := fs.Glob(StaticFiles, "static/*")
	for _, file := range files {
		source, err := StaticFiles.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(source)) {
			if strings.Count(line, "`")%2 == 1 || strings.HasSuffix(line, "\\\n") {
				t.Errorf("%s: a string continues after the line %q", file, line)
			}
		}
	}
}

// The budgets for what one page loads, in bytes with gzip, in any language. Raise one only in a commit that says why.
// TestCompressedSizeOfPages has that of the HTML.
const (
	scriptBytesMax = 21_000
	styleBytesMax  = 12_500
)

var servedImport = regexp.MustCompile(`(?:from|import)"\./([^"]+)"`)

// compressedBytes returns the size on the wire of some static files, and of all that they import.
func compressedBytes(t *testing.T, p *Pages, urls ...string) (total int) {
	slices.Sort(urls)
	urls = slices.Compact(urls)
	for i := 0; i < len(urls); i++ {
		total += fetch(t, p, urls[i], "gzip").Body.Len()
		for _, m := range servedImport.FindAllStringSubmatch(fetch(t, p, urls[i], "").Body.String(), -1) {
			if url := staticPath + m[1]; !slices.Contains(urls, url) {
				urls = append(urls, url)
			}
		}
	}
	return total
}

func TestCompressedSizeOfScriptsAndStyles(t *testing.T) {
	p := newPages(t, Config{})
	for l, a := range p.assets {
		for name, url := range a.urls {
			loaded := []string{url, a.urls["timer.js"], a.urls["framed.js"]}
			budget := scriptBytesMax
			if path.Ext(name) == ".css" {
				loaded = []string{url, a.urls["style.css"]}
				budget = styleBytesMax
			}
			size := compressedBytes(t, p, loaded...)
			t.Logf("%s, %s: %d bytes", l.Tag, name, size)
			if size > budget {
				t.Errorf("%s: a page with %s loads %d bytes of such files, want at most %d", l.Tag, name, size, budget)
			}
		}
	}
}
