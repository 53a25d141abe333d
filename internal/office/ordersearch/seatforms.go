package ordersearch

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file reads a seat or a row in the forms that callers use: "C12", "row c seat 12", "Stalls C-12". A search may fit
// the seats of several sections. Changes use Layout.FindSeats instead, which refuses that.

// A seatQuery is a search text, read as a section, a row and a number, in this order.
type seatQuery struct {
	layout            *eventspec.Layout
	tokens            []string
	saysRow, saysSeat bool
	labels            map[string][]string // the tokens of the labels seen so far
}

const (
	inSection = iota + 1
	inRow
	inNumber
)

var (
	seatToken = regexp.MustCompile(`\pL+|\d+`)
	// seatKeywords says what follows a word.
	seatKeywords = map[string]int{"section": inSection, "block": inSection, "row": inRow, "reihe": inRow,
		"seat": inNumber, "number": inNumber, "platz": inNumber, "sitz": inNumber}
)

func newSeatQuery(layout *eventspec.Layout, text string) *seatQuery {
	var parts [inNumber + 1][]string
	part := inSection
	for _, token := range seatToken.FindAllString(foldForSearch(text), -1) {
		switch {
		case seatKeywords[token] != 0:
			part = seatKeywords[token]
		case len(token) > 3 && token[0] > '9' && len(parts[part]) > 0: // "seat 12, row C, Stalls"
			parts[inSection] = append(parts[inSection], token)
		default:
			parts[part] = append(parts[part], strings.TrimLeft(token, "0"))
		}
	}
	return &seatQuery{layout: layout, tokens: slices.Concat(parts[:]...), saysRow: parts[inRow] != nil,
		saysSeat: parts[inNumber] != nil, labels: map[string][]string{}}
}

func (q *seatQuery) tokensOf(label string) []string {
	tokens, known := q.labels[label]
	if !known {
		tokens = newSeatQuery(nil, label).tokens
		q.labels[label] = tokens
	}
	return tokens
}

func (q *seatQuery) matches(seat holdfast.SeatIndex) bool {
	name, _ := q.layout.SeatName(seat)
	if name.Row == "" {
		return false
	}
	section := q.tokensOf(name.Section)
	row := q.tokensOf(name.Row)
	number := q.tokensOf(name.Number)
	inSection := func(tokens []string) bool {
		return !slices.ContainsFunc(tokens, func(token string) bool {
			return !slices.ContainsFunc(section, func(word string) bool {
				return word == token || len(token) > 2 && token[0] > '9' && strings.HasPrefix(word, token)
			})
		})
	}
	if rest, ok := cutSuffix(q.tokens, number); ok {
		if before, ok := cutSuffix(rest, row); ok && inSection(before) || q.saysSeat && !q.saysRow && inSection(rest) {
			return true
		}
	}
	before, ok := cutSuffix(q.tokens, row)
	return ok && !q.saysSeat && (q.saysRow || len(before) > 0) && inSection(before)
}

func cutSuffix(tokens, suffix []string) (rest []string, found bool) {
	at := len(tokens) - len(suffix)
	if len(suffix) == 0 || at < 0 || !slices.Equal(tokens[at:], suffix) {
		return nil, false
	}
	return tokens[:at], true
}
