package page

import (
	"fmt"
	"math"
	"strconv"
)

// Minimum contrasts of WCAG 2.1 AA: 4.5 for text (1.4.3), 3 for the edges of controls (1.4.11).
const (
	textContrastMin = 4.5
	edgeContrastMin = 3.0
)

// contrastPair is a foreground and a background colour that the style sheet uses together.
type contrastPair struct {
	foreground, background string // CSS variable names
	minContrast            float64
}

var contrastPairs = []contrastPair{
	{"text", "page", textContrastMin},
	{"text", "surface", textContrastMin},
	{"muted", "page", textContrastMin},
	{"muted", "surface", textContrastMin},
	{
		"accent",
		"page",
		textContrastMin,
	},
	{"accent", "surface", textContrastMin},
	{"on-accent", "accent", textContrastMin},
	{"good", "surface", textContrastMin},
	{"warn", "surface", textContrastMin},
	{"bad", "surface", textContrastMin},
	{"good", "page", textContrastMin},
	{"warn", "page", textContrastMin},
	{"bad", "page", textContrastMin},
	{"border", "page", edgeContrastMin},
	{"border", "surface", edgeContrastMin},
}

// checkContrast refuses a theme with text or controls that are hard to see.
func checkContrast(t Theme) error {
	for _, scheme := range []struct {
		name    string
		palette Palette
	}{{"light", t.Light}, {"dark", t.Dark}} {
		colours := map[string]string{}
		for _, f := range scheme.palette.fields() {
			colours[f.name] = *f.value
		}
		for _, pair := range contrastPairs {
			if got := contrast(colours[pair.foreground], colours[pair.background]); got < pair.minContrast {
				return configError(
					"theme."+scheme.name+"."+pair.foreground,
					fmt.Sprintf(
						"%s on %s has a contrast of %.2f; WCAG AA requires at least %.1f",
						colours[pair.foreground],
						colours[pair.background],
						got,
						pair.minContrast,
					),
				)
			}
		}
	}
	return nil
}

// contrast is the contrast ratio of two colours as WCAG defines it, from 1 to 21.
func contrast(a, b string) float64 {
	la, lb := luminance(a), luminance(b)
	return (max(la, lb) + 0.05) / (min(la, lb) + 0.05)
}

// luminance is the relative luminance of a colour #rrggbb as WCAG defines it.
func luminance(c string) float64 {
	linear := func(hex string) float64 {
		n, _ := strconv.ParseUint(hex, 16, 8) // cannot fail: Theme.check has validated the colour
		v := float64(n) / 255
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	return 0.2126*linear(c[1:3]) + 0.7152*linear(c[3:5]) + 0.0722*linear(c[5:7])
}
