package page

import (
	"fmt"
	"html/template"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/cache"
)

// This file renders what all buyers share once. Each action of a template costs several calls by reflection, and
// templates were a fifth of the frontends' time.

var assetAction = regexp.MustCompile(`\{\{asset "([^"]+)"\}\}`)

// inline replaces each {{asset "NAME"}} in the source of a template by the file's address.
func (a *assets) inline(source string) string {
	return assetAction.ReplaceAllStringFunc(source, func(action string) string {
		return a.urls[assetAction.FindStringSubmatch(action)[1]]
	})
}

// sharedParts returns the template function "shared", which works like the action "template", but keeps the result for
// others with the same data. Use it between elements, not inside a tag. The data must have no pointers, and nothing about
// a buyer.
func sharedParts(templates *template.Template) func(name string, data any) (template.HTML, error) {
	parts := &cache.Cache[string, template.HTML]{Max: 16}
	return func(name string, data any) (template.HTML, error) {
		key := fmt.Sprintf("%s %q", name, data)
		if part, ok := parts.Get(key); ok {
			return part, nil
		}
		var text strings.Builder
		if err := templates.ExecuteTemplate(&text, name, data); err != nil {
			return "", err
		}
		part := template.HTML(text.String())
		parts.Set(key, part, time.Hour)
		return part, nil
	}
}
