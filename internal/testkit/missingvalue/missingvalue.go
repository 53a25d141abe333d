// Package missingvalue finds what Go and JavaScript print in place of a value that a text did not receive, such as
// "Reserved: undefined". The test harnesses pass it the pages, emails and PDFs that they see.
package missingvalue

import (
	"bytes"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// Pattern matches a missing value. It is valid in Go and in JavaScript. Braces after a slash are part of a route.
// Go prints pointers and maps with 0x, &{ and map[. Plural-Forms is in the header of a translation catalogue, which gettext returns for an empty text.
const Pattern = `\b(undefined|null|NaN|Invalid Date)\b|\[object \w|<no value>|<nil>|%!\w?\(|(^|[^/{])\{\w+\}|\b0x[0-9a-f]{10,12}\b|&\{|\bmap\[|Plural-Forms:`

var (
	// Attributes lists the HTML attributes that people see or hear.
	Attributes = []string{"alt", "title", "placeholder", "aria-label", "aria-description", "aria-valuetext"}
	// SourceElements lists the HTML elements that hold source code or typed text, which may have any word.
	SourceElements = []string{"script", "style", "pre", "textarea"}

	pattern = regexp.MustCompile(Pattern)
	// Every match has one of these hints. They are much faster to search for than the pattern.
	hints = []string{"undefined", "null", "NaN", "Invalid Date", "[object", "<n", "%!", "{", "0x", "map[", "Plural-Forms"}
)

// Find returns the first line of a document's text that lacks a value, or "". It reads plain text, HTML, holdfast's own
// PDFs and whole emails (message/rfc822), and ignores other content types.
func Find(contentType string, document []byte) string {
	for line := range strings.Lines(Text(contentType, document)) {
		hinted := slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(line, hint) })
		if hinted && pattern.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// Check fails the test if Find finds something. name says which document it is.
func Check(tb testing.TB, name, contentType string, document []byte) {
	tb.Helper()
	if line := Find(contentType, document); line != "" {
		tb.Errorf("%s: got %q, want a text with all its values", name, line)
	}
}

// CheckResponse checks a response if it is an uncompressed page or PDF.
func CheckResponse(tb testing.TB, r *http.Response, body []byte) {
	tb.Helper()
	contentType := r.Header.Get("Content-Type")
	isDocument := strings.HasPrefix(contentType, "text/html") || contentType == "application/pdf"
	mayQuoteRoute := strings.Contains(r.Request.URL.Path, "{") // some tests request a route with its wildcards
	if isDocument && !mayQuoteRoute && r.Header.Get("Content-Encoding") == "" {
		Check(tb, r.Request.Method+" "+r.Request.URL.Path, contentType, body)
	}
}

// CheckEmail checks the parts of an email that has not been encoded.
func CheckEmail(tb testing.TB, subject, plain, rich string, pdfs ...[]byte) {
	tb.Helper()
	name := "the email " + subject
	Check(tb, name, "text/plain", []byte(subject+"\n"+plain))
	Check(tb, name, "text/html", []byte(rich))
	for _, file := range pdfs {
		Check(tb, "a PDF of "+name, "application/pdf", file)
	}
}

// Text returns what people read or hear of a document.
func Text(contentType string, document []byte) string {
	mediaType, _, _ := strings.Cut(contentType, ";")
	switch mediaType {
	case "text/plain":
		return string(document)
	case "text/html":
		return htmlText(document)
	case "application/pdf":
		return pdfText(document)
	case "message/rfc822":
		return emailText(document)
	}
	return ""
}

func htmlText(document []byte) string {
	var lines []string
	tokens := html.NewTokenizer(bytes.NewReader(document))
	source := "" // the source element that is open
	for tokens.Next() != html.ErrorToken {
		token := tokens.Token()
		switch {
		case token.Type == html.TextToken && source == "":
			lines = append(lines, token.Data)
		case token.Type == html.StartTagToken && token.Data == "noscript":
			tokens.NextIsNotRawText()
		case token.Type == html.StartTagToken && slices.Contains(SourceElements, token.Data):
			source = token.Data
		case token.Type == html.EndTagToken && token.Data == source:
			source = ""
		}
		for _, a := range token.Attr {
			if slices.Contains(Attributes, a.Key) {
				lines = append(lines, a.Val)
			}
		}
	}
	return strings.Join(lines, "\n")
}
