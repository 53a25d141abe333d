package brand

import "strings"

// This file derives the colours of an event's pages from the main colour of its poster.

const (
	// Below this chroma, a poster counts as black and white.
	posterChromaMin = 16
	// The contrast of white text on a banner. A dark page has a darker one, which does not dazzle.
	bannerContrast     = 9
	darkBannerContrast = 12
	// A dark poster gets a banner as dark as itself, up to this contrast.
	bannerContrastMax = 14
)

var (
	charcoal = Colour{0x26, 0x28, 0x30}
	darkPage = Colour{0x0c, 0x0d, 0x12}
)

// WithPoster returns the look of an event whose poster has this main colour. Only its StyleURL differs.
func (look *Look) WithPoster(poster Colour) *Look {
	own := *look
	sheet := look.StyleURL
	if sheet == "" {
		sheet = "/static/brand.none.0.css"
	}
	own.StyleURL = strings.TrimSuffix(sheet, "css") + poster.String()[1:] + ".css"
	return &own
}

// vivid returns a colour of the same hue that is neither dull nor glaring. ok is false for a grey, which has no hue.
func (c Colour) vivid() (_ Colour, ok bool) {
	high := int(max(c[0], c[1], c[2]))
	chroma := high - int(min(c[0], c[1], c[2]))
	if chroma < posterChromaMin {
		return c, false
	}
	const value = 215
	saturation := min(max(100*chroma/high, 70), 88) // in percent
	var out Colour
	for i, channel := range c {
		out[i] = uint8(value - value*saturation*(high-int(channel))/(100*chroma))
	}
	// White text looks better than black on all but the lightest hues, which would turn brown.
	if Contrast(out, white) >= 1.7 {
		out = out.against(white, textContrastMin)
	}
	return out, true
}

// banner returns the ground of an event's heading, the waiting room and the head of a ticket, whose text is white.
// original is the colour from which c was derived.
func (c Colour) banner(original Colour, dark bool) Colour {
	least := float64(bannerContrast)
	if dark {
		least = darkBannerContrast
	}
	return c.against(white, min(max(Contrast(original, white), least), bannerContrastMax))
}

// page returns the ground of a page, with a trace of the colour.
func (c Colour) page(dark bool) Colour {
	if dark {
		return darkPage.mix(c, 4)
	}
	return white.mix(c, 5)
}

// eventColours returns the CSS variables for an organizer's colour and a poster's. Each is in hex, or no colour.
// Buttons and links keep a colour that the organizer has chosen.
func eventColours(organizer, poster string, dark bool) (css string) {
	buttons, hasButtons := ParseColour(organizer)
	main, hasPoster := ParseColour(poster)
	vivid, hasHue := main.vivid()
	switch {
	case hasHue:
		css = "--banner:" + vivid.banner(main, dark).String() + ";--page:" + vivid.page(dark).String() + ";"
	case hasPoster:
		css = "--banner:" + charcoal.String() + ";"
	case hasButtons:
		css = "--banner:" + buttons.banner(buttons, dark).String() + ";"
	}
	switch {
	case hasButtons:
		return css + buttons.variables(dark)
	case hasHue:
		return css + vivid.variables(dark)
	}
	return css
}
