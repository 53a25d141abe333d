package dashboard

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file serves an event's overview page, and the server-sent events that keep the page up to date.

// figures holds a copy of an event's sales numbers, and their charts. It is never modified.
type figures struct {
	*organizer.Overview
	Event       *view.Event
	Time        string
	SalesCharts []chart
	QueueChart  *chart
	SeatingPlan *drawing
}

// figuresRead is the result of one read of an event's figures.
type figuresRead struct {
	figures *figures
	err     error // kept like the figures, so that a cluster in trouble is not asked more often
}

// figuresOf returns the latest figures of the request's event. Many open dashboards cause only one read.
func (d *Dashboard) figuresOf(req *request) (*figures, error) {
	// Other requests share the result, so cancelling this request must not abort the read.
	ctx := context.WithoutCancel(req.Context())
	read, err := d.figures.Load(ctx, req.Event.ID, func() (figuresRead, time.Duration, error) {
		s, err := pagedata.Sales.Call(ctx, req.caller(), req.eventRef())
		var ballot organizer.Ballot
		if err == nil && req.BallotPhases() != nil {
			ballot, err = organizer.GetBallot.Call(ctx, req.caller(), organizer.BallotRequest{EventRef: req.eventRef()})
		}
		var suspicion []organizer.Alert
		if err == nil && report.IsWorthReviewing(req.Event) {
			suspicion, err = pagedata.Suspicion.Call(ctx, req.caller(), req.eventRef())
		}
		if err != nil && d.Explain(err).Status < http.StatusInternalServerError {
			return figuresRead{}, 0, err // it concerns only this viewer
		}
		keep := report.RefreshInterval(s.Event.Orders)
		if err != nil {
			return figuresRead{err: err}, keep, nil
		}
		var read figuresRead
		err = req.draw(&s.Event.Spec, func() { read.figures = newFigures(&s) })
		if err == nil {
			read.figures.Alerts = append(read.figures.Alerts, suspicion...)
		}
		if err == nil && ballot.Phase != "" {
			report.AddBallot(read.figures.Overview, ballot)
		}
		return read, keep, err
	})
	return read.figures, cmp.Or(err, read.err)
}

func newFigures(s *view.Sales) *figures {
	return &figures{Overview: report.NewOverview(s), Event: &s.Event, SalesCharts: salesCharts(s),
		QueueChart: queueChart(s), SeatingPlan: renderSeatingPlan(s),
		Time: timezone.In(s.AtMs, s.Event.Spec.TimeZone.Name).Format("15:04:05 MST")}
}

// overview is the template data for an event's overview page.
type overview struct {
	*figures
	Stream       string // URL of the stream of updates
	OrdersPath   string // base of order links; empty if the viewer may not read orders
	ReviewPath   string // empty if the viewer may not review groups
	BallotPath   string // empty if the viewer has only a read-only link
	HoldsPath    string // likewise
	Staff, Money bool   // whether to show alerts (Staff) and amounts of money (Money)
}

// overviewParts names the templates in overview.html that are updated live. The browser puts each update into the HTML
// element whose id equals the template's name.
var overviewParts = []string{"status", "alerts", "ballot", "totals", "sales", "queue", "breakdowns", "seating", "funnel"}

func (req *request) staffOverview() overview {
	page := overview{Staff: true, Money: true, BallotPath: req.Base() + "/ballot", HoldsPath: req.Base() + "/holds"}
	if req.hasRole(orderReaders) {
		page.OrdersPath = req.Base() + "/orders"
	}
	if req.hasRole(organizer.Reviewers) {
		page.ReviewPath = req.Base() + "/review"
	}
	return page
}

func (d *Dashboard) overviewPage(req *request) error {
	if req.Event.Spec.Vouchers.Enabled {
		http.Redirect(req.w, req.Request, Path+vouchersPath+"?organization="+url.QueryEscape(req.User.Organization), http.StatusSeeOther)
		return nil
	}
	return d.showOverview(req, req.staffOverview())
}

func (d *Dashboard) overviewStream(req *request) error {
	return d.stream(req, req.party(), req.staffOverview(), func() error { return req.authorize(figureReaders) })
}

func (d *Dashboard) showOverview(req *request, page overview) (err error) {
	if page.figures, err = d.figuresOf(req); err != nil {
		return err
	}
	page.Stream = Path + req.URL.EscapedPath() + "/stream"
	return req.render("overview", page)
}

const (
	streamTick = 250 * time.Millisecond
	// checkInterval is how often a stream checks that its viewer still has access. The stream also sends a heartbeat at
	// this interval if nothing has changed.
	checkInterval = 5 * time.Second
)

// stream sends the changed parts of the overview page as server-sent events. It calls checkAccess periodically to
// confirm that the viewer still has access, and ends at the first error. The browser then marks its figures as stale
// until it reconnects.
func (d *Dashboard) stream(req *request, viewer budget.Party, page overview, checkAccess func() error) error {
	release, err := d.Budget.Begin(req.Context(), viewer, budget.LivePage, 0)
	if err != nil {
		return err
	}
	defer release()
	send := req.beginStream()
	sent := map[string]string{}
	checked := d.Staff.Now()
	for tick := time.Tick(streamTick); err == nil && !d.Draining(); {
		if now := d.Staff.Now(); now.Sub(checked) >= checkInterval {
			err = checkAccess()
			if err != nil {
				break
			}
			// nil forces a message below, which serves as the heartbeat.
			checked = now
			page.figures = nil
		}
		before := page.figures
		if page.figures, err = d.figuresOf(req); err == nil && page.figures != before {
			var changed map[string]string
			if changed, err = req.changedParts(page, sent); err == nil {
				err = send("message", changed)
			}
		}
		select {
		case <-tick:
		case <-req.Context().Done():
			return nil
		}
	}
	if err != nil && slices.Contains(deniedStatuses, d.Explain(err).Status) {
		_ = send("denied", nil)
	}
	return nil
}

// deniedStatuses are those of errors after which a browser need not reconnect.
var deniedStatuses = []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}

// changedParts renders all overviewParts and returns the HTML of those that have changed. sent holds the HTML that was
// last sent for each part; changedParts updates it.
func (req *request) changedParts(page overview, sent map[string]string) (map[string]string, error) {
	changed := map[string]string{}
	for _, part := range overviewParts {
		var html strings.Builder
		if err := req.executePart(&html, "overview", part, page); err != nil {
			return nil, err
		}
		if before, known := sent[part]; !known || before != html.String() {
			sent[part] = html.String()
			changed[part] = html.String()
		}
	}
	return changed, nil
}

// beginStream starts a server-sent event stream and returns a function that sends one event. The stream is compressed
// because the seat map is large and repetitive.
func (req *request) beginStream() (send func(event string, parts map[string]string) error) {
	req.w.Header().Set("Content-Type", "text/event-stream")
	req.w.Header().Set("X-Accel-Buffering", "no")
	control := http.NewResponseController(req.w)
	_ = control.SetReadDeadline(time.Time{})
	out := io.Writer(req.w)
	flush := func() error { return nil }
	if strings.Contains(req.Header.Get("Accept-Encoding"), "gzip") {
		req.w.Header().Set("Content-Encoding", "gzip")
		packed, _ := gzip.NewWriterLevel(req.w, gzip.BestSpeed) // fails only for an invalid compression level
		out = packed
		flush = packed.Flush
	}
	return func(event string, parts map[string]string) error {
		_ = control.SetWriteDeadline(time.Now().Add(time.Minute))
		data, _ := json.Marshal(parts) // cannot fail for strings
		_, err := fmt.Fprintf(out, "event: %s\ndata: %s\n\n", event, data)
		return errors.Join(err, flush(), control.Flush())
	}
}
