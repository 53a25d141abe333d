package demo

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
)

// ServeReport is what "bench serve" prints. Its JSON field names must not change: figures are compared over time. A figure
// that the scenario does not measure is 0. docs/concepts/performance.md explains them.
type ServeReport struct {
	Scenario string `json:"scenario"`
	// Both are 0 if the server and the crowd share their cores.
	ServeCores     int    `json:"serve_cores"`
	CrowdCores     int    `json:"crowd_cores"`
	CrowdSaturated string `json:"crowd_saturated,omitempty"` // why; the figures are then not the server's alone

	Visitors    int   `json:"visitors"`
	Placed      int   `json:"placed"`
	ErrorPages  int64 `json:"error_pages"`
	RetryPages  int64 `json:"retry_pages"`
	FailedFiles int64 `json:"failed_files"`
	// From the first arrival until the last visitor had a place, and from each arrival until its place. In a rush, they are
	// those of its visitors.
	LastPlaceMs int64   `json:"last_place_ms"`
	JoinP50Ms   float64 `json:"join_p50_ms"`
	JoinP99Ms   float64 `json:"join_p99_ms"`

	// Of the median visitor, until the waiting room is shown: see crowd.Traffic.
	ArrivalRequests int64 `json:"arrival_requests"`
	ArrivalBytes    int64 `json:"arrival_bytes"`
	ImageBytes      int64 `json:"image_bytes"`

	IdleCores            float64 `json:"idle_cores"`
	CPUPerArrivalMs      float64 `json:"cpu_ms_per_arrival"` // without IdleCores
	BareCPUPerArrivalMs  float64 `json:"bare_cpu_ms_per_arrival"`
	CrowdCPUPerArrivalMs float64 `json:"crowd_cpu_ms_per_arrival"`
	WaitingCores         float64 `json:"waiting_cores"` // with IdleCores
	PollsPerS            float64 `json:"polls_per_s"`

	Dials              int64 `json:"connections_begun"`
	ConnectionsPeak    int64 `json:"connections_peak"`
	ConnectionsWaiting int64 `json:"connections_waiting"`

	ResidentAtStartBytes int64   `json:"resident_at_start_bytes"`
	ResidentPeakBytes    int64   `json:"resident_peak_bytes"`
	BytesPerVisitor      float64 `json:"bytes_per_visitor"` // at the draw, or at the end of the wait
	PeakBytesPerVisitor  float64 `json:"peak_bytes_per_visitor"`

	// From the draw until a visitor knew their position.
	PositionP50Ms    float64 `json:"position_p50_ms"`
	PositionP99Ms    float64 `json:"position_p99_ms"`
	LastPositionMs   int64   `json:"last_position_ms"`
	PositionsUnknown int     `json:"positions_unknown"` // visitors who never did

	FirstCallMs int64 `json:"first_call_ms"`
	Sold95Ms    int64 `json:"sold_95_ms"` // 0 if the queue closed first; the rates are then those until the closing

	OrdersPerS              float64 `json:"orders_per_s"`
	OrdersPerSFromFirstCall float64 `json:"orders_per_s_from_first_call"`
	HoldP50Ms               float64 `json:"hold_p50_ms"`
	HoldP99Ms               float64 `json:"hold_p99_ms"`
	MissedTurns             int64   `json:"missed_turns"`

	// From the start of a rush until each of its visitors has a place or has given up.
	RushOrdersPerS float64 `json:"rush_orders_per_s"`
	RushHoldP50Ms  float64 `json:"rush_hold_p50_ms"`
	RushHoldP99Ms  float64 `json:"rush_hold_p99_ms"`

	Probes         int     `json:"probes"` // webhooks over a new connection each
	ProbesFailed   int     `json:"probes_failed"`
	ProbeP99Ms     float64 `json:"probe_p99_ms"`
	Webhooks       int64   `json:"webhooks"` // the sandbox's deliveries
	WebhooksFailed int64   `json:"webhooks_failed"`
	Emails         int64   `json:"emails"`

	VisitOutcomes map[string]int  `json:"endings"`
	Refused       map[string]int  `json:"refused"`
	Retried       map[string]int  `json:"retried"`
	Audit         rehearsal.Audit `json:"audit"`
	OK            bool            `json:"ok"`

	Against *ServeReport       `json:"against,omitempty"`
	Ratios  map[string]float64 `json:"ratios,omitempty"` // this build's figures divided by those of Against
}

// checkQueue compares what visitors were told with the number of entries that the shard has.
func (r *ServeReport) checkQueue(told *rehearsal.Told, entries int) {
	r.Audit.Check("every place is in the queue once", told.DuplicateNumbers == 0 && told.QueueNumbers <= entries,
		"visitors received %d of %d numbers, %d of them twice", told.QueueNumbers, entries, told.DuplicateNumbers)
}

// checkSale adds to the coordinator's audit. failure is why the coordinator has made none, or nil.
func (r *ServeReport) checkSale(failure error, ticketEmails int) {
	detail := "it was audited"
	if failure != nil {
		detail = failure.Error()
	}
	r.Audit.Check("the sale came to an end", failure == nil, "%s", detail)
	r.Audit.Check("each order's email with a PDF arrived", ticketEmails == r.Audit.Orders, "%d for %d orders",
		ticketEmails, r.Audit.Orders)
}

// checkVisitors adds the checks of every scenario, and gives the verdict.
func (r *ServeReport) checkVisitors() {
	r.Audit.Check("every visitor got a place", r.Placed == r.Visitors, "%d of %d", r.Placed, r.Visitors)
	r.Audit.Check("no visitor saw the browser's error page", r.ErrorPages == 0, "it was shown %d times", r.ErrorPages)
	r.OK = r.Audit.Failures() == ""
}

// A serveFigure is a row of the table.
type serveFigure struct {
	name  string // in JSON
	label string
	value float64
}

// figures returns the rows of the report's scenario.
func (r *ServeReport) figures() []serveFigure {
	all := []serveFigure{
		{"placed", "visitors with a place", float64(r.Placed)},
		{"last_place_ms", "time until the last had one, ms", float64(r.LastPlaceMs)},
		{"error_pages", "error pages of the browser", float64(r.ErrorPages)},
		{"retry_pages", "retry pages", float64(r.RetryPages)},
		{"failed_files", "files that did not load", float64(r.FailedFiles)},
		{"join_p50_ms", "join p50, ms", r.JoinP50Ms},
		{"join_p99_ms", "join p99, ms", r.JoinP99Ms},
		{"idle_cores", "CPU when idle, cores", r.IdleCores},
	}
	connections := []serveFigure{
		{"connections_begun", "connections begun", float64(r.Dials)},
		{"connections_peak", "open connections, peak", float64(r.ConnectionsPeak)},
		{"peak_bytes_per_visitor", "memory per visitor, peak, bytes", r.PeakBytesPerVisitor},
	}
	switch r.Scenario {
	case scenarioArrival:
		return append(all, []serveFigure{
			{"cpu_ms_per_arrival", "CPU per arrival, ms", r.CPUPerArrivalMs},
			{"crowd_cpu_ms_per_arrival", "CPU of the crowd per arrival, ms", r.CrowdCPUPerArrivalMs},
			{"arrival_requests", "requests per arrival, without the image", float64(r.ArrivalRequests)},
			{"arrival_bytes", "bytes per arrival, without the image", float64(r.ArrivalBytes)},
			{"image_bytes", "bytes of the image", float64(r.ImageBytes)},
		}...)
	case scenarioWaiting:
		return slices.Concat(all, connections, []serveFigure{
			{"bytes_per_visitor", "memory per visitor at the end, bytes", r.BytesPerVisitor},
			{"connections_waiting", "open connections at the end", float64(r.ConnectionsWaiting)},
			{"waiting_cores", "CPU while all wait, cores", r.WaitingCores},
			{"polls_per_s", "polls per second", r.PollsPerS},
		})
	case scenarioRush:
		all = append(all, []serveFigure{
			{"rush_orders_per_s", "orders per second in the rush", r.RushOrdersPerS},
			{"rush_hold_p50_ms", "hold p50 in the rush, ms", r.RushHoldP50Ms},
			{"rush_hold_p99_ms", "hold p99 in the rush, ms", r.RushHoldP99Ms},
		}...)
	}
	return slices.Concat(all, connections, []serveFigure{
		{"bytes_per_visitor", "memory per visitor at the draw, bytes", r.BytesPerVisitor},
		{"position_p50_ms", "position known after the draw, p50, ms", r.PositionP50Ms},
		{"position_p99_ms", "position known after the draw, p99, ms", r.PositionP99Ms},
		{"last_position_ms", "position known after the draw, last, ms", float64(r.LastPositionMs)},
		{"positions_unknown", "visitors who never knew it", float64(r.PositionsUnknown)},
		{"first_call_ms", "first call after the opening, ms", float64(r.FirstCallMs)},
		{"sold_95_ms", "95 % sold after, ms", float64(r.Sold95Ms)},
		{"orders_per_s", "orders per second", r.OrdersPerS},
		{"orders_per_s_from_first_call", "orders per second from the first call", r.OrdersPerSFromFirstCall},
		{"hold_p50_ms", "hold p50, ms", r.HoldP50Ms},
		{"hold_p99_ms", "hold p99, ms", r.HoldP99Ms},
		{"missed_turns", "turns missed by an open page", float64(r.MissedTurns)},
		{"probes_failed", "probes that failed", float64(r.ProbesFailed)},
		{"probe_p99_ms", "probe p99, ms", r.ProbeP99Ms},
		{"webhooks_failed", "webhooks that failed", float64(r.WebhooksFailed)},
		{"emails", "emails", float64(r.Emails)},
	})
}

// compare adds the report of another build in the same scenario.
func (r *ServeReport) compare(other *ServeReport) {
	r.Against = other
	r.Ratios = map[string]float64{}
	theirs := other.figures()
	for i, figure := range r.figures() {
		if theirs[i].value != 0 {
			r.Ratios[figure.name] = per(figure.value, theirs[i].value)
		}
	}
}

// formatFigure keeps about three digits of a small number, and no decimals of a large one.
func formatFigure(value float64) string {
	if value >= 100 {
		return strconv.FormatFloat(math.Round(value), 'f', 0, 64)
	}
	return strconv.FormatFloat(value, 'g', 3, 64)
}

func (r *ServeReport) Table(w io.Writer) {
	cores := fmt.Sprintf("cores: %d for the server, %d for the crowd", r.ServeCores, r.CrowdCores)
	if r.ServeCores == 0 {
		cores = "the server and the crowd share their cores"
	}
	fmt.Fprintf(w, "\n%s, %d visitors; %s\n\n", r.Scenario, r.Visitors, cores)
	var theirs []serveFigure
	if r.Against != nil {
		theirs = r.Against.figures()
		console.Row(w, "", "THIS", "AGAINST", "RATIO")
	}
	for i, figure := range r.figures() {
		cells := []any{figure.label, formatFigure(figure.value)}
		if theirs != nil {
			cells = append(cells, formatFigure(theirs[i].value))
		}
		if ratio, known := r.Ratios[figure.name]; known {
			cells = append(cells, formatFigure(ratio))
		}
		console.Row(w, cells...)
	}
	if r.Scenario == scenarioArrival {
		console.Row(w, "CPU per arrival at a bare Go server, ms", formatFigure(r.BareCPUPerArrivalMs))
	}
	r.printVerdict(w, "AUDIT")
	if r.Against != nil {
		r.Against.printVerdict(w, "AUDIT OF THE OTHER BUILD")
	}
}

func (r *ServeReport) printVerdict(w io.Writer, heading string) {
	printChecks(w, heading, r.Audit.Checks)
	if r.CrowdSaturated != "" {
		fmt.Fprintf(w, "\nTHE CROWD WAS SATURATED, so these figures are not the server's alone: %s.\n", r.CrowdSaturated)
	}
}
