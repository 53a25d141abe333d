package companytest

// This file reads the dashboard's pages a second time, in German.

import (
	"go/scanner"
	"go/token"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// newEnglish returns what finds English on the site's German pages. Users have written the texts of its events, the names of
// its API keys, a consent, a bank entry, and the capitalized string literals of the company's source.
func newEnglish(s *Site) *missingvalue.English {
	ctx := s.tb.Context()
	catalogues, err := readAll("../../document/locale/catalogues/de.po", "../../document/locale/catalogues/staff/*.de.po")
	s.must(err)
	source, err := readAll("../../simulation/company/*.go", "operations_test.go", "voucher_test.go")
	s.must(err)
	byUsers := []string{"accounts", "seasons", "vouchers", "Gift ", "Email me news and offers from"}
	var tokens scanner.Scanner
	tokens.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for _, kind, literal := tokens.Scan(); kind != token.EOF; _, kind, literal = tokens.Scan() {
		if text, _ := strconv.Unquote(literal); kind == token.STRING && len(text) > 2 && unicode.IsUpper(rune(text[0])) {
			byUsers = append(byUsers, text)
		}
	}
	events, err := s.Operator.Events(ctx)
	s.must(err)
	for _, summary := range events {
		e, err := s.Operator.Event(ctx, client.Named(summary.Name))
		s.must(err)
		byUsers = appendTexts(byUsers, reflect.ValueOf(e.Spec))
	}
	return missingvalue.NewEnglish(string(catalogues), byUsers)
}

// appendTexts appends the strings in a value, apart from the shortest, which are parts of too many words.
func appendTexts(texts []string, v reflect.Value) []string {
	switch v.Kind() {
	case reflect.String:
		if v.Len() > 3 {
			texts = append(texts, v.String(), eventinfo.Capitalize(v.String()))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			texts = appendTexts(texts, v.Field(i))
		}
	case reflect.Slice:
		for i := range v.Len() {
			texts = appendTexts(texts, v.Index(i))
		}
	}
	return texts
}

func readAll(patterns ...string) (content []byte, _ error) {
	for _, pattern := range patterns {
		names, err := filepath.Glob(pattern)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			file, err := os.ReadFile(name)
			if err != nil {
				return nil, err
			}
			content = append(content, file...)
		}
	}
	return content, nil
}

// showsDocuments matches the pages that show emails or the shop, which have the language of their own readers.
var showsDocuments = regexp.MustCompile(`/(email|preview)$`)

// readInGerman loads a page of the dashboard again as a German browser, and checks that none of it is missing or English.
func (w *walker) readInGerman(p *page) {
	if w.english == nil || !p.isHTML || p.method != http.MethodGet || !strings.HasPrefix(p.url.Path, dashboard.Path+"/") {
		return
	}
	w.requests++
	request, err := http.NewRequest(http.MethodGet, p.url.String(), nil)
	w.site.must(err)
	request.Header.Set("Accept-Language", "de")
	response, err := w.browser.Do(request)
	w.site.must(err)
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	w.site.must(err)
	missingvalue.CheckResponse(w.T, response, body)
	if response.StatusCode != p.status {
		w.Errorf("%s: %s in German: got the status %d, want %d", w.name, p.url.Path, response.StatusCode, p.status)
	}
	if showsDocuments.MatchString(p.url.Path) {
		return
	}
	for _, line := range w.english.Find(body) {
		if key := "English: " + digits.ReplaceAllString(line, "0"); !w.seen[key] {
			w.seen[key] = true
			w.Errorf("%s: %s in German has English: %q", w.name, p.url.Path, line)
		}
	}
}
