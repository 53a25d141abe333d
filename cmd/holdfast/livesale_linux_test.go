//go:build e2e

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/localcluster"
	"github.com/holdfast-db/holdfast/cmd/internal/payments"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/testkit/e2e"
	"github.com/holdfast-db/holdfast/internal/testkit/visitor"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Values that must not appear in metrics, traces or logs.
const (
	liveName    = "Zofia Quillfeather"
	liveMail    = "quillfeather@example.org"
	liveKey     = "sk_test_00112233445566778899aabb"
	liveWebhook = "whsec_00112233445566778899aabb"
	liveSecret  = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
)

// liveSale is a test fixture with three nodes and two frontends, running as processes with TLS, and a payment sandbox.
// It sells the events "direct" and "queued".
type liveSale struct {
	*testing.T
	dir              string
	self             string // path of the binary under test
	cli              string // binary used for operator commands
	env              []string
	endpoints        []string
	nodes, frontends []*liveProcess
	bank             *sandbox.Server
	bankURL          string
	keyRevoked       atomic.Bool // makes the sandbox refuse all keys
	bought           atomic.Int64
	slow             atomic.Bool // set when a hold request takes longer than 300 ms
}

type liveProcess struct {
	name, address, admin string
	args                 []string
	cmd                  *exec.Cmd
}

func (s *liveSale) write(name, text string) { writeFile(s, s.dir, name, text) }

// newLiveFolder returns a liveSale with a temporary folder, but does not start any process.
func newLiveFolder(t *testing.T) *liveSale {
	startsProcesses(t)
	self := e2e.Binary(t)
	return &liveSale{T: t, dir: t.TempDir(), self: self, cli: self, env: os.Environ()}
}

// open starts the nodes and frontends from the given binary, with the given extra flags, and puts the events on sale.
func (s *liveSale) open(program, nodeFlags, frontendFlags string) {
	free := freeAddresses(s, 13)
	s.endpoints = free[3:6]
	s.env = append(s.env, "HOLDFAST_ENDPOINTS="+strings.Join(s.endpoints, ","), identityEnv+"=ca/operator-anna",
		payments.StripeKeyEnv+"="+liveKey, payments.StripeWebhookEnv+"="+liveWebhook)
	s.do("ca init --cluster test")
	s.do("ca issue operator anna")
	s.do("ca issue settlement f1")
	s.do("ca issue settlement f2")
	for i := range 3 {
		p := &liveProcess{name: fmt.Sprint("n", i+1), admin: free[6+i]}
		s.do("ca issue member " + p.name)
		p.args = strings.Fields(
			fmt.Sprintf(
				"node run --name %[1]s --identity ca/member-%[1]s --data-dir %[1]s --listen-raft %s --listen-client %s "+
					"--listen-admin %s --peers %s --bootstrap-expect 3 %s",
				p.name,
				free[i],
				s.endpoints[i],
				p.admin,
				strings.Join(free[:3], ","),
				nodeFlags,
			),
		)
		s.nodes = append(s.nodes, s.start(p, program))
	}
	s.openBank(free[9])
	s.cli = program
	defer func() { s.cli = s.self }()
	s.do("cluster health")
	for name, queue := range map[string]string{"direct": "", "queued": "queue: {}\n"} {
		s.write(
			"event.yaml",
			dated+queue+"name: "+name+"\ntitle: Hall\ncurrency: eur\ntiers: [{name: seat, price: 20}]\n"+
				"sections: [{name: floor, tier: seat, capacity: 20000}]\ncheckout: {mode: test, account: acct_sandbox}\n",
		)
		s.do("event apply -f event.yaml")
	}
	for _, line := range []string{"queue open queued", "queue draw queued", "event open queued", "event open direct"} {
		s.do(line)
	}
	s.write("secret", liveSecret)
	for i := range 2 {
		p := &liveProcess{name: fmt.Sprint("f", i+1), address: free[9+i], admin: free[11+i]}
		p.args = strings.Fields(
			fmt.Sprintf(
				"frontend run --name %[1]s --identity ca/settlement-%[1]s --listen %s --listen-admin %s --secret-file secret "+
					"--trusted-proxies 127.0.0.0/8 --mail log --payments sandbox --sandbox %s --publishable-key pk_test_1 %s",
				p.name,
				p.address,
				p.admin,
				s.bankURL,
				frontendFlags,
			),
		)
		s.frontends = append(s.frontends, s.start(p, program))
	}
}

func (s *liveSale) openBank(frontend string) {
	var err error
	s.bank, err = sandbox.New(sandbox.Config{
		SecretKey:       payment.NewSecret(liveKey),
		PublishableKey:  payment.NewSecret("pk_test_1"),
		ReadsPerSecond:  1000,
		WritesPerSecond: 1000,
		Endpoints: []sandbox.Endpoint{
			{URL: "http://" + frontend + "/webhooks/stripe", Secret: payment.NewSecret(liveWebhook)},
		},
	})
	must(s, err)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.keyRevoked.Load() {
			r.Header.Del("Authorization")
		}
		s.bank.Handler().ServeHTTP(w, r)
	}))
	s.bankURL = web.URL
	s.Cleanup(func() { web.Close(); s.bank.Close() })
}

// start starts a process that runs until the test ends. For a frontend, it also waits until the process is ready.
func (s *liveSale) start(p *liveProcess, program string, more ...string) *liveProcess {
	log, err := os.OpenFile(filepath.Join(s.dir, p.name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(s, err)
	defer log.Close()
	cmd := exec.CommandContext(s.Context(), program, append(p.args, more...)...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, p.cmd = s.dir, s.env, log, log, cmd
	must(s, cmd.Start())
	s.Cleanup(func() {
		if _ = cmd.Wait(); s.Failed() && p.cmd == cmd {
			text := readFile(s, log.Name())
			s.Logf("%s: %s", p.name, text[max(0, len(text)-1000):])
		}
	})
	s.await(p.name+" is ready", func() bool {
		return p.address == "" || localcluster.RespondsOK(s.Context(), "http://"+p.address+"/readyz")
	})
	return p
}

func (s *liveSale) stop(p *liveProcess) {
	s.Helper()
	must(s, errors.Join(p.cmd.Process.Signal(syscall.SIGTERM), p.cmd.Wait()))
}

func (s *liveSale) await(what string, condition func() bool) {
	s.Helper()
	for deadline := time.Now().Add(90 * time.Second); !condition(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.Fatal("waited in vain until " + what)
		}
	}
}

// try runs a holdfast command once as an operator, and returns its output and exit code.
func (s *liveSale) try(line string) (out string, code int) {
	cmd := exec.Command(s.cli, strings.Fields(line)...)
	cmd.Dir, cmd.Env = s.dir, s.env
	text, _ := cmd.CombinedOutput()
	return string(text), cmd.ProcessState.ExitCode()
}

// do repeats a command line until it succeeds.
func (s *liveSale) do(line string) string {
	s.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(300 * time.Millisecond) {
		if out, code := s.try(line); code == exitOK {
			return out
		} else if code == exitUsage || time.Now().After(deadline) {
			s.Fatalf("%s: exit code %d: %s", line, code, out)
		}
	}
}

func (s *liveSale) connect() *client.Client {
	own, err := identity.Load(filepath.Join(s.dir, "ca/operator-anna"), nil)
	must(s, err)
	c, err := client.New(s.endpoints, client.WithCredentials(own.ClientCredentials()))
	must(s, err)
	s.Cleanup(func() { c.Close(); own.Close() })
	return c
}

// buy simulates the visit of buyer number n, using both frontends. Every seventh buyer releases the seats instead of
// paying.
func (s *liveSale) buy(ctx context.Context, event string, n int, web *http.Client) error {
	v := visitor.New(visitor.Config{Event: event, HTTP: web, Address: fmt.Sprintf("10.%d.%d.1", n%256, n/256%256),
		Frontends: []string{"http://" + s.frontends[n%2].address, "http://" + s.frontends[1-n%2].address}})
	if event == "queued" {
		if _, err := v.Join(ctx); err != nil {
			return fmt.Errorf("join: %w", err)
		}
		if _, err := v.AwaitTurn(ctx); err != nil {
			return fmt.Errorf("wait: %w", err)
		}
	}
	v.SwitchFrontend()
	began := time.Now()
	h, err := v.Hold(ctx, visitor.NewKey(), visitor.SeatSelection{General: &visitor.General{Count: 2}})
	if err != nil {
		return fmt.Errorf("hold: %w", err)
	}
	if time.Since(began) > 300*time.Millisecond {
		s.slow.Store(true)
	}
	if n%7 == 6 {
		return v.Release(ctx, h.ID)
	}
	v.SwitchFrontend()
	begun, err := v.Checkout(ctx, visitor.NewKey(), h.ID, visitor.Buyer{Name: liveName, Mail: liveMail})
	if err != nil {
		return fmt.Errorf("checkout: %w", err)
	}
	if err := v.Pay(ctx, s.bankURL, begun, "pm_card_visa"); err != nil {
		return fmt.Errorf("pay: %w", err)
	}
	for v.SwitchFrontend(); ; time.Sleep(500 * time.Millisecond) {
		switch c, err := v.Confirm(ctx, h.ID); {
		case err == nil && c.Order != "":
			s.bought.Add(1)
			return nil
		case err != nil || c.State != "pending":
			return fmt.Errorf("confirm: %+v, %v", c, err)
		}
	}
}

// startBuyers keeps buying tickets in the background, with the given timeout per purchase. The returned function stops
// the buyers and returns their errors.
func (s *liveSale) startBuyers(timeout time.Duration) (stop func() error) {
	running, cancel := context.WithCancel(s.Context())
	var buyers sync.WaitGroup
	var visits atomic.Int64
	failures := make([]error, 8)
	for i := range failures {
		buyers.Go(func() {
			for timing.Sleep(running, 300*time.Millisecond) {
				// Give each buyer a different timeout, so that failed requests are spread evenly over time during a
				// fault. If they came in bursts, the alerts would reset in between and never fire.
				ctx, cancel := context.WithTimeout(s.Context(), timeout+time.Duration(i)*370*time.Millisecond)
				failures[i] = errors.Join(
					failures[i],
					s.buy(ctx, []string{"direct", "queued"}[i%2], int(visits.Add(1)), nil),
				)
				cancel()
			}
		})
	}
	s.Cleanup(buyers.Wait)
	return func() error {
		cancel()
		buyers.Wait()
		return errors.Join(failures...)
	}
}

func (s *liveSale) awaitPurchases(more int64) {
	s.Helper()
	want := s.bought.Load() + more
	s.await("tickets are sold", func() bool { return s.bought.Load() >= want })
}
