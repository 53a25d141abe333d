package dashboard

// This file chooses the language of a page.

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

const (
	cookieLanguage   = "hf_staff_lang"
	languageLifetime = 365 * 24 * time.Hour
)

type languageKey struct{}

// LanguageOf returns the language that the reader has chosen, else the best for their Accept-Language, else English.
func LanguageOf(r *http.Request) *locale.Locale {
	var chosen *locale.Locale
	if c, err := r.Cookie(cookieLanguage); err == nil {
		chosen = locale.Find(c.Value)
	}
	return cmp.Or(chosen, locale.Accepted(r.Header.Get("Accept-Language")), locale.English).ForStaff()
}

func withLanguage(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), languageKey{}, LanguageOf(r)))
}

// Locale returns the reader's language.
func (req *request) Locale() *locale.Locale {
	l, _ := req.Context().Value(languageKey{}).(*locale.Locale)
	return cmp.Or(l, locale.English)
}

// translate returns a finished English text in the reader's language. Templates call the function t instead.
func (req *request) translate(english string) string { return req.Locale().Translate(english) }

// OtherLanguages returns the languages to which the reader can switch.
func (req *request) OtherLanguages() (others []*locale.Locale) {
	for _, l := range locale.All {
		if l.Tag != req.Locale().Tag {
			others = append(others, l)
		}
	}
	return others
}

// ReturnPath returns the page to show after a switch of the language. The answer to a form cannot be loaded again.
func (req *request) ReturnPath() string {
	if req.Method != http.MethodGet {
		return Path + "/"
	}
	return Path + req.URL.RequestURI()
}

// chooseLanguage stores the reader's choice in their browser. It needs no session, so that the sign-in page offers it too.
func (d *Dashboard) chooseLanguage(req *request) error {
	if l := locale.Find(req.PostFormValue("language")); l != nil {
		req.setCookie(cookieLanguage, l.Tag, languageLifetime)
	}
	back := req.PostFormValue("back")
	if to, err := url.Parse(back); err != nil || !strings.HasPrefix(back, Path+"/") || strings.Contains(to.Path, "..") {
		back = Path + "/"
	}
	http.Redirect(req.w, req.Request, back, http.StatusSeeOther)
	return nil
}
