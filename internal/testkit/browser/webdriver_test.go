package browser

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This file drives WebKitGTK and Firefox, each in a window on an X server of its own, so that keys can really be pressed.
// WebKit speaks WebDriver over HTTP. Firefox takes the same commands over Marionette, and so needs no geckodriver.

var engines = flag.Bool("engines", false, "also test in WebKitGTK and Firefox: see .ci/install browser")

// window is a browser that is not Chromium.
type window struct {
	t       testing.TB
	engine  string
	environ []string
	// send runs a WebDriver command, which has a name in Marionette and a route below an HTTP session.
	send func(name, route string, parameters map[string]any) (json.RawMessage, error)
}

// inEachEngine runs a test in a new window of WebKit, and in one of Firefox.
func inEachEngine(t *testing.T, test func(t *testing.T, w *window)) {
	if !*engines {
		t.Skip("runs with -engines only")
	}
	for _, engine := range []string{"webkit", "firefox"} {
		t.Run(engine, func(t *testing.T) { test(t, newDesktop(t).openWindow(engine)) })
	}
}

// newDesktop starts an X server and a window manager. Call openWindow next.
func newDesktop(t testing.TB) *window {
	w := &window{t: t, environ: []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir()}}
	w.setVariable("DISPLAY=:", w.start("Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-noreset", "-screen", "0", "600x1000x24"))
	w.start("openbox")
	return w
}

// setVariable completes an environment variable of later programs with the first line of an output.
func (w *window) setVariable(prefix string, output io.Reader) {
	line, err := bufio.NewReader(output).ReadString('\n')
	must(w.t, err)
	w.environ = append(w.environ, prefix+strings.TrimSpace(line))
}

// openWindow starts "webkit" or "firefox", as narrow as it can be.
func (w *window) openWindow(engine string) *window {
	w.engine = engine
	if engine == "webkit" {
		w.startWebKit()
	} else {
		w.startFirefox()
	}
	w.command("SetWindowRect", "POST /window/rect", map[string]any{"x": 0, "y": 0, "width": phone.width, "height": phone.height})
	return w
}

// start runs a program until the test ends, and returns its output.
func (w *window) start(name string, args ...string) io.Reader {
	program := exec.Command(name, args...)
	program.Env = w.environ
	program.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	output, err := program.StdoutPipe()
	must(w.t, err)
	must(w.t, program.Start())
	w.t.Cleanup(func() {
		_ = syscall.Kill(-program.Process.Pid, syscall.SIGKILL) // with its children
		_ = program.Wait()
	})
	return output
}

func (w *window) run(name string, args ...string) {
	w.t.Helper()
	program := exec.Command(name, args...)
	program.Env = w.environ
	if output, err := program.CombinedOutput(); err != nil {
		w.t.Fatalf("%s: %v\n%s", name, err, output)
	}
}

func freePort(t testing.TB) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	return strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
}

// dial waits until a program listens.
func (w *window) dial(port string) (c net.Conn) {
	w.await("the browser starts", func() (err error) {
		c, err = net.Dial("tcp", "127.0.0.1:"+port)
		return err
	})
	w.t.Cleanup(func() { c.Close() })
	return c
}

func (w *window) startWebKit() {
	port := freePort(w.t)
	w.environ = append(w.environ, "WEBKIT_DISABLE_COMPOSITING_MODE=1")
	w.start("WebKitWebDriver", "--port="+port)
	w.dial(port).Close()
	base := "http://127.0.0.1:" + port + "/session"
	driver := http.Client{Timeout: *stepTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	w.send = func(_, route string, parameters map[string]any) (json.RawMessage, error) {
		method, path, _ := strings.Cut(route, " ")
		body, err := json.Marshal(parameters)
		must(w.t, err)
		request, err := http.NewRequest(method, base+path, bytes.NewReader(body))
		must(w.t, err)
		response, err := driver.Do(request)
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		var answer struct{ Value json.RawMessage }
		if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || response.StatusCode != http.StatusOK {
			return nil, fmt.Errorf("%s: %s (%v)", response.Status, answer.Value, err)
		}
		return answer.Value, nil
	}
	browsers, _ := filepath.Glob("/usr/lib/*/webkit2gtk-4.*/MiniBrowser")
	if len(browsers) == 0 {
		w.t.Fatal("WebKitGTK's MiniBrowser is not installed")
	}
	options := map[string]any{"binary": browsers[0], "args": []string{"--automation", "--enable-itp"}}
	var session struct{ SessionID string }
	must(w.t, json.Unmarshal(w.command("NewSession", "POST ", map[string]any{
		"capabilities": map[string]any{"alwaysMatch": map[string]any{"webkitgtk:browserOptions": options}}}), &session))
	base += "/" + session.SessionID
}

func (w *window) startFirefox() {
	port := freePort(w.t)
	profile := w.t.TempDir()
	preferences := fmt.Sprintf("user_pref('marionette.port', %s);\nuser_pref('network.proxy.type', 0);\n", port)
	must(w.t, os.WriteFile(filepath.Join(profile, "user.js"), []byte(preferences), 0o600))
	w.start("firefox-esr", "--marionette", "--no-remote", "--profile", profile)
	link := w.dial(port)
	answers := bufio.NewReader(link)
	receive := func() ([]byte, error) { // a message is its length, a colon and JSON
		var size int
		must(w.t, link.SetDeadline(time.Now().Add(*stepTimeout)))
		if _, err := fmt.Fscanf(answers, "%d:", &size); err != nil {
			return nil, err
		}
		message := make([]byte, size)
		_, err := io.ReadFull(answers, message)
		return message, err
	}
	_, err := receive() // the greeting
	must(w.t, err)
	w.send = func(name, _ string, parameters map[string]any) (json.RawMessage, error) {
		request, err := json.Marshal([]any{0, 1, "WebDriver:" + name, parameters})
		must(w.t, err)
		must(w.t, link.SetDeadline(time.Now().Add(*stepTimeout)))
		_, err = fmt.Fprintf(link, "%d:%s", len(request), request)
		must(w.t, err)
		message, err := receive()
		must(w.t, err)
		var failure *struct{ Message string }
		var result struct{ Value json.RawMessage }
		must(w.t, json.Unmarshal(message, &[]any{new(int), new(int), &failure, &result}))
		if failure != nil {
			return nil, fmt.Errorf("%s: %s", name, failure.Message)
		}
		return result.Value, nil
	}
	w.command("NewSession", "", map[string]any{})
}

func (w *window) command(name, route string, parameters map[string]any) json.RawMessage {
	w.t.Helper()
	value, err := w.send(name, route, parameters)
	must(w.t, err)
	return value
}

func (w *window) open(url string) {
	w.t.Helper()
	w.command("Navigate", "POST /url", map[string]any{"url": url})
}

// tryEval returns the JSON of a JavaScript expression, or of what it promises.
func (w *window) tryEval(expression string) (string, error) {
	value, err := w.send("ExecuteScript", "POST /execute/sync", map[string]any{"script": "return " + expression, "args": []any{}})
	return string(value), err
}

func (w *window) eval(expression string) string {
	w.t.Helper()
	value, err := w.tryEval(expression)
	must(w.t, err)
	return value
}

func (w *window) await(what string, try func() error) {
	w.t.Helper()
	for end := time.Now().Add(*stepTimeout); ; time.Sleep(100 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			w.t.Fatalf("%s: not within %v: %v", what, *stepTimeout, err)
		}
	}
}

// until waits for a loaded page in which a JavaScript expression is true.
func (w *window) until(what, expression string) {
	w.t.Helper()
	w.await(what, func() error {
		page, err := w.tryEval("document.readyState === 'complete' && Boolean(" + expression + ") || document.body.innerText")
		if err == nil && page != "true" {
			return fmt.Errorf("the page says %.600s", page)
		}
		return err
	})
}

// click moves the mouse to the middle of an element, and presses it. So a hidden or covered element does not get the click.
func (w *window) click(selector string) {
	w.t.Helper()
	element := fmt.Sprintf("document.querySelector(%q)", selector)
	w.until(selector+" is shown", element+"?.getClientRects().length")
	var at struct{ X, Y int }
	must(w.t, json.Unmarshal([]byte(w.eval(`(e => {
		if (!e.closest('.plan')) e.scrollIntoView({ block: 'center' });
		const r = e.getBoundingClientRect();
		return { x: r.x + r.width / 2 | 0, y: r.y + r.height / 2 | 0 };
	})(`+element+`)`)), &at))
	w.command("PerformActions", "POST /actions", map[string]any{"actions": []any{map[string]any{
		"type": "pointer", "id": "mouse", "actions": []map[string]any{
			{"type": "pointerMove", "x": at.X, "y": at.Y}, {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0},
		}}}})
}

// pressKeys presses the keys that type a text on a US keyboard, as a hand scanner does when it leaves the factory.
func (w *window) pressKeys(text string) {
	w.t.Helper()
	const shift = 50 // X11's key codes
	firstKeys := map[string]int{"1234567890": 10, "QWERTYUIOP": 24, "ASDFGHJKL": 38, "ZXCVBNM": 52, "\n": 36}
	args := []string{"key", "--delay", "8"}
	for _, letter := range text {
		for row, first := range firstKeys {
			if at := strings.IndexRune(row, letter); at >= 0 && letter >= 'A' {
				args = append(args, fmt.Sprintf("%d+%d", shift, first+at))
			} else if at >= 0 {
				args = append(args, strconv.Itoa(first+at))
			}
		}
	}
	w.run("xdotool", args...)
}

// look fails the test if the page is wider than the window or calls the browser too old, and writes a screenshot if -shots is set.
func (w *window) look(name string) {
	w.t.Helper()
	const faults = `[document.documentElement.scrollWidth > innerWidth + 1, document.querySelector('.too-old').offsetHeight > 0]`
	if got := w.eval(faults); got != "[false,false]" {
		w.t.Errorf("%s: too wide and too old are %s", name, got)
	}
	if *shots == "" {
		return
	}
	var encoded string
	must(w.t, json.Unmarshal(w.command("TakeScreenshot", "GET /screenshot", map[string]any{"full": false}), &encoded))
	png, err := base64.StdEncoding.DecodeString(encoded)
	must(w.t, err)
	must(w.t, os.WriteFile(filepath.Join(*shots, name+"-"+w.engine+".png"), png, 0o644))
}
