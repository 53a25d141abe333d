package identity_test

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Before a rotation and after each of its steps, one payment frontend of each key is revoked. From then on a node must
// refuse its connections, its user tokens and its sessions, in whichever order the node gets the later files.
func TestRevocationAtEachStepOfARotation(t *testing.T) {
	site := newSite(t, "tickets.example.org")
	type program struct {
		*identity.Identity
		name, serial, token string
		session             []byte
		oldKey, revoked     bool
	}
	var programs []*program
	issue := func(count int, oldKey bool) {
		for range count {
			p := &program{name: fmt.Sprint("f", len(programs)), oldKey: oldKey}
			dir, serial := site.issue(identity.Payment, p.name, time.Hour)
			p.Identity = load(t, dir)
			p.serial = serial
			var err error
			p.token, _, err = p.SignUser(holdfast.User{Organization: "acme", Email: "anna@example.org"})
			must(t, err)
			p.session, err = p.SignStaffToken([]byte("anna"))
			must(t, err)
			programs = append(programs, p)
		}
	}
	node, _ := site.issue(identity.Member, "n1", time.Hour)
	trustsOldKey := true
	check := func(when string) {
		verifier := load(t, node)
		for _, p := range programs {
			_, tokenErr := verifier.VerifyUser(p.token)
			_, sessionOK := verifier.VerifyStaffToken(p.session)
			want := !p.revoked && (trustsOldKey || !p.oldKey)
			if (tokenErr == nil) != want || sessionOK != want || !want && accepts(t, verifier, p.Identity) {
				t.Errorf("%s: %s (old key: %t, revoked: %t): token %v, session %t, or it connects",
					when, p.name, p.oldKey, p.revoked, tokenErr, sessionOK)
			}
		}
		if dir, _ := site.issue(identity.Payment, "honest", time.Hour); !accepts(t, verifier, load(t, dir)) {
			t.Errorf("%s: a program with a new certificate cannot connect", when)
		}
	}
	give := func(file string) {
		must(t, os.WriteFile(filepath.Join(node, file), []byte(read(t, filepath.Join(site.dir, file))), 0o644))
	}
	issue(5, true)
	for step := range ca.OldKeyDeleted + 1 {
		if step > 0 {
			_, err := site.Rotate()
			must(t, err)
			give(identity.RevokedFile)
			check(fmt.Sprintf("step %d, with the new list and the previous CAs", step))
			give(identity.CAFile)
		}
		if step == ca.NewKeySigns {
			site.issue(identity.Member, "n1", time.Hour)
			issue(3, false)
		}
		trustsOldKey = step < ca.OldKeyDeleted
		check(fmt.Sprintf("step %d", step))
		done := map[bool]bool{}
		for _, p := range programs {
			if !p.revoked && !done[p.oldKey] {
				must(t, site.Revoke(p.serial))
				p.revoked = true
				done[p.oldKey] = true
			}
		}
		give(identity.RevokedFile)
		check(fmt.Sprintf("after a revocation at step %d", step))
	}
}

// accepts reports whether the server completes a handshake with a client that does not check the server.
func accepts(t *testing.T, server, client *identity.Identity) bool {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	near, err := net.Dial("tcp", l.Addr().String())
	must(t, err)
	defer near.Close()
	far, err := l.Accept()
	must(t, err)
	defer far.Close()
	own, err := client.HTTPConfig().GetCertificate(nil)
	must(t, err)
	go tls.Client(near, &tls.Config{Certificates: []tls.Certificate{*own}, InsecureSkipVerify: true}).Handshake()
	_, _, err = server.ServerCredentials().ServerHandshake(far)
	return err == nil
}
