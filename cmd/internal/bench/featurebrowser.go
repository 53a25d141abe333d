package bench

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// This file has the browser of "bench features". It follows redirects and sends forms, but loads no scripts or styles.

type browser struct {
	*stage
	http   *http.Client
	header http.Header // of every request

	location *url.URL // of the page
	page     []byte
}

// newBrowser returns a browser with an address of its own.
func (s *stage) newBrowser() *browser {
	jar, _ := cookiejar.New(nil) // it never fails
	site, err := url.Parse(s.url())
	s.fail(err)
	return &browser{stage: s, http: &http.Client{Jar: jar, Transport: s}, location: site,
		header: http.Header{"X-Forwarded-For": {s.newNetworkAddress()}, "Accept": {"text/html"}}}
}

// newNetworkAddress returns an IP address in a network of its own, because some limits count networks.
func (s *stage) newNetworkAddress() string { return visitor.NumberedAddress(s.next()<<8 + 1) }

// send loads a page. It fails unless the status is 200 or 202. address is relative to the current page.
func (b *browser) send(method, address, contentType, body string) *browser {
	target, err := b.location.Parse(address)
	b.fail(err)
	if b.err != nil {
		return b
	}
	request, err := http.NewRequestWithContext(b.ctx, method, target.String(), strings.NewReader(body))
	if err != nil {
		b.fail(err)
		return b
	}
	request.Header = b.header.Clone()
	request.Header.Set("Content-Type", contentType)
	response, err := b.http.Do(request)
	if err != nil {
		b.fail(err)
		return b
	}
	b.location = response.Request.URL
	b.page, err = io.ReadAll(response.Body)
	b.fail(errors.Join(err, response.Body.Close()))
	b.want(response.StatusCode == http.StatusOK || response.StatusCode == http.StatusAccepted,
		"%s %s: %s", method, target.Path, response.Status)
	return b
}

func (b *browser) get(address string) *browser { return b.send(http.MethodGet, address, "", "") }

// postJSON sends an object, and returns the answer.
func (b *browser) postJSON(address string, request map[string]string) (answer map[string]any) {
	body, _ := json.Marshal(request) // it cannot fail
	b.send(http.MethodPost, address, "application/json", string(body))
	if b.err == nil {
		b.fail(json.Unmarshal(b.page, &answer))
	}
	return answer
}

// shows fails unless the page has a text.
func (b *browser) shows(text string) *browser {
	b.want(bytes.Contains(b.page, []byte(text)), "%s lacks %q", b.location.Path, text)
	return b
}

// submit sends the page's first form that has an attribute which ends in mark, such as its id or its action. fields are
// pairs of a name and a value; the others stay as they are.
func (b *browser) submit(mark string, fields ...string) *browser {
	action, values := b.form(mark)
	for i := 0; i < len(fields); i += 2 {
		values.Set(fields[i], fields[i+1])
	}
	return b.post(action, values)
}

func (b *browser) post(address string, values url.Values) *browser {
	return b.send(http.MethodPost, address, "application/x-www-form-urlencoded", values.Encode())
}

// form returns the action and the values of a form: see submit.
func (b *browser) form(mark string) (action string, values url.Values) {
	document, _ := html.Parse(bytes.NewReader(b.page)) // it fails only if its reader does
	for n := range document.Descendants() {
		for _, a := range n.Attr {
			if n.DataAtom == atom.Form && strings.HasSuffix(a.Val, mark) {
				action, _ = attribute(n, "action")
				return action, valuesOf(n)
			}
		}
	}
	b.want(false, "%s has no form %q", b.location.Path, mark)
	return "", url.Values{}
}

// valuesOf returns what an untouched form sends.
func valuesOf(form *html.Node) url.Values {
	values := url.Values{}
	for n := range form.Descendants() {
		name, _ := attribute(n, "name")
		value, _ := attribute(n, "value")
		kind, _ := attribute(n, "type")
		_, checked := attribute(n, "checked")
		switch {
		case name == "":
		case n.DataAtom == atom.Input && (checked || kind != "checkbox" && kind != "radio" && kind != "file"):
			values.Add(name, value)
		case n.DataAtom == atom.Textarea:
			values.Add(name, textOf(n))
		case n.DataAtom == atom.Select:
			values.Add(name, chosenOption(n))
		}
	}
	return values
}

func chosenOption(list *html.Node) (chosen string) {
	isFirst := true
	for n := range list.Descendants() {
		if _, selected := attribute(n, "selected"); n.DataAtom == atom.Option && (selected || isFirst) {
			isFirst = false
			var hasValue bool
			if chosen, hasValue = attribute(n, "value"); !hasValue {
				chosen = textOf(n)
			}
		}
	}
	return chosen
}

func textOf(n *html.Node) string {
	if n.FirstChild == nil {
		return ""
	}
	return strings.TrimSpace(n.FirstChild.Data)
}

func attribute(n *html.Node, name string) (value string, ok bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}
