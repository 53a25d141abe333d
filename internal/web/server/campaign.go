package server

import (
	"cmp"
	"strings"

	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file remembers the link by which a visitor came, without a script. A page that a cache shares cannot set a cookie, so the
// next request's Referer serves for it.

// CookieCampaign has the name of an organization, a colon, and a person.Campaign.
const CookieCampaign = "hf_campaign"

// Campaign returns the UTM parameters of the visitor's latest link to the organization of r.Event, which must be set.
func (r *Request) Campaign() person.Campaign {
	if campaign := r.campaignOfLink(); campaign != (person.Campaign{}) {
		return campaign
	}
	organization, query, _ := strings.Cut(r.CookieValue(CookieCampaign), ":")
	if organization != r.Event.Spec().Organization {
		return person.Campaign{}
	}
	return person.ParseCampaign(query)
}

func (r *Request) campaignOfLink() person.Campaign {
	_, refererQuery, _ := strings.Cut(r.Referer(), "?")
	return cmp.Or(person.ParseCampaign(r.URL.RawQuery), person.ParseCampaign(refererQuery))
}

// keepCampaign must be called only for a response that no cache stores.
func (r *Request) keepCampaign() {
	if campaign := r.campaignOfLink(); r.Event != nil && campaign != (person.Campaign{}) {
		r.SetCookie(CookieCampaign, r.Event.Spec().Organization+":"+campaign.Query(), VisitorLife)
	}
}
