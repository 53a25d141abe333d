package locale

// This file adds the dashboard's texts to a language. They are several times as many as the shop's, so they are read
// only when staff first ask for that language.

import (
	"io/fs"
	"maps"
	"regexp"

	"github.com/leonelquinteros/gotext"
)

// ForStaff returns the language with the dashboard's texts in addition to the shop's. Unless it is English, the result is
// not an element of All: where languages are compared or are the keys of a map, use Find(l.Tag).
func (l *Locale) ForStaff() *Locale {
	if l.forStaff == nil {
		return l
	}
	return l.forStaff()
}

func (l *Locale) loadStaffTexts() *Locale {
	staff := *l
	staff.forStaff = nil
	staff.shopTexts = l.texts
	staff.texts = maps.Clone(l.texts)
	for _, name := range l.staffCatalogues() {
		po, _ := files.ReadFile(name) // an embedded file that was just listed
		for english, t := range parseCatalogue(po) {
			known := staff.texts[english]
			losesPlural := known != nil && known.PluralID != "" && t.PluralID == ""
			if t.Trs[0] != "" && !losesPlural {
				staff.texts[english] = t
			}
		}
	}
	staff.phrases = newPhrases(staff.texts)
	return &staff
}

// staffCatalogues returns the names of the PO files with the dashboard's texts.
func (l *Locale) staffCatalogues() []string {
	names, _ := fs.Glob(files, "catalogues/staff/*."+l.Tag+".po") // fails only for a malformed pattern
	return names
}

func parseCatalogue(content []byte) map[string]*gotext.Translation {
	po := gotext.NewPo()
	po.Parse(content)
	entries := po.GetDomain().GetTranslations()
	delete(entries, "") // the header
	return entries
}

var prose = regexp.MustCompile(`^\p{Lu}\p{Ll}+[.…?:]?$|^\p{Lu}\p{Ll}*-\p{Ll}+$|\pL\pL.* | .*\pL\pL`)

// isProse reports whether a string literal is meant for people: it is a capitalized word, or has a word and a space.
func isProse(text string) bool { return prose.MatchString(text) }
