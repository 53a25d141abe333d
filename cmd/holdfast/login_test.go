package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/localcluster"
	"github.com/holdfast-db/holdfast/frontend/mail/mailtest"
	"github.com/holdfast-db/holdfast/identity"
	"github.com/holdfast-db/holdfast/identity/authority"
)

// site is a test fixture: a cluster with TLS, and a frontend at which organizers' staff sign in over HTTPS.
type site struct {
	t         *testing.T
	dir       string
	address   string // the frontend's base URL
	authority *authority.Authority
	cluster   *localcluster.Cluster
	client    *client.Client // has the rights of an operator
	mails     *mailtest.Server
}

func newSite(t *testing.T) *site {
	if testing.Short() {
		t.Skip("starts processes, and takes some seconds")
	}
	s := &site{t: t, dir: t.TempDir(), mails: mailtest.New(t)}
	var err error
	s.cluster, err = localcluster.StartWithTLS(s.dir, 1)
	must(t, err)
	t.Cleanup(func() { _ = s.cluster.Stop() })
	s.client, err = s.cluster.Connect(t.Context())
	must(t, err)
	t.Cleanup(func() { s.client.Close() })
	if s.authority, err = authority.Open(filepath.Join(s.dir, "ca")); err != nil {
		t.Fatal(err)
	}
	s.startFrontend()
	return s
}

func (s *site) startFrontend() {
	ports, err := localcluster.FreePorts(1)
	if err != nil {
		s.t.Fatal(err)
	}
	folder := filepath.Join(s.dir, "f1-identity")
	if _, err := s.authority.Issue(identity.Settlement, "f1", folder, time.Hour); err != nil {
		s.t.Fatal(err)
	}
	browserCertificate(s.t, s.dir)
	mailConfig := filepath.Join(s.dir, "mail.yaml")
	s.write("mail.yaml", fmt.Sprintf("host: %s\nport: %d\nca_file: %s\nfrom: tickets@example.org\n", s.mails.Host, s.mails.Port, s.mails.CAFile))
	listen := localcluster.Loopback(ports[0])
	s.address = "https://" + listen
	f, err := s.cluster.StartProcess("f1", filepath.Join(s.dir, "f1"), "frontend", "run", "--name", "f1", "--listen", listen, "--public-url", s.address,
		"--tls-cert", s.file("public.crt"), "--tls-key", s.file("public.key"), "--identity", folder, "--endpoints", strings.Join(s.cluster.Endpoints(), ","),
		"--secret-file", secretFile(s.t, 0o600), "--payments", "none", "--mail-config", mailConfig)
	if err != nil {
		s.t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		if conn, err := net.Dial("tcp", listen); err == nil {
			conn.Close()
			return
		}
		if !f.Running() || time.Now().After(deadline) {
			s.t.Fatalf("the frontend does not start: %s", f.LogTail())
		}
	}
}

func (s *site) file(name string) string { return filepath.Join(s.dir, name) }

func (s *site) write(name, text string) {
	if err := os.WriteFile(s.file(name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// browserCertificate creates a new HTTPS certificate for the frontends, and adds it to roots.pem so that test clients
// trust it.
func browserCertificate(t *testing.T, dir string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	form := &x509.Certificate{SerialNumber: big.NewInt(time.Now().UnixNano()), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, form, form, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	// Ignore the error: the file does not exist on the first call.
	trusted, _ := os.ReadFile(filepath.Join(dir, "roots.pem"))
	for _, file := range []struct {
		name string
		text []byte
	}{{"roots.pem", append(trusted, cert...)}, {"public.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})}, {"public.crt", cert}} {
		path := filepath.Join(dir, file.name)
		if err := errors.Join(os.WriteFile(path+".new", file.text, 0o600), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
		if file.name == "roots.pem" && len(trusted) > 0 {
			// Before switching certificates, let buyers who loaded the old roots.pem finish their visits.
			time.Sleep(2 * time.Second)
		}
	}
}

// person returns a holdfast command that authenticates with the named user's login session instead of a certificate.
func (s *site) person(name string, args ...string) *exec.Cmd {
	program, err := os.Executable()
	if err != nil {
		s.t.Fatal(err)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), localcluster.ChildEnv+"=1", "SSL_CERT_FILE="+s.file("public.crt"), cli.SessionFileEnv+"="+s.file(name+".json"))
	return cmd
}

// login runs "holdfast login" for the named user, and enters the sign-in code from the resulting email.
func (s *site) login(name, mail string) error {
	cmd := s.person(name, "login", s.address, "--mail", mail)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	in, err := cmd.StdinPipe()
	if err != nil {
		s.t.Fatal(err)
	}
	before := len(s.mails.Mails())
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	code := "AAAAA-BBBBB" // a wrong code, which is entered if no email arrives
	wait := time.Minute
	if name == "stranger" { // gets no mail
		wait = 5 * time.Second
	}
	for began := time.Now(); time.Since(began) < wait; {
		if all := s.mails.Mails(); len(all) > before {
			text, err := io.ReadAll(all[len(all)-1].Message(s.t).Body)
			if err != nil {
				s.t.Fatal(err)
			}
			code = string(regexp.MustCompile(`[A-Z2-7]{5}-[A-Z2-7]{5}`).Find(text))
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	fmt.Fprintln(in, code)
	in.Close()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, output.String())
	}
	return nil
}

func TestPeopleWorkThroughTheSite(t *testing.T) {
	s := newSite(t)
	operator := []string{"--identity", filepath.Join(s.dir, "ca", "operator"), "--endpoints", strings.Join(s.cluster.Endpoints(), ",")}
	for _, user := range [][]string{{"acme", "anna@example.org", "owner"}, {"acme", "vic@example.org", "viewer"}, {"other", "eve@example.org", "owner"}} {
		if out, err := s.person("operator", append(append(operator, "user", "set"), user...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	for name, mail := range map[string]string{"anna": "Anna@example.org", "vic": "vic@example.org", "eve": "eve@example.org"} {
		if err := s.login(name, mail); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.login("stranger", "stranger@example.org"); err == nil {
		t.Error("an address without a role signed in")
	}

	s.write("event.yaml", dated+"name: hall\ntitle: Hall\norganization: acme\ncurrency: eur\ntiers: [{name: seat, price: 0}]\nsections: [{name: floor, tier: seat, capacity: 9}]\n")
	steps := []struct {
		who    string
		args   []string
		code   int
		prints string
	}{
		{"eve", []string{"event", "apply", "-f", s.file("event.yaml")}, exitDenied, "other organizations"},
		{"anna", []string{"event", "apply", "-f", s.file("event.yaml")}, exitOK, "hall"},
		{"anna", []string{"event", "open", "hall"}, exitOK, ""},
		{"vic", []string{"event", "show", "hall"}, exitOK, "hall"},
		{"vic", []string{"event", "pause", "hall"}, exitDenied, "may not send set_sale"},
		{"eve", []string{"event", "show", "hall"}, exitNotFound, ""},
		{"anna", []string{"hold", "create", "hall", "--general", "2", "--section", "floor"}, exitOK, ""},
		{"anna", []string{"audit", "list", "hall"}, exitOK, "acme/anna@example.org"},
		{"anna", []string{"cluster", "transfer", "--shard", "1", "--to", "n1"}, exitDenied, ""},
		{"anna", []string{"logout"}, exitOK, ""},
	}
	for _, step := range steps {
		out, err := s.person(step.who, step.args...).CombinedOutput()
		code := 0
		if exit, ok := err.(*exec.ExitError); ok {
			code = exit.ExitCode()
		}
		if code != step.code || !strings.Contains(string(out), step.prints) {
			t.Errorf("%s: holdfast %s: exit code %d, want %d\n%s", step.who, strings.Join(step.args, " "), code, step.code, out)
		}
	}

	// The frontend must not forward a gRPC call without a user token, because it would run with the frontend's own
	// permissions.
	roots := x509.NewCertPool()
	public, err := os.ReadFile(s.file("public.crt"))
	if err != nil || !roots.AppendCertsFromPEM(public) {
		t.Fatal(err)
	}
	browser := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	r, err := browser.Post(s.address+"/holdfast.v1.Events/List", "application/grpc", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if r.StatusCode != http.StatusUnauthorized {
		t.Errorf("a call without a token: %s", r.Status)
	}
}
