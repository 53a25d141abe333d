package organize

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
)

func runCommand(t *testing.T, args ...string) (string, error) {
	var out strings.Builder
	root, a := newRoot(&out)
	AddCommands(root, a)
	root.SetArgs(args)
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

// The files have only zeros, so those that are not too large fail for another reason.
func TestFilesThatAreTooLargeAreRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "zeros")
	for _, c := range []struct {
		args  []string
		limit int64
		want  string
	}{
		{[]string{"ballot", "verify", file, "--receipt", file}, ballotReceiptBytesMax, "too large for a receipt"},
		{[]string{"queue", "verify-draw", file}, recordFileBytesMax, "it has more than"},
	} {
		for _, size := range []int64{c.limit, c.limit + 1} {
			if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Truncate(file, size)); err != nil {
				t.Fatal(err)
			}
			if _, err := runCommand(t, c.args...); strings.Contains(fmt.Sprint(err), c.want) != (size > c.limit) {
				t.Errorf("%v with %d bytes: %.300v", c.args, size, err)
			}
		}
	}
}

func TestManyCodesAreSentInSeveralRequests(t *testing.T) {
	received := make(chan []string, 10)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in organizer.CodesRequest
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			t.Error(err)
		}
		received <- in.Codes
		fmt.Fprintf(w, `{"codes": %d}`, len(in.Codes))
	}))
	defer site.Close()
	t.Setenv(cli.SiteEnv, site.URL)
	t.Setenv(cli.APIKeyEnv, apikey.New("acme", "test"))
	file := filepath.Join(t.TempDir(), "codes.txt")
	count := strconv.Itoa(organizer.CodesPerRequestMax + 1)
	for _, args := range [][]string{{"code", "create", "--count", count}, {"code", "revoke"}} {
		out, err := runCommand(t, append(args, "gala", "--file", file, "-o", "json")...)
		if err != nil || len(received) != 2 || !strings.Contains(out, count) {
			t.Fatalf("%v: %s, %v after %d requests, want %s codes in 2", args, out, err, len(received), count)
		}
		first := <-received
		second := <-received
		saved, err := os.ReadFile(file)
		if len(second) != 1 || !slices.Equal(append(first, second...), strings.Fields(string(saved))) {
			t.Errorf("%v sends %d and %d codes, want the file's, and the last alone: %v", args, len(first), len(second), err)
		}
	}
}
