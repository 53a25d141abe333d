package server

import "github.com/holdfast-db/holdfast/internal/document/brand"

// This file finds the look and the translations of the organization that a request is for.

// BrandOf returns the brand of an organization. A page or an email that a visitor waits for does not fail without it.
func (r *Request) BrandOf(organization string) *brand.Brand {
	b, _ := r.server.cfg.Brands.Of(r.Context(), organization)
	return b
}

// LookUpBrand returns the brand of the request's event or, without one, that of the shop.
func (r *Request) LookUpBrand() *brand.Brand {
	if r.Event == nil {
		return r.server.cfg.Brands.OfShop(r.Context())
	}
	return r.BrandOf(r.Event.Spec().Organization)
}

// applyBrand puts the look of the organizer and of the poster into the frame, and translates the page's view of the event.
func (p *PageRequest) applyBrand() {
	p.Brand = p.LookUpBrand()
	p.Frame.Theme = p.Brand.Look(p.Locale)
	if p.View.Event != nil {
		p.View.Event = p.Brand.Event(p.Locale, p.View.Event)
		p.applyPoster(p.View.Event.Spec.Details.Poster(), p.Event.Image)
	}
}
