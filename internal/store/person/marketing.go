package person

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file has what an organizer's marketing knows of a buyer. It is personal data, and is erased with the rest.

// CampaignFields are the names of the UTM parameters, without their prefix utm_.
var CampaignFields = [...]string{"source", "medium", "campaign", "content", "term"}

const (
	campaignValueBytesMax = 64
	campaignBytesMax      = 400
)

// Campaign has the UTM parameters of the link by which a buyer came. The zero value has none. Values are comparable with ==.
type Campaign struct{ query string }

// ParseCampaign reads the parameters from the query of a URL. Values become lower case, and long ones are cut off.
func ParseCampaign(query string) Campaign {
	if !strings.Contains(query, "utm_") {
		return Campaign{}
	}
	given, _ := url.ParseQuery(query) // what cannot be read is left out
	kept := url.Values{}
	for _, field := range CampaignFields {
		value := strings.ToLower(strings.TrimSpace(given.Get("utm_" + field)))
		value = strings.TrimSpace(strings.ToValidUTF8(value[:min(len(value), campaignValueBytesMax)], ""))
		if value != "" && printable(value) {
			kept.Set("utm_"+field, value)
		}
		if len(kept.Encode()) > campaignBytesMax {
			kept.Del("utm_" + field)
		}
	}
	return Campaign{kept.Encode()}
}

// Query is the inverse of ParseCampaign. It has only characters that a cookie may have.
func (c Campaign) Query() string { return c.query }

// Values returns the value of each of CampaignFields, or "".
func (c Campaign) Values() (values [len(CampaignFields)]string) {
	given, _ := url.ParseQuery(c.query)
	for i, field := range CampaignFields {
		values[i] = given.Get("utm_" + field)
	}
	return values
}

// Consent is the box for marketing that a buyer has ticked at a checkout. It is zero if they have not. Whether they are on the
// mailing list is in their record: see package customer.
type Consent struct {
	AtMs    int64  // Unix milliseconds
	Wording string // of the box that they have ticked, in their language
	Basis   ConsentBasis
}

// ConsentBasis says whether a ticked box counts without a confirmation. The values are stored.
type ConsentBasis string

const (
	Unconfirmed ConsentBasis = ""
	SignedIn    ConsentBasis = "s" // the buyer had shown that the address is theirs
	FromV010    ConsentBasis = "1" // v0.1.0 did not ask for a confirmation
)

// packTime returns the time, a space and the basis. v0.1.0 stores only the time, and reads anything else as no consent.
func (c Consent) packTime() string {
	switch {
	case c.AtMs == 0:
		return ""
	case c.Basis == FromV010:
		return strconv.FormatInt(c.AtMs, 10)
	}
	return strconv.FormatInt(c.AtMs, 10) + " " + string(c.Basis)
}

func (c *Consent) unpackTime(packed string) {
	ms, basis, hasBasis := strings.Cut(packed, " ")
	c.AtMs, _ = strconv.ParseInt(ms, 10, 64) // it is empty without a consent
	c.Basis = ConsentBasis(basis)
	if c.AtMs != 0 && !hasBasis {
		c.Basis = FromV010
	}
}

// OwnConsent returns p.Consent, unless p has no address or it was changed. The new address may be another person's.
func (p Person) OwnConsent() Consent {
	if p.Email.IsZero() || !p.PreviousEmail.IsZero() {
		return Consent{}
	}
	return p.Consent
}

const wordingBytesMax = organization.ConsentWordingBytesMax

// ConsentIn returns the consent that some answers give now. translate returns a label as the buyer has read it.
func ConsentIn(answers Answers, spec *eventspec.Spec, translate func(string) string, now time.Time) Consent {
	q := spec.MarketingQuestion()
	if q == nil || !slices.Contains(answers.All(), Answer{Question: q.ID, Value: Yes}) {
		return Consent{}
	}
	wording := translate(q.Label)
	return Consent{AtMs: now.UnixMilli(), Wording: strings.ToValidUTF8(wording[:min(len(wording), wordingBytesMax)], "")}
}
