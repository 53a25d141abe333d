package locale

import (
	"go/ast"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file checks in the source that texts receive their values, because no test shows every text.

// checkValues checks that a call of Text names each placeholder of its text.
func checkValues(t *testing.T, file string, call *ast.CallExpr) {
	if call.Ellipsis.IsValid() {
		return
	}
	var given []string
	for i := 1; i+1 < len(call.Args); i += 2 {
		given = append(given, "{"+constant(call.Args[i])+"}")
	}
	text := constant(call.Args[0])
	for _, name := range placeholders(text) {
		if !slices.Contains(given, name) {
			t.Errorf("%s: %q got the values %v, want %s too", file, text, given, name)
		}
	}
}

// The values of a script's text are an object on the same line, or a variable that is set to one.
func TestScriptsGiveTextsTheirValues(t *testing.T) {
	files, err := filepath.Glob("../../web/page/static/*.js")
	for _, folder := range []string{"static", "scanner"} {
		forStaff, _ := filepath.Glob("../../office/dashboard/" + folder + "/*.js") // fails only for a malformed pattern
		files = append(files, forStaff...)
	}
	if err != nil || len(files) == 0 {
		t.Fatalf("got %d scripts and the error %v, want the shop's scripts", len(files), err)
	}
	argument := regexp.MustCompile(`^, (\{.*|\w+)`)
	for _, file := range files {
		script := read(t, file)
		for _, at := range scriptText.FindAllStringIndex(script, -1) {
			call := script[at[0]:at[1]]
			values := strings.TrimPrefix(argument.FindString(script[at[1]:]), ", ")
			if set := strings.LastIndex(script[:at[0]], " "+values+" = {"); set >= 0 {
				values, _, _ = strings.Cut(script[set:], "\n")
			}
			values, _, _ = strings.Cut(values, "})")
			for _, name := range placeholders(call) {
				if !regexp.MustCompile(`[{,] ` + strings.Trim(name, "{}") + `[:, ]`).MatchString(values) {
					t.Errorf("%s: %s) got the values %q, want %s too", file, call, values, name)
				}
			}
		}
	}
}
