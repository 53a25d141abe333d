package officehttp

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file connects organizers' staff to the sign-in.

// newStaff returns the staff sign-in service, or nil if this frontend does not support staff sign-in.
func (s *Service) newStaff() *staff.Service {
	if s.cfg.Identity != nil && s.cfg.Identity.Name().Role != identity.Payment {
		return nil
	}
	cfg := staff.Config{Client: s.cfg.Client, Identity: s.cfg.Identity, Now: s.cfg.Now,
		AddMAC:   s.cfg.Secret.AddMAC,
		CheckMAC: s.cfg.Secret.CheckMAC,
	}
	if s.cfg.SignIn.HasProvider() {
		cfg.Provider = s.cfg.SignIn.StaffProvider
	}
	if s.cfg.Mailer.CanSend() {
		cfg.Email = s.emailCode
	}
	return staff.New(cfg)
}

// emailCode is staff.Config.Email. Unlike a buyer's code, this one cannot follow from the cluster's secret, which edge frontends
// have too. So the requests of a flood get states that are signed for the code of an earlier email.
func (s *Service) emailCode(ctx context.Context, to email.Address, code string) (string, error) {
	letter := s.staffLetter(s.cfg.Brands.OfShop(ctx))
	letter.Subject = "Your sign-in code"
	letter.Code = code
	letter.Paragraphs = []string{"Enter this code to sign in. It is valid for 15 minutes."}
	letter.Footnote = "If you did not ask for it, ignore this email."
	sent, err := s.cfg.Mailer.SendSignIn(ctx, mailer.StaffSignIn, to, translated(letter), code)
	return sent.Code, err
}

// finishEmail is staff.Service.FinishEmail within the limit on wrong codes. Each state has a limit of its own, because a stranger
// may share the venue's network. beginEmail bounds how many states a network gets.
func (s *Service) finishEmail(r *server.Request, proof *staff.CodeRequest) (session staff.Session, err error) {
	_, tooMany := s.cfg.Mailer.CheckCode(r, proof.DecodedState(), func() bool {
		session, err = s.staff.FinishEmail(r.Context(), proof)
		return !errors.Is(err, staff.ErrWrongCode)
	})
	if address, err := email.Parse(session.Email); err == nil {
		s.cfg.Mailer.ForgetSharedCode(mailer.StaffSignIn, address)
	}
	return session, cmp.Or(tooMany, err)
}

// loginStep returns the handler for one step of the staff sign-in.
func loginStep[In, Out any](s *Service, step func(*staff.Service, context.Context, *In) (Out, error)) server.Handler {
	return limitedLoginStep(s, func(r *server.Request, in *In) (Out, error) { return step(s.staff, r.Context(), in) })
}

// limitedLoginStep is loginStep for a step that needs the request, to limit its network.
func limitedLoginStep[In, Out any](s *Service, step func(*server.Request, *In) (Out, error)) server.Handler {
	return func(r *server.Request) error {
		var in In
		err := s.staff.Available()
		if err == nil {
			err = r.ReadJSON(&in)
		}
		if err != nil {
			return err
		}
		out, err := step(r, &in)
		if err != nil {
			return err
		}
		return r.JSON(http.StatusOK, out)
	}
}

// beginEmail is staff.Service.BeginEmail within the limits on the emails that a network causes.
func (s *Service) beginEmail(r *server.Request, req *staff.EmailRequest) (none staff.EmailResponse, _ error) {
	address, err := email.Parse(req.Email)
	if err == nil {
		err = s.cfg.Mailer.LimitLinks(r, mailer.StaffSignIn, address)
	}
	if err != nil {
		return none, err
	}
	return s.staff.BeginEmail(r.Context(), req)
}

// DashboardLink returns a URL that signs the user with the given email address in to the dashboard. site is the
// frontend's base URL, and life is how long the link is valid. operator is the TLS identity of the operator who creates
// the link, or nil if the cluster runs without certificates.
func DashboardLink(secret *clustersecret.Secrets, operator *identity.Identity, site, mail string,
	life time.Duration) (string, error) {
	address, err := email.Parse(mail)
	if err != nil {
		return "", err
	}
	signer := staff.Service{Config: staff.Config{Identity: operator, AddMAC: secret.AddMAC, Now: time.Now}}
	link, err := signer.Link(address, life)
	return strings.TrimSuffix(site, "/") + dashboard.Path + "/signin/" + link, err
}
