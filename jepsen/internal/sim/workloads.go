package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/jepsen/internal/check"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/workload"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file runs the workloads of package workload inside a simulation. Each workload has its own event, and uses the
// real client library and frontends.

// WorkloadPlan names a workload that a simulation runs, and says how intensely.
type WorkloadPlan struct {
	Name      string
	Intensity float64 // relative request rate; 1 is the workload's default
}

// workloadWeights lists, for each workload, the percentage of simulations that run it and its maximum intensity. The
// "seats" workload is omitted because the simulation's own clients (rawClient) already send the same requests.
var workloadWeights = []struct {
	name      string
	percent   int
	intensity float64
}{
	{
		"watch",
		25,
		0.1,
	},
	{"organizer", 25, 0.05},
	{"personal-data", 20, 0.05},
	{"checkout", 25, 0.1},
	{"queue", 20, 0.25},
	{"box-office", 15, 0.1},
	{
		"swaps",
		15,
		0.05,
	},
	{"limits", 10, 0.05},
	{"best", 10, 0.05},
	{"general-admission", 10, 0.05},
	{"expiry", 10, 0.05},
	{"direct-sale", 10, 0.3},
	{"door", 15, 0.1},
	{"ballot", 10, 0.03},
	{"staff", 50, 0.2},
	{"exchanges", 20, 0.6},
	{"vouchers", 10, 0.5},
	{"seasons", 10, 0.5},
}

// Faults of frontends and of the payment provider. For these, Fault.Node is a host number on the simulated network.
const (
	FrontendCrash Kind = "front-crash" // the frontend crashes and restarts
	FrontendCut   Kind = "front-cut"   // the frontend cannot reach any node
	FrontendSlow  Kind = "front-slow"  // the frontend's links to nodes are slower by up to Size
	FrontendReset Kind = "front-reset" // the frontend's connections to nodes break

	HostileBodies Kind = history.HostileFaultPrefix + "bodies" // clients send requests whose bodies do not end

	// HostileSilence makes the payment provider accept requests but never answer, while hundreds of webhooks make the
	// frontends call it.
	HostileSilence Kind = history.HostileFaultPrefix + "silent-provider"

	ProviderDown  Kind = "provider-down"  // the provider does not answer
	ProviderLost  Kind = "provider-lost"  // requests are carried out, answers are lost
	ProviderError Kind = "provider-500"   // requests are carried out and answered with an error
	ProviderSlow  Kind = "provider-slow"  // answers are delayed by Fault.Size
	ProviderLimit Kind = "provider-limit" // requests are refused as over the rate limit
	ProviderBusy  Kind = "provider-busy"  // requests are refused because the payment is locked
	ProviderFails Kind = "provider-fails" // requests are answered with an error and not carried out
	ProviderTwice Kind = "provider-twice" // every request arrives twice

	RefundAnswersLost Kind = "refund-answers-lost" // like ProviderLost, but only for refunds
)

var frontendFaults = []Kind{FrontendCrash, FrontendCrash, FrontendCut, FrontendSlow, FrontendReset}

var providerFaults = map[Kind]sandbox.FaultKind{
	ProviderDown:      sandbox.Down,
	ProviderLost:      sandbox.DropAfter,
	ProviderError:     sandbox.ErrorAfter,
	ProviderSlow:      sandbox.Slow,
	ProviderLimit:     sandbox.RateLimit,
	ProviderBusy:      sandbox.Busy,
	HostileSilence:    sandbox.Silent,
	ProviderFails:     sandbox.ErrorBefore,
	RefundAnswersLost: sandbox.DropAfter,
}

// drawWorkloads randomly picks the workloads of a plan.
func (p *Plan) drawWorkloads() {
	r := rand.New(rand.NewPCG(p.Seed, 13))
	for _, o := range workloadWeights {
		one := WorkloadPlan{Name: o.name, Intensity: o.intensity * (0.2 + 0.8*r.Float64())}
		if r.IntN(100) < o.percent {
			p.Workloads = append(p.Workloads, one)
		}
	}
	p.drawFrontendFaults()
}

// runOnly makes the plan run only the named workload, at its maximum intensity. It also limits the background clients,
// which send commands directly to the nodes, to three.
func (p *Plan) runOnly(name string) {
	p.Load.Clients = min(p.Load.Clients, 3)
	for _, o := range workloadWeights {
		if o.name == name {
			p.Workloads = []WorkloadPlan{{Name: name, Intensity: o.intensity}}
		}
	}
	if name == "vouchers" {
		p.addShardsAndRestore()
	}
	p.drawFrontendFaults()
}

// drawFrontendFaults adds random faults of the frontends and of the payment provider to the plan.
func (p *Plan) drawFrontendFaults() {
	r := rand.New(rand.NewPCG(p.Seed, 14))
	p.FrontFaults = nil
	if len(p.Workloads) == 0 {
		return
	}
	providerKinds := []Kind{ProviderDown, ProviderLost, ProviderError, ProviderSlow, ProviderLimit, ProviderBusy,
		ProviderFails, ProviderTwice}
	for _, kinds := range [][]Kind{frontendFaults, providerKinds} {
		for at := randomDuration(r, time.Second, 10*time.Second); at < p.Length-time.Second; {
			f := Fault{
				At:   at,
				For:  randomDuration(r, 100*time.Millisecond, 5*time.Second),
				Kind: kinds[r.IntN(len(kinds))],
				Node: Members + r.IntN(frontendCount+1),
			}
			switch f.Kind {
			case FrontendSlow:
				f.Size = randomDuration(r, time.Millisecond, 100*time.Millisecond)
			case ProviderSlow:
				f.Size = randomDuration(r, 100*time.Millisecond, 15*time.Second)
			}
			if slices.Contains(providerKinds, f.Kind) {
				f.Node = hostCount
			}
			p.FrontFaults = append(p.FrontFaults, f)
			at += f.For + randomDuration(r, time.Second, 15*time.Second)
		}
	}
	p.Provider = ProviderPlan{ImmediateCapture: r.IntN(3) == 0, LosesAllWebhooks: r.IntN(8) == 0,
		WebhookSpread: []time.Duration{0, 0, 30 * time.Second}[r.IntN(3)]}
	p.drawAttacks()
	slices.SortStableFunc(p.FrontFaults, func(a, b Fault) int { return int(a.At - b.At) })
}

// drawAttacks adds random attacks on the frontends to the simulation plan. It does so only if the plan runs the
// "direct-sale" workload, which measures the effect of the attacks.
func (p *Plan) drawAttacks() {
	if !slices.ContainsFunc(p.Workloads, func(w WorkloadPlan) bool { return w.Name == "direct-sale" }) {
		return
	}
	r := rand.New(rand.NewPCG(p.Seed, 16))
	attacks := []Kind{HostileBodies, HostileSilence}
	for n, at := 0, randomDuration(r, time.Second, 5*time.Second); at < p.Length-time.Second; n++ {
		f := Fault{
			At:   at,
			For:  randomDuration(r, 2*time.Second, 6*time.Second),
			Kind: attacks[n%len(attacks)],
			Node: Members + r.IntN(frontendCount),
		}
		p.FrontFaults = append(p.FrontFaults, f)
		at += f.For + randomDuration(r, time.Second, 10*time.Second)
	}
}

func randomDuration(r *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(r.Int64N(int64(most-least)))).Truncate(time.Millisecond)
}

type workloadRun struct {
	workload.Workload
	job workload.Job
}

// startWorkloads creates the workloads' events and starts their clients.
func (sim *simulation) startWorkloads() (err error) {
	if len(sim.plan.Workloads) == 0 {
		return nil
	}
	if sim.client, err = sim.cluster.dial(hostName(clientsHost)); err != nil {
		return err
	}
	env := workload.Env{
		Client:      sim.client,
		Seed:        sim.plan.Seed,
		Began:       sim.began,
		Length:      sim.plan.Length,
		Members:     map[string]string{},
		DialOptions: []grpc.DialOption{sim.cluster.dialOption(hostName(clientsHost))},
		ConnectAs: func(user holdfast.User) (*client.Client, error) {
			c, err := conn.Of(sim.client).AsWithoutTLS(identity.UnsignedUserToken(user))
			return (*client.Client)(c), err
		},
	}
	for i := range Members {
		env.Members[testcluster.Name(i)] = testcluster.ClientAddress(testcluster.Name(i))
	}
	ctx, cancel := context.WithTimeout(context.Background(), sim.plan.readyTimeout())
	defer cancel()
	for _, p := range sim.plan.Workloads {
		i := slices.IndexFunc(workload.All(), func(one workload.Workload) bool { return one.Name == p.Name })
		if i < 0 {
			return fmt.Errorf("unknown workload %q", p.Name)
		}
		run := workloadRun{Workload: workload.All()[i]}
		if run.NeedsShop && sim.shop == nil {
			if err := sim.openShop(); err != nil {
				return err
			}
			env.Shop = sim.shop.forWorkloads()
		}
		workloadEnv := env
		workloadEnv.Intensity = p.Intensity
		if run.job, err = run.Start(ctx, &workloadEnv); err != nil {
			return fmt.Errorf("workload %s: %w", run.Name, err)
		}
		sim.workloads = append(sim.workloads, run)
	}
	return nil
}

// closeWorkloads stops the frontends and the payment provider, and closes the workloads' client. It is safe to call
// twice.
func (sim *simulation) closeWorkloads() {
	if sim.shop != nil {
		sim.shop.close()
	}
	if sim.client != nil {
		_ = sim.client.Close() // errors are expected, since faults may have broken its connections
		time.Sleep(lingerTime)
	}
	sim.shop = nil
	sim.client = nil
}

// lingerTime is how long closeWorkloads waits for leftover connection attempts and provider requests to time out.
const lingerTime = 30 * time.Second

// startFrontendFault starts a fault of a frontend or the payment provider, and returns a function that ends it. It
// returns nil if the fault needs frontends and the simulation has none.
func (sim *simulation) startFrontendFault(f *Fault) (end func()) {
	toMembers := func(from, to int) bool { return from == f.Node && to < Members || to == f.Node && from < Members }
	switch {
	case f.Kind == FrontendCut:
		return sim.cluster.impairHosts(cutLink, toMembers)
	case f.Kind == FrontendSlow:
		return sim.cluster.impairHosts(slowLink(f.Size), toMembers)
	case f.Kind == FrontendReset || f.Node == clientsHost:
		for i := range Members {
			sim.cluster.launcher.Network.Reset(hostName(f.Node), testcluster.Name(i))
		}
		return func() {}
	case sim.shop == nil:
		return nil
	case f.Kind == FrontendCrash:
		frontend := sim.shop.frontends[f.Node-Members]
		frontend.crash()
		return func() {
			if err := frontend.start(); err != nil {
				sim.cluster.addError("%s does not start: %v", hostName(f.Node), err)
			}
		}
	case f.Kind == ProviderTwice:
		sim.shop.toProvider.twice.Store(true)
		return func() { sim.shop.toProvider.twice.Store(false) }
	case f.Kind == HostileBodies:
		return sim.shop.attack(f.Node, func() string {
			return "POST /api/v1/events/none/holds HTTP/1.1\r\nHost: shop\r\nContent-Length: 16000\r\n\r\n{"
		})
	case f.Kind == HostileSilence:
		healProvider := sim.shop.failProvider(*f)
		end := sim.shop.attack(f.Node, sim.shop.webhook)
		return func() {
			healProvider()
			end()
		}
	}
	return sim.shop.failProvider(*f)
}

// checkWorkloads reads the final state of every workload, adds the log position of each command to the workload's
// history, and checks that history.
func (sim *simulation) checkWorkloads(r *Report) {
	r.Faults = append(r.Faults, sim.frontendFaults...)
	slices.SortStableFunc(r.Faults, func(a, b FaultRecord) int { return int(a.Began - b.Began) })
	for _, run := range sim.workloads {
		ctx, cancel := context.WithTimeout(context.Background(), finishTimeout)
		h, err := run.job.Finish(ctx)
		cancel()
		if err != nil {
			r.violation("answers", "%s: %v", run.Name, err)
		}
		positions, err := sim.cluster.log.positions(Shard, h.Final.Position.Index)
		for i := range h.Operations {
			h.Operations[i].Committed = positions[h.Operations[i].Command]
		}
		h.Final.Logged = err == nil && h.Final.Position.Index != 0
		for _, fault := range r.Faults {
			h.Faults = append(h.Faults, fault.forHistory(sim.plan.Length))
		}
		r.WorkloadHistories = append(r.WorkloadHistories, h)
		r.Counters[run.Name] += h.Count()
		for name, n := range h.Books.Coverage() {
			r.Counters[name] += n
		}
		for _, v := range check.Check(h) {
			r.violation(v.Check, "%s: %s", run.Name, v.Message)
		}
		for i := range h.Final.Orders {
			id := h.Final.Orders[i].ID
			if h.Final.Settled && !h.Final.Orders[i].Cancelled &&
				sim.await("the receipt is sent", func() bool { return sim.shop.receiptSent(id) }) != nil {
				r.violation("effects", "%s: no receipt was sent for %s", run.Name, id)
			}
		}
	}
}

// finishTimeout is the timeout for settling a workload's payments and reading its final state.
const finishTimeout = 5 * time.Minute
