package dashboard_test

import (
	"net/http"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestOwnersCreateAndRevokeAPIKeys(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.as(holdfast.RoleSupport).get("/dashboard/api-keys").want(403)
	owner := s.as(holdfast.RoleOwner)
	owner.post("/dashboard/api-keys", "organization", "rival", "name", "shop", "role", "owner").
		want(403, "role does not").
		lacks("hf_")
	created := owner.post("/dashboard/api-keys", "organization", "acme", "name", "Web Shop", "role", "viewer").want(200)
	key := created.find(`(hf_acme_web-shop_\w+)`)
	owner.get("/dashboard/api-keys").want(200, "web-shop").lacks("hf_acme")

	status := func(path string, header ...string) *http.Response {
		request, err := http.NewRequest(http.MethodGet, s.url+path, nil)
		s.must(err)
		request.Header.Set(header[0], header[1])
		response, err := http.DefaultClient.Do(request)
		s.must(err)
		response.Body.Close()
		return response
	}
	if got := status(gala, "Cookie", "hf_staff="+key).StatusCode; got != 401 {
		t.Errorf("the dashboard answers a key with %d", got)
	}
	for sent := 0; ; sent++ {
		r := status(organizer.Path+"/users", "Authorization", "Bearer "+key)
		if r.StatusCode == 429 && sent >= 200 && r.Header.Get("Retry-After") != "" {
			break
		} else if r.StatusCode != 403 || sent == 5000 {
			t.Fatalf("request %d: %s", sent, r.Status)
		}
	}
	owner.post("/dashboard/api-keys", "organization", "acme", "revoke", "web-shop").want(200, "revoked",
		"There are no keys")
	if got := status(organizer.Path+"/events/gala", "Authorization", "Bearer "+key).StatusCode; got != 401 {
		t.Errorf("a revoked key gets %d", got)
	}
}

func TestScriptsCallOperationsWithTheCookie(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	owner.post("/dashboard/api/events/gala/pause").want(401) // a form, as another site could send it
	response, err := owner.http.Post(s.url+"/dashboard/api/events/gala/pause", "application/json", nil)
	s.must(err)
	response.Body.Close()
	if sale := s.current().Sale; response.StatusCode != 200 || sale != holdfast.SalePaused {
		t.Errorf("%s, and the sale is %s", response.Status, sale)
	}
}
