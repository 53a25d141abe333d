package locale

// This file finds the texts that staff read. Like templates, Go code needs no marks: every string literal that reads
// like prose is a text, and so is a format or a concatenation, with numbered placeholders for its values.

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../../../"

// staffFolders are the packages and files whose texts the dashboard shows.
var staffFolders = []string{
	"client/eventfile",
	"client/organizer/vouchers.go",
	"fsm/eventspec",
	"fsm/holdfast/currency.go",
	"fsm/holdfast/outcome.go",
	"internal/input/bankstatement",
	"internal/input/photo",
	"internal/input/soldtickets",
	"internal/input/spreadsheet",
	"internal/input/timezone",
	"internal/input/venue",
	"internal/office/bankmatch",
	"internal/office/dashboard",
	"internal/office/eventcheck",
	"internal/office/eventform",
	"internal/office/eventplan",
	"internal/office/officehttp",
	"internal/office/operation",
	"internal/office/ordersearch",
	"internal/office/planeditor",
	"internal/office/rehearsal/outlook.go",
	"internal/office/rehearsalhttp/crowd.go",
	"internal/office/report",
	"internal/office/staff",
	"internal/protocol/apierror",
	"internal/web/budget",
	"internal/web/server/errors.go",
}

// unread matches the files in staffFolders whose texts the dashboard does not show: checks of what its forms cannot send,
// and words that are compared.
var unread = regexp.MustCompile(`testdata|eventspec/(encoding|layout|plan|queuerules|removed|renames|show|spec|tier)\.go|` +
	`report/surname\.go|bankstatement/(camt|mt940|ofx|table_words)|venue/spellings`)

// staffSources returns the texts for staff, and the files in which each appears.
func staffSources(t *testing.T) map[message][]string {
	found := map[message][]string{}
	for _, folder := range staffFolders {
		err := filepath.WalkDir(root+folder, func(file string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || unread.MatchString(filepath.ToSlash(file)) {
				return err
			}
			name := strings.TrimPrefix(filepath.ToSlash(file), root)
			name = strings.TrimPrefix(strings.TrimPrefix(name, "internal/"), "office/")
			collectStaffTexts(t, file, func(text, plural string) {
				if m := (message{text, plural}); !slices.Contains(found[m], name) {
					found[m] = append(found[m], name)
				}
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for m := range found { // a noun with plural forms also serves as its singular
		if m.plural != "" {
			delete(found, message{text: m.text})
		}
	}
	return found
}

func collectStaffTexts(t *testing.T, file string, add func(text, plural string)) {
	collect := translator{forStaff: true}
	collect.text = func(text string) string {
		add(text, "")
		return text
	}
	collect.plural = func(one, many string) []string {
		add(one, many)
		return []string{one, many}
	}
	switch kind := path.Ext(file); {
	case kind == ".html":
		collect.template(read(t, file))
	case kind == ".js":
		collect.script(read(t, file))
	case kind == ".go" && !strings.HasSuffix(file, "_test.go"):
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, goTexts{t, file, add}.visit)
	}
}

// goTexts finds the texts of one Go file.
type goTexts struct {
	t    *testing.T
	file string
	add  func(text, plural string)
}

var (
	// forPrograms matches the functions whose arguments people do not read in the dashboard.
	forPrograms = regexp.MustCompile(`(?i)^panic$|\blog\w*\.(debug|info|warn|error)\w*$|^(regexp|strings\.(Has|Cut|Trim|Contains|Split))|` +
		`\.(Format|AppendFormat)$|^time\.Parse|(Header\(\)|Header|\bh)\.(Get|Set|Add|Del)$`)
	// notProse matches routes, markup, layouts of times, the values of HTTP headers, SVG paths and lists of currencies.
	notProse = regexp.MustCompile(`^(GET|POST) |<\w|</|="|\bJan(uary)?\b.*(2006|15:04)|2 Jan|15:04|^[a-z]+-src |charset=|^attachment;|` +
		`^event: |^[Mm][\d.]+[ ,]|^([a-z]{3} ){8}`)
	verb = regexp.MustCompile(`%(?:\[\d\])?[-+# 0-9.]*[a-zA-Z%]`)
	word = regexp.MustCompile(`\pL\pL`)
)

func (g goTexts) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.ImportSpec, *ast.StructType:
		return false
	case *ast.CompositeLit:
		isHeadings := strings.Contains(g.file, "/input/") && n.Type != nil && strings.HasSuffix(source(n.Type), "]string")
		isCommandHelp := strings.Contains(g.file, "/organizer/") && n.Type != nil && source(n.Type) == "Row"
		return !isHeadings && !isCommandHelp
	case *ast.KeyValueExpr:
		ast.Inspect(n.Value, g.visit)
		return false
	case *ast.CallExpr:
		return g.call(n)
	case *ast.BasicLit:
		g.text(n)
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			g.text(n)
			return false
		}
	}
	return true
}

func (g goTexts) call(call *ast.CallExpr) (descend bool) {
	function := source(call.Fun)
	name := function[strings.LastIndex(function, ".")+1:]
	last := len(call.Args) - 1
	switch {
	case forPrograms.MatchString(function):
		ast.Inspect(call.Fun, g.visit)
		if strings.HasPrefix(function, "strings.") && last >= 0 {
			ast.Inspect(call.Args[0], g.visit)
		}
		return false
	case function == "locale.Message" && constant(call.Args[0]) != "":
		g.add(constant(call.Args[0]), "")
		return false
	case strings.EqualFold(name, "plural") && last >= 2 && constant(call.Args[last-1]) != "" && constant(call.Args[last]) != "":
		g.add(constant(call.Args[last-1]), constant(call.Args[last]))
		return false
	case name == "Text" && last >= 0 && constant(call.Args[0]) != "":
		checkValues(g.t, g.file, call)
		g.add(constant(call.Args[0]), "")
		for _, value := range call.Args[1:] {
			ast.Inspect(value, g.visit)
		}
		return false
	case function == "fmt.Sprint":
		g.text(call.Args...)
		return false
	}
	return true
}

// text adds the text that some expressions make together, and looks for more in those that are not literals.
func (g goTexts) text(parts ...ast.Expr) {
	const value = "\x00"
	var joined strings.Builder
	var join func(e ast.Expr)
	join = func(e ast.Expr) {
		if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
			join(sum.X)
			join(sum.Y)
		} else if literal, ok := e.(*ast.BasicLit); ok {
			if !strings.HasPrefix(literal.Value, "`(") { // a regular expression
				joined.WriteString(constant(literal))
			}
		} else {
			joined.WriteString(value)
			ast.Inspect(e, g.visit)
		}
	}
	for _, part := range parts {
		join(part)
	}
	text := verb.ReplaceAllStringFunc(joined.String(), func(found string) string {
		switch {
		case found == "%%":
			return "%"
		case strings.HasPrefix(found, "% "):
			return found
		case strings.HasSuffix(found, "q"):
			return `"` + value + `"`
		}
		return value
	})
	// Translate finds a text after a separator without it.
	spaced := text
	text = strings.TrimSpace(strings.TrimLeft(text, " .,;:·›\n"))
	isText := isProse(spaced) && word.MatchString(text) && !notProse.MatchString(text)
	for n := 1; strings.Contains(text, value); n++ {
		text = strings.Replace(text, value, "{"+strconv.Itoa(n)+"}", 1)
	}
	if isText {
		g.add(text, "")
	}
}
