package deploy

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// try runs a program from PATH and returns its combined stdout and stderr.
func try(args ...string) (string, error) {
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	return string(out), err
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := try(args...)
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// accepts reports whether the holdfast binary recognizes the subcommand and flags in args.
func accepts(args ...string) bool {
	out, err := try(append(append([]string{"holdfast"}, args...), "--help")...)
	return err == nil && strings.Contains(out, "holdfast "+args[0]+" "+args[1]+" ")
}

func TestWrongFlagsAreFound(t *testing.T) {
	for _, line := range []string{"node run --shard=1", "node run --shards=1.048576e+06", "node start"} {
		if accepts(strings.Fields(line)...) {
			t.Errorf("%s was accepted", line)
		}
	}
}

func TestPrometheus(t *testing.T) {
	run(t, "promtool", "check", "rules", "--lint-fatal", "prometheus/alerts.yaml")
	// A syntax check is enough here, because TestAlerts runs Prometheus with this configuration.
	run(t, "promtool", "check", "config", "--syntax-only", "prometheus/prometheus.yaml")
}

func TestCompose(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(".")))
	must(t, os.RemoveAll(dir+"/compose/state"))
	run(t, dir+"/compose/setup")
	var project struct {
		Services map[string]struct {
			Image   string
			Command []string
			Volumes []struct{ Source string }
		}
	}
	config := run(t, "docker-compose", "-f", dir+"/compose/compose.yaml", "--profile", "cli", "config",
		"--format", "json")
	must(t, json.Unmarshal([]byte(config), &project))
	for _, name := range strings.Fields("n1 n2 n3 f1 f2 cli") {
		if args := project.Services[name].Command; len(args) < 2 || !accepts(args...) {
			t.Errorf("%s: holdfast refuses %v", name, args)
		}
	}
	for _, service := range project.Services {
		for _, v := range service.Volumes {
			_, err := os.Stat(v.Source)
			must(t, err)
		}
	}
}

func TestSystemd(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("systemd")))
	binary, err := exec.LookPath("holdfast")
	must(t, err)
	run(t, "systemd-sysusers", "--dry-run", "--root", dir, dir+"/sysusers.conf")
	for _, role := range []string{"node", "frontend", "backup"} {
		path := filepath.Join(dir, "holdfast-"+role+".service")
		unit := strings.NewReplacer("/usr/local/bin/holdfast", binary, "\\\n", "").Replace(read(t, path))
		verify := func(text string) (string, error) {
			must(t, os.WriteFile(path, []byte(text), 0o644))
			// Without --recursive-errors=no, systemd-analyze exits successfully even if a setting is misspelt.
			return try("systemd-analyze", "verify", "--recursive-errors=no", path)
		}
		if _, err := verify(unit + "[Service]\nProtectSytem=strict\n"); err == nil {
			t.Error("a misspelt setting passes")
		}
		if out, err := verify(unit); err != nil || out != "" {
			t.Errorf("%v: %s", err, out)
		}
		run(t, "systemd-analyze", "security", "--offline=yes", "--threshold=20", path)
		line := regexp.MustCompile(`ExecStart=\S+ (.*)`).FindStringSubmatch(unit)[1]
		if args := run(t, "sh", "-c", ". systemd/"+role+".env; echo "+line); !accepts(strings.Fields(args)...) {
			t.Errorf("holdfast refuses %s", args)
		}
	}
}
