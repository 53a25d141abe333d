//go:build e2e

package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/document/mail/mailtest"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
)

// guideBlocks returns the code blocks of a page by their language. It fails the test if one is in another language.
func guideBlocks(t *testing.T, page string, languages ...string) map[string][]string {
	text := readFile(t, "../../docs/"+page)
	blocks := map[string][]string{}
	untested := strings.Count(text, "```") / 2
	for _, language := range languages {
		blocks[language] = codeBlocks(text, language)
		untested -= len(blocks[language])
	}
	if untested > 0 {
		t.Fatalf("%s has %d blocks that are not tested, because they are none of %v", page, untested, languages)
	}
	return blocks
}

// nameOrganization does what the link of a new shop asks for.
func (r *guideReader) nameOrganization(name string) {
	newSurfer(r.t).open(http.StatusOK, r.setup, "organization", name, "email", "olga@example.org")
}

// TestGoGuide builds one program of the examples that the Go guide shows and links, with only the ports changed. It runs
// the guide's commands and then the program, whose output must have every text that the guide prints.
func TestGoGuide(t *testing.T) {
	blocks := guideBlocks(t, "developers/go.md", "go", "sh", "text")
	node := freeAddresses(t, 1)[0]
	r := newGuideReaderWith(t, []string{"--listen-client", node}, "go")
	r.nameOrganization("City Theatre")

	// The files are outside this module, so they cannot import an internal package, as a reader's cannot.
	sources := t.TempDir()
	ports := strings.NewReplacer("127.0.0.1:7400", node, "http://127.0.0.1:8080", r.shop)
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", filepath.Join(r.home, "shop"))
	calls := ""
	for _, f := range linkedExamples(t) {
		build.Args = append(build.Args, writeFile(t, sources, strings.Replace(f.name, "_test", "", 1), ports.Replace(f.program)))
		calls += strings.Join(f.examples, "()\n") + "()\n"
	}
	build.Args = append(build.Args, writeFile(t, sources, "main.go", "package main\nfunc main() {\n"+calls+"}\n"))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	// Payment accounts are checked only once the frontend has named its own to the shard.
	writeFile(t, r.home, "probe.yaml", strings.Replace(paidEvent, "main", "acct_sandbox", 1))
	r.run("holdfast event apply -f probe.yaml")
	await(t, "the frontend takes money", time.Minute, func() bool {
		return !strings.Contains(r.run("holdfast event check gala || [ $? = 3 ]"), "no payment provider") || sleep(200*time.Millisecond)
	})

	out := r.run(strings.Join(blocks["sh"], "") + "./shop")
	mustContain(t, out, blocks["text"]...)
	mustContain(t, out, find(t, `"code": ?"(\w+)"`, r.run("holdfast order list recital -o json"))+" 50.00")

	withKey := "HOLDFAST_API_KEY=$(holdfast api-key create city-theatre cli owner) HOLDFAST_SITE=" + r.shop
	mustContain(t, r.run("holdfast event pause recital; "+withKey+" holdfast event open recital"),
		"! recital: ", "checkout: is missing")
}

// TestNotificationsGuide starts a shop with the files of two guides, for a local email server and a local receiver of
// webhooks. An order must reach both, and its webhook must have every field that the guide prints.
func TestNotificationsGuide(t *testing.T) {
	blocks := guideBlocks(t, "developers/notifications.md", "yaml", "json")
	blocks["yaml"] = append(guideBlocks(t, "operating/providers.md", "yaml", "")["yaml"], blocks["yaml"]...) // the rest: TestThroughPostfix
	if len(blocks["yaml"]) != 2 || len(blocks["json"]) != 1 {
		t.Fatalf("got the blocks %q, want two files and a webhook's body", blocks)
	}
	secrets := t.TempDir()
	var hookSecrets []string
	for _, name := range []string{"hook-new", "hook-old"} {
		secret := "whsec_" + base64.StdEncoding.EncodeToString([]byte(strings.Repeat(name, 4)))
		writeFile(t, secrets, name, secret)
		hookSecrets = append(hookSecrets, secret)
	}
	bodies := make(chan []byte, 16)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for i, secret := range hookSecrets {
			if _, err := webhook.Verify(secret, r.Header, body, time.Now()); err != nil {
				t.Errorf("the signature with secret %d: %v", i, err)
			}
		}
		bodies <- body
	}))
	t.Cleanup(receiver.Close)
	smtp := mailtest.New(t)
	smtp.Username = "tickets"
	smtp.Password = "the-password"
	writeFile(t, secrets, "smtp", smtp.Password)
	local := strings.NewReplacer("/run/secrets", secrets, "mail.example.org", smtp.Host,
		"port: 587", fmt.Sprint("port: ", smtp.Port), "https://shop.example.org", receiver.URL,
		"allow_private: false", "allow_private: true")
	r := newGuideReaderWith(t, []string{
		"--email-config", tempFile(t, local.Replace(blocks["yaml"][0])+"ca_file: "+smtp.CAFile+"\n"),
		"--notify-config", tempFile(t, local.Replace(blocks["yaml"][1])),
	})
	r.nameOrganization("Acme")
	writeFile(t, r.home, "concert.yaml", "organization: acme\n"+
		strings.NewReplacer("name: gala", "name: spring-concert", "main", "acct_sandbox").Replace(paidEvent))
	r.run("holdfast event apply -f concert.yaml; holdfast event open spring-concert")
	r.buy(&newSurfer(t).Client, "spring-concert", "ada@example.org")

	await(t, "the email and the webhook", time.Minute, func() bool { return len(smtp.Emails()) > 0 && len(bodies) > 0 })
	mustContain(t, string(smtp.Emails()[0].Raw), "<tickets@example.org>", "help@example.org")
	body := <-bodies
	var printed, sent map[string]any
	must(t, json.Unmarshal([]byte(blocks["json"][0]), &printed))
	must(t, json.Unmarshal(body, &sent))
	if missing := missingFields("", printed, sent); len(missing) > 0 {
		t.Errorf("the guide prints %v, but the webhook is %s", missing, body)
	}
	for _, field := range []string{"version", "type"} {
		if sent[field] != printed[field] {
			t.Errorf("the webhook's %s is %v, want %v", field, sent[field], printed[field])
		}
	}
}

// missingFields returns the paths in the JSON value want at which got has nothing, or a value of another type.
func missingFields(path string, want, got any) (missing []string) {
	if reflect.TypeOf(want) != reflect.TypeOf(got) {
		return []string{path}
	}
	switch want := want.(type) {
	case map[string]any:
		for name, value := range want {
			missing = append(missing, missingFields(path+"."+name, value, got.(map[string]any)[name])...)
		}
	case []any:
		items := got.([]any)
		if len(items) < len(want) {
			return []string{path}
		}
		for i, value := range want {
			missing = append(missing, missingFields(fmt.Sprintf("%s[%d]", path, i), value, items[i])...)
		}
	}
	return missing
}
