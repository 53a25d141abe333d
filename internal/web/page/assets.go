package page

import (
	"bytes"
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
	"sync"

	"github.com/tdewolff/minify/v2/js"

	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
)

// StaticFiles has the scripts and style sheets as they are written, in the folder static.
//
//go:embed static
var StaticFiles embed.FS

const staticPath = "/static/"

// EmbedScriptPath is where other sites load the script that puts the shop on their pages. It has no hash.
const EmbedScriptPath = staticPath + "embed.js"

// assets holds the style sheet and the scripts, translated into one language. Each file is served under a name that
// contains its content hash, so that browsers and caches may keep it forever.
type assets struct {
	locale *locale.Locale
	suffix string            // see Config.StaticSuffix
	urls   map[string]string // hashed URL of each file, keyed by its plain name
	served map[string]asset  // keyed by hashed name; one map is shared by all languages

	inlineFiles map[string]*inlineFile // keyed by plain name
}

type asset struct {
	mediaType string
	*httpcache.Body
}

// imports matches the import statements of our scripts, in the two forms that they use.
var imports = regexp.MustCompile(`(from|import) '\./([a-z]+\.js)'`)

// codeLines returns a script or a style sheet without its indentation, empty lines and lines of comment, which would
// add 3 kB to each arrival. It changes nothing within a line. No string of the source may span lines.
func codeLines(source string) string {
	var code strings.Builder
	for line := range strings.Lines(source) {
		line = strings.TrimLeft(line, " ")
		_, afterComment, _ := strings.Cut(line, "*/")
		isComment := strings.HasPrefix(line, "//") || strings.HasPrefix(line, "/*") && afterComment == "\n"
		if !isComment && line != "\n" {
			code.WriteString(line)
		}
	}
	return code.String()
}

// bundledScript is served as one file with all that it imports, because every visitor of a waiting room loads it. It
// has its own instance of live.js, so a page with it must load no other module.
const bundledScript = "queue.js"

// minified returns a script with short names and without spaces. It uses no syntax that is newer than the oldest browsers.
func minified(script string) ([]byte, error) {
	var out bytes.Buffer
	err := (&js.Minifier{Version: 2021}).Minify(nil, &out, strings.NewReader(script), nil)
	return out.Bytes(), err
}

func newAssets(suffix string, l *locale.Locale, served map[string]asset) (*assets, error) {
	a := &assets{locale: l, suffix: suffix, urls: map[string]string{}, served: served,
		inlineFiles: map[string]*inlineFile{}}
	files, err := fs.Glob(StaticFiles, "static/*")
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		if err := a.add(path.Base(file), 0); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// add registers a static file under a name that contains its content hash. Imported files are added first, because
// their hashed names become part of the importing file's content.
func (a *assets) add(name string, depth int) error {
	if a.urls[name] != "" {
		return nil
	}
	if depth > 8 {
		return fmt.Errorf("import cycle of scripts at %s", name)
	}
	raw, err := StaticFiles.ReadFile("static/" + name)
	if err != nil {
		return err
	}
	mediaType := map[string]string{".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8"}[path.Ext(name)]
	source := string(raw)
	switch {
	case name == bundledScript:
		script, err := bundle(name, a.translatedScript)
		if err != nil {
			return err
		}
		if raw, err = minified(script); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	case path.Ext(name) == ".css":
		raw = []byte(codeLines(source))
	case path.Ext(name) == ".js":
		raw = []byte(a.locale.Script(source))
		for _, m := range imports.FindAllSubmatch(raw, -1) {
			if err := a.add(string(m[2]), depth+1); err != nil {
				return err
			}
		}
		raw = imports.ReplaceAllFunc(raw, func(found []byte) []byte {
			m := imports.FindSubmatch(found)
			return []byte(string(m[1]) + " './" + path.Base(a.urls[string(m[2])]) + "'")
		})
		if raw, err = minified(string(raw)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	raw = append(raw, a.suffix...)
	sum := sha256.Sum256(raw)
	hashed := strings.TrimSuffix(name, path.Ext(name)) + "-" + hex.EncodeToString(sum[:8]) + path.Ext(name)
	a.urls[name] = staticPath + hashed
	a.served[hashed] = asset{mediaType: mediaType, Body: httpcache.NewBody(raw)}
	if tags, ok := inlineTags[name]; ok {
		if path.Ext(name) == ".css" {
			raw = []byte(codeLines(notInline.ReplaceAllString(source, "")) + a.suffix)
		}
		a.inlineFiles[name], err = newInlineFile(name, tags, raw)
	}
	return err
}

func (a *assets) translatedScript(name string) (string, error) {
	source, err := StaticFiles.ReadFile("static/" + name)
	return a.locale.Script(string(source)), err
}

// hashedName matches the name under which any build serves a file. Its groups are the parts of the plain name.
var hashedName = regexp.MustCompile(`^([a-z]+)-[0-9a-f]{16}(\.[a-z]+)$`)

// redirectsMax is how often a browser is redirected in search of another build's file. Browsers give up after 16 to 20.
const redirectsMax = 10

// Static serves the scripts and the style sheet below /static/. language returns the language of a browser's pages; nil
// means the default language.
//
// During an upgrade, a load balancer sends a page and its scripts to different builds. A request for a file with an
// unknown hash is therefore redirected, so that it reaches the next frontend. If none has the file, the browser gets
// this build's version, which caches may not store.
func (p *Pages) Static(language func(*http.Request) *locale.Locale) http.Handler {
	served := p.assets[locale.English].served
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		name := strings.TrimPrefix(r.URL.Path, staticPath)
		h.Set("Cache-Control", httpcache.Never)
		file, found := served[name]
		if sheet := brand.StyleSheet(name); sheet != nil {
			file = asset{"text/css; charset=utf-8", httpcache.NewBody(sheet)}
			found = true
		}
		if staticPath+name == EmbedScriptPath {
			file, found = served[path.Base(p.assets[locale.English].urls[name])]
			httpcache.Share(h, "public, max-age=300")
		} else if found {
			httpcache.Share(h, httpcache.Forever)
		} else if parts := hashedName.FindStringSubmatch(name); parts != nil {
			if try, _ := strconv.ParseUint(r.FormValue("try"), 10, 8); try < redirectsMax {
				http.Redirect(w, r, fmt.Sprintf("%s%s?try=%d", staticPath, name, try+1), http.StatusTemporaryRedirect)
				return
			}
			l := p.locale
			if language != nil {
				l = language(r)
			}
			file, found = served[path.Base(p.assets[l].urls[parts[1]+parts[2]])]
		}
		if !found {
			http.NotFound(w, r)
			return
		}
		h.Set("Content-Type", file.mediaType)
		h.Set("X-Content-Type-Options", "nosniff")
		body := file.Encode(h, r)
		h.Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = w.Write(body) // fails only if the visitor has disconnected
	})
}

// OfflineWorker returns the script of the service worker for pages with tickets.
func (p *Pages) OfflineWorker() []byte { return offlineWorker() }

var offlineWorker = sync.OnceValue(func() []byte {
	script, _ := StaticFiles.ReadFile("static/offline.js") // it is compiled in
	return []byte(codeLines(string(script)))
})

var assetAction = regexp.MustCompile(`\{\{asset "([^"]+)"\}\}`)

// insertURLs replaces each {{asset "NAME"}} in the source of a template by the file's URL.
func (a *assets) insertURLs(source string) string {
	return assetAction.ReplaceAllStringFunc(source, func(action string) string {
		return a.urls[assetAction.FindStringSubmatch(action)[1]]
	})
}
