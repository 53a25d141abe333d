package dashboard

import (
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// signInForm is the template data for the sign-in page. Users sign in with an emailed code, through an external sign-in
// provider, or with a link printed by "holdfast user link". The sign-in forms have no CSRF token, because the token is
// derived from a session, which does not exist yet. The frontend checks the request's origin instead.
type signInForm struct {
	ByEmail, ByProvider bool
	State               string // token that is sent back with the emailed code; empty means no code was emailed yet
}

func (req *request) signInPage(status int, form signInForm) error {
	form.ByEmail = req.d.Staff.Email != nil
	form.ByProvider = req.d.Staff.Provider != nil
	return req.renderStatus(status, "signin", form)
}

// signInFailed shows the sign-in form again, with err as its error message.
func (req *request) signInFailed(err error) error {
	e := req.explain(err)
	req.Notice = notice{Text: sentence(e), Failed: true}
	return req.signInPage(e.Status, signInForm{State: req.PostFormValue("state")})
}

func (d *Dashboard) emailCode(req *request) error {
	sent, err := d.BeginEmail(req.Request, &staff.EmailRequest{Email: req.PostFormValue("email")})
	if err != nil {
		return req.signInFailed(err)
	}
	return req.signInPage(http.StatusOK, signInForm{State: sent.State})
}

func (d *Dashboard) checkCode(req *request) error {
	proof := staff.CodeRequest{State: req.PostFormValue("state"), Code: req.PostFormValue("code")}
	return req.startSession(d.FinishEmail(req.Request, &proof))
}

func (d *Dashboard) checkLink(req *request) error {
	return req.startSession(d.Staff.FinishLink(req.Context(), req.PathValue("link")))
}

var errUnverified = apierror.New(http.StatusForbidden, "email_unverified",
	"the sign-in provider has not verified your email address")

// SignIn completes a sign-in through the external sign-in provider. email is the user's address, or zero if the
// provider has not verified it.
func (d *Dashboard) SignIn(w http.ResponseWriter, r *http.Request, mail email.Address) {
	d.handler(route{handler: func(req *request) error {
		if mail.IsZero() {
			return req.signInFailed(errUnverified)
		}
		return req.startSession(d.Staff.NewSession(req.Context(), mail))
	}})(w, r)
}

// startSession sets the session cookie and redirects to the first page, or to the person's invitations.
func (req *request) startSession(s staff.Session, err error) error {
	if err != nil {
		return req.signInFailed(err)
	}
	req.setCookie(SessionCookie, s.Session, time.UnixMilli(s.ExpiresMs).Sub(req.d.Staff.Now()))
	to := "/?start"
	if req.isInvited(s.Session) {
		to = "/invitations"
	}
	http.Redirect(req.w, req.Request, Path+to, http.StatusSeeOther)
	return nil
}

func (d *Dashboard) signOut(req *request) error {
	req.session = req.cookie(SessionCookie)
	if req.session != "" && !req.hasCSRF() {
		return errCSRF
	}
	// After an error the cookie stays, so that the person can try again.
	if _, err := d.Staff.SignOut(req.Context(), &staff.SignOutRequest{Session: req.session}); err != nil {
		return err
	}
	req.setCookie(SessionCookie, "", -time.Second)
	http.Redirect(req.w, req.Request, Path+"/", http.StatusSeeOther)
	return nil
}
