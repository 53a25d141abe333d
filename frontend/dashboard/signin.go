package dashboard

import (
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/person"
	"github.com/holdfast-db/holdfast/frontend/staff"
)

// A person signs in with a mailed code, at the sign-in provider, or with the link of "holdfast user link". These forms
// have no session yet, so they rely on the frontend's origin check for CSRF protection.

type signInForm struct {
	ByMail, ByProvider bool
	Ticket             string // token that is sent back with the mailed code; empty means no code was mailed yet
}

func (q *request) signInPage(status int, form signInForm) error {
	form.ByMail, form.ByProvider = q.d.Staff.Mail != nil, q.d.Staff.Provider != nil
	return q.renderStatus(status, "signin", form)
}

// signInFailed shows the form again, with the reason.
func (q *request) signInFailed(err error) error {
	e := q.explain(err)
	q.Notice = notice{Text: sentence(e), Failed: true}
	return q.signInPage(e.Status, signInForm{Ticket: q.PostFormValue("ticket")})
}

func (d *Dashboard) mailCode(q *request) error {
	var sent staff.MailResponse
	to, err := person.Clean(person.Person{Mail: q.PostFormValue("mail")})
	if err == nil {
		err = d.LimitMails(q.Request, to.Mail)
	}
	if err == nil {
		sent, err = d.Staff.BeginMail(q.Context(), &staff.MailRequest{Mail: to.Mail})
	}
	if err != nil {
		return q.signInFailed(err)
	}
	return q.signInPage(http.StatusOK, signInForm{Ticket: sent.Ticket})
}

func (d *Dashboard) checkCode(q *request) error {
	proof := staff.CodeRequest{Ticket: q.PostFormValue("ticket"), Code: q.PostFormValue("code")}
	return q.startSession(d.Staff.FinishMail(q.Context(), &proof))
}

func (d *Dashboard) checkLink(q *request) error {
	return q.startSession(d.Staff.FinishLink(q.Context(), q.PathValue("link")))
}

var errUnverified = apierror.New(http.StatusForbidden, "mail_unverified",
	"the sign-in provider has not verified your mail address")

// SignIn handles the callback from the sign-in provider. mail is the address that the provider has verified, or empty.
func (d *Dashboard) SignIn(w http.ResponseWriter, r *http.Request, mail string) {
	d.handler(route{handler: func(q *request) error {
		if mail == "" {
			return q.signInFailed(errUnverified)
		}
		return q.startSession(d.Staff.NewSession(q.Context(), mail))
	}})(w, r)
}

// startSession sets the session cookie and redirects to the event list.
func (q *request) startSession(s staff.Session, err error) error {
	if err != nil {
		return q.signInFailed(err)
	}
	q.setCookie(cookieSession, s.Session, time.UnixMilli(s.ExpiresMs).Sub(q.d.Staff.Now()))
	http.Redirect(q.w, q.Request, Path+"/?start", http.StatusSeeOther)
	return nil
}

func (d *Dashboard) signOut(q *request) error {
	q.setCookie(cookieSession, "", -time.Second)
	http.Redirect(q.w, q.Request, Path+"/", http.StatusSeeOther)
	return nil
}
