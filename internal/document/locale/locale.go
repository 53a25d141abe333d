// Package locale translates the texts that buyers and staff see, and formats numbers, amounts and times for their language.
//
// Texts are written in English in the code and templates. Each other language has a catalogue of translations in
// gettext's PO format, which tools such as Poedit or Weblate can edit. A missing translation falls back to English, and
// fails TestCatalogues. docs/internals/extending.md describes how to write texts and how to add a language.
package locale

import (
	"cmp"
	"embed"
	"strings"
	"sync"

	"github.com/leonelquinteros/gotext"
	"github.com/leonelquinteros/gotext/plurals"
	"golang.org/x/text/language"
)

//go:embed catalogues
var files embed.FS

// Locale is a language with its formats. Its methods may be called concurrently.
type Locale struct {
	Tag  string // BCP 47 language tag, such as "de"
	Name string // the language's native name, such as Deutsch

	decimalSeparator, thousandsSeparator string
	// currencyLast puts the currency after the amount, as in 49,00 €.
	currencyLast bool
	catalogue    *gotext.Po                     // the shop's; empty for English
	texts        map[string]*gotext.Translation // the catalogue's entries, keyed by English text
	pluralRule   plurals.Expression             // nil for English

	forStaff func() *Locale // nil for English, and in the result of ForStaff
	// shopTexts come first in Text, so that code that the shop shares keeps its words where staff read others.
	shopTexts map[string]*gotext.Translation // set only in the result of ForStaff
	phrases   *phrases                       // set only in the result of ForStaff
}

// English is the language in which messages are written in the code and templates.
var English = &Locale{Tag: "en", Name: "English", decimalSeparator: ".", thousandsSeparator: ","}

// All lists the supported languages. To add one, add an entry here and a PO file with its translations.
var All = []*Locale{
	English,
	{Tag: "de", Name: "Deutsch", decimalSeparator: ",", thousandsSeparator: ".", currencyLast: true},
}

var matcher language.Matcher

func init() {
	var tags []language.Tag
	for _, l := range All {
		tags = append(tags, language.Make(l.Tag))
		l.catalogue = gotext.NewPo()
		if l != English {
			po, err := files.ReadFile("catalogues/" + l.Tag + ".po")
			if err != nil {
				panic("locale: " + err.Error())
			}
			l.catalogue.Parse(po)
			if l.pluralRule, err = plurals.Compile(l.pluralSource()); err != nil {
				panic("locale: " + err.Error())
			}
			l.forStaff = sync.OnceValue(l.loadStaffTexts)
		}
		l.texts = l.catalogue.GetDomain().GetTranslations()
		delete(l.texts, "") // a PO file stores its header as the translation of the empty text
	}
	matcher = language.NewMatcher(tags)
}

// Find returns the language with the given tag, or nil if it is not supported.
func Find(tag string) *Locale {
	for _, l := range All {
		if l.Tag == tag {
			return l
		}
	}
	return nil
}

// Accepted returns the best match for an Accept-Language header, or nil if no supported language matches.
func Accepted(header string) *Locale {
	wanted, _, err := language.ParseAcceptLanguage(header)
	if err != nil || len(wanted) == 0 {
		return nil
	}
	if _, i, confidence := matcher.Match(wanted...); confidence > language.No {
		return All[i]
	}
	return nil
}

// Text translates an English text. The remaining arguments are name/value pairs: each value replaces {name} in the
// text.
func (l *Locale) Text(english string, values ...string) string {
	text := english
	if t := cmp.Or(l.shopTexts[english], l.texts[english]); t != nil {
		text = t.Get()
	}
	for i := 0; i+1 < len(values); i += 2 {
		text = strings.ReplaceAll(text, "{"+values[i]+"}", values[i+1])
	}
	return text
}

// Plural returns a number with its translated noun, such as "1 ticket" or "2,000 tickets". The string arguments are the
// English singular and plural.
func (l *Locale) Plural(n int64, one, many string) string {
	noun := many
	if n == 1 {
		noun = one
	}
	if t := l.texts[one]; t != nil && len(t.Trs) > 1 {
		noun = t.GetN(l.pluralRule.Eval(uint32(n)))
	}
	return l.Count(n) + " " + noun
}

// pluralSource returns the catalogue's expression that chooses a plural form for n, such as "(n != 1)".
func (l *Locale) pluralSource() string {
	header := strings.TrimSpace(l.catalogue.Headers.Get("Plural-Forms"))
	_, rule, _ := strings.Cut(strings.TrimSuffix(header, ";"), "plural=")
	return rule
}

// Message marks a string for extraction into the translation catalogues, so that Text can translate it later. It
// returns the string unchanged.
func Message(english string) string { return english }
