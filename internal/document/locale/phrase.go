package locale

// This file translates finished English texts. Operations, forms and reports write English, because the API and the command
// line show the same texts. So the dashboard translates last, and the catalogue has each text with numbered placeholders:
// "Seats blocked: 1,200." is recognized as "Seats blocked: {1}.".

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/leonelquinteros/gotext"
)

// Limits of one call of Translate. A text may quote what a user typed, so they bound the work for any input.
const (
	phraseBytesMax = 2000
	phraseWorkMax  = 100_000 // bytes of all the parts that are tried; what is left then stays English
	phraseStepWork = 20      // added for each part
)

// Translate translates a finished English text of holdfast, with the dates, amounts and numbers in it. The text may join
// several of the catalogue's, as sentences or as a list. Parts that the catalogue lacks stay as they are, and so does
// anything in quotation marks. It must be called on the result of ForStaff, and not with a text that a user wrote.
func (l *Locale) Translate(english string) string {
	if l.phrases == nil || len(english) > phraseBytesMax {
		return english
	}
	label := withFirst(english, unicode.ToUpper) // a value of the API may be known only as a label
	if t := cmp.Or(l.texts[english], l.texts[label]); t != nil {
		return t.Get()
	}
	r := phraseReader{Locale: l, read: map[string]reading{}}
	return r.whole(english).text
}

// suggestedNames are in the catalogues because the editors propose them. Inside a longer text they are an organizer's own.
var suggestedNames = []string{"Adult", "Child", "Early bird", "General sale", "Season ticket", "Festival pass", "Standard",
	"Stalls", "Rear stalls", "Balcony", "Floor", "Standing", "Box", "Tables", "Arena", "Theatre", "Stadium", "Camping",
	"Camp site", "Main gate", "Main entrance"}

// phrases indexes a catalogue for Translate.
type phrases struct {
	patterns []pattern                      // the most specific first
	nouns    map[string]*gotext.Translation // entries with plural forms, by their English singular and plural
}

// pattern is a text with numbered placeholders.
type pattern struct {
	literals    []string // what is before, between and after the placeholders
	size        int      // bytes of the literals
	translation string
}

var numbered = regexp.MustCompile(`\{\d+\}`)

func newPhrases(texts map[string]*gotext.Translation) *phrases {
	p := &phrases{nouns: map[string]*gotext.Translation{}}
	for english, t := range texts {
		if t.PluralID != "" {
			p.nouns[english] = t
			p.nouns[t.PluralID] = t
		} else if literals := numbered.Split(english, -1); len(literals) > 1 {
			p.patterns = append(p.patterns, pattern{literals, len(strings.Join(literals, "")), t.Get()})
		}
	}
	slices.SortFunc(p.patterns, func(a, b pattern) int {
		return cmp.Or(b.size-a.size, slices.Compare(a.literals, b.literals))
	})
	return p
}

// mayFit reports whether what follows the pattern's first literal has all its other literals.
func (p *pattern) mayFit(rest string) bool {
	isMissing := func(literal string) bool { return !strings.Contains(rest, literal) }
	return strings.HasSuffix(rest, p.literals[len(p.literals)-1]) && !slices.ContainsFunc(p.literals[1:], isMissing)
}

// isVague reports whether a pattern has so few words that it may fit a name, as "{1} of {2}" fits "Night of Lights".
func (p *pattern) isVague() bool {
	const sizeMin = 7
	return p.literals[0] == "" && p.size < sizeMin && !strings.HasPrefix(p.literals[1], ",")
}

// reading is one way to translate a text.
type reading struct {
	text    string
	unknown int // letters that were left as they are
}

// phraseReader is the state of one call of Translate.
type phraseReader struct {
	*Locale
	read map[string]reading
	work int
}

// spend counts the work of trying a part, and reports whether any was left for it.
func (r *phraseReader) spend(part string) bool {
	if r.work >= phraseWorkMax {
		return false
	}
	r.work += phraseStepWork + len(part)
	return true
}

// whole returns the reading of a text that leaves the fewest letters untranslated.
func (r *phraseReader) whole(english string) reading {
	if found, ok := r.read[english]; ok {
		return found
	}
	best := reading{english, lowerCaseLetters(english)}
	if english == "" || slices.Contains(suggestedNames, english) || !r.spend(english) {
		return best
	}
	r.read[english] = best
	consider := func(other reading) {
		if other.unknown < best.unknown {
			best = other
		}
	}
	core := strings.TrimSpace(english)
	if text, ok := r.value(core); ok {
		best = reading{text: strings.Replace(english, core, text, 1)}
	} else if core != english {
		inner := r.whole(core)
		consider(reading{strings.Replace(english, core, inner.text, 1), inner.unknown})
	} else if t := r.texts[english]; t != nil {
		best = reading{text: t.Get()}
	} else if best.unknown > 0 {
		r.entries(english, consider)
		r.parts(english, func() bool { return best.unknown == 0 }, consider)
	}
	r.read[english] = best
	return best
}

// entries offers the readings of a text as one entry of the catalogue. Pages capitalize texts, and add a full stop.
func (r *phraseReader) entries(english string, offer func(reading)) {
	r.entry(english, false, offer)
	if lower := withFirst(english, unicode.ToLower); lower != english {
		r.entry(lower, true, func(found reading) {
			offer(reading{withFirst(found.text, unicode.ToUpper), found.unknown})
		})
	}
}

func (r *phraseReader) entry(english string, isLowered bool, offer func(reading)) {
	if t := r.texts[english]; t != nil {
		offer(reading{text: t.Get()})
		return
	}
	number, noun, _ := strings.Cut(english, " ")
	if t := r.phrases.nouns[noun]; t != nil {
		if n, err := strconv.ParseInt(strings.ReplaceAll(number, ",", ""), 10, 64); err == nil {
			offer(reading{text: r.Plural(n, t.ID, t.PluralID)})
			return
		}
	}
	for i := range r.phrases.patterns {
		p := &r.phrases.patterns[i]
		rest, ok := strings.CutPrefix(english, p.literals[0])
		isRepeat := isLowered && p.literals[0] == "" // it fitted before, and its first value may be a name
		if ok && !isRepeat && p.mayFit(rest) {
			r.fit(p, rest, nil, offer)
		}
	}
}

// fit offers each way in which the rest of a text fills the rest of a pattern, after the given values.
func (r *phraseReader) fit(p *pattern, rest string, values []string, offer func(reading)) {
	next := p.literals[len(values)+1]
	if len(values)+2 == len(p.literals) {
		if last, ok := strings.CutSuffix(rest, next); ok {
			r.fill(p, append(values, last), offer)
		}
		return
	}
	for at := 0; at <= len(rest); at++ {
		skipped := strings.Index(rest[at:], next)
		if skipped < 0 || !r.spend(rest[:at]) {
			return
		}
		at += skipped
		if at == len(rest) || utf8.RuneStart(rest[at]) {
			r.fit(p, rest[at+len(next):], append(values, rest[:at]), offer)
		}
	}
}

// fill offers the translation of a pattern, with its values translated too.
func (r *phraseReader) fill(p *pattern, values []string, offer func(reading)) {
	var pairs []string
	unknown := 0
	for i, english := range values {
		value := reading{text: english}
		isQuoted := strings.HasSuffix(p.literals[i], "“") || strings.HasSuffix(p.literals[i], `"`)
		if continuesSeat(p.literals[i+1]) {
			value.unknown = lowerCaseLetters(english)
		} else if !isQuoted {
			value = r.whole(english)
			if endsClause(english) { // German may have words after the value, so another reading should win
				value.unknown++
			}
		}
		unknown += value.unknown
		pairs = append(pairs, "{"+strconv.Itoa(i+1)+"}", value.text)
	}
	if unknown == 0 || !p.isVague() {
		offer(reading{strings.NewReplacer(pairs...).Replace(p.translation), unknown})
	}
}

// endsClause reports whether a sentence or a clause ends in a text.
func endsClause(text string) bool {
	return strings.Contains(text+" ", ". ") || strings.Contains(text, "; ") || strings.Contains(text, ": ")
}

// continuesSeat reports whether a text is the rest of a seat's label, so that a section's or a row's name is before it.
func continuesSeat(text string) bool {
	return strings.HasPrefix(text, ", row ") || strings.HasPrefix(text, ", seat ")
}

// separator matches where texts are joined: the end of a sentence, or the punctuation of a list.
var separator = regexp.MustCompile(`[.?!;:,] | [·›–×+] |\n| \(|[.:)]$|^[·:] |^\(|\): `)

// parts offers the readings of a text as two texts with a separator, until done.
func (r *phraseReader) parts(english string, done func() bool, offer func(reading)) {
	for _, at := range separator.FindAllStringIndex(english, -1) {
		before := english[:at[0]]
		between := english[at[0]:at[1]]
		after := english[at[1]:]
		if done() || !r.spend(between) {
			return
		}
		isQuoted := strings.Count(before, "“") > strings.Count(before, "”") || strings.Count(before, `"`)%2 == 1
		if isQuoted || continuesSeat(english[at[0]:]) {
			continue
		}
		// The punctuation may also belong to the entry before it, or a bracket to the one after it.
		second := r.whole(after)
		first := r.whole(before)
		offer(reading{first.text + between + second.text, first.unknown + second.unknown})
		if label := r.texts[withFirst(after, unicode.ToUpper)]; label != nil && between == ": " {
			offer(reading{first.text + between + label.Get(), first.unknown})
		}
		if between == " (" {
			second = r.whole("(" + after)
			offer(reading{first.text + " " + second.text, first.unknown + second.unknown})
		} else if after != "" && strings.Contains(".?!:", between[:1]) {
			first = r.whole(before + between[:1])
			offer(reading{first.text + between[1:] + second.text, first.unknown + second.unknown})
		}
	}
}

// lowerCaseLetters counts what needs a translation. Codes and the labels of rows have only capitals and digits.
func lowerCaseLetters(text string) (n int) {
	for _, r := range text {
		if unicode.IsLower(r) {
			n++
		}
	}
	return n
}

func withFirst(text string, change func(rune) rune) string {
	first, size := utf8.DecodeRuneInString(text)
	if first == utf8.RuneError {
		return text
	}
	return string(change(first)) + text[size:]
}
