package dashboard

import (
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the page on which the first owner of a new shop names the organization.

// SetupPath returns the secret path of the page.
func SetupPath(s *staff.Setup) string { return Path + "/setup/" + s.Link() }

type setupForm struct{ Organization, Email string }

func (d *Dashboard) setupPage(req *request) error {
	if err := d.Setup.Check(req.Context(), req.PathValue("link")); err != nil {
		return req.signInFailed(err)
	}
	return req.render("setup", setupForm{})
}

func (d *Dashboard) setUp(req *request) error {
	ctx := req.Context()
	link := req.PathValue("link")
	if err := d.Setup.Check(ctx, link); err != nil {
		return req.signInFailed(err)
	}
	form := setupForm{Organization: req.PostFormValue("organization"), Email: req.PostFormValue("email")}
	to, err := email.Parse(form.Email)
	owner := holdfast.User{
		Organization: eventform.ShortName(form.Organization),
		Email:        to.String(),
		Role:         holdfast.RoleOwner,
	}
	if err == nil && owner.Organization == "" {
		err = apierror.Invalid("organization", "the name needs some Latin letters or digits")
	}
	if err == nil {
		err = d.Setup.AddOwner(ctx, link, &owner)
	}
	if err != nil {
		e := req.explain(err)
		req.Notice = notice{Text: sentence(e), Failed: true}
		return req.renderStatus(e.Status, "setup", form)
	}
	profile := organizer.ProfileUpdate{Name: &form.Organization}
	if l := req.Locale(); l != locale.English { // a German owner most likely wants German documents
		profile.Language = &l.Tag
	}
	// Ignore the error: the owner can enter the name again under Settings.
	_, _ = organizer.UpdateProfile.Call(ctx, d.As([]holdfast.User{owner}, ""), profile)
	return req.startSession(d.Staff.NewSession(ctx, to))
}
