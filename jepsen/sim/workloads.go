package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/jepsen/check"
	"github.com/holdfast-db/holdfast/jepsen/history"
	"github.com/holdfast-db/holdfast/jepsen/workload"
	"github.com/holdfast-db/holdfast/payment/sandbox"
)

// This file runs the workloads of package workload inside a simulation. Each workload has its own event, and uses the
// real client library and frontends.

// WorkloadPlan selects a workload for a plan.
type WorkloadPlan struct {
	Name      string
	Intensity float64 // relative request rate; 1 is the workload's default
}

// workloadWeights lists, for each workload, the percentage of plans that run it and its maximum intensity. The "seats"
// workload is omitted because rawClient already sends the same requests.
var workloadWeights = []struct {
	name      string
	percent   int
	intensity float64
}{
	{"watch", 25, 0.1}, {"organizer", 25, 0.05}, {"personal-data", 20, 0.05}, {"checkout", 25, 0.1}, {"queue", 20, 0.25}, {"box-office", 15, 0.1},
	{"swaps", 15, 0.05}, {"limits", 10, 0.05}, {"best", 10, 0.05}, {"general-admission", 10, 0.05}, {"expiry", 10, 0.05},
	{"direct-sale", 10, 0.3},
}

// Faults of frontends and of the payment provider. For these, Fault.Node is a host number on the simulated network.
const (
	FrontCrash Kind = "front-crash" // the frontend crashes and restarts
	FrontCut   Kind = "front-cut"   // the frontend cannot reach any member
	FrontSlow  Kind = "front-slow"  // the frontend's links to members are slower by up to Size
	FrontReset Kind = "front-reset" // the frontend's connections to members break

	HostileBodies Kind = history.HostileFault + "bodies" // clients send requests whose bodies do not end

	// HostileSilence makes the payment provider accept requests but never answer, while hundreds of webhooks make the
	// frontends call it.
	HostileSilence Kind = history.HostileFault + "silent-provider"

	ProviderDown  Kind = "provider-down"  // the provider does not answer
	ProviderLost  Kind = "provider-lost"  // requests are carried out, answers are lost
	ProviderError Kind = "provider-500"   // requests are carried out and answered with an error
	ProviderSlow  Kind = "provider-slow"  // answers are delayed by Fault.Size
	ProviderLimit Kind = "provider-limit" // requests are refused as over the rate limit
	ProviderBusy  Kind = "provider-busy"  // requests are refused because the payment is locked
)

var frontFaults = []Kind{FrontCrash, FrontCrash, FrontCut, FrontSlow, FrontReset}

var providerFaults = map[Kind]sandbox.FaultKind{ProviderDown: sandbox.Down, ProviderLost: sandbox.DropAfter, ProviderError: sandbox.ErrorAfter,
	ProviderSlow: sandbox.Slow, ProviderLimit: sandbox.RateLimit, ProviderBusy: sandbox.Busy, HostileSilence: sandbox.Silent}

// drawWorkloads randomly picks the workloads of a plan.
func (p *Plan) drawWorkloads() {
	r := rand.New(rand.NewPCG(p.Seed, 13))
	for _, o := range workloadWeights {
		one := WorkloadPlan{Name: o.name, Intensity: o.intensity * (0.2 + 0.8*r.Float64())}
		if r.IntN(100) < o.percent {
			p.Workloads = append(p.Workloads, one)
		}
	}
	p.drawFrontFaults()
}

// runOnly makes the plan run one workload at its maximum intensity, with few raw clients.
func (p *Plan) runOnly(name string) {
	p.Load.Clients = min(p.Load.Clients, 3)
	for _, o := range workloadWeights {
		if o.name == name {
			p.Workloads = []WorkloadPlan{{Name: name, Intensity: o.intensity}}
		}
	}
	p.drawFrontFaults()
}

// drawFrontFaults randomly picks the faults of frontends and provider.
func (p *Plan) drawFrontFaults() {
	r := rand.New(rand.NewPCG(p.Seed, 14))
	p.FrontFaults = nil
	if len(p.Workloads) == 0 {
		return
	}
	providerKinds := []Kind{ProviderDown, ProviderLost, ProviderError, ProviderSlow, ProviderLimit, ProviderBusy}
	for _, kinds := range [][]Kind{frontFaults, providerKinds} {
		for at := within(r, time.Second, 10*time.Second); at < p.Length-time.Second; {
			f := Fault{At: at, For: within(r, 100*time.Millisecond, 5*time.Second), Kind: kinds[r.IntN(len(kinds))], Node: Members + r.IntN(frontendCount+1)}
			switch f.Kind {
			case FrontSlow:
				f.Size = within(r, time.Millisecond, 100*time.Millisecond)
			case ProviderSlow:
				f.Size = within(r, 100*time.Millisecond, 15*time.Second)
			}
			if providerFaults[f.Kind] != "" {
				f.Node = hostCount
			}
			p.FrontFaults = append(p.FrontFaults, f)
			at += f.For + within(r, time.Second, 15*time.Second)
		}
	}
	p.drawAttacks()
	slices.SortStableFunc(p.FrontFaults, func(a, b Fault) int { return int(a.At - b.At) })
}

// drawAttacks adds random attacks on the frontends to the plan. It does so only if the plan runs the "direct-sale"
// workload, which measures their effect.
func (p *Plan) drawAttacks() {
	if !slices.ContainsFunc(p.Workloads, func(w WorkloadPlan) bool { return w.Name == "direct-sale" }) {
		return
	}
	r := rand.New(rand.NewPCG(p.Seed, 16))
	attacks := []Kind{HostileBodies, HostileSilence}
	for n, at := 0, within(r, time.Second, 5*time.Second); at < p.Length-time.Second; n++ {
		f := Fault{At: at, For: within(r, 2*time.Second, 6*time.Second), Kind: attacks[n%len(attacks)], Node: Members + r.IntN(frontendCount)}
		p.FrontFaults = append(p.FrontFaults, f)
		at += f.For + within(r, time.Second, 10*time.Second)
	}
}

func within(r *rand.Rand, least, most time.Duration) time.Duration {
	return (least + time.Duration(r.Int64N(int64(most-least)))).Truncate(time.Millisecond)
}

type workloadRun struct {
	workload.Workload
	job workload.Job
}

// startWorkloads creates the workloads' events and starts their clients.
func (w *simulation) startWorkloads() (err error) {
	if len(w.plan.Workloads) == 0 {
		return nil
	}
	if w.client, err = w.cluster.dial(hostName(clientsHost)); err != nil {
		return err
	}
	env := workload.Env{Client: w.client, Seed: w.plan.Seed, Began: w.began, Length: w.plan.Length, Members: map[string]string{},
		DialOptions: []grpc.DialOption{w.cluster.dialOption(hostName(clientsHost))}}
	for i := range Members {
		env.Members[nodeName(i)] = clientAddress(i)
	}
	ctx, cancel := context.WithTimeout(context.Background(), w.plan.readyTimeout())
	defer cancel()
	for _, p := range w.plan.Workloads {
		i := slices.IndexFunc(workload.All(), func(one workload.Workload) bool { return one.Name == p.Name })
		if i < 0 {
			return fmt.Errorf("unknown workload %q", p.Name)
		}
		one := workloadRun{Workload: workload.All()[i]}
		if one.NeedsShop && w.shop == nil {
			if err := w.openShop(); err != nil {
				return err
			}
			env.Shop = w.shop.forWorkloads()
		}
		its := env
		its.Intensity = p.Intensity
		if one.job, err = one.Start(ctx, &its); err != nil {
			return fmt.Errorf("workload %s: %w", one.Name, err)
		}
		w.workloads = append(w.workloads, one)
	}
	return nil
}

// closeWorkloads stops the frontends and the payment provider, and closes the workloads' client. It is safe to call
// twice.
func (w *simulation) closeWorkloads() {
	if w.shop != nil {
		w.shop.close()
	}
	if w.client != nil {
		_ = w.client.Close() // errors are expected, since faults may have broken its connections
		time.Sleep(lingerTime)
	}
	w.shop, w.client = nil, nil
}

// lingerTime is how long closeWorkloads waits for leftover connection attempts and provider requests to time out.
const lingerTime = 30 * time.Second

// beginFrontFault starts a fault of a frontend or the provider, and returns a function that ends it. It returns nil if
// the fault needs frontends and the plan has none.
func (w *simulation) beginFrontFault(f *Fault) (end func()) {
	toMembers := func(from, to int) bool { return from == f.Node && to < Members || to == f.Node && from < Members }
	switch {
	case f.Kind == FrontCut:
		return w.cluster.impairHosts(noLink, toMembers)
	case f.Kind == FrontSlow:
		return w.cluster.impairHosts(slowLink(f.Size), toMembers)
	case f.Kind == FrontReset || f.Node == clientsHost:
		for i := range Members {
			w.cluster.network.Reset(hostName(f.Node), nodeName(i))
		}
		return func() {}
	case w.shop == nil:
		return nil
	case f.Kind == FrontCrash:
		frontend := w.shop.frontends[f.Node-Members]
		frontend.crash()
		return func() {
			if err := frontend.start(); err != nil {
				w.cluster.addError("%s does not start: %v", hostName(f.Node), err)
			}
		}
	case f.Kind == HostileBodies:
		return w.shop.attack(f.Node, func() string {
			return "POST /api/v1/events/none/holds HTTP/1.1\r\nHost: shop\r\nContent-Length: 16000\r\n\r\n{"
		})
	case f.Kind == HostileSilence:
		answer := w.shop.fail(*f)
		end := w.shop.attack(f.Node, w.shop.webhook)
		return func() { answer(); end() }
	}
	return w.shop.fail(*f)
}

// checkWorkloads reads the final state of every workload, adds each command's log position to its history, and checks
// the history.
func (w *simulation) checkWorkloads(r *Report) {
	r.Faults = append(r.Faults, w.frontFaults...)
	slices.SortStableFunc(r.Faults, func(a, b FaultRecord) int { return int(a.Began - b.Began) })
	for _, one := range w.workloads {
		ctx, cancel := context.WithTimeout(context.Background(), finishMax)
		h, err := one.job.Finish(ctx)
		cancel()
		if err != nil {
			r.violation("answers", "%s: %v", one.Name, err)
		}
		positions, err := w.cluster.log.positions(Shard, h.Final.Position.Index)
		for i := range h.Operations {
			h.Operations[i].Committed = positions[h.Operations[i].Command]
		}
		h.Final.Logged = err == nil && h.Final.Position.Index != 0
		for _, p := range r.Faults {
			h.Faults = append(h.Faults, p.forHistory(w.plan.Length))
		}
		r.WorkloadHistories = append(r.WorkloadHistories, h)
		r.Counters[one.Name] += h.Count()
		for _, v := range check.Check(h) {
			r.violation(v.Check, "%s: %s", one.Name, v.Message)
		}
		for i := range h.Final.Orders {
			id := h.Final.Orders[i].ID
			if h.Final.Settled && w.await("the receipt is sent", func() bool { return w.shop.receiptSent(id) }) != nil {
				r.violation("effects", "%s: no receipt was sent for %s", one.Name, id)
			}
		}
	}
}

// finishMax is the timeout for settling a workload's payments and reading its final state.
const finishMax = 5 * time.Minute
