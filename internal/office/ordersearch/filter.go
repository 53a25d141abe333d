package ordersearch

import (
	"context"
	"errors"
	"iter"
	"math/bits"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/reference"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
)

// This file searches with an Index.

// A Filter selects the orders of an index that may match one search text. It is for one goroutine.
type Filter struct {
	// OnlyExact leaves out the orders that are only similar. The caller may set it at any time.
	OnlyExact bool

	index *Index
	text  string
	// withoutAddresses leaves out the orders that fit only by an email address.
	withoutAddresses bool
	words            []nameWord
	// An order may match if it has all keys of any of keySets, or all of the words.
	keySets        [][]key
	keySignatures  []signature
	spellings      []spellings // of each word
	vocabularySeen int         // the version for which spellings is complete, or -1
}

// spellings are the texts of which a name must contain one to match a word. The exact ones come first.
type spellings struct {
	texts      []string
	signatures []signature
	exact      int
}

// Filter prepares a search for a text, which must not be empty.
func (x *Index) Filter(text string) (*Filter, error) {
	text = strings.TrimSpace(text)
	if err := checkLength(text); err != nil {
		return nil, err
	}
	f := &Filter{index: x, text: text, words: nameWords(text), vocabularySeen: -1}
	whole := append(ticketcode.ExternalReadings(text), text, promoIn(text).String())
	for _, receipt := range reference.In(text) {
		whole = append(whole, receipt.Key)
	}
	if code := KeysOf(text).Code; code != 0 {
		whole = append(whole, code.String())
	}
	slices.Sort(whole)
	for _, reading := range slices.Compact(whole) {
		f.keySets = append(f.keySets, []key{keyOf(reading)})
	}
	f.keySets = append(f.keySets, seatKeySets(newSeatQuery(nil, text))...)
	for _, keys := range f.keySets {
		var s signature
		for _, k := range keys {
			s = s.withKey(k)
		}
		f.keySignatures = append(f.keySignatures, s)
	}
	return f, nil
}

// seatKeySets returns the keys that an order has if one of its seats matches. The last token is a row or a number. If it is a
// number, any of the others may be the row.
func seatKeySets(q *seatQuery) (sets [][]key) {
	last := len(q.tokens) - 1
	if last < 0 || last == 0 && !q.saysRow && !q.saysSeat {
		return nil
	}
	for row := max(last-seatNumberTokensMax, 0); row <= last; row++ {
		keys := make([]key, len(q.tokens))
		for i, token := range q.tokens {
			keys[i] = labelKey(token)
			if i == row || i == last {
				keys[i] = rowOrNumberKey(token)
			}
		}
		sets = append(sets, keys)
	}
	return sets
}

// seatNumberTokensMax allows for a seat such as 12a.
const seatNumberTokensMax = 2

// signatureBitsMax is enough to rule out nearly all rows. More bits would cost more time than they save.
const signatureBitsMax = 3 * bitsPerTrigram

func (s *spellings) add(text string) {
	if slices.Contains(s.texts, text) {
		return
	}
	all := signature(nil).withText(text)
	if len(all) > signatureBitsMax && len(s.texts) > 0 {
		all = slices.Concat(all[:bitsPerTrigram], all[len(all)-signatureBitsMax+bitsPerTrigram:])
	}
	s.texts = append(s.texts, text)
	s.signatures = append(s.signatures, all)
}

// spell needs Index.mu.
func (f *Filter) spell() {
	names := &f.index.table.names
	if f.vocabularySeen == names.version {
		return
	}
	f.vocabularySeen = names.version
	f.spellings = make([]spellings, len(f.words))
	for i, w := range f.words {
		s := &f.spellings[i]
		s.add(w.folded)
		s.add(w.spelledOut)
		s.exact = len(s.texts)
		if strings.Contains(w.folded, "@") {
			s.add("") // any address may be the one that was meant
		} else if w.sound != "" {
			for _, other := range names.resembling(w) {
				s.add(other)
			}
		}
	}
}

// used returns how many of a word's spellings count.
func (f *Filter) used(s *spellings) int {
	if f.OnlyExact {
		return s.exact
	}
	return len(s.texts)
}

// rowsIn returns the rows of a group that are worth comparing.
func (f *Filter) rowsIn(group int) uint64 {
	t := &f.index.table
	named := ^uint64(0)
	for i := 0; i < len(f.spellings) && named != 0; i++ {
		s := &f.spellings[i]
		named &= t.rowsWith(group, s.signatures[:f.used(s)])
	}
	return named | t.rowsWith(group, f.keySignatures)
}

func (f *Filter) accepts(e *entry) bool {
	lacks := func(k key) bool { return !slices.Contains(e.keys, k) }
	hasAll := func(keys []key) bool { return !slices.ContainsFunc(keys, lacks) }
	return slices.ContainsFunc(f.keySets, hasAll) || slices.ContainsFunc(e.people, f.acceptsPerson)
}

func (f *Filter) acceptsPerson(p foldedPerson) bool {
	if f.withoutAddresses {
		p = foldedPerson{p.name() + " " + p.text[p.mailEnd:], p.nameEnd, p.nameEnd + 1}
	}
	isPart := func(text string) bool { return strings.Contains(p.text, text) }
	for i := range f.spellings {
		if s := &f.spellings[i]; !slices.ContainsFunc(s.texts[:f.used(s)], isPart) {
			return false
		}
	}
	return p.likenessTo(f.words) != unlike
}

// positions returns the first orders of an event, from a position on, that may match. It needs Index.mu.
func (f *Filter) positions(e *indexedEvent, from uint32, limit int) (found []uint32) {
	f.spell()
	for i := int(from / rowsPerGroup); i < len(e.groups) && len(found) < limit; i++ {
		for rows := f.rowsIn(e.groups[i]); rows != 0 && len(found) < limit; rows &= rows - 1 {
			row := bits.TrailingZeros64(rows)
			if position := uint32(i*rowsPerGroup + row); position >= from && f.accepts(&f.index.table.groups[e.groups[i]][row]) {
				found = append(found, position)
			}
		}
	}
	for position := range e.changed { // they have changed since the search began
		if position >= from {
			found = append(found, position)
		}
	}
	slices.Sort(found)
	return found[:min(len(found), limit)]
}

// batches returns all positions from one on, up to size at a time.
func (f *Filter) batches(e *indexedEvent, from uint32, size int) iter.Seq[[]uint32] {
	return func(yield func([]uint32) bool) {
		for {
			f.index.mu.Lock()
			positions := f.positions(e, from, size)
			f.index.mu.Unlock()
			if len(positions) == 0 || !yield(positions) || len(positions) < size {
				return
			}
			from = positions[len(positions)-1] + 1
		}
	}
}

// Examine says what a search of an event would come to: whether it may find anything, and how many orders it must read first.
func (f *Filter) Examine(event query.EventWithOrders) (mayMatch bool, unread int) {
	x := f.index
	x.mu.Lock()
	defer x.mu.Unlock()
	switch e := x.events[event.ID]; {
	case e == nil:
		return true, event.Orders
	case !e.isLoaded:
		return true, max(event.Orders-int(e.loaded), 1)
	case len(e.changed) > 0:
		return true, len(e.changed)
	default:
		return len(f.positions(e, 0, 1)) > 0, 0
	}
}

// ordersAtOnce is a page of results, and one more.
const ordersAtOnce = 51

// filterFor returns nil if the text is empty or too long, or if there is no index that is up to date.
func (f Finder) filterFor(ctx context.Context, text string) *Filter {
	if f.OpenIndex == nil || text == "" {
		return nil
	}
	index, err := f.OpenIndex(ctx)
	if err != nil {
		return nil
	}
	filter, _ := index.Filter(text) // a scan reports what is wrong with the text
	return filter
}

// isIndexed reports whether SearchIndex finds all orders of the event that a scan for a text would.
func (f Finder) isIndexed(ctx context.Context, text string) bool {
	if seats, _ := f.Event.Layout.FindSeats(text); len(seats) > 0 || NeedsScan(text) {
		return false
	}
	isAccessCode, err := f.IsAccessCode(ctx, text)
	return err == nil && !isAccessCode
}

// SearchIndex is Search for the text of a filter, except for what LookUp finds and for the texts of NeedsScan. Once the event is in
// the index, it reads only the orders that it returns, up to atOnce at a time.
func (f Finder) SearchIndex(ctx context.Context, filter *Filter, atOnce int) iter.Seq2[Match, error] {
	x := filter.index
	atOnce = min(atOnce, query.FeedOrdersMax)
	return func(yield func(Match, error) bool) {
		e, err := x.update(ctx, f)
		if errors.Is(err, errNotIndexed) {
			f.OpenIndex = nil
			f.Search(ctx, filter.text)(yield)
			return
		} else if err != nil {
			yield(Match{}, err)
			return
		}
		q := f.interpret(filter.text)
		var from uint32
		if !f.isFirstPage() {
			from = f.After.Position + 1
		}
		for positions := range filter.batches(e, from, atOnce) {
			orders, err := f.ordersAt(ctx, positions)
			if err != nil {
				yield(Match{}, err)
				return
			}
			for _, o := range orders {
				if fits := q.likenessOf(&f.Event.Spec, &o); fits != unlike && !yield(Match{o, fits == similar}, nil) {
					return
				}
			}
		}
	}
}

// scannedPattern matches the ids that programmers search for, a part of an order's id, and seats in the form Stalls/C/12.
var scannedPattern = regexp.MustCompile(`(?i)^(buyer|contact|code|eff|pi|ord)_|^[0-9a-f]{6,32}$|/`)

// NeedsScan reports whether Search may find orders by a text that SearchIndex does not.
func NeedsScan(text string) bool { return scannedPattern.MatchString(strings.TrimSpace(text)) }

// IsAccessCode reports whether a text is an access code of an event. Only Search finds its orders.
func (f Finder) IsAccessCode(ctx context.Context, text string) (bool, error) {
	_, err := conn.Ask(ctx, f.Client, f.Event.EventRef, query.Code, query.CodeRequest{Code: accessCodeIn(strings.TrimSpace(text))})
	if errors.Is(err, holdfast.NotFound) {
		return false, nil
	}
	return err == nil, err
}

// EventsOfReceipts returns the events that have issued the receipts or invoices whose numbers are in a text.
func EventsOfReceipts(text string) (events []holdfast.EventID) {
	for _, r := range reference.In(text) {
		events = append(events, r.Event)
	}
	return events
}
