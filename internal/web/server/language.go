package server

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// The language links in the page header set a query parameter, and a cookie remembers the choice.
const (
	LanguageField  = "lang"
	CookieLanguage = "hf_lang"
)

// Language chooses the language of a response. It prefers the visitor's explicit choice, then the best match for
// Accept-Language, then the site's default. API clients that request no language get English.
func (r *Request) Language() *locale.Locale {
	if l := locale.Find(r.URL.Query().Get(LanguageField)); l != nil {
		return l
	}
	if l := locale.Find(r.CookieValue(CookieLanguage)); l != nil {
		return l
	}
	other := locale.English
	if IsPage(r.Request) {
		other = r.server.cfg.Locale
	}
	return cmp.Or(acceptedLanguage(r.Header.Get("Accept-Language")), other)
}

// knownLanguages has the results of locale.Accepted. Browsers send few different headers, and most requests need their language.
var knownLanguages cache.Cache[string, *locale.Locale]

func acceptedLanguage(header string) *locale.Locale {
	const headerBytesMax = 200
	if len(header) > headerBytesMax {
		return locale.Accepted(header)
	}
	l, isKnown := knownLanguages.Get(header)
	if !isKnown {
		l = locale.Accepted(header)
		knownLanguages.Set(strings.Clone(header), l, time.Hour)
	}
	return l
}

// languages returns links to this page in each language. It returns nil unless the request is a GET, because a link
// cannot repeat a form submission.
func (r *Request) languages() []page.LanguageLink {
	if r.Method != http.MethodGet {
		return nil
	}
	links := make([]page.LanguageLink, len(locale.All))
	query := r.URL.Query()
	for i, l := range locale.All {
		query.Set(LanguageField, l.Tag)
		links[i] = page.LanguageLink{Locale: l, URL: r.server.cfg.PublicURL + r.URL.EscapedPath() + "?" + query.Encode()}
	}
	return links
}

// LanguageOf is Request.Language for a request that no route has parsed, such as one for a static file.
func (s *Server) LanguageOf(r *http.Request) *locale.Locale {
	return (&Request{Request: r, server: s}).Language()
}
