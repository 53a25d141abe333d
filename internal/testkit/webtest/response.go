package webtest

import (
	"bytes"
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// Response is a recorded HTTP response.
type Response struct {
	t      testing.TB
	Status int
	Header http.Header
	Body   []byte
}

// Want ends the test unless the response has the status.
func (a Response) Want(status int) Response {
	a.t.Helper()
	if a.Status != status {
		a.t.Fatalf("status %d, want %d: %s", a.Status, status, a.Body)
	}
	return a
}

func (a Response) WantError(status int, code string) Response {
	a.t.Helper()
	if a.Want(status).Code() != code {
		a.t.Errorf("want the error %s: %s", code, a.Body)
	}
	return a
}

func (a Response) WantRedirect(to string) {
	a.t.Helper()
	if got := a.Want(http.StatusSeeOther).Header.Get("Location"); got != to {
		a.t.Fatalf("redirected to %s, want %s", got, to)
	}
}

func (a Response) WantText(texts ...string) Response {
	a.t.Helper()
	for _, text := range texts {
		if !strings.Contains(string(a.Body), text) {
			a.t.Errorf("the answer lacks %q:\n%s", text, a.Body)
		}
	}
	return a
}

func (a Response) Has(text string) bool { return bytes.Contains(a.Body, []byte(text)) }

func (a Response) WantNoText(texts ...string) {
	a.t.Helper()
	for _, text := range texts {
		if strings.Contains(string(a.Body), text) {
			a.t.Errorf("the answer contains %q:\n%s", text, a.Body)
		}
	}
}

func (a Response) WantPayment(state string) (status checkouthttp.PaymentStatusResponse) {
	a.t.Helper()
	a.Want(200).Into(&status)
	if status.State != state {
		a.t.Fatalf("want a payment that is %s: %s", state, a.Body)
	}
	return status
}

// Find returns what the first group of a regular expression matches in the body.
func (a Response) Find(pattern string) string {
	a.t.Helper()
	match := regexp.MustCompile(pattern).FindSubmatch(a.Body)
	if match == nil {
		a.t.Fatalf("the answer has no match for %s:\n%s", pattern, a.Body)
	}
	return string(match[1])
}

// Into decodes the body as JSON.
func (a Response) Into(v any) {
	a.t.Helper()
	if err := json.Unmarshal(a.Body, v); err != nil {
		a.t.Fatalf("%v: %s", err, a.Body)
	}
}

func (a Response) Code() string {
	var e server.ErrorResponse
	_ = json.Unmarshal(a.Body, &e)
	return e.Error.Code
}

func (a Response) Entry() (p queuehttp.EntryResponse) {
	a.t.Helper()
	a.Want(200).Into(&p)
	return p
}

func (a Response) Hold() (h shop.HoldResponse) {
	a.t.Helper()
	a.Into(&h)
	return h
}
