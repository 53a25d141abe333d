package dst

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Plan is the input of a simulation. The same plan always gives the same run.
type Plan struct {
	Seed          uint64 `json:"seed"`                      // seeds the plan and all other randomness
	Seats         int    `json:"seats"`                     // seats in one row; general admission gets half as many
	SeatsPerBuyer int    `json:"seats_per_buyer,omitempty"` // purchase limit; 0 means no limit
	// The next five fields set the sales rules of the simulated event.
	HoldTTL        time.Duration `json:"hold_ttl"`
	PayWindow      time.Duration `json:"pay_window"`
	PayAgainWindow time.Duration `json:"pay_again_window"`
	ManyHolds      bool          `json:"many_holds,omitempty"`
	KeepFees       bool          `json:"keep_fees,omitempty"`
	Steps          []Step        `json:"steps"` // ordered by time
}

// Step is one item of a plan: the arrival of a buyer or the start of a fault.
type Step struct {
	At               time.Duration `json:"at"`
	Kind             Kind          `json:"kind"`
	Scenario         Scenario      `json:"scenario,omitempty"`          // buyers only
	ImmediateCapture bool          `json:"immediate_capture,omitempty"` // the payment method captures at once
	Size             int           `json:"size,omitempty"`              // a buyer's ticket count, or a fault's severity
	For              time.Duration `json:"for,omitempty"`               // duration of a fault
	Seed             uint64        `json:"seed"`                        // per-step seed, so that removing other steps does not affect this one
}

// Kind says what a step of the plan does: it starts a buyer or injects a fault. Step.Describe explains each kind.
type Kind uint8

const (
	Buyer Kind = iota
	LeaderDies
	LeaderStepsDown
	LeaderIsolated
	SlowLog
	LostAnswers
	LostRequests
	DuplicatedCommands
	SlowNetwork
	WorkerDies
	FrontendDies
	ProviderDown
	ProviderErrorAfter
	ProviderErrorBefore
	ProviderSlow
	ProviderRateLimit
	ProviderDuplicates
	WebhooksLate
	WebhooksDuplicated
	WebhooksLost
	WallClockJump
	MachineRestored
	LastKind = MachineRestored
)

var kindNames = [...]string{"buyer", "leader-dies", "leader-steps-down", "leader-isolated", "slow-log", "lost-answers", "lost-requests", "duplicated-commands",
	"slow-network", "worker-dies", "frontend-dies", "provider-down", "provider-error-after", "provider-error-before", "provider-slow", "provider-rate-limit",
	"provider-duplicates", "webhooks-late", "webhooks-duplicated", "webhooks-lost", "wall-clock-jump", "machine-restored"}

func (k Kind) String() string { return kindNames[k] }

func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

func (k *Kind) UnmarshalText(b []byte) error { return parseName(k, kindNames[:], "kind of step", b) }

// parseName sets v to the index of name in names.
func parseName[T ~uint8](v *T, names []string, what string, name []byte) error {
	i := slices.Index(names, string(name))
	if i < 0 {
		return fmt.Errorf("unknown %s %q", what, name)
	}
	*v = T(i)
	return nil
}

// Scenario is what a buyer does.
type Scenario uint8

const (
	Pays Scenario = iota
	AbandonsHold
	ReleasesHold
	LeavesBeforePayment
	LeavesAfterPaymentCreated
	NeverPays
	PaysLate
	SlowAuthorisation
	PaysBothAttempts
	DeclinedFirst
	CaptureFails
	RequestsRefund
	DisputesPayment
	CancelledByProvider
	lastScenario = CancelledByProvider
)

var scenarioNames = [...]string{"pays", "abandons the hold", "releases the hold", "leaves before the payment is created", "leaves after the payment is created", "never pays",
	"pays late", "pays with a slow authorisation", "starts a second attempt and pays both", "is declined and retries", "pays with a card whose capture fails",
	"pays and requests a refund", "pays and disputes the payment", "finds the payment cancelled by the provider"}

func (c Scenario) String() string { return scenarioNames[c] }

func (c Scenario) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

func (c *Scenario) UnmarshalText(b []byte) error {
	return parseName(c, scenarioNames[:], "scenario", b)
}

// Describe returns a one-line description of the step.
func (s Step) Describe(number int) string {
	at := fmt.Sprintf("%7.3fs  ", s.At.Seconds())
	lasts := fmt.Sprintf(" for %.1fs", s.For.Seconds())
	switch s.Kind {
	case Buyer:
		method := "by card"
		if s.ImmediateCapture {
			method = "by a method with immediate capture"
		}
		return fmt.Sprintf("%sbuyer %d wants %d, %s, and %s", at, number, s.Size, method, s.Scenario)
	case LeaderDies:
		return at + "the leader's process dies"
	case LeaderStepsDown:
		return at + "the leader steps down"
	case LeaderIsolated:
		return at + "the leader is isolated" + lasts
	case SlowLog:
		return at + fmt.Sprintf("commits take up to %.1fs", float64(s.Size)/1000) + lasts
	case LostAnswers:
		return at + fmt.Sprintf("%d of 100 answers are lost", s.Size) + lasts
	case LostRequests:
		return at + fmt.Sprintf("%d of 100 requests are lost", s.Size) + lasts
	case DuplicatedCommands:
		return at + fmt.Sprintf("%d of 100 commands arrive twice, the second time up to 40 s later,", s.Size) + lasts
	case SlowNetwork:
		return at + fmt.Sprintf("messages take up to %d ms", s.Size) + lasts
	case WorkerDies:
		return at + fmt.Sprintf("a payment worker dies after %d steps, and restarts after %.1fs", s.Size, s.For.Seconds())
	case FrontendDies:
		return at + "a frontend dies with its visits"
	case ProviderDown:
		return at + "the provider does not answer" + lasts
	case ProviderErrorAfter:
		return at + "the provider carries out requests and answers 500" + lasts
	case ProviderErrorBefore:
		return at + "the provider answers 500" + lasts
	case ProviderSlow:
		return at + fmt.Sprintf("the provider takes up to %d s", s.Size) + lasts
	case ProviderRateLimit:
		return at + "the provider rejects requests because of its rate limit" + lasts
	case ProviderDuplicates:
		return at + "every request to the provider arrives twice" + lasts
	case WebhooksLate:
		return at + fmt.Sprintf("webhooks are up to %d s late", s.Size) + lasts
	case WebhooksDuplicated:
		return at + "webhooks arrive twice" + lasts
	case WebhooksLost:
		return at + "webhooks about payments are lost" + lasts
	case WallClockJump:
		return at + fmt.Sprintf("a member's wall clock jumps by %d s", s.Size)
	default:
		return at + "the machine is restored from a snapshot"
	}
}

// Describe describes the plan, one line for each step.
func (p Plan) Describe() string {
	var b strings.Builder
	fmt.Fprintf(&b, "a row of %d seats, and general admission; holds last %v, payments %v, unpaid orders %v\n", p.Seats, p.HoldTTL, p.PayWindow, p.PayAgainWindow)
	for i, s := range p.Steps {
		fmt.Fprintln(&b, s.Describe(i+1))
	}
	return b.String()
}

// NewPlan generates a random plan from the seed. It has the given number of steps, spread over the given time span.
func NewPlan(seed uint64, steps int, span time.Duration) Plan {
	rng := rand.New(rand.NewPCG(seed, 0))
	p := Plan{Seed: seed, Seats: 2 + rng.IntN(8), SeatsPerBuyer: []int{0, 0, 3, 4}[rng.IntN(4)], ManyHolds: rng.IntN(2) == 0, KeepFees: rng.IntN(2) == 0,
		HoldTTL: seconds(rng, 6, 20), PayWindow: seconds(rng, 8, 25), PayAgainWindow: seconds(rng, 10, 30)}
	for i := range steps {
		s := Step{Seed: rng.Uint64(), At: time.Duration(i) * span / time.Duration(steps)}
		s.At += time.Duration(rng.Int64N(int64(span/time.Duration(steps)) + 1)).Truncate(time.Millisecond)
		if rng.IntN(5) < 3 {
			s.Scenario, s.ImmediateCapture, s.Size = Scenario(rng.IntN(int(lastScenario)+1)), rng.IntN(3) == 0, 1+rng.IntN(3)
		} else {
			randomFault(rng, &s)
		}
		p.Steps = append(p.Steps, s)
	}
	return p
}

func randomFault(rng *rand.Rand, s *Step) {
	s.Kind = Kind(1 + rng.IntN(int(LastKind)))
	s.For = seconds(rng, 1, 20)
	switch s.Kind {
	case SlowLog:
		s.Size, s.For = 100+rng.IntN(3000), seconds(rng, 1, 6)
	case LostAnswers, LostRequests, DuplicatedCommands:
		s.Size = 10 + rng.IntN(91)
	case SlowNetwork:
		s.Size = 20 + rng.IntN(1500)
	case WorkerDies:
		s.Size, s.For = 1+rng.IntN(12), seconds(rng, 1, 15)
	case LeaderIsolated:
		s.For = seconds(rng, 0, 2)
	case ProviderSlow, WebhooksLate:
		s.Size = 1 + rng.IntN(30)
	case WallClockJump:
		s.Size = []int{-3600, -30, -1, 1, 20, 600}[rng.IntN(6)]
	}
}

func seconds(rng *rand.Rand, from, to int) time.Duration {
	return time.Duration(from*1000+rng.IntN((to-from)*1000+1)) * time.Millisecond
}
