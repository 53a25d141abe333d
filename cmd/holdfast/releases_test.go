//go:build e2e

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/tarball"
)

// This file checks that this build opens the data folder and the backup of every release. Each folder in
// testdata/releases has both, and what the release said about them. Their keys and certificates protect nothing.

var keepRelease = flag.String("keep-release", "",
	"write the fixture of the release with this version: see docs/internals/releasing.md")

const (
	releasesDir = "testdata/releases"
	dataFile    = "data.tar.gz"
	backupFile  = "backup.tar.gz"
	factsFile   = "facts.json"
)

// shopFacts is what a release has promised to the users of a shop.
type shopFacts struct {
	Order      string `json:"order"` // paid online, for tour-kiel
	OrderLink  string `json:"order_link"`
	UsedCode   string `json:"used_code"` // of a ticket that has entered
	UnusedCode string `json:"unused_code"`
	APIKey     string `json:"api_key"`
	// Outputs has the JSON documents that each command line printed, without the fields that change with time.
	Outputs map[string][]any `json:"outputs"`
}

func TestDataOfEveryReleaseOpens(t *testing.T) {
	startsProcesses(t)
	if *keepRelease != "" {
		keepShop(t, filepath.Join(releasesDir, *keepRelease))
	}
	releases, err := filepath.Glob(filepath.Join(releasesDir, "v*"))
	if err != nil || len(releases) == 0 {
		t.Fatalf("found the releases %q (%v), want at least one", releases, err)
	}
	for _, release := range releases {
		var facts shopFacts
		must(t, json.Unmarshal([]byte(readFile(t, filepath.Join(release, factsFile))), &facts))
		t.Run(filepath.Base(release)+"/data folder", func(t *testing.T) {
			dir := t.TempDir()
			must(t, tarball.Unpack(filepath.Join(release, dataFile), dir))
			facts.check(t, dir, startOnNewPorts(t, dir))
		})
		t.Run(filepath.Base(release)+"/backup", func(t *testing.T) {
			dir := restoreRelease(t, release)
			s := startOnNewPorts(t, dir)
			onFolder(t, dir, "payments resume")
			facts.check(t, dir, s)
		})
	}
}

func startOnNewPorts(t *testing.T, dir string) *served {
	t.Helper()
	addresses := freeAddresses(t, 4)
	return startServe(t, dir, "--listen", addresses[0], "--listen-raft", addresses[1], "--listen-client", addresses[2],
		"--listen-join", addresses[3])
}

// restoreRelease returns a data folder that has only the secrets of a release's shop, and its restored backup. The
// sandbox's journal stands for Stripe, which loses nothing.
func restoreRelease(t *testing.T, release string) (dir string) {
	lost := t.TempDir()
	must(t, tarball.Unpack(filepath.Join(release, dataFile), lost))
	backup := t.TempDir()
	must(t, tarball.Unpack(filepath.Join(release, backupFile), backup))
	dir = t.TempDir()
	for _, name := range []string{servedir.Secrets, servedir.SandboxJournal} {
		must(t, os.Rename(filepath.Join(lost, name), filepath.Join(dir, name)))
	}
	key := filepath.Join(dir, servedir.BackupKey)
	if code, out, errs := execute(t, "backup", "verify", backup, "--key", key); code != exitOK {
		t.Fatalf("backup verify: exit code %d, want %d\n%s%s", code, exitOK, out, errs)
	}
	onFolder(t, filepath.Join(dir, servedir.Node), "backup restore --name n1 "+backup+" --key "+key+
		" --personal-key "+filepath.Join(dir, servedir.BackupPersonalKey))
	return dir
}

// check compares a running shop with the facts, goes on with its business, and stops it.
func (f shopFacts) check(t *testing.T, dir string, s *served) {
	for line, want := range f.Outputs {
		checkHasAll(t, line, outputOf(t, dir, line), want)
	}
	buyer := newSurfer(t)
	mustContain(t, buyer.open(http.StatusOK, s.shop+f.OrderLink), "Your tickets", f.Order)

	request, err := http.NewRequest(http.MethodGet, s.shop+"/api/v1/organizer/events/tour-kiel/orders/"+f.Order, nil)
	must(t, err)
	request.Header.Set("Authorization", "Bearer "+f.APIKey)
	if status := buyer.read(buyer.Do(request)); status != http.StatusOK {
		t.Errorf("the API key got the status %d, want %d: %s", status, http.StatusOK, buyer.page)
	}

	for code, want := range map[string]string{f.UsedCode: "already_in", f.UnusedCode: "welcome"} {
		_, out, errs := execute(t, "checkin", "scan", "tour-kiel", code, "-o", "json", "--data-dir", dir)
		mustContain(t, out+errs, fmt.Sprintf(`"verdict": %q`, want))
	}
	s.buy(&buyer.Client, "tour-kiel", "dora@example.org")
	onFolder(t, dir, "order refund tour-kiel "+f.Order+" --amount 5.00")
	awaitPayments(t, dir)
	onFolder(t, dir, "payments reconcile tour-kiel")
	onFolder(t, dir, "cluster verify")
	s.stop()
}

// checkHasAll reports each value of the decoded JSON want that got lacks. Later builds may add fields.
func checkHasAll(t *testing.T, path string, got, want any) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		fields, _ := got.(map[string]any)
		for name, value := range want {
			checkHasAll(t, path+"."+name, fields[name], value)
		}
	case []any:
		items, _ := got.([]any)
		if len(items) != len(want) {
			t.Errorf("%s has %d items, want %d", path, len(items), len(want))
			return
		}
		for i := range want {
			checkHasAll(t, fmt.Sprintf("%s[%d]", path, i), items[i], want[i])
		}
	default:
		if got != want {
			t.Errorf("%s is %v, want %v", path, got, want)
		}
	}
}

// outputOf runs a command, and decodes the JSON documents that it prints.
func outputOf(t *testing.T, dir, line string) (documents []any) {
	t.Helper()
	for decoder := json.NewDecoder(strings.NewReader(onFolder(t, dir, line+" -o json"))); decoder.More(); {
		var document any
		must(t, decoder.Decode(&document))
		documents = append(documents, document)
	}
	return documents
}

// awaitPayments waits until no capture, refund or email is pending.
func awaitPayments(t *testing.T, dir string) {
	t.Helper()
	await(t, "an empty outbox", time.Minute, func() bool {
		return strings.Contains(onFolder(t, dir, "payments status -o json"), `"effects": []`)
	})
}

// keepShop does business in a new shop, and writes its fixture into the folder release. The backup has the first half
// of that business in its snapshots, and the second in its log.
func keepShop(t *testing.T, release string) {
	dir := t.TempDir()
	run := func(line string) string { return onFolder(t, dir, line) }
	sell := func(line string) (code string) { return find(t, `"code": "(\w+)"`, run("order sell "+line+" -o json")) }
	const imported = "id,code,email,seat,price\n1,K7Q2-99XB,grace@example.org,Stalls/D/4,32.00\n"
	s := startServe(t, dir, "--listen", "127.0.0.1:0", "--backup-to", "none")
	owner := newSurfer(t)
	s.setUp(owner)
	run("event apply -f " + filepath.Join(releasesDir, "tour.yaml"))
	run("event publish tour")
	run("event open tour-kiel")
	run("event open tour-turku")
	run("venue save usher-hall --organization theatre-d-ete --name Usher --time-zone Europe/London")
	run("code create tour-kiel --count 3")
	facts := shopFacts{APIKey: strings.TrimSpace(run("api-key create theatre-d-ete office owner"))}
	facts.Order = s.buy(&newSurfer(t).Client, "tour-kiel", "ada@example.org")
	s.buy(&newSurfer(t).Client, exampleEvent, "ben@example.org")
	cash := sell("tour-kiel --best 3 --add-on Parking=1 --by cash")
	run("order refund tour-kiel " + cash + " --ticket 3 --by cash")
	invoice := sell("tour-turku --best 2 --by invoice")
	run("order mark-paid tour-turku " + invoice + " --amount 50.00")
	run("order import tour-kiel --file " + tempFile(t, imported+"2,M4T8-21ZC,hugo@example.org,Stalls/D/5,32.00\n"))
	run("turnstile add-codes tour-turku --file " + tempFile(t, "4000017\n4000024\n4000031\n4000048\n4000055\n4000062\n"))
	run("report deduct tour-kiel --name Royalties --percent 4.2")
	run("event cancel " + exampleEvent + " --text Storm. --yes")
	run("event progress " + exampleEvent + " --wait")
	awaitPayments(t, dir)
	run("event offload " + exampleEvent)
	link, err := url.Parse(find(t, `href="(http[^"]*/o/`+facts.Order+`[^"]*)"`,
		owner.open(http.StatusOK, s.shop+"/dashboard/email")))
	must(t, err)
	facts.OrderLink = link.RequestURI()
	s.stop()

	s = startServe(t, dir)
	backups := filepath.Join(dir, servedir.Backups)
	await(t, "a backup", time.Minute, func() bool {
		_, out, _ := execute(t, "backup", "list", backups)
		return strings.Contains(out, "hf-")
	})
	s.buy(&newSurfer(t).Client, "tour-turku", "cleo@example.org")
	run("order mark-paid tour-turku " + invoice)
	exchange := "tour-kiel " + cash + " --ticket 2 --date tour-turku --best 1 --by card"
	var quote organizer.ChangePreview
	must(t, json.Unmarshal([]byte(run("order quote "+exchange+" -o json")), &quote))
	run("order exchange " + exchange + " --difference " + holdfast.Money{AmountMinor: quote.DifferenceMinor, Currency: "eur"}.Decimal())
	facts.UsedCode = find(t, `"code": "(HF\w+)"`, run("order tickets tour-kiel "+cash+" -o json"))
	facts.UnusedCode = find(t, `"code": "(HF\w+)"`, run("order tickets tour-kiel "+facts.Order+" -o json"))
	run("checkin scan tour-kiel " + facts.UsedCode)
	run("order import tour-kiel --file " + tempFile(t, imported+"2,P9W3-57HD,hugo@example.org,Stalls/D/5,32.00\n"))
	run("checkin scan tour-kiel K7Q2-99XB")
	awaitPayments(t, dir)

	year := time.Now().Format("2006")
	facts.Outputs = map[string][]any{}
	for _, line := range []string{
		"report orders tour-kiel --all-dates", "report tickets tour-kiel --all-dates",
		"report statement tour-kiel", "report receipts " + year, "report ledger " + year,
		"order history tour-kiel " + cash, "order history tour-turku " + invoice, "checkin list tour-kiel",
		"report orders " + exampleEvent, "code list tour-kiel", "venue list --organization theatre-d-ete", "user list",
		"turnstile list tour-kiel", "turnstile list tour-turku", "turnstile pool tour-turku",
	} {
		facts.Outputs[line] = outputOf(t, dir, line)
	}
	for _, month := range facts.Outputs["report ledger "+year] {
		delete(month.(map[string]any), "state") // the month will close
	}
	delete(facts.Outputs["report statement tour-kiel"][0].(map[string]any), "at")
	s.stop()

	text, err := json.MarshalIndent(facts, "", " ")
	must(t, err)
	must(t, tarball.Pack(backups, filepath.Join(release, backupFile)))
	must(t, os.WriteFile(filepath.Join(release, factsFile), append(text, '\n'), 0o644))
	state, err := servedir.Dir(dir).State()
	must(t, err)
	state.Flags = nil // paths of this machine, which each start writes again
	must(t, servedir.Dir(dir).Save(state))
	for _, name := range []string{servedir.Backups, servedir.Node + "/ballast"} {
		must(t, os.RemoveAll(filepath.Join(dir, name)))
	}
	must(t, tarball.Pack(dir, filepath.Join(release, dataFile)))
}
