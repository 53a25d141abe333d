package companytest

// This file reads the dashboard's pages a second time, in German.

import (
	"go/scanner"
	"go/token"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// english knows the catalogues, and takes the capitalized string literals of the company's source for what users wrote.
var english = sync.OnceValues(func() (*missingvalue.English, error) {
	catalogues, err := readAll("../../document/locale/catalogues/de.po", "../../document/locale/catalogues/staff/*.de.po")
	if err != nil {
		return nil, err
	}
	source, err := readAll("../../simulation/company/*.go", "season_test.go", "voucher_test.go")
	var byUsers []string
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
		if text, _ := strconv.Unquote(literal); kind == token.STRING && len(text) > 2 && unicode.IsUpper(rune(text[0])) {
			byUsers = append(byUsers, text)
		}
	}
	return missingvalue.NewEnglish(string(catalogues), byUsers), err
})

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
	if !p.isHTML || p.method != http.MethodGet || !strings.HasPrefix(p.url.Path, dashboard.Path+"/") {
		return
	}
	w.requests++
	request, err := http.NewRequest(http.MethodGet, p.url.String(), nil)
	w.site.must(err)
	request.Header.Set("Accept-Language", "de")
	response, err := w.browser.Do(request)
	w.site.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	w.site.must(err)
	missingvalue.CheckResponse(w.T, response, body)
	if response.StatusCode != p.status {
		w.Errorf("%s: %s in German: got the status %d, want %d", w.name, p.url.Path, response.StatusCode, p.status)
	}
	if showsDocuments.MatchString(p.url.Path) {
		return
	}
	finder, err := english()
	w.site.must(err)
	for _, line := range finder.Find(body) {
		if key := "English: " + digits.ReplaceAllString(line, "0"); !w.seen[key] {
			w.seen[key] = true
			w.Logf("%s: %s in German has English: %q", w.name, p.url.Path, line)
		}
	}
}
