package dashboard

import (
	"bytes"
	"embed"
	"encoding/json"
	"html/template"
	"net/http"
	"strings"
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

var functions = template.FuncMap{
	"capital": eventinfo.Capitalize,
	"count":   count,
	"money":   locale.English.Money,
	// The template function "minor" formats an amount given in minor units, such as cents, of the event's currency.
	"minor": func(e *view.Event, minor int64) string {
		return locale.English.Money(holdfast.Money{AmountMinor: minor, Currency: e.Spec.Currency})
	},
	"title":     func(e *view.Event) string { return eventinfo.Title(&e.Spec) },
	"label":     func(e *view.Event) string { return eventinfo.TitleAndWhen(&e.Spec, locale.English) },
	"entrances": entrancesOf,
	"postponedFrom": func(e *view.Event) string {
		return locale.English.Day(eventinfo.VenueTime(e.Spec.Postponed.From(), e.Spec.TimeZone.Name))
	},
	"when": func(e *view.Event) string { return eventinfo.When(&e.Spec, locale.English) },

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
	"taxName":    func(e *view.Event) string { return eventinfo.TaxName(e.Spec.TimeZone.Name, locale.English) },
	"percent":    func(n, all int) int { return 100 * n / max(all, 1) }, // rounds down, so 99.9% is not shown as 100%
	"meter":      func(sold, held, available int) meter { return meter{sold, held, max(sold+held+available, 1)} },
	"part":       func(n, all int) meter { return meter{Done: max(n, 0), All: max(all, 1)} },
}

var tones = map[string]string{report.OnSale: "good", report.InBallot: "good", report.SoldOut: "good", report.Paused: "warn",
	report.NoAccount: "bad"}

// meter is a progress bar that shows Done and Held as fractions of All.
type meter struct{ Done, Held, All int }

func count(n int) string { return locale.English.Count(int64(n)) }

// parsePages parses each page template together with frame.html and the parts that pages share. The map is keyed by file
// name without the extension.
var parsePages = sync.OnceValue(func() map[string]*template.Template {
	pages := map[string]*template.Template{}
	entries, _ := files.ReadDir("templates") // embedded files, so this cannot fail
	for _, file := range entries {
		if file.IsDir() {
			continue
		}
		page, err := template.New("frame.html").Funcs(functions).ParseFS(files, "templates/frame.html",
			"templates/parts/*.html", "templates/"+file.Name())
		pages[strings.TrimSuffix(file.Name(), ".html")] = template.Must(page, err)
	}
	return pages
})

// render sends the named page with status 200. The data argument is available to the template as .Data.
func (req *request) render(page string, data any) error {
	return req.renderStatus(http.StatusOK, page, data)
}

func (req *request) renderStatus(status int, page string, data any) error {
	body, ok := req.d.verify(hashdomain.DashboardNotice, req.cookie(cookieNotice))
	if ok && json.Unmarshal(body, &req.Notice) == nil {
		req.setCookie(cookieNotice, "", -time.Second)
	}
	req.Data = data
	var html bytes.Buffer
	if err := req.d.pages[page].Execute(&html, req); err != nil {
		return err
	}
	req.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	req.w.WriteHeader(status)
	_, _ = html.WriteTo(req.w) // fails only if the browser has disconnected
	return nil
}

func (d *Dashboard) static(req *request) error { return req.sendStatic(files) }

// shopStatic serves the shop's files, of which the box office uses the map.
func (d *Dashboard) shopStatic(req *request) error { return req.sendStatic(page.StaticFiles) }

func (req *request) sendStatic(from embed.FS) error {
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
	// The names have no hash, so caches must not keep these files: after an upgrade they would not fit the pages.
	http.ServeContent(req.w, req.Request, name, time.Time{}, bytes.NewReader(content))
	return nil
}
