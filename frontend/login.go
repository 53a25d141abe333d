package frontend

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/dashboard"
	"github.com/holdfast-db/holdfast/frontend/staff"
	"github.com/holdfast-db/holdfast/identity"
)

// newStaff returns the staff sign-in service, or nil if this frontend does not support staff sign-in.
func (s *Server) newStaff() *staff.Service {
	if s.cfg.Identity != nil && s.cfg.Identity.Name().Role != identity.Settlement {
		return nil
	}
	cfg := staff.Config{Client: s.cfg.Client, Identity: s.cfg.Identity, Now: s.now,
		AddMAC:   s.cfg.Secret.addMAC,
		CheckMAC: func(purpose string, signed []byte) ([]byte, bool) { return s.cookieKeys().Cut(signed, purpose) },
	}
	if s.cfg.OIDC != nil {
		cfg.Provider = func() (*oauth2.Config, *oidc.IDTokenVerifier, error) {
			ctx, cancel := context.WithTimeout(s.ctx, signInTimeout)
			defer cancel()
			p, err := s.signIn.provider(ctx)
			if err != nil {
				return nil, nil, err
			}
			withMail := p.oauth
			withMail.Scopes = []string{oidc.ScopeOpenID, "email"}
			return &withMail, p.verifier, nil
		}
	}
	if s.cfg.Mail != nil {
		cfg.Mail = func(ctx context.Context, to, subject, text string) error {
			return s.external.mailer.Do(ctx, func(ctx context.Context) error { return s.cfg.Mail.Send(ctx, to, subject, text) })
		}
	}
	return staff.New(cfg)
}

// login returns the handler for one step of the staff sign-in.
func login[In, Out any](s *Server, step func(*staff.Service, context.Context, *In) (Out, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in In
		var out Out
		err := s.staff.Available()
		if err == nil {
			err = readJSON(r, &in)
		}
		if q, ok := any(&in).(*staff.MailRequest); ok && err == nil {
			err = s.limitMails(r, q.Mail)
		}
		if err == nil {
			out, err = step(s.staff, r.Context(), &in)
		}
		if err != nil {
			s.fail(w, r, err)
			return
		}
		s.json(w, http.StatusOK, out)
	}
}

// forwardToCluster proxies a signed-in staff member's gRPC call to the cluster.
func (s *Server) forwardToCluster(w http.ResponseWriter, r *http.Request) {
	err := s.staff.Available()
	if err == nil {
		err = s.staff.Forward(w, r)
	}
	if err != nil {
		s.fail(w, r, err)
	}
}

func (s *Secrets) addMAC(purpose string, body []byte) []byte {
	return s.keys(forCookies, 0).Append(body, []byte(purpose), body)
}

// DashboardLink returns a URL that signs the user with the given mail address in to the dashboard. site is the
// frontend's base URL, and life is how long the link is valid. own is an operator's TLS identity, or nil if the cluster
// runs without certificates.
func (s *Secrets) DashboardLink(own *identity.Identity, site, mail string, life time.Duration) (string, error) {
	signer := staff.Service{Config: staff.Config{Identity: own, AddMAC: s.addMAC, Now: time.Now}}
	link, err := signer.Link(mail, life)
	return strings.TrimSuffix(site, "/") + dashboard.Path + "/signin/" + link, err
}

// newDashboard returns the organizer dashboard, or nil if this frontend does not support staff sign-in.
func (s *Server) newDashboard() *dashboard.Dashboard {
	if s.staff == nil {
		return nil
	}
	return dashboard.New(dashboard.Config{Client: s.cfg.Client, Staff: s.staff, Persons: s.cfg.Persons, Log: s.log,
		PublicURL: s.cfg.PublicURL, Secure: s.cfg.secure(), LimitMails: s.limitMails, Draining: s.draining.Load,
		OrderPath: s.cfg.Secret.OrderPath,
		Explain: func(err error) *apierror.Error {
			status, body := httpError(err, 0)
			return &apierror.Error{Status: status, Code: body.Code, Message: body.Message, Field: body.Field}
		}})
}

func (s *Server) serveDashboard(w http.ResponseWriter, r *http.Request) {
	if s.dashboard == nil {
		s.fail(w, r, apierror.NotFound("page on an edge frontend: the dashboard is on the settlement frontends"))
		return
	}
	s.dashboard.ServeHTTP(w, r)
}
