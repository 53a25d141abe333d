package missingvalue

// This file finds English that is left on a page in another language.

import (
	"regexp"
	"slices"
	"strings"
)

var (
	wordPattern = regexp.MustCompile(`[\pL\d]+`)
	placeholder = regexp.MustCompile(`\{\w+\}`)
	// poText matches a text of a PO file, with its keyword.
	poText = regexp.MustCompile(`(?m)^(msgid|msgstr)\S* "(.*)"$`)
	// englishFormat matches amounts, numbers and dates as English writes them.
	englishFormat = regexp.MustCompile(`[€$£¥]\d|\b\d{1,3}(,\d{3})+\b|\b\d{1,2} (Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)`)
	// technical matches what is the same in every language: code, addresses, paths and names with dashes or underscores.
	technical = regexp.MustCompile(`\S*[@/_]\S*|\b[a-z][a-z0-9]*([-.][a-z0-9]+)+\b`)
	// code matches source code, keys, and lists of time zones.
	code = regexp.MustCompile(`(?s)<(code|kbd)\b.*?</(code|kbd)>|<select[^>]*name="[^"]*zone".*?</select>`)
)

// English finds English words and formats. It is safe for concurrent use.
type English struct {
	words  map[string]bool // in lower case
	byUser *strings.Replacer
}

// NewEnglish takes the PO files of one language. A word is English if their originals have it, and their translations do
// not. byUsers lists the texts that users have written, which stay as they are.
func NewEnglish(catalogues string, byUsers []string) *English {
	english := map[string]bool{}
	translated := map[string]bool{}
	for _, m := range poText.FindAllStringSubmatch(catalogues, -1) {
		words := english
		if m[1] == "msgstr" {
			words = translated
		}
		for _, word := range wordPattern.FindAllString(placeholder.ReplaceAllString(m[2], ""), -1) {
			words[strings.ToLower(word)] = true
		}
	}
	for word := range english {
		if translated[word] || len(word) < 2 {
			delete(english, word)
		}
	}
	var pairs []string
	longestFirst := func(a, b string) int { return len(b) - len(a) }
	for _, text := range slices.SortedFunc(slices.Values(byUsers), longestFirst) {
		pairs = append(pairs, text, "…")
	}
	return &English{words: english, byUser: strings.NewReplacer(pairs...)}
}

// Find returns the lines of a page that have English in them. Users' texts are shown as "…".
func (e *English) Find(page []byte) (lines []string) {
	isEnglish := func(word string) bool { return e.words[strings.ToLower(word)] && word != strings.ToUpper(word) }
	for line := range strings.Lines(htmlText(code.ReplaceAll(page, nil))) {
		line = strings.TrimSpace(e.byUser.Replace(technical.ReplaceAllString(line, "…")))
		if englishFormat.MatchString(line) || slices.ContainsFunc(wordPattern.FindAllString(line, -1), isEnglish) {
			lines = append(lines, line)
		}
	}
	return lines
}
