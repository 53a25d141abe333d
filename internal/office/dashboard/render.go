package dashboard

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"path"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

//go:embed templates static
var files embed.FS

// functions are the template functions that are the same in every language.
var functions = template.FuncMap{
	"capital":   eventinfo.Capitalize,
	"title":     func(e *view.Event) string { return eventinfo.Title(&e.Spec) },
	"entrances": entrancesOf,

	"where": func(e *view.Event) string { return eventinfo.CityAndVenue(&e.Spec) },
	// The template function "sellable" returns an event's counts, with the tickets that are on public sale in place of the unsold ones.
	"sellable": func(e *view.Event) holdfast.Counts {
		n := e.Total
		n.Available = e.Available.Total.Tickets - e.OnHold(time.Now().UnixMilli())
		return n
	},

	"deliveryResult": deliveryResult,

	"status":     report.Status,
	"tone":       func(status string) string { return tones[status] },
	"wait":       report.FormatWait,
	"encodings":  func() []spreadsheet.Encoding { return spreadsheet.Encodings },
	"importedID": importedID,
	"sum":        func(a, b int) int { return a + b },
	"onHold":     func(e *view.Event) int { return e.OnHold(time.Now().UnixMilli()) },
	"percent":    func(n, all int) int { return 100 * n / max(all, 1) }, // rounds down, so 99.9% is not shown as 100%
	"meter":      func(sold, held, available int) meter { return meter{sold, held, max(sold+held+available, 1)} },
	"part":       func(n, all int) meter { return meter{Done: max(n, 0), All: max(all, 1)} },
}

// languageFunctions returns the template functions that write in a language.
func languageFunctions(l *locale.Locale) template.FuncMap {
	return template.FuncMap{
		// The template function "t" translates a text that Go code has written in English.
		"t":     func(english any) string { return l.Translate(fmt.Sprint(english)) },
		"count": func(n int) string { return l.Count(int64(n)) },
		"plural": func(n any, one, many string) string {
			return l.Plural(reflect.ValueOf(n).Convert(reflect.TypeFor[int64]()).Int(), one, many)
		},
		"money": l.Money,
		"seats": l.Seats,
		// The template function "minor" formats an amount given in minor units, such as cents, of the event's currency.
		"minor": func(e *view.Event, minor int64) string {
			return l.Money(holdfast.Money{AmountMinor: minor, Currency: e.Spec.Currency})
		},
		"label": func(e *view.Event) string { return eventinfo.TitleAndWhen(&e.Spec, l) },
		"postponedFrom": func(e *view.Event) string {
			return l.Day(eventinfo.VenueTime(e.Spec.Postponed.From(), e.Spec.TimeZone.Name))
		},
		"when":    func(e *view.Event) string { return eventinfo.When(&e.Spec, l) },
		"taxName": func(e *view.Event) string { return eventinfo.TaxName(e.Spec.TimeZone.Name, l) },
	}
}

var tones = map[string]string{report.OnSale: "good", report.InBallot: "good", report.SoldOut: "good", report.Paused: "warn",
	report.NoAccount: "bad"}

// meter is a progress bar that shows Done and Held as fractions of All.
type meter struct{ Done, Held, All int }

func count(n int) string { return locale.English.Count(int64(n)) }

// pageKey names a template in one language.
type pageKey struct {
	language *locale.Locale
	name     string // of the file, without the extension
}

// parsedPages holds a func() (*template.Template, error) for each pageKey that has been asked for.
var parsedPages sync.Map

// template returns a page in the reader's language, together with frame.html and the parts that pages share. Each is parsed
// when it is first needed, so a frontend that serves only buyers parses none.
func (req *request) template(page string) (*template.Template, error) {
	l := req.Locale()
	parse, _ := parsedPages.LoadOrStore(pageKey{l, page}, sync.OnceValues(func() (*template.Template, error) {
		parts, _ := fs.Glob(files, "templates/parts/*.html") // fails only for a malformed pattern
		return parseTemplates(l, files, slices.Concat([]string{"templates/frame.html"}, parts, []string{"templates/" + page + ".html"})...)
	}))
	return parse.(func() (*template.Template, error))()
}

// parseTemplates translates and parses some files. The first one is the template that Execute runs.
func parseTemplates(l *locale.Locale, from embed.FS, names ...string) (*template.Template, error) {
	first := template.New(path.Base(names[0])).Funcs(functions).Funcs(languageFunctions(l))
	for i, name := range names {
		source, err := from.ReadFile(name)
		if err != nil {
			return nil, err
		}
		t := first
		if i > 0 {
			t = first.New(path.Base(name))
		}
		if _, err := t.Parse(l.Template(string(source))); err != nil {
			return nil, err
		}
	}
	return first, nil
}

// executePart writes one of the templates that a page defines.
func (req *request) executePart(w io.Writer, page, part string, data any) error {
	t, err := req.template(page)
	if err != nil {
		return err
	}
	return t.ExecuteTemplate(w, part, data)
}

// render sends the named page with status 200. The data argument is available to the template as .Data.
func (req *request) render(page string, data any) error {
	return req.renderStatus(http.StatusOK, page, data)
}

func (req *request) renderStatus(status int, page string, data any) error {
	body, ok := req.d.verify(hashdomain.DashboardNotice, req.cookie(cookieNotice))
	// The answer to a form has its own result. The cookie has that of an earlier one.
	if ok && req.Method == http.MethodGet && json.Unmarshal(body, &req.Notice) == nil {
		req.setCookie(cookieNotice, "", -time.Second)
	} else {
		req.Notice.Text = req.translate(req.Notice.Text)
	}
	req.Data = data
	var html bytes.Buffer
	if err := req.executePart(&html, page, "frame.html", req); err != nil {
		return err
	}
	req.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	req.w.WriteHeader(status)
	_, _ = html.WriteTo(req.w) // fails only if the browser has disconnected
	return nil
}

func (d *Dashboard) static(req *request) error { return req.sendStatic(files, req.Locale()) }

// shopStatic serves the shop's files, of which the box office uses the map.
func (d *Dashboard) shopStatic(req *request) error {
	return req.sendStatic(page.StaticFiles, locale.Find(req.Locale().Tag))
}

func (req *request) sendStatic(from embed.FS, l *locale.Locale) error {
	name := "static/" + req.PathValue("file")
	if compressed, err := from.ReadFile(name + ".gz"); err == nil { // a library
		req.w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
		req.w.Header().Set("Content-Encoding", "gzip")
		_, _ = req.w.Write(compressed) // fails only if the browser has disconnected
		return nil
	}
	content, err := from.ReadFile(name)
	if err != nil {
		req.w.WriteHeader(http.StatusNotFound)
		return nil
	}
	if path.Ext(name) == ".js" {
		content = []byte(l.Script(string(content)))
	}
	// The names have no hash, so caches must not keep these files: after an upgrade they would not fit the pages.
	http.ServeContent(req.w, req.Request, name, time.Time{}, bytes.NewReader(content))
	return nil
}
