package page

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Theme holds the shop's branding: name, logo, fonts and colours. Empty fields get their values from DefaultTheme. The
// visitor's device selects the light or the dark palette.
type Theme struct {
	// Name is the shop's name in the header of every page.
	Name string
	// LogoURL locates the logo shown next to the shop's name. It is an https URL, or a path on this server.
	LogoURL string `yaml:"logo_url"`
	// Fonts is a CSS font stack of fonts that are installed on the visitor's device. The pages load no fonts.
	Fonts string
	Light Palette
	Dark  Palette
	// Footer is the text at the bottom of every page, above the Links, such as the organizer's name and address.
	Footer string
	Links  []Link
}

// Palette holds colours as #rrggbb.
type Palette struct {
	Page     string // background of the page
	Surface  string // background of cards
	Text     string
	Muted    string // less important text
	Border   string // borders of buttons and form fields
	Accent   string // main buttons and links
	OnAccent string `yaml:"on_accent"` // text on Accent
	Good     string // success messages
	Warn     string // warnings
	Bad      string // errors
}

// DefaultTheme returns the values for the empty fields of a theme.
func DefaultTheme() Theme {
	return Theme{
		Name:  "holdfast",
		Fonts: `system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", "DejaVu Sans", sans-serif`,
		Light: Palette{
			Page: "#f6f5f1", Surface: "#ffffff", Text: "#1a1c22", Muted: "#595d68", Border: "#82868f",
			Accent: "#2f4bc0", OnAccent: "#ffffff", Good: "#17693d", Warn: "#865000", Bad: "#ab2430",
		},
		Dark: Palette{
			Page: "#111318", Surface: "#1b1e25", Text: "#eceef2", Muted: "#a9aeba", Border: "#767c8a",
			Accent: "#a3b6ff", OnAccent: "#10162e", Good: "#7fd3a0", Warn: "#f0bb6a", Bad: "#ff9c9c",
		},
	}
}

func (t Theme) withDefaults() Theme {
	d := DefaultTheme()
	t.Name, t.Fonts = cmp.Or(t.Name, d.Name), cmp.Or(t.Fonts, d.Fonts)
	for _, pair := range [][2]*Palette{{&t.Light, &d.Light}, {&t.Dark, &d.Dark}} {
		to, from := pair[0].fields(), pair[1].fields()
		for i := range to {
			*to[i].value = cmp.Or(*to[i].value, *from[i].value)
		}
	}
	return t
}

type paletteField struct {
	name  string // CSS variable name
	value *string
}

func (p *Palette) fields() []paletteField {
	return []paletteField{
		{"page", &p.Page}, {"surface", &p.Surface}, {"text", &p.Text}, {"muted", &p.Muted}, {"border", &p.Border},
		{"accent", &p.Accent}, {"on-accent", &p.OnAccent}, {"good", &p.Good}, {"warn", &p.Warn}, {"bad", &p.Bad},
	}
}

var (
	colour    = regexp.MustCompile(`^#[0-9a-fA-F]{6}$`)
	fontStack = regexp.MustCompile(`^[A-Za-z0-9 ,"'-]{1,200}$`)
)

// check validates the theme. Its values are copied into the style sheet, so only plain colours and font names are
// accepted: arbitrary CSS could leak data to other servers.
func (t Theme) check() error {
	if len(t.Name) > holdfast.NameBytesMax {
		return configError("theme.name", fmt.Sprintf("longer than %d bytes", holdfast.NameBytesMax))
	}
	if !fontStack.MatchString(t.Fonts) || strings.Count(t.Fonts, `"`)%2 != 0 || strings.Count(t.Fonts, `'`)%2 != 0 {
		return configError("theme.fonts", "a font stack has names, commas and closed quotes only")
	}
	if err := checkImage(t.LogoURL); err != nil {
		return err
	}
	for _, scheme := range []struct {
		name    string
		palette Palette
	}{{"light", t.Light}, {"dark", t.Dark}} {
		for _, f := range scheme.palette.fields() {
			if !colour.MatchString(*f.value) {
				return configError(
					"theme."+scheme.name+"."+f.name,
					fmt.Sprintf("%q is not a colour like #2f4bc0", *f.value),
				)
			}
		}
	}
	return checkContrast(t)
}

func checkImage(address string) error {
	if address == "" {
		return nil
	}
	u, err := url.Parse(address)
	ownPath := err == nil && u.Scheme == "" && u.Host == "" && strings.HasPrefix(address, "/") &&
		!strings.HasPrefix(address, "//")
	if err != nil || !ownPath && (u.Scheme != "https" || u.Host == "") || strings.ContainsAny(address, " ;,'\"") {
		return configError(
			"theme.logo_url",
			fmt.Sprintf("%q is neither an https address nor a path on this server", address),
		)
	}
	return nil
}

// css returns the theme as CSS variables. Themes cannot change the colours of price categories: these are chosen to be
// distinguishable by colour-blind people.
func (t Theme) css() string {
	var b strings.Builder
	fmt.Fprintf(&b, ":root{--fonts:%s;", t.Fonts)
	for _, f := range t.Light.fields() {
		fmt.Fprintf(&b, "--%s:%s;", f.name, *f.value)
	}
	b.WriteString("}\n@media (prefers-color-scheme:dark){:root{")
	for _, f := range t.Dark.fields() {
		fmt.Fprintf(&b, "--%s:%s;", f.name, *f.value)
	}
	b.WriteString("}}\n")
	return b.String()
}

func configError(field, why string) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "make the pages", Field: field, Message: why}
}
