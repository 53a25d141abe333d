package frontend

import (
	"context"
	"net/http"

	"github.com/holdfast-db/holdfast/internal/office/dashboard"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file connects organizers' staff to the sign-in and the dashboard.

// isStaffSignIn reports whether a sign-in is for the staff dashboard, given the URL that the user returns to
// afterwards.
func (s *Server) isStaffSignIn(to string) bool { return s.dashboard != nil && to == dashboard.Path+"/" }

// The remaining handlers are for an organizer's staff.

// loginStep returns the handler for one step of the staff sign-in.
func loginStep[In, Out any](s *Server, step func(*staff.Service, context.Context, *In) (Out, error)) handler {
	return func(r *request) error {
		var in In
		err := s.staff.Available()
		if err == nil {
			err = r.readJSON(&in)
		}
		if q, ok := any(&in).(*staff.MailRequest); ok && err == nil {
			err = s.limitLinks(r, mailStaffSignIn, q.Mail)
		}
		if err != nil {
			return err
		}
		out, err := step(s.staff, r.Context(), &in)
		if err != nil {
			return err
		}
		return r.json(http.StatusOK, out)
	}
}

func (s *Server) serveDashboard(r *request) error {
	if s.dashboard == nil {
		return apierror.NotFound("page on an edge frontend: the dashboard is on the settlement frontends")
	}
	s.dashboard.ServeHTTP(r.w, r.Request)
	return nil
}
