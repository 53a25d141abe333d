package officehttp

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/document/locale"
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
		cfg.Email = func(ctx context.Context, to email.Address, code string) error {
			letter := s.cfg.Mailer.LetterOf(s.cfg.Brands.OfShop(ctx), locale.English) // like the dashboard
			letter.Subject = "Your sign-in code"
			letter.Code = code
			letter.Paragraphs = []string{"Enter this code to sign in. It is valid for 15 minutes."}
			letter.Footnote = "If you did not ask for it, ignore this email."
			return s.cfg.Mailer.Send(ctx, to, letter)
		}
	}
	return staff.New(cfg)
}

// loginStep returns the handler for one step of the staff sign-in.
func loginStep[In, Out any](s *Service, step func(*staff.Service, context.Context, *In) (Out, error)) server.Handler {
	return func(r *server.Request) error {
		var in In
		err := s.staff.Available()
		if err == nil {
			err = r.ReadJSON(&in)
		}
		if q, ok := any(&in).(*staff.EmailRequest); ok && err == nil {
			err = s.limitCodes(r, q.Email)
		}
		if err != nil {
			return err
		}
		out, err := step(s.staff, r.Context(), &in)
		if err != nil {
			return err
		}
		return r.JSON(http.StatusOK, out)
	}
}

func (s *Service) limitCodes(r *server.Request, typed string) error {
	address, err := email.Parse(typed)
	if err != nil {
		return err
	}
	return s.cfg.Mailer.LimitLinks(r, mailer.StaffSignIn, address)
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
