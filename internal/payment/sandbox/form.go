package sandbox

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
)

// submittedByForm reports whether a browser submitted a form without JavaScript. The buyer must then be redirected,
// because no script would read the API's JSON response.
func submittedByForm(r *http.Request, e endpoint, req *request) bool {
	return e.op == "confirm" && req.fromBrowser && strings.Contains(r.Header.Get("Accept"), "text/html")
}

// redirectBuyer redirects the buyer to the bank page if authentication is required, and otherwise to target, the shop's
// return URL. It returns false if there is no valid URL to redirect to.
func redirectBuyer(w http.ResponseWriter, r *http.Request, target string, body []byte) bool {
	var response struct {
		NextAction *nextAction `json:"next_action"`
	}
	if json.Unmarshal(body, &response) == nil && response.NextAction != nil &&
		response.NextAction.RedirectToURL != nil {
		target = response.NextAction.RedirectToURL.URL
	}
	if to, err := url.Parse(target); err != nil || to.Scheme != "http" && to.Scheme != "https" {
		return false
	}
	http.Redirect(w, r, target, http.StatusSeeOther)
	return true
}
