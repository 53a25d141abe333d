package browser

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

var orca = flag.Bool("orca", false, "listen to the screen reader Orca in Firefox; it needs an idle machine, and .ci/install orca")

// Orca writes what it says to its log, which is complete only when it has ended. So the test gives it time to speak.
func TestOrcaReadsTheWaitingRoomAndTheCheckout(t *testing.T) {
	if !*orca {
		t.Skip("runs with -orca only")
	}
	shop := testShop(t, nil)
	shop.PauseQueue()
	w := newDesktop(t)
	w.setVariable("DBUS_SESSION_BUS_ADDRESS=", w.start("dbus-daemon", "--session", "--print-address"))
	w.environ = append(w.environ, "GNOME_ACCESSIBILITY=1", "LANG=C.UTF-8")
	log := filepath.Join(t.TempDir(), "orca.log")
	reader := exec.Command("orca", "--debug-file", log)
	reader.Env = w.environ
	must(t, reader.Start())
	defer reader.Process.Kill()
	listen := func() { time.Sleep(6 * time.Second) }
	listen()

	w.openWindow("firefox").open(shop.URL + "/e/" + eventName)
	listen()
	w.click("#join button")
	w.until("the waiting room", `document.querySelector('[data-show=ahead]')`)
	listen()
	shop.ResumeQueue()
	w.until("the turn", `document.querySelector('#queue .turn a.main')`)
	listen()
	w.click("#queue .turn a.main")
	w.click("#best button")
	w.click(`#held a.main, #email`)
	w.click("#email")
	listen()
	w.run("xdotool", "key", "Tab")
	listen()
	w.click("#pay button.large")
	listen()

	must(t, reader.Process.Signal(syscall.SIGTERM))
	_ = reader.Wait() // its status says nothing about the pages
	text, err := os.ReadFile(log)
	must(t, err)
	var said []string
	for _, match := range regexp.MustCompile(`SPEECH OUTPUT: '(.*?)' ?\{`).FindAllSubmatch(text, -1) {
		said = append(said, string(match[1]))
	}
	speech := strings.Join(said, " | ")
	t.Log(speech)
	untouched, _, _ := strings.Cut(speech, "Please fill out")
	if !regexp.MustCompile(`People ahead of you: 0.*You can buy tickets now.*Email address.*Name`).MatchString(untouched) {
		t.Error("Orca has not said the position, the turn and the fields")
	}
	if strings.Contains(untouched, "invalid entry") {
		t.Error("Orca calls an untouched field invalid")
	}
}
