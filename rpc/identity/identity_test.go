package identity_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/cluster/ca"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// site is a test certificate authority, with a folder for the certificates that it issues.
type site struct {
	*ca.CA
	t   *testing.T
	dir string
}

func newSite(t *testing.T, cluster string) site {
	t.Helper()
	dir := t.TempDir()
	a, err := ca.Create(dir, cluster)
	must(t, err)
	return site{a, t, dir}
}

// issue returns the folder and the serial number of a new certificate.
func (s site) issue(role identity.Role, name string, valid time.Duration) (dir, serial string) {
	s.t.Helper()
	dir = filepath.Join(s.dir, string(role)+"-"+name)
	cert, err := s.Issue(role, name, dir, valid)
	must(s.t, err)
	return dir, cert.SerialNumber.Text(16)
}

func load(t *testing.T, dir string) *identity.Identity {
	t.Helper()
	i, err := identity.Load(dir, nil)
	must(t, err)
	t.Cleanup(func() { i.Close() })
	return i
}

// echo starts a TLS server that sends back whatever it reads, and returns its address.
func echo(t *testing.T, server *identity.Identity) string {
	l, err := identity.Network{Identity: server}.Listen("127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				io.Copy(conn, conn)
			}()
		}
	}()
	return l.Addr().String()
}

// talk sends a byte over a connection and waits for the answer.
func talk(conn net.Conn) error {
	conn.SetDeadline(time.Now().Add(20 * time.Second))
	if _, err := conn.Write([]byte{1}); err != nil {
		return err
	}
	_, err := io.ReadFull(conn, make([]byte, 1))
	return err
}

func visit(i *identity.Identity, address string) error {
	conn, err := identity.Network{Identity: i}.Dial(address, 20*time.Second)
	if err != nil {
		return err
	}
	defer conn.Close()
	return talk(conn)
}

func TestOnlyMembersOfTheClusterConnect(t *testing.T) {
	site := newSite(t, "tickets.example.org")
	other := newSite(t, "tickets.example.org")
	n1, _ := site.issue(identity.Member, "n1", time.Hour)
	address := echo(t, load(t, n1))
	n2, _ := site.issue(identity.Member, "n2", time.Hour)
	if err := visit(load(t, n2), address); err != nil {
		t.Errorf("a member: %v", err)
	}
	edge, _ := site.issue(identity.Edge, "f1", time.Hour)
	if err := visit(load(t, edge), address); err == nil {
		t.Error("a frontend connected to the port for members")
	}
	stranger, _ := other.issue(identity.Member, "n2", time.Hour)
	if err := visit(load(t, stranger), address); err == nil {
		t.Error("a member with another CA connected")
	}
	plain, err := net.Dial("tcp", address)
	must(t, err)
	defer plain.Close()
	if _, err := plain.Write([]byte("GET / HTTP/1.1\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	if answer, _ := io.ReadAll(plain); strings.Contains(string(answer), "GET") {
		t.Error("a connection without TLS was answered")
	}
}

// A renewed certificate takes effect without a restart, and leaves connections open. Revoking a certificate closes the
// connections that use it.
func TestRenewAndRevoke(t *testing.T) {
	site := newSite(t, "tickets.example.org")
	n1, _ := site.issue(identity.Member, "n1", time.Hour)
	n2, first := site.issue(identity.Member, "n2", time.Hour)
	address := echo(t, load(t, n1))
	client := load(t, n2)
	conn, err := identity.Network{Identity: client}.Dial(address, 20*time.Second)
	must(t, err)
	defer conn.Close()
	before := client.NotAfter()
	_, second := site.issue(identity.Member, "n2", 2*time.Hour)
	await(t, "the new certificate is in use", func() bool { return client.NotAfter().After(before) })
	if err := talk(conn); err != nil {
		t.Errorf("after the renewal: %v", err)
	}

	// Revoking the new certificate does not affect the connection, which was made with the old one.
	revoke := func(serial string) {
		must(t, site.Revoke(serial))
		list, err := os.ReadFile(filepath.Join(site.dir, identity.RevokedFile))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(n1, identity.RevokedFile), list, 0o644))
	}
	revoke(second)
	await(t, "the revoked program cannot connect", func() bool { return visit(client, address) != nil })
	if err := talk(conn); err != nil {
		t.Errorf("a connection with another certificate: %v", err)
	}
	revoke(first)
	await(t, "the connection is closed", func() bool { return talk(conn) != nil })
	if list, err := site.List(); err != nil || len(list) != 3 || !list[0].Revoked && !list[1].Revoked {
		t.Errorf("the list is %+v, %v", list, err)
	}
}

// During a CA key rotation, programs receive their new files one at a time. Every pair of programs must still be able
// to connect after each step.
func TestRotateCA(t *testing.T) {
	site := newSite(t, "tickets.example.org")
	var dirs []string
	for _, name := range []string{"n1", "n2"} {
		dir, _ := site.issue(identity.Member, name, time.Hour)
		dirs = append(dirs, dir)
	}
	first := read(t, filepath.Join(site.dir, identity.CAFile))
	connect := func(when string) {
		t.Helper()
		for _, pair := range [][2]int{{0, 1}, {1, 0}} {
			if err := visit(load(t, dirs[pair[0]]), echo(t, load(t, dirs[pair[1]]))); err != nil {
				t.Errorf("%s: %v", when, err)
			}
		}
	}
	for _, want := range []ca.RotationStep{ca.NewKeyTrusted, ca.NewKeySigns, ca.OldKeyDeleted} {
		a, err := ca.Open(site.dir) // reopen the CA for each step, as the CLI does
		must(t, err)
		step, err := a.Rotate()
		if err != nil || step != want {
			t.Fatalf("step %d, %v, want %v", step, err, want)
		}
		for i, name := range []string{"n1", "n2"} {
			if step == ca.NewKeySigns {
				if _, err := a.Issue(identity.Member, name, dirs[i], time.Hour); err != nil {
					t.Fatal(err)
				}
			} else if err := os.WriteFile(filepath.Join(dirs[i], identity.CAFile), []byte(read(t, filepath.Join(site.dir, identity.CAFile))), 0o644); err != nil {
				t.Fatal(err)
			}
			connect(fmt.Sprintf("step %d, after %s got its files", step, name))
		}
	}
	last := read(t, filepath.Join(site.dir, identity.CAFile))
	if strings.Contains(last, first) ||
		strings.Count(last, "BEGIN") != 1 {
		t.Errorf("these CAs are trusted, want only the new one:\n%s", last)
	}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func TestWrongFiles(t *testing.T) {
	site := newSite(t, "tickets.example.org")
	n1, _ := site.issue(identity.Member, "n1", time.Hour)
	n2, _ := site.issue(identity.Member, "n2", time.Hour)
	stranger, _ := newSite(t, "other.example.org").issue(identity.Member, "n1", time.Hour)
	for name, c := range map[string]struct{ file, text, says string }{
		"no certificate":      {identity.CertFile, "", "certificate"},
		"another key":         {identity.KeyFile, read(t, filepath.Join(n2, identity.KeyFile)), "key"},
		"another CA":          {identity.CAFile, read(t, filepath.Join(stranger, identity.CAFile)), "not valid with the CAs"},
		"no revocation list":  {identity.RevokedFile, "nothing", "no list"},
		"a certificate as it": {identity.RevokedFile, read(t, filepath.Join(n2, identity.CertFile)), identity.RevokedFile},
	} {
		dir := t.TempDir()
		must(t, os.CopyFS(dir, os.DirFS(n1)))
		must(t, os.WriteFile(filepath.Join(dir, c.file), []byte(c.text), 0o600))
		_, err := identity.Load(dir, nil)
		if err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "PRIVATE KEY") {
			t.Errorf("%s: %v; want an error, err to contain %q, err not to contain %q",
				name, err, c.says, "PRIVATE KEY")
		}
	}
	if _, err := identity.Load(t.TempDir(), nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an empty folder: %v, want %v", err, os.ErrNotExist)
	}
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func TestOnlyPaymentFrontendsAndOperatorsSignStaffTokens(t *testing.T) {
	own := newSite(t, "tickets")
	other := newSite(t, "tickets")
	dir, _ := own.issue(identity.Payment, "verifier", time.Hour)
	verifier := load(t, dir)
	for _, s := range []site{own, other} {
		for _, role := range identity.Roles() {
			dir, _ := s.issue(role, "signer", time.Hour)
			signed, err := load(t, dir).SignStaffToken([]byte("anna"))
			text, ok := verifier.VerifyStaffToken(signed)
			want := s == own && (role == identity.Payment || role == identity.Operator)
			if err != nil || ok != want || ok && string(text) != "anna" {
				t.Errorf("%s, own CA %t: %q, %t, %v", role, s == own, text, ok, err)
			}
			if _, ok := verifier.VerifyStaffToken(bytes.Replace(signed, []byte("anna"), []byte("otto"), 1)); ok {
				t.Errorf("%s: a changed text is accepted", role)
			}
		}
	}
}
