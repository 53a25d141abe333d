package identity_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func TestARemovalEndsAMembersCertificateAndItsRenewals(t *testing.T) {
	s := newSite(t, "shop")
	own, _ := s.issue(identity.Member, "n1", time.Hour)
	other, _ := s.issue(identity.Member, "n2", time.Hour)
	server := load(t, own)
	address := echo(t, server)
	removed := load(t, other)
	open, err := identity.Network{Identity: removed}.Dial(address, 20*time.Second)
	must(t, err)
	defer open.Close()
	must(t, talk(open))

	server.AddRemovals([]holdfast.Removal{{Name: "n2", AtMs: time.Now().UnixMilli()}})
	server.AddRemovals(nil) // as from a replica that is behind
	if talk(open) == nil || visit(removed, address) == nil || visit(server, echo(t, removed)) == nil {
		t.Error("the removed member is still connected")
	}

	time.Sleep(2 * time.Millisecond)
	old, err := ca.Installed(other)
	must(t, err)
	renewed, err := s.Renew(identity.Member, "n2", old, time.Hour)
	must(t, err)
	trust, err := s.Trust()
	must(t, err)
	must(t, ca.Install(other, trust, nil, renewed.Raw))
	if visit(load(t, other), address) == nil {
		t.Error("a renewal lets the removed member in")
	}
	s.issue(identity.Member, "n2", time.Hour)
	must(t, visit(load(t, other), address))
}

func TestARemovalEndsWhatTheMachinesFrontendHasSigned(t *testing.T) {
	s := newSite(t, "shop")
	own, _ := s.issue(identity.Member, "n1", time.Hour)
	server := load(t, own)
	namesake, _ := s.issue(identity.Payment, "n2", time.Hour)
	ofMachine := filepath.Join(t.TempDir(), "frontend")
	_, err := s.ForMachine().Issue(identity.Payment, "n2", ofMachine, time.Hour)
	must(t, err)
	server.AddRemovals([]holdfast.Removal{{Name: "n2", AtMs: time.Now().UnixMilli()}})
	for dir, works := range map[string]bool{namesake: true, ofMachine: false} {
		signer := load(t, dir)
		token, _, err := signer.SignUser(holdfast.User{Organization: "acme", Email: "anna@example.org"})
		must(t, err)
		session, err := signer.SignStaffToken([]byte("anna"))
		must(t, err)
		_, err = server.VerifyUser(token)
		if _, ok := server.VerifyStaffToken(session); ok != works || (err == nil) != works {
			t.Errorf("%s: the session works: %t; the token: %v; want ok = %v, success: %v", dir, ok, err, works, works)
		}
	}
}
