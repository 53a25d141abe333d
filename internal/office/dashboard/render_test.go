package dashboard

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// Templates are parsed when they are first needed, so a mistake in one would not stop a frontend from starting.
func TestEveryPageParsesInEveryLanguage(t *testing.T) {
	names, err := fs.Glob(files, "templates/*.html")
	if err != nil || len(names) == 0 {
		t.Fatalf("got %d templates and the error %v", len(names), err)
	}
	for _, l := range locale.All {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Accept-Language", l.Tag)
		req := &request{Request: withLanguage(r)}
		for _, name := range names {
			if _, err := req.template(strings.TrimSuffix(path.Base(name), ".html")); err != nil {
				t.Errorf("%s in %s: %v", name, l.Name, err)
			}
		}
	}
}
