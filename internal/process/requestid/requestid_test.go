package requestid

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func TestTheResponseAndTheLogHaveTheSameID(t *testing.T) {
	var lines strings.Builder
	log := Logger(Logger(slog.New(slog.NewTextHandler(&lines, nil)))).With("part", "shop")
	seen := map[string]bool{}
	for range 3 {
		lines.Reset()
		w := httptest.NewRecorder()
		from := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		from.Header.Set(Header, "chosen by the client")
		log.InfoContext(Assign(w, from).Context(), "served")

		id := w.Header().Get(Header)
		if !regexp.MustCompile(`^req_[0-9a-f]{16}$`).MatchString(id) || seen[id] {
			t.Errorf("got the id %q after %v, want a new one", id, seen)
		}
		seen[id] = true
		if want := "msg=served part=shop request_id=" + id + "\n"; !strings.HasSuffix(lines.String(), want) {
			t.Errorf("got the line %q, want it to end with %q", &lines, want)
		}
	}
	lines.Reset()
	log.Info("idle")
	if strings.Contains(lines.String(), "request_id") {
		t.Errorf("got the line %q without a request, want no id", &lines)
	}
}

func BenchmarkAssign(b *testing.B) {
	w := httptest.NewRecorder()
	r := httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/", nil)
	b.ReportAllocs()
	for b.Loop() {
		Assign(w, r)
	}
}
