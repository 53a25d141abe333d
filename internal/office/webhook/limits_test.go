package webhook

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestAConfigCanHaveExactlyWhatTheLimitsAllow(t *testing.T) {
	secret := secretFile(t, 1)
	load := func(endpoints, secrets int) error {
		one := Endpoint{URL: "https://example.org", SecretFiles: slices.Repeat([]string{secret}, secrets)}
		all, err := Config{Endpoints: slices.Repeat([]Endpoint{one}, endpoints)}.loadEndpoints()
		if err == nil && (len(all) != endpoints || len(all[0].secrets) != secrets) {
			t.Errorf("not all of %d endpoints with %d secrets are loaded", endpoints, secrets)
		}
		return err
	}
	for _, c := range []struct {
		limit   int
		refusal string
		try     func(n int) error
	}{
		{endpointsMax, "1025 endpoints, at most 1024", func(n int) error { return load(n, 1) }},
		{secretsMax, "1 to 3 entries", func(n int) error { return load(1, n) }},
		{configBytesMax, "at most 262144", func(n int) error {
			file := filepath.Join(t.TempDir(), "webhooks.yaml")
			must(t, os.WriteFile(file, bytes.Repeat([]byte("#"), n), 0o600))
			_, err := ReadConfig(file)
			return err
		}},
	} {
		must(t, c.try(c.limit))
		if err := c.try(c.limit + 1); !errors.Is(err, holdfast.Invalid) || !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("got %v, want %q", err, c.refusal)
		}
	}
}
