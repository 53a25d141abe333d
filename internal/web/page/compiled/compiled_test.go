package compiled

import (
	"bytes"
	"errors"
	"fmt"
	"html/template"
	"math"
	"strings"
	"testing"
	"time"
)

var testFuncs = template.FuncMap{
	"upper": strings.ToUpper,
	"fail":  func() (string, error) { return "", errors.New("failed") },
}

// sameAsLibrary executes one compiled template with each of the values, and compares with html/template.
func sameAsLibrary(t *testing.T, source string, wantCompiled bool, values ...any) {
	t.Helper()
	parse := func() *template.Template { return template.Must(template.New("t").Funcs(testFuncs).Parse(source)) }
	library := parse()
	compiled := New(parse(), testFuncs)
	for _, data := range values {
		got := bytes.NewBufferString("earlier output")
		want := bytes.NewBufferString("earlier output")
		gotErr := compiled.Execute(got, data)
		wantErr := library.Execute(want, data)
		if got.String() != want.String() || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Errorf("%s with %#v:\n got %q, %v\nwant %q, %v", source, data, got, gotErr, want, wantErr)
		}
		if err := compiled.ExecuteCompiled(got, data); wantCompiled && err != nil {
			t.Errorf("%s with %#v: %v", source, data, err)
		}
	}
}

const everyContext = `{{define "v"}}{{.}}{{end}}<title>{{template "v" .}}</title><p title='{{template "v" .}}'>{{.}}</p>` +
	`<a href="{{.}}"></a><a href="/a/{{.}}?b={{.}}#{{.}}"></a><script>f({{.}})</script>` +
	`<meta http-equiv="refresh" content="{{.}};url=/{{.}}">`

func FuzzEscaping(f *testing.F) {
	for _, text := range []string{"", "plain", "<b>&'\"+\x00", "other:x", "https://example.org/a b", "%41%", "é€\uFFFE\xff"} {
		f.Add(text)
	}
	for c := range 256 {
		f.Add("a" + string([]byte{byte(c)}))
		f.Add(string([]byte{byte(c)}) + "a")
	}
	f.Fuzz(func(t *testing.T, text string) {
		sameAsLibrary(t, everyContext, true, text, &text, template.HTML(text), template.URL(text), template.JS(text), errors.New(text))
	})
}

type item struct {
	Name   string
	Next   *item
	hidden int
}

func (i item) Twice(s string) string { return s + i.Name + s }
func (i *item) ByPointer() string    { return "*" + i.Name }

var someValues = []any{nil, 0, -1, 2, uint8(2), uint64(math.MaxUint64), 0.0, 1.5, "", "a", "b", true, false, time.March, item{},
	(*item)(nil), &item{Name: "x"}, []int{}, []any{1, nil, "<"}, [2]int{}, map[string]int{}, map[string]any{"a": 1, "Name": nil}}

func TestValuesArePrintedAlike(t *testing.T) { sameAsLibrary(t, everyContext, true, someValues...) }

func TestOperatorsAgreeOnAllPairs(t *testing.T) {
	var pairs []any
	for _, a := range someValues {
		for _, b := range someValues {
			pairs = append(pairs, struct{ A, B any }{a, b})
		}
	}
	for name := range strings.FieldsSeq("and or eq ne lt le gt ge index print") {
		sameAsLibrary(t, "{{"+name+" .A .B}}", false, pairs...)
	}
	sameAsLibrary(t, "{{eq 2 .A .B}}", false, pairs...)
	for _, source := range []string{"{{not .}}", "{{len .}}", "{{.Name}}", "{{.ByPointer}}", "{{.hidden}}", "{{upper .}}", "{{.Name 1}}",
		"{{with .}}{{.}}{{else}}no{{end}}", "{{range $i, $v := .}}{{$i}}={{$v}}{{else}}{{$v}}{{end}}"} {
		sameAsLibrary(t, source, false, someValues...)
	}
}

func TestScopesAndCalls(t *testing.T) {
	items := []item{{Name: "a", Next: &item{Name: "n"}}, {Name: "b"}}
	for _, source := range []string{
		`{{$v := 1}}{{if $v := 2}}{{$v}}{{end}}{{$v}}{{range .}}{{$v = .Name}}{{end}}{{$v}}{{range $v := .}}{{end}}{{$v}}`,
		`{{$v := 1}}{{if false}}{{$v := 2}}{{else}}{{$v}}{{end}}{{with $v := 3}}{{$v}}{{end}}{{$v}}`,
		`{{define "a"}}{{$.Name}}{{with .Next}}{{.Name}}{{$.Name}}{{else}}{{.Name}}{{end}}{{end}}{{range .}}{{template "a" .}}{{len $}}{{end}}`,
		`{{define "a"}}[{{.}}]{{end}}{{template "a"}}{{template "a" 0}}`,
		`{{range .}}{{.ByPointer}}{{.Twice (upper "x")}}{{and .Next .Next.Name}}{{if .Next}}{{.Name}}{{end}}{{end}}{{(index . 1).Name}}`,
	} {
		sameAsLibrary(t, source, true, items)
	}
}

func TestTheLibraryTakesOverWhatIsNotCovered(t *testing.T) {
	for _, source := range []string{
		`a{{fail}}b`, `{{.Next.Next.Name}}`, `{{.Name | upper}}`, `<p style="color: {{.Name}}" title={{.Name}}>`, `<a href="`, `{{1.5}}`,
		`{{define "r"}}{{.Name}}{{with .Next}}{{template "r" .}}{{end}}{{end}}{{template "r" .}}`, `{{template "missing"}}`,
		`{{define "open"}}<a href="{{end}}{{template "open"}}{{.Name}}">`,
	} {
		sameAsLibrary(t, source, false, item{Name: "a b", Next: &item{Name: "c"}})
	}
}

// Only an addressable value has the methods of its pointer, so one name has two indexes in the same type.
func TestOneActionSeesValuesAndPointersInTurn(t *testing.T) {
	v := item{Name: "a"}
	sameAsLibrary(t, `{{.Name}}{{.Twice "x"}}`, true, v, &v, v, struct{ item }{v}, &v)
}
