package orders

import (
	"context"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file lets a signed-in customer see and change whether an organization may send them marketing.

// marketingWording is the label of the box, which is stored with a consent as its proof.
func marketingWording(r *server.Request, organization string, l *locale.Locale) string {
	return l.Text("Email me news and offers from {organizer}", "organizer", r.BrandOf(organization).Look(l).Name)
}

var errPreferencesUnavailable = &holdfast.Error{Kind: holdfast.Unavailable,
	Message: "the email preferences are not available right now; try again"}

// preferences carries out a request, and returns whether the customer is subscribed then.
func (s *Service) preferences(ctx context.Context, q checkout.PreferencesRequest) (isSubscribed bool, err error) {
	if q.Organization == "" || s.cfg.Persons == nil {
		return false, apierror.NotFound("organization")
	}
	if s.isEdge() {
		err = s.Calls.Do(ctx, func(ctx context.Context) (err error) {
			isSubscribed, err = s.cfg.PaymentFrontends.Preferences(ctx, q)
			return err
		})
	} else {
		isSubscribed, err = s.storedPreferences(ctx, q)
	}
	if err != nil {
		s.cfg.Log.WarnContext(ctx, "the record of a customer is not available", "organization", q.Organization, "err", err)
		return false, errPreferencesUnavailable
	}
	return isSubscribed, nil
}

func (s *Service) storedPreferences(ctx context.Context, q checkout.PreferencesRequest) (isSubscribed bool, err error) {
	customers := s.customers()
	address := s.cfg.Persons.EmailHash(q.Organization, q.Email)
	switch {
	case q.Confirm:
		err = customers.Confirm(ctx, q.Organization, address)
	case q.Marketing == nil:
	case *q.Marketing:
		who := person.Person{Email: q.Email, Name: q.Name, Language: q.Language}
		err = customers.Subscribe(ctx, q.Organization, customer.OptIn{Person: who, Wording: q.Wording})
	default:
		err = customers.Withdraw(ctx, q.Organization, address)
	}
	if err != nil {
		return false, err
	}
	record, err := customers.Read(ctx, q.Organization, address)
	return record.IsSubscribed(), err
}

func (s *Service) preferencesForEdge(r *server.Request) error {
	q, err := checkout.ReadForwarded[checkout.PreferencesRequest](r.Request, s.cfg.Secret.ForwardingKeys(), s.cfg.Now())
	if err != nil {
		return err
	}
	if s.isEdge() {
		return checkout.ErrUnavailable
	}
	isSubscribed, err := s.preferences(r.Context(), q)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{IsSubscribed: isSubscribed})
}

// setMarketing gives or withdraws a consent, unless marketing is nil. It returns what preferences does.
func (s *Service) setMarketing(r *server.Request, c signin.Customer, organization string, marketing *bool) (bool, error) {
	l := r.Language()
	return s.preferences(r.Context(), checkout.PreferencesRequest{Organization: organization, Email: c.Email, Marketing: marketing,
		Name: c.Name, Language: l.Tag, Wording: marketingWording(r, organization, l)})
}

// preferencesView returns the form of My tickets, or nil if there is none. The tickets are shown all the same.
func (s *Service) preferencesView(p *server.PageRequest, c signin.Customer, organization string) *page.Preferences {
	isSubscribed, err := s.setMarketing(p.Request, c, organization, nil)
	if err != nil {
		return nil
	}
	return &page.Preferences{Organization: organization, Wording: marketingWording(p.Request, organization, p.Locale),
		IsSubscribed: isSubscribed}
}

func (s *Service) preferencesForm(p *server.PageRequest) error {
	organization := p.PostFormValue("organization")
	c, ok := s.cfg.SignIn.CustomerOf(p.Request, organization)
	if !ok {
		p.SetErrorNotice(errCustomerUnknown)
		return p.SeeOther(myTicketsPath)
	}
	if err := s.checkOrganization(p.Request, organization); err != nil {
		return err
	}
	if _, err := s.setMarketing(p.Request, c, organization, new(p.PostFormValue("marketing") != "")); err != nil {
		p.SetErrorNotice(err)
	} else {
		p.SetNotice(page.NoticeSuccess, p.Locale.Text("Your email preferences are saved."))
	}
	return p.SeeOther(myTicketsPathIn(signin.Scope{Organization: organization}))
}

// PreferencesRequest gives or withdraws a customer's consent to marketing.
type PreferencesRequest struct {
	Marketing bool `json:"marketing"`
}

// PreferencesResponse says which emails a customer wants.
type PreferencesResponse struct {
	Marketing bool   `json:"marketing"`
	Wording   string `json:"wording"` // show it beside the box: it is stored as the proof of a consent
}

func (s *Service) putPreferences(r *server.Request, c signin.Customer, organization string) error {
	var in PreferencesRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	isSubscribed, err := s.setMarketing(r, c, organization, &in.Marketing)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, PreferencesResponse{isSubscribed, marketingWording(r, organization, r.Language())})
}
