package payments

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

func TestProviderKeyIsReplacedWithoutARestart(t *testing.T) {
	var sent atomic.Value
	bank := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent.Store(r.Header.Get("Authorization"))
		w.WriteHeader(http.StatusNotFound)
	}))
	defer bank.Close()
	f := ProviderFlags{
		Name:        ProviderSandbox,
		SandboxURL:  bank.URL,
		SiteAccount: true,
		keyFile:     filepath.Join(t.TempDir(), "key"),
		webhookFile: filepath.Join(t.TempDir(), "hooks"),
	}
	write := func(file, text string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(f.keyFile, "sk_test_old")
	write(f.webhookFile, "whsec_old\nwhsec_new\n") // two webhook secrets, as during a rotation
	store, err := f.Open(&cobra.Command{}, true, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	p := store.Site.Provider
	for _, step := range []struct{ file, want string }{
		{"sk_test_old", "Bearer sk_test_old"},
		{"sk_test_newer", "Bearer sk_test_newer"},
		{"sk_live_real", "Bearer sk_test_newer"}, // a live key must not replace a test key
	} {
		write(f.keyFile, step.file)
		for deadline := time.Now().Add(5 * time.Second); ; time.Sleep(100 * time.Millisecond) {
			_, _ = p.Fetch(t.Context(), "pi_1")
			if sent.Load() == step.want {
				break
			}
			if time.Now().After(deadline) {
				t.Fatalf("with %s in the file the provider got %q, want %q", step.file, sent.Load(), step.want)
			}
		}
	}
	time.Sleep(1100 * time.Millisecond) // wait for the file to be reloaded
	_, _ = p.Fetch(t.Context(), "pi_1")
	if sent.Load() != "Bearer sk_test_newer" {
		t.Errorf("a key for real money was sent: %v, want %q", sent.Load(), "Bearer sk_test_newer")
	}
}
