//go:build e2e

package main

import (
	"context"
	"html"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/e2e"
)

// guideReader follows guides in one folder, in which "holdfast serve" runs.
type guideReader struct {
	*served
	home string
	env  []string
}

func newGuideReader(t *testing.T, programs ...string) *guideReader {
	return newGuideReaderWith(t, nil, programs...)
}

// newGuideReaderWith starts "holdfast serve" with more flags. It skips the test if one of the programs is not installed.
func newGuideReaderWith(t *testing.T, flags []string, programs ...string) *guideReader {
	startsProcesses(t)
	for _, program := range append(programs, "bash") {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%v: see .ci/install guides", err)
		}
	}
	r := &guideReader{home: t.TempDir()}
	bin := t.TempDir()
	self := e2e.Binary(t)
	must(t, os.Symlink(self, filepath.Join(bin, "holdfast")))
	r.env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "no_proxy=127.0.0.1",
		"HOLDFAST_SESSION_FILE="+filepath.Join(r.home, "no-session"))
	serve := exec.Command(self, "serve", "--listen", freeAddresses(t, 1)[0])
	serve.Args = append(serve.Args, flags...)
	serve.Dir = r.home
	serve.Env = r.env
	r.served = watchServe(t, serve)
	return r
}

// run executes a script, in which every command must succeed, and returns its output.
func (r *guideReader) run(script string) string {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c",
		`trap 'echo "failed: $BASH_COMMAND"' ERR`+"\n"+script)
	cmd.Dir = r.home
	cmd.Env = r.env
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// follow runs the blocks of a page in one shell: it saves each yaml block under the name in its first line, and executes
// each sh block. Every line of a text block must be in the output. The pairs of old and new replace example values.
func (r *guideReader) follow(page string, oldNew ...string) {
	r.t.Helper()
	r.followText(readFile(r.t, "../../docs/"+page), oldNew...)
}

// followText is follow for a part of a page.
func (r *guideReader) followText(text string, oldNew ...string) {
	r.t.Helper()
	heading, _, _ := strings.Cut(text, "\n")
	var script strings.Builder
	var expected []string
	text = strings.NewReplacer(oldNew...).Replace(text)
	for _, block := range regexp.MustCompile("(?s)```(\\w*)\n(.*?)```").FindAllStringSubmatch(text, -1) {
		language := block[1]
		code := block[2]
		switch language {
		case "sh":
			script.WriteString(code)
		case "yaml":
			script.WriteString("cat >" + find(r.t, `^# (\S+)`, code) + " <<'END'\n" + code + "END\n")
		case "text":
			expected = append(expected, strings.Split(strings.TrimSpace(code), "\n")...)
		default:
			r.t.Fatalf("%s has a block that is not tested:\n%s", heading, code)
		}
	}
	if script.Len() == 0 {
		r.t.Fatalf("got no commands, want at least one block in:\n%s", text)
	}
	out := r.run(script.String())
	r.t.Logf("%s:\n%s", heading, out)
	mustContain(r.t, out, expected...)
}

// terminalGuide holds the sections of docs/organizers/terminal.md that a test has not taken yet.
type terminalGuide struct {
	t    *testing.T
	rest string
}

// These sections need the event in another state than the rest, so each has its own test.
const (
	boxOfficeSection = "Sell at the box office"
	exchangeSection  = "Exchange tickets"
)

func readTerminalGuide(t *testing.T) *terminalGuide {
	return &terminalGuide{t: t, rest: readFile(t, "../../docs/organizers/terminal.md")}
}

// take removes a section from the guide and returns it.
func (g *terminalGuide) take(heading string) string {
	g.t.Helper()
	section := find(g.t, `(?s)\n(## `+regexp.QuoteMeta(heading)+`\n.*?)(?:\n## |$)`, g.rest)
	g.rest = strings.Replace(g.rest, section, "", 1)
	return section
}

func TestCurlGuide(t *testing.T) {
	r := newGuideReader(t, "curl", "jq")
	r.follow("developers/http.md", "http://127.0.0.1:8080", r.shop)
	mustContain(t, r.run("holdfast order list jazz -o json"), `"amount_minor":1800`, "Ada Lovelace")
}

// The box office sells Hamlet before its sale opens.
func TestBoxOfficeGuide(t *testing.T) {
	r := newGuideReader(t)
	r.setUp(newSurfer(t))
	writeFile(t, r.home, "hamlet.yaml", find(t, "(?s)(# hamlet.yaml.*?)```", readFile(t, "../../docs/start.md")))
	r.run("holdfast event apply -f hamlet.yaml; holdfast event publish hamlet")
	r.followText(readTerminalGuide(t).take(boxOfficeSection))
	mustContain(t, r.run("holdfast report orders hamlet -o csv; head -c 4 tickets.pdf"), ",cash,", ",card,", "%PDF")
}

// The buyer has two tickets for the gallery, and upgrades one to the stalls.
func TestExchangeGuide(t *testing.T) {
	r := newGuideReader(t)
	r.setUp(newSurfer(t))
	file := find(t, "(?s)(# hamlet.yaml.*?)```", readFile(t, "../../docs/start.md"))
	writeFile(t, r.home, "hamlet.yaml", file+`add_ons: [{name: Parking, price: "8.00", stock: 20}]`)
	r.run("holdfast event apply -f hamlet.yaml; holdfast event open hamlet")
	sold := r.run("holdfast order sell hamlet --general 2 --section Gallery --by cash -o json")
	r.followText(readTerminalGuide(t).take(exchangeSection), "K7M3QXA", find(t, `"code": ?"(\w+)"`, sold))
	mustContain(t, r.run("holdfast order list hamlet"), "8.00 GBP", "32.00 GBP")
	r.run("holdfast order exchange hamlet " + find(t, `"code": ?"(\w+)"`, sold) + " --ticket 1 --discount 2.00 --by cash --difference -2.00")
}

// The guides begin where docs/start.md ends, with an order of three seats for Hamlet.
func TestOrganizerGuides(t *testing.T) {
	r := newGuideReader(t)
	owner := newSurfer(t)
	r.setUp(owner)
	writeFile(t, r.home, "hamlet.yaml", find(t, "(?s)(# hamlet.yaml.*?)```", readFile(t, "../../docs/start.md")))
	r.run("holdfast event apply -f hamlet.yaml; holdfast event open hamlet")
	order := r.buySeats(&owner.Client, "hamlet", "ada@exmaple.org", visitor.SeatSelection{Seats: []uint32{0, 1, 2}})
	show := "holdfast order show hamlet " + order + " -o json"
	await(t, "the order is paid", time.Minute, func() bool {
		return strings.Contains(r.run(show), `"paid"`) || sleep(200*time.Millisecond)
	})
	code := find(t, `"code": ?"(\w+)"`, r.run(show))

	pages, err := filepath.Glob("../../docs/organizers/*.md")
	if len(pages) == 0 {
		t.Fatalf("there are no guides: %v", err)
	}
	for _, page := range pages {
		if filepath.Base(page) == "terminal.md" {
			continue
		}
		if got := regexp.MustCompile("```(sh|yaml)|`holdfast .*").FindString(readFile(t, page)); got != "" {
			t.Errorf("%s has %q, want commands and files only in terminal.md", page, got)
		}
	}

	// The snippet must be the one that the dashboard shows. The browser's tests put its script on another site.
	r.run("echo 'embed: [https://www.example.org]' >>hamlet.yaml; holdfast event apply -f hamlet.yaml")
	website := html.UnescapeString(owner.open(http.StatusOK, r.shop+"/dashboard/events/hamlet/edit/website"))
	for _, block := range guideBlocks(t, "organizers/organizer.md", "html")["html"] {
		snippet := strings.TrimSpace(strings.ReplaceAll(block, "https://tickets.example.org", r.shop))
		mustContain(t, website, snippet)
		mustContain(t, owner.open(http.StatusOK, find(t, `src="(.*?)"`, snippet)), "iframe")
	}

	guide := readTerminalGuide(t)
	guide.take(boxOfficeSection)
	guide.take(exchangeSection)
	r.followText(guide.take("Print tickets"), "K7M3QXA", code)
	mustContain(t, r.run("head -c 4 tickets.pdf"), "%PDF")
	r.followText(guide.take("Check guests in"), "K7M3QXA", code)
	r.run("holdfast checkin scan hamlet " + code + "-2 --out")
	r.followText(guide.take("Download reports"))
	r.followText(guide.take("Import sold tickets"))
	r.followText(guide.take("Exchange files with turnstiles"))
	mustContain(t, r.run("cat valid.txt"), "K7Q2-99XB")
	r.followText(guide.take("Help a caller"), "K7M3QXA", code)
	mustContain(t, r.run(show), "ada@example.org", "row B, seat 3")
	mustContain(t, r.run("echo ada lovelase | holdfast order search"), "hamlet", code, "~Ada")
	mustContain(t, r.run("holdfast order history hamlet "+code), "Payment received", "Entered", "Email address changed",
		"to Stalls, row B, seat 3", "Refund granted", "operator/")
	r.followText(guide.rest)
	mustContain(t, r.run("holdfast event show hamlet -o yaml"), "until_hours_before: 24")
	mustContain(t, r.run("holdfast ballot show final; holdfast ballot demand final; holdfast event show final"),
		"Ballot: upcoming; entries: 0", "3d", "North", "1040", "ballot with entries until Mon 2031-02-17 10:00")
	mustContain(t, r.run("holdfast order list hamlet --state refunded"), order)

	// TestMembersGuideOnSeparateMachines runs the blocks about shards. The second block is a load test, which takes minutes.
	r.run("holdfast event example >event.yaml\n" + guideBlocks(t, "operating/scaling.md", "")[""][0])
}
