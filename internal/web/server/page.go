package server

import (
	"crypto/rand"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/budget"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file prepares the frame that all pages have in common, and writes a page.

// PageRequest is a request for an HTML page, with the state needed to render it.
type PageRequest struct {
	*Request
	Locale       *locale.Locale
	Brand        *brand.Brand
	View         eventcache.View // zero if the page does not belong to an event
	Frame        page.Frame
	Policy       page.PolicyOptions
	IsFirstVisit bool // the browser sent no identifying cookie, so it has no hold
	IsLean       bool // the page leaves out its event's image, because of a rush
}

// NewPage collects the state needed to render a page. It gives a new browser a cookie with a random secret, from
// which the CSRF tokens of its forms are derived.
func (r *Request) NewPage() *PageRequest {
	p := &PageRequest{Request: r, Locale: r.Language(), IsLean: r.Conn().IsLean()}
	if r.Event != nil {
		p.View = r.eventView()
	}
	p.IsFirstVisit = !r.Visitor.HasSecret && r.Visitor.Account.Kind == eventspec.Anonymous && r.CookieValue(CookieTab) == ""
	r.EnsureSecret()
	nonce := rand.Text()
	p.Frame = page.Frame{
		Locale:    p.Locale,
		Languages: r.languages(),
		Nonce:     nonce,
		CSRF:      r.server.CSRF(&p.Visitor),
		Notice:    r.takeNotice(),
	}
	p.applyBrand()
	if r.Method != http.MethodPost { // see withChecks
		r.keepCampaign()
	}
	if r.URL.Query().Has(LanguageField) {
		r.SetCookie(CookieLanguage, p.Locale.Tag, VisitorLife)
	}
	if back, err := r.RedirectTarget(r.FormValue("back")); err == nil && strings.HasPrefix(back, "http") {
		p.Frame.Back = &page.Link{Text: p.Locale.Text("Back to the shop"), URL: back}
	}
	p.Policy = page.PolicyOptions{Nonce: nonce, Ancestors: r.ancestors()}
	p.Frame.Embeddable = len(p.Policy.Ancestors) > 0
	return p
}

// Render writes the page that render produces. If render fails, nothing is written. The page may have secrets next to
// text from the request, so only its inline files are compressed.
func (p *PageRequest) Render(status int, render func(io.Writer) error) error {
	var text httpcache.Text
	if err := render(&text); err != nil {
		return err
	}
	if p.Policy.Pay.Provider != "" {
		// A wallet opens a pop-up, which reports back through its opener.
		p.Writer.Header().Set("Cross-Origin-Opener-Policy", "same-origin-allow-popups")
	}
	return p.send(status, text)
}

func (p *PageRequest) send(status int, text httpcache.Text) error {
	body := text.Encode(p.Writer.Header(), p.Request.Request)
	return p.html(status, httpcache.Response{Body: body, Policy: p.policy()})
}

// policy returns the page's Content-Security-Policy.
func (p *PageRequest) policy() string {
	options := p.Policy
	options.Frame = &p.Frame
	return p.server.cfg.Pages.Policy(options)
}

// Redirect sends the browser to another page of the event.
func (p *PageRequest) Redirect(path string) error {
	return p.SeeOther("/e/" + url.PathEscape(p.Event.Ref.Name) + path)
}

// Forward is Redirect in place of showing a page. The notice that this page would have shown goes along.
func (p *PageRequest) Forward(path string) error {
	if notice := p.Frame.Notice; notice != nil {
		p.SetNotice(notice.Kind, notice.Text)
	}
	return p.Redirect(path)
}

// OnDate returns the request as one for another date of the event's show.
func (r Request) OnDate(date *eventcache.Event) *Request {
	r.Event = date
	return &r
}

// OnDate is Request.OnDate for a page.
func (p PageRequest) OnDate(date *eventcache.Event) *PageRequest {
	p.Request = p.Request.OnDate(date)
	p.View = p.eventView()
	p.applyBrand()
	return &p
}

// RedirectError sends the browser to another page of the event, which shows the error.
func (p *PageRequest) RedirectError(err error, path string) error {
	p.SetErrorNotice(err)
	return p.Redirect(path)
}

// Page wraps a function that renders an HTML page, so that it can be used as a handler.
func Page(next func(*PageRequest) error) Handler {
	return func(r *Request) error { return next(r.NewPage()) }
}

// The largest seating plan whose pages need no turn of the budget. A page takes about 30 µs for each section.
const (
	quickSectionsMax = 500
	quickPartsMax    = 20_000
)

// SeatMapPage is Page for a page that lists the sections of its event. In an unusually large seating plan, it runs in a turn of the
// organization's visitors.
func SeatMapPage(next func(*PageRequest) error) Handler {
	return Page(func(p *PageRequest) error {
		spec := &p.View.Event.Spec
		if len(spec.Sections) <= quickSectionsMax && spec.Parts() <= quickPartsMax {
			return next(p)
		}
		return p.InTurn(budget.SeatingPlan, func() error { return next(p) })
	})
}

// InTurn runs expensive work within the budget of the visitors of the event's organization.
func (r *Request) InTurn(kind budget.Kind, f func() error) error {
	return r.InTurnWithMemory(kind, 0, f)
}

// InTurnWithMemory is InTurn for work that needs memory in proportion to its input.
func (r *Request) InTurnWithMemory(kind budget.Kind, memoryBytes int64, f func() error) error {
	visitors := budget.Party{Organization: r.Event.Spec().Organization, Visitors: true}
	return r.server.cfg.Budget.Do(r.Context(), visitors, kind, memoryBytes, f)
}

// Form wraps the handler of a submitted HTML form, and checks the form's CSRF token before calling it.
func Form(next func(*PageRequest) error) Handler {
	return Page(func(p *PageRequest) error {
		if err := p.CheckCSRF(); err != nil {
			return err
		}
		return next(p)
	})
}

// ConfirmPage shows a page on which the visitor must confirm what a link does. Its button posts the link's parameters
// to the same path.
func (r *Request) ConfirmPage(v page.ConfirmView) error { return r.NewPage().confirm(v) }

// ConfirmPageOf is ConfirmPage in the look of an organization, for a link that names no event.
func (r *Request) ConfirmPageOf(organization string, v page.ConfirmView) error {
	p := r.NewPage()
	p.Frame.Theme = r.BrandOf(organization).Look(p.Locale)
	return p.confirm(v)
}

func (p *PageRequest) confirm(v page.ConfirmView) error {
	r := p.Request
	v.Frame = p.Frame
	v.Action = r.URL.Path
	query := r.URL.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		v.Fields = append(v.Fields, page.Field{Name: name, Value: query.Get(name)})
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return r.server.cfg.Pages.Confirm(w, v) })
}
