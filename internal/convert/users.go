package convert

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// Users returns the users that match the request's organization and mail filters, as an API response.
func Users(users []holdfast.User, req *api.UsersRequest) *api.UsersResponse {
	answer := &api.UsersResponse{}
	for _, u := range users {
		if (req.GetOrganization() == "" || req.GetOrganization() == u.Organization) && (req.GetMail() == "" || req.GetMail() == u.Mail) {
			answer.Users = append(answer.Users, &api.User{Organization: u.Organization, Mail: u.Mail, Role: uint32(u.Role)})
		}
	}
	return answer
}
