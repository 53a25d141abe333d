package eventinfo

import (
	"bytes"
	"html/template"
	"slices"
	"strconv"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"
	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// markdown converts event descriptions from Markdown to HTML. Of raw HTML it keeps the text, and of an image the
// alternative text, because browsers would load it from another server. It drops script URLs.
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

// PlainText returns the words of a Markdown description, with a line for each paragraph.
func PlainText(description string) string { return tidyLines(textOf([]byte(HTML(description)))) }

// lineBreaking has the elements that start or end a line.
var lineBreaking = []atom.Atom{atom.Br, atom.P, atom.Div, atom.Li, atom.Dt, atom.Dd, atom.Tr, atom.Blockquote, atom.Summary,
	atom.H1, atom.H2, atom.H3, atom.H4, atom.H5, atom.H6, atom.Hr}

// textOf returns the text that a browser would show for HTML, with a newline where it would break the line. What only looks
// like a tag, such as <special guest>, is text.
func textOf(source []byte) string {
	var b strings.Builder
	tokens := html.NewTokenizer(bytes.NewReader(source))
	for isCode := false; tokens.Next() != html.ErrorToken; {
		raw := string(tokens.Raw())
		switch t := tokens.Token(); {
		case t.Type == html.TextToken && !isCode:
			b.WriteString(strings.ReplaceAll(t.Data, "\n", " "))
		case t.Type == html.TextToken, t.Type == html.CommentToken, t.Type == html.DoctypeToken:
		case t.DataAtom == 0:
			b.WriteString(raw)
		case t.DataAtom == atom.Script, t.DataAtom == atom.Style:
			isCode = t.Type == html.StartTagToken
		case t.DataAtom == atom.Td, t.DataAtom == atom.Th:
			b.WriteByte(' ')
		case slices.Contains(lineBreaking, t.DataAtom):
			b.WriteByte('\n')
		}
	}
	return b.String()
}

// tidyLines removes empty lines and repeated spaces.
func tidyLines(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return strings.Join(lines, "\n")
}

func escapeLines(text string) string {
	return strings.ReplaceAll(template.HTMLEscapeString(text), "\n", "<br>\n")
}

// safeRenderer overrides the default rendering of some Markdown elements.
type safeRenderer struct{}

// headingLevelOffset is added to the level of each Markdown heading, so that it ranks below the page's own h1 and h2.
const headingLevelOffset = 2

func (safeRenderer) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindImage, func(util.BufWriter, []byte, ast.Node, bool) (ast.WalkStatus, error) {
		return ast.WalkContinue, nil // render only the image's alt text
	})
	r.Register(ast.KindRawHTML, func(w util.BufWriter, source []byte, n ast.Node, entering bool) (_ ast.WalkStatus, err error) {
		if entering {
			_, err = w.WriteString(escapeLines(textOf(n.(*ast.RawHTML).Segments.Value(source))))
		}
		return ast.WalkSkipChildren, err
	})
	r.Register(ast.KindHTMLBlock, func(w util.BufWriter, source []byte, n ast.Node, entering bool) (_ ast.WalkStatus, err error) {
		block := n.(*ast.HTMLBlock)
		raw := block.Lines().Value(source)
		if block.HasClosure() {
			raw = append(raw, block.ClosureLine.Value(source)...)
		}
		if text := tidyLines(textOf(raw)); entering && text != "" {
			_, err = w.WriteString("<p>" + escapeLines(text) + "</p>\n")
		}
		return ast.WalkSkipChildren, err
	})
	r.Register(ast.KindHeading, func(w util.BufWriter, _ []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		tag := "h" + strconv.Itoa(min(n.(*ast.Heading).Level+headingLevelOffset, 6)) + ">"
		if !entering {
			tag = "/" + tag
		}
		_, err := w.WriteString("<" + tag)
		return ast.WalkContinue, err
	})
}
