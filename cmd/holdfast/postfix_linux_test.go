//go:build e2e

package main

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

var (
	withPostfix    = flag.Bool("postfix", false, "run TestThroughPostfix, which needs root, postfix and curl")
	postfixHolders = flag.Int("postfix-holders", 200, "ticket holders in TestThroughPostfix")
)

// The instance has no SMTP client, so no email can leave the machine. It accepts any recipient, and bounces unknown ones.
const (
	postfixSettings = `compatibility_level = 3.6
queue_directory = DIR/queue
data_directory = DIR/data
maillog_file = DIR/log
maillog_file_prefixes = DIR
myhostname = mail.example.org
mydestination = example.org
inet_interfaces = loopback-only
inet_protocols = ipv4
mynetworks = 127.0.0.0/8
smtpd_peername_lookup = no
smtpd_client_event_limit_exceptions =
local_recipient_maps =
alias_maps = hash:DIR/aliases
default_transport = error
biff = no
`
	postfixServices = ` inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
error unix - - n - - error
local unix - n n - - local
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
`
)

// postfix is a private instance of Postfix.
type postfix struct {
	*testing.T
	dir string
}

func newPostfix(t *testing.T, address, aliases string) postfix {
	dir, err := os.MkdirTemp("", "postfix") // Postfix's user cannot enter t.TempDir
	must(t, err)
	p := postfix{t, dir}
	t.Cleanup(func() {
		_ = exec.Command("postfix", "-c", dir, "stop").Run() // it may not be running
		_ = os.RemoveAll(dir)
	})
	must(t, os.Chmod(dir, 0o755))
	must(t, os.Mkdir(filepath.Join(dir, "queue"), 0o755))
	for name, text := range map[string]string{"main.cf": strings.ReplaceAll(postfixSettings, "DIR", dir),
		"master.cf": address + postfixServices, "aliases": aliases} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	p.run("postalias", filepath.Join(dir, "aliases"))
	return p
}

func (p postfix) run(program string, args ...string) {
	p.Helper()
	if out, err := exec.Command(program, append([]string{"-c", p.dir}, args...)...).CombinedOutput(); err != nil {
		p.Fatalf("%s %v: %v\n%s%s", program, args, err, out, p.log())
	}
}

func (p postfix) log() string {
	text, _ := os.ReadFile(filepath.Join(p.dir, "log")) // it is missing before the first start
	return string(text)
}

// await waits until the log has a number of emails that were delivered to the mailboxes of a pattern.
func (p postfix) await(what, mailboxes string, want int, since time.Time, limit time.Duration) {
	p.Helper()
	sent := regexp.MustCompile(`to=<` + mailboxes + `@example.org>.*status=sent`)
	for ; time.Since(since) < limit; time.Sleep(500 * time.Millisecond) {
		if len(sent.FindAllString(p.log(), -1)) == want {
			p.Logf("%s: %v", what, time.Since(since).Round(100*time.Millisecond))
			return
		}
	}
	p.Fatalf("%s: not within %v\n%s", what, limit, p.log())
}

func TestThroughPostfix(t *testing.T) {
	if !*withPostfix {
		t.Skip("it needs -postfix: run .ci/soak email")
	}
	startsProcesses(t)
	const perMinute = 30
	const card = "pm_card_visa"
	holders := *postfixHolders
	lateBuyer := holders
	unknownBuyer := holders + 1
	addresses, err := loopback.Reserve(1)
	must(t, err)
	address := addresses[0]
	host, port, err := net.SplitHostPort(address)
	must(t, err)
	s := newShopWithEmailServer(t, holders+2, fmt.Sprintf("host: %s\nport: %s\nreturn_path: bounces@example.org", host, port))
	guide, err := os.ReadFile("../../docs/operating/providers.md")
	must(t, err)
	aliases := string(regexp.MustCompile(`(?m)^bounces: .*\n`).Find(guide))
	aliases = strings.Replace(aliases, "https://tickets.example.org", s.Addresses[0], 1)
	for n := range unknownBuyer {
		aliases += fmt.Sprintf("zorblax%d: /dev/null\n", n)
	}
	p := newPostfix(t, address, aliases)

	for n := range holders {
		must(t, s.buy(n, card))
	}
	time.Sleep(70 * time.Second) // a back-off for each email would now be a minute
	p.run("postfix", "start")
	p.await("the backlog of an outage", `zorblax\d+`, holders, time.Now(), 30*time.Second)

	p.run("postfix", "stop")
	p.run("postconf", fmt.Sprint("smtpd_client_message_rate_limit=", perMinute))
	p.run("postfix", "start")
	time.Sleep(time.Minute) // otherwise the frontends take the backlog for a part of what the limit allows
	began := time.Now()
	s.must("event", "email", "gig", "--subject", "Another entrance", "--text", "Use the north door.", "--yes")
	time.Sleep(140 * time.Second) // each frontend may need a minute to learn the rate
	must(t, s.buy(lateBuyer, card))
	p.await("a new buyer's tickets", fmt.Sprint("zorblax", lateBuyer), 1, time.Now(), 30*time.Second)
	p.await("the message to all holders", `zorblax\d+`, 2*holders+1, began, time.Duration(holders)*time.Minute/perMinute*5/4)
	refusals := strings.Count(p.log(), "rate limit exceeded")
	t.Logf("%d refusals", refusals)
	if refusals == 0 {
		t.Error("the rate limit was never reached")
	}

	must(t, s.buy(unknownBuyer, card))
	p.await("the bounce", "bounces", 1, time.Now(), time.Minute)
	failed := s.must("order", "list", "gig", "--state", "email_failed", "-o", "json")
	if got := strings.Count(failed, `"email_failed":true`); got != 1 {
		t.Errorf("the orders with a failed address are; got %v, want 1:\n%s", got, failed)
	}
	s.checkBooksAndPrivacy()
}
