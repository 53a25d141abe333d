//go:build linux

package nemesis

import (
	"errors"
	"math/rand/v2"

	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

// shopFaults are faults that affect the frontends or the payment provider. For example, a frontend is killed, or the
// provider's answers are lost, late or wrong.
var shopFaults = []Fault{
	{
		Name:        "frontend-kill",
		Description: "a frontend is killed and restarted",
		Unavailable: needsShop,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			frontend := target.Shop.Frontends[r.IntN(len(target.Shop.Frontends))]
			return frontend.Start, frontend.Kill()
		},
	},
	{
		Name:        "frontend-kill-all",
		Description: "all frontends are killed at the same time",
		Unavailable: needsShop,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			var err error
			for _, frontend := range target.Shop.Frontends {
				err = errors.Join(err, frontend.Kill())
			}
			return func() (err error) {
				for _, frontend := range target.Shop.Frontends {
					err = errors.Join(err, frontend.Start())
				}
				return err
			}, err
		},
	},
	{
		Name:        "frontend-pause",
		Description: "a frontend is stopped, and continues with outdated state",
		Unavailable: needsShop,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			frontend := target.Shop.Frontends[r.IntN(len(target.Shop.Frontends))]
			frontend.Pause()
			return func() error {
				frontend.Resume()
				return nil
			}, nil
		},
	},
	{
		Name:        "provider-down",
		Description: "connections to the payment provider break before a request is processed",
		Unavailable: needsShop,
		Inject:      providerFault(sandbox.Fault{Kind: sandbox.Down}),
	},
	{
		Name:        "provider-lost",
		Description: "connections to the payment provider break after a request was processed",
		Unavailable: needsShop,
		Inject:      providerFault(sandbox.Fault{Kind: sandbox.DropAfter}),
	},
	{
		Name:        "provider-500",
		Description: "the payment provider processes requests and answers 500",
		Unavailable: needsShop,
		Inject:      providerFault(sandbox.Fault{Kind: sandbox.ErrorAfter}),
	},
	{
		Name:        "provider-slow",
		Description: "the payment provider's answers are 3 s late",
		Unavailable: needsShop,
		Inject:      providerFault(sandbox.Fault{Kind: sandbox.Slow, AfterMs: 3000}),
	},
	{
		Name:        "provider-limit",
		Description: "the payment provider rejects requests because of its rate limit",
		Unavailable: needsShop,
		Inject:      providerFault(sandbox.Fault{Kind: sandbox.RateLimit}),
	},
	{
		Name:        "provider-kill",
		Description: "the payment provider is killed, and restarts with its journal",
		Unavailable: needsShop,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return target.Shop.SandboxProcess.Start, target.Shop.SandboxProcess.Kill()
		},
	},
}

func needsShop(target *Target) error {
	if target.Shop == nil {
		return errors.New("no workload of this run uses a shop; --workload checkout does")
	}
	return nil
}

func providerFault(fault sandbox.Fault) func(*Target, *rand.Rand) (func() error, error) {
	return func(target *Target, _ *rand.Rand) (func() error, error) {
		return func() error { return target.Shop.SetProviderFaults() }, target.Shop.SetProviderFaults(fault)
	}
}
