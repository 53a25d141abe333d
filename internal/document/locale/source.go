package locale

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// This file translates the source of templates and scripts at startup, producing one copy per language. Templates are
// written in plain English without translation markers. All text between HTML tags is picked up automatically, so none
// can be forgotten.

// translator holds the lookup functions for translating a template or script. Tests substitute functions that record
// their arguments, in order to list all translatable strings.
type translator struct {
	text   func(english string) string
	plural func(one, many string) []string // returns all plural forms
	// forStaff selects the dashboard's rules for the literals in actions: see staffAction.
	forStaff bool
}

func (l *Locale) translator() translator {
	text := func(english string) string {
		if t := l.texts[english]; t != nil {
			return t.Get()
		}
		return english
	}
	return translator{text: text, plural: l.forms, forStaff: l.phrases != nil}
}

// forms returns all plural forms of a noun.
func (l *Locale) forms(one, many string) []string {
	if t := l.texts[one]; t != nil && len(t.Trs) > 1 {
		forms := make([]string, len(t.Trs))
		for i := range forms {
			forms[i] = t.Trs[i]
		}
		return forms
	}
	return []string{one, many}
}

var (
	// boundary matches the tokens that can end a translatable message: a template action, an HTML tag or a newline.
	boundary = regexp.MustCompile(`\{\{.*?\}\}|<(?:\{\{.*?\}\}|\{\d|[^>{])*>|\n`)
	// control matches template actions such as {{if}} and {{end}}, which split text into separately translated
	// messages. Other actions become placeholders within a message.
	control = regexp.MustCompile(`^\{\{-? *(/\*|(if|else|end|range|with|define|block|break|continue)\b|\$\w+ *:?=)`)
	// attribute matches the HTML attributes that are displayed or read out by screen readers.
	attribute  = regexp.MustCompile(`( (?:aria-label|alt|title|placeholder)=")((?:\{\{.*?\}\}|[^"{])*)"`)
	pluralCall = regexp.MustCompile(`\bplural [^"]*"([^"]*)" "([^"]*)"`)
	// brokenSentence matches a line break inside a sentence, which does not end a message of the dashboard.
	brokenSentence = regexp.MustCompile(`([\pL\d,])\n +(\pL|\{\{[^-])`)
	anyAction      = regexp.MustCompile(`\{\{.*?\}\}`)
	literal        = regexp.MustCompile(`"[^"]*"`)
	field          = regexp.MustCompile(`(?:\.|template "|\$)(\w+)`)
)

// Template translates the source of a text/template or html/template.
//
// Each run of text between HTML tags, control actions or line ends is one message. Within a message, an action such as
// {{money .Name}} becomes the placeholder {Name}. String literals of several words inside an action are translated too.
// The content of <code> elements is not.
func (l *Locale) Template(source string) string {
	if l == English {
		return source
	}
	return l.translator().template(source)
}

func (t translator) template(source string) string {
	if t.forStaff {
		source = brokenSentence.ReplaceAllString(source, "$1 $2")
	}
	var out strings.Builder
	var message []string // the pieces of the current message: literal text and {{...}} actions
	inCode := false
	from := 0
	for _, at := range append(boundary.FindAllStringIndex(source, -1), []int{len(source), len(source)}) {
		found := source[at[0]:at[1]]
		message = append(message, source[from:at[0]])
		from = at[1]
		if strings.HasPrefix(found, "{{") && !control.MatchString(found) {
			message = append(message, t.action(found))
			continue
		}
		if inCode {
			out.WriteString(strings.Join(message, ""))
		} else {
			out.WriteString(t.message(message))
		}
		message = message[:0]
		inCode = strings.HasPrefix(found, "<code")
		switch {
		case strings.HasPrefix(found, "{{"):
			found = t.action(found)
		case strings.HasPrefix(found, "<"):
			found = t.tag(found)
		}
		out.WriteString(found)
	}
	return out.String()
}

// The tag method translates the user-visible attributes of an HTML tag, and the string literals in any {{...}} actions
// that the tag contains.
func (t translator) tag(tag string) string {
	tag = attribute.ReplaceAllStringFunc(tag, func(found string) string {
		m := attribute.FindStringSubmatch(found)
		return m[1] + strings.TrimSuffix(t.template(m[2]), "\n") + `"`
	})
	return anyAction.ReplaceAllStringFunc(tag, t.action)
}

// action translates the string literals in a template action. Calls to "plural" are left unchanged, because the right
// form depends on a number known only at render time.
func (t translator) action(action string) string {
	if m := pluralCall.FindStringSubmatch(action); m != nil {
		t.plural(m[1], m[2])
		return action
	}
	if t.forStaff {
		return t.staffAction(action)
	}
	return literal.ReplaceAllStringFunc(action, func(found string) string {
		if !strings.Contains(found, " ") {
			return found // a single word is an identifier, not a message
		}
		return `"` + t.text(found[1:len(found)-1]) + `"`
	})
}

// notForReading matches the actions whose string literals are compared or looked up, and comments.
var notForReading = regexp.MustCompile(`^\{\{-? */\*|[{( ](eq|ne|index|printf) |\.(Get|Has|Format) `)

// staffAction translates the literals of an action that have several words or begin with a capital letter. It passes a
// formatted date to the template function t.
func (t translator) staffAction(action string) string {
	if strings.Contains(action, `.Format "`) && strings.Contains(action, "Jan") && !control.MatchString(action) {
		return strings.Replace(action, `"}}`, `" | t}}`, 1)
	}
	if notForReading.MatchString(action) {
		return action
	}
	return literal.ReplaceAllStringFunc(action, func(found string) string {
		if english := found[1 : len(found)-1]; isProse(english) {
			return `"` + t.text(english) + `"`
		}
		return found
	})
}

// The message method translates one message, which consists of literal text and {{...}} actions. It preserves the
// surrounding whitespace.
func (t translator) message(parts []string) string {
	var english strings.Builder
	values := map[string]string{}
	letters := 0
	for _, part := range parts {
		if !strings.HasPrefix(part, "{{") {
			english.WriteString(part)
			for _, r := range part {
				if unicode.IsLetter(r) {
					letters++
				}
			}
			continue
		}
		name := "value"
		if m := field.FindAllStringSubmatch(part, -1); m != nil {
			name = m[len(m)-1][1]
		}
		for n := 2; values["{"+name+"}"] != ""; n++ {
			name = strings.TrimRight(name, "0123456789") + strconv.Itoa(n)
		}
		values["{"+name+"}"] = part
		english.WriteString("{" + name + "}")
	}
	if letters < 2 || strings.Contains(english.String(), `="`) { // just a symbol, a single letter, or attributes
		return strings.Join(parts, "")
	}
	whole := english.String()
	text := strings.TrimSpace(whole)
	before, after, _ := strings.Cut(whole, text)
	text = t.text(text)
	for name, value := range values {
		text = strings.ReplaceAll(text, name, value)
	}
	return before + text + after
}

var (
	scriptText   = regexp.MustCompile(`\bt\(('(?:[^'\\]|\\.)*')`)
	scriptPlural = regexp.MustCompile(`\bplural\(([^'()]*), '([^']*)', '([^']*)'\)`)
)

// Script translates JavaScript source. It replaces the strings in t('…') and plural(n, 'one', 'many') calls, and swaps
// the English plural rule for this language's.
func (l *Locale) Script(source string) string {
	if l == English {
		return source
	}
	return strings.Replace(l.translator().script(source), "Number(n !== 1)", "Number("+l.pluralSource()+")", 1)
}

func (t translator) script(source string) string {
	source = scriptText.ReplaceAllStringFunc(source, func(found string) string {
		english := strings.ReplaceAll(found[3:len(found)-1], `\'`, "'")
		return "t(" + quote(t.text(english))
	})
	return scriptPlural.ReplaceAllStringFunc(source, func(found string) string {
		m := scriptPlural.FindStringSubmatch(found)
		forms := slices.Clone(t.plural(m[2], m[3]))
		for i := range forms {
			forms[i] = quote(forms[i])
		}
		return "plural(" + m[1] + ", " + strings.Join(forms, ", ") + ")"
	})
}

func quote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}
