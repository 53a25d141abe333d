package identity_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// VerifyUser remembers valid tokens. Whatever ends a token must also end one that has just been verified.
func TestAVerifiedTokenStillEnds(t *testing.T) {
	const signerLifeShort = identity.UserTokenLife / 3
	type world struct {
		site
		server          *identity.Identity
		serverDir       string
		signerSerialHex string
	}
	for name, c := range map[string]struct {
		signerLife time.Duration
		end        func(world)
	}{
		"it expires":                       {time.Hour, func(world) { time.Sleep(identity.UserTokenLife + time.Minute) }},
		"its signer's certificate expires": {signerLifeShort, func(world) { time.Sleep(signerLifeShort + time.Second) }},
		"its signer's machine is removed": {time.Hour, func(w world) {
			w.server.AddRemovals([]holdfast.Removal{{Name: "n2", AtMs: time.Now().UnixMilli()}})
		}},
		"its signer's certificate is revoked": {time.Hour, func(w world) {
			must(w.t, w.Revoke(w.signerSerialHex))
			list := read(w.t, filepath.Join(w.dir, identity.RevokedFile))
			must(w.t, os.WriteFile(filepath.Join(w.serverDir, identity.RevokedFile), []byte(list), 0o644))
			time.Sleep(3 * time.Second) // until the files are read again
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := world{site: newSite(t, "shop")}
				w.serverDir, _ = w.issue(identity.Member, "n1", time.Hour)
				w.server = load(t, w.serverDir)
				signerDir := t.TempDir()
				cert, err := w.ForMachine().Issue(identity.Payment, "n2", signerDir, c.signerLife)
				must(t, err)
				w.signerSerialHex = cert.SerialNumber.Text(16)
				token, _, err := load(t, signerDir).SignUser(holdfast.User{Organization: "acme", Email: "anna@example.org"})
				must(t, err)
				for range 2 {
					if user, err := w.server.VerifyUser(token); err != nil || user.Email != "anna@example.org" {
						t.Fatalf("the new token is that of %+v: %v, want user.Email = %q",
							user, err, "anna@example.org")
					}
				}
				c.end(w)
				if _, err := w.server.VerifyUser(token); err == nil {
					t.Error("the token is still valid")
				}
			})
		})
	}
}
