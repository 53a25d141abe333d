package page

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
	"sync"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/web/page/compiled"
)

//go:embed templates
var templateFiles embed.FS

// Config sets the design and the default language of the shop's pages.
type Config struct {
	// Theme is the look of views that set none.
	Theme brand.Theme
	// Locale is the default language for views that do not set one. nil means English.
	Locale *locale.Locale
	// StaticSuffix is white space that is appended to every static file. Tests use it to imitate another build, whose
	// files have other hashes.
	StaticSuffix string
	// TestMode marks every page as that of a shop in which no money moves.
	TestMode bool
}

// Pages renders the pages of the shop. Its methods may be called concurrently.
type Pages struct {
	site     *brand.Brand
	testMode bool
	locale   *locale.Locale
	assets   map[*locale.Locale]*assets
	pages    map[*locale.Locale]map[string]pageTemplate

	brandSheets *cache.Cache[string, *inlineFile] // by brand.Look.StyleURL
}

// pageTemplate is a *compiled.Template, or its stricter form in a test.
type pageTemplate interface {
	Execute(b *bytes.Buffer, data any) error
}

// pageNames lists the pages. Each has a template of the same name.
var pageNames = []string{
	"list", "show", "event", "queue", "wish", "seats", "ticketlist", "checkout", "expired", "order", "change-ticket", "accept", "holder",
	"renewal", "other-dates",
	"payment-link", "bank-transfer", "voucher-shop",
	"verify", "change", "change-review", "games",
	"waitlist", "ballot", "find", "my-tickets", "draw", "confirm", "error",
}

// New parses the templates. If the theme is invalid, the error names the field.
func New(c Config) (*Pages, error) {
	if err := c.Theme.Check(); err != nil {
		return nil, err
	}
	parse := parseStandard
	if c.StaticSuffix != "" {
		parse = func() (*Pages, error) { return parseAll(c.StaticSuffix) }
	}
	parsed, err := parse()
	if err != nil {
		return nil, err
	}
	return &Pages{
		site:     brand.New(c.Theme, organization.Public{}),
		testMode: c.TestMode,
		locale:   cmp.Or(c.Locale, locale.English),
		assets:   parsed.assets,
		pages:    parsed.pages,

		brandSheets: new(cache.Cache[string, *inlineFile]),
	}, nil
}

// parseStandard parses once for all shops. Tests start hundreds of them.
var parseStandard = sync.OnceValues(func() (*Pages, error) { return parseAll("") })

// parseAll fills in the assets and templates of every language. They never change afterwards.
func parseAll(suffix string) (*Pages, error) {
	p := &Pages{assets: map[*locale.Locale]*assets{}, pages: map[*locale.Locale]map[string]pageTemplate{}}
	served := map[string]asset{}
	for _, l := range locale.All {
		a, err := newAssets(suffix, l, served)
		if err != nil {
			return nil, err
		}
		p.assets[l] = a
		if p.pages[l], err = parseTemplates(l, a); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// parseTemplates translates and parses the templates of all pages.
func parseTemplates(l *locale.Locale, a *assets) (map[string]pageTemplate, error) {
	parse := func(t *template.Template, name string) (*template.Template, error) {
		source, err := templateFiles.ReadFile("templates/" + name + ".html")
		if err != nil {
			return nil, err
		}
		return t.Parse(a.insertURLs(l.Template(string(source))))
	}
	shared, err := parse(template.New("").Funcs(funcs(l)), "frame")
	for _, name := range []string{"parts", "timer", "tickets", "voucherparts", "wishparts"} {
		if err == nil {
			shared, err = parse(shared, name)
		}
	}
	if err != nil {
		return nil, err
	}
	pages := map[string]pageTemplate{}
	for _, name := range pageNames {
		own, err := shared.Clone()
		if err == nil {
			own, err = parse(own, name)
		}
		if err != nil {
			return nil, fmt.Errorf("%s in %s: %w", name, l.Name, err)
		}
		pages[name] = compiled.New(own.Lookup("frame"), funcs(l))
	}
	return pages, nil
}

// Show renders the page of a show, with its dates.
func (p *Pages) Show(w io.Writer, v ShowView) error { return p.write(w, "show", &v.Frame, v) }

// List renders the page that lists all events.
func (p *Pages) List(w io.Writer, v ListView) error { return p.write(w, "list", &v.Frame, v) }

// Event renders an event's page.
func (p *Pages) Event(w io.Writer, v EventView) error { return p.write(w, "event", &v.Frame, v) }

// WaitingRoom renders the waiting room page.
func (p *Pages) WaitingRoom(w io.Writer, v WaitingRoomView) error {
	return p.write(w, "queue", &v.Frame, v)
}

// Seats renders the page on which buyers choose their tickets.
func (p *Pages) Seats(w io.Writer, v SeatsView) error {
	if v.Event.NoSeats {
		return p.write(w, "ticketlist", &v.Frame, v)
	}
	return p.write(w, "seats", &v.Frame, v)
}

// PaymentLink renders the page of a payment link that is not open.
func (p *Pages) PaymentLink(w io.Writer, v PaymentLinkView) error {
	return p.write(w, "payment-link", &v.Frame, v)
}

// BankTransfer renders the page that takes the place of the checkout for a bank transfer.
func (p *Pages) BankTransfer(w io.Writer, v BankTransferView) error {
	return p.write(w, "bank-transfer", &v.Frame, v)
}

// Checkout renders the checkout page.
func (p *Pages) Checkout(w io.Writer, v CheckoutView) error {
	return p.write(w, "checkout", &v.Frame, v)
}

// Expired renders the page that says that the buyer's time has run out.
func (p *Pages) Expired(w io.Writer, v ExpiredView) error { return p.write(w, "expired", &v.Frame, v) }

// Order renders the page of an order with its tickets.
func (p *Pages) Order(w io.Writer, v OrderView) error { return p.write(w, "order", &v.Frame, v) }

// Waitlist renders the page on which visitors join the waitlist for returned tickets.
func (p *Pages) Waitlist(w io.Writer, v WaitlistView) error {
	return p.write(w, "waitlist", &v.Frame, v)
}

// Draw renders the page on which visitors can verify the waiting room's lottery.
func (p *Pages) Draw(w io.Writer, v DrawView) error { return p.write(w, "draw", &v.Frame, v) }

// Confirm renders a page that asks the visitor to confirm an action.
func (p *Pages) Confirm(w io.Writer, v ConfirmView) error { return p.write(w, "confirm", &v.Frame, v) }

// Error renders the page for a failed request.
func (p *Pages) Error(w io.Writer, v ErrorView) error { return p.write(w, "error", &v.Frame, v) }

// content is the data passed to the "frame" layout template. V is the page's own data, such as an EventView.
type content struct {
	*Frame
	Page     string
	TestMode bool
	V        any
}

var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// write renders into memory first, so that a template error does not send half a page with status 200.
func (p *Pages) write(w io.Writer, name string, f *Frame, v any) error {
	f.Locale = cmp.Or(f.Locale, p.locale)
	f.Theme = cmp.Or(f.Theme, p.site.Look(f.Locale))
	b := buffers.Get().(*bytes.Buffer)
	defer buffers.Put(b)
	b.Reset()
	if err := p.pages[f.Locale][name].Execute(b, content{
		Frame:    f,
		Page:     name,
		TestMode: p.testMode,
		V:        v,
	}); err != nil {
		return fmt.Errorf("page %s: %w", name, err)
	}
	return splice(w, b.Bytes(), p.inlineFiles(f))
}
