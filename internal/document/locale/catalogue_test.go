package locale

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false,
	"add new texts to the catalogues, without a translation, and remove those that are no longer used")

// message is a translatable string from the source code, with its plural form if it has one.
type message struct{ text, plural string }

// sources extracts all buyer-facing messages and the files in which each appears.
func sources(t *testing.T) map[message][]string {
	found := map[message][]string{}
	err := filepath.WalkDir("../..", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		add := func(text, plural string) {
			name := strings.TrimPrefix(filepath.ToSlash(file), "../../")
			if m := (message{text, plural}); !slices.Contains(found[m], name) {
				found[m] = append(found[m], name)
			}
		}
		collect := translator{text: func(text string) string {
			add(text, "")
			return text
		},
			plural: func(one, many string) []string {
				add(one, many)
				return []string{one, many}
			}}
		dir := filepath.Base(filepath.Dir(file))
		kind := filepath.Ext(file)
		switch {
		case strings.HasPrefix(filepath.ToSlash(file), "../../office/"):
			// These texts are for staff: see TestStaffCatalogues.
		case (dir == "templates" || dir == "mail") && (kind == ".html" || kind == ".txt"):
			collect.template(read(t, file))
		case dir == "static" && kind == ".js":
			collect.script(read(t, file))
		case kind == ".go" && !strings.HasSuffix(file, "_test.go") && dir != "sample":
			goMessages(t, file, add)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// goMessages extracts the translatable strings from a Go file: the arguments of Text, Message and Plural.
func goMessages(t *testing.T, file string, add func(text, plural string)) {
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(f, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		var texts []string
		for _, arg := range call.Args {
			if text := constant(arg); text != "" {
				texts = append(texts, text)
			}
		}
		name := source(call.Fun)
		name = name[strings.LastIndex(name, ".")+1:]
		switch {
		case (name == "Text" || name == "Message") && len(texts) > 0 && constant(call.Args[0]) != "":
			add(texts[0], "")
			if name == "Text" {
				checkValues(t, file, call)
			}
		case name == "Plural" && len(texts) == 2:
			add(texts[0], texts[1])
		}
		return true
	})
}

func source(e ast.Expr) string { return types.ExprString(e) }

// constant returns the value of a string literal or a concatenation of literals, or "" for any other expression.
func constant(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text
	case *ast.BinaryExpr:
		if a, b := constant(e.X), constant(e.Y); a != "" && b != "" {
			return a + b
		}
	}
	return ""
}

func read(t *testing.T, file string) string {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// placeholder matches the {name} placeholders, which a translation must preserve.
var placeholder = regexp.MustCompile(`\{\w+\}`)

func placeholders(text string) []string {
	return slices.Sorted(slices.Values(placeholder.FindAllString(text, -1)))
}

// TestCatalogues checks that each translation catalogue has exactly the messages that appear in the source code.
func TestCatalogues(t *testing.T) {
	found := sources(t)
	if len(found) < 200 {
		t.Fatalf("only %d texts in the sources, want at least 200", len(found))
	}
	for _, l := range All {
		if l == English {
			continue
		}
		file := "catalogues/" + l.Tag + ".po"
		if *update {
			writeCatalogue(t, file, l, found)
			continue
		}
		known := l.catalogue.GetDomain().GetTranslations()
		forms, _ := strconv.Atoi(
			regexp.MustCompile(`nplurals=(\d)`).FindStringSubmatch(l.catalogue.Headers.Get("Plural-Forms"))[1])
		for _, m := range slices.SortedFunc(maps.Keys(found), compare) {
			translation := known[m.text]
			want := 1
			if m.plural != "" {
				want = forms
			}
			for i := range want {
				text := ""
				if translation != nil {
					text = translation.Trs[i]
				}
				if text == "" {
					t.Errorf(
						"%s has no translation of %q (%s); go test ./internal/document/locale -update adds it, and you write the text",
						file, m.text, found[m][0])
				} else if m.plural == "" && !slices.Equal(placeholders(text), placeholders(m.text)) {
					t.Errorf("%s: %q must have the same values as %q", file, text, m.text)
				} else if strings.ContainsAny(text, `<>"`) || strings.Contains(text, "{{") {
					t.Errorf("%s: %q would change the page: a translation has no tags and no straight quotes",
						file, text)
				}
			}
			delete(known, m.text)
		}
		delete(known, "")
		for text := range known {
			t.Errorf("%s translates %q, which no source has; go test ./internal/document/locale -update removes it",
				file, text)
		}
	}
}

func compare(a, b message) int { return strings.Compare(a.text, b.text) }

// writeCatalogue rewrites a PO file with the messages found in the source code. They are sorted to reduce merge
// conflicts.
func writeCatalogue(t *testing.T, file string, l *Locale, found map[message][]string) {
	head, _, _ := strings.Cut(read(t, file), "\n\n")
	var b bytes.Buffer
	b.WriteString(head + "\n")
	for _, m := range slices.SortedFunc(maps.Keys(found), compare) {
		fmt.Fprintf(&b, "\n#: %s\nmsgid %s\n", strings.Join(found[m], " "), poString(m.text))
		translation := l.catalogue.GetDomain().GetTranslations()[m.text]
		text := func(i int) string {
			if translation == nil {
				return ""
			}
			return translation.Trs[i]
		}
		if m.plural == "" {
			fmt.Fprintf(&b, "msgstr %s\n", poString(text(0)))
			continue
		}
		fmt.Fprintf(&b, "msgid_plural %s\n", poString(m.plural))
		for i := range max(2, len(l.forms(m.text, m.plural))) {
			fmt.Fprintf(&b, "msgstr[%d] %s\n", i, poString(text(i)))
		}
	}
	if err := os.WriteFile(file, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

// poString quotes a text. Unlike Go, gettext has no escapes for characters such as the no-break space.
func poString(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(text) + `"`
}
