package page

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file draws the overview map of a venue. If the seats have coordinates, the map shows the actual layout.
// Otherwise each section is a block on an arc around the stage, with the first sections nearest to the stage.
const (
	venueWidth     = 900.0
	arcRadius      = 1000.0 // radius of the first arc; large, so that the blocks are nearly upright
	arcHalfWidth   = 430.0  // half the width of an arc
	blockDepth     = 128.0
	blockGap       = 14.0
	stageFar       = 94.0 // distance from the far edge of the stage to the first arc
	stageNear      = 34.0 // distance from the near edge of the stage to the first arc
	stageHalfAngle = 0.2  // half the angle of the stage, in radians
	mapSectionsMax = 60   // above this many sections, the page lists them without a map
	blockNameRunes = 44   // character budget shared by the section names on one arc
)

// Venue is the overview map that shows a venue's sections.
type Venue struct {
	Width, Height  int
	Stage          string // SVG path
	StageX, StageY int
	Shapes         []VenueShape
	// Areas are the shapes other than sections, such as the stage. They are set only if the seats have coordinates.
	Areas []VenueArea
	// Edge and Inside are the stroke widths of a section's border and of its fill. The section's path runs through the
	// centres of its outer seats, so only a wide stroke covers them. Both are 0 if the seats have no coordinates.
	Edge, Inside int
}

// VenueArea is a shape other than a section, such as the stage.
type VenueArea struct {
	Text, Path string
	X, Y       int
}

// VenueShape is one section in the overview.
type VenueShape struct {
	Section            Section
	Name               string // shortened to fit
	Small              bool   // the name needs a smaller font to fit
	Large              bool   // the name has room for a larger font on a phone
	Path               string
	X, Y, NameY, NoteY int
}

// venueMap lays out the overview map of a venue. It returns nil if there are no sections, or more than mapSectionsMax.
func venueMap(sections []Section, shapes []Shape) *Venue {
	if len(sections) == 0 || len(sections) > mapSectionsMax {
		return nil
	}
	if v := venueFromPlan(sections, shapes); v != nil {
		return v
	}
	perArc := 3
	if len(sections) > 12 {
		perArc = 5
	}
	arcs := (len(sections) + perArc - 1) / perArc
	// centre is the y coordinate of the arcs' common centre, chosen so that the stage starts 8 units below the top
	// edge.
	centre := 8 - (arcRadius-stageFar)*math.Cos(stageHalfAngle)
	v := &Venue{Width: venueWidth, StageX: venueWidth / 2, StageY: int(centre+arcRadius-(stageFar+stageNear)/2) + 9}
	v.Stage = sector(centre, arcRadius-stageFar, arcRadius-stageNear, -stageHalfAngle, stageHalfAngle)
	for i, s := range sections {
		arc := i / perArc
		inArc := min(perArc, len(sections)-arc*perArc)
		inner := arcRadius + float64(arc)*(blockDepth+blockGap)
		half := math.Asin(arcHalfWidth / (inner + blockDepth))
		width := 2 * half / float64(inArc)
		from := -half + float64(i%perArc)*width
		gap := blockGap / 2 / inner
		middle, radius := from+width/2, inner+blockDepth/2
		x, y := venueWidth/2+radius*math.Sin(middle), centre+radius*math.Cos(middle)
		maxRunes, small := blockNameRunes/inArc, false
		if small = utf8.RuneCountInString(s.Name) > maxRunes; small {
			maxRunes = maxRunes * 8 / 5
		}
		v.Shapes = append(v.Shapes, VenueShape{Section: s, Name: shorten(s.Name, maxRunes), Small: small,
			Path: sector(centre, inner, inner+blockDepth, from+gap, from+width-gap),
			X:    int(x), Y: int(y), NameY: int(y) - 4, NoteY: int(y) + 32})
	}
	v.Height = int(centre+arcRadius+float64(arcs)*(blockDepth+blockGap)) + 4
	return v
}

// venueFromPlan builds the overview map from seat coordinates, or returns nil if some seats have none. A
// general-admission section has no seats to draw, so it appears on the map only if one of the shapes has its name.
func venueFromPlan(sections []Section, shapes []Shape) *Venue {
	var outlines [][]Point
	var drawnSections []Section
	areas := slices.Clone(shapes)
	for _, s := range sections {
		outline := s.Outline
		if at := slices.IndexFunc(areas, func(a Shape) bool { return a.Text == s.Name }); s.General && at >= 0 {
			outline = areas[at].Points
			areas = slices.Delete(areas, at, at+1)
		}
		if len(outline) == 0 && !s.General {
			return nil
		}
		if len(outline) > 0 {
			outlines, drawnSections = append(outlines, outline), append(drawnSections, s)
		}
	}
	if len(outlines) == 0 {
		return nil
	}
	all := slices.Concat(outlines...)
	for _, a := range areas {
		all = append(all, a.Points...)
	}
	const seat = 250 // width of a seat in the drawing
	low, high := bounds(all)
	scale := venueWidth / float64(high.X-low.X+2*seat)
	v := &Venue{
		Width:  venueWidth,
		Height: int(float64(high.Y-low.Y+2*seat) * scale),
		Edge:   int(1.1*seat*scale) + 4,
		Inside: int(1.1 * seat * scale),
	}
	place := func(p Point) (x, y float64) { return float64(p.X-low.X+seat) * scale, float64(p.Y-low.Y+seat) * scale }
	path := func(points []Point) string {
		var b strings.Builder
		for i, p := range points {
			x, y := place(p)
			fmt.Fprintf(&b, "%c%.0f %.0f", "ML"[min(i, 1)], x, y)
		}
		return b.String() + "Z"
	}
	middle := func(points []Point) (x, y, width int) {
		low, high := bounds(points)
		left, top := place(low)
		right, bottom := place(high)
		return int(left+right) / 2, int(top+bottom) / 2, int(right - left + seat*scale)
	}
	for _, a := range areas {
		x, y, _ := middle(a.Points)
		v.Areas = append(v.Areas, VenueArea{Text: a.Text, Path: path(a.Points), X: x, Y: y + 9})
	}
	if len(areas) == 0 {
		v.Areas = []VenueArea{{}} // the template draws a default stage if Areas is empty; prevent that
	}
	for i, outline := range outlines {
		x, y, width := middle(outline)
		maxRunes, small := width/16, false
		if small = utf8.RuneCountInString(drawnSections[i].Name) > maxRunes; small {
			maxRunes = max(width/10, 3)
		}
		v.Shapes = append(
			v.Shapes,
			VenueShape{
				Section: drawnSections[i],
				Name:    shorten(drawnSections[i].Name, maxRunes),
				Small:   small,
				Large:   24*utf8.RuneCountInString(drawnSections[i].Name) < width && width > 300,
				Path:    path(outline),
				X:       x,
				Y:       y,
				NameY:   y - 4,
				NoteY:   y + 24,
			},
		)
	}
	return v
}

func bounds(points []Point) (low, high Point) {
	low, high = points[0], points[0]
	for _, p := range points {
		low, high = Point{min(low.X, p.X), min(low.Y, p.Y)}, Point{max(high.X, p.X), max(high.Y, p.Y)}
	}
	return low, high
}

// sector returns the SVG path of a ring segment between two radii and two angles. Angles are in radians, measured from
// straight down.
func sector(centre, inner, outer, from, to float64) string {
	at := func(r, angle float64) string {
		return fmt.Sprintf("%.1f %.1f", venueWidth/2+r*math.Sin(angle), centre+r*math.Cos(angle))
	}
	return fmt.Sprintf("M%sA%.0f %.0f 0 0 0 %sL%sA%.0f %.0f 0 0 1 %sZ",
		at(inner, from), inner, inner, at(inner, to), at(outer, to), outer, outer, at(outer, from))
}

func shorten(name string, runes int) string {
	if utf8.RuneCountInString(name) <= runes {
		return name
	}
	return string([]rune(name)[:runes-1]) + "…"
}
