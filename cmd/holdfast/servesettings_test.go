package main

import (
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// In test mode, phones in the same network may reach the shop without TLS, and its links must lead them there.
func TestServeLetsPhonesRehearse(t *testing.T) {
	a := &app{&cli.App{Console: &console.Console{}}}
	cmd, _, err := a.rootCommand(nil).Find([]string{"settings", "show"})
	must(t, err)
	s, err := a.loadServer(
		cmd,
		[]string{"--data-dir", t.TempDir(), "--listen", "0.0.0.0:8080", "--advertise", "192.0.2.7"},
	)
	must(t, err)
	s.frontend.Logger = slog.New(slog.DiscardHandler)
	s.frontend.Listener, err = net.Listen("tcp", "127.0.0.1:0") // the test itself stays on loopback
	must(t, err)
	defer s.frontend.Listener.Close()
	must(t, s.chooseAddresses(s.settings))
	must(t, s.frontend.setUpTLS(s.cmd))
	if got := s.state(
		s.cmd,
	); !strings.HasPrefix(got.PublicURL, "http://192.0.2.7:") ||
		got.RaftAddress != "192.0.2.7:7300" {
		t.Errorf("%+v", got)
	}
}

func TestServeRefusesSettingsThatWouldSurprise(t *testing.T) {
	const live = "--payments stripe --publishable-key pk_live_1 "
	for _, c := range []struct{ flags, says string }{
		{"--publishable-key pk_live_1", `"payments: stripe"`},
		{"--payments stripe", "publishable_key"},
		{live, "no mail"},
		{"--payments none", "no mail"},
		{live + "--mail none --listen 0.0.0.0:0", "--tls-cert"},
		{"--domain localhost", "--domain"},
		{"--domain tickets.example.org --tls-cert x", "its own certificate"},
		{"--listen 8080", "--listen"},
		{"--backup-every 1s", "--backup-every"},
	} {
		dir := t.TempDir()
		code, _, errs := execute(t, strings.Fields("serve --listen 127.0.0.1:0 --data-dir "+dir+" "+c.flags)...)
		if code != exitUsage || !strings.Contains(errs, c.says) {
			t.Errorf("%s: exit code %d, %s", c.flags, code, errs)
		}
	}
	if code, _, errs := execute(t, "event", "list", "--data-dir", t.TempDir()); code != exitUsage {
		t.Errorf("a folder without a shop: exit code %d, %s", code, errs)
	}
}
