package organize

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
)

func newRoot(out io.Writer) (*cobra.Command, *cli.App) {
	a := &cli.App{Console: &console.Console{Out: out, Err: io.Discard, Format: console.FormatTable}}
	root := &cobra.Command{Use: "holdfast", SilenceErrors: true, SilenceUsage: true}
	root.PersistentFlags().StringVarP(&a.Format, "output", "o", console.FormatTable, "")
	return root, a
}

func TestEveryOperationHasItsCommand(t *testing.T) {
	root, a := newRoot(io.Discard)
	AddCommands(root, a)
	for _, row := range organizer.All() {
		c, rest, err := root.Find(strings.Fields(row.Command))
		if err != nil || len(rest) > 0 || c.HasSubCommands() {
			t.Errorf("the operation %s names the command %q, which does not exist", row.Name, row.Command)
		}
	}
	for _, group := range root.Commands() {
		if group.Short == "" {
			t.Errorf("describe %q in groups", group.Name())
		}
		for _, c := range group.Commands() {
			c.Flags().VisitAll(func(f *pflag.Flag) {
				if f.Usage == "" || f.Usage[0] == ';' {
					t.Errorf("%s --%s: give the field a tag help", c.CommandPath(), f.Name)
				}
			})
		}
	}
}

// notCalled has the operations that their commands do not call, with the reason.
var notCalled = map[string]string{
	"listOrders":   "the command streams ExportOrders",
	"searchOrders": "the command streams ExportOrders",
	"listCodes":    "the command streams ExportCodes",
	"getLedger":    "the command prints the same totals from ExportLedger",
}

func TestHandwrittenCommandsCallTheirOperationsAndNothingElse(t *testing.T) {
	sources := func(pattern string) (text string) {
		files, _ := filepath.Glob(pattern) // the patterns are valid
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(file, "_test.go") {
				text += string(content)
			}
		}
		return text
	}
	variables := map[string]string{}
	definition := regexp.MustCompile(`(\w+) += define\[.*\(\s*Row\{\s*Name: +"(\w+)"`)
	for _, match := range definition.FindAllStringSubmatch(sources("../../../client/organizer/*.go"), -1) {
		variables[match[2]] = match[1]
	}
	if len(variables) != len(organizer.All()) {
		t.Fatalf("the test finds %d of %d operations", len(variables), len(organizer.All()))
	}
	own := sources("*.go")
	used := regexp.MustCompile(`organizer\.\w+`).FindAllString(own, -1)
	for _, row := range organizer.All() {
		called := slices.Contains(used, "organizer."+variables[row.Name])
		if handwritten[row.Command] != nil && !called && notCalled[row.Name] == "" {
			t.Errorf("%q does not call organizer.%s", row.Command, variables[row.Name])
		}
	}
	if direct := regexp.MustCompile(`\.(Connect\w*|WithClient)\(|\b(app|a)\.Client\b`).FindString(own); direct != "" {
		t.Errorf("%s: a command reaches the cluster past the operations, which a user who has signed in cannot", direct)
	}
}

func TestEveryListCanBeRead(t *testing.T) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"items": []}`) }))
	defer site.Close()
	t.Setenv(cli.SiteEnv, site.URL)
	t.Setenv(cli.APIKeyEnv, apikey.New("acme", "test"))
	root, a := newRoot(io.Discard)
	root.SetContext(t.Context())
	for _, row := range organizer.All() {
		in := reflect.New(row.Request)
		out, isList := reflect.New(row.Response).Interface().(page)
		if !isList {
			continue
		}
		if in.Elem().Kind() == reflect.Struct && in.Elem().FieldByName("Event").IsValid() {
			in.Elem().FieldByName("Event").SetString("gala")
		}
		if err := (&command{Command: root, app: a}).do(row, in.Interface(), out); err != nil {
			t.Errorf("%s: %v", row.Name, err)
		}
	}
}

// runAgainst runs a command with an API key against a site that always gives one answer. It returns the output and the
// URL of the last request.
func runAgainst(t *testing.T, answer, line string) (printed, url string, _ error) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		url = r.URL.String()
		fmt.Fprint(w, answer)
	}))
	defer site.Close()
	t.Setenv(cli.SiteEnv, site.URL)
	t.Setenv(cli.APIKeyEnv, apikey.New("acme", "test"))
	var out bytes.Buffer
	root, a := newRoot(&out)
	AddCommands(root, a)
	root.SetArgs(strings.Fields(line))
	err := root.ExecuteContext(t.Context())
	return out.String(), url, err
}

func TestATestEmailThatIsNotSentFailsTheCommand(t *testing.T) {
	if _, _, err := runAgainst(t, `{"sent": true}`, "profile test-email acme"); err != nil {
		t.Errorf("an email that was sent: %v, want no error", err)
	}
	printed, _, err := runAgainst(t, `{"sent": false, "problem": "wrong password"}`, "profile test-email acme")
	if err == nil || !strings.Contains(printed, "wrong password") {
		t.Errorf("an email that was not sent: %v, and %q; want an error, and the problem", err, printed)
	}
}

func TestDailySalesCanBeSplitByShow(t *testing.T) {
	const total = `{"day": "2027-03-08", "currency": "eur", "show": "hamlet", "tickets": 2, "gross_minor": 5000}`
	printed, url, err := runAgainst(t, `{"days": [`+total+`], "totals": [`+total+`]}`, "report days --by-show")
	if err != nil || !strings.Contains(url, "by_show=true") || !strings.Contains(printed, "hamlet") {
		t.Errorf("%v; it asked for %s, and printed\n%s\nwant by_show=true, and the show hamlet", err, url, printed)
	}
}

type lendRequest struct {
	organizer.EventAction
	Things   []string          `json:"things" cli:"thing"`
	To       holdfast.UserRole `json:"to" cli:",required" help:"a role"`
	FeeMinor *int64            `json:"fee_minor,omitempty" help:"the fee"`
	Note     *string           `json:"note,omitempty" help:"a note"`
	Days     []int             `json:"days,omitempty" cli:",commas" help:"the days"`
	Counts   map[string]int    `json:"counts,omitempty" help:"how many"`
	Desk     string            `json:"desk" default:"North" help:"the desk"`
	LongTerm bool              `json:"-" query:"long_term" help:"for long"`
	Cursor   string            `json:"-" query:"cursor"`
	Limit    int               `json:"-" query:"limit"`
}

type loan struct {
	Thing    string         `json:"thing"`
	Deposit  holdfast.Money `json:"deposit"`
	Returned bool           `json:"returned"`
}

type loanList struct {
	Items []loan `json:"items"`
	organizer.Paging
}

// lend runs the command of a row that no code knows, with an API key. It returns the output and the requests.
func lend(t *testing.T, columns, line string) (printed string, requests []string, _ error) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			fmt.Fprint(w, `{"currency": "eur"}`)
			return
		}
		body, _ := io.ReadAll(r.Body)
		requests = append(requests, fmt.Sprint(r.URL, " ", r.Header.Get("Idempotency-Key"), " ", string(body)))
		const page = `{"items": [{"thing": %q, "deposit": {"amount_minor": 500, "currency": "eur"}}], "has_more": %t, "next_cursor": "2"}`
		first := r.FormValue("cursor") == ""
		fmt.Fprintf(w, page, map[bool]string{true: "torch", false: "stool"}[first], first)
	}))
	defer site.Close()
	t.Setenv(cli.SiteEnv, site.URL)
	t.Setenv(cli.APIKeyEnv, apikey.New("acme", "test"))

	var out bytes.Buffer
	root, a := newRoot(&out)
	c := generate(a, &organizer.Row{Name: "lend", Route: "POST /events/{event}/loans", Args: "EVENT THING...",
		Columns: columns, Request: reflect.TypeFor[lendRequest](), Response: reflect.TypeFor[loanList]()})
	c.Use = "lend " + c.Use
	root.AddCommand(c.Command)
	root.SetArgs(append([]string{"lend"}, strings.Fields(line)...))
	err := root.ExecuteContext(t.Context())
	return out.String(), requests, err
}

func TestARowBecomesACommand(t *testing.T) {
	printed, requests, err := lend(t, "",
		"gala torch stool --to viewer --fee 1.50 --note= --days 1,2 --counts a=3 --long-term --key k1")
	const body = ` k1 {"things":["torch","stool"],"to":"viewer","fee_minor":150,"note":"","days":[1,2],"counts":{"a":3},"desk":"North"}`
	want := []string{
		organizer.Path + "/events/gala/loans?limit=200&long_term=true" + body,
		organizer.Path + "/events/gala/loans?cursor=2&limit=200&long_term=true" + body,
	}
	if err != nil || !slices.Equal(requests, want) {
		t.Errorf("%v; the requests are\n%s\nwant requests = %q", err, strings.Join(requests, "\n"), want)
	}
	if want := "THING  DEPOSIT   RETURNED\ntorch  5.00 EUR  no\nstool  5.00 EUR  no\n"; printed != want {
		t.Errorf("the table of all fields, want %q:\n%s", want, printed)
	}

	printed, requests, err = lend(t, "deposit.currency thing:what", "gala torch --to viewer")
	if want := "CURRENCY  WHAT\neur       torch\neur       stool\n"; err != nil || printed != want {
		t.Errorf("%v; the table of named columns, want %q:\n%s", err, want, printed)
	}
	if want := `?limit=200  {"things":["torch"],"to":"viewer","desk":"North"}`; !strings.HasSuffix(requests[0], want) {
		t.Errorf("the request without optional flags: %s, want it to end with %q", requests[0], want)
	}

	printed, _, err = lend(t, "", "gala torch --to viewer -o json")
	var list loanList
	if err != nil || json.Unmarshal([]byte(printed), &list) != nil || len(list.Items) != 2 || list.HasMore {
		t.Errorf("%v; the JSON:\n%s", err, printed)
	}
}

func TestAMistakeOnTheCommandLineSendsNothing(t *testing.T) {
	for line, names := range map[string]string{
		"gala --to viewer":                   "at least 2 arg",
		"gala torch":                         "--to",
		"gala torch --to king":               "--to",
		"gala torch --to viewer --fee 1.505": "--fee",
		"gala torch --to viewer --days 1,x":  "--days",
		"gala torch --to viewer --counts a":  "--counts",
		"gala torch --to viewer --cursor 2":  "--cursor",
	} {
		if _, requests, err := lend(t, "", line); err == nil || !strings.Contains(err.Error(), names) || len(requests) > 0 {
			t.Errorf("%s: %v, after %d requests; want an error, err to contain %q, len(requests) = 0",
				line, err, len(requests), names)
		}
	}
}

func TestADownloadThatBreaksOffLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	err := saveFile(filepath.Join(dir, "record"), organizer.File{Write: func(w io.Writer) error {
		_, _ = io.WriteString(w, "the first page")
		return io.ErrUnexpectedEOF
	}})
	if left, _ := os.ReadDir(dir); !errors.Is(err, io.ErrUnexpectedEOF) || len(left) > 0 {
		t.Errorf("%v, and the folder has %v; want err = %v, len(left) = 0", err, left, io.ErrUnexpectedEOF)
	}
}
