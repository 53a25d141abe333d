package page

import (
	"bytes"

	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/page/compiled"
)

type withoutFallback struct{ *compiled.Template }

func (t withoutFallback) Execute(b *bytes.Buffer, data any) error { return t.ExecuteCompiled(b, data) }

// OnlyCompiled returns pages that fail where they would fall back to html/template, which is several times slower.
func (p Pages) OnlyCompiled() *Pages {
	all := p.pages
	p.pages = map[*locale.Locale]map[string]pageTemplate{}
	for l, byName := range all {
		p.pages[l] = map[string]pageTemplate{}
		for name, t := range byName {
			p.pages[l][name] = withoutFallback{t.(*compiled.Template)}
		}
	}
	return &p
}
