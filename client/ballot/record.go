package ballot

// This file has the lines of a record, and reads those up to the seal.

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"slices"
)

const (
	format      = 3
	digestBytes = sha256.Size
	// sharedRequestsMax is how many different requests are remembered. The popular ones are among the first.
	sharedRequestsMax = 1 << 17
)

// Limits of what this package reads. They are repeated in docs/reference/ballot-record.md.
const (
	lineBytesMax = 64 << 20
	datesMax     = 1 << 15
	seatsMax     = 1 << 25 // of all dates together
	entriesMax   = 5_000_000
	sealedMax    = 4 << 30 // bytes of the dates and of the requests, which stay in memory
	ticketsMax   = 64      // of one wish
	choicesMax   = 8       // sections, ticket types, or dates in one wish
	timeMsMax    = 1 << 47 // in the year 6429
)

type header struct {
	Format      int     `json:"format"`
	Show        string  `json:"show"`
	Phase       string  `json:"phase"`
	OpensMs     int64   `json:"opens_ms"`
	ClosesMs    int64   `json:"closes_ms"`
	DrawDelayMs uint32  `json:"draw_delay_ms"`
	Beacon      *beacon `json:"beacon"`

	AbandonedBefore uint32 `json:"abandoned_before"`
}

type wish struct {
	Count         uint8     `json:"count,omitzero"`
	Wheelchairs   uint8     `json:"wheelchairs,omitzero"`
	AllowSplit    bool      `json:"allow_split,omitzero"`
	PriceMaxMinor int64     `json:"price_max_minor,omitzero"`
	Sections      []string  `json:"sections,omitempty"`
	OrAnywhere    bool      `json:"or_anywhere,omitzero"`
	Tickets       []tickets `json:"tickets,omitempty"`
	Dates         []uint32  `json:"dates,omitempty"`
	OrAnyDate     bool      `json:"or_any_date,omitzero"`
}

type tickets struct {
	Section string `json:"section"`
	Count   uint8  `json:"count"`
}

func (w *wish) ticketCount() int {
	count := int(w.Count)
	for _, t := range w.Tickets {
		count += int(t.Count)
	}
	return count
}

// String returns the same JSON for equal wishes.
func (w *wish) String() string {
	text, _ := json.Marshal(w) // these types cannot fail
	return string(text)
}

type terms struct {
	Pool       uint16 `json:"pool"`
	PriceType  uint16 `json:"price_type"`
	Allocation uint16 `json:"allocation"`
}

// A request is an entry's line without its id. Entries whose lines agree may share one.
type request struct {
	Wish     wish     `json:"wish"`
	Terms    []*terms `json:"terms"`
	Network  uint32   `json:"network"`
	Excluded bool     `json:"excluded"`
	Banned   bool     `json:"banned"`

	failedAt int // the value of sealed.version when it last got no seats
}

type entryID [16]byte

type entry struct {
	*request
	id   entryID
	line int
}

type seal struct {
	AtMs          int64  `json:"at_ms"`
	Entries       int    `json:"entries"`
	Networks      uint32 `json:"networks"`
	NetworkLimits []int  `json:"network_limits"`
	Banned        int    `json:"banned"`
	Round         uint64 `json:"round"`
}

type award struct {
	Position int    `json:"position"`
	Entry    string `json:"entry"`
	Event    uint32 `json:"event"`
	Seats    []int  `json:"seats"`
}

// sealed is a record up to its seal. The draw then shuffles its entries and takes the seats of its dates.
type sealed struct {
	ballot  header
	dates   []*date
	entries []entry
	seal    seal
	digest  []byte

	crowds map[uint32]uint32     // the entries of each crowded network
	won    map[networkOnDate]int // the tickets that each has won so far
	banned int

	keptBytes int64 // see sealedMax
	version   int   // 1 and the number of awards so far
}

type networkOnDate struct{ network, event uint32 }

func readSealed(in *reader) (*sealed, error) {
	s := &sealed{version: 1, crowds: map[uint32]uint32{}, won: map[networkOnDate]int{}}
	for _, read := range []func(*reader) error{s.readHeader, s.readDates, s.readEntries, s.readSeal} {
		if err := read(in); err != nil {
			return nil, err
		}
	}
	s.digest = in.hash.Sum(nil)
	return s, nil
}

func isTime(ms int64) bool { return -timeMsMax <= ms && ms <= timeMsMax }

func (s *sealed) readHeader(in *reader) error {
	h := &s.ballot
	err := in.read("ballot", h)
	switch {
	case (h.Format < 1 || h.Format > format) && (err == nil || h.Format != 0): // a later format may have unknown fields
		return in.fail("ballot.format", "it is %d, and this program knows 1 to %d", h.Format, format)
	case err != nil:
		return err
	case !isTime(h.ClosesMs) || h.ClosesMs <= h.OpensMs:
		return in.fail("ballot.closes_ms", "it is not a time after opens_ms")
	case h.Beacon != nil:
		return h.Beacon.check(in)
	}
	return nil
}

// keep counts the last line as one that stays in memory.
func (s *sealed) keep(in *reader, kind string) error {
	s.keptBytes += int64(len(in.text))
	if s.keptBytes > sealedMax {
		return in.fail(kind, "the dates and the wishes have more than %d bytes", int64(sealedMax))
	}
	return nil
}

func (s *sealed) readDates(in *reader) error {
	seatsLeft := seatsMax
	for in.nextIs("date") {
		d := &date{index: len(s.dates)}
		switch err := in.read("date", d); {
		case err != nil:
			return err
		case d.index == datesMax:
			return in.fail("date", "there are more than %d", datesMax)
		case d.index > 0 && d.Event <= s.dates[d.index-1].Event:
			return in.fail("date.event", "%d is not above that of the date before", d.Event)
		}
		if err := s.keep(in, "date"); err != nil {
			return err
		}
		if err := d.build(in, &seatsLeft); err != nil {
			return err
		}
		s.dates = append(s.dates, d)
	}
	return nil
}

func (s *sealed) readEntries(in *reader) error {
	requests := map[string]*request{}
	seen := map[entryID]struct{}{}
	for in.nextIs("entry") {
		body, err := in.next("entry")
		if err != nil {
			return err
		}
		e := entry{line: in.line}
		quoted, rest, _ := bytes.Cut(body, []byte(`",`))
		id, isQuoted := bytes.CutPrefix(quoted, []byte(`"`))
		if !isQuoted || !decodeHex(e.id[:], string(id)) {
			return in.fail("entry", "expected 16 bytes in hex, and then a wish")
		}
		if _, isRepeated := seen[e.id]; isRepeated {
			return in.fail("entry", "an earlier line has %s too", id)
		}
		if len(s.entries) == entriesMax {
			return in.fail("entry", "there are more than %d", entriesMax)
		}
		seen[e.id] = struct{}{}
		e.request = requests[string(rest)]
		if e.request == nil {
			if e.request, err = s.parseRequest(in, rest); err != nil {
				return err
			}
			if len(requests) < sharedRequestsMax {
				requests[string(rest)] = e.request
			}
		}
		s.entries = append(s.entries, e)
		if e.Network != 0 {
			s.crowds[e.Network]++
		}
		if e.Banned {
			s.banned++
		}
	}
	return nil
}

// parseRequest decodes the fields that follow an entry's id.
func (s *sealed) parseRequest(in *reader, fields []byte) (*request, error) {
	r := &request{}
	if err := in.decode("entry", slices.Concat([]byte("{"), fields, []byte("}")), r); err != nil {
		return nil, err
	}
	w := &r.Wish
	count := w.ticketCount()
	switch {
	case max(len(w.Sections), len(w.Tickets), len(w.Dates)) > choicesMax:
		return nil, in.fail("entry.wish", "a list has more than %d elements", choicesMax)
	case count < 1 || count > ticketsMax:
		return nil, in.fail("entry.wish.count", "%d is not from 1 to %d", count, ticketsMax)
	case len(w.Tickets) > 0 && w.Count > 0:
		return nil, in.fail("entry.wish.tickets", "the wish has a count too")
	case w.Wheelchairs > w.Count:
		return nil, in.fail("entry.wish.wheelchairs", "they are more than count")
	case w.PriceMaxMinor < 0:
		return nil, in.fail("entry.wish.price_max_minor", "it is negative")
	case r.Banned && !r.Excluded, r.Excluded && r.Network != 0:
		return nil, in.fail("entry.excluded", "a banned entry is excluded, and an excluded one has no network")
	case len(r.Terms) > 0 && len(r.Terms) != len(s.dates):
		return nil, in.fail("entry.terms", "there are %d for %d dates", len(r.Terms), len(s.dates))
	}
	for i, t := range r.Terms {
		if t != nil && int(t.PriceType) >= len(s.dates[i].PriceTypes) {
			return nil, in.fail("entry.terms.price_type", "date %d has no type %d", s.dates[i].Event, t.PriceType)
		}
	}
	return r, s.keep(in, "entry")
}

func (s *sealed) readSeal(in *reader) error {
	switch err := in.read("seal", &s.seal); {
	case err != nil:
		return err
	case s.seal.Entries != len(s.entries):
		return in.fail("seal.entries", "it is %d, but the record has %d", s.seal.Entries, len(s.entries))
	case s.seal.Banned != s.banned:
		return in.fail("seal.banned", "it is %d, but the record has %d", s.seal.Banned, s.banned)
	case int(s.seal.Networks) < len(s.crowds) || int(s.seal.Networks) > len(s.entries):
		return in.fail("seal.networks", "it is %d, but %d entries name %d", s.seal.Networks, len(s.entries), len(s.crowds))
	case !isTime(s.seal.AtMs) || s.seal.AtMs < s.ballot.ClosesMs:
		return in.fail("seal.at_ms", "it is not a time from the close on")
	}
	if !slices.Equal(s.seal.NetworkLimits, s.networkLimits()) {
		return in.fail("seal.network_limits", "they are not those that follow from the seats and the wishes")
	}
	if want := s.ballot.Beacon.roundAfter(s.seal.AtMs + int64(s.ballot.DrawDelayMs)); s.seal.Round != want {
		return in.fail("seal.round", "it is %d, but %d follows from the time of the seal", s.seal.Round, want)
	}
	return nil
}
