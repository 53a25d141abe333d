package tidy

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"slices"
	"testing"
)

// ownMultiplexers lists the files and folders that may register routes without package server, with the reason.
var ownMultiplexers = map[string]string{
	"internal/web/server/route.go":           "it applies the limits",
	"internal/office/dashboard/dashboard.go": "a frontend serves it behind routes with limits",
	"internal/payment/sandbox":               "the same; alone it is a tool for tests, and limits its bodies",
	"cmd/internal/adminserver/admin.go":      "it has its own port, reads no bodies, and limits concurrent requests",
	"cmd/internal/join/server.go":            "it has its own port, and limits its bodies and connections",
	"cmd/internal/bench/bareshop.go":         "it is the minimal shop that a benchmark compares with",
	"internal/testkit/peers/shop.go":         "it is the minimal shop on PostgreSQL that a benchmark compares with",
	"internal/testkit/webtest/issuer.go":     "it is the OpenID Connect provider of tests",
}

// checkRoutes finds ways to serve a route that has no size limit and rate limit.
func checkRoutes(name string, f *ast.File) (violations []string) {
	if ownMultiplexers[name] != "" || ownMultiplexers[path.Dir(name)] != "" {
		return nil
	}
	banned := []string{"http.NewServeMux", "http.ServeMux", "http.DefaultServeMux", "http.Handle", "http.HandleFunc"}
	ast.Inspect(f, func(n ast.Node) bool {
		if e, ok := n.(*ast.SelectorExpr); ok && slices.Contains(banned, types.ExprString(e)) {
			violations = append(violations, fmt.Sprintf("%s uses %s: add a server.Route, which has limits", name, types.ExprString(e)))
		}
		return true
	})
	return violations
}

func TestRoutesWithoutLimitsAreFound(t *testing.T) {
	for source, want := range map[string]int{
		`var mux = http.NewServeMux()`:            1,
		`var mux http.ServeMux`:                   1,
		`func init() { http.HandleFunc("/", f) }`: 1,
		`var h = http.HandlerFunc(f)`:             0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package shop\n"+source, 0)
		must(t, err)
		if got := checkRoutes("internal/web/shop/new.go", f); len(got) != want {
			t.Errorf("%s: got %q, want %d violations", source, got, want)
		}
	}
}
