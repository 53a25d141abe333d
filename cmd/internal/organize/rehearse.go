package organize

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/bots"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/cmd/internal/resources"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

func init() { screen(drawRehearsal) }

// rehearsing is one run of "holdfast rehearse".
type rehearsing struct {
	*command
	in         *organizer.RehearsalRequest
	url        string
	joins      bool
	reportFile string
	shownAt    time.Time
}

func rehearse(a *cli.App) *command {
	c, in := fromRow(a, organizer.StartRehearsal)
	r := &rehearsing{command: c, in: in}
	c.Long = `Load test an on-sale on your own site. The site makes a hidden copy of the event with test payments. This machine then
sends simulated visitors through the site's public URL: they open pages, wait in the waiting room, choose seats and pay.
No email or money leaves, and no real seat or figure changes. The site removes the copy afterwards, even if this command is
killed. Ctrl-C stops the rehearsal.

Only an owner or an operator can start one. The load is real, and other events share the site with it.

The report is written as an HTML file, and kept in the dashboard; -o json prints its figures. With --generators 3, run the
command with --join on two more machines within five minutes. Exit code 3: the audit found an error.`
	c.Example = indent(`holdfast rehearse hamlet --url https://tickets.example.org --visitors 20000
holdfast rehearse hamlet --visitors 20000 --provider-limit 1000 --lose-leader
holdfast rehearse hamlet --visitors 300000 --generators 3
holdfast rehearse hamlet --join`)
	c.Flags().StringVar(&r.url, "url", "", "the site's public URL; default: the one at which you are signed in")
	c.Flags().BoolVar(&r.joins, "join", false, "join a running rehearsal as an additional load generator")
	c.Flags().StringVar(&r.reportFile, "report", "", "file for the report; default: rehearsal-EVENT-TIME.html")
	c.MarkFlagsOneRequired("visitors", "join")
	c.MarkFlagsMutuallyExclusive("visitors", "join")
	c.run = r.run
	return c
}

func (r *rehearsing) run() error {
	if err := r.findSite(); err != nil {
		return err
	}
	if folder, err := os.Stat(filepath.Dir(r.reportFile)); err != nil || !folder.IsDir() {
		return r.usage("--report must name a file in a folder that exists")
	}
	started, err := r.startOrFind()
	if err != nil {
		return err
	}
	ref := refOf(&started)
	switch err := r.sendCrowd(started); {
	case err == nil:
		r.app.Progress("All visitors have left. The site settles their payments, audits the sale, and removes the copy.")
	case errors.Is(err, errCannotJoin):
		return err
	case !errors.Is(err, rehearsal.ErrUnknown): // otherwise the site has ended it, and says why
		return errors.Join(err, r.stop(ref))
	}
	ended, err := r.awaitEnd(ref)
	if err != nil {
		return err
	}
	if ended.Report == nil {
		return errors.New(ended.Summary)
	}
	if err := r.saveReport(&ended); err != nil {
		return err
	}
	return r.printCheck(ended, ended.Report.Clean, "the audit found errors")
}

func (r *rehearsing) findSite() error {
	session, err := r.app.Session()
	if err != nil {
		return err
	}
	if r.url == "" && session != nil {
		r.url = session.Site
	}
	r.url = strings.TrimSuffix(r.url, "/")
	site, err := url.Parse(r.url)
	if err != nil || site.Host == "" || site.Path != "" || site.Scheme != "https" && site.Scheme != "http" {
		return r.usage("--url must be the site's public URL, like https://tickets.example.org")
	}
	return nil
}

func (r *rehearsing) startOrFind() (organizer.Rehearsal, error) {
	if !r.joins {
		return call(r.command, organizer.StartRehearsal, *r.in)
	}
	list, err := call(r.command, organizer.ListRehearsals, organizer.EventRef{Event: r.in.Event})
	if err != nil {
		return organizer.Rehearsal{}, err
	}
	if len(list.Items) == 0 || list.Items[0].State != organizer.RehearsalRunning || list.Items[0].Key == "" {
		return organizer.Rehearsal{}, &holdfast.Error{Kind: holdfast.NotFound, Op: "rehearse", Field: "join",
			Message: "no rehearsal of this event is running that you may join: an owner starts one with --generators"}
	}
	return list.Items[0], nil
}

// errCannotJoin marks a failure to join, which must not stop the rehearsal of the other load generators.
var errCannotJoin = errors.New("this load generator cannot join")

// sendCrowd sends nothing but a question to --url until the site there has confirmed the rehearsal.
func (r *rehearsing) sendCrowd(started organizer.Rehearsal) error {
	resources.Read().LimitHeap(slog.Default())
	resources.ReduceGCFrequency()
	r.app.Progress("Rehearsal %s has started. The site is making a hidden copy of %s.", started.ID, started.Event)
	site := &rehearsal.Remote{URL: r.url, Key: started.Key, HasEnded: func() bool { return r.hasFailed(&started) }}
	cfg := crowd.ConfigFor(site)
	cfg.Attack = bots.AttackRehearsal
	buyers, err := crowd.Join(r.Context(), site, cfg)
	switch {
	case err != nil && r.joins:
		return fmt.Errorf("%w: %w", errCannotJoin, err)
	case errors.Is(err, rehearsal.ErrUnknown) && r.hasFailed(&started):
		return err
	case errors.Is(err, rehearsal.ErrUnknown):
		return fmt.Errorf("%s has not confirmed the rehearsal, so no visitor was sent: is it this site's URL?", r.url)
	case err != nil:
		return err
	}
	return buyers.Play(r.Context(), site, func(p rehearsal.Progress) { r.show(p, buyers, started.Plan.Generators) })
}

func (r *rehearsing) hasFailed(started *organizer.Rehearsal) bool {
	now, err := call(r.command, organizer.GetRehearsal, refOf(started))
	return err == nil && now.State != organizer.RehearsalRunning
}

func refOf(r *organizer.Rehearsal) organizer.RehearsalRef {
	return organizer.RehearsalRef{EventRef: organizer.EventRef{Event: r.Event}, Rehearsal: r.ID}
}

// showInterval is the time between two lines of progress.
const showInterval = 2 * time.Second

func (r *rehearsing) show(p rehearsal.Progress, buyers *crowd.Crowd, generators uint32) {
	if time.Since(r.shownAt) < showInterval {
		return
	}
	r.shownAt = time.Now()
	switch p.Phase {
	case rehearsal.Gathering:
		r.app.Progress("%d of %d load generators are ready; on the others run: holdfast rehearse %s --join",
			p.Generators, generators, r.in.Event)
	case rehearsal.Prequeue:
		r.app.Progress("before the draw: %d visitors from this load generator are waiting", buyers.Live.InQueue.Load())
	default:
		r.app.Progress("%4d s  sold %d of %d | %d waiting, %d shopping | limit: %s",
			p.AtMs/1000, p.Sold, p.Seats, p.Waiting, p.Shopping, p.LimitedBy)
	}
}

// stopTimeout is how long the command tries to stop a rehearsal. The site also does that by itself.
const stopTimeout = 10 * time.Second

func (r *rehearsing) stop(ref organizer.RehearsalRef) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), stopTimeout)
	defer cancel()
	r.SetContext(ctx)
	_, err := call(r.command, organizer.StopRehearsal, ref)
	if err == nil {
		r.app.Progress("The rehearsal is stopped, and the site removes the copy.")
	}
	return err
}

func (r *rehearsing) awaitEnd(ref organizer.RehearsalRef) (organizer.Rehearsal, error) {
	for {
		now, err := call(r.command, organizer.GetRehearsal, ref)
		isRunning := err == nil && (now.State == organizer.RehearsalRunning || now.State == organizer.RehearsalStopping)
		if !isRunning && holdfast.KindOf(err) != holdfast.Unavailable && r.Context().Err() == nil {
			return now, err
		}
		if !timing.Sleep(r.Context(), time.Second) {
			interrupted := r.Context().Err()
			return now, errors.Join(interrupted, r.stop(ref))
		}
	}
}

func (r *rehearsing) saveReport(ended *organizer.Rehearsal) error {
	if r.reportFile == "" {
		r.reportFile = rehearsal.FileName(ended, "html")
	}
	file := organizer.File{Write: func(w io.Writer) error { return rehearsal.WriteHTML(w, ended.Report) }}
	if err := saveFile(r.reportFile, file); err != nil {
		return fmt.Errorf("the dashboard has the report, but it cannot be saved: %w", err)
	}
	r.app.Progress("The report is in %s\n", r.reportFile)
	return nil
}

func drawRehearsal(w io.Writer, r organizer.Rehearsal) {
	fmt.Fprintf(w, "Rehearsal %s of %s is %s. %s\n", r.ID, r.Event, r.State, r.Summary)
	if r.Report == nil {
		return
	}
	report := r.Report
	fmt.Fprintln(w)
	console.Row(w, "orders per second", report.OrdersPerS)
	for _, row := range []struct {
		name string
		took organizer.Percentiles
	}{{"join", report.Crowd.Join}, {"wait", report.Crowd.Wait}, {"hold", report.Crowd.Hold}, {"checkout", report.Crowd.Checkout}} {
		console.Row(w, row.name, fmt.Sprintf("p50 %.0f ms, p99 %.0f ms", row.took.P50Ms, row.took.P99Ms))
	}
	console.Row(w, "polls from a cache", fmt.Sprintf("%d of %d", report.Crowd.PollsCached, report.Crowd.Polls))
	console.Row(w, "a leader was lost", console.YesNo(report.LostLeader))
	console.Row(w, "audit is clean", console.YesNo(report.Clean))
	for _, check := range report.Audit {
		if !check.OK {
			console.Row(w, "FAILED", check.Name+": "+check.Detail)
		}
	}
	for _, f := range report.Findings {
		fmt.Fprintf(w, "\n%s.\n  %s\n  %s\n", f.Title, f.Text, f.Advice)
	}
}
