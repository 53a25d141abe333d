package tidy

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// This file has the rule that programs compare codes and types, and never the text of a message. Tests may.

// foreignMessages lists the files that must read a message, because the library that wrote it has no code for the case.
var foreignMessages = map[string]string{
	"internal/protocol/conn/tlsadvice.go": "gRPC reports why a handshake failed only as text",
	"internal/cluster/raftlog/raftlog.go": "hashicorp/raft's log lines have no ids",
	"internal/web/server/readjson.go":     "encoding/json has no type for an unknown field",
	"internal/document/mail/smtp.go":      "without an enhanced code, 550 means both an unknown mailbox and a refused sender",

	"internal/testkit/tools/compatibility/goapi.go": "apidiff names what has changed only in its message",
	"internal/office/dashboard/static/upload.js":    "staff's catalogues are keyed by the English texts of the API; it only shows them",
}

var (
	messageExpression = regexp.MustCompile(`(^(message|msg)|\.(Message|Problem|Warning|Advice|Error\(\)))$`)
	// readsText matches the functions that decide by a text: those of strings and regexp, and translation.
	readsText = regexp.MustCompile(`^strings\.(Contains|HasPrefix|HasSuffix|Cut\w*|Index|Replace\w*|EqualFold)$|` +
		`\.(MatchString|Find\w*String\w*|ReplaceAllString\w*|Replace|Text)$`)
	scriptReadsMessage = regexp.MustCompile(`\.message\??(\.(includes|startsWith|endsWith|match|replace)\(| [!=]==? ['"]\w)|` +
		`\.(test|exec)\([\w.?]*\.message\)|\[[\w.?]*\.message\]`)
)

// checkMessages returns the places at which a file decides something by the text of a message.
func checkMessages(fset *token.FileSet, f *ast.File) (violations []string) {
	check := func(e ast.Expr) {
		if e != nil && messageExpression.MatchString(types.ExprString(e)) {
			violations = append(violations, fmt.Sprintf("%s matches the text of %s: give the error a code or a type",
				fset.Position(e.Pos()), types.ExprString(e)))
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if len(n.Args) > 0 && readsText.MatchString(types.ExprString(n.Fun)) {
				check(n.Args[0])
			}
		case *ast.BinaryExpr:
			text, isLiteral := n.Y.(*ast.BasicLit)
			if isLiteral && text.Value != `""` && (n.Op == token.EQL || n.Op == token.NEQ) {
				check(n.X)
			}
		case *ast.SwitchStmt:
			check(n.Tag)
		case *ast.IndexExpr:
			check(n.Index)
		}
		return true
	})
	return violations
}

func TestNoMessageIsMatchedByItsText(t *testing.T) {
	t.Chdir(root)
	fset := token.NewFileSet()
	walkGo(t, func(name, source string) {
		if strings.HasSuffix(name, "_test.go") || foreignMessages[name] != "" {
			return
		}
		f, err := parser.ParseFile(fset, name, source, 0)
		must(t, err)
		for _, violation := range checkMessages(fset, f) {
			t.Error(violation)
		}
	})
	scripts, err := filepath.Glob("internal/*/*/*/*.js")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("%d scripts, %v", len(scripts), err)
	}
	for _, name := range scripts {
		source, err := os.ReadFile(name)
		must(t, err)
		if found := scriptReadsMessage.Find(source); found != nil && foreignMessages[name] == "" {
			t.Errorf("%s matches the text of a message (%s): use the error's code", name, found)
		}
	}
}

func TestTheRuleAboutMessagesCatchesViolations(t *testing.T) {
	for statement, want := range map[string]int{
		`_ = strings.Contains(err.Error(), "x")`:       1,
		`_, _ = strings.CutPrefix(e.Message, "x")`:     1,
		`_ = pattern.FindStringSubmatch(e.Message)`:    1,
		`_ = l.Text(body.Message)`:                     1,
		`_ = err.Error() == "x"`:                       1,
		`_ = texts[message]`:                           1,
		`switch r.Advice {}`:                           1,
		`_ = e.Message != "" && future.Error() != nil`: 0,
	} {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, "x.go", "package x; func f() { "+statement+" }", 0)
		must(t, err)
		if got := checkMessages(fset, f); len(got) != want {
			t.Errorf("%s: %q, want %d", statement, got, want)
		}
	}
	for _, script := range []string{`e.message.includes('x')`, `/x/.test(r.error.message)`, `e.message === 'x'`} {
		if !scriptReadsMessage.MatchString(script) {
			t.Errorf("%s: the rule found no violation", script)
		}
	}
}
