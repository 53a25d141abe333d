package locale

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/leonelquinteros/gotext"
)

var (
	into = flag.String("into", "", "with -update, change only the staff catalogue with this name, which may be new")
	from = flag.String("from", "", "with -into, add only the texts of the source files that match this regular expression")
)

// TestStaffCatalogues checks that the catalogues have exactly the texts that staff read, apart from those of the shop.
func TestStaffCatalogues(t *testing.T) {
	found := staffSources(t)
	if len(found) < 2000 {
		t.Fatalf("only %d texts in the sources, want at least 2000", len(found))
	}
	for _, l := range All[1:] {
		if *update {
			updateStaffCatalogues(t, l, found)
			continue
		}
		used := map[string]bool{}
		for _, m := range slices.SortedFunc(maps.Keys(found), compare) {
			used[m.text] = true
			if translation := l.ForStaff().texts[m.text]; translates(translation, m) {
				checkStaffText(t, m, translation, found[m])
			} else {
				t.Errorf("%s lacks %q (%s); go test ./internal/document/locale -update adds it, and you write the text",
					l.Name, m.text, found[m][0])
			}
		}
		for _, file := range l.staffCatalogues() {
			for text := range parseCatalogue([]byte(read(t, file))) {
				if !used[text] {
					t.Errorf("%s has %q, which is unused or in another catalogue too; -update removes it", file, text)
				}
				delete(used, text)
			}
		}
	}
}

func translates(t *gotext.Translation, m message) bool {
	return t != nil && t.Trs[0] != "" && (m.plural == "" || t.Trs[1] != "")
}

func checkStaffText(t *testing.T, m message, translation *gotext.Translation, sources []string) {
	isInTemplate := slices.ContainsFunc(sources, func(name string) bool { return path.Ext(name) == ".html" })
	for _, text := range translation.Trs {
		if !slices.Equal(placeholders(text), placeholders(m.text)) {
			t.Errorf("%q must have the same values as %q", text, m.text)
		}
		if isInTemplate && (strings.ContainsAny(text, `<>"`) || strings.Contains(text, "{{")) {
			t.Errorf("%q would change the page: a translation has no tags and no straight quotes", text)
		}
	}
}

// updateStaffCatalogues removes the texts that no source has, and adds those that no catalogue has. New texts go to the
// catalogue that -into names, or else to "pages".
func updateStaffCatalogues(t *testing.T, l *Locale, found map[message][]string) {
	catalogues := map[string]map[string]*gotext.Translation{}
	for _, file := range l.staffCatalogues() {
		catalogues[file] = parseCatalogue([]byte(read(t, file)))
	}
	target := "catalogues/staff/" + cmp.Or(*into, "pages") + "." + l.Tag + ".po"
	names := slices.Sorted(maps.Keys(catalogues))
	wanted := regexp.MustCompile(*from)
	contents := map[string][]message{}
	for _, m := range slices.SortedFunc(maps.Keys(found), compare) {
		at := slices.IndexFunc(names, func(name string) bool { return translates(catalogues[name][m.text], m) })
		switch {
		case at >= 0:
			contents[names[at]] = append(contents[names[at]], m)
		case !translates(l.texts[m.text], m) && slices.ContainsFunc(found[m], wanted.MatchString):
			contents[target] = append(contents[target], m)
		}
	}
	for file, messages := range contents {
		if *into == "" || file == target {
			writeStaffCatalogue(t, file, l, messages, found, catalogues[file])
		}
	}
}

func writeStaffCatalogue(t *testing.T, file string, l *Locale, messages []message, found map[message][]string,
	known map[string]*gotext.Translation) {
	_, header, _ := strings.Cut(read(t, "catalogues/"+l.Tag+".po"), "\n") // after the shop's comment
	header, _, _ = strings.Cut(header, "\n\n")
	b := bytes.NewBufferString(header + "\n")
	for _, m := range messages {
		var texts map[int]string
		if translation := known[m.text]; translation != nil {
			texts = translation.Trs
		}
		// Only the first file is named, so that another use of a text does not change the catalogue.
		fmt.Fprintf(b, "\n#: %s\nmsgid %s\n", found[m][0], poString(m.text))
		if m.plural == "" {
			fmt.Fprintf(b, "msgstr %s\n", poString(texts[0]))
			continue
		}
		fmt.Fprintf(b, "msgid_plural %s\n", poString(m.plural))
		for i := range max(2, len(l.forms(m.text, m.plural))) {
			fmt.Fprintf(b, "msgstr[%d] %s\n", i, poString(texts[i]))
		}
	}
	if err := os.WriteFile(file, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
