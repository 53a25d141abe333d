package floorplan

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
)

// This file chooses a layout for the sections that have no positions: a bowl for a large venue, otherwise a theatre.

const (
	// A venue with this many seated sections and seats is drawn as a bowl.
	bowlSectionsMin = 12
	bowlSeatsMin    = 5000
	// concourse is the distance between the last row of a section and the first row of the one behind it.
	concourse = 110
	// In a theatre with more sections than this, they stand side by side whatever their names are.
	bandsMax = 6
)

func (p *Plan) arrange(sections []*Section) {
	var seated, standing []*Section
	seats := 0
	for _, s := range sections {
		for _, row := range s.Rows {
			seats += int(row.Seats)
		}
		if len(s.Rows) > 0 {
			seated = append(seated, s)
		} else {
			standing = append(standing, s)
		}
	}
	p.Schematic = len(seated) > 0 || p.Box.Empty()
	switch {
	case len(sections) == 0:
	case !p.Box.Empty(): // below what the event has drawn
		inBands(sections, Block{X: float64(p.Box.Min.X+p.Box.Max.X) / 2, Y: float64(p.Box.Max.Y + concourse)})
	case len(seated) >= bowlSectionsMin && seats >= bowlSeatsMin:
		p.asBowl(seated, standing)
	default:
		w := seatingPlanWidth(sections)
		inBands(sections, Block{Radius: 1.8 * w})
		p.Shapes = []Shape{{Text: "Stage", Area: rectangle(-0.25*w, -concourse-0.12*w, 0.25*w, -concourse)}}
	}
}

func rectangle(left, top, right, bottom float64) Area {
	return areaOf([]vector{{left, top}, {right, top}, {right, bottom}, {left, bottom}})
}

// size returns the width of a section, and the distance from its first row to its last.
func (s *Section) size() (w, depth float64) {
	if len(s.Rows) == 0 {
		w = min(max(25*math.Sqrt(float64(len(s.Places))), 400), 1500)
		return w, 0.4 * w
	}
	for i := range s.Rows {
		w = max(w, width(&s.Rows[i].Row))
	}
	return w, float64((len(s.Rows) - 1) * RowPitch)
}

// seatingPlanWidth returns the width at which the sections would fill a square.
func seatingPlanWidth(sections []*Section) float64 {
	widest := 400.0
	area := 0.0
	for _, s := range sections {
		w, depth := s.size()
		widest = max(widest, w)
		area = area + (w+gangway)*(depth+concourse)
	}
	return max(widest, math.Sqrt(area))
}

// frontToBack returns the rows in the order in which they stand. An event lists them from best to worst, so rows that
// have no positions go by their numbers, if they have numbers.
func (s *Section) frontToBack() []*Row {
	rows := make([]*Row, len(s.Rows))
	numbered := true
	for i := range s.Rows {
		_, err := strconv.Atoi(s.Rows[i].Label)
		rows[i] = &s.Rows[i]
		numbered = numbered && err == nil && len(s.Rows[i].Points) == 0
	}
	if numbered {
		slices.SortStableFunc(rows, func(a, b *Row) int { return number(a.Label) - number(b.Label) })
	}
	return rows
}

// number returns the number at the end of a name, or -1.
func number(name string) int {
	n, err := strconv.ParseInt(name[len(strings.TrimRight(name, "0123456789")):], 10, 32)
	if err != nil {
		return -1
	}
	return int(n)
}

// readName splits a name such as "Stalls left" into what its neighbours' names have too, and a side: -1 for left,
// 1 for right.
func readName(name string) (family string, side int) {
	level := ""
	for word := range strings.FieldsSeq(strings.ToLower(name)) {
		switch word {
		case "left", "links":
			side = -1
		case "right", "rechts":
			side = 1
		case "centre", "center", "mitte":
		case "front", "rear", "back", "lower", "upper", "vorn", "vorne", "hinten":
			level = word
		default:
			family = cmp.Or(family, strings.TrimRight(word, "0123456789"))
		}
	}
	return level + family, side
}

// inBands puts sections one behind the other, from the block front on. Sections with similar names, such as "Stalls
// left" and "Stalls right", stand side by side.
func inBands(sections []*Section, front Block) {
	many := len(sections) > bandsMax
	limit := 1.25 * seatingPlanWidth(sections)
	for len(sections) > 0 {
		family, _ := readName(sections[0].Name)
		n := 0
		total := 0.0
		deepest := 0.0
		for _, s := range sections {
			w, depth := s.size()
			own, _ := readName(s.Name)
			similar := own == family && (n < 3 || total+w <= limit)
			if n > 0 && !similar && !(many && total+w <= limit*0.6) {
				break
			}
			n = n + 1
			total = total + w + gangway
			deepest = max(deepest, depth)
		}
		band := slices.Clone(sections[:n])
		x := -total / 2
		slices.SortStableFunc(band, func(a, b *Section) int {
			_, first := readName(a.Name)
			_, second := readName(b.Name)
			return first - second
		})
		for _, s := range band {
			w, depth := s.size()
			block := front.shift(x + (w+gangway)/2)
			x += w + gangway
			if len(s.Rows) > 0 {
				s.place(s.frontToBack(), block.at)
				continue
			}
			edges := make([][]vector, 2)
			for i := range 9 {
				at := (w - SeatPitch) * (float64(i)/8 - 0.5)
				edges[0] = append(edges[0], block.at(at, 0))
				edges[1] = append(edges[1], block.at(at, depth))
			}
			s.Area = labelled(outline(edges), block.at(0, depth/2))
		}
		front.Y += deepest + concourse
		if front.Radius > 0 {
			front.Radius += deepest + concourse
		}
		sections = sections[n:]
	}
}

// rings divides the sections of a bowl into rings, from the inside out. Numbers such as 101 and 201 say the ring and the
// order in it.
func rings(sections []*Section) (all [][]*Section) {
	if !slices.ContainsFunc(sections, func(s *Section) bool { return number(s.Name) < 0 }) {
		slices.SortStableFunc(sections, func(a, b *Section) int { return number(a.Name) - number(b.Name) })
		for i, s := range sections {
			if i == 0 || number(s.Name)/100 != number(sections[i-1].Name)/100 {
				all = append(all, nil)
			}
			all[len(all)-1] = append(all[len(all)-1], s)
		}
		if number(sections[0].Name) >= 100 && len(all) > 1 {
			return all
		}
	}
	// Each ring has room for a third of the first ring's sections more than the one before.
	n := max(int(math.Round(math.Sqrt(float64(len(sections))/16))), 1)
	all = nil
	for left := n*3 + n*(n-1)/2; len(sections) > 0; {
		share := 3 + len(all)
		count := max(len(sections)*share/max(left, share), 1)
		all = append(all, sections[:count])
		sections = sections[count:]
		left = left - share
	}
	return all
}

// asBowl puts the seated sections on rings, each of two straight sides and two half circles, and the others inside.
func (p *Plan) asBowl(seated, standing []*Section) {
	const straight = 0.45 // half the length of a straight side, in radii of the first ring
	all := rings(seated)
	inner := 600.0
	needs := make([]float64, len(all))
	behind := make([]float64, len(all)+1)
	for i, ring := range all {
		for _, s := range ring {
			w, depth := s.size()
			needs[i] = needs[i] + w + gangway
			behind[i+1] = max(behind[i+1], behind[i]+depth+concourse)
		}
		inner = max(inner, (needs[i]-2*math.Pi*behind[i])/(4*straight+2*math.Pi))
	}
	half := straight * inner
	for i, ring := range all {
		radius := inner + behind[i]
		from := 0.0
		spread := (4*half + 2*math.Pi*radius) / needs[i]
		for _, s := range ring {
			w, _ := s.size()
			mid := from + (w+gangway)*spread/2
			s.place(s.frontToBack(), func(x, depth float64) vector {
				return onRing(half, radius, mid+x*min(spread, 1.4), depth)
			})
			from += (w + gangway) * spread
		}
	}
	x := 0.65 * inner
	top := -half - 0.55*inner
	bottom := half + 0.55*inner
	if len(standing) == 0 {
		p.Shapes = []Shape{{Text: "Field", Area: rectangle(-x, top, x, bottom)}}
		return
	}
	p.Shapes = []Shape{{Text: "Stage", Area: rectangle(-0.6*x, top, 0.6*x, top+0.35*inner)}}
	top += 0.35 * inner
	total := 0.0
	for _, s := range standing {
		total += math.Sqrt(float64(len(s.Places)))
	}
	perRoot := (bottom - top) / total
	for _, s := range standing {
		depth := perRoot * math.Sqrt(float64(len(s.Places)))
		s.Area = rectangle(-x, top+min(gangway, depth/4), x, top+depth)
		top = top + depth
	}
}

// onRing returns the point that is depth outside of a ring, and distance along it, anticlockwise from the top.
func onRing(half, radius, distance, depth float64) vector {
	quarter := math.Pi / 2 * radius
	side := 1.0
	if distance > 2*quarter+2*half {
		distance = distance - 2*quarter - 2*half
		side = -1
	}
	onStraight := min(max(distance-quarter, 0), 2*half)
	sin, cos := math.Sincos((distance - onStraight) / radius)
	return vector{-(radius + depth) * sin, onStraight - half - (radius+depth)*cos}.scale(side)
}
