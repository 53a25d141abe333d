package serve

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// The directory's other settings are in TestAChangedSettingReachesRunningFrontends, in package frontend.
func TestARemovalReachesARunningFrontend(t *testing.T) {
	testcluster.InBubble(t, func(t *testing.T) {
		issuer, err := ca.Create(t.TempDir(), "tickets.example.org")
		must(t, err)
		issue := func(role identity.Role, name string) (dir string) {
			dir = t.TempDir()
			_, err := issuer.Issue(role, name, dir, time.Hour)
			must(t, err)
			return dir
		}
		self, err := identity.Load(issue(identity.Payment, "f1"), nil)
		must(t, err)
		defer self.Close()
		c := testcluster.New(t, testcluster.Config{}).Client()
		defer followRemovals(t.Context(), c, self)()

		for _, name := range []string{"n2", "n3"} {
			certificate, err := ca.Installed(issue(identity.Member, name))
			must(t, err)
			time.Sleep(removalsEvery)
			_, err = self.Verify([]*x509.Certificate{certificate}, time.Now())
			must(t, err)

			removal := holdfast.Removal{Name: name, AtMs: time.Now().UnixMilli()}
			must(t, conn.Of(c).SubmitToDirectory(t.Context(), &command.PutRemoval{Removal: removal}))
			time.Sleep(removalsEvery + time.Second)
			if _, err := self.Verify([]*x509.Certificate{certificate}, time.Now()); err == nil {
				t.Errorf("the frontend accepts the certificate of %s after its removal, want a refusal", name)
			}
		}
	})
}
