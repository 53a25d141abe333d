package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"strings"
	"testing"
)

const hashDomains = "internal/protocol/hashdomain"

// directHashes lists the packages that hash without a domain of package hashdomain, and how often. That is right for a
// checksum of content, and for a format that others define or compute.
var directHashes = map[string]struct {
	uses   int
	reason string
}{
	"client/ballot":                {4, "the recipe of docs/reference/ballot-record.md"},
	"client/eventfile":             {1, "an image's checksum"},
	"cmd/internal/bench":           {1, "an image's checksum"},
	"cmd/internal/demo":            {1, "an image's checksum"},
	"cmd/internal/join":            {1, "the usual fingerprint of a certificate's public key"},
	"cmd/internal/release":         {1, "SHA256SUMS"},
	"cmd/internal/serve":           {1, "a certificate's fingerprint, as browsers show it"},
	"cmd/internal/servedir":        {1, "a checksum of the key files, to notice that they have changed"},
	"fsm":                          {8, "checksums of images, exports, snapshots and a ballot's published record"},
	"internal/protocol/ticketcode": {1, "an offline door's hash of an external code, which any scanner must compute"},
	"fsm/draw":                     {16, "drand, and the published recipes of the draws, which have tags of their own"},
	"fsm/holdfast":                 {2, "checksums of an order's id and of a public key"},
	"fsm/internal/images":          {1, "an image's checksum"},
	"internal/document/ticket":     {1, "an image's checksum"},
	"internal/document/wallet":     {1, "the manifest of a pkpass file"},
	"internal/input/photo":         {1, "an image's checksum"},
	"internal/office/dashboard":    {3, "checksums of images"},
	"internal/office/eventform":    {1, "a seating plan's checksum"},
	"internal/office/eventplan":    {1, "an image's checksum"},
	"internal/office/webhook":      {2, "the signature of Standard Webhooks"},
	"internal/payment/sandbox":     {4, "imitates the provider's signatures and fingerprints"},
	"internal/protocol/command":    {2, "checksums of a command, which are compared only with those of its retries"},
	"internal/simulation/visitor":  {1, "solves the puzzle, as a browser does"},
	"internal/state/auditlog":      {1, "a file's checksum"},
	"internal/state/directory":     {1, "a snapshot's checksum"},
	"internal/store/archive":       {1, "a snapshot's checksum"},
	"internal/store/backup":        {4, "checksums of files"},
	"internal/store/coldstore":     {1, "checksums of files"},
	"internal/store/personkeys":    {1, "a checksum by which nodes compare their keys"},
	"internal/store/readable":      {2, "recognizes hashes of the builds before the first release, which had no domains"},
	"internal/web/eventcache":      {1, "an image's checksum"},
	"internal/web/page":            {2, "checksums of assets, and the Content-Security-Policy"},
	"internal/web/queue":           {1, "the proof of work, which clients compute"},
	"internal/web/queuehttp":       {1, "an ETag"},
	"internal/web/server":          {1, "the Content-Security-Policy"},
}

// hashPackages matches the packages of cryptographic hashes, MACs and key derivations.
const hashPackages = `(golang.org/x/)?crypto/(sha\d+|md5|hmac|hkdf|pbkdf2|blake2.|argon2|scrypt|bcrypt)`

// countHashes counts the mentions of those packages' functions, so hmac.New(sha256.New, key) counts twice.
func countHashes(f *ast.File) (uses int) {
	isHashPackage := map[string]bool{}
	for _, imp := range f.Imports {
		imported := strings.Trim(imp.Path.Value, `"`)
		name := path.Base(imported)
		if imp.Name != nil {
			name = imp.Name.Name
		}
		isHashPackage[name] = strings.Contains(imported, "crypto/") && matches(hashPackages, imported)
	}
	for node := range ast.Preorder(f) {
		if used, ok := node.(*ast.SelectorExpr); ok {
			if pkg, ok := used.X.(*ast.Ident); ok && isHashPackage[pkg.Name] && !matches(`Size|Equal`, used.Sel.Name) {
				uses++
			}
		}
	}
	return uses
}

func TestEveryHashHasADomainOrAReason(t *testing.T) {
	t.Chdir(root)
	uses := map[string]int{}
	for dir := range directHashes {
		uses[dir] = 0
	}
	walkGo(t, func(name, source string) {
		if strings.Contains(source, "crypto/") && !matches(`.*_test\.go|(jepsen|internal/testkit)/.*`, name) {
			f, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
			must(t, err)
			uses[path.Dir(name)] += countHashes(f)
		}
	})
	delete(uses, hashDomains)
	for dir, got := range uses {
		if listed := directHashes[dir]; got != listed.uses {
			t.Errorf("%s hashes directly %d times, and directHashes allows %d (%s): add a domain to %s, or change that list",
				dir, got, listed.uses, listed.reason, hashDomains)
		}
	}
}

func TestDirectHashesAreFound(t *testing.T) {
	const planted = `package p; import (s "crypto/sha256"; "crypto/hmac")
		var _ = f(s.Sum256(nil), hmac.New(s.New, nil), s.Size, hmac.Equal(nil, nil))`
	f, err := parser.ParseFile(token.NewFileSet(), "p.go", planted, 0)
	must(t, err)
	if got := countHashes(f); got != 3 {
		t.Errorf("found %d uses in the planted file, want 3", got)
	}
}
