package operate

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/adminserver"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestBundleHasTheEndOfALogWithoutSecrets(t *testing.T) {
	log := &adminserver.RecentLog{}
	for i := range 2100 {
		fmt.Fprintln(log, "line", i)
	}
	fmt.Fprintln(log,
		"sk_live_abc whsec_abc pi_1_secret_abc <jörg@example.org> smtp://u:abc@host payment=pi_1 raft@v1.7.3")
	server := httptest.NewServer(log)
	defer server.Close()
	endpoints := testcluster.New(t, testcluster.Config{Loopback: true}).Endpoints()
	c, err := client.New(endpoints)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var file bytes.Buffer
	address := server.Listener.Addr().String()
	r, err := writeBundle(t.Context(), &file,
		bundleConfig{Client: c, Endpoints: endpoints, Frontends: []string{address, "127.0.0.1:1"}})
	if err != nil || !strings.Contains(fmt.Sprint(r.Missing), "frontend-127.0.0.1-1/log.txt") {
		t.Fatalf("%+v, %v", r, err)
	}
	files, err := zip.NewReader(bytes.NewReader(file.Bytes()), int64(file.Len()))
	if err != nil {
		t.Fatal(err)
	}
	got, err := fs.ReadFile(files, "frontend-"+strings.ReplaceAll(address, ":", "-")+"/log.txt")
	const end = "line 2099\n[redacted] [redacted] [redacted] <[redacted]> smtp://[redacted]host payment=pi_1 raft@v1.7.3\n"
	if !bytes.HasPrefix(got, []byte("line 101\n")) || !bytes.HasSuffix(got, []byte(end)) {
		t.Errorf("%v: %s; want the result to begin with %q, the result to end with %q", err, got, "line 101\n", end)
	}
}
