package ordersearch

import (
	"hash/maphash"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/reference"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

// This file has the data structure of an Index: a bit-sliced signature file. Each order is a row. Every three bytes of its names
// and each of its keys set a few of the row's bits. The bits are stored by column, so a search reads only the columns of its own
// text, and tests 64 orders in one step. Unlike lists of orders by word, this finds parts of words, and a row is removed in
// constant time.

const (
	columnBits   = 9
	columns      = 1 << columnBits
	rowsPerGroup = 64
	// These set about a sixth of a typical row's bits.
	bitsPerTrigram = 2
	bitsPerKey     = 4
)

// seed differs between processes, so that nobody can choose names that pass every filter.
var seed = maphash.MakeSeed()

// An entry is what finds an order. The zero value is found by nothing.
type entry struct {
	people []foldedPerson
	keys   []key
}

// A key is the hash of a text that is searched for as a whole, such as a reference.
type key uint64

func keyOf(text string) key { return key(maphash.String(seed, strings.ToLower(text))) }

// rowOrNumberKey and labelKey are for the tokens of a seatQuery. The name of a section may be cut short.
func rowOrNumberKey(token string) key { return keyOf("\x00seat " + token) }
func labelKey(token string) key       { return keyOf("\x00label " + token[:min(len(token), 3)]) }

// entryMaker makes the entries of one event's orders.
type entryMaker struct {
	event  *view.Event
	labels *seatQuery
}

func newEntryMaker(e *view.Event) entryMaker { return entryMaker{e, newSeatQuery(e.Layout, "")} }

// entryOf must have a key for whatever parsedQuery.likenessOf compares, except for the texts of NeedsScan.
func (m entryMaker) entryOf(o *report.Order) entry {
	var keys []key
	add := func(text string) {
		if text != "" {
			keys = append(keys, keyOf(text))
		}
	}
	add(o.Payment)
	add(o.Code.String())
	add(o.PurchaseCode().String()) // the shard finds it only on the date on which the purchase began
	if o.Promo != (holdfast.PromoCode{}) {
		add(o.Promo.String())
	}
	for _, t := range o.Tickets {
		_, sellersID, _ := strings.Cut(t.Import.ID, ":")
		add(sellersID)
		for _, external := range o.ExternalCodes[t.Number] {
			add(external.Code)
		}
	}
	for _, e := range o.Entries {
		add(reference.Squeeze(e.Receipt))
	}
	for _, p := range o.Payments {
		add(p.Reference)
	}
	for _, r := range o.Refunds {
		add(r.Reference)
	}
	for _, seat := range o.Seats {
		keys = m.appendSeatKeys(keys, seat)
	}
	slices.Sort(keys)
	return entry{peopleOf(&m.event.Spec, o), slices.Clone(slices.Compact(keys))}
}

func (m entryMaker) appendSeatKeys(keys []key, seat holdfast.SeatIndex) []key {
	name, _ := m.event.Layout.SeatName(seat)
	if name.Row == "" {
		return keys
	}
	for _, token := range m.labels.tokensOf(name.Section) {
		keys = append(keys, labelKey(token))
	}
	for _, label := range []string{name.Row, name.Number} {
		tokens := m.labels.tokensOf(label)
		for i, token := range tokens {
			if i == len(tokens)-1 {
				keys = append(keys, rowOrNumberKey(token))
			} else {
				keys = append(keys, labelKey(token))
			}
		}
	}
	return keys
}

// A signature lists columns. A row that contains a text, or has a key, has a bit in each column of their signature.
type signature []uint16

func (s signature) with(hash uint64, bits int) signature {
	for range bits {
		s = append(s, uint16(hash%columns))
		hash >>= columnBits
	}
	return s
}

func (s signature) withKey(k key) signature { return s.with(uint64(k), bitsPerKey) }

func (s signature) withText(text string) signature {
	for ; len(text) >= 3; text = text[1:] {
		s = s.with(maphash.String(seed, text[:3]), bitsPerTrigram)
	}
	return s
}

// table has the rows of all events of an index. An event owns whole groups of rows.
type table struct {
	bits       [columns][]uint64 // by column, and then by group
	groups     []*[rowsPerGroup]entry
	freeGroups []int
	names      vocabulary
	scratch    signature
}

func (t *table) newGroup() int {
	if last := len(t.freeGroups) - 1; last >= 0 {
		group := t.freeGroups[last]
		t.freeGroups = t.freeGroups[:last]
		return group
	}
	for column := range t.bits {
		t.bits[column] = append(t.bits[column], 0)
	}
	t.groups = append(t.groups, new([rowsPerGroup]entry))
	return len(t.groups) - 1
}

func (t *table) freeGroup(group int) {
	for row := range rowsPerGroup {
		t.set(group, row, entry{})
	}
	t.freeGroups = append(t.freeGroups, group)
}

// set replaces a row. Nothing of its earlier entry stays in the table.
func (t *table) set(group, row int, next entry) {
	stored := &t.groups[group][row]
	for _, column := range t.signatureOf(stored) {
		t.bits[column][group] &^= 1 << row
	}
	for _, column := range t.signatureOf(&next) {
		t.bits[column][group] |= 1 << row
	}
	t.names.count(next.people, +1)
	t.names.count(stored.people, -1)
	*stored = next
}

// signatureOf returns a slice that is valid until the next call.
func (t *table) signatureOf(e *entry) signature {
	t.scratch = t.scratch[:0]
	for _, p := range e.people {
		t.scratch = t.scratch.withText(p.text)
	}
	for _, k := range e.keys {
		t.scratch = t.scratch.withKey(k)
	}
	return t.scratch
}

// rowsWith returns those rows of a group that have all bits of any of the signatures.
func (t *table) rowsWith(group int, signatures []signature) (rows uint64) {
	for _, s := range signatures {
		all := ^uint64(0)
		for _, column := range s {
			all &= t.bits[column][group]
			if all == 0 { // after three or four columns, in most groups
				break
			}
		}
		rows |= all
	}
	return rows
}

// vocabulary has each word of the names in a table once, so that a search finds those that resemble its own.
type vocabulary struct {
	words    []vocabularyWord
	position map[string]int
	version  int // rises with each new word
}

type vocabularyWord struct {
	outline
	sound key
	text  string
	uses  int
}

// count adds or removes the words of some people's names. Those with digits are references, which resemble no name.
func (v *vocabulary) count(people []foldedPerson, change int) {
	for _, p := range people {
		for field := range strings.FieldsSeq(p.name()) {
			if strings.ContainsFunc(field, unicode.IsDigit) {
				continue
			}
			v.countWord(field, change)
			for part := range strings.FieldsFuncSeq(field, isNoLetter) {
				if part != field {
					v.countWord(part, change)
				}
			}
		}
	}
}

func (v *vocabulary) countWord(text string, change int) {
	at, isKnown := v.position[text]
	if !isKnown {
		if v.position == nil {
			v.position = map[string]int{}
		}
		at = len(v.words)
		text = strings.Clone(text) // so that it does not keep the rest of its first owner's name
		v.words = append(v.words, vocabularyWord{outline: outlineOf(text), sound: keyOf(soundOf(text)), text: text})
		v.position[text] = at
		v.version++
	}
	if v.words[at].uses += change; v.words[at].uses > 0 {
		return
	}
	last := len(v.words) - 1
	v.words[at] = v.words[last]
	v.position[v.words[at].text] = at
	v.words = slices.Delete(v.words, last, last+1)
	delete(v.position, text)
}

// resembling returns the words that resemble w, and do not contain it.
func (v *vocabulary) resembling(w nameWord) (found []string) {
	own := outlineOf(w.folded)
	sound := keyOf(w.sound)
	for i := range v.words {
		other := &v.words[i]
		isAlike := other.sound == sound || own.mayBeMistyped(other.outline) && isMistyped(w.folded, other.text)
		if isAlike && !strings.Contains(other.text, w.folded) {
			found = append(found, other.text)
		}
	}
	return found
}
