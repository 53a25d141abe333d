//go:build e2e

package main

import (
	"bytes"
	"crypto/rand"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// This file asks a site over HTTP, and keeps its answers in a form that a later build's answers can be compared with.

const organizerPath = "/api/v1/organizer"

// recordedAnswer is a request that changes nothing, and what a site has answered.
type recordedAnswer struct {
	Authorization string `json:"authorization,omitempty"`
	Path          string `json:"path"`
	Status        int    `json:"status"`
	Body          any    `json:"body"` // see decodeAnswer

	Search jsonObject `json:"search,omitempty"` // the body of a POST; without it, the request is a GET
	Until  time.Time  `json:"until,omitzero"`   // when the site may forget the answer, if ever
}

// siteClient calls the APIs of one site. It uses no Go types of the product, which change from release to release.
type siteClient struct {
	t   *testing.T
	url string
}

// send makes a request, and repeats it while the site asks for that. request is sent as JSON, unless it is nil.
func (c siteClient) send(authorization, method, path string, request any) (status int, body any) {
	c.t.Helper()
	var payload []byte
	if request != nil {
		var err error
		payload, err = json.Marshal(request)
		must(c.t, err)
	}
	key := rand.Text()
	await(c.t, method+" "+path, patience, func() bool {
		r, err := http.NewRequestWithContext(c.t.Context(), method, c.url+path, bytes.NewReader(payload))
		must(c.t, err)
		if authorization != "" {
			r.Header.Set("Authorization", authorization)
		}
		if strings.HasSuffix(path, "/door-list") {
			r.Header.Set("Accept", "application/json") // otherwise it is a gzipped file
		}
		if method != http.MethodGet {
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set("Idempotency-Key", key)
		}
		response, err := http.DefaultClient.Do(r)
		must(c.t, err)
		defer func() { _ = response.Body.Close() }()
		content, err := io.ReadAll(response.Body)
		must(c.t, err)
		status = response.StatusCode
		body = c.decodeAnswer(response.Header.Get("Content-Type"), content)
		return status != http.StatusTooManyRequests && status != http.StatusServiceUnavailable
	})
	return status, body
}

// repeat makes the request of a recorded answer.
func (c siteClient) repeat(a recordedAnswer) (status int, body any) {
	c.t.Helper()
	if a.Search != nil {
		return c.send(a.Authorization, http.MethodPost, a.Path, a.Search)
	}
	return c.send(a.Authorization, http.MethodGet, a.Path, nil)
}

// call is send for a request that must succeed.
func (c siteClient) call(authorization, method, path string, request any) any {
	c.t.Helper()
	status, body := c.send(authorization, method, path, request)
	if status >= http.StatusMultipleChoices {
		c.t.Fatalf("%s %s: status %d, want success: %v", method, path, status, body)
	}
	return body
}

func (c siteClient) get(authorization, path string) any {
	c.t.Helper()
	return c.call(authorization, http.MethodGet, path, nil)
}

func (c siteClient) post(authorization, path string, request jsonObject) any {
	c.t.Helper()
	return c.call(authorization, http.MethodPost, path, request)
}

// decodeAnswer turns an answer into JSON values. A table becomes a list of objects, so that it may gain columns, and a
// page or a PDF becomes its text. Links lose the site's address, which differs at each start.
func (c siteClient) decodeAnswer(contentType string, content []byte) any {
	c.t.Helper()
	mediaType, _, _ := mime.ParseMediaType(contentType)
	if mediaType == "application/pdf" || mediaType == "text/html" {
		return missingvalue.Text(contentType, content)
	}
	content = bytes.ReplaceAll(content, []byte(c.url), nil)
	items := []any{}
	switch {
	case len(content) == 0:
	case mediaType == "application/json":
		var document any
		must(c.t, json.Unmarshal(content, &document))
		return document
	case strings.Contains(mediaType, "json"): // one document on each line
		for decoder := json.NewDecoder(bytes.NewReader(content)); decoder.More(); {
			var document any
			must(c.t, decoder.Decode(&document))
			items = append(items, document)
		}
	case mediaType == "text/csv":
		rows, err := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(content, []byte("\ufeff")))).ReadAll()
		must(c.t, err)
		for _, row := range rows[1:] {
			item := jsonObject{}
			for i, heading := range rows[0] {
				item[heading] = row[i]
			}
			items = append(items, item)
		}
	default:
		return string(content)
	}
	return items
}

// checkOut begins the payment of a hold, and pays at the sandbox. It does not tell the site. token is that of a payment
// link, as a query, or empty.
func (c siteClient) checkOut(authorization, hold, token string, buyer jsonObject, method string) visitor.Checkout {
	c.t.Helper()
	started := c.post(authorization, "/api/v1/holds/"+hold+"/checkout"+token, buyer)
	return c.payAtSandbox(started, method)
}

func (c siteClient) payAtSandbox(started any, method string) visitor.Checkout {
	c.t.Helper()
	checkout := visitor.Checkout{
		ClientSecret:   textAt(started, "client_secret"),
		PublishableKey: textAt(started, "publishable_key"),
	}
	must(c.t, visitor.New(visitor.Config{}).Pay(c.t.Context(), c.url, checkout, method))
	return checkout
}

// awaitSale asks for the state of a payment until it has made an order, and returns that answer.
func (c siteClient) awaitSale(authorization, confirmPath string) (confirmation any) {
	c.t.Helper()
	await(c.t, confirmPath, patience, func() bool {
		confirmation = c.post(authorization, confirmPath, jsonObject{})
		return textAt(confirmation, "state") != visitor.PaymentPending || sleep(100*time.Millisecond)
	})
	if textAt(confirmation, "state") != visitor.PaymentSold {
		c.t.Fatalf("%s: got %v, want a sale", confirmPath, confirmation)
	}
	return confirmation
}

type jsonObject = map[string]any

// valueAt returns a part of a JSON value, such as items.0.code, or nil.
func valueAt(value any, path string) any {
	for step := range strings.SplitSeq(path, ".") {
		items, isList := value.([]any)
		if index, err := strconv.Atoi(step); isList && err == nil && index < len(items) {
			value = items[index]
			continue
		}
		fields, _ := value.(jsonObject)
		value = fields[step]
	}
	return value
}

func textAt(value any, path string) string {
	found := valueAt(value, path)
	if found == nil {
		return ""
	}
	return fmt.Sprint(found)
}

func itemsAt(value any, path string) []any {
	items, _ := valueAt(value, path).([]any)
	return items
}
