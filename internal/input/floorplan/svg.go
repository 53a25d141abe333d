package floorplan

import (
	"fmt"
	"image"
	"unicode/utf8"
)

// Path returns a polygon as the data of an SVG path.
func Path(polygon []image.Point) string {
	path := []byte("M")
	for _, p := range polygon {
		path = fmt.Appendf(path, " %d %d", p.X, p.Y)
	}
	return string(path) + "z"
}

// FontSize returns the size at which a text fits into the area, or 0 if it would be too small to read when the whole
// plan is shown.
func (p *Plan) FontSize(a Area, text string) int {
	largest := max(max(p.Box.Dx(), p.Box.Dy())/36, 12)
	// A letter is about 0.65 of the font's size wide.
	size := min(largest, a.Room.Y*4/5, a.Room.X*3/2/(utf8.RuneCountInString(text)+1))
	if size*3 < largest {
		return 0
	}
	return size
}
