package overload

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

var withBrowsers = flag.Bool("browsers", false, "run the tests that need chromium and firefox-esr")

// postingPage sends POSTs with short pauses, and then says how many have failed.
const postingPage = `<!doctype html><link rel="icon" href="data:,"><script type="module">
let failed = 0;
for (let i = 0; i < 100; i++) {
  await fetch('/hold', { method: 'POST', body: '{}' }).catch(() => failed++);
  await new Promise(done => setTimeout(done, Math.random() * 40));
}
location = '%s/?failed=' + failed;
</script>`

// Real browsers send POSTs over a round trip of 40 ms, while their idle connections are released all the time.
func TestBrowsersLoseNoPostToARelease(t *testing.T) {
	if !*withBrowsers {
		t.Skip("needs -browsers; .ci/run runs it")
	}
	for name, command := range map[string]func(*testing.T, *site, string) []string{"chromium": chromium, "firefox": firefox} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, 100)
			failed := make(chan string, 10)
			results := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				failed <- r.FormValue("failed")
			}))
			defer results.Close()
			s.page = fmt.Sprintf(postingPage, results.URL)
			go func() {
				for timing.Sleep(t.Context(), rand.N(60*time.Millisecond)) {
					s.releaseOldest()
				}
			}()
			address := distant(t, s.address, 20*time.Millisecond)
			line := append(command(t, s, address), "https://"+address+"/page")
			process := exec.Command(line[0], line[1:]...)
			process.Env = append(os.Environ(), "HOME="+profileDir(t))
			must(t, process.Start())
			defer process.Wait()
			defer process.Process.Signal(os.Interrupt)
			select {
			case got := <-failed:
				if got != "0" || s.Released() < 10 {
					t.Errorf("%s POSTs failed with %d releases, want none with at least 10", got, s.Released())
				}
			case <-time.After(2 * time.Minute):
				t.Fatal("the page has not finished")
			}
		})
	}
}

func (s *site) releaseOldest() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if oldest := s.idle[idleVisitor].Front(); oldest != nil {
		oldest.Value.(*Conn).release()
	}
}

// profileDir is not t.TempDir, which fails if a browser's child process still writes to it.
func profileDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "holdfast-browser-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func chromium(t *testing.T, _ *site, _ string) []string {
	line := []string{"chromium", "--headless", "--disable-gpu", "--no-first-run", "--disable-background-networking",
		"--remote-debugging-port=0", "--ignore-certificate-errors", "--no-proxy-server", "--user-data-dir=" + profileDir(t)}
	if os.Geteuid() == 0 {
		line = append(line, "--no-sandbox")
	}
	return line
}

func firefox(t *testing.T, s *site, address string) []string {
	profile := profileDir(t)
	fingerprint := strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(s.certificate.Certificate[0])), " ", ":")
	exception := address + ":\tOID.2.16.840.1.101.3.4.2.1\t" + fingerprint + "\t\n"
	must(t, os.WriteFile(filepath.Join(profile, "cert_override.txt"), []byte(exception), 0o600))
	must(t, os.WriteFile(filepath.Join(profile, "user.js"), []byte(`user_pref("network.proxy.type", 0);`), 0o600))
	return []string{"firefox-esr", "--headless", "--no-remote", "--profile", profile}
}

// distant returns an address that leads to target, with a delay in each direction.
func distant(t *testing.T, target string, delay time.Duration) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", target)
			if err != nil {
				near.Close()
				continue
			}
			go copyLate(near, far, delay)
			go copyLate(far, near, delay)
		}
	}()
	return listener.Addr().String()
}

func copyLate(to io.WriteCloser, from io.Reader, delay time.Duration) {
	type packet struct {
		due  time.Time
		data []byte
	}
	packets := make(chan packet, 1024)
	go func() {
		defer close(packets)
		for err := error(nil); err == nil; {
			data := make([]byte, 32<<10)
			var n int
			n, err = from.Read(data)
			packets <- packet{time.Now().Add(delay), data[:n]}
		}
	}()
	defer to.Close()
	for p := range packets {
		time.Sleep(time.Until(p.due))
		to.Write(p.data)
	}
}
