package brand

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/image/colornames"

	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file derives readable colours from any brand colour.

// Colour is an sRGB colour.
type Colour [3]uint8

var (
	white = Colour{255, 255, 255}
	black = Colour{}
	// Text in an accent colour is readable on grounds that are at least as light, or as dark, as these.
	lightGround = Colour{0xe6, 0xe6, 0xe6}
	darkGround  = Colour{0x30, 0x34, 0x3e}
	// DefaultColour is for emails without a brand colour. It is that of the pages' style sheet.
	DefaultColour = Colour{0x4f, 0x46, 0xe5}
)

// textContrastMin is what WCAG 2.1 AA requires for text (1.4.3).
const textContrastMin = 4.5

var rgbFunction = regexp.MustCompile(`^rgb\((\d+)[, ]+(\d+)[, ]+(\d+)\)$`)

// ParseColour reads a colour in the forms #2f4bc0, 2F4BC0, #24c and rgb(47, 75, 192), or a name of CSS such as teal.
func ParseColour(text string) (c Colour, ok bool) {
	text = strings.ToLower(strings.TrimSpace(text))
	if named, ok := colornames.Map[text]; ok {
		return Colour{named.R, named.G, named.B}, true
	}
	base := 16
	hex := strings.TrimPrefix(text, "#")
	var parts []string
	switch m := rgbFunction.FindStringSubmatch(text); {
	case m != nil:
		base = 10
		parts = m[1:]
	case len(hex) == 3:
		parts = []string{hex[:1] + hex[:1], hex[1:2] + hex[1:2], hex[2:] + hex[2:]}
	case len(hex) == 6:
		parts = []string{hex[:2], hex[2:4], hex[4:]}
	}
	for i, part := range parts {
		n, err := strconv.ParseUint(part, base, 8)
		if err != nil {
			return Colour{}, false
		}
		c[i] = uint8(n)
	}
	return c, parts != nil
}

// String returns the colour as #rrggbb.
func (c Colour) String() string { return fmt.Sprintf("#%x", c[:]) }

// Luminance returns the relative luminance as WCAG 2.1 defines it, from 0 to 1.
func (c Colour) Luminance() float64 {
	linear := func(channel uint8) float64 {
		v := float64(channel) / 255
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	return 0.2126*linear(c[0]) + 0.7152*linear(c[1]) + 0.0722*linear(c[2])
}

// Contrast returns the contrast ratio of two colours as WCAG 2.1 defines it, from 1 to 21.
func Contrast(a, b Colour) float64 {
	la := a.Luminance()
	lb := b.Luminance()
	return (max(la, lb) + 0.05) / (min(la, lb) + 0.05)
}

// mix returns the colour with some percent of another.
func (c Colour) mix(other Colour, percent int) (mixed Colour) {
	for i := range mixed {
		mixed[i] = uint8((int(c[i])*(100-percent) + int(other[i])*percent) / 100)
	}
	return mixed
}

// against mixes in as little black or white as gives the colour a contrast on a ground. Mixing keeps the hue.
func (c Colour) against(ground Colour, contrast float64) Colour {
	end := ground.ink()
	for percent := range 100 {
		if mixed := c.mix(end, percent); Contrast(mixed, ground) >= contrast {
			return mixed
		}
	}
	return end
}

// ink returns the colour for text on c. One of white and black always has a contrast of 4.58 or more.
func (c Colour) ink() Colour {
	if Contrast(white, c) >= textContrastMin {
		return white
	}
	return black
}

// Palette has the colours that a brand colour gives on a light or a dark page.
type Palette struct {
	Brand, OnBrand   Colour // main buttons and their text; Brand differs only if it would vanish in the page
	Accent, OnAccent Colour // links and marks, which are readable as text
}

// Palette derives the colours for a light or a dark page.
func (c Colour) Palette(dark bool) Palette {
	p := Palette{Brand: c.against(white, 1.2), Accent: c.against(lightGround, textContrastMin)}
	if dark {
		p = Palette{Brand: c.against(darkGround, 2), Accent: c.against(darkGround, textContrastMin+1)}
	}
	p.OnBrand = p.Brand.ink()
	p.OnAccent = p.Accent.ink()
	return p
}

// variables returns the colour's Palette as variables of CSS.
func (c Colour) variables(dark bool) string {
	p := c.Palette(dark)
	washAlpha := 0x1a
	if dark {
		washAlpha = 0x2e
	}
	return fmt.Sprintf("--brand:%s;--on-brand:%s;--accent:%s;--on-accent:%s;--wash:%s%x;",
		p.Brand, p.OnBrand, p.Accent, p.OnAccent, p.Brand, washAlpha)
}

// Plate returns the colour to put behind a logo on a light or a dark page, or "" if it needs none.
func Plate(ink organization.Ink, dark bool) string {
	switch {
	case dark && ink == organization.DarkInk:
		return "#ffffff"
	case !dark && ink == organization.LightInk:
		return "#1a1c22"
	}
	return ""
}

// stylePath returns the path of a look's style sheet, or "" if it needs none. The name says all that the sheet contains,
// so that any frontend can serve it and any cache can keep it.
func stylePath(colour string, ink organization.Ink) string {
	if c, ok := ParseColour(colour); ok {
		return fmt.Sprintf("/static/brand.%x.%d.css", c[:], ink)
	} else if ink != organization.AnyInk {
		return fmt.Sprintf("/static/brand.none.%d.css", ink)
	}
	return ""
}

var styleName = regexp.MustCompile(`^brand\.([0-9a-f]{6}|none)\.([012])(?:\.([0-9a-f]{6}))?\.css$`)

// StyleSheet returns the file of this name below /static/, or nil if the name is not that of a Look.StyleURL.
func StyleSheet(name string) []byte {
	m := styleName.FindStringSubmatch(name)
	if m == nil {
		return nil
	}
	variables := func(dark bool) string {
		css := eventColours(m[1], m[3], dark)
		if plate := Plate(organization.Ink(m[2][0]-'0'), dark); plate != "" {
			return css + "--logo-plate:" + plate
		}
		return css + "--logo-plate:transparent"
	}
	return fmt.Appendf(nil, ":root{%s}\n@media screen and (prefers-color-scheme:dark){:root{%s}}\n",
		variables(false), variables(true))
}
