package browser

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/mail/mailtest"
)

// demoCluster is a running `holdfast demo --no-crowd`: three nodes, two frontends and the payment sandbox. The nodes
// and frontends are processes that the test can kill. Emails are delivered to a test email server.
type demoCluster struct {
	t         testing.TB
	Event     string   `json:"event"`
	Addresses []string `json:"addresses"`
	Dashboard string   `json:"dashboard"`
	Sandbox   string   `json:"sandbox"`
	Endpoints []string `json:"endpoints"`
	Processes []process
	emails    *mailtest.Server

	mu      sync.Mutex // guards running
	running map[string]process
}

type process struct {
	Name, Role, Address string
	PID                 int
}

// startDemo starts a cluster that runs until the test ends.
func startDemo(t testing.TB, flags ...string) *demoCluster {
	t.Helper()
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	s := &demoCluster{t: t, emails: mailtest.New(t), running: map[string]process{}}
	config := filepath.Join(t.TempDir(), "email.yaml")
	text := fmt.Sprintf("{host: %s, port: %d, tls: none, from: Tickets <tickets@example.org>}\n",
		s.emails.Host, s.emails.Port)
	must(t, os.WriteFile(config, []byte(text), 0o600))
	cmd := exec.Command(
		*binary,
		append([]string{"demo", "--no-crowd", "--email-config", config, "-o", "json"}, flags...)...)
	errs := &bytes.Buffer{}
	cmd.Stderr = errs
	lines, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	reader := bufio.NewReader(lines)
	first, err := reader.ReadBytes('\n')
	outputRead := make(chan struct{})
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		<-outputRead // StdoutPipe must be read to its end before Wait closes it
		if err := cmd.Wait(); err != nil {
			t.Errorf("holdfast demo ended with %v\n%s", err, errs)
		}
	})
	if err == nil {
		err = json.Unmarshal(first, s)
	}
	for _, p := range s.Processes {
		s.running[p.Name] = p
	}
	go func() {
		defer close(outputRead)
		s.listen(reader)
	}()
	if err != nil {
		t.Fatalf("holdfast demo does not start: %v\n%s", err, errs)
	}
	return s
}

// listen reads the demo's output and updates s.running whenever the demo restarts a process.
func (s *demoCluster) listen(lines *bufio.Reader) {
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		var p process
		if json.Unmarshal(line, &p) == nil && p.Name != "" {
			s.mu.Lock()
			s.running[p.Name] = p
			s.mu.Unlock()
		}
	}
}

func (s *demoCluster) process(name string) process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running[name]
}

// kill sends SIGKILL to a process. The returned function waits until the demo has restarted it.
func (s *demoCluster) kill(name string) (back func()) {
	s.t.Helper()
	before := s.process(name)
	must(s.t, syscall.Kill(before.PID, syscall.SIGKILL))
	return func() {
		s.t.Helper()
		s.until(name+" is back", func() bool { return s.process(name).PID != before.PID })
	}
}

// stall stops a process with SIGSTOP. The returned function resumes it.
func (s *demoCluster) stall(name string) (resume func()) {
	s.t.Helper()
	send := func(signal syscall.Signal) {
		if err := syscall.Kill(s.process(name).PID, signal); err != nil {
			s.t.Error(err)
		}
	}
	send(syscall.SIGSTOP)
	return func() { send(syscall.SIGCONT) }
}

// until waits for a condition outside the browser.
func (s *demoCluster) until(what string, holds func() bool) {
	s.t.Helper()
	for end := time.Now().Add(*stepTimeout); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("%s: not within %v", what, *stepTimeout)
		}
	}
}

// ask runs a holdfast command and returns its output and exit code.
func (s *demoCluster) ask(input string, args ...string) (out string, code int) {
	s.t.Helper()
	cmd := exec.Command(*binary, append(args, "--endpoints", strings.Join(s.Endpoints, ","))...)
	cmd.Stdin = strings.NewReader(input)
	both, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		s.t.Fatal(err)
	}
	return string(both), cmd.ProcessState.ExitCode()
}

// must runs a holdfast command that has to succeed.
func (s *demoCluster) must(args ...string) string {
	s.t.Helper()
	out, code := s.ask("", args...)
	if code != 0 {
		s.t.Fatalf("holdfast %s: exit code %d\n%s", strings.Join(args, " "), code, out)
	}
	return out
}

// answer runs a holdfast command and decodes its JSON output.
func answer[T any](s *demoCluster, args ...string) (v T) {
	s.t.Helper()
	out := s.must(append(args, "-o", "json")...)
	if err := json.NewDecoder(strings.NewReader(out)).Decode(&v); err != nil && !errors.Is(err, io.EOF) {
		s.t.Fatalf("holdfast %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return v
}

// openQueue creates an event and opens its queue. It adds name, title, currency and checkout to the given event file.
func (s *demoCluster) openQueue(name, file string) {
	s.t.Helper()
	text := fmt.Sprintf(
		"name: %s\ntitle: The Small House\nvenue: {name: Hall, time_zone: Europe/Berlin}\nstarts: 2099-01-01 20:00\n"+
			"currency: eur\ncheckout: {mode: test, account: acct_demo}\n%s",
		name,
		file,
	)
	if out, code := s.ask(text, "event", "apply", "-f", "-"); code != 0 {
		s.t.Fatalf("%s\n%s", out, text)
	}
	// Opening the queue also makes the event visible to visitors.
	s.must("queue", "open", name)
	// Wait until every frontend knows the event and its queue. They refresh their event lists every two seconds.
	for _, address := range s.Addresses {
		s.until("the event is shown", func() bool {
			a, err := http.Get(address + "/e/" + name)
			if err != nil {
				return false
			}
			defer a.Body.Close()
			page, err := io.ReadAll(a.Body)
			return err == nil && strings.Contains(string(page), `id="join"`)
		})
	}
}

// sell creates an event and puts it on sale: it opens the queue, runs the draw and opens the sale.
func (s *demoCluster) sell(name, file string) {
	s.t.Helper()
	s.openQueue(name, file)
	s.must("queue", "draw", name)
	s.must("event", "open", name)
}
