package sandbox

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
)

// submittedByForm reports whether a browser submitted a form without JavaScript. Then the buyer is redirected, because no
// script would read the API's JSON answer.
func submittedByForm(r *http.Request, e endpoint, req *request) bool {
	return e.op == "confirm" && req.fromBrowser && strings.Contains(r.Header.Get("Accept"), "text/html")
}

// redirectBuyer redirects a buyer to the bank page if the buyer has to authenticate, and otherwise back to the shop, which
// then reads the payment's state. It returns false if there is no valid URL to redirect to.
func redirectBuyer(w http.ResponseWriter, r *http.Request, shop string, body []byte) bool {
	var shown struct {
		NextAction *nextAction `json:"next_action"`
	}
	if json.Unmarshal(body, &shown) == nil && shown.NextAction != nil && shown.NextAction.RedirectToURL != nil {
		shop = shown.NextAction.RedirectToURL.URL
	}
	if to, err := url.Parse(shop); err != nil || to.Scheme != "http" && to.Scheme != "https" {
		return false
	}
	http.Redirect(w, r, shop, http.StatusSeeOther)
	return true
}
