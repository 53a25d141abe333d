package officehttp

import (
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// newDashboard returns the organizer dashboard, or nil if this frontend does not support staff sign-in.
func (s *Service) newDashboard() *dashboard.Dashboard {
	if s.staff == nil {
		return nil
	}
	var provider payment.Requirements
	if store := s.cfg.Payments.Accounts; store != nil {
		provider = store.Connector.Requirements()
	}
	return dashboard.New(dashboard.Config{
		As:             s.operations.As,
		ReadEventAhead: s.operations.ReadEventAhead,
		Staff:          s.staff,
		Brands:         s.cfg.Brands,
		Locale:         s.cfg.Locale,
		Log:            s.cfg.Log,
		Budget:         s.cfg.Budget,
		PublicURL:      s.cfg.PublicURL,
		Secure:         s.cfg.UsesHTTPS,
		Draining:       s.cfg.Draining,
		SiteProblems:   s.cfg.SiteProblems,
		Rehearsals:     s.cfg.Rehearsals,
		TestMode:       s.cfg.TestMode,
		AllowExample:   s.cfg.AllowExample,
		Provider:       provider,
		Preview: func(w http.ResponseWriter, r *http.Request, e view.Event, image string) error {
			return s.cfg.Preview(s.cfg.Server.NewRequest(w, r), e, image)
		},
		Mailbox: s.cfg.Mailbox,
		Setup:   s.cfg.Setup,
		BeginEmail: func(r *http.Request, req *staff.EmailRequest) (staff.EmailResponse, error) {
			return s.beginEmail(s.cfg.Server.NewRequest(nil, r), req)
		},
		FinishEmail: func(r *http.Request, proof *staff.CodeRequest) (staff.Session, error) {
			return s.finishEmail(s.cfg.Server.NewRequest(nil, r), proof)
		},
		Explain: func(err error) *apierror.Error {
			status, body := server.HTTPError(err)
			return &apierror.Error{Status: status, Code: body.Code, Message: body.Message, Field: body.Field,
				RetryAfter: time.Duration(body.RetryAfterMs) * time.Millisecond}
		},
	})
}

func (s *Service) serveDashboard(r *server.Request) error {
	if s.dashboard == nil {
		return apierror.NotFound("page here: this server is for buyers, so ask the site's operator for the dashboard's URL")
	}
	s.dashboard.ServeHTTP(r.Writer, r.Request)
	return nil
}

// FromDashboardScript turns a request for /dashboard/api/… into one for the same operation below organizer.Path, with
// the dashboard's cookie as its token. Other requests are returned as they are. A request that changes something must
// say that it is JSON, which a form on another site cannot.
func FromDashboardScript(r *http.Request) *http.Request {
	const prefix = dashboard.Path + "/api"
	if !strings.HasPrefix(r.URL.Path, prefix+"/") {
		return r
	}
	r = r.Clone(r.Context())
	r.URL.Path = organizer.Path + r.URL.Path[len(prefix):]
	r.URL.RawPath = strings.Replace(r.URL.RawPath, prefix, organizer.Path, 1)
	if cookie, err := r.Cookie(dashboard.SessionCookie); err == nil &&
		(r.Method == http.MethodGet || strings.HasPrefix(r.Header.Get("Content-Type"), "application/json")) {
		r.Header.Set("Authorization", "Bearer "+cookie.Value)
	}
	return r
}
