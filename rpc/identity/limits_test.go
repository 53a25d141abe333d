package identity_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

var anna = holdfast.User{Organization: "acme", Email: "anna@example.org"}

func TestCertificateFilesAreLimited(t *testing.T) {
	dir, _ := newSite(t, "shop").issue(identity.Member, "n1", time.Hour)
	path := filepath.Join(dir, identity.CAFile)
	text := read(t, path)
	text += strings.Repeat("\n", 1<<20-len(text))
	must(t, os.WriteFile(path, []byte(text), 0o644))
	load(t, dir)
	must(t, os.WriteFile(path, []byte(text+"\n"), 0o644))
	if _, err := identity.Load(dir, nil); !strings.Contains(fmt.Sprint(err), identity.CAFile+" has 1048577 bytes") {
		t.Errorf("one byte more: %v, want an error with the file's name and size", err)
	}
}

func TestChainOfATokenIsLimited(t *testing.T) {
	s := newSite(t, "shop")
	for length, want := range map[int]bool{5: true, 6: false} {
		dir, _ := s.issue(identity.Payment, fmt.Sprint("f", length), time.Hour)
		path := filepath.Join(dir, identity.CertFile)
		chain := read(t, path) + strings.Repeat(read(t, filepath.Join(dir, identity.CAFile)), length-1)
		must(t, os.WriteFile(path, []byte(chain), 0o644))
		frontend := load(t, dir)
		staffToken, err := frontend.SignStaffToken([]byte("text"))
		must(t, err)
		if _, ok := frontend.VerifyStaffToken(staffToken); ok != want {
			t.Errorf("a staff token with %d certificates is valid: %t", length, ok)
		}
		userToken, _, err := frontend.SignUser(anna)
		must(t, err)
		_, err = frontend.VerifyUser(userToken)
		if (err == nil) != want || !want && !strings.Contains(err.Error(), "6 certificates") {
			t.Errorf("a user token with %d certificates: %v", length, err)
		}
	}
}

func TestRememberedTokensAreLimited(t *testing.T) {
	soak.Only(t)
	synctest.Test(t, func(t *testing.T) {
		dir, _ := newSite(t, "shop").issue(identity.Payment, "f1", time.Hour)
		frontend := load(t, dir)
		verifyNew := func(n int) string {
			token, _, err := frontend.SignUser(holdfast.User{Organization: fmt.Sprint("org-", n), Email: anna.Email})
			must(t, err)
			_, err = frontend.VerifyUser(token)
			must(t, err)
			return token
		}
		first := verifyNew(1)
		remembersFirst := func() bool {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := frontend.VerifyUser(first)
			runtime.ReadMemStats(&after)
			must(t, err)
			return after.Mallocs-before.Mallocs < 50 // parsing its certificate alone takes more
		}
		for n := 2; n <= 4096; n++ {
			verifyNew(n)
		}
		if !remembersFirst() {
			t.Error("the first of 4,096 tokens is not remembered")
		}
		verifyNew(4097)
		if remembersFirst() {
			t.Error("the first of 4,097 tokens is still remembered")
		}
	})
}
