package eventcache

import (
	"html/template"
	"image"
	"strconv"

	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// This file draws the sections of a venue for the small map that every checkout shows.

// OutlineCornersMax limits the drawing of a whole venue.
const OutlineCornersMax = 1500

// VenueOutlines draws all sections of a plan, or nothing if they have more than OutlineCornersMax corners.
func VenueOutlines(plan *floorplan.Plan) template.HTML {
	corners := 0
	for _, section := range plan.Sections {
		corners += len(section.Outline)
	}
	if corners > OutlineCornersMax {
		return ""
	}
	return Outlines(plan, func(int) bool { return true })
}

// Outlines draws the chosen sections of a plan as one path element of SVG.
func Outlines(plan *floorplan.Plan, isChosen func(section int) bool) template.HTML {
	var path []byte
	for i, section := range plan.Sections {
		if isChosen(i) {
			path = AppendPolygon(path, section.Outline)
		}
	}
	return template.HTML(`<path d="` + string(path) + `"/>`) // path has only numbers and fixed letters
}

// AppendPolygon appends a polygon to the data of an SVG path.
func AppendPolygon(path []byte, corners []image.Point) []byte {
	if len(corners) == 0 {
		return path
	}
	path = append(path, 'M')
	for _, corner := range corners {
		path = append(strconv.AppendInt(path, int64(corner.X), 10), ' ')
		path = append(strconv.AppendInt(path, int64(corner.Y), 10), ' ')
	}
	return append(path, 'Z')
}
