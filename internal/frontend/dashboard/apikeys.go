package dashboard

import (
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// keysPage lists the API keys of every organization that the person owns, and creates or revokes one. A new key is shown
// in the response to its form, so that it is in no cookie and no address.
func (d *Dashboard) keysPage(req *request) (err error) {
	type keys struct {
		Organization string
		Keys         []organizer.APIKey
	}
	var page struct {
		Organizations []keys
		New           organizer.APIKey
	}
	if req.Method == http.MethodPost {
		c := d.Operations.As(req.users, req.PostFormValue("organization"))
		if name := req.PostFormValue("revoke"); name != "" {
			_, err = organizer.RevokeAPIKey.Call(req.Context(), c, organizer.APIKeyRef{Name: name})
			req.Notice.Text = "The key is revoked."
		} else {
			role, _ := holdfast.ParseUserRole(req.PostFormValue("role")) // the operation refuses NoRole
			name = strings.Join(strings.Fields(strings.ToLower(req.PostFormValue("name"))), "-")
			page.New, err = organizer.CreateAPIKey.Call(
				req.Context(),
				c,
				organizer.APIKeyRequest{Name: name, Role: role},
			)
		}
		if err != nil {
			req.Notice = notice{Text: sentence(req.explain(err)), Failed: true}
		}
	}
	for _, u := range req.users {
		of := keys{Organization: u.Organization}
		for list := (organizer.APIKeyList{Paging: organizer.Paging{HasMore: u.Role == holdfast.RoleOwner}}); list.HasMore; {
			if list, err = organizer.ListAPIKeys.Call(req.Context(), d.Operations.As(req.users, u.Organization),
				organizer.ListRequest{Cursor: list.NextCursor}); err != nil {
				return err
			}
			of.Keys = append(of.Keys, list.Items...)
		}
		if u.Role == holdfast.RoleOwner {
			page.Organizations = append(page.Organizations, of)
		}
	}
	if len(page.Organizations) == 0 {
		return errRole
	}
	return req.render("apikeys", page)
}

// OwnsAny reports whether the signed-in person is an owner of any organization.
func (req *request) OwnsAny() bool {
	return slices.ContainsFunc(req.users, func(u holdfast.User) bool { return u.Role == holdfast.RoleOwner })
}
