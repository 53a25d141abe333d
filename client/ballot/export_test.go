package ballot

import (
	"bytes"
	"encoding/json"
	"math"
)

// The limits, for comparison with the shard's.
const (
	EntriesMax = entriesMax
	DatesMax   = datesMax
	TicketsMax = ticketsMax
	ChoicesMax = choicesMax
)

// A Rule is one part of the allocation, with a way to switch it off.
type Rule struct {
	Name    string
	seal    func(*seal)
	date    func(*date)
	seat    func(*seat)
	request func(*request)
}

// Rules lists the parts that a test must reach.
var Rules = []Rule{
	{Name: "no_orphans", date: func(d *date) { d.NoOrphans = false }},
	{Name: "per_order", date: func(d *date) { d.PerOrder = ticketsMax }},
	{Name: "wheelchairs_per_order", date: func(d *date) { d.WheelchairsPerOrder = ticketsMax }},
	{Name: "day_reserved", date: func(d *date) { clear(d.DayReserved) }},
	{Name: "day_room", date: func(d *date) {
		for i := range d.DayRoom {
			d.DayRoom[i] = math.MaxInt32
		}
	}},
	{Name: "until_taken", date: func(d *date) {
		for _, t := range d.Tiers {
			t.Prices[0].UntilTaken = 0
		}
	}},
	{Name: "price_types.per_order", date: func(d *date) {
		for i := range d.PriceTypes {
			d.PriceTypes[i].PerOrder = 0
		}
	}},
	{Name: "tiers.per_order", date: func(d *date) {
		for i := range d.Tiers {
			d.Tiers[i].PerOrder = 0
		}
	}},
	{Name: "network_limits", seal: func(s *seal) { s.NetworkLimits = nil }},
	{Name: "aisle", seat: func(s *seat) { s.Aisle = false }},
	{Name: "free", seat: func(s *seat) { s.Free = true }},
	{Name: "allocation", seat: func(s *seat) { s.Allocation = 0 }},
	{Name: "excluded", request: func(r *request) { r.Excluded = false }},
	{Name: "price_max_minor", request: func(r *request) { r.Wish.PriceMaxMinor = 0 }},
	{Name: "terms.pool", request: eachTerms(func(t *terms) { t.Pool = 0 })},
	{Name: "terms.price_type", request: eachTerms(func(t *terms) { t.PriceType = 0 })},
	{Name: "terms that are null", request: func(r *request) {
		for i := range r.Terms {
			if r.Terms[i] == nil {
				r.Terms[i] = &terms{}
			}
		}
	}},
}

func eachTerms(change func(*terms)) func(*request) {
	return func(r *request) {
		for _, t := range r.Terms {
			if t != nil {
				change(t)
			}
		}
	}
}

// Decides reports whether a valid record would have other awards without the rule.
func (rule Rule) Decides(record []byte) bool {
	in := newReader(bytes.NewReader(record))
	s, _ := readSealed(in)
	if rule.seal != nil {
		rule.seal(&s.seal)
	}
	for _, d := range s.dates {
		rule.switchOff(d)
	}
	for _, e := range s.entries {
		if rule.request != nil {
			rule.request(e.request)
		}
	}
	seed, _ := s.readSeed(in)
	s.shuffle(seed)
	return s.checkAwards(in, &Report{}) != nil
}

func (rule Rule) switchOff(d *date) {
	if rule.date != nil {
		rule.date(d)
	}
	if rule.seat == nil {
		return
	}
	for i := range d.Sections {
		for j := range d.Sections[i].Rows {
			r := &d.Sections[i].Rows[j]
			for k := range r.seats {
				rule.seat(&r.seats[k])
			}
			r.count()
		}
		d.Sections[i].count()
	}
	d.count()
}

// WithAwards replaces all that follows the draw line of a record with its true awards, as a thorough forger would.
func WithAwards(record []byte) ([]byte, error) {
	in := newReader(bytes.NewReader(record))
	s, err := readSealed(in)
	if err != nil {
		return nil, err
	}
	seed, err := s.readSeed(in)
	if err != nil {
		return nil, err
	}
	s.shuffle(seed)
	out := bytes.NewBuffer(bytes.Join(bytes.SplitAfterN(record, []byte("\n"), in.line+1)[:in.line], nil))
	for i, e := range s.entries {
		if d, places := s.allocate(e.request); d != nil {
			if err := json.NewEncoder(out).Encode(map[string]*award{"award": newAward(i+1, e.id, d, places)}); err != nil {
				return nil, err
			}
		}
	}
	return out.Bytes(), nil
}
