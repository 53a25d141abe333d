package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/bots"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file has the command "bench bots" and its report. botsrun.go runs one sale.

// These are the two kinds of sale, and the opponents that are no script.
const (
	saleQueue  = "queue"
	saleBallot = "ballot"
	noAttacker = "none"
	campus     = "campus"
)

type botsFlags struct {
	sales, attackers     []string
	seats, fans, entries int
	speed                int
	workBits             uint8
	forAttendees         bool
	timeLimit            time.Duration
	dir                  string
}

func botsCommand(out *console.Console) *cobra.Command {
	var f botsFlags
	opponents := []string{noAttacker}
	for _, kind := range attackerKinds {
		opponents = append(opponents, kind.name)
	}
	opponents = append(opponents, campus)
	c := &cobra.Command{
		Use:   "bots",
		Short: "Measure how many tickets scripts take from fans",
		Long: `Sell an event with default settings to fans, who want two tickets each, and to one attacker at a time. All use the HTTP
interface of two frontends. Scripts have their own email domain, solve puzzles, confirm their addresses, and retry.
Each kind of attacker tries several numbers of entries, cards, networks and tickets, and the table has its worst result.

  none        only the fans; the others' times are compared with this
  one-card    buys with 1 card from 1 network
  cards       buys with up to 100 cards from 1 network
  ideal       buys with iDEAL, which names no payer, from 1 network
  free        takes the tickets of a free event from 1 network
  idle        keeps its sessions alive, or ignores its offers, from 1 to 4 networks
  hoard       holds seats for as long as it can and never pays, from 1 to 4 networks
  waitlist    hoard, and also through emailed offers of the waitlist; not in a ballot
  transfer    hoard, but first chooses a bank transfer, which the event offers, and never sends it
  farm        buys with 20 cards from 500 networks
  idle-farm   idle, from 500 networks
  hoard-farm  hoard, from 500 networks
  campus      no script, but half as many fans again, behind one address

Once a script has bought what it can, staff cancel the first group of the review page, and the script tries again with
new mailboxes. Staff do nothing else. A tenth of the fans abandon their seats.

All default times and the fans' pauses are divided by --speed. The 15 s for a late payment are not, which favours the hoarders.
hoard-farm takes up to an hour, and the other sales 1 to 7 minutes each. A ballot's winners have as long to pay as a buyer has.
Exit code 3: a script got more than its cards' limits, or a quarter of the tickets from one network, was not first in the review,
or got returned seats, or reserved more than a tenth by transfer; or a fan was refused or not served; or the campus had less than
half the others' chance.`,
		Example: `  holdfast bench bots -o json
  holdfast bench bots --sales queue --attackers none,hoard`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			isOutside := func(all []string) func(string) bool { return func(s string) bool { return !slices.Contains(all, s) } }
			switch {
			case slices.ContainsFunc(f.sales, isOutside([]string{saleQueue, saleBallot})):
				return console.Usage(cmd, "--sales must be queue, ballot or both")
			case slices.ContainsFunc(f.attackers, isOutside(opponents)):
				return console.Usage(cmd, "--attackers must be some of %s", strings.Join(opponents, ", "))
			case f.seats < botsRowSeats || f.seats > 10_000 || f.seats%botsRowSeats != 0:
				return console.Usage(cmd, "--seats must be a multiple of %d, up to 10000", botsRowSeats)
			case f.fans < 2 || f.fans*bots.FanTickets > f.seats:
				return console.Usage(cmd, "--fans must be 2 to half of the seats")
			case f.entries < 0 || f.entries > 10_000:
				return console.Usage(cmd, "--entries must be 0 to 10000")
			case f.speed < 1 || f.speed > 60:
				return console.Usage(cmd, "--speed must be 1 to 60")
			case f.workBits > eventspec.WorkBitsMax:
				return console.Usage(cmd, "--work-bits must be 0 to %d", eventspec.WorkBitsMax)
			}
			report, err := benchBots(cmd.Context(), out, f)
			if err != nil {
				return err
			}
			return out.PrintCheck(report, len(report.Problems) == 0, "%s", strings.Join(report.Problems, "; "))
		},
	}
	flags := c.Flags()
	flags.StringSliceVar(&f.sales, "sales", []string{saleQueue, saleBallot}, "the kinds of sale")
	flags.StringSliceVar(&f.attackers, "attackers", opponents, "one sale for each of these")
	flags.IntVar(&f.seats, "seats", 400, "number of seats")
	flags.IntVar(&f.fans, "fans", 200, "number of fans")
	flags.IntVar(&f.entries, "entries", 0, "try only the first tactic of each script, with this many entries")
	flags.IntVar(&f.speed, "speed", 40, "how many times faster than real time the sale runs")
	flags.Uint8Var(&f.workBits, "work-bits", 0, "give the event a puzzle of this difficulty; 0: none, as by default")
	flags.BoolVar(&f.forAttendees, "for-attendees", false, "sell only to earlier attendees: the fans, and five accounts of the script")
	flags.DurationVar(&f.timeLimit, "time-limit", time.Hour, "end a sale after this long")
	flags.StringVar(&f.dir, "data-dir", "", dataDirUsage)
	return c
}

// botsReport is the result of "bench bots". Keep its JSON field names stable, because results are compared over time.
type botsReport struct {
	Seats    int        `json:"seats"`
	Speed    int        `json:"speed"`
	Sales    []botsSale `json:"sales"`            // the worst of each attacker
	Milder   []botsSale `json:"milder,omitempty"` // the others that were tried
	Problems []string   `json:"problems,omitempty"`
}

// botsSale is the result of one sale.
type botsSale struct {
	Sale      string                  `json:"sale"`
	Attacker  string                  `json:"attacker"`
	Script    organizer.AttackResults `json:"script"` // with the tickets that staff have cancelled
	Tactic    string                  `json:"tactic,omitempty"`
	LimitMax  int                     `json:"limit_total"` // what the script's cards and the share of its networks allow
	Review    *botsReview             `json:"review,omitempty"`
	Transfers bots.TransferResults    `json:"transfers,omitzero"`

	Fans       int            `json:"fans"`
	FansServed int            `json:"fans_served"` // have had seats, also if they abandoned them
	FanTickets int            `json:"fan_tickets"`
	Refusals   map[string]int `json:"fans_refused"` // by error code
	// The share of the campus that was served, divided by that of the other fans.
	CampusChance float64 `json:"campus_chance,omitempty"`

	// From the opening or the draw until half, nine tenths and all of the fans' orders were paid.
	HalfMs float64 `json:"half_ms"`
	MostMs float64 `json:"most_ms"`
	AllMs  float64 `json:"all_ms"`
	// AllMs divided by that of the sale without an attacker, if there was one.
	Slowdown float64 `json:"slowdown,omitempty"`
	// MostMs minus that of the sale without an attacker, at the speed of life.
	DelayMs float64 `json:"delay_ms,omitempty"`

	seats     int
	lastError error // of a fan
}

// botsReview is what came of cancelling the first group of the review.
type botsReview struct {
	Group              string `json:"group"`
	IsScript           bool   `json:"is_script"` // the overview warns of it, and it has exactly the script's tickets
	FanTicketsBefore   int    `json:"fan_tickets_before"`
	ScriptTicketsAfter int    `json:"script_tickets_after"` // bought after the cancellation
}

func (r botsReport) Table(w io.Writer) {
	seconds := func(ms float64) string { return fmt.Sprintf("%.1f s", ms/1000) }
	console.Row(w, "SALE", "ATTACKER", "WORST TACTIC", "ITS TICKETS", "FANS' TICKETS", "SERVED", "REFUSED", "HALF", "90 %", "ALL",
		"DELAY IN LIFE", "NOTE")
	for _, s := range r.Sales {
		note := "-"
		if s.Review != nil {
			note = fmt.Sprintf("cancelled %q when fans had %d; it then bought %d", s.Review.Group, s.Review.FanTicketsBefore,
				s.Review.ScriptTicketsAfter)
		} else if s.Transfers.Asked > 0 {
			note = fmt.Sprintf("%d of its %d holds got a transfer, with %d tickets", s.Transfers.Granted, s.Transfers.Asked, s.Transfers.Tickets)
		} else if s.Attacker == campus {
			note = fmt.Sprintf("the campus had %.2f of the others' chance", s.CampusChance)
		}
		delay := "-"
		if s.Slowdown > 0 {
			delay = fmt.Sprintf("%.1f min", s.DelayMs/60_000)
		}
		console.Row(w, s.Sale, s.Attacker, cmp.Or(s.Tactic, "-"), s.Script.Tickets, s.FanTickets,
			fmt.Sprintf("%d of %d", s.FansServed, s.Fans), s.refused(), seconds(s.HalfMs), seconds(s.MostMs), seconds(s.AllMs),
			delay, note)
	}
}

func (s *botsSale) refused() (fans int) {
	for _, n := range s.Refusals {
		fans += n
	}
	return fans
}

// problem returns the first target that the sale has missed, or "". Times are no targets.
func (s *botsSale) problem() string {
	switch {
	case s.Script.Tickets > s.LimitMax:
		return fmt.Sprintf("the script bought %d tickets, and its cards, networks and accounts allow %d", s.Script.Tickets, s.LimitMax)
	case s.Review != nil && !s.Review.IsScript:
		return "the review did not show the script first"
	case s.Review != nil && s.Review.ScriptTicketsAfter > 0:
		return "the script got returned seats"
	case s.Transfers.Tickets > s.seats/10:
		return fmt.Sprintf("the script reserved %d of %d tickets by transfer", s.Transfers.Tickets, s.seats)
	case s.refused() > 0:
		return fmt.Sprint("fans were refused: ", s.Refusals)
	case s.Attacker == campus && s.CampusChance < 0.5:
		return fmt.Sprintf("the campus had %.2f of the others' chance", s.CampusChance)
	case s.Attacker != campus && s.FansServed < s.Fans:
		return fmt.Sprintf("%d of %d fans were served; the last error was: %v", s.FansServed, s.Fans, s.lastError)
	}
	return ""
}

func benchBots(ctx context.Context, out *console.Console, f botsFlags) (report botsReport, err error) {
	if f.dir, err = os.MkdirTemp(f.dir, "holdfast-bench-"); err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(f.dir)) }()
	report = botsReport{Seats: f.seats, Speed: f.speed}
	for _, kind := range f.sales {
		var undisturbed botsSale
		for _, opponent := range f.attackers {
			tried, err := f.search(ctx, out, kind, opponent, &undisturbed)
			if err != nil {
				return report, fmt.Errorf("%s against %s: %w", kind, opponent, err)
			}
			report.add(tried)
		}
	}
	return report, nil
}

// search runs a sale for each tactic of an opponent. undisturbed is the sale without an attacker, once that has run.
func (f botsFlags) search(ctx context.Context, out *console.Console, kind, opponent string, undisturbed *botsSale) (tried []botsSale, _ error) {
	for _, tactic := range tacticsOf(opponent, kind, f.entries) {
		run := &botsRun{botsFlags: f, attacker: tactic, result: botsSale{Sale: kind, Attacker: opponent, Tactic: describeTactic(tactic)}}
		out.Progress("%s: %s %s", kind, opponent, run.result.Tactic)
		if err := run.run(ctx); err != nil {
			return nil, err
		}
		sale := run.result
		if opponent == noAttacker {
			*undisturbed = sale
		} else if undisturbed.AllMs > 0 && opponent != campus {
			sale.Slowdown = sale.AllMs / undisturbed.AllMs
			sale.DelayMs = (sale.MostMs - undisturbed.MostMs) * float64(f.speed)
		}
		tried = append(tried, sale)
	}
	return tried, nil
}

// add notes the problems of all sales of one opponent, and lists the worst.
func (r *botsReport) add(tried []botsSale) {
	slices.SortFunc(tried, func(a, b botsSale) int { return compareHarm(b, a) })
	for i, sale := range tried {
		if problem := sale.problem(); problem != "" {
			r.Problems = append(r.Problems, strings.TrimSpace(sale.Sale+" against "+sale.Attacker+" "+sale.Tactic)+": "+problem)
		}
		if i == 0 {
			r.Sales = append(r.Sales, sale)
		} else {
			r.Milder = append(r.Milder, sale)
		}
	}
}
