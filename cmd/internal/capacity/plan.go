// Package capacity computes what a sale needs: nodes, frontends, CDN traffic and the payment provider's rate limit.
// It assumes that throughput grows in proportion to cores and frontends. New has the formulas.
package capacity

import (
	"fmt"
	"io"
	"math"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// Costs are measured CPU times in milliseconds. The JSON names match the output of "bench minute" and "bench serve".
type Costs struct {
	// VisitorMs is the CPU time per visitor behind a CDN. The plan assumes that all of it is spent on the frontends.
	VisitorMs   float64 `json:"product_cpu_ms_per_buyer"`
	OrderMs     float64 `json:"product_cpu_ms_per_order"`
	NodeOrderMs float64 `json:"node_cpu_ms_per_order"` // the three nodes' part of OrderMs
	// ArrivalMs takes the place of VisitorMs without a CDN: it includes the TLS handshake and the pages.
	ArrivalMs float64 `json:"cpu_ms_per_arrival"`
}

// Sale describes the size of a ticket sale and the expected demand. All numbers must be positive.
type Sale struct {
	Tickets         int // of one show, on all its dates
	Shows           int // that go on sale together; each has one waiting room and one shard
	Visitors        int // of all shows
	TicketsPerOrder float64
	ArriveWithin    time.Duration
	SellWithin      time.Duration // the organizer's target time to sell out
	ShoppingTime    time.Duration // time from a visitor's admission to the order
	Queue           eventspec.QueueRules
	ProviderLimit   int // the payment account's current limit on all requests per second; an endpoint has a quarter
	Cores           int // CPU cores per machine
	CDN             bool
}

// Plan lists the machines, settings and rate limits that a sale needs.
type Plan struct {
	Tickets    int     `json:"tickets"` // of all shows and dates
	JoinsPerS  float64 `json:"joins_per_s"`
	OrdersPerS float64 `json:"orders_per_s"`

	// OneMachineCores is how many cores a single "holdfast serve" with HTTPS and without a CDN needs for this sale.
	OneMachineCores int `json:"one_machine_cores"`

	Nodes     int `json:"nodes"`
	Shards    int `json:"shards"`
	Frontends int `json:"frontends"`
	Cores     int `json:"cores"`

	PollBudget int `json:"polls_per_second"` // status polls per second allowed for all queues together
	InFlight   int `json:"in_flight"`        // limit on concurrent requests per frontend
	// Ceiling is the number of visitors per waiting room who may shop at the same time.
	Ceiling         int `json:"ceiling"`
	CDNRequestsPerS int `json:"cdn_requests_per_s"`

	ProviderLimit           int   `json:"provider_limit"`          // the rate limit to ask the provider for, per second
	EndpointLimit           int   `json:"provider_endpoint_limit"` // the same for each endpoint
	SaleWithCurrentLimitsMs int64 `json:"sale_with_current_limits_ms"`

	Warnings []string `json:"warnings"`
}

const (
	cpuShare          = 0.5 // planned CPU utilization per machine; the rest is for bursts
	paidShare         = 0.9 // share of the payments begun that become orders
	orderShare        = 0.8 // share of admitted visitors who buy
	leaderShare       = 0.5 // the leader's share of the nodes' CPU time per order
	filesPerVisit     = 3   // shared responses that a new visitor loads: the event's page, its image and the waiting room
	pollShare         = 0.7 // the CPU time of a poll on a new TLS connection, as a share of an arrival's
	inFlightMin       = 2048
	inFlightJoinShare = 0.5 // share of in-flight requests that may be requests to join the queue
	endpointsPerTotal = payment.TotalLimitDefault / payment.EndpointLimitDefault
	nodesMin          = 3
	learnOfDrawWithin = 2 * time.Minute
)

func ceil(x float64) int { return int(math.Ceil(x - 1e-9)) }

// New computes the resources that a sale needs. It assumes the worst case, in which the load from arriving, waiting and
// buying visitors peaks at the same time.
func New(s Sale, c Costs) Plan {
	orders := min(float64(s.Tickets*s.Shows)/s.TicketsPerOrder, float64(s.Visitors)*orderShare)
	p := Plan{JoinsPerS: float64(s.Visitors) / s.ArriveWithin.Seconds(), OrdersPerS: orders / s.SellWithin.Seconds(),
		Tickets: s.Tickets * s.Shows, Cores: s.Cores, Warnings: []string{}}
	if !s.Queue.Enabled {
		p.warn("the event has no waiting room; the plan assumes one: add queue to the event file")
		s.Queue.Enabled = true
	}
	s.Queue = s.Queue.WithDefaults()

	// Every visitor polls once after the draw, and the first turns wait for that.
	p.PollBudget = max(ceil(float64(s.Visitors)/learnOfDrawWithin.Seconds()), queue.PollBudgetDefault)
	// Later, visitors far back in the queues use at most half of PollBudget, the allowed polls per second. Visitors near
	// the front of each queue poll more often, which adds to that.
	polls := max(p.PollBudget, p.PollBudget/2+s.Shows*queue.ExtraPollsPerSecondMax)
	// Without a CDN the crowd costs most while it arrives, or while it learns of the draw.
	directMs := c.ArrivalMs * max(p.JoinsPerS, pollShare*float64(s.Visitors)/learnOfDrawWithin.Seconds())
	p.OneMachineCores = ceil((directMs + p.OrdersPerS*c.OrderMs) / 1000 / cpuShare)
	frontendMs := p.OrdersPerS * (c.OrderMs - c.NodeOrderMs)
	if s.CDN {
		p.CDNRequestsPerS = ceil(min(float64(polls), float64(s.Visitors)) + p.JoinsPerS*filesPerVisit)
		frontendMs += p.JoinsPerS * c.VisitorMs
	} else {
		frontendMs += directMs
	}
	machineMs := float64(s.Cores) * 1000 * cpuShare
	p.Frontends = ceil(frontendMs/machineMs) + 1 // add a spare, so that one frontend may fail

	// Use enough shards that each shard's leader needs at most one core. After a failure, one node may lead all shards,
	// so warn if their total load exceeds one machine.
	leaderMs := p.OrdersPerS * c.NodeOrderMs * leaderShare
	p.Nodes = nodesMin
	p.Shards = min(ceil(leaderMs/1000), s.Shows, holdfast.ShardsMax)
	if cores := leaderMs / 1000 / float64(s.Shows); cores > 1 {
		p.warn("one shard is not enough, and all dates of a show share one: it needs %v to sell them. "+
			"Allow that time, or split the dates into at least %d shows",
			time.Duration(cores*float64(s.SellWithin)).Round(time.Second), ceil(cores))
	}
	if leaderMs > machineMs {
		p.warn("nodes need %d cores, because every node applies every order", ceil(leaderMs/1000/cpuShare))
	}
	p.planJoins(&s)
	p.planAdmission(&s, orders)
	return p
}

// planJoins estimates the load from requests to join the queue, which frontends collect and send to the cluster in
// batches. It warns if there would be more batches than a queue can store. It also sets a frontend's limit on
// concurrent requests (p.InFlight), leaving room for joins that wait for their batch.
func (p *Plan) planJoins(s *Sale) {
	perFrontend := p.JoinsPerS / float64(p.Frontends)
	wait, ok := queue.PredictBatchInterval(s.ArriveWithin, p.Frontends, perFrontend/float64(s.Shows))
	if !ok {
		p.warn(
			"a queue would be full, with %d batches of joins: open it for a shorter time, or use fewer and larger frontends",
			holdfast.JoinBatchesMax)
	}
	p.InFlight = max(ceil(p.JoinsPerS/float64(p.Frontends-1)*wait.Seconds()/inFlightJoinShare), inFlightMin)
}

// planAdmission computes the payment and queue limits needed to sell out within s.SellWithin. It also estimates how
// long the sale would take with the limits that are configured now.
func (p *Plan) planAdmission(s *Sale, orders float64) {
	ordersPerRequest := paidShare * payment.RateLimits{}.PaymentsPerSecond() / payment.TotalLimitDefault
	p.EndpointLimit = ceil(p.OrdersPerS / ordersPerRequest / endpointsPerTotal)
	p.ProviderLimit = p.EndpointLimit * endpointsPerTotal
	admitsPerS := p.OrdersPerS / orderShare / float64(s.Shows)
	p.Ceiling = ceil(admitsPerS * s.ShoppingTime.Seconds()) // Little's law: sessions = admission rate × session length
	speed := math.Inf(1)
	for _, limit := range []struct {
		name       string
		have, need float64
	}{
		{"the provider's rate limit", float64(s.ProviderLimit), p.OrdersPerS / ordersPerRequest},
		{"queue.ceiling", float64(s.Queue.Ceiling), admitsPerS * s.ShoppingTime.Seconds()},
		{"queue.rate", float64(s.Queue.RatePerSecond), admitsPerS},
	} {
		if limit.have == 0 { // 0 means unlimited
			continue
		}
		speed = min(speed, limit.have/limit.need)
		if limit.have < limit.need {
			p.warn("%s is %.0f, too low to sell within %v", limit.name, limit.have, s.SellWithin)
		}
	}
	p.SaleWithCurrentLimitsMs = int64(math.Round(orders / (p.OrdersPerS * speed) * 1000))
}

func (p *Plan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// Table prints the plan with the settings that it recommends.
func (p Plan) Table(w io.Writer) {
	row := func(name, format string, args ...any) { console.Row(w, name, fmt.Sprintf(format, args...)) }
	row("load", "%.0f joins and %.1f orders per second, for %d tickets", math.Ceil(p.JoinsPerS), p.OrdersPerS, p.Tickets)
	verdict := "is enough"
	if p.OneMachineCores > p.Cores {
		verdict = "is not enough"
	}
	row("one machine", "%s with --cores %d: holdfast serve with HTTPS and no CDN needs %d, at half load",
		verdict, p.Cores, p.OneMachineCores)
	row("a cluster", "survives a machine's failure, and needs:")
	row("  nodes", "%d with %d cores each; --shards %d", p.Nodes, p.Cores, p.Shards)
	row("  frontends", "%d with %d cores each, of which one may fail", p.Frontends, p.Cores)
	row("  settings", "limits: {frontends: %d, in_flight: %d, polls_per_second: %d}",
		p.Frontends, p.InFlight, p.PollBudget)
	if p.CDNRequestsPerS > 0 {
		row("  CDN", "%d requests per second; obey Cache-Control for JSON and HTML, down to 1 s; combine requests",
			p.CDNRequestsPerS)
	}
	row(
		"provider",
		"at least %d requests per second in all (--payments-total), and %d for each endpoint (--payments-reads, --payments-writes)",
		p.ProviderLimit,
		p.EndpointLimit,
	)
	row("queue", "a ceiling of at least %d", p.Ceiling)
	row("current limits", "admit all buyers within %v",
		(time.Duration(p.SaleWithCurrentLimitsMs) * time.Millisecond).Round(time.Second))
	for _, text := range p.Warnings {
		row("warning", "%s", text)
	}
}
