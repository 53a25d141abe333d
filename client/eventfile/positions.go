package eventfile

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Positions are those of a row's seats. A file has them as a list of points, or as one text like the points of SVG:
// "0,100 25,102". A stadium is read many times faster in that form.
type Positions []Point

// MarshalYAML writes the ends of a straight row as a list, and other rows as a text.
func (p Positions) MarshalYAML() (any, error) {
	if len(p) <= 2 {
		return []Point(p), nil
	}
	var text []byte
	for _, point := range p {
		text = strconv.AppendFloat(append(text, ' '), point[0], 'f', -1, 64)
		text = strconv.AppendFloat(append(text, ','), point[1], 'f', -1, 64)
	}
	return string(text[1:]), nil
}

// UnmarshalYAML accepts both forms.
func (p *Positions) UnmarshalYAML(n *yaml.Node) (err error) {
	if n.Kind != yaml.ScalarNode {
		return n.Decode((*[]Point)(p))
	}
	*p, err = parsePositions(n.Value)
	return err
}

func parsePositions(text string) (all Positions, _ error) {
	for pair := range strings.FieldsSeq(text) {
		left, right, _ := strings.Cut(pair, ",")
		x, errX := strconv.ParseFloat(left, 64)
		y, errY := strconv.ParseFloat(right, 64)
		if errX != nil || errY != nil || math.IsNaN(x+y) {
			return nil, fmt.Errorf("%.30q is not a position like 25,102.5", pair)
		}
		all = append(all, Point{x, y})
	}
	return all, nil
}
