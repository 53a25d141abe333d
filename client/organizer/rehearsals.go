package organizer

import "time"

// StartRehearsal allows a rehearsal of an event's sale. The site then makes a hidden copy of the event with test
// payments, and waits for the crowd that "holdfast rehearse" sends. It removes the copy afterwards, and also if no crowd
// comes within half a minute. A site runs one rehearsal at a time.
var StartRehearsal = define[RehearsalRequest, Rehearsal](Row{Name: "startRehearsal",
	Route: "POST /events/{event}/rehearsals", Roles: Owners, Command: "rehearse", TakesShow: true,
	Summary: "Rehearse an on-sale: send simulated buyers through your own site, and get a report"})

// ListRehearsals lists an event's rehearsals, the newest first. An organization keeps its last ten.
var ListRehearsals = define[EventRef, RehearsalList](Row{Name: "listRehearsals",
	Route: "GET /events/{event}/rehearsals", Roles: FigureReaders, Command: "rehearsal list", TakesShow: true,
	Summary: "List the rehearsals of an event", Columns: "id:rehearsal started_at state summary"})

// GetRehearsal reads a rehearsal, with its report once it has one.
var GetRehearsal = define[RehearsalRef, Rehearsal](Row{Name: "getRehearsal",
	Route: "GET /events/{event}/rehearsals/{rehearsal}", Roles: FigureReaders, Command: "rehearsal show", TakesShow: true,
	Summary: "Show a rehearsal and its results"})

// GetRehearsalReport downloads the report as one HTML file.
var GetRehearsalReport = define[RehearsalRef, File](Row{Name: "getRehearsalReport",
	Route: "GET /events/{event}/rehearsals/{rehearsal}/report.html", Roles: FigureReaders, Command: "rehearsal report",
	TakesShow: true, Summary: "Download the report of a rehearsal as an HTML file",
	Example: "holdfast rehearsal report hamlet rh_4f1c09aa --file report.html"})

// StopRehearsal ends a rehearsal without a report. The copy is gone a few seconds later.
var StopRehearsal = define[RehearsalRef, Rehearsal](Row{Name: "stopRehearsal",
	Route: "POST /events/{event}/rehearsals/{rehearsal}/stop", Roles: Owners, Command: "rehearsal stop", TakesShow: true,
	Summary: "Stop a rehearsal, and remove its copy of the event"})

// RehearsalRequest asks for a rehearsal.
type RehearsalRequest struct {
	EventAction
	RehearsalPlan
}

// RehearsalPlan says how large a rehearsal is. Only Visitors is required.
type RehearsalPlan struct {
	Visitors       uint32 `json:"visitors" help:"number of visitors on all load generators together, 10 to 1000000"`
	Generators     uint32 `json:"generators,omitempty" help:"number of load generators; 0 means 1"`
	ArrivalSeconds uint32 `json:"arrival_seconds,omitempty" help:"how long visitors keep arriving, at most 600; 0 means 60"`
	SaleSeconds    uint32 `json:"sale_seconds,omitempty" help:"how long to sell before the rest is estimated, at most 1800; 0 means 300"`
	ProviderLimit  uint32 `json:"provider_limit,omitempty" help:"requests per second that the test provider allows; 0 means those of the event's account"`
	Wishes         uint32 `json:"wishes,omitempty" help:"percentage of visitors who choose seats with a wish while they wait"`
	LoseLeader     bool   `json:"lose_leader,omitempty" help:"simulate a leader failover by stalling writes for a second"`
	Seed           uint32 `json:"seed,omitempty" help:"seed of the visitors' decisions; 0 means other visitors each time"`
	Attacker       string `json:"attacker,omitempty" jsonschema:"enum=one-card,enum=farm,enum=idle,enum=hoard,enum=idle-farm,enum=hoard-farm" help:"add a bot attack: one-card, farm, idle, hoard, idle-farm or hoard-farm"`
}

// RehearsalRef names a rehearsal.
type RehearsalRef struct {
	EventRef
	Rehearsal string `json:"-" path:"rehearsal"`
}

// RehearsalList is a list of rehearsals.
type RehearsalList struct {
	Items []Rehearsal `json:"items"`
}

// The states of a rehearsal.
const (
	RehearsalRunning  = "running"
	RehearsalStopping = "stopping"
	RehearsalFinished = "finished"
	RehearsalAborted  = "aborted" // it was stopped or has failed, and has no report
)

// Rehearsal is a rehearsal.
type Rehearsal struct {
	ID        string        `json:"id"`
	Event     string        `json:"event"`
	State     string        `json:"state"` // running, stopping, finished or aborted
	StartedAt time.Time     `json:"started_at"`
	Plan      RehearsalPlan `json:"plan"`
	Summary   string        `json:"summary,omitempty"` // its result in a sentence or two, or why it has none
	// Key lets a crowd in. Only owners get it, and only while the rehearsal runs.
	Key    string           `json:"key,omitempty"`
	Report *RehearsalReport `json:"report,omitempty"`
}

// RehearsalReport is the result of a rehearsal. Times count from the opening of the sale.
type RehearsalReport struct {
	Title         string    `json:"title"`
	OpenedAt      time.Time `json:"opened_at"`
	Visitors      int       `json:"visitors"`
	Generators    int       `json:"generators"`
	Seats         int       `json:"seats"` // on public sale, on all dates
	ProviderLimit uint32    `json:"provider_limit"`
	LostLeader    bool      `json:"lost_leader"`

	Sold       int     `json:"sold"`
	Orders     int     `json:"orders"`
	OrdersPerS float64 `json:"orders_per_s"`
	// SellOutMs is when 95 % of the seats are sold; 0 if this crowd does not buy so many. The last seats depend on how long
	// abandoned holds last, and not on the site.
	SellOutMs int64 `json:"sell_out_ms"`
	Estimated bool  `json:"estimated"` // the time was up before, so SellOutMs follows from the last rate

	Crowd CrowdResults `json:"crowd"`
	// Cause is what held the sale back most: load_generator, provider, rate, ceiling, slow_disk, proxy_cache, servers or none.
	Cause    string             `json:"cause"`
	Findings []RehearsalFinding `json:"findings"` // the most important first
	Disks    []DiskSpeed        `json:"disks"`
	Timeline []SalePoint        `json:"timeline"`
	Audit    []AuditCheck       `json:"audit"`
	Clean    bool               `json:"clean"` // every check of the audit has passed
}

// CrowdResults is what simulated visitors have experienced. Of several load generators, the percentiles are the highest.
type CrowdResults struct {
	Answered   int `json:"answered"`    // visitors whose visit came to an end
	Dropped    int `json:"dropped"`     // visitors who gave up on a request without an answer
	TurnedAway int `json:"turned_away"` // visitors who could not join the waiting room, and were told why

	Wait     Percentiles `json:"wait"` // until the turn, of those who had one
	Join     Percentiles `json:"join"` // from the arrival until the visitor is in the waiting room
	Hold     Percentiles `json:"hold"`
	Checkout Percentiles `json:"checkout"`

	Polls       int64 `json:"polls"`        // of the waiting room's shared status
	PollsCached int64 `json:"polls_cached"` // those that a proxy or a CDN has answered
	// Strain says why a load generator could not keep up. It is empty if all could.
	Strain string `json:"strain,omitempty"`

	Attack *AttackResults `json:"attack,omitempty"` // if the plan has an attacker
}

// AttackResults says what a script has got.
type AttackResults struct {
	Entries int `json:"entries"` // of the waiting room or the ballot
	Turns   int `json:"turns"`   // sessions and offers
	Tickets int `json:"tickets"`
	Voided  int `json:"voided"` // payments that the shop has refused because of a limit or a ban
}

// Percentiles are the p50 and p99 of a latency.
type Percentiles struct {
	P50Ms float64 `json:"p50_ms"`
	P99Ms float64 `json:"p99_ms"`
}

// RehearsalFinding is something that held a sale back, or would.
type RehearsalFinding struct {
	Cause  string `json:"cause"`
	Title  string `json:"title"`
	Text   string `json:"text"`
	Advice string `json:"advice"`
}

// DiskSpeed is the median time in which a node wrote to its log during a sale.
type DiskSpeed struct {
	Node    string  `json:"node"`
	WriteMs float64 `json:"write_ms"`
}

// SalePoint is the state of a sale at one time.
type SalePoint struct {
	AtMs      int64  `json:"at_ms"`
	Sold      int    `json:"sold"`
	Waiting   int    `json:"waiting"`
	Shopping  int    `json:"shopping"`
	HoldP90Ms int    `json:"hold_p90_ms"`
	LimitedBy string `json:"limited_by"` // as in Pacing
}

// AuditCheck is one comparison of what buyers were told, what the cluster has, and what the provider has charged.
type AuditCheck struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
}
