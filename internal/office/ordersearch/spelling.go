package ordersearch

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file compares what staff have heard on the phone with buyers' names and addresses.

// A likeness says how well an order fits a search.
type likeness uint8

const (
	unlike  likeness = iota
	similar          // it fits if the spelling is forgiven
	same
)

// plainLetters replaces with ASCII those letters that Unicode normalization cannot simplify. It also turns commas into
// spaces, so that "Doe, Jo" matches "Jo Doe".
var plainLetters = strings.NewReplacer("ß", "ss", "ø", "o", "ł", "l", "ı", "i", "đ", "d", "æ", "ae", "’", "'", ",", " ")

// foldForSearch lowercases text and strips accents, so that a search for "jurgen" finds "Jürgen".
func foldForSearch(text string) string {
	return plainLetters.Replace(strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Mn, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(text)))
}

var umlauts = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "ø", "oe", "å", "aa")

// spellOut is like foldForSearch, but turns "Jürgen" into "juergen".
func spellOut(text string) string {
	return foldForSearch(umlauts.Replace(strings.ToLower(norm.NFC.String(text))))
}

var sounds = strings.NewReplacer("sch", "s", "ph", "f", "dt", "t", "tz", "s", "ai", "ei", "ay", "ei", "ey", "ei",
	"ei", "ei", "ie", "i", "c", "k", "q", "k", "x", "ks", "z", "s", "v", "f", "w", "f", "y", "i", "h", "")

// soundOf returns the same text for folded words that sound alike in English or German, such as mayer and meier.
func soundOf(word string) string { return string(slices.Compact([]rune(sounds.Replace(word)))) }

// A nameWord is one word of a search for a name or an address.
type nameWord struct {
	folded, spelledOut string
	sound              string // empty if the word is too short or no name, and so has no similar ones
}

func nameWords(text string) (words []nameWord) {
	for field := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		w := nameWord{folded: foldForSearch(field), spelledOut: spellOut(field)}
		if len(w.folded) >= 4 && !strings.ContainsAny(w.folded, "@0123456789") {
			w.sound = soundOf(w.folded)
		}
		if w.folded != "" {
			words = append(words, w)
		}
	}
	return words
}

func isNoLetter(r rune) bool { return !unicode.IsLetter(r) }

// likenessOf returns how well the worst of the words fits a person.
func likenessOf(words []nameWord, p *person.Person) likeness {
	if len(words) == 0 || p.Name == "" && p.Email.IsZero() {
		return unlike
	}
	name := foldForSearch(p.Name)
	mail := foldForSearch(p.Email.Unicode())
	text := name + " " + mail + " " + p.Email.String() + " " + spellOut(p.Name)
	result := same
	for _, w := range words {
		switch {
		case strings.Contains(text, w.folded), strings.Contains(text, w.spelledOut):
		case strings.Contains(w.folded, "@") && isMistyped(w.folded, mail),
			w.sound != "" && slices.ContainsFunc(strings.FieldsFunc(name, isNoLetter), w.resembles),
			w.sound != "" && slices.ContainsFunc(strings.Fields(name), w.resembles): // such as o'neill
			result = similar
		default:
			return unlike
		}
	}
	return result
}

func (w nameWord) resembles(other string) bool {
	return isMistyped(w.folded, other) || soundOf(other) == w.sound
}

// isMistyped reports whether one slip turns word into other, or two if the word is long.
func isMistyped(word, other string) bool {
	slips := min(1+len(word)/8, 2)
	return max(len(word)-len(other), len(other)-len(word)) <= slips && suggest.EditDistance(word, other) <= slips
}
