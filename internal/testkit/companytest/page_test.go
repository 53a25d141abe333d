package companytest

import (
	"bytes"
	"cmp"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// This file reads the links and buttons of a page, as a browser without JavaScript does.

// action is a link, an image, or a button with the fields of its form.
type action struct {
	method    string
	to        *url.URL
	fields    url.Values
	multipart bool
	button    string // its name and value, and those of the hidden fields that say what the form does
	text      string // what a person reads on it
}

// page is a response, after all redirects.
type page struct {
	url     *url.URL
	method  string
	isHTML  bool
	status  int
	text    string // of the main part, with single spaces
	actions []action
}

func readPage(t *testing.T, response *http.Response) (*page, error) {
	defer response.Body.Close()
	p := &page{url: response.Request.URL, method: response.Request.Method, status: response.StatusCode}
	kind := response.Header.Get("Content-Type")
	if kind == "text/event-stream" {
		return p, nil
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	missingvalue.CheckResponse(t, response, body)
	if !strings.HasPrefix(kind, "text/html") {
		if p.status != http.StatusOK {
			p.text = string(body)
		}
		return p, nil
	}
	p.isHTML = true
	document, err := html.Parse(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	for n := range document.Descendants() {
		switch {
		case n.Type != html.ElementNode:
		case n.Data == "main":
			p.text = textOf(n)
		case n.Data == "a" || n.Data == "link":
			p.add(action{method: http.MethodGet, text: textOf(n)}, attribute(n, "href"))
		case n.Data == "img" || n.Data == "script" || n.Data == "iframe":
			p.add(action{method: http.MethodGet, text: n.Data}, attribute(n, "src"))
		case n.Data == "form":
			p.addButtons(document, n)
		}
	}
	return p, nil
}

// add adds an action, unless it leaves the site.
func (p *page) add(a action, address string) {
	to, err := p.url.Parse(address)
	if err == nil && address != "" && address[0] != '#' && to.Host == p.url.Host {
		to.Fragment = ""
		a.to = to
		p.actions = append(p.actions, a)
	}
}

// addButtons adds an action for each button of a form. Fields keep their values, and required ones are filled in.
func (p *page) addButtons(document, form *html.Node) {
	fields := url.Values{}
	var buttons []*html.Node
	purpose := ""
	for n := range document.Descendants() {
		if n.Type != html.ElementNode || has(n, "disabled") || !belongsTo(n, form) {
			continue
		}
		name := attribute(n, "name")
		kind := attribute(n, "type")
		switch {
		case n.Data == "button" && (kind == "" || kind == "submit"), n.Data == "input" && kind == "submit":
			buttons = append(buttons, n)
		case name == "" || kind == "file":
		case kind == "checkbox" || kind == "radio":
			if has(n, "checked") || (has(n, "required") || name == "ticket") && !fields.Has(name) {
				fields.Add(name, cmp.Or(attribute(n, "value"), "on"))
			}
		case n.Data == "select":
			fields.Add(name, chosenOption(n))
		case n.Data == "input" || n.Data == "textarea":
			value := attribute(n, "value")
			if n.Data == "textarea" && n.FirstChild != nil {
				value = n.FirstChild.Data
			}
			if value == "" && (has(n, "required") || slices.Contains(checkedByServer, name)) {
				value = cmp.Or(typedByKind[kind], typedByName[name], "Anna")
			}
			fields.Add(name, value)
			if kind == "hidden" && slices.Contains([]string{"action", "do", "confirm"}, name) {
				purpose += name + "=" + value + " "
			}
		}
	}
	for _, button := range buttons {
		a := action{
			method:    strings.ToUpper(cmp.Or(attribute(button, "formmethod"), attribute(form, "method"), "get")),
			fields:    url.Values{},
			multipart: attribute(form, "enctype") == "multipart/form-data",
			button:    purpose,
			text:      textOf(button),
		}
		for name, values := range fields {
			a.fields[name] = slices.Clone(values)
		}
		if name := attribute(button, "name"); name != "" {
			a.fields.Add(name, attribute(button, "value"))
			a.button += name + "=" + attribute(button, "value")
		}
		p.add(a, cmp.Or(attribute(button, "formaction"), attribute(form, "action"), p.url.String()))
	}
}

// What is typed into a required field.
var (
	typedByKind = map[string]string{"email": "anna@example.org", "number": "1", "url": "https://example.invalid/",
		"date": "2041-05-02", "time": "19:30", "datetime-local": "2041-05-02T19:30"}
	typedByName = map[string]string{"seats": "Gallery/A/9", "to": "Gallery/A/8", "name": "anna", "weeks": "1"}
	// checkedByServer are fields that a form needs, although the browser would send it without them.
	checkedByServer = []string{"subject", "text", "weeks", "starts"}
)

func belongsTo(n, form *html.Node) bool {
	if id := attribute(n, "form"); id != "" {
		return id == attribute(form, "id")
	}
	for parent := range n.Ancestors() {
		if parent == form {
			return true
		}
	}
	return false
}

func chosenOption(selection *html.Node) (value string) {
	chosen := false
	for n := range selection.Descendants() {
		isOption := n.Type == html.ElementNode && n.Data == "option" && !has(n, "disabled")
		if isOption && (!chosen || has(n, "selected")) {
			value = attribute(n, "value")
			if !has(n, "value") {
				value = textOf(n)
			}
			chosen = value != "" || !has(selection, "required")
		}
	}
	return value
}

func has(n *html.Node, key string) bool {
	return slices.ContainsFunc(n.Attr, func(a html.Attribute) bool { return a.Key == key })
}

func attribute(n *html.Node, key string) string {
	for _, a := range n.Attr {
		if a.Key == key {
			return a.Val
		}
	}
	return ""
}

func textOf(n *html.Node) string {
	var words []string
	for d := range n.Descendants() {
		if d.Type == html.TextNode && d.Parent.Data != "script" {
			words = append(words, strings.Fields(d.Data)...)
		}
	}
	return strings.Join(words, " ")
}

// request returns what a browser sends for the action.
func (a *action) request() (*http.Request, error) {
	to := *a.to
	if a.method == http.MethodGet {
		if a.fields != nil {
			to.RawQuery = a.fields.Encode()
		}
		return http.NewRequest(a.method, to.String(), nil)
	}
	body := bytes.NewBufferString(a.fields.Encode())
	contentType := "application/x-www-form-urlencoded"
	if a.multipart {
		body.Reset()
		w := multipart.NewWriter(body)
		for name, values := range a.fields {
			for _, value := range values {
				_ = w.WriteField(name, value) // a buffer takes everything
			}
		}
		_ = w.Close()
		contentType = w.FormDataContentType()
	}
	request, err := http.NewRequest(a.method, to.String(), body)
	if err == nil {
		request.Header.Set("Content-Type", contentType)
		request.Header.Set("Origin", to.Scheme+"://"+to.Host)
	}
	return request, err
}
