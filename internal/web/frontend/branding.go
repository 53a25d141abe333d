package frontend

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// This file gives pages and mails the look and the translations of their organization.

// brandOf returns the brand of an organization. A page or a mail that a visitor waits for does not fail without it.
func (s *Server) brandOf(ctx context.Context, organization string) *brand.Brand {
	b, _ := s.brands.Of(ctx, organization)
	return b
}

// brandFor returns the brand of the request's event or, without one, that of the shop.
func (s *Server) brandFor(r *request) *brand.Brand {
	if r.event == nil {
		return s.brands.OfShop(r.Context())
	}
	return s.brandOf(r.Context(), r.event.Spec().Organization)
}

// applyBrand puts the organizer's look into the frame, and translates the page's view of the event.
func (p *pageRequest) applyBrand() {
	p.brand = p.s.brandFor(p.request)
	if p.frame.Theme = p.brand.Look(p.locale); p.view.Event != nil {
		p.view.Event = p.brand.Event(p.locale, p.view.Event)
	}
}

// translatedPlan returns the drawing of the hall, with the texts of its shapes in the page's language.
func (p *pageRequest) translatedPlan() *floorplan.Plan {
	plan := p.view.Geometry.Plan
	if plan == nil || !p.brand.Translates(p.locale) {
		return plan
	}
	translated := *plan
	translated.Shapes = slices.Clone(plan.Shapes)
	for i, shape := range plan.Shapes {
		translated.Shapes[i].Text = p.brand.Text(p.locale, shape.Text)
	}
	return &translated
}

// letter returns an empty mail to the sender of a request.
func (s *Server) letter(r *request) mail.Letter { return s.letterOf(s.brandFor(r), s.locale(r)) }

func (s *Server) letterOf(b *brand.Brand, l *locale.Locale) mail.Letter {
	return mail.Letter{Brand: b, Locale: l, Site: s.cfg.PublicURL}
}

// deliver sends a letter through Config.Mail, which must be set.
func (s *Server) deliver(ctx context.Context, m email) error {
	to, err := person.Clean(person.Person{Mail: m.to})
	if err != nil {
		return err
	}
	message, err := m.letter.To(to)
	if err != nil {
		return err
	}
	return s.cfg.Mail.Deliver(ctx, message)
}

// logoFile serves an organization's logo. An old address, as in a mail, gets the current one.
func (s *Server) logoFile(r *request) error {
	name := r.PathValue("organization")
	p, err := s.brands.Logo(r.Context(), name)
	kind := http.DetectContentType(p.Logo)
	if photo.IsSVG(p.Logo) {
		kind = "image/svg+xml"
	} else if kind != "image/png" {
		return cmp.Or(err, apierror.NotFound("logo"))
	}
	// The sandbox keeps an SVG file that is opened by itself from running scripts on this site.
	r.w.Header().Set("Content-Security-Policy",
		"default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'; sandbox")
	if r.RequestURI == brand.LogoPath(name, p.Profile.Logo) {
		httpcache.Share(r.w.Header(), httpcache.Forever)
	}
	return r.bytes(http.StatusOK, kind, p.Logo)
}
