package dashboard

import (
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file leads back to a form on an order's page, after a refusal or from a preview. The form names its id in the field
// "form". Its values travel in the URL, so only fields without personal data are kept.

var (
	orderForms = []string{"refund", "invoice", "surplus", "buyer", "billing"}
	keptFields = []string{"ticket", "amount", "resell", "fees", "by", "reference"}
)

// keptBytesMax is the longest value that a kept field accepts.
const keptBytesMax = 64

// pathToForm returns the path of an order's page, relative to Base, with the submitted form open and filled in.
func (req *request) pathToForm(id holdfast.OrderID) string {
	path := "/orders/" + id.String()
	form := req.PostFormValue("form")
	if !slices.Contains(orderForms, form) {
		return path
	}
	query := url.Values{"form": {form}}
	for _, name := range keptFields {
		values := req.PostForm[name]
		for _, value := range values[:min(len(values), holdfast.UnitsPerOrderMax)] {
			if value != "" && len(value) <= keptBytesMax {
				query.Add(name, value)
			}
		}
	}
	return path + "?" + query.Encode() + "#" + form
}

// typedFields has the values with which a form is filled in. It is nil for a fresh form.
type typedFields url.Values

// Reopened returns what was typed into a form of the order's page, if pathToForm has led there.
func (req *request) Reopened(form string) typedFields {
	if query := req.URL.Query(); query.Get("form") == form {
		return typedFields(query)
	}
	return nil
}

// Get returns a field's value, or "".
func (f typedFields) Get(name string) string { return url.Values(f).Get(name) }

// Has reports whether a field has this among its values.
func (f typedFields) Has(name, value string) bool { return slices.Contains(f[name], value) }
