package eventinfo

import (
	"bytes"
	"html/template"
	"strconv"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"
)

// markdown converts event descriptions from Markdown to HTML. It drops raw HTML and script URLs. It also drops images,
// because browsers would load them from other servers.
var markdown = goldmark.New(
	goldmark.WithRendererOptions(renderer.WithNodeRenderers(util.Prioritized(safeRenderer{}, 100))))

// HTML converts a Markdown description to HTML.
func HTML(description string) template.HTML {
	var b bytes.Buffer
	if markdown.Convert([]byte(description), &b) != nil {
		return template.HTML(template.HTMLEscapeString(description))
	}
	return template.HTML(b.String())
}

// safeRenderer overrides the default rendering of some Markdown elements.
type safeRenderer struct{}

// headingLevelOffset is added to the level of each Markdown heading, so that it ranks below the page's own h1 and h2.
const headingLevelOffset = 2

func (safeRenderer) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindImage, func(util.BufWriter, []byte, ast.Node, bool) (ast.WalkStatus, error) {
		return ast.WalkContinue, nil // render only the image's alt text
	})
	omit := func(util.BufWriter, []byte, ast.Node, bool) (ast.WalkStatus, error) { return ast.WalkSkipChildren, nil }
	r.Register(ast.KindRawHTML, omit)
	r.Register(ast.KindHTMLBlock, omit)
	r.Register(ast.KindHeading, func(w util.BufWriter, _ []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		tag := "h" + strconv.Itoa(min(n.(*ast.Heading).Level+headingLevelOffset, 6)) + ">"
		if !entering {
			tag = "/" + tag
		}
		_, err := w.WriteString("<" + tag)
		return ast.WalkContinue, err
	})
}
