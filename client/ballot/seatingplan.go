package ballot

// This file turns a date's line into seats, and keeps track of those that are free.

import (
	"cmp"
	"slices"
)

type date struct {
	Event               uint32      `json:"event"`
	Name                string      `json:"name"`
	Currency            string      `json:"currency"`
	PerOrder            int         `json:"per_order"`
	NoOrphans           bool        `json:"no_orphans"`
	AccessiblePool      uint16      `json:"accessible_pool"`
	WheelchairsPerOrder int         `json:"wheelchairs_per_order"`
	DayRoom             []int       `json:"day_room"`
	DayReserved         []int       `json:"day_reserved"`
	PriceTypes          []priceType `json:"price_types"`
	Tiers               []tier      `json:"tiers"`
	Sections            []section   `json:"sections"`

	index    int             // among the record's dates
	anywhere area            // all sections together
	named    map[string]area // each section alone
}

type priceType struct {
	Name     string `json:"name"`
	PerOrder int    `json:"per_order"`
}

type tier struct {
	Name     string      `json:"name"`
	Taken    uint32      `json:"taken"`
	PerOrder int         `json:"per_order"`
	Days     []int       `json:"days"`
	Prices   []priceStep `json:"prices"`
}

type priceStep struct {
	UntilTaken uint32  `json:"until_taken"`
	Minor      []int64 `json:"minor"`
}

type section struct {
	Name     string `json:"name"`
	Standing bool   `json:"standing"`
	Rows     []row  `json:"rows"`

	stock stock
}

type row struct {
	Label string `json:"label"`
	First uint32 `json:"first"`
	Runs  []run  `json:"runs"`

	section *section
	seats   []seat
	stock   stock
}

type run struct {
	Seats uint32 `json:"seats"`
	seat
}

type seat struct {
	class
	Allocation uint16 `json:"allocation"`
	Free       bool   `json:"free"` // false while it is picked, too
	Wheelchair bool   `json:"wheelchair"`
	Aisle      bool   `json:"aisle"` // before this seat
}

// A class is what the seats of a stretch agree in.
type class struct {
	Pool uint16 `json:"pool"`
	Tier uint16 `json:"tier"`
}

// An area is one section, or all of them.
type area struct {
	seated, standing []*section
	stock            *stock // of its seated sections
}

// A place is one seat of a row.
type place struct {
	row   *row
	index int
}

func (p place) seat() *seat { return &p.row.seats[p.index] }
func (p place) number() int { return int(p.row.First) + p.index }

func (p place) name(d *date) Seat {
	s := p.row.section
	return Seat{Date: d.Name, Section: s.Name, Standing: s.Standing, Row: p.row.Label, Place: p.index + 1, Number: p.number()}
}

// A stock has, for each class with free seats, the most that are side by side. It only lets a search skip rows, sections and
// seating plans. It is not updated for seats that are picked but not yet awarded, so it can promise too much.
type stock []classStock

type classStock struct {
	class
	longest int
}

func (s *stock) add(more ...classStock) {
	for _, m := range more {
		if i := slices.IndexFunc(*s, func(c classStock) bool { return c.class == m.class }); i >= 0 {
			(*s)[i].longest = max((*s)[i].longest, m.longest)
		} else {
			*s = append(*s, m)
		}
	}
}

// continues reports whether seat i is in the stretch of the seat before it.
func (r *row) continues(i int) bool {
	return i > 0 && !r.seats[i].Aisle && r.seats[i].class == r.seats[i-1].class
}

func (r *row) count() {
	r.stock = r.stock[:0]
	length := 0
	for i, s := range r.seats {
		if !s.Free || !r.continues(i) {
			length = 0
		}
		if s.Free {
			length++
			r.stock.add(classStock{s.class, length})
		}
	}
}

func (s *section) count() {
	s.stock = s.stock[:0]
	for i := range s.Rows {
		s.stock.add(s.Rows[i].stock...)
	}
}

func (d *date) count() {
	all := d.anywhere.stock
	*all = (*all)[:0]
	for _, s := range d.anywhere.seated {
		all.add(s.stock...)
	}
}

// build checks a date that was just decoded, and lays out its seats. It subtracts them from seatsLeft.
func (d *date) build(in *reader, seatsLeft *int) error {
	if err := d.checkTiers(in); err != nil {
		return err
	}
	d.anywhere.stock = new(stock)
	d.named = map[string]area{}
	var rows []*row
	for i := range d.Sections {
		s := &d.Sections[i]
		if _, isRepeated := d.named[s.Name]; isRepeated {
			return in.fail("date.sections.name", "two sections are called %.40q", s.Name)
		}
		for j := range s.Rows {
			r := &s.Rows[j]
			if j > 0 && r.First < s.Rows[j-1].First {
				return in.fail("date.sections.rows.first", "%d is below that of the row before", r.First)
			}
			r.section = s
			if err := d.buildRow(in, r, seatsLeft); err != nil {
				return err
			}
			rows = append(rows, r)
		}
		s.count()
		if s.Standing {
			d.named[s.Name] = area{standing: []*section{s}, stock: new(stock)}
			d.anywhere.standing = append(d.anywhere.standing, s)
		} else {
			d.named[s.Name] = area{seated: []*section{s}, stock: &s.stock}
			d.anywhere.seated = append(d.anywhere.seated, s)
		}
	}
	d.count()
	slices.SortStableFunc(rows, func(a, b *row) int { return cmp.Compare(a.First, b.First) })
	for i := 1; i < len(rows); i++ {
		if int(rows[i].First) < int(rows[i-1].First)+len(rows[i-1].seats) {
			return in.fail("date.sections.rows.first", "two rows have seat %d", rows[i].First)
		}
	}
	return nil
}

func (d *date) checkTiers(in *reader) error {
	if len(d.PriceTypes) == 0 {
		return in.fail("date.price_types", "there is none")
	}
	if d.DayReserved == nil { // format 1
		d.DayReserved = make([]int, len(d.DayRoom))
	}
	isNoDay := func(day int) bool { return day < 0 || day >= min(len(d.DayRoom), len(d.DayReserved)) }
	lacksPrices := func(p priceStep) bool { return len(p.Minor) != len(d.PriceTypes) }
	for _, t := range d.Tiers {
		switch {
		case slices.ContainsFunc(t.Days, isNoDay):
			return in.fail("date.tiers.days", "tier %.40q uses a day that day_room or day_reserved lacks", t.Name)
		case len(t.Prices) == 0 || t.Prices[len(t.Prices)-1].UntilTaken != 0:
			return in.fail("date.tiers.prices", "those of tier %.40q must end with one without until_taken", t.Name)
		case slices.ContainsFunc(t.Prices, lacksPrices):
			return in.fail("date.tiers.prices.minor", "tier %.40q needs one for each price type", t.Name)
		}
	}
	return nil
}

func (d *date) buildRow(in *reader, r *row, seatsLeft *int) error {
	for _, run := range r.Runs {
		switch {
		case run.Seats == 0 || int64(run.Seats) > int64(*seatsLeft):
			return in.fail("date.sections.rows.runs.seats", "a run has none, or all dates have more than %d", seatsMax)
		case int(run.Tier) >= len(d.Tiers):
			return in.fail("date.sections.rows.runs.tier", "there is no tier %d", run.Tier)
		}
		*seatsLeft -= int(run.Seats)
		r.seats = slices.Grow(r.seats, int(run.Seats))
		for range run.Seats {
			r.seats = append(r.seats, run.seat)
			run.Aisle = false
		}
	}
	r.Runs = nil
	r.count()
	return nil
}

// take makes picked seats an award.
func (d *date) take(places []place) {
	for i, p := range places {
		t := &d.Tiers[p.seat().Tier]
		t.Taken++
		for _, day := range t.Days {
			d.DayRoom[day]--
			if p.seat().Pool != 0 {
				d.DayReserved[day]--
			}
		}
		if i == 0 || p.row != places[i-1].row {
			p.row.count()
			p.row.section.count()
		}
	}
	d.count()
}
