package ordersearch

import (
	"math/bits"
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

// A foldedPerson is a name and an address in the form in which they are compared.
type foldedPerson struct {
	text             string // the name, the address, and their other spellings, with spaces between them
	nameEnd, mailEnd int32
}

func foldPerson(p *person.Person) foldedPerson {
	name := foldForSearch(p.Name)
	mail := foldForSearch(p.Email.Unicode())
	text := name + " " + mail
	if ascii := p.Email.String(); ascii != mail {
		text += " " + ascii
	}
	if spelledOut := spellOut(p.Name); spelledOut != name {
		text += " " + spelledOut
	}
	return foldedPerson{text, int32(len(name)), int32(len(name) + 1 + len(mail))}
}

func (p foldedPerson) name() string { return p.text[:p.nameEnd] }
func (p foldedPerson) mail() string { return p.text[p.nameEnd+1 : p.mailEnd] }

// likenessOf returns how well the worst of the words fits a person.
func likenessOf(words []nameWord, p *person.Person) likeness { return foldPerson(p).likenessTo(words) }

func (p foldedPerson) likenessTo(words []nameWord) likeness {
	if len(words) == 0 {
		return unlike
	}
	name := p.name()
	mail := p.mail()
	text := p.text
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
	return outlineOf(word).mayBeMistyped(outlineOf(other)) && suggest.EditDistance(word, other) <= slipsIn(len(word))
}

func slipsIn(length int) int { return min(1+length/8, 2) }

// An outline is what rules out most pairs of words faster than their edit distance does.
type outline struct {
	letters uint64 // a bit for each byte that occurs; some share one
	length  int
}

func outlineOf(word string) outline {
	o := outline{length: len(word)}
	for i := range len(word) {
		o.letters |= 1 << (word[i] % 64)
	}
	return o
}

// mayBeMistyped is true if isMistyped is. A slip adds at most one letter, and removes at most one.
func (o outline) mayBeMistyped(other outline) bool {
	slips := slipsIn(o.length)
	return bits.OnesCount64(o.letters&^other.letters) <= slips && bits.OnesCount64(other.letters&^o.letters) <= slips &&
		max(o.length-other.length, other.length-o.length) <= slips
}
