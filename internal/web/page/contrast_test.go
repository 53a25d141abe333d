package page

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

func lookOf(colour string) *brand.Look {
	return brand.New(brand.Theme{Colour: colour}, organization.Public{}).Look(locale.English)
}

// TestContrast checks the default colours, and those that are hardest to read as a brand's and as a poster's.
func TestContrast(t *testing.T) {
	p := newPages(t, Config{})
	wantReadable(t, p, lookOf(""))
	for _, name := range []string{"yellow", "white", "black", "navy", "gray", "blue", "red", "lime", "cyan"} {
		colour, _ := brand.ParseColour(name)
		wantReadable(t, p, lookOf(name))
		wantReadable(t, p, lookOf("").WithPoster(colour))
	}
}

func TestContrastWithAnyPosterAndBrand(t *testing.T) {
	p := newPages(t, Config{})
	anyColour := rapid.Map(rapid.SliceOfN(rapid.Byte(), 3, 3), func(rgb []byte) brand.Colour { return brand.Colour(rgb) })
	soak.Check(t, func(t *rapid.T) {
		for range 5 {
			poster := anyColour.Draw(t, "poster")
			wantReadable(t, p, lookOf("").WithPoster(poster))
			wantReadable(t, p, lookOf(anyColour.Draw(t, "brand").String()).WithPoster(poster))
		}
	})
}

var (
	colourVariable = regexp.MustCompile(`--([a-z0-9-]+): ?(#[0-9a-f]{6})\b`)
	rootRules      = regexp.MustCompile(`(prefers-color-scheme: ?dark\)\s*\{\s*)?:root ?\{[^}]*`)
)

// coloursOf returns the variables that the pages' style sheet and that of a look set, for a light or a dark page.
func coloursOf(p *Pages, look *brand.Look, dark bool) map[string]brand.Colour {
	a := p.assets[locale.English]
	css := string(a.served[strings.TrimPrefix(a.urls["style.css"], staticPath)].Plain)
	css += string(brand.StyleSheet(strings.TrimPrefix(look.StyleURL, staticPath)))
	colours := map[string]brand.Colour{"white": {255, 255, 255}}
	for _, rule := range rootRules.FindAllStringSubmatch(css, -1) {
		if isForDark := rule[1] != ""; dark || !isForDark {
			for _, m := range colourVariable.FindAllStringSubmatch(rule[0], -1) {
				colours[m[1]], _ = brand.ParseColour(m[2])
			}
		}
	}
	return colours
}

// wantReadable checks the colours of a look against WCAG 2.1 AA: 4.5 for text (1.4.3), and 3 for the edges of controls
// (1.4.11).
func wantReadable(t rapid.TB, p *Pages, look *brand.Look) {
	t.Helper()
	if look.StyleURL != "" && brand.StyleSheet(strings.TrimPrefix(look.StyleURL, staticPath)) == nil {
		t.Fatalf("there is no style sheet %s", look.StyleURL)
	}
	for _, dark := range []bool{false, true} {
		colours := coloursOf(p, look, dark)
		need := func(least float64, name string, grounds ...string) {
			for _, ground := range grounds {
				a, known := colours[name]
				b, knownToo := colours[ground]
				if c := brand.Contrast(a, b); c < least || !known || !knownToo {
					t.Errorf("%q, dark: %t: %s (%s, set: %t) on %s (%s, set: %t) has a contrast of %.2f, want %v",
						look.StyleURL, dark, name, a, known, ground, b, knownToo, c, least)
				}
			}
		}
		for _, name := range []string{"text", "muted", "accent", "good", "warn", "bad"} {
			need(4.5, name, "page", "surface")
		}
		need(4.5, "on-accent", "accent")
		need(4.5, "on-brand", "brand")
		need(4.5, "white", "banner")
		need(3, "border", "page", "surface")
		for i := range tierColours {
			need(4.5, "on-tier", fmt.Sprint("t", i))
			need(3, fmt.Sprint("t", i), "page", "surface")
		}
	}
}
