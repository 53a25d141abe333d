package dashboard

import (
	"crypto/rand"
	"encoding/hex"
	"net/url"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file has what forms need that ask first, and whose operation a double click must not repeat.

// NewKey returns the value of the field "key", which the template "once" puts into a form.
func (req *request) NewKey() string { return rand.Text() }

// formKey returns the idempotency key of the submitted form, or "" if that has no field "key". It covers all fields, so
// that a form which is sent again with other values is a new request.
func (req *request) formKey() string {
	if req.PostFormValue("key") == "" {
		return ""
	}
	return req.formHash()
}

// formHash identifies the submitted form with all its values.
func (req *request) formHash() string {
	hash := hashdomain.SubmittedForm.Sum([]byte(req.URL.Path), []byte(req.PostForm.Encode()))
	return hex.EncodeToString(hash[:16])
}

// fields returns some fields of the submitted form, for a page that posts them again.
func (req *request) fields(names ...string) url.Values {
	form := url.Values{}
	for _, name := range names {
		if req.PostFormValue(name) != "" {
			form[name] = req.PostForm[name]
		}
	}
	return form
}
