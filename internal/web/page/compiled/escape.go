package compiled

import (
	"bytes"
	"fmt"
	"html/template"
	"reflect"
	"strconv"
	"sync"
	"text/template/parse"
	"unicode/utf8"
)

// This file prints values. html/template appends escapers to each action, but does not export them. So a value is escaped by
// a template of one action that has got the same escapers. Most values need not go that way, since they have only
// characters which that template leaves unchanged.

// An escaper prints values in one context of HTML.
type escaper struct {
	before, after string // what puts an action into this context
	// byCharacter is set if a text is left unchanged whenever each of its characters is.
	byCharacter bool
	keepsHTML   bool // a template.HTML is printed as it is

	template  *template.Template
	unchanged [256]bool // by byte
}

// escapers has the supported contexts, by the escapers that html/template chooses for them.
var escapers = sync.OnceValue(func() map[string]*escaper {
	all := map[string]*escaper{}
	for _, e := range []*escaper{
		{before: `<p>`, after: `</p>`, byCharacter: true, keepsHTML: true},
		{before: `<title>`, after: `</title>`, byCharacter: true},
		{before: `<p title="`, after: `">`, byCharacter: true},
		{before: `<a href="`, after: `">`, byCharacter: true}, // a scheme needs a colon, which alone is changed too
		{before: `<a href="/`, after: `">`, byCharacter: true},
		{before: `<a href="/?`, after: `">`, byCharacter: true},
		{before: `<meta http-equiv="refresh" content="0;url=/`, after: `">`, byCharacter: true},
		{before: `<img srcset="`, after: `">`},
		{before: `<script>`, after: `</script>`},
	} {
		e.template = template.Must(template.New("").Parse(e.before + "{{.}}" + e.after))
		keepsUnicode := e.keeps("é\uFDD0\u2028\xff")
		for c := range e.unchanged {
			e.unchanged[c] = keepsUnicode
			if c < utf8.RuneSelf {
				e.unchanged[c] = e.keeps(string(rune(c)))
			}
		}
		all[escaperNames(e.template.Tree.Root.Nodes[1].(*parse.ActionNode).Pipe)] = e
	}
	return all
})

func escaperNames(pipe *parse.PipeNode) string { return fmt.Sprint(pipe.Cmds[1:]) }

// escaperOf panics unless all commands after the first are the escapers of a supported context.
func escaperOf(pipe *parse.PipeNode) *escaper {
	e, ok := escapers()[escaperNames(pipe)]
	if !ok {
		panic(pipe)
	}
	return e
}

func (e *escaper) keeps(text string) bool {
	var b bytes.Buffer
	e.escape(&b, text)
	return b.String() == text
}

func (e *escaper) write(out *bytes.Buffer, v reflect.Value) {
	if !v.IsValid() {
		e.escape(out, nil)
		return
	}
	if e.keepsHTML && v.Type() == reflect.TypeFor[template.HTML]() {
		out.WriteString(v.String())
		return
	}
	if e.byCharacter && v.Kind() != reflect.Pointer {
		if text := textOf(v); e.isUnchanged(text) {
			out.WriteString(text)
			return
		}
	}
	e.escape(out, v.Interface())
}

func textOf(v reflect.Value) string {
	switch {
	case v.NumMethod() > 0: // one may be String
	case v.Kind() == reflect.String:
		return v.String()
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10)
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10)
	}
	return fmt.Sprint(v.Interface())
}

func (e *escaper) isUnchanged(text string) bool {
	for i := range len(text) {
		if !e.unchanged[text[i]] {
			return false
		}
	}
	return true
}

// escape lets html/template print the value, and removes the text around it.
func (e *escaper) escape(out *bytes.Buffer, value any) {
	start := out.Len()
	if err := e.template.Execute(out, value); err != nil {
		panic(err)
	}
	written := out.Bytes()[start:]
	length := copy(written, written[len(e.before):len(written)-len(e.after)])
	out.Truncate(start + length)
}
