package dashboard

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has what the pages of an organization's settings share. Each page is one handler for GET and POST: a form with
// mistakes is shown again as it was sent.

// ofOrganization makes a handler act for the organization that the URL or the form names. The default is the first
// that the person owns.
func ofOrganization(handler func(*request) error) func(*request) error {
	return func(req *request) error {
		name := cmp.Or(req.FormValue("organization"), req.User.Organization)
		at := slices.IndexFunc(req.users, func(u holdfast.User) bool { return u.Organization == name })
		if at < 0 || req.users[at].Role != holdfast.RoleOwner {
			return errRole
		}
		req.User = req.users[at]
		req.InSettings = true
		return handler(req)
	}
}

// Owned returns the organizations that the signed-in person owns.
func (req *request) Owned() (names []string) {
	for _, u := range req.users {
		if u.Role == holdfast.RoleOwner {
			names = append(names, u.Organization)
		}
	}
	return names
}

// OrganizationTitle returns what buyers call an organization, or else its name in URLs.
func (req *request) OrganizationTitle(name string) string {
	if b, err := req.d.Brands.Of(req.Context(), name); err == nil && b != nil && b.Profile.Name != "" {
		return b.Profile.Name
	}
	return name
}

// OrganizationOptions returns the options of a field that chooses among organizations.
func (req *request) OrganizationOptions(names []string, chosen string) (options []settingsOption) {
	for _, name := range names {
		options = append(options, settingsOption{name, req.OrganizationTitle(name), name == chosen})
	}
	return options
}

// Settings returns the URL of a page of the organization's settings. query has names and values.
func (req *request) Settings(path string, query ...string) string {
	values := url.Values{"organization": {req.User.Organization}}
	for i := 0; i+1 < len(query); i += 2 {
		values.Set(query[i], query[i+1])
	}
	return Path + path + "?" + values.Encode()
}

// saved redirects to the page of the form, which shows text once.
func (req *request) saved(text string, query ...string) error {
	return req.redirectTo(req.Settings(req.URL.Path, query...), notice{Text: text})
}

// settingsForm is the state of a form: what was typed, and what is wrong with it.
type settingsForm struct {
	Inputs []*settingsInput
	Failed []settingsMistake
	Shown  url.Values // hidden fields: see beforeFields

	inputOf map[string]string
}

type settingsInput struct {
	Name, Label, Hint, Example string
	Control                    string // the type of an input element, or lines, letter, select, tick or ticks
	Options                    []settingsOption
	Value, Error               string
}

type settingsOption struct {
	Value, Text string
	Chosen      bool
}

// settingsMistake is an item of the template "mistakes".
type settingsMistake struct{ Anchor, Label, Text string }

// Input returns the input of a name, or nil.
func (f *settingsForm) Input(name string) *settingsInput {
	if at := slices.IndexFunc(f.Inputs, func(in *settingsInput) bool { return in.Name == name }); at >= 0 {
		return f.Inputs[at]
	}
	return nil
}

// fill sets the inputs to values.
func (f *settingsForm) fill(values url.Values) {
	for _, in := range f.Inputs {
		in.Value = unixLines(values.Get(in.Name))
		for i := range in.Options {
			in.Options[i].Chosen = slices.Contains(values[in.Name], in.Options[i].Value)
		}
	}
}

// refuse notes a mistake at its input, if the form has that.
func (f *settingsForm) refuse(name, text string) {
	mistake := settingsMistake{Text: text}
	if in := f.Input(name); in != nil {
		in.Error = text
		mistake.Anchor = name
		mistake.Label = in.Label
	}
	f.Failed = append(f.Failed, mistake)
}

// explain notes the mistakes that an operation has reported. A field has the input of its name, unless the form maps it.
func (f *settingsForm) explain(req *request, err error) {
	all := eventfile.Errors(err)
	for _, e := range all {
		f.refuse(cmp.Or(f.inputOf[e.Field], e.Field), e.Message)
	}
	if len(all) == 0 {
		e := req.explain(err)
		f.refuse(e.Field, e.Message)
	}
}

// status returns the HTTP status of the form's page.
func (f *settingsForm) status() int {
	if len(f.Failed) > 0 {
		return http.StatusUnprocessableEntity
	}
	return http.StatusOK
}

// DescribeRole returns a role with what it may do, such as "Viewer (reads figures)".
func DescribeRole(role holdfast.UserRole) string {
	return map[holdfast.UserRole]string{
		holdfast.RoleOwner:     "Owner (full access)",
		holdfast.RoleBoxOffice: "Box office (sells and refunds)",
		holdfast.RoleCheckIn:   "Check-in (scans tickets)",
		holdfast.RoleViewer:    "Viewer (sees sales figures)",
		holdfast.RoleSupport:   "Support (helps buyers and refunds)",
		holdfast.RoleAuditor:   "Auditor (read-only access)",
	}[role]
}

// roleOptions lists the roles, the most harmless first.
func roleOptions(chosen holdfast.UserRole) (options []settingsOption) {
	for _, role := range []holdfast.UserRole{holdfast.RoleViewer, holdfast.RoleCheckIn, holdfast.RoleBoxOffice,
		holdfast.RoleSupport, holdfast.RoleAuditor, holdfast.RoleOwner} {
		options = append(options, settingsOption{role.String(), DescribeRole(role), role == chosen})
	}
	return options
}

func roleInput() *settingsInput {
	return &settingsInput{Name: "role", Label: "Role", Control: "select", Options: roleOptions(holdfast.RoleViewer)}
}

// role returns the role that a form names. The operations refuse NoRole.
func (req *request) role() holdfast.UserRole {
	role, _ := holdfast.ParseUserRole(req.PostFormValue("role"))
	return role
}
