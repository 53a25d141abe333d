package rehearsal

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file words what a report means for the person who manages the sale. The findings say more, for the site's operator.

// Outlook is the beginning of a report: whether the site copes, what buyers will experience, and what to do.
type Outlook struct {
	Verdict string
	Tone    string // good, warn or bad
	Figures []Figure
	Steps   []Step // the most important first
}

// Figure is a key figure of a report.
type Figure struct{ Name, Value, Note string }

// Step is something to do before the real sale.
type Step struct {
	Action, Reason string
	IsForOperator  bool
}

var auditStep = Step{
	Action:        locale.Message("Have the failed checks looked into"),
	Reason:        locale.Message("Orders, seats and payments did not all agree after the test sale."),
	IsForOperator: true,
}

// steps has the step for each cause of a finding.
var steps = map[string]Step{
	causeLoadGenerator: {
		Action:        locale.Message("Rehearse again from a separate computer"),
		Reason:        locale.Message("The computer that simulated the visitors was overloaded, so the real sale may be faster."),
		IsForOperator: true,
	},
	causeProvider: {
		Action: locale.Message("Ask your payment provider for a higher rate limit"),
		Reason: locale.Message("The waiting room admits only as many people as can pay. Ask a few weeks ahead."),
	},
	causeRate: {
		Action: locale.Message("Raise the waiting room's rate, unless you want this pace"),
		Reason: locale.Message("Your limit on visitors per second slowed the sale."),
	},
	causeCeiling: {
		Action: locale.Message("Let more people shop at once, unless you want this pace"),
		Reason: locale.Message("The waiting room's ceiling slowed the sale."),
	},
	causeSlowerPeople: {
		Action: locale.Message("Expect a longer sale, or let more people shop at once"),
		Reason: locale.Message("Real buyers need minutes, not seconds, so the waiting room's ceiling will set the pace."),
	},
	causeSlowDisk: {
		Action:        locale.Message("Ask for faster disks"),
		Reason:        locale.Message("Every step of an order waited for a slow disk."),
		IsForOperator: true,
	},
	causeProxyCache: {
		Action:        locale.Message("For a larger crowd, ask for a cache in front of the site"),
		Reason:        locale.Message("People in the waiting room used server capacity that buyers need."),
		IsForOperator: true,
	},
	causeServers: {
		Action:        locale.Message("To sell faster, ask for more servers"),
		Reason:        locale.Message("The waiting room slowed down to keep the shop quick for those inside."),
		IsForOperator: true,
	},
	causeLostVisitors: {
		Action:        locale.Message("Find out why visitors were not served"),
		Reason:        locale.Message("Some could not join the waiting room, or got no answer."),
		IsForOperator: true,
	},
	causeScript: {
		Action: locale.Message("Check your limit per person"),
		Reason: locale.Message("A lower limit gives bots fewer tickets for each card."),
	},
	causeNoWaitingRoom: {
		Action: locale.Message("Turn on the waiting room"),
		Reason: locale.Message("The rehearsal used one. Without it, all visitors would ask for seats at the same moment."),
	},
}

// OutlookOf returns the beginning of a report in a language.
func OutlookOf(r *organizer.RehearsalReport, l *locale.Locale) Outlook {
	outlook := Outlook{Figures: figuresOf(r, l)}
	outlook.Tone, outlook.Verdict = verdictOf(r, l)
	add := func(step Step) {
		step.Action = l.Text(step.Action)
		step.Reason = l.Text(step.Reason)
		outlook.Steps = append(outlook.Steps, step)
	}
	if !r.Clean {
		add(auditStep)
	}
	for _, finding := range r.Findings {
		if step, isKnown := steps[finding.Cause]; isKnown {
			add(step)
		}
	}
	return outlook
}

func lostVisitors(r *organizer.RehearsalReport) int { return r.Crowd.Dropped + r.Crowd.TurnedAway }

func verdictOf(r *organizer.RehearsalReport, l *locale.Locale) (tone, text string) {
	visitors := l.Count(int64(r.Visitors))
	lacksWaitingRoom := slices.ContainsFunc(r.Findings, func(f organizer.RehearsalFinding) bool { return f.Cause == causeNoWaitingRoom })
	switch {
	case !r.Clean:
		return "bad", l.Text("Not ready: the test sale had errors.")
	case lostVisitors(r) > 0:
		return "bad", l.Text("Not ready for {visitors} visitors: some were not served.", "visitors", visitors)
	case r.Sold == 0:
		return "warn", l.Text("No result: no ticket was sold.")
	case lacksWaitingRoom:
		return "warn", l.Text("Ready for {visitors} visitors, if you turn on the waiting room.", "visitors", visitors)
	}
	return "good", l.Text("Ready for {visitors} visitors.", "visitors", visitors)
}

func figuresOf(r *organizer.RehearsalReport, l *locale.Locale) []Figure {
	sold := l.Text("{sold} of {seats} tickets sold", "sold", l.Count(int64(r.Sold)), "seats", l.Count(int64(r.Seats)))
	sellOut := Figure{Name: l.Text("Sold out after"), Value: clockTime(float64(r.SellOutMs), l), Note: sold}
	switch {
	case r.SellOutMs == 0:
		sellOut = Figure{Name: l.Text("Tickets sold"), Value: l.Count(int64(r.Sold)),
			Note: l.Text("of {seats}: not sold out", "seats", l.Count(int64(r.Seats)))}
	case r.Estimated:
		sellOut.Value = l.Text("about {time}", "time", sellOut.Value)
	}
	served := Figure{Name: l.Text("Visitors not served"), Value: l.Count(int64(lostVisitors(r))),
		Note: l.Text("of {visitors}", "visitors", l.Count(int64(r.Visitors)))}
	wait := Figure{Name: l.Text("Typical wait"), Value: clockTime(r.Crowd.Wait.P50Ms, l),
		Note: l.Text("up to {time} for nearly everyone", "time", clockTime(r.Crowd.Wait.P99Ms, l))}
	audit := Figure{Name: l.Text("Seats and money"), Value: l.Text("No errors"), Note: l.Text("no seat sold twice, no payment lost")}
	if !r.Clean {
		audit.Value = l.Text("Errors")
		audit.Note = l.Text("the full report lists them")
	}
	return []Figure{sellOut, wait, served, audit}
}

// clockTime rounds milliseconds up to what matters to a person who waits.
func clockTime(ms float64, l *locale.Locale) string {
	seconds := max(int64(math.Ceil(ms/1000)), 1)
	switch {
	case seconds < 100:
		return l.Text("{seconds} s", "seconds", l.Count(seconds))
	case seconds < 600 && seconds%60 != 0:
		return l.Text("{minutes} min {seconds} s", "minutes", l.Count(seconds/60), "seconds", l.Count(seconds%60))
	}
	return l.Text("{minutes} min", "minutes", l.Count((seconds+30)/60))
}
