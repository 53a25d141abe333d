package dashboard

import (
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
)

// keysPage lists an organization's API keys, and creates or revokes one. A new key is shown in the response to its form, so
// that it is in no cookie and no URL.
func (d *Dashboard) keysPage(req *request) (err error) {
	var page struct {
		settingsForm
		Keys []organizer.APIKey
		New  organizer.APIKey
	}
	page.Inputs = []*settingsInput{{Name: "name", Label: "Key name", Example: "web shop"}, roleInput()}
	if name := req.PostFormValue("revoke"); name != "" {
		if err = call(req, organizer.RevokeAPIKey, organizer.APIKeyRef{Name: name}); err == nil {
			return req.saved("The key is revoked.")
		}
	} else if req.Method == http.MethodPost {
		name = strings.Join(strings.Fields(strings.ToLower(req.PostFormValue("name"))), "-")
		if page.New, err = organizer.CreateAPIKey.Call(req.Context(), req.caller(),
			organizer.APIKeyRequest{Name: name, Role: req.role()}); err != nil {
			page.fill(req.PostForm)
		}
	}
	if err != nil {
		page.explain(req, err)
	}
	if page.Keys, err = req.ownKeys(); err != nil {
		return err
	}
	return req.renderStatus(page.status(), "apikeys", &page)
}

// ownKeys returns the API keys of req.User's organization.
func (req *request) ownKeys() (all []organizer.APIKey, _ error) {
	page := organizer.ListRequest{Limit: listLimit}
	for {
		list, err := organizer.ListAPIKeys.Call(req.Context(), req.caller(), page)
		all = append(all, list.Items...)
		if err != nil || !list.HasMore {
			return all, err
		}
		page.Cursor = list.NextCursor
	}
}
