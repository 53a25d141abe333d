package dashboard

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the page on which owners start, watch and stop an event's rehearsals, and read their results.

// Rehearsals is the frontend's part in a rehearsal: see rehearsalhttp.Service. The operations decide who may start or see one.
type Rehearsals interface {
	CheckCrowd(context.Context) error
	SendCrowd(organizer.Rehearsal)
	WaitingRoom(ctx context.Context, rehearsal string) *holdfast.Queue
}

// crowdSizes are the numbers of visitors that the page offers. They are small, because this frontend simulates them beside its
// real work.
var crowdSizes = []int{100, 1000, 5000, 10_000}

// The times of a rehearsal that is started here, in seconds.
const (
	crowdArrivalSeconds = 30
	crowdSaleSeconds    = 120
)

// rehearsalsPage is the data of rehearsals.html.
type rehearsalsPage struct {
	Running *runningRehearsal
	Shown   *endedRehearsal  // the one that the URL names, or else the latest; nil while one is running
	Others  []endedRehearsal // the newest first
	Sizes   []int            // empty if the reader cannot start one
	SiteURL string
	IsOver  bool // the event has no sale to rehearse
}

type endedRehearsal struct {
	organizer.Rehearsal
	Outlook rehearsal.Outlook // zero without a report
	Chart   *chart
}

type runningRehearsal struct {
	organizer.Rehearsal
	Steps                                    []rehearsalStep
	Joined, Waiting, Shopping, Sold, Tickets int
}

type rehearsalStep struct {
	Text              string
	IsDone, IsCurrent bool
}

var rehearsalSteps = []string{
	locale.Message("Copy the event"),
	locale.Message("Visitors arrive"),
	locale.Message("Test sale"),
	locale.Message("Check and clean up"),
}

// Visitors returns the size of the crowd.
func (r endedRehearsal) Visitors() int { return int(r.Plan.Visitors) }

// Visitors returns the size of the crowd.
func (r runningRehearsal) Visitors() int { return int(r.Plan.Visitors) }

func (d *Dashboard) rehearsalsPage(req *request) error {
	list, err := organizer.ListRehearsals.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	page := rehearsalsPage{SiteURL: d.PublicURL, IsOver: rehearsal.CheckOriginal(&req.Event.Spec, time.Now()) != nil}
	for _, r := range list.Items {
		if r.State == organizer.RehearsalRunning || r.State == organizer.RehearsalStopping {
			page.Running = req.watch(r)
		} else {
			page.Others = append(page.Others, req.describeEnded(r))
		}
	}
	if page.Running == nil && len(page.Others) > 0 {
		at := max(slices.IndexFunc(page.Others, func(r endedRehearsal) bool { return r.ID == req.FormValue("rehearsal") }), 0)
		page.Shown = new(page.Others[at])
		page.Others = slices.Delete(page.Others, at, at+1)
	}
	if req.IsOwner() && page.Running == nil && !page.IsOver {
		page.Sizes = crowdSizes
	}
	return req.render("rehearsals", page)
}

// watch reads how far a rehearsal is.
func (req *request) watch(r organizer.Rehearsal) *runningRehearsal {
	running := &runningRehearsal{Rehearsal: r}
	current := 0
	if q := req.d.Rehearsals.WaitingRoom(req.Context(), r.ID); q != nil {
		running.Joined = int(q.Joined)
		running.Waiting = int(q.Counts[holdfast.QueueEntryWaiting])
		running.Shopping = int(q.Sessions)
		running.Sold = q.Units.Sold
		running.Tickets = q.Units.Available + q.Units.Held + q.Units.Paying + q.Units.Sold
		switch q.State {
		case holdfast.QueueOver:
			current = 3
		case holdfast.QueueDrawn:
			current = 2
		default:
			current = 1
		}
	}
	if r.State == organizer.RehearsalStopping {
		current = 3
	}
	for i, text := range rehearsalSteps {
		running.Steps = append(running.Steps, rehearsalStep{Text: req.Locale().Text(text), IsDone: i < current, IsCurrent: i == current})
	}
	return running
}

func (req *request) describeEnded(r organizer.Rehearsal) endedRehearsal {
	ended := endedRehearsal{Rehearsal: r}
	if r.Report == nil {
		return ended
	}
	ended.Outlook = rehearsal.OutlookOf(r.Report, req.Locale())
	points := r.Report.Timeline
	if len(points) < 2 {
		return ended
	}
	last := points[len(points)-1]
	half := roundUp((max(last.Sold, 1) + 1) / 2)
	c := chart{Title: req.Locale().Text("Tickets sold"), Half: half, Top: 2 * half}
	c.From = req.Locale().Text("Sale opens")
	c.To = req.Locale().Duration(last.AtMs)
	var line strings.Builder
	line.WriteString("M0 100")
	for _, p := range points {
		fmt.Fprintf(&line, "L%.1f %.1f", 100*float64(p.AtMs)/float64(max(last.AtMs, 1)), 100-100*float64(p.Sold)/float64(c.Top))
	}
	c.Line = line.String()
	c.Area = c.Line + "V100Z"
	ended.Chart = &c
	return ended
}

func (d *Dashboard) startRehearsal(req *request) error {
	visitors, _ := strconv.Atoi(req.PostFormValue("visitors"))
	if !slices.Contains(crowdSizes, visitors) {
		return req.redirectWithError("/rehearsals", apierror.Invalid("", "choose a number of visitors; nothing was started"))
	}
	if err := d.Rehearsals.CheckCrowd(req.Context()); err != nil {
		return req.redirectWithError("/rehearsals", err)
	}
	started, err := organizer.StartRehearsal.Call(req.Context(), req.caller(), organizer.RehearsalRequest{
		EventAction: organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()},
		RehearsalPlan: organizer.RehearsalPlan{
			Visitors:       uint32(visitors),
			ArrivalSeconds: crowdArrivalSeconds,
			SaleSeconds:    crowdSaleSeconds,
		},
	})
	if err != nil {
		return req.redirectWithError("/rehearsals", err)
	}
	d.Rehearsals.SendCrowd(started)
	return req.redirectWithSuccess("/rehearsals", "")
}

func (d *Dashboard) stopRehearsal(req *request) error {
	in := organizer.RehearsalRef{EventRef: req.eventRef(), Rehearsal: req.PostFormValue("rehearsal")}
	if err := call(req, organizer.StopRehearsal, in); err != nil {
		return err
	}
	return req.redirectWithSuccess("/rehearsals", "The rehearsal stops within a few seconds.")
}
