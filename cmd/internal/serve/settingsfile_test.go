package serve

import (
	"log/slog"
	"net"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// In test mode, phones in the same network may reach the shop without TLS, and its links must lead them there.
func TestServeLetsPhonesRehearse(t *testing.T) {
	a := &app{App: &cli.App{Console: &console.Console{Format: console.FormatTable}}}
	cmd, _, err := spareRoot().Find([]string{"settings", "show"})
	must(t, err)
	s, err := a.loadServer(cmd,
		[]string{"--data-dir", t.TempDir(), "--listen", "0.0.0.0:8080", "--advertise", "192.0.2.7"})
	must(t, err)
	s.frontend.Logger = slog.New(slog.DiscardHandler)
	s.frontend.Listener, err = net.Listen("tcp", "127.0.0.1:0") // the test itself stays on loopback
	must(t, err)
	defer s.frontend.Listener.Close()
	must(t, s.chooseAddresses(s.settings))
	must(t, s.frontend.setUpTLS(s.cmd))
	got := s.state(s.cmd)
	if !strings.HasPrefix(got.PublicURL, "http://192.0.2.7:") ||
		got.RaftAddress != "192.0.2.7:7300" {
		t.Errorf("got %+v; want got.PublicURL to begin with %q, got.RaftAddress = %q",
			got, "http://192.0.2.7:", "192.0.2.7:7300")
	}
}

// A flag with the name of a section could not be set in the file. A flag that both a node and a frontend have gets only
// the frontend's value in serve, which must then pass it on.
func TestFlagsOfTheServersFitTogether(t *testing.T) {
	sectionKeys := yamlfile.Fields(reflect.TypeFor[sections]())
	settingsOf(spareCommand("serve")).VisitAll(func(f *pflag.Flag) {
		if _, taken := sectionKeys[strings.ReplaceAll(f.Name, "-", "_")]; taken {
			t.Errorf("--%s has the name of a section", f.Name)
		}
	})
	shared := &cobra.Command{}
	new(monitoring).addFlags(shared)
	ofFrontend := settingsOf(spareCommand("frontend"))
	settingsOf(spareCommand("node")).VisitAll(func(f *pflag.Flag) {
		if ofFrontend.Lookup(f.Name) != nil && shared.Flags().Lookup(f.Name) == nil && f.Name != "name" &&
			f.Name != "identity" {
			t.Errorf("--%s: pass it to the node in startNode, and list it here", f.Name)
		}
	})
}

func TestEverySectionIsDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/settings.md")
	must(t, err)
	_, example, _ := strings.Cut(string(page), "```yaml")
	example, _, _ = strings.Cut(example, "```")
	for key := range yamlfile.Fields(reflect.TypeFor[sections]()) {
		if !strings.Contains(example, "\n"+key+":") {
			t.Errorf("the example in settings.md lacks %s; got example = %.2000q, want it to contain %q",
				key, example, "\n"+key+":")
		}
	}
}
