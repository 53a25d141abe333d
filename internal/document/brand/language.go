package brand

import (
	"cmp"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// Language returns the language of documents whose reader has chosen none, such as the emails and invoices of a sale at the
// box office: the organization's, else the site's, which may be nil, else English.
func (b *Brand) Language(site *locale.Locale) *locale.Locale {
	var own *locale.Locale
	if b != nil {
		own = locale.Find(b.Profile.Language)
	}
	return cmp.Or(own, site, locale.English)
}
