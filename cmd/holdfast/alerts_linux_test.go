//go:build e2e

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/simulation/localcluster"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/node"
)

var previousBuild = flag.String("previous", "", "the binary that .ci/build-commit previous prints")

var prometheusProgram = flag.String("prometheus", "", "the binary of Prometheus")

func init() {
	if os.Getenv(faultsEnv) != "" {
		installTestHooks = func(c *node.Config) error {
			folder, err := disk.OpenFolderWith(c.Dir,
				// Store the Raft log in Bolt instead of the default store. The default store has extra methods, which
				// the faultyLog wrapper would hide.
				disk.Bolt)
			machine := faultyMachine{folder, node.SystemClock(), c.Name}
			c.Disk = machine
			c.Clock = machine
			return err
		}
	}
}

type faultyMachine struct {
	disk.Disk
	node.Clock
	name string
}

func (m faultyMachine) has(fault string) bool { return unix.Access(m.name+"."+fault, unix.F_OK) == nil }

func (m faultyMachine) Now() time.Time {
	if m.has("late") {
		return m.Clock.Now().Add(-2 * time.Second)
	}
	return m.Clock.Now()
}

func (m faultyMachine) Free() (uint64, error) {
	if m.has("full") {
		return 100 << 20, nil
	}
	return 100 << 30, nil
}

func (m faultyMachine) Raft(name string, create bool) (disk.RaftStore, error) {
	store, err := m.Disk.Raft(name, create)
	return faultyLog{store, m}, err
}

type faultyLog struct {
	disk.RaftStore
	machine faultyMachine
}

func (l faultyLog) StoreLogs(entries []*raft.Log) error {
	for l.machine.has("hung") {
		time.Sleep(50 * time.Millisecond)
	}
	if l.machine.has("slow") {
		time.Sleep(270 * time.Millisecond)
	}
	if entries[0].Type == raft.LogCommand && l.machine.has("damaged") {
		entries[0].Data[8] ^= 1
	}
	return l.RaftStore.StoreLogs(entries)
}

// startPrometheus starts Prometheus and returns a function that runs a query. Each result is a string with the labels
// of a series followed by its value.
func (s *liveSale) startPrometheus(config string) (query func(string) []string) {
	address := freeAddresses(s, 1)[0]
	s.write("prometheus.yaml", config)
	s.start("prometheus", *prometheusProgram, "--config.file=prometheus.yaml",
		"--storage.tsdb.path=tsdb", "--web.listen-address="+address)
	s.await("Prometheus runs", func() bool {
		return localcluster.RespondsOK(s.Context(), "http://"+address+"/-/ready")
	})
	return func(query string) (results []string) {
		res, err := http.PostForm("http://"+address+"/api/v1/query", url.Values{"query": {query}})
		must(s, err)
		defer res.Body.Close()
		var answer struct {
			Error string
			Data  struct {
				Result []struct {
					Metric map[string]string
					Value  [2]any
				}
			}
		}
		must(s, json.NewDecoder(res.Body).Decode(&answer))
		if answer.Error != "" {
			s.Fatalf("%s: %s", query, answer.Error)
		}
		for _, r := range answer.Data.Result {
			if r.Value[1] != "NaN" {
				results = append(results, fmt.Sprint(r.Metric, " ", r.Value[1]))
			}
		}
		return results
	}
}

func TestDashboardsHaveDataDuringTheDemo(t *testing.T) {
	if *prometheusProgram == "" {
		t.Skip("needs -prometheus: see .ci/deploy")
	}
	s := newLiveFolder(t)
	files, _ := filepath.Glob("../../deploy/grafana/dashboards/*.json")
	variables := strings.NewReplacer("$job", "holdfast", "$event", ".*", "$__rate_interval", "10s")
	empty := []string(nil)
	for _, file := range files {
		var dashboard struct {
			Panels     []struct{ Targets []struct{ Expr string } }
			Templating struct{ List []struct{ Query string } }
		}
		must(t, json.Unmarshal([]byte(variables.Replace(readFile(t, file))), &dashboard))
		for _, panel := range dashboard.Panels {
			for _, target := range panel.Targets {
				empty = append(empty, target.Expr)
			}
		}
		// Also check the queries of the Grafana dashboard's variables. Skip the first variable, which selects the data
		// source and has no query.
		for _, v := range dashboard.Templating.List[1:] {
			empty = append(empty, regexp.MustCompile(`label_values\((.*), (\w+)\)`).ReplaceAllString(v.Query,
				"group by ($2) ($1)"))
		}
	}
	t.Logf("%d queries", len(empty))
	if len(empty) < 40 {
		t.Fatalf("too few: got len(empty) = %v, want at least 40", len(empty))
	}
	defer func() {
		if t.Failed() {
			log := readFile(t, s.dir+"/data/f1.log")
			t.Log("without data:", empty, log[:min(len(log), 3000)])
		}
	}()
	query := s.startPrometheus(
		`{global: {scrape_interval: 1s}, scrape_configs: [{job_name: holdfast, file_sd_configs: [{files: [targets.json]}]}]}`)
	demo := s.start(
		"demo",
		s.self,
		strings.Fields(
			"demo --exit --buyers 1000 --seats 1500 --arrival-window 40s --data-dir data --targets targets.json")...)
	s.await("every query has had data", func() bool {
		time.Sleep(time.Second)
		empty = slices.DeleteFunc(empty, func(q string) bool { return len(query(q)) > 0 })
		return len(empty) == 0
	})
	_ = demo.Terminate(syscall.SIGINT) // let the demo stop its processes before their folders are deleted
	_ = demo.Wait()
}

// alertDrill is a test fixture that runs a sale while Prometheus evaluates the alert rules in deploy/prometheus. The
// rules are sped up, so that each minute in a rule lasts one second.
type alertDrill struct {
	*liveSale
	query func(string) []string
	fired []string
}

// watch starts Prometheus, and returns the rules as they are deployed.
func (d *alertDrill) watch() (rules string) {
	rules = readFile(d.T, "../../deploy/prometheus/alerts.yaml")
	changes := []string{"5s", "500ms", "/identity", "ca/monitor-prometheus"}
	for _, p := range slices.Concat(d.nodes, d.frontends) {
		changes = append(changes, p.Name+":7500", p.AdminAddress)
	}
	faster := strings.NewReplacer("waiting_seconds) > 7200", "waiting_seconds) > 8", "lag_seconds) > 60", "lag_seconds) > 6",
		"for: 24h", "for: 5s")
	d.write("alerts.yaml", regexp.MustCompile(`(\d)m\b`).ReplaceAllString(faster.Replace(rules), "${1}s"))
	d.do("ca issue monitor prometheus")
	config := readFile(d.T, "../../deploy/prometheus/prometheus.yaml")
	d.query = d.startPrometheus(strings.NewReplacer(changes...).Replace(config))
	return rules
}

func (d *alertDrill) firing(name string) bool {
	return len(d.query(`ALERTS{alertstate="firing",alertname="Holdfast`+name+`"}`)) > 0
}

// expect waits until the given alerts are inactive, injects a fault, and waits for them to fire. Then it runs the
// commands that the runbook lists for these alerts.
func (d *alertDrill) expect(alerts string, fault func()) {
	d.Helper()
	began := time.Now()
	for name := range strings.FieldsSeq(alerts) {
		d.await(name+" is silent", func() bool { return !d.firing(name) })
	}
	fault()
	d.followRunbook(alerts)
	d.Logf("%s: %.1f s", alerts, time.Since(began).Seconds())
}

// followRunbook waits until the alerts fire, and runs their commands in the runbook.
func (d *alertDrill) followRunbook(alerts string) {
	d.Helper()
	for name := range strings.FieldsSeq(alerts) {
		d.await(name+" fires", func() bool { return d.firing(name) })
		commands := guideCommands(d.T, "runbook.md", "Holdfast"+name)
		for _, args := range commands {
			line := strings.NewReplacer("show EVENT", "show queued", "EVENT", "direct", "stripe",
				"sandbox --sandbox "+d.bankURL).Replace(strings.Join(args, " "))
			out, code := d.try(line)
			if code != exitOK && code != exitUnhealthy && (code != exitUnavailable || line != "cluster health") {
				d.Errorf("%s: %s: exit code %d: %s", name, line, code, out)
			}
			d.fired = append(d.fired, name)
		}
	}
}

// expectWhile activates the given faults by creating their marker files, checks that the given alerts fire, and then
// removes the files.
func (d *alertDrill) expectWhile(alerts string, faults ...string) {
	d.Helper()
	d.expect(alerts, func() {
		for _, name := range faults {
			d.write(name, "")
		}
	})
	for _, name := range faults {
		must(d, os.Remove(filepath.Join(d.dir, name)))
	}
}

func TestAlerts(t *testing.T) {
	if *prometheusProgram == "" || *previousBuild == "" {
		t.Skip("needs -prometheus and -previous: see .ci/deploy")
	}
	d := &alertDrill{liveSale: newLiveFolder(t)}
	// Only this test binary has the faulty machine, so it acts as holdfast.
	self, err := os.Executable()
	must(t, err)
	d.self = self
	d.env = append(d.env, faultsEnv+"=1")
	d.open(*previousBuild, "", "")
	rules := d.watch()
	d.expect("UpgradeOverdue UpgradeNotFinalized", func() {
		for _, p := range d.nodes {
			d.restart(p, d.self)
		}
		for _, p := range d.frontends {
			d.restart(p, d.self, "--reconcile-every", "3s")
		}
	})

	// No backup was made so far. Then report one from the future, which stays fresh for the rest of the test.
	d.followRunbook("BackupOld BackupBehind")
	cluster := admin.Of(d.connect())
	later := time.Now().Add(time.Hour)
	routes, err := cluster.Routes(t.Context())
	must(t, err)
	cluster.NoteBackup(t.Context(), routes.GetMembers(), later, later)
	d.await("the backups are fresh", func() bool { return !d.firing("BackupOld") && !d.firing("BackupBehind") })

	d.normalSale()
	d.startBuyers(4 * time.Second)
	// Test the PaymentHangs alert first, because the other faults leave unfinished payments behind, which would also
	// fire this alert.
	d.expect("PaymentHangs", func() {
		must(t, d.bank.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable, Op: "capture"}))
	})
	must(t, d.bank.SetFaults())
	d.machineFaults()
	d.paymentFaults()
	d.outages()
	for _, m := range regexp.MustCompile(`alert: Holdfast(\w+)`).FindAllStringSubmatch(rules, -1) {
		if !slices.Contains(d.fired, m[1]) && m[1] != siteAlert && m[1] != organizationAlert { // see TestDependencyAlerts
			t.Errorf("%s has no fault in this test, or no command in the runbook", m[1])
		}
	}
}

// normalSale checks that a sale without faults fires no alerts. It retries if the buyers' latencies show that the test
// machine was overloaded.
func (d *alertDrill) normalSale() {
	stop := d.startBuyers(time.Minute)
	for try := 1; ; try++ {
		d.await("earlier alerts have ended", func() bool { return len(d.query("ALERTS")) == 0 })
		d.slow.Store(false)
		began := time.Now()
		time.Sleep(12 * time.Second) // long enough for any pending alert to start firing
		d.awaitPurchases(10)
		fired := d.query(
			fmt.Sprintf(`max_over_time(ALERTS{alertstate="firing"}[%dms])`, time.Since(began).Milliseconds()))
		if len(fired) == 0 {
			break
		}
		if !d.slow.Load() || try == 4 {
			d.Fatalf("alerts in a normal sale: %v", fired)
		}
	}
	must(d, stop())
}

func (d *alertDrill) machineFaults() {
	d.expect("CertificateExpires FileDescriptorsLow", func() {
		d.do("ca issue member n2 --days 1") // a short life alone is no reason for the alert
		ageCertificate(d, filepath.Join(d.dir, "ca"), filepath.Join(d.dir, "ca/member-n1"))
		pid := d.frontends[1].PID()
		must(d, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 1000, Max: 1000}, nil))
		for range 800 {
			idle, err := net.Dial("tcp", d.frontends[1].ClientAddress)
			must(d, err)
			fmt.Fprint(idle, "GET /livez HTTP/1.1\r\nHost: shop\r\n\r\n")
			d.Cleanup(func() { idle.Close() })
		}
	})
	d.expect("LimitNear", func() {
		d.do("organization set crowded --users 1")
		d.do("user set crowded anna@example.org owner")
	})
	d.expectWhile("DiskSlow ReplicaBehind ClockWrong", "n3.hung", "n3.late")
	d.expectWhile("HoldsSlow", "n1.slow", "n2.slow", "n3.slow")
	d.expectWhile("DiskFillingUp CommandsRejected", "n1.full", "n2.full", "n3.full")
	d.expect("LeaderChangesOften", func() {
		c := d.connect()
		d.await("leaders have changed", func() bool {
			for _, p := range d.nodes {
				// A leadership transfer may fail. Ignore the error: the loop keeps trying until the alert fires.
				_ = admin.Of(c).TransferLeadership(d.Context(), 0, p.Name)
			}
			return d.firing("LeaderChangesOften")
		})
	})
}

func (d *alertDrill) paymentFaults() {
	d.expect("ProviderFails", func() {
		must(d, d.bank.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable, Op: "capture"}))
		d.await("a capture is pending", func() bool {
			return strings.Contains(d.do("payments effects --kind capture"),
				"unknown")
		})
		must(d, d.bank.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable}))
	})
	d.expect("EffectsDeadLettered", func() { deadLetterCapture(d, d.connect(), 1) })
	// Reconciliation works again, and cannot repair the dead letter.
	d.expect("PaymentsDiffer", func() { must(d, d.bank.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable, Op: "capture"})) })
	// Simulate a restore from backup by starting a new restore epoch, which suspends sales.
	d.expect("SalesSuspended", func() {
		must(d, admin.Of(d.connect()).SetRestoreEpoch(d.Context(), 1, 7, false))
		must(d, d.bank.SetFaults())
	})
	d.expect("PaymentKeysRefused NotReconciled", func() { d.keyRevoked.Store(true) })
	d.keyRevoked.Store(false)
}

func (d *alertDrill) outages() {
	d.expect("FrontendOverloaded", func() {
		d.write("tiny.yaml", "limits: {in_flight: 1}")
		d.restart(d.frontends[1], d.self, "--settings", "tiny.yaml")
		go func() {
			for ; d.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
				localcluster.RespondsOK(d.Context(), d.frontends[1].URL()+"/api/v1/events/queued/queue")
			}
		}()
	})
	// Make n3 a follower before damaging its log. As leader it would replicate the damaged entry to all nodes.
	d.do("node drain n3")
	d.expectWhile("ShardHalted NoFailureTolerance", "n3.damaged")
	kill := func(p *localcluster.Process) { must(d, p.Kill()) }
	d.expect("NoLeader ProcessDown RequestsFail", func() {
		kill(d.nodes[1])
		kill(d.nodes[2])
	})
	d.expect("MetricsMissing", func() { kill(d.nodes[0]) })
}
