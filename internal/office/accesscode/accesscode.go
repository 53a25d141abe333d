// Package accesscode creates, reads, stores and counts access codes, for the command line and the frontends. The
// cluster has only their hashes.
package accesscode

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Random returns new codes like K7QF-2M4X-7RTC.
func Random(count int) []string {
	codes := make([]string, count)
	for i := range codes {
		text := rand.Text() // base32, so the 12 characters used below have 60 random bits
		codes[i] = text[:4] + "-" + text[4:8] + "-" + text[8:12]
	}
	return codes
}

// Put stores codes with the given scope, and returns how many it stored. It skips revoked codes, so that importing an
// updated list does not make a stolen code valid again.
func Put(
	ctx context.Context, c *client.Client, event holdfast.EventRef, scope eventspec.CodeScope, codes []string,
) (int, error) {
	revoked := map[holdfast.AccessCode]bool{}
	for code, err := range conn.Items(ctx, c, event, query.Codes, query.Range{}) {
		if err != nil {
			return 0, err
		}
		if code.Revoked {
			revoked[code.Code] = true
		}
	}
	var hashes []holdfast.AccessCode
	for _, code := range codes {
		if hash := eventspec.AccessCodeOf(code); !revoked[hash] {
			hashes = append(hashes, hash)
		}
	}
	return len(hashes), PutHashes(ctx, c, event, scope, hashes...)
}

// Check returns an error if a text is too short or too long for an access code.
func Check(code string) error {
	const (
		charsMin = 6
		bytesMax = 128
	)
	if utf8.RuneCountInString(eventspec.PlainCode(code)) < charsMin {
		return fmt.Errorf("a code has at least %d characters, not counting spaces and dashes", charsMin)
	}
	if len(code) > bytesMax {
		return fmt.Errorf("a code has at most %d bytes, spaces and dashes included", bytesMax)
	}
	return nil
}

// codeHeading matches the column heading in a file of access codes, such as "Code", "Voucher code" or "Zugangscode".
// Text with a digit never matches, so that a real code is not taken for a heading.
var codeHeading = regexp.MustCompile(`^[\pL _]*[Cc]odes?$|^CODES?$`)

// roundedNumber matches what a spreadsheet leaves of a long code that consists of digits, such as 1.23457E+11.
var roundedNumber = regexp.MustCompile(`^\d[.,]\d+E\+\d+$`)

// LineError is a mistake in one line of a list of codes.
type LineError struct {
	Line    int
	Problem string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

// BytesPerCode is about the memory that a code of a list takes while the list is read or stored.
const BytesPerCode = 160

// ReadBytes estimates the memory that Read needs for a text.
func ReadBytes(text string) int64 {
	const bytesPerCell = 64
	lines := max(strings.Count(text, "\n"), strings.Count(text, "\r"))
	cells := strings.Count(text, ",") + strings.Count(text, ";") + strings.Count(text, "\t")
	return int64(min(lines, holdfast.CodesPerEventMax)*BytesPerCode + cells*bytesPerCell + 2*len(text))
}

// Read reads codes from the first column of a text or CSV file. heading is the number of a line that it skipped as the
// column's heading, or 0. A bad code gives a *LineError.
func Read(in io.Reader) (codes []string, heading int, err error) {
	lines, err := spreadsheet.NewReader(in)
	if err != nil {
		return nil, 0, err
	}
	seen := map[holdfast.AccessCode]int{}
	for first := true; ; first = false {
		row, err := lines.Read()
		if errors.Is(err, io.EOF) {
			return codes, heading, nil
		} else if err != nil {
			return nil, heading, err
		}
		code := row[0]
		n := lines.Line()
		problem := ""
		hash := eventspec.AccessCodeOf(code)
		switch {
		case first && codeHeading.MatchString(code):
			heading = n
			continue
		case Check(code) != nil:
			problem = Check(code).Error()
		case roundedNumber.MatchString(code):
			problem = "the spreadsheet has rounded this code like a number: format its column as text"
		case seen[hash] != 0:
			problem = fmt.Sprintf("the same code is in line %d", seen[hash])
		case len(codes) == holdfast.CodesPerEventMax:
			problem = fmt.Sprintf("more than %d codes", holdfast.CodesPerEventMax)
		}
		if problem != "" {
			return nil, heading, &LineError{n, problem}
		}
		seen[hash] = n
		codes = append(codes, strings.Clone(code))
	}
}

// TermsOf names the terms of one of the event's codes.
func TermsOf(e *view.Event, code holdfast.Code) organizer.CodeTerms {
	t := organizer.CodeTerms{UsesMax: code.UsesMax}
	if i := int(code.Phase); i > 0 && i <= len(e.Spec.Phases) {
		t.Phase = e.Spec.Phases[i-1].Name
	}
	if i := int(code.Allocation); i > 0 && i <= len(e.Spec.Allocations) {
		t.Allocation = e.Spec.Allocations[i-1].Name
	}
	if code.PriceType != 0 {
		t.PriceType = e.Layout.PriceType(code.PriceType)
	}
	return t
}

// Groups counts an event's codes by their terms, in the order of creation. The list is not nil.
func Groups(ctx context.Context, c *client.Client, e *view.Event) ([]organizer.CodeGroup, error) {
	groups := []organizer.CodeGroup{}
	for code, err := range conn.Items(ctx, c, e.EventRef, query.Codes, query.Range{}) {
		if err != nil {
			return nil, err
		}
		terms := TermsOf(e, code)
		i := slices.IndexFunc(groups, func(g organizer.CodeGroup) bool { return g.CodeTerms == terms })
		if i < 0 {
			i = len(groups)
			groups = append(groups, organizer.CodeGroup{CodeTerms: terms})
		}
		g := &groups[i]
		g.Codes++
		g.Uses += int(code.Uses)
		if code.Uses > 0 {
			g.Used++
		}
		if code.Revoked {
			g.Revoked++
		}
	}
	return groups, nil
}
