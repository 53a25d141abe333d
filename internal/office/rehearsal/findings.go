package rehearsal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says what held a sale back, and what to change.

// The causes of a report: see organizer.RehearsalReport.Cause.
const (
	causeLoadGenerator = "load_generator"
	causeProvider      = "provider"
	causeRate          = "rate"
	causeCeiling       = "ceiling"
	causeSlowDisk      = "slow_disk"
	causeProxyCache    = "proxy_cache"
	causeServers       = "servers"
	causeNone          = "none"
)

// The causes of the findings that did not set the pace.
const (
	causeLostVisitors  = "lost_visitors"
	causeScript        = "script"
	causeNoWaitingRoom = "no_waiting_room"
	causeSlowerPeople  = "slower_people"
)

const (
	// limitingShare is the share of the time for which a limit of admission must decide to count as a cause.
	limitingShare = 0.25
	// slowWriteMs is a write to the log that alone takes a third of the goal for a hold.
	slowWriteMs = 20
	// Below pollsPerSecondMin a cache has little to share, because it keeps an answer for one second.
	pollsPerSecondMin = 10
	cachedShareMin    = 0.5
	// realVisit is how long a person needs from their turn to the order. The crowd needs a few seconds.
	realVisit = 3 * time.Minute
)

// Original is the waiting room of the event of which a rehearsal sells a copy.
type Original struct {
	HasQueue bool
	Ceiling  uint32
}

// diagnosis has what the checks below look at. Each returns a finding, or nil.
type diagnosis struct {
	*organizer.RehearsalReport
	selling []organizer.SalePoint // until the sale was sold out
}

// diagnose sets a report's cause and findings. original may be nil.
func diagnose(r *organizer.RehearsalReport, selling []organizer.SalePoint, original *Original) {
	d := diagnosis{r, selling}
	r.Findings = []organizer.RehearsalFinding{}
	add := func(found ...*organizer.RehearsalFinding) {
		for _, f := range found {
			if f != nil {
				r.Findings = append(r.Findings, *f)
			}
		}
	}
	add(d.loadGenerator()) // first, because it puts all shares in doubt
	add(d.causesByShare()...)
	r.Cause = causeNone
	if len(r.Findings) > 0 {
		r.Cause = r.Findings[0].Cause
	}
	add(d.lostVisitors(), d.script())
	if original != nil {
		add(d.realWaitingRoom(original))
	}
}

// causesByShare returns the findings, or nil, for what may have set the pace: the largest share of the sale first. A slow
// disk and a missing cache act by slowing the servers. So they have the servers' share, and come before them.
func (d diagnosis) causesByShare() (sorted []*organizer.RehearsalFinding) {
	type cause struct {
		limit   holdfast.LimitedBy
		finding *organizer.RehearsalFinding
	}
	causes := []cause{
		{holdfast.LimitedByProvider, d.provider()},
		{holdfast.LimitedByRate, d.rate()},
		{holdfast.LimitedByCeiling, d.ceiling()},
		{holdfast.LimitedByLatency, d.slowDisk()},
		{holdfast.LimitedByLatency, d.proxyCache()},
		{holdfast.LimitedByLatency, d.servers()},
	}
	slices.SortStableFunc(causes, func(a, b cause) int { return cmp.Compare(d.shareOf(b.limit), d.shareOf(a.limit)) })
	for _, c := range causes {
		sorted = append(sorted, c.finding)
	}
	return sorted
}

// shareOf returns for which share of the sale a limit decided how many visitors were let in.
func (d diagnosis) shareOf(limit holdfast.LimitedBy) float64 {
	n := 0
	for _, p := range d.selling {
		if p.LimitedBy == limit.String() {
			n++
		}
	}
	return float64(n) / float64(max(len(d.selling), 1))
}

func percent(share float64) string { return fmt.Sprintf("%.0f\u00a0%%", 100*share) }

func (d diagnosis) loadGenerator() *organizer.RehearsalFinding {
	if d.Crowd.Strain == "" {
		return nil
	}
	return &organizer.RehearsalFinding{
		Cause:  causeLoadGenerator,
		Title:  "The load generator was the bottleneck",
		Text:   "It could not keep up: " + d.Crowd.Strain + ". Your site may be faster than this report says.",
		Advice: "Rehearse again from a larger load generator, or from several.",
	}
}

// byLimit completes a finding about a limit of admission, if that limit decided for long enough.
func (d diagnosis) byLimit(limit holdfast.LimitedBy, f organizer.RehearsalFinding) *organizer.RehearsalFinding {
	share := d.shareOf(limit)
	if share < limitingShare {
		return nil
	}
	f.Text += " That was the bottleneck for " + percent(share) + " of the sale."
	return &f
}

func (d diagnosis) provider() *organizer.RehearsalFinding {
	advice := "Ask the provider for a higher limit a few weeks ahead, and enter it in the payment account's settings."
	if d.servers() == nil {
		advice += " More servers would not help."
	}
	return d.byLimit(holdfast.LimitedByProvider, organizer.RehearsalFinding{
		Cause: causeProvider,
		Title: "The payment provider's limit held the sale back",
		Text: fmt.Sprintf("With %s requests per second, the waiting room lets in only as many people as can pay.",
			count(int(d.ProviderLimit))),
		Advice: advice,
	})
}

func (d diagnosis) rate() *organizer.RehearsalFinding {
	return d.byLimit(holdfast.LimitedByRate, organizer.RehearsalFinding{
		Cause:  causeRate,
		Title:  "The waiting room's rate held the sale back",
		Text:   "The event limits how many visitors are let in each second.",
		Advice: "Raise that rate or remove it, unless you want this pace.",
	})
}

func (d diagnosis) ceiling() *organizer.RehearsalFinding {
	return d.byLimit(holdfast.LimitedByCeiling, organizer.RehearsalFinding{
		Cause:  causeCeiling,
		Title:  "The waiting room's ceiling held the sale back",
		Text:   "The event limits how many visitors shop at the same time.",
		Advice: "Raise that ceiling, unless you want this pace.",
	})
}

func (d diagnosis) servers() *organizer.RehearsalFinding {
	return d.byLimit(holdfast.LimitedByLatency, organizer.RehearsalFinding{
		Cause:  causeServers,
		Title:  "The servers were the bottleneck",
		Text:   "They were so busy that the waiting room slowed down, to keep the shop quick for those inside.",
		Advice: "To sell faster, add web servers, give the servers more cores, or move other programs off them.",
	})
}

func (d diagnosis) slowDisk() *organizer.RehearsalFinding {
	var slow []string
	for _, disk := range d.Disks {
		if disk.WriteMs >= slowWriteMs {
			slow = append(slow, fmt.Sprintf("%s on %s", duration(disk.WriteMs), disk.Node))
		}
	}
	if slow == nil {
		return nil
	}
	text := "A write to disk took " + strings.Join(slow, " and ") + "."
	if 2*len(slow) < len(d.Disks) {
		fastest := slices.MinFunc(d.Disks, func(a, b organizer.DiskSpeed) int { return cmp.Compare(a.WriteMs, b.WriteMs) })
		text += fmt.Sprintf(" On %s it took %s. Every order waits for the slow disk while its node leads, or another is down.",
			fastest.Node, duration(fastest.WriteMs))
	} else {
		text += " Every step of an order waits that long."
	}
	return &organizer.RehearsalFinding{
		Cause:  causeSlowDisk,
		Title:  "A disk is slow",
		Text:   text,
		Advice: "Give each node an SSD that no other program writes to.",
	}
}

// cachedShare returns the share of the waiting room's polls that a cache has answered. known is false if they were too few
// to tell.
func cachedShare(r *organizer.RehearsalReport) (share float64, known bool) {
	if len(r.Timeline) == 0 || r.Crowd.Polls == 0 {
		return 0, false
	}
	share = float64(r.Crowd.PollsCached) / float64(r.Crowd.Polls)
	seconds := r.Timeline[len(r.Timeline)-1].AtMs/1000 + 1
	return share, share >= cachedShareMin || r.Crowd.Polls >= pollsPerSecondMin*seconds
}

func (d diagnosis) proxyCache() *organizer.RehearsalFinding {
	share, known := cachedShare(d.RehearsalReport)
	if !known || share >= cachedShareMin {
		return nil
	}
	return &organizer.RehearsalFinding{
		Cause: causeProxyCache,
		Title: "No proxy caches the waiting room",
		Text: fmt.Sprintf("Waiting visitors polled %s times, with a cache hit rate of %s. "+
			"Cache misses take server capacity from buyers, and grow with traffic.", count(int(d.Crowd.Polls)), percent(share)),
		Advice: "Turn on the cache of your proxy, or put a CDN in front. The guide to proxies has configurations.",
	}
}

func (d diagnosis) lostVisitors() *organizer.RehearsalFinding {
	if d.Crowd.Dropped+d.Crowd.TurnedAway == 0 {
		return nil
	}
	return &organizer.RehearsalFinding{
		Cause: causeLostVisitors,
		Title: "Some visitors were not served",
		Text: fmt.Sprintf("%s could not join the waiting room, and %s got no answer for half a minute.",
			count(d.Crowd.TurnedAway), count(d.Crowd.Dropped)),
		Advice: "Check your proxy's connection limits, per-IP rate limits and logs.",
	}
}

func (d diagnosis) script() *organizer.RehearsalFinding {
	got := d.Crowd.Attack
	if got == nil {
		return nil
	}
	return &organizer.RehearsalFinding{
		Cause: causeScript,
		Title: fmt.Sprintf("The script bought %s of %s tickets", count(got.Tickets), count(d.Sold)),
		Text: fmt.Sprintf("It made %s entries and had %s turns. The shop voided %s of its payments.",
			count(got.Entries), count(got.Turns), count(got.Voided)),
		Advice: "A lower limit per person gives it less for each card. During the sale, the review page shows it.",
	}
}

// realWaitingRoom says where the real event will differ from its copy.
func (d diagnosis) realWaitingRoom(original *Original) *organizer.RehearsalFinding {
	if !original.HasQueue {
		return &organizer.RehearsalFinding{
			Cause:  causeNoWaitingRoom,
			Title:  "Your event has no waiting room",
			Text:   "The rehearsal used one. Without it, all visitors would ask for seats at the same moment.",
			Advice: "Turn on the waiting room before the sale.",
		}
	}
	if d.SellOutMs == 0 || d.Sold == 0 || original.Ceiling == 0 {
		return nil
	}
	visits := float64(d.Seats) * float64(d.Orders) / float64(d.Sold) / buyingShare
	rounds := visits / float64(original.Ceiling)
	realMs := rounds * float64(realVisit.Milliseconds())
	if rounds <= 1 || realMs <= float64(d.SellOutMs) {
		return nil
	}
	return &organizer.RehearsalFinding{
		Cause: causeSlowerPeople,
		Title: "Real buyers will wait for the ceiling",
		Text: fmt.Sprintf("Simulated buyers need seconds. If real ones need three minutes, and %s may shop at a time, "+
			"the sale takes about %s.", count(int(original.Ceiling)), duration(realMs)),
		Advice: fmt.Sprintf("To let the site work at its own pace, raise the waiting room's ceiling to %s.",
			count(int(min(visits, visits*float64(realVisit.Milliseconds())/float64(d.SellOutMs))/100+1)*100)),
	}
}
