//go:build e2e

package main

import (
	"context"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/e2e"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// served is a process of "holdfast serve".
type served struct {
	t           *testing.T
	shop, setup string // without a trailing slash; setup is empty if no link was printed
	out, log    *syncBuffer
	process     *os.Process
	wait        func() error
}

func startServe(t *testing.T, dir string, flags ...string) *served {
	t.Helper()
	cmd := exec.Command(e2e.Binary(t), append([]string{"serve", "--data-dir", dir}, flags...)...)
	return watchServe(t, cmd)
}

// watchServe starts a command that runs "holdfast serve", and reads what it tells its user.
func watchServe(t *testing.T, cmd *exec.Cmd) *served {
	t.Helper()
	s := &served{t: t, out: &syncBuffer{}, log: &syncBuffer{}, wait: sync.OnceValue(cmd.Wait)}
	cmd.Stdout = s.out
	cmd.Stderr = s.log
	must(t, cmd.Start())
	s.process = cmd.Process
	ended := make(chan struct{})
	go func() {
		_ = s.wait()
		close(ended)
	}()
	t.Cleanup(func() {
		s.kill()
		if t.Failed() {
			t.Logf("serve said:\n%s%s", s.out, s.log)
		}
	})
	await(t, "serve prints its addresses", time.Minute, func() bool {
		select {
		case <-ended:
			t.Fatalf("serve has ended: %v", s.wait())
		default:
		}
		return strings.Contains(s.out.String(), "Backups") && strings.HasSuffix(s.out.String(), "\n\n") ||
			strings.Contains(s.out.String(), "without a frontend")
	})
	if strings.Contains(s.out.String(), "without a frontend") {
		return s
	}
	s.shop = find(t, `Shop +(\S+)/`, s.out.String())
	s.setup = regexp.MustCompile(`\S+/setup/\S+`).FindString(s.out.String())
	return s
}

func (s *served) kill() {
	_ = s.process.Kill()
	_ = s.wait()
}

func (s *served) stop() {
	s.t.Helper()
	must(s.t, s.process.Signal(os.Interrupt))
	must(s.t, s.wait())
}

const exampleEvent = "theatre-d-ete-example"

// setUp names the organization, and publishes the example event.
func (s *served) setUp(owner *surfer) {
	s.t.Helper()
	events := owner.open(http.StatusOK, s.setup, "organization", "Théâtre d'Été", "email", "Olga@example.org")
	mustContain(s.t, events, "olga@example.org", "Publish the example event")
	events = owner.open(http.StatusOK, s.shop+"/dashboard/example", "csrf",
		find(s.t, `name="csrf" value="(.*?)"`, events))
	mustContain(s.t, events, "The Lighthouse Keeper", "On sale")
}

// buy pays for one seat in the sandbox under the shop's address, and returns the order's id.
func (s *served) buy(with *http.Client, event, mail string) string {
	s.t.Helper()
	return s.buySeats(with, event, mail, visitor.SeatSelection{Best: &visitor.Best{Count: 1}})
}

func (s *served) buySeats(with *http.Client, event, mail string, seats visitor.SeatSelection) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	v := visitor.New(visitor.Config{Frontends: []string{s.shop}, Event: event, HTTP: with})
	paid, err := v.Buy(ctx, visitor.Purchase{
		Seats:    seats,
		Buyer:    visitor.Buyer{Email: mail, Name: "Ada Lovelace"},
		Provider: s.shop,
	})
	must(s.t, err)
	return paid.Order
}

// sleep waits, and returns false.
func sleep(d time.Duration) bool {
	time.Sleep(d)
	return false
}

// onFolder runs a command that is told only the folder of serve, and returns its output.
func onFolder(t *testing.T, dir, line string) string {
	t.Helper()
	code, out, errs := execute(t, append(strings.Fields(line), "--data-dir", dir)...)
	if code != exitOK {
		t.Fatalf("%s: exit code %d\n%s%s\nwant code = %v", line, code, out, errs, exitOK)
	}
	return out
}

func TestServeSellsATicketAndSurvivesAKill(t *testing.T) {
	startsProcesses(t)
	dir := filepath.Join(t.TempDir(), "shop")
	addresses := freeAddresses(t, 3)
	s := startServe(t, dir, "--listen", addresses[0], "--log-level", "debug")
	mustContain(t, s.out.String(), "TEST MODE")

	owner := newSurfer(t)
	stranger := newSurfer(t)
	stranger.open(http.StatusForbidden, s.setup+"x", "organization", "thief", "email", "thief@example.org")
	mustContain(t,
		owner.open(http.StatusBadRequest, s.setup, "organization", "?", "email", "olga@example.org"), "letters")
	s.setUp(owner)
	stranger.open(http.StatusForbidden, s.setup, "organization", "thief", "email", "thief@example.org")
	order := s.buy(&stranger.Client, exampleEvent, "ada@example.org")
	var emails string
	await(t, "the receipt", time.Minute, func() bool {
		emails = owner.open(http.StatusOK, s.shop+"/dashboard/email")
		return strings.Contains(emails, "ada@example.org")
	})
	tickets := find(t, `href="(http[^"]*/o/[^"]*)"`, emails)
	attachment := s.shop + strings.ReplaceAll(find(t, `href="(/dashboard/email[^"]*\.pdf)"`, emails), "&amp;", "&")
	mustContain(t, owner.open(http.StatusOK, attachment), "%PDF-")
	owner.open(http.StatusNotFound, attachment+"x")
	stranger.open(http.StatusUnauthorized, attachment)
	for _, page := range []string{s.shop + "/", s.shop + "/e/" + exampleEvent, s.shop + "/find", tickets, s.shop + "/dashboard/"} {
		mustContain(t, owner.open(http.StatusOK, page), "Test mode:")
	}
	mustContain(t, stranger.open(http.StatusNotFound, s.shop+"/nothing"), "Test mode:")
	stranger.open(http.StatusUnauthorized, s.shop+"/sandbox/books")
	key := strings.TrimSpace(readFile(t, filepath.Join(dir, servedir.SandboxKey)))
	await(t, "the frontend accepts the sandbox's webhooks", time.Minute, func() bool {
		books := stranger.open(http.StatusOK, strings.Replace(s.shop, "//", "//"+key+"@", 1)+"/sandbox/books")
		return find(t, `"webhooks_sent": (\d+)`, books) != "0"
	})
	mustContain(t, onFolder(t, dir, "cluster health"), "one node, no redundancy")
	await(t, "a backup", time.Minute, func() bool {
		_, out, _ := execute(t, "backup", "list", filepath.Join(dir, servedir.Backups))
		return strings.Contains(out, "hf-")
	})
	if code, _, errs := execute(t, "serve", "--data-dir", dir, "--listen", addresses[1]); code == exitOK {
		t.Errorf("a second serve ran in the same folder: %s", errs)
	}
	secrets, err := filepath.Glob(filepath.Join(dir, servedir.Secrets, "*"))
	must(t, err)
	printed := s.log.String() + s.out.String() + onFolder(t, dir, "settings show")
	for _, file := range secrets {
		if words := strings.Fields(readFile(t, file)); strings.Contains(printed, words[len(words)-1]) {
			t.Errorf("%s was printed", file)
		}
	}
	if strings.Contains(s.log.String(), filepath.Base(s.setup)) {
		t.Error("the setup link is in the log")
	}

	s.kill()
	again := startServe(t, dir, "--listen-admin", addresses[2])
	if again.shop != s.shop || again.setup != "" || strings.Contains(again.out.String(), "/signin/") {
		t.Errorf("after the restart at %s:\n%s", s.shop, again.out)
	}
	mustContain(t, stranger.open(http.StatusOK, tickets), "Your tickets", order)
	mustContain(t, onFolder(t, dir, "order find "+exampleEvent+" "+order), "Ada Lovelace")
	mustContain(t, owner.open(http.StatusOK, s.shop+"/dashboard/events/"+exampleEvent+"/orders"), "Ada Lovelace")
	again.buy(&stranger.Client, exampleEvent, "ben@example.org")
	mustContain(t, metricsOf(t, dir, addresses[2]), "holdfast_frontend_", "holdfast_shard_", `role="serve"`)
	mustContain(t, onFolder(t, dir, "ca issue monitor prometheus -o json"), filepath.Join(dir, servedir.CA))

	// The email page shows sign-in codes, so it must not help anyone to more rights.
	signIn := func(organization, mail, role string) *surfer {
		onFolder(t, dir, strings.Join([]string{"user set", organization, mail, role}, " "))
		b := newSurfer(t)
		b.open(http.StatusOK, strings.TrimSpace(onFolder(t, dir, "user link "+mail)))
		return b
	}
	stranger.open(http.StatusUnauthorized, s.shop+"/dashboard/email")
	signIn("theatre-d-ete", "sam@example.org", "support").open(http.StatusForbidden, s.shop+"/dashboard/email")
	colleague := newSurfer(t)
	asked := colleague.open(http.StatusOK, s.shop+"/dashboard/signin", "email", "sam@example.org")
	code := find(t, `Your code is (\S+)`, owner.open(http.StatusOK, s.shop+"/dashboard/email"))
	mustContain(t, colleague.open(http.StatusOK, s.shop+"/dashboard/signin/code",
		"state", find(t, `name="state" value="(.*?)"`, asked), "code", code), "Sign out")
	signIn("rival", "rita@example.org", "owner").open(http.StatusForbidden, s.shop+"/dashboard/email")
	owner.open(http.StatusForbidden, s.shop+"/dashboard/email")
	late := again.buy(&stranger.Client, exampleEvent, "cleo@example.org")
	again.stop()

	// The disk is lost. The secrets and the backups are enough to go on, with a new CA and new ports.
	// The sandbox's journal stands for Stripe, which loses nothing.
	lost := dir
	dir = filepath.Join(t.TempDir(), "shop")
	must(t, os.Mkdir(dir, 0o700))
	for _, name := range []string{servedir.Secrets, servedir.SandboxJournal} {
		must(t, os.Rename(filepath.Join(lost, name), filepath.Join(dir, name)))
	}
	exit, _, errs := execute(t, "serve", "--data-dir", dir, "--backup-to", filepath.Join(lost, servedir.Backups))
	if exit != exitUsage || !strings.Contains(errs, "backup restore") {
		t.Fatalf("an empty shop that would replace the backups: exit code %d, %s; want exit = %v, errs to contain %q",
			exit, errs, exitUsage, "backup restore")
	}
	onFolder(t, filepath.Join(dir, servedir.Node), "backup restore --name n1 "+filepath.Join(lost, servedir.Backups)+
		" --key "+filepath.Join(dir, servedir.BackupKey)+" --personal-key "+filepath.Join(dir, servedir.BackupPersonalKey))
	restored := startServe(t, dir, "--listen", addresses[0])
	mustContain(t, stranger.open(http.StatusOK, tickets), "Your tickets", order)
	mustContain(t, onFolder(t, dir, "order find "+exampleEvent+" "+late), late, "Ada Lovelace")
	onFolder(t, dir, "payments resume")
	restored.buy(&stranger.Client, exampleEvent, "dora@example.org")
	mustContain(t, onFolder(t, dir, "cluster health"), "one node, no redundancy")
	restored.stop()

	must(t, os.Remove(filepath.Join(dir, servedir.MasterKeys)))
	if code, _, errs := execute(t, "serve", "--data-dir", dir); code != exitUsage ||
		!strings.Contains(errs, "put back") {
		t.Errorf("without its master keys: exit code %d, %s; want code = %v, errs to contain %q",
			code, errs, exitUsage, "put back")
	}
}

// metricsOf reads the monitoring port of serve as its operator, after checking that it reports "ready".
func metricsOf(t *testing.T, dir, address string) string {
	operator, err := identity.Load(servedir.Dir(dir).Identity(identity.Operator), nil)
	must(t, err)
	defer operator.Close()
	var http2 http.Protocols
	http2.SetUnencryptedHTTP2(true) // DialAdmin has encrypted the connection already
	transport := &http.Transport{Protocols: &http2,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			conn, err := operator.DialAdmin(ctx, address)
			return struct{ net.Conn }{conn}, err
		}}
	defer transport.CloseIdleConnections()
	b := &surfer{t: t, Client: http.Client{Transport: transport}}
	b.open(http.StatusOK, "http://"+address+"/readyz")
	return b.open(http.StatusOK, "http://"+address+"/metrics")
}

func TestServeRemembersItsShardsAndSaysWhyItsNodeFails(t *testing.T) {
	startsProcesses(t)
	dir := filepath.Join(t.TempDir(), "shop")
	listen := freeAddresses(t, 1)[0]
	startServe(t, dir, "--listen", listen, "--shards", "2").kill()
	startServe(t, dir).kill()
	if code, _, errs := execute(t, "serve", "--data-dir", dir, "--shards", "3"); code == exitInterrupted ||
		!strings.Contains(errs, "shards") {
		t.Errorf("exit code %d, %s; want code != %v, errs to contain %q", code, errs, exitInterrupted, "shards")
	}
}
