package page

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/frontend/httpcache"
	"github.com/holdfast-db/holdfast/internal/frontend/locale"
)

//go:embed static
var staticFiles embed.FS

const staticPath = "/static/"

// assets holds the style sheet and the scripts, translated into one language. Each file is served under a name that
// contains its content hash, so that browsers and caches may keep it forever.
type assets struct {
	locale *locale.Locale
	urls   map[string]string // hashed URL of each file, keyed by its plain name
	served map[string]asset  // keyed by hashed name; one map is shared by all languages
}

type asset struct {
	mediaType string
	*httpcache.Body
}

// imports matches the import statements of our scripts, in the two forms that they use.
var imports = regexp.MustCompile(`(from|import) '\./([a-z]+\.js)'`)

var commentsAndIndents = regexp.MustCompile(`(?m)^ *(//.*\n)?`)

// shrink strips indentation and comment lines from a script. This is safe because our scripts have no multi-line
// strings.
func shrink(script []byte) []byte { return commentsAndIndents.ReplaceAll(script, nil) }

func newAssets(themeCSS string, l *locale.Locale, served map[string]asset) (*assets, error) {
	a := &assets{locale: l, urls: map[string]string{}, served: served}
	files, err := fs.Glob(staticFiles, "static/*")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if err := a.add(path.Base(file), themeCSS, 0); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// add registers a static file under a name that contains its content hash. Imported files are added first, because
// their hashed names become part of the importing file's content.
func (a *assets) add(name, themeCSS string, depth int) error {
	if a.urls[name] != "" {
		return nil
	}
	if depth > 8 {
		return fmt.Errorf("import cycle of scripts at %s", name)
	}
	raw, err := staticFiles.ReadFile("static/" + name)
	if err != nil {
		return err
	}
	mediaType := map[string]string{".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml"}[path.Ext(name)]
	switch path.Ext(name) {
	case ".css":
		raw = append([]byte(themeCSS), raw...)
	case ".js":
		raw = shrink([]byte(a.locale.Script(string(raw))))
		for _, m := range imports.FindAllSubmatch(raw, -1) {
			if err := a.add(string(m[2]), themeCSS, depth+1); err != nil {
				return err
			}
		}
		raw = imports.ReplaceAllFunc(raw, func(found []byte) []byte {
			m := imports.FindSubmatch(found)
			return []byte(string(m[1]) + " './" + path.Base(a.urls[string(m[2])]) + "'")
		})
	}
	sum := sha256.Sum256(raw)
	hashed := strings.TrimSuffix(name, path.Ext(name)) + "-" + hex.EncodeToString(sum[:8]) + path.Ext(name)
	a.urls[name], a.served[hashed] = staticPath+hashed, asset{mediaType: mediaType, Body: httpcache.NewBody(raw)}
	return nil
}

// Static serves the scripts and the style sheet below /static/.
func (p *Pages) Static() http.Handler { return p.assets[locale.English] }

func (a *assets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "static files support GET and HEAD only", http.StatusMethodNotAllowed)
		return
	}
	name, ours := strings.CutPrefix(r.URL.Path, staticPath)
	file, found := a.served[name]
	if !ours || !found {
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	h.Set("Content-Type", file.mediaType)
	h.Set("Cache-Control", "public, max-age=31536000, immutable")
	h.Set("X-Content-Type-Options", "nosniff")
	body := file.Encode(h, r)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	if r.Method == http.MethodGet {
		w.Write(body) // a failed write means that the visitor has disconnected
	}
}
