package main

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/document/mail/mailtest"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

func showSettings(t *testing.T, args ...string) (values map[string]any) {
	t.Helper()
	code, out, errs := execute(t, append(append([]string{"settings", "show"}, args...), "-o", "json")...)
	if code != exitOK || json.Unmarshal([]byte(out), &values) != nil {
		t.Fatalf("exit code %d, want 0 and JSON\n%s%s", code, out, errs)
	}
	return values
}

func TestSettingsComeFromFlagsThenVariablesThenTheFile(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, dir, "key", "sk_test_1")
	file := writeFile(t, dir, "all.yaml", `
name: from-file
zone: from-file
log_format: json
peers: [a:1, b:2]
shards: 3
data_dir: data
endpoints: [a:7400]
origins: https://shop.example.org
payments_key_file: key
otlp_endpoint: https://user:hunter2@traces.example.org/?token=hunter2
publishable_key: sk_live_hunter2
theme: {name: Town Hall} # hunter2
`)
	t.Setenv("HOLDFAST_NAME", "from-variable")
	t.Setenv("HOLDFAST_ZONE", "from-variable")
	t.Setenv("HOLDFAST_SETTINGS", file)
	for server, want := range map[string]map[string]any{
		"node": {"name": "from-flag", "zone": "from-variable", "log_format": "json", "peers": []any{"a:1", "b:2"},
			"shards": 3.0, "data_dir": filepath.Join(dir, "data"), "origins": nil, "theme": nil},
		"frontend": {"name": "from-flag", "zone": nil, "endpoints": []any{"a:7400"}, "drain": "20s",
			"origins": []any{"https://shop.example.org"}, "payments_key_file": filepath.Join(dir, "key"),
			"theme": map[string]any{"name": "Town Hall"}},
		"serve": {"name": "from-flag", "zone": "from-variable", "payments": "sandbox", "endpoints": nil,
			"backup_to": filepath.Join(dir, "data", "backups")},
	} {
		got := showSettings(t, server, "--name", "from-flag")
		for key, value := range want {
			if !reflect.DeepEqual(got[key], value) {
				t.Errorf("%s: %s is %#v, want %#v", server, key, got[key], value)
			}
		}
	}
	_, printed, _ := execute(t, "settings", "show", "frontend", "--drain", "3s")
	mustContain(t, printed, "name: from-variable # HOLDFAST_NAME", "drain: 3s # --drain", "json # "+file+":4")
	if strings.Contains(printed, "hunter2") {
		t.Errorf("a secret was printed:\n%s", printed)
	}
	// What is printed is a settings file with the same meaning.
	before := showSettings(t, "frontend", "--drain", "3s")
	after := showSettings(t, "frontend", "--settings", tempFile(t, printed))
	if !reflect.DeepEqual(before, after) {
		t.Errorf("%v\nbecame\n%v", before, after)
	}
}

func TestAllMistakesOfTheSettingsComeAtOnce(t *testing.T) {
	file := tempFile(t, `lisen: 127.0.0.1:8080
data-dir: data
shards: many
drain: 20
payments: strip
peers: {a: b}
smtp:
  hots: smtp.example.org
  password: hunter2
  port: [25]
theme: {colur: "#000000"}
shops: [{issuer: a}, {isuer: b}]
limits: 7
shards: 2
`)
	for _, server := range [][]string{{"serve"}, {"node", "run"}, {"frontend", "run"}} {
		code, _, errs := execute(t, append(server, "--settings", file, "--name", "x")...)
		for i, says := range []string{
			`1: lisen: unknown key; did you mean "listen"?`,
			`2: data-dir: unknown key; did you mean "data_dir"?`,
			"3: shards: must be a whole number",
			"4: drain: must be a duration",
			"5: payments: must be one of stripe, sandbox, none",
			"6: peers: must be a list",
			`8: smtp.hots: unknown key; did you mean "host"?`,
			`9: smtp.password: unknown key; a secret goes into a file of its own: did you mean "password_file"?`,
			"10: smtp.port: must be a whole number",
			`11: theme.colur: unknown key; did you mean "colour"?`,
			`12: shops[1].isuer: unknown key; did you mean "issuer"?`,
			"13: limits: must have keys and values",
			"14: shards: is also in line 3",
		} {
			if lines := strings.Split(errs, "\n"); len(lines) < i+2 || !strings.HasPrefix(lines[i+1], file+":"+says) {
				t.Fatalf("%s: mistake %d is not %q:\n%s", server, i+1, says, errs)
			}
		}
		if code != exitUsage ||
			regexp.MustCompile(`hunter2|struct|\bint\b|unmarshal|strconv|frontend\.`).MatchString(errs) {
			t.Errorf("%s: exit code %d\n%s", server, code, errs)
		}
	}
	// A file must exist only on the machines that use it.
	missing := tempFile(t, "secret_file: /nowhere\nsmtp: {password_file: /nowhere}\n")
	_, _, errs := execute(t, "frontend", "run", "--settings", missing)
	mustContain(t, errs, ":1: secret_file: there is no such file", ":2: smtp.password_file: there is no such file")
	showSettings(t, "node", "--settings", missing)

	t.Setenv("HOLDFAST_SHARDS", "many")
	_, _, errs = execute(t, "node", "run")
	mustContain(t, errs, "HOLDFAST_SHARDS: must be a whole number")
}

func TestSettingsCheckListsMalformedAddresses(t *testing.T) {
	file := tempFile(t,
		"listen: 8080\nbackup_to: s3:/x\nshards: many\nsmtp: {host: a, from: nobody}\nlisten_raft: a:99999\n")
	code, _, errs := execute(t, "settings", "check", "--settings", file)
	mustContain(t, errs, ":1: listen: must be an address", ":2: backup_to: must be a folder", ":3: shards: must be",
		":4: smtp.from: must be an address", ":5: listen_raft: must be an address")
	if code != exitUsage {
		t.Errorf("exit code %d, want %v", code, exitUsage)
	}
	_, _, errs = execute(t, "settings", "check", "--backup-to", "s3:/x")
	mustContain(t, errs, "--backup-to: must be a folder")
	showSettings(t, "--settings", tempFile(t, "listen: ':443'\nbackup_to: s3://x/y\nlisten_http: ''\n"))
}

func TestDocumentedSettingsAreValid(t *testing.T) {
	example := find(t, "(?s)```yaml\n(.*?)```", readFile(t, "../../docs/reference/settings.md"))
	showSettings(t, "node", "--settings", tempFile(t, example))
	dir := servedir.Dir(t.TempDir())
	must(t, dir.Prepare())
	template := regexp.MustCompile(`(?m)^#(\w|  )`).ReplaceAllString(readFile(t, dir.Path(servedir.Settings)), "$1")
	mustContain(t, template, "\nsmtp:\n  host:")
	showSettings(t, "node", "--settings", tempFile(t, template))
}

func TestSettingsCheckTriesTheServices(t *testing.T) {
	bank, err := sandbox.New(sandbox.Config{Account: "acct_theatre"})
	must(t, err)
	defer bank.Close()
	web := httptest.NewServer(bank.Handler())
	defer web.Close()
	secret, publishable := bank.Keys()
	smtp := mailtest.New(t)
	smtp.Username = "tickets"
	smtp.Password = "right-password"
	dir := t.TempDir()
	writeFile(t, dir, "webhook", "whsec_0123456789abcdef")
	writeFile(t, dir, "holdfast.yaml", fmt.Sprintf(`
payments: sandbox
sandbox: %s
publishable_key: %s
payments_key_file: key
payments_webhook_file: webhook
smtp: {host: %s, port: %d, ca_file: %s, from: tickets@example.org, username: tickets, password_file: password}
`, web.URL, publishable.Reveal(), smtp.Host, smtp.Port, smtp.CAFile))
	check := func(key, password string, want int, flags ...string) string {
		t.Helper()
		writeFile(t, dir, "key", key)
		writeFile(t, dir, "password", password)
		code, out, errs := execute(t, append([]string{"settings", "check", "--data-dir", dir}, flags...)...)
		if code != want || strings.Contains(out+errs, key) || strings.Contains(out+errs, password) {
			t.Errorf("exit code %d, want %d\n%s%s", code, want, out, errs)
		}
		return out + errs
	}
	mustContain(t, check("sk_test_wrong", "wrong-password", exitUnhealthy),
		"the secret key was not accepted", "user name and password", "2 of 5")
	mustContain(t, check(secret.Reveal(), smtp.Password, exitUnhealthy, "--publishable-key", "pk_live_1"), "pk_test_")
	mustContain(t, check(secret.Reveal(), smtp.Password, exitOK), "checkout: {mode: test, account: acct_theatre}")
	check(secret.Reveal(), smtp.Password, exitOK, "--send-to", "olga@example.org")
	if emails := smtp.Emails(); len(emails) != 1 || emails[0].To[0] != "olga@example.org" {
		t.Errorf("emails: %v; want len(emails) = 1, emails[0].To[0] = %q", emails, "olga@example.org")
	}
}
