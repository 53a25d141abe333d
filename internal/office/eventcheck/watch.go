package eventcheck

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/accounts"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Watcher checks each published event one day and one hour before its waiting room or sale opens. It logs problems and
// emails them to the event's contact. If several frontends run a Watcher, their emails share a Message-ID, so most email
// programs show only one.
type Watcher struct {
	Client    *client.Client
	Endpoints []string
	Accounts  *accounts.Store // nil means that payment keys are not checked
	Sender    mail.Sender     // nil means problems are only logged
	Brands    *brand.Cache    // nil means the default look
	PublicURL string          // for the email's link to the dashboard; may be empty
	Logger    *slog.Logger
	Now       func() time.Time // default: time.Now

	checked map[string]time.Time // when each check ran, keyed by event, opening and lead time
}

const watchInterval = time.Minute

// An event is checked at each of these times before its waiting room or sale opens.
var leadTimes = []time.Duration{24 * time.Hour, time.Hour}

// Run checks each event shortly before it opens, and alerts its organizer to problems. It returns when ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	tick := time.Tick(watchInterval)
	for {
		if err := w.Tick(ctx); err != nil && ctx.Err() == nil {
			w.Logger.Warn("events could not be checked, and will be in a minute", "err", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// Tick checks each event that is due for a check because its waiting room or sale opens soon.
func (w *Watcher) Tick(ctx context.Context) error {
	now := time.Now()
	if w.Now != nil {
		now = w.Now()
	}
	if w.checked == nil {
		w.checked = map[string]time.Time{}
	}
	maps.DeleteFunc(w.checked, func(_ string, at time.Time) bool { return now.Sub(at) > 2*leadTimes[0] })
	events, err := w.Client.FindEvents(ctx, holdfast.EventFilter{InMemory: true}, client.AllowStale())
	if err != nil {
		return err
	}
	for _, summary := range events {
		if !summary.Published || summary.Finished {
			continue
		}
		e, err := w.Client.Event(ctx, summary.EventRef)
		if err != nil {
			return err
		}
		if e.Sale == holdfast.SaleClosed { // nothing opens any more
			continue
		}
		for _, opening := range openings(&e) {
			if key := dueCheck(&e, opening, now); key != "" && w.checked[key].IsZero() {
				results := Run(ctx, w.Client, &e, w.Endpoints, w.Sender, now)
				problems := Problems(append(results, PaymentKey(ctx, w.Accounts, &e)...))
				if len(problems) == 0 || w.alert(ctx, &e, opening, key, problems) {
					w.checked[key] = now
				}
			}
		}
	}
	return nil
}

// opening is a time at which a waiting room or a sale opens.
type opening struct {
	field string // the field of the event's file that sets the time
	at    time.Time
}

// openings returns when the waiting room and the sale open.
func openings(e *view.Event) (all []opening) {
	for _, f := range e.Spec.TimeFields() {
		if *f.UnixMs != 0 &&
			(f.Field == "queue.opens" || f.Field == "queue.sale" || strings.HasPrefix(f.Field, "phases[") && strings.HasSuffix(f.Field, ".opens")) {
			all = append(all, opening{f.Field, time.UnixMilli(*f.UnixMs)})
		}
	}
	return all
}

// dueCheck returns a key that identifies the readiness check that is now due. Checks are due one day and one hour
// before the opening time o. It returns "" if neither is due.
func dueCheck(e *view.Event, o opening, now time.Time) (key string) {
	for _, d := range leadTimes {
		if left := o.at.Sub(now); left > 0 && left <= d {
			key = fmt.Sprintf("check.%d.%d.%d", e.ID, o.at.Unix(), int(d.Hours()))
		}
	}
	return key
}

// alert logs the problems found with an event and emails them to the organizer. It returns false if sending failed and
// should be retried.
func (w *Watcher) alert(ctx context.Context, e *view.Event, o opening, key string, problems []Result) (done bool) {
	at := timezone.In(o.at.UnixMilli(), e.Spec.TimeZone.Name).Format("2006-01-02 15:04 MST")
	title := eventinfo.Title(&e.Spec)
	what := "sale"
	if strings.Contains(o.field, "queue.opens") {
		what = "waiting room"
	}
	look, _ := w.Brands.Of(ctx, e.Spec.Organization) // the warning matters more than its look
	letter := mail.Letter{
		Brand:   look,
		Site:    w.PublicURL,
		Subject: "Problem before the on-sale: " + title,
		Paragraphs: []string{
			fmt.Sprintf("The %s for %s opens at %s, and buyers would have problems:", what, title, at),
		},
		Footnote: "You are receiving this email because this address is the event's contact.",
	}
	if w.PublicURL != "" {
		letter.Buttons = []brand.Link{
			{Text: "Check the event", URL: w.PublicURL + "/dashboard/events/" + e.Name + "/edit/publish"},
		}
	}
	for _, p := range problems {
		w.Logger.Error("an event has a problem before it opens", "event", e.Name, "opens", at, "check", p.Check,
			"problem", p.Problem)
		letter.Paragraphs = append(letter.Paragraphs, "• "+p.Problem)
	}
	contact := e.Spec.Details.Contact
	if contact.Email == "" || w.Sender == nil {
		return true
	}
	address, _ := email.Parse(contact.Email) // Deliver refuses the zero address, which is logged below
	message, err := letter.To(person.Person{Name: contact.Name, Email: address})
	message.ID = key
	if err == nil {
		err = w.Sender.Deliver(ctx, message)
	}
	if err != nil {
		w.Logger.Error("the organizer could not be told about a problem of an event", "event", e.Name, "err", err)
		return !payment.KindOf(err).Retryable()
	}
	return true
}
