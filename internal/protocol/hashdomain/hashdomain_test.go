package hashdomain

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"testing"
)

// names reads the name of every domain from the table's source.
func names(t *testing.T) (all []string) {
	table, err := parser.ParseFile(token.NewFileSet(), "table.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(table) {
		if row, ok := node.(*ast.ValueSpec); ok {
			name, _ := strconv.Unquote(row.Values[0].(*ast.CallExpr).Args[0].(*ast.BasicLit).Value)
			all = append(all, name)
		}
	}
	if len(all) == 0 {
		t.Fatal("the table has no rows")
	}
	return all
}

func TestNoTwoDomainsOrListsOfPartsAgree(t *testing.T) {
	// These imitate another split into parts, a length, a count, and the rest of a longer name.
	inputs := [][]string{{""}, {"", ""}, {"", "", ""}, {"ab"}, {"a", "b"}, {"ab", ""}, {"", "ab"},
		{"\x00\x00\x00\x01ab"}, {"\x01\x00\x00\x00\x01ab"}, {"\x00\x00\x00\x00"}, {" key"}, {" key\x00"}}
	key := []byte("a secret that all domains share")
	isPrintable := regexp.MustCompile(`^[a-z][a-z -]*$`).MatchString
	seen := map[Hash]string{}
	for _, name := range names(t) {
		if !isPrintable(name) {
			t.Errorf("the name %q has more than small letters, spaces and hyphens", name)
		}
		for _, input := range inputs {
			var parts [][]byte
			for _, part := range input {
				parts = append(parts, []byte(part))
			}
			results := []Hash{define(name).Sum(parts[0], parts[1:]...), define(name).MAC(key, parts[0], parts[1:]...)}
			if len(parts) == 1 {
				results = append(results, Hash(defineKey(name).Derive(key, parts[0])))
			}
			use := fmt.Sprintf("%q of %q", name, input)
			for _, result := range results {
				if other, isTaken := seen[result]; isTaken {
					t.Fatalf("%s is the same as %s", use, other)
				}
				seen[result] = use
			}
		}
	}
}

// The values were computed from the package's comment, with Python's hashlib and hmac.
func TestResultsAreStable(t *testing.T) {
	key := []byte("key")
	for want, got := range map[string]Hash{
		"78676707a5ff4b8c65c8adccfacf1a5cceb2504932bbe8b141f40f58cc0a113d": Customer.Sum([]byte("17")),
		"a1bf4e69ce8c61da9b552bd9d1e2bc492fcf4e5d9404ad2a8e29fff27ef370a9": Trait.MAC(key, []byte("a"), []byte("bc")),
		"b3be1444afdea0fdff73721ce44c08584c9ca00efcf5c91c780c3e872af68504": Hash(CookieKey.Derive(key, []byte("a"))),
	} {
		if fmt.Sprintf("%x", got) != want {
			t.Errorf("got %x, want %s", got, want)
		}
	}
}

func TestSumDoesNotAllocate(t *testing.T) {
	text := fmt.Sprintf("%100d", 17)
	allocations := testing.AllocsPerRun(10, func() {
		var id [16]byte
		CommandIdempotency.Sum([]byte{1}, id[:], []byte(text))
	})
	if allocations != 0 {
		t.Errorf("%v allocations, want 0", allocations)
	}
}
