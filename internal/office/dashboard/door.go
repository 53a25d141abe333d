package dashboard

import (
	"bytes"
	"embed"
	"encoding/json"
	"net/http"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
)

// This file has the page that shows who is in, and serves the scanner, which is an application in the folder scanner.

func (d *Dashboard) doorPage(req *request) (err error) {
	var page struct {
		organizer.Attendance
		Surplus, Latest organizer.ScanList
	}
	err = parallel.Do(
		into(&page.Attendance, req, organizer.GetAttendance, req.eventRef()),
		into(&page.Latest, req, organizer.ListScans, organizer.ScansRequest{EventRef: req.eventRef(), Limit: 12}),
	)
	if err == nil && page.Conflicts > 0 {
		page.Surplus, err = organizer.ListScans.Call(req.Context(), req.caller(),
			organizer.ScansRequest{EventRef: req.eventRef(), Conflicts: true, Limit: 100})
	}
	if err != nil {
		return err
	}
	return req.render("door", page)
}

// Clock returns the time of day at the venue, and the date if that is not today.
func (req *request) Clock(t time.Time) string {
	zone := req.Event.Spec.TimeZone.Name
	at := timezone.In(t.UnixMilli(), zone)
	now := timezone.In(req.d.Staff.Now().UnixMilli(), zone)
	if at.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return at.Format("15:04")
	}
	return req.translate(at.Format("2 Jan 15:04"))
}

//go:embed scanner
var scannerFiles embed.FS

// safari15 matches the User-Agent of Safari 15, and of any browser on iOS 15.
var safari15 = regexp.MustCompile(` OS 15_\d| Version/15\.`)

// webAssemblySource returns the narrowest source of a Content-Security-Policy with which a browser runs WebAssembly.
func webAssemblySource(userAgent string) string {
	if safari15.MatchString(userAgent) {
		return "'unsafe-eval'"
	}
	return "'wasm-unsafe-eval'"
}

// scannerPage is the only page that may use the camera and WebAssembly. Phones store it, so it has no personal data and
// nothing of the session.
func (d *Dashboard) scannerPage(req *request) error {
	page, err := parseTemplates(req.Locale(), scannerFiles, "scanner/page.html")
	if err != nil {
		return err
	}
	req.Data = req.scannerTexts()
	var html bytes.Buffer
	if err := page.Execute(&html, req); err != nil {
		return err
	}
	h := req.w.Header()
	h.Set("Content-Security-Policy", h.Get("Content-Security-Policy")+"; script-src 'self' "+webAssemblySource(req.UserAgent()))
	h.Set("Permissions-Policy", "camera=(self), microphone=(), geolocation=()")
	h.Set("Content-Type", "text/html; charset=utf-8")
	_, _ = html.WriteTo(req.w) // fails only if the browser has disconnected
	return nil
}

// scannerTexts has what the scanner needs to speak the reader's language without a network, as JSON.
type scannerTexts struct {
	Verdicts string // operation.VerdictTexts
	Messages string // the translations of the API's messages about a scan, by their English
}

func (req *request) scannerTexts() scannerTexts {
	verdicts := map[holdfast.Verdict]operation.VerdictText{}
	messages := map[string]string{}
	for _, english := range []string{operation.EnteredThenEnded, "there is no network and no offline list"} {
		messages[english] = req.translate(english)
	}
	for verdict, text := range operation.VerdictTexts {
		messages[text.Title] = req.translate(text.Title)
		verdicts[verdict] = operation.VerdictText{Title: messages[text.Title], Advice: req.translate(text.Advice)}
	}
	encodedVerdicts, _ := json.Marshal(verdicts) // maps of texts cannot fail
	encodedMessages, _ := json.Marshal(messages)
	return scannerTexts{string(encodedVerdicts), string(encodedMessages)}
}

var scannerTypes = map[string]string{".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8",
	".wasm": "application/wasm", ".txt": "text/plain; charset=utf-8"}

// scannerFile serves a script of the scanner. The files of the barcode reader are stored with gzip, which every browser
// with a camera accepts.
func (d *Dashboard) scannerFile(req *request) error {
	name := "scanner/" + req.PathValue("file")
	h := req.w.Header()
	compressed := strings.HasPrefix(name, "scanner/zxing-") && path.Ext(name) != ".txt"
	contentType := scannerTypes[path.Ext(name)]
	if compressed {
		name += ".gz"
	}
	content, err := scannerFiles.ReadFile(name)
	if err != nil || contentType == "" {
		req.w.WriteHeader(http.StatusNotFound)
		return nil
	}
	h.Set("Content-Type", contentType)
	if compressed {
		h.Set("Content-Encoding", "gzip")
	} else if path.Ext(name) == ".js" {
		content = []byte(req.Locale().Script(string(content)))
	}
	h.Set("Service-Worker-Allowed", Path+"/events/")
	_, _ = req.w.Write(content)
	return nil
}

// entrance is a door that a scanner can be set to.
type entrance struct {
	ID    string
	Name  string
	Takes string // its tickets and add-ons; empty if it takes any ticket
}

func entrancesOf(e *view.Event) (all []entrance) {
	for _, name := range e.Spec.Entrances {
		all = append(all, entrance{ID: e.Spec.EntranceID(name), Name: name, Takes: strings.Join(e.Spec.AdmittedNames(name), ", ")})
	}
	return all
}
