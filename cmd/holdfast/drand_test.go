package main

import (
	"net/http/httptest"
	"os"
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/drandtest"
)

const drandRelaysEnv = "HOLDFAST_DRAND_RELAYS"

// No command or process of these tests may contact the public relays.
func init() { os.Setenv(drandRelaysEnv, httptest.NewServer(drandtest.Relay).URL) }

func TestSettingsCheckTriesEachRelay(t *testing.T) {
	good := os.Getenv(drandRelaysEnv)
	wrong := good + "/v2"
	t.Setenv(drandRelaysEnv, "")
	for _, c := range []struct {
		relays, says string
		code         int
	}{
		{wrong, wrong + ": the relay answered with status 404", exitUnhealthy},
		{wrong + ", " + good, "1 of 2 relays work; " + wrong, exitOK},
		{"nowhere, " + good, "is not the URL of a relay", exitUnhealthy},
		{"", "no relay is set", exitOK},
	} {
		dir := t.TempDir()
		writeFile(t, dir, "holdfast.yaml", "drand_relays: ["+c.relays+"]")
		code, out, errs := execute(t, "settings", "check", "--data-dir", dir)
		mustContain(t, out+errs, c.says)
		if code != c.code {
			t.Errorf("%s: exit code %d, want %v", c.relays, code, c.code)
		}
	}
}
