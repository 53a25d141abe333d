package officehttp

import (
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Routes lists the steps of the staff's sign-in, and the dashboard. The operations are in OperationRoutes.
func (s *Service) Routes() (routes server.Routes) {
	routes.Add("POST /api/v1/login/device", overload.Staff, loginStep(s, (*staff.Service).BeginDevice))
	routes.Add("POST /api/v1/login/device/session", overload.Staff, loginStep(s, (*staff.Service).FinishDevice))
	routes.Add("POST /api/v1/login/mail", overload.Staff, loginStep(s, (*staff.Service).BeginMail))
	routes.Add("POST /api/v1/login/mail/session", overload.Staff, loginStep(s, (*staff.Service).FinishMail))
	routes.Add("POST /api/v1/logout", overload.Staff, loginStep(s, (*staff.Service).SignOut))

	routes.Add("GET /dashboard/", overload.Staff, s.serveDashboard)
	routes.Add("POST /dashboard/", overload.Staff, s.serveDashboard)
	return routes
}

// OperationRoutes lists a route for each of the organizers' operations. They make their own checks: see
// server.Server.ServeUnchecked. Their class is Internal: they are never shed, all doors of a venue may share one
// address, and the body is read only after the caller is known.
func (s *Service) OperationRoutes() (routes server.Routes) {
	for _, row := range organizer.All() {
		routes.Add(row.Pattern(), overload.Internal, s.serveOperation(row))
	}
	return routes
}
